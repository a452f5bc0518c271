//! A device's keys of a private community: how it learns them, and which one it writes with (spec 19.10).

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::{
    body::{Body, MAX_LISTED},
    key_graph::{KeyGraph, KeyNode, closure},
    keys::{KeyId, MAX_WRAPS, Recipient, SlotTag},
    roster::Roster,
    slots::{check_value, public_key, unwrap, wrap},
};
use crate::{Invalid, Key};

const SECRET: &[u8] = b"ourspace/community-key-secret/1";
/// The most slots of one key that a secret is tried on. A bad one must not cost readers much.
const MAX_ATTEMPTS: usize = 8;

/// A secret that slots are encrypted to.
#[derive(Clone, Debug)]
pub struct Secret {
    pub key: Key,
    /// For a prekey. The keys that it opens are erased with it.
    pub serial: Option<u64>,
}

/// What a device has to do before it writes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Plan {
    /// Nothing: everyone can open this key, and nobody else.
    Use(KeyId),
    /// Give a key to those who lack it. Only with history, since it opens what came before.
    Share(KeyId, Vec<Recipient>),
    /// Make a key for these devices and earlier keys.
    Replace(Vec<Recipient>),
}

/// The keys that a device has.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Keyring {
    #[serde(flatten)]
    keys: BTreeMap<KeyId, Key>,
    /// The prekey that has opened each.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    serials: BTreeMap<KeyId, u64>,
}

/// The secret of the public key that a community key has.
fn secret_of(key: &Key) -> Key {
    Key(key.derive(&[SECRET]))
}

impl KeyGraph {
    /// The entry that brings a new key. Its slots have to be stored first, or others would replace it.
    pub fn new_key(
        &self,
        key: &Key,
        roster: &Roster,
        recipients: &[Recipient],
    ) -> Result<Body, Invalid> {
        let is_recipient = |id: &KeyId| {
            let public = self.keys.get(id).and_then(|one| one.public.as_ref());
            public.is_some_and(|public| recipients.iter().any(|one| one.key == public.key))
        };
        let inherited = self.readers(self.heads.iter().copied().filter(is_recipient));
        Ok(Body::Key {
            check: check_value(key),
            public: Recipient::of(&secret_of(key), roster.has_xwing)?,
            after: self.next_after(MAX_LISTED),
            readers: roster
                .accounts
                .difference(&inherited)
                .flatten()
                .copied()
                .collect(),
            timed: roster.is_timed,
        })
    }

    /// Whether an earlier key can open a new one for these recipients.
    pub fn inherits(&self, roster: &Roster) -> bool {
        self.heads.iter().any(|id| self.may_open(*id, roster))
    }

    /// Newcomers get the keys that are not timed, so none of those may open a timed one.
    fn may_open(&self, id: KeyId, roster: &Roster) -> bool {
        !roster.is_timed || self.is_timed(id)
    }

    fn is_key(&self, id: KeyId, key: &Key) -> bool {
        self.keys
            .get(&id)
            .is_some_and(|one| one.check == check_value(key))
    }
}

impl Keyring {
    pub fn get(&self, id: KeyId) -> Option<&Key> {
        self.keys.get(&id)
    }

    pub fn contains(&self, id: KeyId) -> bool {
        self.keys.contains_key(&id)
    }

    pub fn ids(&self) -> impl Iterator<Item = KeyId> {
        self.keys.keys().copied()
    }

    /// Erases the keys that prekeys before this serial have opened.
    pub fn erase_before(&mut self, serial: u64) {
        for (id, _) in self.serials.extract_if(.., |_, opener| *opener < serial) {
            self.keys.remove(&id);
        }
    }

    /// Adds the keys that some secrets have slots of, and all that those lead to. Returns the new ones.
    pub fn learn(&mut self, graph: &KeyGraph, psk: &Key, secrets: &[Secret]) -> BTreeSet<KeyId> {
        let old = BTreeSet::from_iter(self.ids());
        let mut pending = Vec::from_iter(old.iter().copied());
        // The newest prekey goes first, so that a key lasts as long as it could be opened again.
        let mut secrets = Vec::from_iter(secrets);
        secrets.sort_by_key(|one| one.serial);
        loop {
            if let Some(id) = pending.pop() {
                pending.extend(self.follow(graph, psk, id));
            } else if let Some(secret) = secrets.pop() {
                pending.extend(self.open_slots(graph, psk, public_key(&secret.key).tag(), secret));
            } else {
                return self.ids().filter(|id| !old.contains(id)).collect();
            }
        }
    }

    fn add(&mut self, id: KeyId, key: Key, serial: Option<u64>) {
        self.keys.insert(id, key);
        self.serials.extend(serial.map(|serial| (id, serial)));
    }

    fn open_slots(
        &mut self,
        graph: &KeyGraph,
        psk: &Key,
        tag: SlotTag,
        secret: &Secret,
    ) -> Vec<KeyId> {
        let mut attempts: BTreeMap<KeyId, usize> = BTreeMap::new();
        let mut new = Vec::new();
        for slot in graph.slots.get(&tag).into_iter().flatten() {
            let count = attempts.entry(slot.key).or_default();
            *count += 1;
            if *count <= MAX_ATTEMPTS
                && !self.contains(slot.key)
                && let Some(key) = slot
                    .open(&secret.key, psk)
                    .filter(|key| graph.is_key(slot.key, key))
            {
                self.add(slot.key, key, secret.serial);
                new.push(slot.key);
            }
        }
        new
    }

    /// Adds the later keys that are encrypted to a key, and the earlier ones that it wraps.
    fn follow(&mut self, graph: &KeyGraph, psk: &Key, id: KeyId) -> Vec<KeyId> {
        let Some(key) = self.get(id).cloned() else {
            return Vec::new();
        };
        let serial = self.serials.get(&id).copied();
        let mut new = Vec::new();
        if let Some(public) = graph.keys.get(&id).and_then(|one| one.public.as_ref()) {
            new = self.open_slots(
                graph,
                psk,
                public.key.tag(),
                &Secret {
                    key: secret_of(&key),
                    serial,
                },
            );
        }
        for &(other, wrapped) in graph.wraps.get(&id).into_iter().flatten() {
            if !self.contains(other)
                && let Some(key) =
                    unwrap(wrapped, &key, &other.0).filter(|key| graph.is_key(other, key))
            {
                self.add(other, key, serial);
                new.push(other);
            }
        }
        new
    }

    /// Decides which key to write with.
    pub fn plan(&self, graph: &KeyGraph, roster: &Roster) -> Plan {
        let mut heads = Vec::from_iter(graph.heads.iter().map(|id| (*id, graph.audience(*id))));
        // A key that should reach this device and does not may fail others too. They could write with it, so it needs a successor.
        let is_broken = |(id, audience): &mut (KeyId, BTreeSet<SlotTag>)| {
            roster.has_own(audience) && !self.contains(*id)
        };
        let has_broken = heads.extract_if(.., is_broken).count() > 0;
        heads.retain(|(id, audience)| {
            audience.is_disjoint(&roster.stale) && graph.may_open(*id, roster)
        });
        heads.sort_by_cached_key(|(_, audience)| roster.outside(audience).count());
        if let Some((id, audience)) = heads.iter().find(|(id, _)| {
            !has_broken && self.contains(*id) && graph.is_timed(*id) == roster.is_timed
        }) {
            let lacking = Vec::from_iter(roster.outside(audience).cloned());
            if lacking.is_empty() && roster.accounts.is_subset(&graph.readers([*id])) {
                return Plan::Use(*id);
            } else if graph.has_history && !roster.is_timed {
                return Plan::Share(*id, lacking);
            }
        }
        let mut reached = BTreeSet::new();
        let mut recipients = Vec::new();
        for (id, audience) in heads {
            let public = graph.keys.get(&id).and_then(|key| key.public.as_ref());
            if let Some(public) = public.filter(|_| !audience.is_subset(&reached)) {
                let xwing = public.xwing.clone().filter(|_| roster.has_xwing);
                recipients.push(Recipient {
                    key: public.key,
                    xwing,
                });
                reached.extend(audience);
            }
        }
        recipients.extend(roster.outside(&reached).cloned());
        Plan::Replace(recipients)
    }

    /// In a group: the keys of this device's that a member's device lacks, although they were made for its account.
    pub fn owed(&self, graph: &KeyGraph, roster: &Roster) -> Vec<(KeyId, Vec<Recipient>)> {
        let lacking = |(id, _): (&KeyId, &KeyNode)| {
            // Nobody may be left who has an earlier key that opens this one.
            let ways = closure([*id], |id| {
                graph.earlier_openers(id).filter(|id| !self.contains(*id))
            });
            let nodes = ways.iter().filter_map(|id| graph.keys.get(id));
            let readers = BTreeSet::from_iter(nodes.flat_map(|key| &key.readers));
            let has_way = |tag| {
                graph
                    .slots
                    .get(tag)
                    .into_iter()
                    .flatten()
                    .any(|slot| ways.contains(&slot.key))
            };
            let devices = roster
                .devices
                .iter()
                .filter(|device| readers.contains(&device.account));
            let late = devices
                .filter_map(|device| device.beginning.as_ref())
                .filter(|(_, tags)| !tags.iter().any(has_way));
            let recipients = Vec::from_iter(late.map(|(first, _)| first.clone()));
            (!recipients.is_empty()).then_some((*id, recipients))
        };
        let own = graph
            .keys
            .iter()
            .filter(|(id, _)| self.contains(**id) && graph.is_complete(**id));
        own.filter_map(lacking).collect()
    }

    /// Adds the keys of another keyring that newcomers get, and that a backup may therefore have: those of a group's
    /// settings, and of a chat's history.
    pub fn add_lasting(&mut self, graph: &KeyGraph, other: &Self) {
        let is_lasting = |id: &KeyId| {
            graph
                .keys
                .get(id)
                .is_some_and(|key| key.public.is_none() || graph.has_history && !key.is_timed)
        };
        self.keys.extend(
            other
                .keys
                .iter()
                .filter(|(id, _)| is_lasting(id))
                .map(|(id, key)| (*id, key.clone())),
        );
    }

    /// Adds the key that this device has made for a setting.
    pub fn insert(&mut self, id: KeyId, key: Key) {
        self.keys.insert(id, key);
    }

    /// The entries that let everyone who has the key `id` read the history that this device can, or in a group the settings.
    pub fn history(&self, graph: &KeyGraph, id: KeyId) -> Result<Vec<Body>, Invalid> {
        let Some(with) = self.get(id) else {
            return Ok(Vec::new());
        };
        // Only a wrap that opens counts, so a false one withholds nothing.
        let opens = |id: KeyId| {
            let wraps = graph.wraps.get(&id).into_iter().flatten();
            let is_right = move |(other, wrapped): &&(KeyId, _)| {
                let key = self
                    .get(id)
                    .and_then(|with| unwrap(*wrapped, with, &other.0));
                key.is_some_and(|key| self.get(*other) == Some(&key))
            };
            wraps.filter(is_right).map(|(other, _)| *other)
        };
        let mut reached = closure([id], opens);
        let mut stranded = Vec::from_iter(
            self.keys
                .iter()
                .filter(|(id, _)| !reached.contains(id) && graph.is_complete(**id)),
        );
        stranded.retain(|(id, _)| {
            graph.has_history && !graph.is_timed(**id)
                || graph.settings.ids().any(|one| one == **id)
        });
        let inner = BTreeSet::from_iter(stranded.iter().flat_map(|(id, _)| opens(**id)));
        stranded.sort_by_key(|(id, _)| inner.contains(id));
        let mut wraps = Vec::new();
        for (&other, key) in stranded {
            if !reached.contains(&other) {
                wraps.push((other, wrap(key, with, &other.0)?));
                reached.extend(closure([other], opens));
            }
        }
        let body = |some: &[_]| Body::Wraps {
            key: id,
            wraps: some.to_vec(),
        };
        Ok(wraps.chunks(MAX_WRAPS).map(body).collect())
    }
}
