//! The JSON form of the options of a follow.

use ourspace_node::api::FollowOptions;
use schemars::JsonSchema;
use serde::{Deserialize, Deserializer, de::Error as _};

/// Options that are left out stay as they are.
#[derive(Clone, Copy, Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub(super) struct SentOptions {
    /// Quiet follow: do not publish it.
    quiet: Option<bool>,
    /// Text only: do not download media.
    text_only: Option<bool>,
    /// Pinned: never evict this account's data to free up disk space.
    pinned: Option<bool>,
    /// Storage limit for media, in bytes; null to use the default.
    #[serde(deserialize_with = "given")]
    #[schemars(range(max = MAX_SAFE_INTEGER as u64))]
    quota: Option<Option<u64>>,
}

impl From<SentOptions> for FollowOptions {
    fn from(sent: SentOptions) -> Self {
        Self {
            quiet: sent.quiet,
            text_only: sent.text_only,
            pinned: sent.pinned,
            quota: sent.quota,
            ..Self::default()
        }
    }
}

/// Tells `null` from a missing field. JSON may write a whole number as `5.0`.
fn given<'d, D: Deserializer<'d>>(from: D) -> Result<Option<Option<u64>>, D::Error> {
    let number: Option<f64> = Deserialize::deserialize(from)?;
    let whole =
        |number: f64| match number.fract() == 0.0 && (0.0..=MAX_SAFE_INTEGER).contains(&number) {
            true => Ok(number as u64),
            false => Err(D::Error::custom(
                "the quota must be a whole number of bytes",
            )),
        };
    Ok(Some(number.map(whole).transpose()?))
}

/// The largest safe integer in JSON, 2^53 - 1.
const MAX_SAFE_INTEGER: f64 = 9_007_199_254_740_991.0;
