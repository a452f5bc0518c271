//! The vault key (spec 11.10): an X-Wing key that the account key derives for each epoch. The user's
//! devices send it their friends, keys and preferences, so that the recovery phrase opens them.

use hpke::{Deserializable, Kem, kem::XWing};
use ourspace_protocol::{account::Account, seams::Signer, time::MAX_MILLIS};

use crate::{Invalid, Key, device, device::DeviceKey, encoding};

/// The first byte of its payload. That byte alone turns the vault off.
pub const TYPE: u8 = 9;

/// The label under which the account key derives the root of all epochs' secrets.
pub const ROOT_LABEL: &str = "ourspace/vault-root/1";
const LABEL: &[u8] = b"ourspace/vault-key/1";

/// The secret key of an epoch. It says nothing about the next, so a revoked device cannot follow.
#[must_use]
pub fn secret(root: &Key, epoch: u64) -> Key {
    Key(root.derive(&[LABEL, &epoch.to_be_bytes()]))
}

/// The payload that publishes the public key of `secret`, signed with the account key.
pub fn sign(secret: &Key, epoch: u64, account_key: &dyn Signer) -> Result<Vec<u8>, Invalid> {
    let epoch = epoch.to_be_bytes();
    let public = device::public_key(secret)?;
    let signature = encoding::sign(account_key, &[LABEL, &epoch, &public])?;
    Ok([&[TYPE][..], &epoch, &public, &signature].concat())
}

/// The vault as a device whose address is the account's own; `None` if the payload turns it off.
pub fn verify(account: Account, payload: &[u8]) -> Result<Option<DeviceKey>, Invalid> {
    let rest = payload.strip_prefix(&[TYPE]).ok_or(Invalid::Format)?;
    if rest.is_empty() {
        return Ok(None);
    }
    let (epoch, rest) = rest.split_first_chunk::<8>().ok_or(Invalid::Format)?;
    let (public, signature) = rest.split_last_chunk::<64>().ok_or(Invalid::Format)?;
    if u64::from_be_bytes(*epoch) > MAX_MILLIS
        || <XWing as Kem>::PublicKey::from_bytes(public).is_err()
    {
        return Err(Invalid::Format);
    }
    if encoding::signer(*signature, &[LABEL, epoch, public])? != account {
        return Err(Invalid::Signature);
    }
    Ok(Some(DeviceKey {
        account,
        device: account,
        epoch: u64::from_be_bytes(*epoch),
        expires: MAX_MILLIS,
        created: 0,
        public: public.to_vec(),
    }))
}
