//! What each of the user's devices may read, as of one moment.

use ourspace_protocol::{account::Account, grant::Grant, time::Millis};
use ourspace_store::{Private, StoreError};

use super::{DeviceApproval, Entry, SETTING, Trust, devices, epoch};
use crate::{home::catch_up::CatchUp, identity::vault};

/// What each of the user's devices may read. The vault's address is the account's.
#[derive(Debug)]
pub(crate) struct OwnDevices {
    own: Account,
    pub(crate) epoch: u64,
    trust: Option<Trust>,
    /// Whether the recovery phrase opens the friend list anyway.
    pub(crate) has_vault: bool,
    /// The devices that a restored backup lists, which may have been revoked since.
    unsynced: Vec<Account>,
}

impl OwnDevices {
    pub(crate) fn load(private: Private<'_>, own: Account) -> Result<Self, StoreError> {
        Ok(Self {
            own,
            epoch: epoch(private, own)?,
            trust: private.setting(SETTING)?,
            has_vault: !vault::is_off(private)? && vault::is_published(private, own)?,
            unsynced: CatchUp::of(private)
                .unverified_devices()?
                .unwrap_or_default(),
        })
    }

    pub(crate) fn entry(&self, device: Account) -> Option<&Entry> {
        self.trust.as_ref()?.entry(device, self.epoch)
    }

    pub(crate) fn approval(&self, device: Account) -> DeviceApproval {
        match &self.trust {
            Some(trust) if trust.this != device => self
                .entry(device)
                .map_or(DeviceApproval::Pending, |one| one.state),
            _ => DeviceApproval::Approved,
        }
    }

    pub(crate) fn is_approved(&self, device: Account) -> bool {
        device != self.own && self.approval(device) == DeviceApproval::Approved
    }

    /// The devices from before this one that have signed nothing since, and that the user has not decided about.
    pub(crate) fn silent(
        &self,
        private: Private<'_>,
        now: Millis,
    ) -> Result<Vec<Account>, StoreError> {
        let Some(joined) = self.trust.as_ref().and_then(|trust| trust.joined) else {
            return Ok(Vec::new());
        };
        let heads = private.heads(self.own)?;
        let is_silent = |grant: &Grant| {
            (grant.issued_at < joined && now <= grant.expires_at)
                && !self.leaving().contains(&grant.device)
                && self
                    .entry(grant.device)
                    .is_some_and(|one| one.sent.is_none())
                && heads
                    .iter()
                    .all(|head| head.signer() != grant.device || head.record().timestamp < joined)
        };
        let grants = devices(private, self.own, self.epoch)?
            .into_values()
            .flatten();
        Ok(grants.filter(is_silent).map(|grant| grant.device).collect())
    }

    /// Whether a device is waiting for approval, or was denied.
    pub(crate) fn has_unapproved(&self) -> bool {
        let mut entries = self.trust.iter().flat_map(|trust| &trust.entries);
        entries.any(|one| one.epoch == self.epoch && one.state != DeviceApproval::Approved)
    }

    /// The devices whose revocation waits.
    pub(crate) fn leaving(&self) -> &[Account] {
        self.trust.as_ref().map_or(&[], |trust| &trust.leaving)
    }

    fn may_be_revoked(&self, device: Account) -> bool {
        self.unsynced.contains(&device) || self.leaving().contains(&device)
    }

    /// Whether it gets messages, and the shares that the user guards.
    pub(crate) fn reads_messages(&self, device: Account) -> bool {
        self.is_approved(device) && !self.may_be_revoked(device)
    }

    /// Whether it gets friends, keys and preferences.
    pub(crate) fn reads_friends(&self, device: Account) -> bool {
        let is_open = self.has_vault && self.approval(device) != DeviceApproval::Denied;
        (is_open || self.is_approved(device)) && !self.may_be_revoked(device)
    }
}
