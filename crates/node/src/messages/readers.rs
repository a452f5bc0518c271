//! The devices that messages can be encrypted to.

use ourspace_protocol::{account::Account, time::Millis, tox::Peer};
use ourspace_store::{Prekey, Private, StoreError};

use crate::identity::{device_trust::OwnDevices, successors};

/// This device, and the time.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Here {
    pub(crate) own: Account,
    pub(crate) device: Account,
    pub(crate) now: Millis,
}

/// A device with a current grant and a prekey.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct Reader {
    pub(super) account: Account,
    pub(super) device: Account,
    /// When its permanent key was signed.
    pub(super) created: Millis,
    pub(super) prekey: Prekey,
}

fn all(private: Private<'_>, account: Account, now: Millis) -> Result<Vec<Reader>, StoreError> {
    let devices = private.current_devices(account, now)?.into_iter();
    Ok(devices
        .filter_map(|(device, created, prekey)| {
            Some(Reader {
                account,
                device,
                created,
                prekey: prekey?,
            })
        })
        .collect())
}

/// Whether an account has devices, but none with a prekey. Its owner has to upgrade to get messages.
pub(crate) fn is_outdated(
    private: Private<'_>,
    account: Account,
    now: Millis,
) -> Result<bool, StoreError> {
    let devices = private.current_devices(account, now)?;
    Ok(!devices.is_empty() && devices.iter().all(|(.., prekey)| prekey.is_none()))
}

impl Here {
    /// An account's devices except this one, even if they are unapproved or it is suspended.
    pub(super) fn other_devices(
        self,
        private: Private<'_>,
        account: Account,
    ) -> Result<Vec<Reader>, StoreError> {
        let mut devices = all(private, account, self.now)?;
        devices.retain(|one| one.device != self.device);
        Ok(devices)
    }

    /// An account's devices. Of the user's own, these are the other approved ones.
    pub(super) fn readers(
        self,
        private: Private<'_>,
        account: Account,
    ) -> Result<Vec<Reader>, StoreError> {
        let mut devices = self.other_devices(private, account)?;
        if account != self.own
            && !devices.is_empty()
            && successors::suspension(private, account)?.is_some()
        {
            devices.clear();
        } else if account == self.own && !devices.is_empty() {
            let own = OwnDevices::load(private, account)?;
            devices.retain(|one| own.reads_messages(one.device));
        }
        Ok(devices)
    }

    /// Whether WebRTC calls are exchanged with an account: a contact that has a device with a prekey.
    pub(super) fn may_call(
        self,
        private: Private<'_>,
        account: Account,
    ) -> Result<bool, StoreError> {
        Ok(account != self.own
            && self.talks_to(private, account)?
            && !self.readers(private, account)?.is_empty())
    }

    /// Whether direct messages are exchanged with an account.
    pub(super) fn talks_to(
        self,
        private: Private<'_>,
        account: Account,
    ) -> Result<bool, StoreError> {
        Ok(account == self.own || private.is_contact(Peer::Account(account))?)
    }
}
