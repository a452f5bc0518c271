//! The entries that are void because their device was revoked (spec 19.2), or their account retired (spec 19.13).

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
};

use ourspace_protocol::account::Account;

use super::{body::Body, entry::Entry, successions::Successions};
use crate::chat::MessageId;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Revocations {
    /// For each account and device, the epochs in which it was revoked, each with the entries that stay.
    devices: BTreeMap<(Account, Account), BTreeMap<u64, BTreeSet<MessageId>>>,
    pub(super) successions: Successions,
}

impl Revocations {
    pub(super) fn of(entries: &[&Entry], successions: Successions) -> Self {
        let mut sorted = entries.to_vec();
        sorted.retain(|one| matches!(one.content.body, Body::RevokeDevices { .. }));
        // Only a later epoch can void a revocation, such as a thief's.
        sorted.sort_by_key(|one| Reverse(one.epoch));
        let mut all = Self {
            successions,
            ..Self::default()
        };
        for one in sorted {
            if let Body::RevokeDevices { devices, keep } = &one.content.body
                && !all.voids(one)
            {
                for device in devices {
                    let epochs = all.devices.entry((one.author, *device)).or_default();
                    epochs.entry(one.epoch).or_default().extend(keep);
                }
            }
        }
        all
    }

    /// The accounts with a revocation that is new or different.
    pub(super) fn changed_since<'r>(&'r self, old: &'r Self) -> impl Iterator<Item = Account> + 'r {
        let changed = self
            .devices
            .iter()
            .filter(|(key, new)| old.devices.get(key) != Some(new));
        changed.map(|((account, _), _)| *account)
    }

    /// Whether a device was revoked in a later epoch than that of its grant.
    pub(super) fn has(&self, account: Account, device: Account, epoch: u64) -> bool {
        let last = self
            .devices
            .get(&(account, device))
            .and_then(BTreeMap::last_key_value);
        last.is_some_and(|(last, _)| *last > epoch)
    }

    /// The greatest epoch in which an account has revoked a device.
    pub(super) fn epoch_of(&self, account: Account) -> u64 {
        let devices = self
            .devices
            .range((account, Account([0; 20]))..=(account, Account([0xff; 20])));
        devices
            .flat_map(|(_, epochs)| epochs.keys().copied())
            .max()
            .unwrap_or(0)
    }

    pub(super) fn voids(&self, entry: &Entry) -> bool {
        let mut epochs = self
            .devices
            .get(&(entry.author, entry.device))
            .into_iter()
            .flatten();
        self.successions.voids(entry)
            || epochs.any(|(epoch, keep)| *epoch > entry.epoch && !keep.contains(&entry.id))
    }
}
