//! The state of the vault (spec 11.10), a recipient whose key the recovery phrase derives.

use data_encoding::HEXLOWER;
use ourspace_e2ee::{Invalid, Key, vault};
use ourspace_protocol::{account::Account, feed::model::ItemId, host::Blob, time::Millis};
use ourspace_store::{CarrierState, Private, StoreError, Writer};
use ourspace_wallet::SecretKey;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::identity::alerts;

/// Present once this device has seen the vault turned off, until the user turns it on here.
const OFF: &str = "vault.off";
/// Present once this device has seen a vault key in the feed.
const SEEN: &str = "vault.seen";
/// The signed payload of the stored secret, in hexadecimal.
const PAYLOAD: &str = "vault.payload";

/// Whether the recovery phrase brings back friends and preferences.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum VaultState {
    /// It does.
    On,
    /// The user has turned the vault off.
    Off,
    /// The account key has to be unlocked once to turn it on.
    NotSetUp,
}

/// The ID of its carrier, which all devices share.
pub(crate) fn carrier_id() -> ItemId {
    ItemId::of_import("vault")
}

pub(crate) fn is_off(private: Private<'_>) -> Result<bool, StoreError> {
    Ok(private.setting::<bool>(OFF)?.is_some())
}

/// Whether this device has neither derived nor seen a vault key.
pub(crate) fn is_unknown(private: Private<'_>) -> Result<bool, StoreError> {
    Ok(private.vault_secret()?.is_none() && private.setting::<bool>(SEEN)?.is_none())
}

/// Whether the feed has a vault key of the current epoch.
pub(crate) fn is_published(private: Private<'_>, own: Account) -> Result<bool, StoreError> {
    Ok(private
        .recipients_of(own)?
        .iter()
        .any(|one| one.device == own))
}

/// The payload that this device could publish in an epoch.
pub(crate) fn payload(private: Private<'_>, epoch: u64) -> Result<Option<Vec<u8>>, StoreError> {
    let is_current = private.vault_secret()?.is_some_and(|(of, _)| of == epoch);
    let hex = private.setting::<String>(PAYLOAD)?.filter(|_| is_current);
    Ok(hex.and_then(|hex| HEXLOWER.decode(hex.as_bytes()).ok()))
}

pub(crate) fn state(private: Private<'_>, own: Account) -> Result<VaultState, StoreError> {
    let can_publish = payload(private, private.heads(own)?.epoch())?.is_some();
    Ok(match is_off(private)? {
        true => VaultState::Off,
        false if can_publish || is_published(private, own)? => VaultState::On,
        false => VaultState::NotSetUp,
    })
}

/// The vault's key of one epoch, with its signed payload.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Secret {
    key: Key,
    payload: Blob,
}

impl Secret {
    pub(crate) fn derive(account_key: &SecretKey, epoch: u64) -> Result<Self, StoreError> {
        let key = vault::secret(&Key(*account_key.derive(vault::ROOT_LABEL)), epoch);
        let payload = vault::sign(&key, epoch, account_key).map_err(|_| StoreError::Damaged {
            what: "vault key".to_owned(),
        })?;
        let payload = Blob(payload);
        Ok(Self { key, payload })
    }

    pub(crate) fn store(
        &self,
        writer: &Writer<'_>,
        own: Account,
        epoch: u64,
    ) -> Result<(), StoreError> {
        let private = writer.private();
        private.put_vault_secret(epoch, &self.key)?;
        writer.put_setting(PAYLOAD, &HEXLOWER.encode(&self.payload.0))?;
        if is_published(private, own)? {
            private.requeue(own, CarrierState::Done)?;
        }
        private.recipients_changed()
    }
}

/// Derives the key of an epoch, while the account key is unlocked.
pub(crate) fn unlock(
    writer: &Writer<'_>,
    account_key: &SecretKey,
    epoch: u64,
) -> Result<(), StoreError> {
    if payload(writer.private(), epoch)?.is_some() {
        return Ok(());
    }
    Secret::derive(account_key, epoch)?.store(writer, account_key.address(), epoch)
}

/// Records the user's choice on this device.
pub(crate) fn set(writer: &Writer<'_>, on: bool) -> Result<(), StoreError> {
    match on {
        true => writer.remove_setting(OFF)?,
        false => writer.put_setting(OFF, &true)?,
    }
    writer.private().recipients_changed()
}

/// Applies the vault's carrier. A thief with the recovery phrase can turn the vault on again, so
/// each device waits for the user to do the same on it.
pub(crate) fn receive(
    writer: &Writer<'_>,
    own: Account,
    now: Millis,
    payload: &[u8],
) -> Result<Result<(), Invalid>, StoreError> {
    let private = writer.private();
    match vault::verify(own, payload) {
        Ok(Some(key)) => {
            if is_off(private)? && !is_published(private, own)? {
                alerts::raise(writer, own, alerts::VAULT_ON, own, now)?;
            }
            writer.put_setting(SEEN, &true)?;
            private.put_device_key(&key)?;
        }
        Ok(None) => {
            set(writer, false)?;
            private.remove_device_key(own, own)?;
        }
        Err(error) => return Ok(Err(error)),
    }
    Ok(Ok(()))
}
