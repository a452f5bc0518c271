//! The keys of a private community, as anyone who has its entries sees them (spec 19.10).
//!
//! Each ban brings a new key, which names the keys that it replaces. Bans can be concurrent, so the keys form a graph,
//! and a writer encrypts with all of its heads.

use std::collections::{BTreeMap, BTreeSet};

use ourspace_protocol::{account::Account, time::Millis};

use super::{
    body::Body,
    entry::Entry,
    keys::{KeyId, LinkAccess, NewKey, SLOT_BYTES, SlotTag},
};
use crate::chat::MessageId;

/// The graph of a private community's keys.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct KeyGraph {
    /// The check value of the pre-shared key.
    pub(super) psk_check: Option<MessageId>,
    /// The authorized keys, and all that those or authorized links descend from.
    pub(super) keys: BTreeMap<KeyId, NewKey>,
    /// The authorized keys that no other descends from, with their dates.
    pub heads: BTreeMap<KeyId, Millis>,
    /// Whether no ancestor of a head is missing. A missing one may be a ban.
    pub is_complete: bool,
    /// The links that were ever authorized, by their keys.
    pub links: BTreeMap<Account, LinkAccess>,
    pub(super) slots: BTreeMap<KeyId, Vec<u8>>,
    replaced: BTreeSet<KeyId>,
    bans: BTreeSet<KeyId>,
}

/// Some keys and all that they descend from, including the first missing ones.
fn ancestry(
    all: &BTreeMap<KeyId, NewKey>,
    start: impl IntoIterator<Item = KeyId>,
) -> BTreeSet<KeyId> {
    let mut found = BTreeSet::new();
    let mut pending = Vec::from_iter(start);
    while let Some(id) = pending.pop() {
        if found.insert(id) {
            pending.extend(parents(all, id));
        }
    }
    found
}

fn parents(all: &BTreeMap<KeyId, NewKey>, id: KeyId) -> impl Iterator<Item = KeyId> {
    let key = all.get(&id).into_iter();
    key.flat_map(|key| &key.parents).map(|(parent, _)| *parent)
}

impl KeyGraph {
    /// `decisions` are the authorized ones among `entries`, in ascending order of version.
    pub(super) fn of(psk_check: MessageId, entries: &[&Entry], decisions: &[&Entry]) -> Self {
        let new_key = |one: &&Entry| Some((one.id, one.content.new_key.clone()?));
        let mut graph = Self {
            psk_check: Some(psk_check),
            keys: entries.iter().filter_map(new_key).collect(),
            ..Self::default()
        };
        for one in decisions {
            if graph.keys.contains_key(&one.id) {
                graph.heads.insert(one.id, one.date);
            }
            match (&one.content.body, &one.content.access) {
                (Body::Ban { .. }, _) => graph.bans.extend([one.id]),
                (Body::Link(terms), Some(access)) => {
                    graph.links.extend([(terms.key, access.clone())])
                }
                (Body::Slots { key, slots }, _) => {
                    graph.slots.entry(*key).or_default().extend(slots)
                }
                _ => {}
            }
        }
        let all = &graph.keys;
        graph.replaced = ancestry(all, graph.heads.keys().flat_map(|id| parents(all, *id)));
        graph.is_complete = graph.replaced.iter().all(|id| all.contains_key(id));
        let of_links = graph.links.values().flat_map(|link| &link.after);
        let kept = ancestry(all, graph.heads.keys().chain(of_links).copied());
        graph.keys.retain(|id, _| kept.contains(id));
        graph.heads.retain(|id, _| !graph.replaced.contains(id));
        graph.slots.retain(|id, _| !graph.replaced.contains(id));
        graph
    }

    pub fn contains(&self, id: KeyId) -> bool {
        self.keys.contains_key(&id)
    }

    /// Whether a key descends from one whose entry is missing.
    pub fn is_dangling(&self, id: KeyId) -> bool {
        self.contains(id)
            && !ancestry(&self.keys, [id])
                .iter()
                .all(|id| self.contains(*id))
    }

    pub fn is_replaced(&self, id: KeyId) -> bool {
        self.replaced.contains(&id)
    }

    /// Whether there is a ban that a link's maker did not know of. The banned member may have such a link.
    pub(super) fn predates_a_ban(&self, link: Account) -> bool {
        let after = self.links.get(&link).into_iter().flat_map(|one| &one.after);
        let known = ancestry(&self.keys, after.copied());
        known.iter().all(|id| self.contains(*id)) && !self.bans.is_subset(&known)
    }

    /// The recipients that have a slot of a key.
    pub fn recipients(&self, id: KeyId) -> BTreeSet<SlotTag> {
        let tags = self
            .slots_of(id)
            .iter()
            .filter_map(|slot| slot.first_chunk());
        tags.copied().collect()
    }

    pub(super) fn slots_of(&self, id: KeyId) -> &[[u8; SLOT_BYTES]] {
        self.slots.get(&id).map_or(&[], |all| all.as_chunks().0)
    }

    /// The keys that a newcomer gets from the heads.
    pub(super) fn reachable(&self) -> BTreeSet<KeyId> {
        let mut wrapped = self.keys.clone();
        for key in wrapped.values_mut() {
            key.parents.retain(|(_, wrapped)| wrapped.is_some());
        }
        ancestry(&wrapped, self.heads.keys().copied())
    }
}
