//! What the devices of a group exchange: entries, and the sequence numbers that they hold.

use std::{collections::BTreeMap, fmt};

use ourspace_protocol::{account::Account, time::Millis};
use serde::{Deserialize, Serialize};

use super::entry::GroupId;
use crate::encoding;

/// These limits keep a [`Have`] within one envelope.
const MAX_DEVICES: usize = 200;
const MAX_RANGES: usize = 450;

/// The bytes of an entry.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Payload(#[serde(with = "encoding::base64")] pub Vec<u8>);

impl fmt::Debug for Payload {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Payload(..)")
    }
}

/// Entries of one group, a request for missing ones, or both.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Update {
    pub group: GroupId,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub entries: Vec<Payload>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub have: Option<Have>,
    /// Over Tox: another `have` would get more entries.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub partial: bool,
}

/// A request for the entries up to a date that its sender does not hold.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Have {
    pub held: Held,
    pub until: Millis,
}

/// For each device, ascending ranges of sequence numbers that include both ends.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Held(BTreeMap<Account, Vec<(u32, u32)>>);

impl Held {
    fn ranges(&self, device: Account) -> &[(u32, u32)] {
        self.0.get(&device).map_or(&[], Vec::as_slice)
    }

    pub fn contains(&self, device: Account, seq: u32) -> bool {
        self.ranges(device)
            .iter()
            .any(|(first, last)| (*first..=*last).contains(&seq))
    }

    /// The next sequence number of a device.
    pub fn next(&self, device: Account) -> u32 {
        self.ranges(device)
            .last()
            .map_or(0, |(_, last)| last.saturating_add(1))
    }

    /// Over the limit, the oldest gap of the device with the most gaps counts as held.
    pub fn insert(&mut self, device: Account, seq: u32) {
        if self.0.len() >= MAX_DEVICES && !self.0.contains_key(&device) {
            return;
        }
        let ranges = self.0.entry(device).or_default();
        ranges.push((seq, seq));
        ranges.sort_unstable();
        ranges.dedup_by(|next, previous| {
            let touches = next.0 <= previous.1.saturating_add(1);
            if touches {
                previous.1 = previous.1.max(next.1);
            }
            touches
        });
        if self.0.values().map(Vec::len).sum::<usize>() > MAX_RANGES
            && let Some(ranges) = self.0.values_mut().max_by_key(|ranges| ranges.len())
            && let [first, second, ..] = &mut ranges[..]
        {
            second.0 = first.0;
            ranges.remove(0);
        }
    }

    /// The gaps of `other`, up to the last number that is held here.
    pub fn missing_in(&self, other: &Self) -> Vec<(Account, (u32, u32))> {
        let mut gaps = Vec::new();
        for device in self.0.keys().copied() {
            let mut from = 0;
            let end = self.next(device);
            for (first, last) in other
                .ranges(device)
                .iter()
                .take(MAX_RANGES)
                .chain([&(end, end)])
            {
                if from < end.min(*first) {
                    gaps.push((device, (from, end.min(*first) - 1)));
                }
                from = from.max(last.saturating_add(1));
            }
        }
        gaps
    }
}
