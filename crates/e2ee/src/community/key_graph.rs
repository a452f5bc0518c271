//! The keys of a private community, as anyone who has its entries sees them (spec 19.10).
//!
//! Any member makes keys, and no order among them is agreed. Each key names the removals that its maker has honored, so
//! every device can tell by itself which keys a removed member may know.

use std::{
    collections::{BTreeMap, BTreeSet},
    rc::Rc,
};

use ourspace_protocol::account::Account;

use super::{
    body::Body,
    entry::Entry,
    keys::{KeyId, LinkAccess, ReaderTag, Recipient, SlotTag, Wrapped, slot_bytes},
};
use crate::chat::MessageId;

/// The public part of a key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct KeyNode {
    pub(super) check: MessageId,
    /// `None` for the key of a group's setting, or one of version 0.5. Those are never current.
    pub(super) public: Option<Recipient>,
    maker: Account,
    after: Vec<MessageId>,
    pub(super) readers: BTreeSet<ReaderTag>,
    pub(super) is_timed: bool,
    /// The number of removals that it has honored; `None` if one is missing here.
    honored: Option<usize>,
}

/// An encrypted key, without its tag.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Slot {
    pub(super) key: KeyId,
    pub(super) bytes: Vec<u8>,
    pub(super) is_xwing: bool,
}

/// How the rest of the state judges an entry that concerns keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Standing {
    /// Its right depends on an entry that is missing here.
    Unknown,
    /// A removal that a later one has voided, or an erased member's key.
    Void,
    /// It counts, but its author is no longer trusted.
    Past,
    Current,
}

/// The entries that give the name, the rules and the picture. In a group, each brings the key that it is encrypted with.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Settings {
    pub name: Option<KeyId>,
    pub rules: Option<KeyId>,
    pub picture: Option<KeyId>,
}

impl Settings {
    pub fn ids(self) -> impl Iterator<Item = KeyId> {
        [self.name, self.rules, self.picture].into_iter().flatten()
    }
}

/// The graph of a private community's keys.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct KeyGraph {
    /// The check value of the pre-shared key.
    pub(super) psk_check: Option<MessageId>,
    /// Whether newcomers get the earlier keys.
    pub has_history: bool,
    /// The keys that no removed member knows, and that no other such key follows.
    pub heads: BTreeSet<KeyId>,
    /// The links that were ever authorized, by their keys.
    pub links: BTreeMap<Account, LinkAccess>,
    pub settings: Settings,
    pub(super) keys: BTreeMap<KeyId, KeyNode>,
    /// The slots by their recipients, and the keys that each key wraps.
    pub(super) slots: BTreeMap<SlotTag, Vec<Slot>>,
    pub(super) wraps: BTreeMap<KeyId, Vec<(KeyId, Wrapped)>>,
    /// The removals in force.
    removals: BTreeSet<MessageId>,
    /// The keys that honor all of those, each with the tags of its slots.
    current: BTreeMap<KeyId, BTreeSet<SlotTag>>,
    /// The same keys by their own tags.
    by_tag: BTreeMap<SlotTag, KeyId>,
    /// The entries that count because others name them.
    named: BTreeSet<MessageId>,
    /// The spent keys that a current one leads to.
    replaced: BTreeSet<KeyId>,
    /// The links whose makers did not know of some ban.
    exposed: BTreeSet<Account>,
}

/// Some IDs, and all that `next` leads to from them.
pub(super) fn closure<I: IntoIterator<Item = MessageId>>(
    start: impl IntoIterator<Item = MessageId>,
    next: impl Fn(MessageId) -> I,
) -> BTreeSet<MessageId> {
    let mut found = BTreeSet::new();
    let mut pending = Vec::from_iter(start);
    while let Some(id) = pending.pop() {
        if found.insert(id) {
            pending.extend(next(id));
        }
    }
    found
}

type Honored = BTreeMap<MessageId, Rc<BTreeSet<MessageId>>>;

/// The removals behind some IDs; `None` if one of those is not among the `known`. Most keys add none, and share a set.
fn union(known: &Honored, ids: &[MessageId]) -> Option<Rc<BTreeSet<MessageId>>> {
    let parts: Vec<_> = ids.iter().map(|id| known.get(id)).collect::<Option<_>>()?;
    let mut all = parts
        .iter()
        .max_by_key(|part| part.len())
        .map(|&part| Rc::clone(part))
        .unwrap_or_default();
    for part in parts {
        if !Rc::ptr_eq(part, &all) && !part.is_subset(&all) {
            Rc::make_mut(&mut all).extend(part.iter());
        }
    }
    Some(all)
}

/// The removals that each complete key has honored. A settled removal stands for itself.
fn honored(keys: &BTreeMap<KeyId, KeyNode>, settled: &BTreeSet<MessageId>) -> Honored {
    let plain = settled.iter().filter(|id| !keys.contains_key(id));
    let mut known: Honored = plain.map(|id| (*id, Rc::new([*id].into()))).collect();
    let mut visited = BTreeSet::new();
    let mut pending = Vec::from_iter(keys.keys().map(|id| (*id, false)));
    while let Some((id, has_parents)) = pending.pop() {
        let Some(key) = keys.get(&id) else {
            continue;
        };
        if !has_parents && visited.insert(id) {
            pending.push((id, true));
            pending.extend(key.after.iter().map(|parent| (*parent, false)));
        } else if has_parents && settled.contains(&id) {
            // In version 0.5, a ban brought its key itself. Later keys can honor it even if its parents are missing.
            let mut all = union(&known, &key.after).unwrap_or_default();
            Rc::make_mut(&mut all).insert(id);
            known.insert(id, all);
        } else if has_parents && let Some(all) = union(&known, &key.after) {
            known.insert(id, all);
        }
    }
    known
}

impl KeyGraph {
    /// `entries` are in ascending order of version.
    pub(super) fn of(
        psk_check: MessageId,
        has_history: bool,
        entries: &[(&Entry, Standing)],
    ) -> Self {
        let mut graph = Self {
            psk_check: Some(psk_check),
            has_history,
            ..Self::default()
        };
        let mut settled = BTreeSet::new();
        let mut bans = BTreeSet::new();
        let mut trusted = BTreeSet::new();
        let mut named = Vec::new();
        for &(entry, standing) in entries {
            let body = &entry.content.body;
            let counts = standing >= Standing::Past;
            if body.is_removal() {
                settled.extend((standing > Standing::Unknown).then_some(entry.id));
                graph.removals.extend(counts.then_some(entry.id));
                bans.extend((counts && matches!(body, Body::Ban { .. })).then_some(entry.id));
            }
            if graph.add_key(entry) {
                named.extend(counts.then_some(entry.id));
                trusted.extend((standing == Standing::Current).then_some(entry.id));
            }
            match (body, &entry.content.access) {
                (Body::Link(terms), Some(access)) if counts => {
                    named.extend(&access.after);
                    graph.links.insert(terms.key, access.clone());
                }
                (Body::Wraps { key, wraps }, _) if counts => {
                    named.extend(wraps.iter().map(|(id, _)| id));
                    graph.wraps.entry(*key).or_default().extend(wraps);
                }
                _ => {}
            }
        }
        graph.named = closure(named, |id| graph.after(id));
        graph.judge_keys(&honored(&graph.keys, &settled), &trusted, &bans);
        let counting = entries
            .iter()
            .filter(|(_, standing)| *standing >= Standing::Past);
        counting.for_each(|(entry, standing)| graph.add_slots(entry, *standing));
        graph
    }

    /// Returns whether the entry brings a key.
    fn add_key(&mut self, entry: &Entry) -> bool {
        let mut tags = BTreeSet::new();
        let (check, public, after) = match (&entry.content.body, &entry.content.new_key) {
            (
                Body::Key {
                    check,
                    public,
                    after,
                    readers,
                    ..
                },
                _,
            ) => {
                tags.extend(readers.as_chunks().0);
                (*check, Some(public.clone()), after.clone())
            }
            (_, Some(key)) => {
                let wraps = key
                    .parents
                    .iter()
                    .filter_map(|(id, wrapped)| Some((*id, (*wrapped)?)));
                self.wraps.entry(entry.id).or_default().extend(wraps);
                (
                    key.check,
                    None,
                    key.parents.iter().map(|(id, _)| *id).collect(),
                )
            }
            _ => return false,
        };
        self.keys.insert(
            entry.id,
            KeyNode {
                check,
                public,
                maker: entry.author,
                after,
                readers: tags,
                is_timed: self.has_history
                    && matches!(entry.content.body, Body::Key { timed: true, .. }),
                honored: None,
            },
        );
        true
    }

    /// Finds the current keys among those of `trusted` makers, and the links that a banned member may have.
    fn judge_keys(
        &mut self,
        honored: &Honored,
        trusted: &BTreeSet<KeyId>,
        bans: &BTreeSet<MessageId>,
    ) {
        for (id, key) in &mut self.keys {
            let honored = honored
                .get(id)
                .filter(|_| key.after.iter().all(|id| honored.contains_key(id)));
            key.honored = honored.map(|all| all.len());
            if let Some(public) = key.public.as_ref().filter(|_| trusted.contains(id))
                && honored.is_some_and(|all| self.removals.is_subset(all))
            {
                self.current.insert(*id, BTreeSet::new());
                self.by_tag.entry(public.key.tag()).or_insert(*id);
            }
        }
        let current = || self.current.keys().copied();
        let followed = closure(current().flat_map(|id| self.after(id)), |id| self.after(id));
        self.heads = current().filter(|id| !followed.contains(id)).collect();
        let wrapped = |id| self.wraps.get(&id).into_iter().flatten().map(|(id, _)| *id);
        self.replaced = closure(current(), wrapped);
        self.replaced.retain(|id| !self.current.contains_key(id));
        let is_exposed = |link: &LinkAccess| {
            union(honored, &link.after).is_some_and(|known| !bans.is_subset(&known))
        };
        self.exposed = self
            .links
            .iter()
            .filter(|(_, link)| is_exposed(link))
            .map(|(key, _)| *key)
            .collect();
    }

    fn add_slots(&mut self, entry: &Entry, standing: Standing) {
        let Body::Slots { key, slots, xwing } = &entry.content.body else {
            return;
        };
        for (tag, bytes) in slots
            .chunks_exact(slot_bytes(*xwing))
            .filter_map(<[u8]>::split_first_chunk)
        {
            let slot = Slot {
                key: *key,
                bytes: bytes.to_vec(),
                is_xwing: *xwing,
            };
            self.slots.entry(*tag).or_default().push(slot);
            if let Some(tags) = self
                .current
                .get_mut(key)
                .filter(|_| standing == Standing::Current)
            {
                tags.insert(*tag);
            }
        }
    }

    fn after(&self, id: KeyId) -> impl Iterator<Item = MessageId> + use<'_> {
        self.keys
            .get(&id)
            .into_iter()
            .flat_map(|key| &key.after)
            .copied()
    }

    /// Whether a key or a link that counts names an entry.
    pub(super) fn names(&self, id: MessageId) -> bool {
        self.named.contains(&id)
    }

    /// Whether all removals that a key has honored are known here. Any other may be meant to exclude a recipient of this device's.
    pub fn is_complete(&self, id: KeyId) -> bool {
        self.keys.get(&id).is_some_and(|key| key.honored.is_some())
    }

    /// Whether a key is for disappearing messages in a log with history. No newcomer gets such a key.
    pub fn is_timed(&self, id: KeyId) -> bool {
        self.keys.get(&id).is_some_and(|key| key.is_timed)
    }

    /// Whether a key is spent, and a current one leads to it. Then only a link needs its slots.
    pub fn is_replaced(&self, id: KeyId) -> bool {
        self.replaced.contains(&id)
    }

    /// Whether there is a ban that a link's maker did not know of. The banned member may have such a link.
    pub(super) fn predates_a_ban(&self, link: Account) -> bool {
        // A converted link says nothing of what its maker knew.
        self.exposed.contains(&link) || !self.links.contains_key(&link)
    }

    /// Whether a key has a slot for a recipient itself.
    pub fn has_slot(&self, id: KeyId, tag: SlotTag) -> bool {
        self.slots
            .get(&tag)
            .is_some_and(|all| all.iter().any(|slot| slot.key == id))
    }

    /// The accounts that may get one of some current keys.
    pub(super) fn readers(&self, ids: impl IntoIterator<Item = KeyId>) -> BTreeSet<ReaderTag> {
        let keys = closure(ids, |id| {
            self.after(id).filter(|id| self.current.contains_key(id))
        });
        keys.iter()
            .filter_map(|id| self.keys.get(id))
            .flat_map(|key| &key.readers)
            .copied()
            .collect()
    }

    /// The current keys that have a slot of a current key.
    fn openers(&self, id: KeyId) -> impl Iterator<Item = KeyId> + use<'_> {
        self.current
            .get(&id)
            .into_iter()
            .flatten()
            .filter_map(|tag| self.by_tag.get(tag).copied())
    }

    /// The keys that a key follows and that have a slot of it, whether or not they are current.
    pub(super) fn earlier_openers(&self, id: KeyId) -> impl Iterator<Item = KeyId> + use<'_> {
        self.after(id).filter(move |earlier| {
            let public = self.keys.get(earlier).and_then(|key| key.public.as_ref());
            public.is_some_and(|public| self.has_slot(id, public.key.tag()))
        })
    }

    /// The makers of the current keys, who can read with them.
    pub(super) fn makers(&self) -> impl Iterator<Item = Account> {
        self.current
            .keys()
            .filter_map(|id| Some(self.keys.get(id)?.maker))
    }

    /// The tags of those who can open a current key: with a slot of their own, or with an earlier key that has one.
    pub fn audience(&self, id: KeyId) -> BTreeSet<SlotTag> {
        let tags = |id| self.current.get(&id).into_iter().flatten();
        let keys = closure([id], |id| self.openers(id));
        keys.into_iter().flat_map(tags).copied().collect()
    }

    /// What a new key has to name: the heads, or else each removal. If those are too many, an earlier key stands for most.
    pub(super) fn next_after(&self, most: usize) -> Vec<MessageId> {
        if !self.heads.is_empty() {
            return self.heads.iter().take(most).copied().collect();
        }
        let complete = self.keys.iter().filter(|(id, _)| self.names(**id));
        let base = complete
            .filter_map(|(id, key)| Some((key.honored?, *id)))
            .max();
        let base = base
            .filter(|_| self.removals.len() > most / 8)
            .map(|(_, id)| id);
        let covered = closure(base, |id| self.after(id));
        base.into_iter()
            .chain(self.removals.difference(&covered).copied())
            .take(most)
            .collect()
    }
}
