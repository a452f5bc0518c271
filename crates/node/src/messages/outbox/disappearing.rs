//! The envelopes of disappearing group messages (spec 16.6).
//!
//! Such a message cannot be encrypted again once it has left this device, so it gets an envelope of
//! its own, and several of those share a carrier. A reader's slot is erased when it has the message,
//! after which its keys no longer open its copy of the feed.

use std::collections::BTreeMap;

use ourspace_e2ee::{chat, envelope};
use ourspace_protocol::carrier::{Carrier, MAX_PAYLOAD};

use super::{
    plan::Item,
    slots::{MAX_SLOTS, Outbox, Paired, Slot, reader_tag},
};
use crate::{messages::readers::Reader, people::friends::FriendError};

/// The most carriers for disappearing messages. The rest are left for direct messages and operations.
const MAX_CARRIERS: usize = MAX_SLOTS / 4 * 3;
/// While fewer carriers are in use, each stays small enough for a pushed delta.
const FEW_CARRIERS: usize = 32;
const SMALL_PAYLOAD: usize = 8 * 1024;

/// A planned item, and its readers with their tags.
pub(super) struct Due<'p> {
    pub(super) item: &'p Item,
    pub(super) readers: &'p [(u64, &'p Reader)],
}

impl Due<'_> {
    /// Whether the item can stay in a carrier: all its readers can open that, or it cannot be encrypted again anyway.
    pub(super) fn stays_in(&self, slot: &Slot) -> bool {
        self.item.size == 0
            || self.readers.iter().all(|(tag, reader)| {
                slot.serial(*tag, reader).is_some() || self.item.optional.contains(&reader.account)
            })
    }

    /// Whether every reader who lacks the item still has a slot, or it cannot be encrypted again anyway.
    fn has_slots(&self, positions: &BTreeMap<u64, usize>) -> bool {
        self.item.size == 0
            || self
                .readers
                .iter()
                .all(|(tag, one)| positions.contains_key(tag) || self.item.has_reached(one))
    }

    fn is_awaited_by(&self, tag: u64) -> bool {
        self.readers
            .iter()
            .any(|(one, reader)| *one == tag && !self.item.has_reached(reader))
    }
}

impl Outbox<'_, '_> {
    /// Removes the envelopes that are no longer due, and the slots of those who no longer need them.
    pub(super) fn prune_disappearing(
        &mut self,
        due: &BTreeMap<u64, Due<'_>>,
    ) -> Result<(), FriendError> {
        let kept = |key: &u64, slot: &Slot, positions: &_| {
            due.get(key)
                .filter(|one| one.stays_in(slot) && one.has_slots(positions))
        };
        let outdated = self.slots.extract_if(.., |_, slot| {
            !slot
                .items
                .iter()
                .zip(&slot.positions)
                .all(|(key, positions)| {
                    kept(key, slot, positions)
                        .is_some_and(|one| positions.keys().all(|tag| one.is_awaited_by(*tag)))
                })
        });
        for (number, mut slot) in Vec::from_iter(outdated) {
            let mut carrier = self.carrier(number)?;
            let mut envelopes = Vec::new();
            let items = std::mem::take(&mut slot.items)
                .into_iter()
                .zip(std::mem::take(&mut slot.positions));
            for ((key, mut positions), sealed) in
                items.zip(chat::unpack(&carrier.payload).unwrap_or_default())
            {
                let Some(one) = kept(&key, &slot, &positions) else {
                    continue;
                };
                let mut sealed = sealed.to_vec();
                for (_, position) in positions.extract_if(.., |tag, _| !one.is_awaited_by(*tag)) {
                    envelope::erase_slot(&mut sealed, position, &mut self.session.rng);
                }
                envelopes.push(sealed);
                slot.items.push(key);
                slot.positions.push(positions);
            }
            if !envelopes.is_empty() {
                carrier.payload = chat::pack(&envelopes);
                self.changed.insert(number, carrier);
                self.slots.insert(number, slot);
            }
        }
        Ok(())
    }

    /// Adds the envelope of a disappearing message. Returns false if the outbox is full.
    pub(super) fn add_disappearing(
        &mut self,
        readers: &[Reader],
        item: &Item,
    ) -> Result<bool, FriendError> {
        if self.slots.len() >= MAX_CARRIERS {
            return Ok(false);
        }
        let paired = self.pair(readers)?;
        let files = self.files(readers, &[item])?;
        let limit = if self.slots.len() < FEW_CARRIERS {
            SMALL_PAYLOAD
        } else {
            MAX_PAYLOAD
        };
        let seed = self.seed_tag();
        let shared = self
            .slots
            .values()
            .filter(|one| one.is_open && one.seed == seed && one.readers == paired.serials);
        if let Some(number) = shared
            .map(|one| one.number)
            .next()
            .filter(|_| files.is_empty())
            && self.append(number, readers, &paired, item, limit)?
        {
            return Ok(true);
        }
        let number = self.claim(Slot {
            readers: paired.serials.clone(),
            is_open: files.is_empty(),
            ..Slot::default()
        })?;
        self.changed.insert(
            number,
            Carrier {
                payload: chat::pack(&[]),
                files,
            },
        );
        self.append(number, readers, &paired, item, usize::MAX)
    }

    /// Adds an envelope to a carrier, or closes the carrier if it would exceed a size.
    fn append(
        &mut self,
        number: usize,
        readers: &[Reader],
        paired: &Paired,
        item: &Item,
        limit: usize,
    ) -> Result<bool, FriendError> {
        let awaiting = readers
            .iter()
            .zip(&paired.keys)
            .filter(|(one, _)| !item.has_reached(one));
        let keys = Vec::from_iter(awaiting.clone().map(|(_, key)| key.clone()));
        let sealed = self.seal(number, readers, &[item], &keys)?;
        let positions = awaiting
            .filter_map(|(one, key)| Some((reader_tag(one), envelope::find_slot(&sealed, key)?)))
            .collect();
        let mut carrier = self.carrier(number)?;
        carrier
            .payload
            .extend(chat::pack(&[sealed]).into_iter().skip(1));
        let slot = self.slots.entry(number).or_default();
        if carrier.payload.len() > limit {
            slot.is_open = false;
            self.save(number)?;
            return Ok(false);
        }
        slot.items.push(item.key);
        slot.positions.push(positions);
        self.changed.insert(number, carrier);
        Ok(true)
    }
}
