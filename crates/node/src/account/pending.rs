//! Grants awaiting an external wallet's signature.
//!
//! The wallet may respond days later, and its signature matches only the exact grant, timestamps
//! included, so the grant is stored until then. It contains no secrets.

use data_encoding::HEXLOWER;
use ourspace_protocol::{
    account::Account,
    grant::{Grant, SignedGrant},
    signature::{Scheme, Signature},
};
use ourspace_store::{Reader, StoreError, Writer};

/// Setting key for the pending grants, hex-encoded with an all-zero signature.
const PENDING: &str = "node.pending";

/// Setting key for this device's link code.
pub(crate) const JOINING: &str = "node.joining";

/// Whether this device is waiting for the response to its link code.
pub(super) fn is_joining(reader: &Reader<'_>) -> Result<bool, StoreError> {
    Ok(reader.setting::<String>(JOINING)?.is_some())
}

/// All pending grants, oldest first.
///
/// # Errors
/// [`StoreError`] if the database fails.
pub fn waiting(reader: &Reader<'_>) -> Result<Vec<Grant>, StoreError> {
    decode(reader.setting(PENDING)?.unwrap_or_default())
}

/// The pending grant for `device`.
///
/// # Errors
/// [`StoreError`] if the database fails.
pub fn pending(reader: &Reader<'_>, device: Account) -> Result<Option<Grant>, StoreError> {
    let mut grants = waiting(reader)?.into_iter();
    Ok(grants.find(|grant| grant.device == device))
}

/// Stores a pending grant, replacing any for the same device.
pub(crate) fn remember(writer: &Writer<'_>, grant: &Grant) -> Result<(), StoreError> {
    let mut grants = decode(writer.setting(PENDING)?.unwrap_or_default())?;
    grants.retain(|old| old.device != grant.device);
    grants.push(grant.clone());
    put(writer, &grants)
}

/// Removes the pending grant for `device`.
pub(crate) fn forget(writer: &Writer<'_>, device: Account) -> Result<(), StoreError> {
    let mut grants = decode(writer.setting(PENDING)?.unwrap_or_default())?;
    grants.retain(|old| old.device != device);
    put(writer, &grants)
}

fn put(writer: &Writer<'_>, grants: &[Grant]) -> Result<(), StoreError> {
    if grants.is_empty() {
        return writer.remove_setting(PENDING);
    }
    let texts: Vec<String> = grants
        .iter()
        .map(|grant| {
            let unsigned = SignedGrant {
                grant: grant.clone(),
                scheme: Scheme::TypedData,
                signature: Signature([0; 64]),
            };
            HEXLOWER.encode(&unsigned.to_bytes())
        })
        .collect();
    writer.put_setting(PENDING, &texts)
}

fn decode(texts: Vec<String>) -> Result<Vec<Grant>, StoreError> {
    let grant = |text: String| {
        let bytes = HEXLOWER.decode(text.as_bytes()).ok()?;
        Some(SignedGrant::from_bytes(&bytes).ok()?.grant)
    };
    let grants: Option<Vec<Grant>> = texts.into_iter().map(grant).collect();
    grants.ok_or_else(|| StoreError::Damaged {
        what: "pending device authorization".to_owned(),
    })
}
