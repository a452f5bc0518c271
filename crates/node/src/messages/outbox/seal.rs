//! Places the planned items in the outbox carriers (spec 12.5).
//!
//! An envelope stays as it is while all its items are due and all their readers can open it, so a
//! new message changes one small carrier however many are waiting.

use std::collections::{BTreeMap, BTreeSet};

use ourspace_e2ee::{chat, pair};
use ourspace_protocol::carrier::Carrier;
use ourspace_store::StoreError;

use super::{
    plan::{Item, Plan},
    slots::{MAX_SLOTS, Outbox, Slot, reader_tag},
};
use crate::{
    messages::readers::Reader,
    people::friends::{FriendError, session::Session},
};

/// The most JSON of an envelope with several items.
const ENVELOPE_BYTES: usize = 16 * 1024;
/// Small envelopes are merged when that frees about this many carriers.
const MAX_SMALL: usize = 48;

/// Brings the carriers in line with a plan. Returns the keys of the items that it has encrypted.
pub(super) fn write(session: &mut Session<'_>, plan: &Plan) -> Result<BTreeSet<u64>, FriendError> {
    let mut outbox = Outbox::load(session)?;
    outbox.inherit()?;
    outbox.drop_outdated(plan);
    let placed = BTreeSet::from_iter(outbox.slots.values().flat_map(|one| one.items.clone()));
    let mut published = BTreeSet::new();
    for (readers, items) in &plan.channels {
        let new = items.iter().filter(|one| !placed.contains(&one.key));
        for (items, size) in outbox.split(new)? {
            // The envelope may need carriers for pair keys too.
            if outbox.slots.len() + readers.len().div_ceil(pair::MAX_ENTRIES) < MAX_SLOTS {
                outbox.add(readers, &items, size < ENVELOPE_BYTES / 2)?;
                published.extend(items.iter().map(|one| one.key));
            }
        }
    }
    outbox.commit()?;
    Ok(published)
}

impl Outbox<'_, '_> {
    fn drop_outdated(&mut self, plan: &Plan) {
        let readers: Vec<Vec<_>> = plan
            .channels
            .keys()
            .map(|all| all.iter().map(|one| (reader_tag(one), one)).collect())
            .collect();
        let channels = plan.channels.values().zip(&readers);
        let due: BTreeMap<_, _> = channels
            .flat_map(|(items, readers)| items.iter().map(move |item| (item.key, readers)))
            .collect();
        self.slots.retain(|_, slot| match slot.inherited_until {
            Some(until) if self.session.now < until => true,
            _ if slot.epoch != self.epoch => false,
            _ => slot.items.iter().all(|key| {
                due.get(key).is_some_and(|readers| {
                    readers
                        .iter()
                        .all(|(tag, one)| slot.serial(*tag, one).is_some())
                })
            }),
        });

        if self.slots.values().filter(|one| one.is_small).count() > plan.channels.len() + MAX_SMALL
        {
            self.slots.retain(|_, one| !one.is_small);
        }
        let envelopes = self.slots.values().filter(|one| !one.items.is_empty());
        let seeds: BTreeSet<_> = envelopes
            .map(|one| one.seed)
            .chain([self.seed_tag()])
            .collect();
        self.slots.retain(|_, one| {
            one.inherited_until > Some(self.session.now) || seeds.contains(&one.seed)
        });
    }

    /// Divides items among envelopes, each with the size of its JSON.
    fn split<'p>(
        &self,
        items: impl Iterator<Item = &'p Item>,
    ) -> Result<Vec<(Vec<&'p Item>, usize)>, StoreError> {
        let mut all: Vec<(Vec<&Item>, usize)> = Vec::new();
        for item in items {
            let mut alone = Default::default();
            item.pack(self.session.private, self.session.own, &mut alone)?;
            let bytes = serde_json::to_vec(&alone).map_or(0, |json| json.len());
            match all
                .last_mut()
                .filter(|(_, size)| size + bytes <= ENVELOPE_BYTES)
            {
                Some((items, size)) => {
                    items.push(item);
                    *size += bytes;
                }
                None => all.push((vec![item], bytes)),
            }
        }
        Ok(all)
    }

    fn add(
        &mut self,
        readers: &[Reader],
        items: &[&Item],
        is_small: bool,
    ) -> Result<(), FriendError> {
        let paired = self.pair(readers)?;
        let number = self.claim(Slot {
            readers: paired.serials,
            items: items.iter().map(|one| one.key).collect(),
            is_small,
            ..Slot::default()
        })?;
        let payload = chat::pack(&[self.seal(number, readers, items, &paired.keys)?]);
        self.changed.insert(
            number,
            Carrier {
                payload,
                files: self.files(readers, items)?,
            },
        );
        Ok(())
    }
}
