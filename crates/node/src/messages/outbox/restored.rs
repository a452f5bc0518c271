//! The outbox carriers of a restored data directory, which another history has written too.

use std::collections::BTreeSet;

use ourspace_protocol::time::Millis;

use super::{
    RETENTION,
    plan::{key_of, tag},
    slots::{self, MAX_SLOTS, Outbox, Slot, carrier_id},
};
use crate::{
    home::{copies, held::WITHDRAW},
    people::friends::{FriendError, session::Session},
};

/// The count of `copies::rollbacks` when the carriers were last compared with the feed.
const COMPARED: &str = "chat.outbox_compared";
const MAX_INHERITED: usize = MAX_SLOTS / 2;

/// Empties the carriers in which the device that made a backup has held messages. Any later version
/// of such a carrier wins.
pub(super) fn withdraw_held(session: &mut Session<'_>) -> Result<(), FriendError> {
    let private = session.private;
    let own = session.own;
    let Some(saved) = private.setting::<Millis>(WITHDRAW)? else {
        return Ok(());
    };
    let held: BTreeSet<u64> = private
        .held_messages()?
        .into_iter()
        .filter_map(key_of)
        .collect();
    for grant in private.grants(own)? {
        let device = grant.get().grant.device;
        for slot in slots::slots_of(private, device)? {
            let id = carrier_id(device, slot.number);
            if device != session.device()
                && slot.items.iter().any(|key| held.contains(key))
                && let Some(old) = private
                    .carrier((own, id))?
                    .filter(|old| old.written() <= saved)
            {
                session.put(id, &slots::empty(), old.date, old.written() + 1)?;
            }
        }
    }
    Ok(session.writer.remove_setting(WITHDRAW)?)
}

impl Outbox<'_, '_> {
    /// Keeps the carriers that a fork has written, because they may have undelivered messages.
    pub(super) fn inherit(&mut self) -> Result<(), FriendError> {
        let private = self.session.private;
        let rollbacks = copies::rollbacks(private)?;
        if private.setting(COMPARED)?.unwrap_or(0) == rollbacks {
            return Ok(());
        }
        let mut lost_seeds = BTreeSet::new();
        let mut has_inherited = false;
        let carriers = slots::carrier_ids(private, self.session.own, self.session.device())?;
        let slots = self.slots.keys().last().map_or(0, |last| last + 1);
        for number in 0..carriers.len().max(slots) {
            let payload = self.carrier(number)?.payload;
            if self
                .slots
                .get(&number)
                .is_some_and(|one| one.payload == tag(&[&payload]))
            {
                continue;
            }
            lost_seeds.extend(
                self.slots
                    .remove(&number)
                    .filter(|one| one.items.is_empty())
                    .map(|one| one.seed),
            );
            if payload.len() > 1 {
                has_inherited = true;
                self.used.push(number);
                if number < MAX_INHERITED {
                    self.slots.insert(
                        number,
                        Slot {
                            number,
                            payload: tag(&[&payload]),
                            inherited_until: Some(self.session.now + RETENTION),
                            ..Slot::default()
                        },
                    );
                }
            }
            self.save(number)?;
        }
        // The fork's envelopes may use the pair keys that both histories share.
        let blocks = self
            .slots
            .values_mut()
            .filter(|one| has_inherited && one.items.is_empty());
        let blocks = Vec::from_iter(blocks.map(|one| {
            one.inherited_until
                .get_or_insert(self.session.now + RETENTION);
            one.number
        }));
        blocks
            .into_iter()
            .try_for_each(|number| self.save(number))?;
        self.slots
            .retain(|_, one| one.items.is_empty() || !lost_seeds.contains(&one.seed));
        Ok(self.session.writer.put_setting(COMPARED, &rollbacks)?)
    }
}
