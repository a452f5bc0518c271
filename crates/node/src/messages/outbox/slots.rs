//! Places the planned items in the outbox carriers, one envelope each (spec 12.5).
//!
//! An envelope stays as it is while all its items are due and all their readers can open it, so a
//! new message changes one small carrier however many are waiting.

use std::collections::{BTreeMap, BTreeSet};

use ourspace_e2ee::{Invalid, Key, chat, envelope, message::Message, pair, prekey};
use ourspace_protocol::{account::Account, carrier::Carrier, feed::model::ItemId};
use ourspace_store::{Private, StoreError};
use serde::{Deserialize, Serialize};

use super::plan::{Item, Plan, tag};
use crate::{
    messages::readers::Reader,
    people::friends::{
        FriendError,
        prekeys::Prekeys,
        session::{self, Session},
    },
};

const MAX_SLOTS: usize = 256;
/// The number of outbox carriers of release 0.2.0.
const LEGACY: usize = 4;
/// The most JSON of an envelope with several items.
const ENVELOPE_BYTES: usize = 16 * 1024;
/// Small envelopes are merged when that frees about this many carriers.
const MAX_SMALL: usize = 48;

/// What a carrier holds: an envelope, or pair keys if it has no items.
#[derive(Serialize, Deserialize)]
struct Slot {
    number: usize,
    epoch: u64,
    /// Identifies the seed of its pair keys.
    seed: u64,
    /// Each reader, with the serial number of the prekey that was used.
    readers: BTreeMap<u64, u64>,
    items: Vec<u64>,
    is_small: bool,
}

/// The ID ends a page, so that a follower downloads a changed carrier without its neighbors.
fn carrier_id(device: Account, number: usize) -> ItemId {
    let name = format!("outbox/{number}/{device}");
    (0..u32::MAX)
        .map(|counter| ItemId::of_import(&format!("{name}/{counter}")))
        .find(ItemId::ends_page)
        .unwrap_or(ItemId([0; 10]))
}

fn legacy_ids(device: Account) -> impl Iterator<Item = ItemId> {
    (0..LEGACY).map(move |number| session::fixed_id(&format!("outbox/{number}"), device))
}

/// The IDs of the outbox carriers that a device of the user's may have.
pub(in crate::messages) fn carrier_ids(
    private: Private<'_>,
    own: Account,
    device: Account,
) -> Result<Vec<ItemId>, StoreError> {
    let mut all: Vec<_> = legacy_ids(device).collect();
    for id in (0..MAX_SLOTS).map(|number| carrier_id(device, number)) {
        if private.carrier((own, id))?.is_none() {
            break;
        }
        all.push(id);
    }
    Ok(all)
}

pub(in crate::messages) fn empty() -> Carrier {
    Carrier::new(chat::pack_unpadded(&[]))
}

fn reader_tag(reader: &Reader) -> u64 {
    tag(&[
        &reader.account.0,
        &reader.device.0,
        &reader.prekey.map_or(reader.created, |_| 0).to_be_bytes(),
    ])
}

impl Slot {
    /// The serial number that was used for a reader, if it is their current prekey or the one before.
    fn serial(&self, (tag, reader): (u64, &Reader)) -> Option<u64> {
        self.readers
            .get(&tag)
            .copied()
            .filter(|used| reader.prekey.is_none_or(|key| key.serial <= used + 1))
    }
}

struct Outbox<'s, 'a> {
    session: &'s mut Session<'a>,
    /// The prefix of the slots' settings.
    prefix: String,
    slots: BTreeMap<usize, Slot>,
    seed: Key,
    epoch: u64,
}

/// Brings the carriers in line with a plan. Returns the keys of the items that it has encrypted.
pub(super) fn write(session: &mut Session<'_>, plan: &Plan) -> Result<BTreeSet<u64>, FriendError> {
    let device = session.device();
    let prefix = format!("chat.outbox/{}/", session.device());
    let slots: BTreeMap<_, _> = session
        .private
        .settings_under::<Slot>(&prefix)?
        .into_iter()
        .map(|one| (one.number, one))
        .collect();
    let before = Vec::from_iter(slots.keys().copied());
    let seed = Prekeys::load(session.home)?.seed.ok_or(Invalid::Format)?;
    let mut outbox = Outbox {
        epoch: session.identity.grant.get().grant.epoch,
        session,
        prefix,
        slots,
        seed,
    };
    outbox.drop_outdated(plan);
    let placed = BTreeSet::from_iter(outbox.slots.values().flat_map(|one| one.items.clone()));
    let mut published = BTreeSet::new();
    for (readers, items) in &plan.channels {
        for (items, size) in outbox.split(
            items
                .iter()
                .filter(|one| one.size > 0 && !placed.contains(&one.key)),
        )? {
            // It may need carriers for pair keys too.
            if outbox.slots.len() + readers.len().div_ceil(pair::MAX_ENTRIES) < MAX_SLOTS {
                outbox.seal(readers, &items, size < ENVELOPE_BYTES / 2)?;
                published.extend(items.iter().map(|one| one.key));
            }
        }
    }
    let Outbox {
        session,
        prefix,
        slots,
        ..
    } = outbox;
    for number in before
        .into_iter()
        .filter(|number| !slots.contains_key(number))
    {
        session
            .writer
            .remove_setting(&format!("{prefix}{number}"))?;
        session.overwrite(carrier_id(device, number), &empty())?;
    }
    clear_legacy(session)?;
    Ok(published)
}

fn clear_legacy(session: &mut Session<'_>) -> Result<(), FriendError> {
    for id in legacy_ids(session.device()) {
        if session
            .private
            .carrier((session.own, id))?
            .as_ref()
            .and_then(Carrier::read)
            .is_some_and(|old| old.payload.len() > 1)
        {
            session.overwrite(id, &empty())?;
        }
    }
    Ok(())
}

impl Outbox<'_, '_> {
    fn seed_tag(&self) -> u64 {
        u64::from_be_bytes(self.seed.derive(&[b"tag"]))
    }

    fn pair_key(&self, reader: &Reader, serial: u64) -> Key {
        Key(self.seed.derive(&[
            b"pair",
            &reader.account.0,
            &reader.device.0,
            &serial.to_be_bytes(),
        ]))
    }

    fn drop_outdated(&mut self, plan: &Plan) {
        let readers: Vec<Vec<_>> = plan
            .channels
            .keys()
            .map(|all| all.iter().map(|one| (reader_tag(one), one)).collect())
            .collect();
        let channels = plan.channels.values().zip(&readers);
        let due: BTreeMap<_, _> = channels
            .flat_map(|(items, readers)| items.iter().map(move |one| (one.key, readers)))
            .collect();
        self.slots.retain(|_, slot| {
            let is_readable = |key| {
                due.get(key)
                    .is_some_and(|readers| readers.iter().all(|one| slot.serial(*one).is_some()))
            };
            slot.epoch == self.epoch && slot.items.iter().all(is_readable)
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
        self.slots.retain(|_, one| seeds.contains(&one.seed));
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

    /// Claims the first free carrier.
    fn claim(
        &mut self,
        readers: BTreeMap<u64, u64>,
        items: Vec<u64>,
        is_small: bool,
    ) -> Result<ItemId, FriendError> {
        let number = (0..MAX_SLOTS)
            .find(|number| !self.slots.contains_key(number))
            .ok_or(Invalid::Format)?;
        let slot = Slot {
            number,
            epoch: self.epoch,
            seed: self.seed_tag(),
            readers,
            items,
            is_small,
        };
        self.session
            .writer
            .put_setting(&format!("{}{number}", self.prefix), &slot)?;
        self.slots.insert(number, slot);
        Ok(carrier_id(self.session.device(), number))
    }

    /// Each reader's serial number and pair key. Those that are new are published first.
    fn pair(&mut self, readers: &[Reader]) -> Result<(BTreeMap<u64, u64>, Vec<Key>), FriendError> {
        let private = self.session.private;
        let seed = self.seed_tag();
        let mut unpaired = Vec::new();
        let mut serials = BTreeMap::new();
        let mut keys = Vec::new();
        for reader in readers {
            let tag = reader_tag(reader);
            let blocks = self
                .slots
                .values()
                .filter(|one| one.items.is_empty() && one.seed == seed);
            let Some(prekey) = reader.prekey else {
                let mut old = private.recipients_of(reader.account)?;
                old.retain(|one| one.device == reader.device);
                self.session.pair(&mut old)?;
                keys.extend(old.into_iter().filter_map(|one| one.pair));
                serials.insert(tag, 0);
                continue;
            };
            let used = blocks.filter_map(|one| one.serial((tag, reader))).max();
            unpaired.extend(used.is_none().then_some((reader, prekey.serial)));
            serials.insert(tag, used.unwrap_or(prekey.serial));
            keys.push(self.pair_key(reader, used.unwrap_or(prekey.serial)));
        }
        for some in unpaired.chunks(pair::MAX_ENTRIES) {
            let mut to = Vec::new();
            for (reader, serial) in some {
                to.push((
                    reader.account,
                    private.public_prekey(reader.account, reader.device)?,
                    self.pair_key(reader, *serial),
                ));
            }
            let id = self.claim(
                some.iter()
                    .map(|(reader, serial)| (reader_tag(reader), *serial))
                    .collect(),
                Vec::new(),
                false,
            )?;
            let payload = prekey::seal_pairs(self.session.own, &to, &mut self.session.rng)?;
            self.session.overwrite(id, &Carrier::new(payload))?;
        }
        Ok((serials, keys))
    }

    fn seal(
        &mut self,
        readers: &[Reader],
        items: &[&Item],
        is_small: bool,
    ) -> Result<(), FriendError> {
        let private = self.session.private;
        let own = self.session.own;
        let mut content = Default::default();
        let mut files = Vec::new();
        for item in items {
            item.pack(private, own, &mut content)?;
            // The user's own devices get files over Tox.
            files.extend(
                item.file(private)?
                    .filter(|_| readers.iter().any(|one| one.account != own)),
            );
        }
        let (serials, keys) = self.pair(readers)?;
        let id = self.claim(serials, items.iter().map(|one| one.key).collect(), is_small)?;
        let message = Message {
            chat: Some(content.0),
            more: content.1,
            ..Message::default()
        };
        let sealed = envelope::seal(
            &message,
            &keys,
            (own, id),
            &self.session.identity.device,
            &mut self.session.rng,
        )?;
        self.session.overwrite(
            id,
            &Carrier {
                payload: chat::pack_unpadded(&[sealed]),
                files,
            },
        )
    }
}
