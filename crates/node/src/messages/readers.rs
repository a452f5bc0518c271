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

/// A device with a current grant and an encryption key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct Reader {
    pub(super) account: Account,
    pub(super) device: Account,
    /// When its permanent key was signed.
    pub(super) created: Millis,
    /// `None` on release 0.2.0.
    pub(super) prekey: Option<Prekey>,
}

fn all(private: Private<'_>, account: Account, now: Millis) -> Result<Vec<Reader>, StoreError> {
    let devices = private.current_devices(account, now)?.into_iter();
    Ok(devices
        .map(|(device, created, prekey)| Reader {
            account,
            device,
            created,
            prekey,
        })
        .collect())
}

/// How many of an account's devices have a prekey, and how many have none.
pub(crate) fn count(
    private: Private<'_>,
    account: Account,
    now: Millis,
) -> Result<(usize, usize), StoreError> {
    let all = all(private, account, now)?;
    let current = all.iter().filter(|one| one.prekey.is_some()).count();
    Ok((current, all.len() - current))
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
            && self
                .readers(private, account)?
                .iter()
                .any(|one| one.prekey.is_some()))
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
