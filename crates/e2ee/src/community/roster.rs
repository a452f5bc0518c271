//! The devices that get a private community's next key (spec 19.10).

use std::collections::{BTreeMap, BTreeSet};

use ourspace_protocol::account::Account;

use super::{
    body::Body,
    entry::Entry,
    keys::{KeyId, Prekey, PublicKey, ReaderTag, Recipient, SlotTag},
    member_tag,
    state::Community,
};

/// The most devices of one member that get slots.
const MEMBER_DEVICES: usize = 16;
/// The most devices for which slots are X-Wing, which takes 13 times the bytes.
const XWING_DEVICES: usize = 250;
/// How many prekeys a device keeps.
const KEPT_PREKEYS: u64 = 3;

/// A device, with the tags of the keys that it is taken to have. The recipient is the newest.
#[derive(Clone, Debug)]
pub(super) struct Device {
    pub(super) recipient: Recipient,
    tags: Vec<SlotTag>,
    pub(super) account: ReaderTag,
    /// The prekey that gets the keys from before it, and the tags from that one on. With a later one, a holder that
    /// withholds slots could bring back keys that the device has erased.
    pub(super) beginning: Option<(Recipient, Vec<SlotTag>)>,
}

/// The recipients of a key, as one of them sees them.
#[derive(Clone, Debug)]
pub struct Roster {
    pub(super) devices: Vec<Device>,
    /// Without history, or for a timed key: the accounts of those, and the invited ones.
    pub(super) accounts: BTreeSet<ReaderTag>,
    own: Vec<SlotTag>,
    /// The prekeys that have been replaced twice. A key for one of those is spent, so keys change weekly without a clock.
    pub(super) stale: BTreeSet<SlotTag>,
    pub(super) has_xwing: bool,
    /// Whether the key has to stay out of the history.
    pub(super) is_timed: bool,
}

impl Roster {
    /// The devices that are not in an audience.
    pub(super) fn outside<'r>(
        &'r self,
        audience: &'r BTreeSet<SlotTag>,
    ) -> impl Iterator<Item = &'r Recipient> {
        let is_outside = |one: &&Device| !one.tags.iter().any(|tag| audience.contains(tag));
        self.devices
            .iter()
            .filter(is_outside)
            .map(|one| &one.recipient)
    }

    pub(super) fn has_own(&self, audience: &BTreeSet<SlotTag>) -> bool {
        self.own.iter().any(|tag| audience.contains(tag))
    }

    pub fn recipients(&self) -> Vec<Recipient> {
        self.outside(&BTreeSet::new()).cloned().collect()
    }

    pub fn device_count(&self) -> usize {
        self.devices.len()
    }
}

/// What a `member_key` entry publishes.
#[derive(Clone, Copy)]
struct Published<'e> {
    entry: &'e Entry,
    key: PublicKey,
    prekey: Option<&'e Prekey>,
}

impl Published<'_> {
    fn recipient(&self) -> Recipient {
        Recipient {
            key: self.key,
            xwing: self.prekey.map(|one| one.xwing.clone()),
        }
    }

    fn serial(&self) -> u64 {
        self.prekey.map_or(0, |one| one.serial)
    }
}

/// A device's latest `first` prekey, unless it is due to be erased, and the tags from that one on.
fn beginning(keys: &[Published<'_>]) -> Option<(Recipient, Vec<SlotTag>)> {
    let is_first = |one: &Published<'_>| one.prekey.is_some_and(|prekey| prekey.first);
    let since = keys.get(..=keys.iter().position(is_first)?)?;
    let first = since.last()?;
    let tags = since.iter().map(|one| one.key.tag()).collect();
    (since.first()?.serial() - first.serial() < KEPT_PREKEYS).then(|| (first.recipient(), tags))
}

impl Community {
    /// Each member's devices, each with its keys from the newest to the oldest.
    fn devices<'e>(
        &self,
        entries: impl IntoIterator<Item = &'e Entry>,
    ) -> BTreeMap<Account, Vec<Vec<Published<'e>>>> {
        let mut published: BTreeMap<Account, Vec<Published<'_>>> = BTreeMap::new();
        let mut withdrawals = BTreeSet::new();
        for entry in entries {
            if let Body::MemberKey {
                key,
                withdrawn,
                prekey,
            } = &entry.content.body
                && self.is_meant(entry)
                && self.is_current(entry)
            {
                let one = Published {
                    entry,
                    key: *key,
                    prekey: prekey.as_ref(),
                };
                published.entry(entry.author).or_default().push(one);
                withdrawals.extend(withdrawn.then_some((entry.author, *key)));
            }
        }
        let mut all = BTreeMap::new();
        for (account, mut keys) in published {
            // A revoked device may know the secrets of the account's other devices.
            let epoch = keys
                .iter()
                .map(|one| one.entry.epoch)
                .fold(self.epoch_of(account), u64::max);
            keys.retain(|one| {
                one.entry.epoch == epoch && !withdrawals.contains(&(account, one.key))
            });
            keys.sort_by_key(|one| std::cmp::Reverse((one.serial(), one.entry.date, one.key)));
            let mut devices: Vec<Vec<Published<'_>>> = Vec::new();
            for one in keys {
                let is_same = |first: &Published<'_>| match (first.prekey, one.prekey) {
                    (Some(_), Some(_)) => first.entry.device == one.entry.device,
                    _ => first.key == one.key,
                };
                match devices
                    .iter_mut()
                    .find(|keys| keys.first().is_some_and(is_same))
                {
                    Some(keys) => keys.push(one),
                    None => devices.push(vec![one]),
                }
            }
            devices.sort_by_key(|keys| {
                std::cmp::Reverse(keys.first().map(|one| (one.entry.date, one.key)))
            });
            devices.truncate(MEMBER_DEVICES);
            all.extend((!devices.is_empty()).then_some((account, devices)));
        }
        all
    }

    fn reader_tag(&self, account: Account) -> ReaderTag {
        member_tag(self.id, account, None)
            .0
            .first_chunk()
            .copied()
            .unwrap_or_default()
    }

    /// The newest key of each member's devices.
    pub fn member_keys(&self, entries: &[Entry]) -> BTreeMap<Account, BTreeSet<PublicKey>> {
        let newest = |devices: Vec<Vec<Published<'_>>>| {
            devices
                .iter()
                .filter_map(|keys| Some(keys.first()?.key))
                .collect()
        };
        self.devices(entries)
            .into_iter()
            .map(|(account, devices)| (account, newest(devices)))
            .collect()
    }

    /// In a converted group: the recipients who were members before, unless `key` is meant for nobody else.
    pub fn converted_roster(
        &self,
        entries: &[Entry],
        own: &Recipient,
        key: KeyId,
    ) -> Option<Roster> {
        let members = self.converted.as_ref()?.members.keys();
        let earlier = BTreeSet::from_iter(members.map(|account| self.reader_tag(*account)));
        if self.keys.as_ref()?.readers([key]).is_subset(&earlier) {
            return None;
        }
        let mut entries = entries.to_vec();
        entries.retain(|entry| earlier.contains(&self.reader_tag(entry.author)));
        let mut roster = self.roster(&entries, own, false);
        roster.accounts.retain(|account| earlier.contains(account));
        Some(roster)
    }

    /// The recipients among some `member_key` entries, and this device with its newest key. `is_timed` asks for a key
    /// that suits disappearing messages.
    pub fn roster(&self, entries: &[Entry], own: &Recipient, is_timed: bool) -> Roster {
        let mut devices = Vec::new();
        let mut stale = BTreeSet::new();
        for keys in self.devices(entries).into_values().flatten() {
            let Some(newest) = keys.first() else {
                continue;
            };
            let (fresh, old): (Vec<&Published<'_>>, Vec<_>) = keys
                .iter()
                .partition(|one| newest.serial() - one.serial() < 2);
            stale.extend(old.iter().map(|one| one.key.tag()));
            devices.push(Device {
                recipient: newest.recipient(),
                tags: fresh.iter().map(|one| one.key.tag()).collect(),
                account: self.reader_tag(newest.entry.author),
                beginning: beginning(&keys),
            });
        }
        let mut accounts = BTreeSet::new();
        let has_history = self.keys.as_ref().is_none_or(|keys| keys.has_history);
        if is_timed || !has_history {
            accounts.extend(devices.iter().map(|one| one.account));
            accounts.extend(self.invited().into_keys().map(|one| self.reader_tag(one)));
        }
        let listed = devices.iter().find(|one| one.recipient.key == own.key);
        let own = listed.map(|one| one.tags.clone()).unwrap_or_else(|| {
            devices.push(Device {
                recipient: own.clone(),
                tags: vec![own.key.tag()],
                account: ReaderTag::default(),
                beginning: None,
            });
            vec![own.key.tag()]
        });
        // Nobody can spend keys by naming another device's as an old one of their own.
        for tag in devices.iter().flat_map(|one| &one.tags) {
            stale.remove(tag);
        }
        let has_xwing = devices.len() <= XWING_DEVICES && self.is_group();
        if !has_xwing {
            for one in &mut devices {
                one.recipient.xwing = None;
                one.beginning
                    .iter_mut()
                    .for_each(|(first, _)| first.xwing = None);
            }
        }
        Roster {
            devices,
            accounts,
            own,
            stale,
            has_xwing,
            is_timed: is_timed && has_history,
        }
    }
}
