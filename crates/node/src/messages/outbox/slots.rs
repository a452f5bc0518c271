//! The outbox carriers of this device, and what each holds (spec 12.5).

use std::collections::{BTreeMap, BTreeSet};

use ourspace_e2ee::{Invalid, Key, chat, envelope, message::Message, pair, prekey};
use ourspace_protocol::{
    account::Account,
    carrier::{Carrier, Detached},
    feed::model::ItemId,
    time::Millis,
    tox::Peer,
};
use ourspace_store::{Delivery, Private, StoreError, StoredMessage, Writer};
use serde::{Deserialize, Serialize};

use super::plan::{Item, tag};
use crate::{
    messages::{hints, readers::Reader},
    people::friends::{FriendError, prekeys::Prekeys, session::Session},
};

pub(super) const MAX_SLOTS: usize = 256;
/// How long a message is new to the others after Tox has taken it to one device.
const HINT_AGE: Millis = 15_000;

/// What a carrier holds: envelopes, or pair keys if it has no items.
#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Slot {
    pub(crate) number: usize,
    pub(super) epoch: u64,
    /// Identifies the seed of its pair keys.
    pub(super) seed: u64,
    /// Each reader, with the serial number of the prekey that was used.
    pub(super) readers: BTreeMap<u64, u64>,
    pub(super) items: Vec<u64>,
    pub(super) is_small: bool,
    /// Identifies its payload.
    pub(crate) payload: u64,
    /// Set if another copy of this data directory has written it. It stays as it is until then.
    pub(super) inherited_until: Option<Millis>,
}

/// The ID ends a page, so that a follower downloads a changed carrier without its neighbors.
pub(crate) fn carrier_id(device: Account, number: usize) -> ItemId {
    let name = format!("outbox/{number}/{device}");
    (0..u32::MAX)
        .map(|counter| ItemId::of_import(&format!("{name}/{counter}")))
        .find(ItemId::ends_page)
        .unwrap_or(ItemId([0; 10]))
}

/// The IDs of the outbox carriers that a device of the user's may have.
pub(in crate::messages) fn carrier_ids(
    private: Private<'_>,
    own: Account,
    device: Account,
) -> Result<Vec<ItemId>, StoreError> {
    let mut all = Vec::new();
    for id in (0..MAX_SLOTS).map(|number| carrier_id(device, number)) {
        if private.carrier((own, id))?.is_none() {
            break;
        }
        all.push(id);
    }
    Ok(all)
}

pub(crate) fn empty() -> Carrier {
    Carrier::new(chat::pack(&[]))
}

pub(super) fn reader_tag(reader: &Reader) -> u64 {
    tag(&[&reader.account.0, &reader.device.0, &[0; 8]])
}

impl Slot {
    /// Notes the payload that its carrier has.
    pub(crate) fn record(&mut self, carrier: &Carrier) {
        self.payload = tag(&[&carrier.payload]);
    }

    pub(crate) fn save(&self, writer: &Writer<'_>, device: Account) -> Result<(), StoreError> {
        writer.put_setting(&format!("{}{}", prefix(device), self.number), self)
    }

    /// The serial number that was used for a reader, if it is their current prekey or the one before.
    pub(super) fn serial(&self, tag: u64, reader: &Reader) -> Option<u64> {
        self.readers
            .get(&tag)
            .copied()
            .filter(|used| reader.prekey.serial <= used + 1)
    }
}

fn prefix(device: Account) -> String {
    format!("chat.outbox/{device}/")
}

pub(crate) fn slots_of(private: Private<'_>, device: Account) -> Result<Vec<Slot>, StoreError> {
    private.settings_under(&prefix(device))
}

/// This device's carriers within a transaction.
pub(super) struct Outbox<'s, 'a> {
    pub(super) session: &'s mut Session<'a>,
    pub(super) slots: BTreeMap<usize, Slot>,
    /// The carriers that were in use before, and the new content of those that have changed.
    pub(super) used: Vec<usize>,
    pub(super) changed: BTreeMap<usize, Carrier>,
    seed: Key,
    pub(super) epoch: u64,
}

/// The readers of an envelope: the serial number of each one's prekey, and their pair keys in order.
pub(super) struct Paired {
    pub(super) serials: BTreeMap<u64, u64>,
    pub(super) keys: Vec<Key>,
}

impl<'s, 'a> Outbox<'s, 'a> {
    pub(super) fn load(session: &'s mut Session<'a>) -> Result<Self, FriendError> {
        let slots = slots_of(session.private, session.device())?;
        Ok(Self {
            used: slots.iter().map(|one| one.number).collect(),
            slots: slots.into_iter().map(|one| (one.number, one)).collect(),
            changed: BTreeMap::new(),
            seed: Prekeys::load(session.home)?.seed.ok_or(Invalid::Format)?,
            epoch: session.identity.grant.get().grant.epoch,
            session,
        })
    }

    /// Publishes the carriers that have changed, and empties those that are no longer used.
    pub(super) fn commit(mut self) -> Result<(), FriendError> {
        let device = self.session.device();
        for number in self
            .used
            .iter()
            .filter(|number| !self.slots.contains_key(number))
        {
            self.changed.insert(*number, empty());
        }
        for (number, carrier) in std::mem::take(&mut self.changed) {
            if let Some(slot) = self.slots.get_mut(&number) {
                slot.record(&carrier);
            }
            self.save(number)?;
            self.session
                .overwrite(carrier_id(device, number), &carrier)?;
        }
        Ok(())
    }

    pub(super) fn save(&self, number: usize) -> Result<(), StoreError> {
        let device = self.session.device();
        match self.slots.get(&number) {
            Some(slot) => slot.save(self.session.writer, device),
            None => self
                .session
                .writer
                .remove_setting(&format!("{}{number}", prefix(device))),
        }
    }

    /// The current content of a carrier.
    pub(super) fn carrier(&self, number: usize) -> Result<Carrier, StoreError> {
        if let Some(carrier) = self.changed.get(&number) {
            return Ok(carrier.clone());
        }
        let id = carrier_id(self.session.device(), number);
        let item = self.session.private.carrier((self.session.own, id))?;
        Ok(item.as_ref().and_then(Carrier::read).unwrap_or_else(empty))
    }

    pub(super) fn seed_tag(&self) -> u64 {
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

    /// Claims the first free carrier.
    pub(super) fn claim(&mut self, slot: Slot) -> Result<usize, FriendError> {
        let number = (0..MAX_SLOTS)
            .find(|number| !self.slots.contains_key(number))
            .ok_or(Invalid::Format)?;
        self.slots.insert(
            number,
            Slot {
                number,
                epoch: self.epoch,
                seed: self.seed_tag(),
                ..slot
            },
        );
        Ok(number)
    }

    /// Each reader's serial number and pair key. Those that are new are published first.
    pub(super) fn pair(&mut self, readers: &[Reader]) -> Result<Paired, FriendError> {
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
            let prekey = reader.prekey;
            let used = blocks.filter_map(|one| one.serial(tag, reader)).max();
            unpaired.extend(used.is_none().then_some((reader, prekey.serial)));
            serials.insert(tag, used.unwrap_or(prekey.serial));
            keys.push(self.pair_key(reader, used.unwrap_or(prekey.serial)));
        }
        // Blocks with room to spare can be ordered for their readers.
        let blocks = unpaired.len().div_ceil(pair::MAX_ENTRIES).max(1);
        for some in unpaired.chunks(unpaired.len().div_ceil(blocks).max(1)) {
            let mut to = Vec::new();
            for (reader, serial) in some {
                to.push((
                    reader.account,
                    private.public_prekey(reader.account, reader.device)?,
                    self.pair_key(reader, *serial),
                ));
            }
            let number = self.claim(Slot {
                readers: some
                    .iter()
                    .map(|(reader, serial)| (reader_tag(reader), *serial))
                    .collect(),
                ..Slot::default()
            })?;
            let payload = prekey::seal_pairs(self.session.own, &to, &mut self.session.rng)?;
            self.changed.insert(number, Carrier::new(payload));
        }
        Ok(Paired { serials, keys })
    }

    /// The hints of the conversations in which these items are new messages. What is encrypted again later has none.
    fn hints(&self, readers: &[Reader], items: &[&Item]) -> Result<Vec<Key>, StoreError> {
        let Session {
            private, own, now, ..
        } = *self.session;
        let Some(reader) = readers.iter().find(|one| one.account != own) else {
            return Ok(Vec::new());
        };
        let mut peers = BTreeSet::new();
        for item in items {
            let is_new = |one: &&StoredMessage| {
                one.outgoing
                    && !one.text.is_empty()
                    && (one.status == Delivery::Waiting || one.date.abs_diff(now) < HINT_AGE)
            };
            peers.extend(item.message().filter(is_new).map(|one| one.peer));
        }
        let callee = items.iter().find_map(|one| one.callee()).map(Peer::Account);
        // The mirror looks for a call's hint only in an envelope that has the conversation's.
        peers.extend(callee);
        let mut keys = Vec::new();
        for peer in peers {
            let device = &self.session.identity.device;
            for key in hints::keys(private, device, peer, reader.account)? {
                keys.extend((callee == Some(peer)).then(|| ourspace_e2ee::call::hint_key(&key)));
                keys.push(key);
            }
        }
        Ok(keys)
    }

    /// Encrypts items for a carrier.
    pub(super) fn seal(
        &mut self,
        number: usize,
        readers: &[Reader],
        items: &[&Item],
        keys: &[Key],
    ) -> Result<Vec<u8>, FriendError> {
        let hints = self.hints(readers, items)?;
        let session = &mut *self.session;
        let mut content = Default::default();
        for item in items {
            item.pack(session.private, session.own, &mut content)?;
        }
        let message = Message {
            chat: Some(content.0),
            more: content.1,
            ..Message::default()
        };
        let place = (session.own, carrier_id(session.device(), number));
        Ok(envelope::seal_with_hints(
            &message,
            keys,
            &hints,
            place,
            &session.identity.device,
            &mut session.rng,
        )?)
    }

    /// The files that mirrors store with some items. The user's own devices get them over Tox.
    pub(super) fn files(
        &self,
        readers: &[Reader],
        items: &[&Item],
    ) -> Result<Vec<Detached>, StoreError> {
        let mut files = Vec::new();
        if readers.iter().any(|one| one.account != self.session.own) {
            for item in items {
                files.extend(item.file(self.session.private)?);
            }
        }
        Ok(files)
    }
}
