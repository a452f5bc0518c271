//! What each of the user's devices may read, as of one moment.

use ourspace_protocol::{account::Account, time::Millis};
use ourspace_store::{Private, StoreError};

use super::{DeviceApproval, EarlierDevices, Entry, SETTING, Trust, devices, epoch};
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
    /// The earlier devices that a return by phrase is about to revoke.
    pub(crate) presumed_lost: Vec<Account>,
}

/// A device from before this one, which the user has not decided about.
struct Earlier {
    device: Account,
    expires: Millis,
    /// Whether it has signed nothing since this one joined.
    is_silent: bool,
}

impl OwnDevices {
    pub(crate) fn load(private: Private<'_>, own: Account) -> Result<Self, StoreError> {
        let mut devices = Self {
            own,
            epoch: epoch(private, own)?,
            trust: private.setting(SETTING)?,
            has_vault: !vault::is_off(private)? && vault::is_published(private, own)?,
            unsynced: CatchUp::of(private)
                .unverified_devices()?
                .unwrap_or_default(),
            presumed_lost: Vec::new(),
        };
        if let Some(said @ (EarlierDevices::Lost | EarlierDevices::Unknown)) = devices.said() {
            let earlier = devices.earlier(private)?;
            if said == EarlierDevices::Lost || earlier.iter().all(|one| one.is_silent) {
                devices.presumed_lost = earlier.into_iter().map(|one| one.device).collect();
            }
        }
        Ok(devices)
    }

    fn said(&self) -> Option<EarlierDevices> {
        let state = self.trust.as_ref()?.returning?;
        state.restored.is_none().then_some(state.earlier)
    }

    /// When this device first saw an earlier one.
    pub(crate) fn met(&self) -> Option<Millis> {
        self.trust.as_ref()?.met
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

    fn earlier(&self, private: Private<'_>) -> Result<Vec<Earlier>, StoreError> {
        let Some(joined) = self.trust.as_ref().and_then(|trust| trust.joined) else {
            return Ok(Vec::new());
        };
        let heads = private.heads(self.own)?;
        let grants = devices(private, self.own, self.epoch)?.into_values();
        let undecided = grants.flatten().filter(|grant| {
            grant.issued_at < joined
                && !self.leaving().contains(&grant.device)
                && (self.entry(grant.device)).is_some_and(|one| one.sent.is_none())
        });
        Ok(Vec::from_iter(undecided.map(|grant| {
            Earlier {
                device: grant.device,
                expires: grant.expires_at,
                is_silent: heads
                    .iter()
                    .all(|head| head.signer() != grant.device || head.record().timestamp < joined),
            }
        })))
    }

    /// The earlier devices to ask the user about. One that is in use may be a thief's, unless the user has said otherwise.
    pub(crate) fn questionable(
        &self,
        private: Private<'_>,
        now: Millis,
    ) -> Result<Vec<Account>, StoreError> {
        let mut all = self.earlier(private)?;
        all.retain(|one| match self.said() {
            Some(said) => said != EarlierDevices::Kept,
            None => one.is_silent && now <= one.expires,
        });
        Ok(all.into_iter().map(|one| one.device).collect())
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
        [&self.unsynced[..], &self.presumed_lost, self.leaving()]
            .iter()
            .any(|all| all.contains(&device))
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
