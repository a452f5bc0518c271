//! The account summary shown to the user.

use ourspace_protocol::{
    account::Account,
    grant::Grant,
    heads::Heads,
    limits::CLOCK_SKEW,
    time::{Millis, rfc3339},
};
use ourspace_wallet::fingerprint::fingerprint;
use schemars::JsonSchema;
use serde::Serialize;

use crate::{
    home::Home,
    identity::{Identity, IdentityError, RENEW_AHEAD},
};

/// Where the account's key is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum WalletPlace {
    /// In the local password-protected keystore.
    Here,
    /// In an external wallet or on another device.
    Elsewhere,
}

/// A grant, formatted for display.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct GrantView {
    /// Issue time (RFC 3339).
    #[schemars(extend("format" = "date-time"))]
    pub issued: String,
    /// Expiry time (RFC 3339).
    #[schemars(extend("format" = "date-time"))]
    pub expires: String,
    /// The account's epoch.
    pub epoch: u64,
    /// Whether it has expired or expires within 30 days.
    pub renew_soon: bool,
}

impl GrantView {
    /// Describes `grant` as of `now`.
    #[must_use]
    pub fn of(grant: &Grant, now: Millis) -> Self {
        Self {
            issued: rfc3339(grant.issued_at),
            expires: rfc3339(grant.expires_at),
            epoch: grant.epoch,
            renew_soon: now.saturating_add(RENEW_AHEAD) >= grant.expires_at,
        }
    }
}

/// A summary of the local account and device.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Whoami {
    /// The account address (EIP-55).
    pub account: Account,
    /// The account as a DID.
    #[schemars(pattern("^did:pkh:eip155:1:0x[0-9A-Fa-f]{40}$"))]
    pub did: String,
    /// Six verification words derived from the address, for reading aloud.
    pub fingerprint: String,
    /// This machine's device key.
    pub device: Account,
    /// Where the account's key is.
    pub wallet: WalletPlace,
    /// This device's authorization to publish.
    pub grant: GrantView,
    /// Root of the feed's newest version (CIDv1, base32); null if there is none yet.
    #[schemars(with = "Option<ourspace_protocol::dag::Cid>")]
    pub root: Option<String>,
    /// When that version was signed (Unix milliseconds).
    pub timestamp: Option<Millis>,
}

/// Summarizes the local account and device.
pub fn whoami(home: &Home, now: Millis) -> Result<Whoami, IdentityError> {
    let identity = Identity::load(home)?;
    let heads = home.store().read()?.heads(identity.account)?;
    let newest = heads.newest().map(|head| head.record());
    let wallet = if home.keystore_path().exists() {
        WalletPlace::Here
    } else {
        WalletPlace::Elsewhere
    };
    Ok(Whoami {
        account: identity.account,
        did: identity.account.did(),
        fingerprint: fingerprint(&identity.account),
        device: identity.device.address(),
        wallet,
        grant: GrantView::of(&identity.grant.get().grant, now),
        root: newest.map(|record| record.root.to_string()),
        timestamp: newest.map(|record| record.timestamp),
    })
}

/// The time of a device's last record, if that is too far ahead for it to sign another.
pub(crate) fn signed_ahead(heads: &Heads, device: Account, now: Millis) -> Option<Millis> {
    let last = heads
        .iter()
        .find(|head| head.signer() == device)?
        .record()
        .timestamp;
    (last > now.saturating_add(CLOCK_SKEW)).then_some(last)
}
