//! Sharded directories: a HAMT keyed by name hash, with a fanout of 256.
//!
//! The form is canonical: a child shard exists only where two or more names share a slot, so the
//! shape depends only on the set of entries. Builds and updates preserve this. An update reads and
//! writes only the affected shards.

use super::block::{Block, BlockSource, DagError, Link, add_tsize};
use super::cid::{Cid, Codec};
use super::entries::{Directory, ShardPos, Slot, load_node};
use super::murmur::murmur64;
use super::pb::{put_data, put_link};
use super::unixfs::{Slots, UnixFs};

/// An entry to insert.
#[derive(Clone, Copy, Debug)]
pub(super) struct Named<'a> {
    hash: u64,
    name: &'a str,
    link: Link,
}

impl<'a> Named<'a> {
    pub(super) fn new(name: &'a str, link: Link) -> Self {
        let hash = murmur64(name.as_bytes());
        Self { hash, name, link }
    }
}

/// A name whose new entry is resolved once its old entry has been looked up.
#[derive(Clone, Copy, Debug)]
pub(super) struct Pending<'a> {
    hash: u64,
    name: &'a str,
    /// The host's index for this operation.
    op: usize,
}

impl<'a> Pending<'a> {
    pub(super) fn new(name: &'a str, op: usize) -> Self {
        let hash = murmur64(name.as_bytes());
        Self { hash, name, op }
    }
}

/// Callbacks for a directory update: loads old shards, receives new ones, resolves entries.
pub(super) trait Host {
    fn source(&self) -> &dyn BlockSource;
    fn emit(&mut self, block: Block);
    /// Returns the entry that replaces `old`.
    fn resolve(&mut self, op: usize, old: Option<Link>) -> Result<Option<Link>, DagError>;
}

/// The state of a slot or directory after an update.
#[derive(Debug)]
pub(super) enum Outcome {
    Empty,
    Entry(String, Link),
    Shard(Link),
}

/// Builds a directory from `entries`, whose names must be unique.
pub(super) fn build(
    mut entries: Vec<Named<'_>>,
    emit: &mut dyn FnMut(Block),
) -> Result<Link, DagError> {
    entries.sort_unstable_by_key(|entry| entry.hash);
    build_shard(&entries, ShardPos::ROOT, emit)
}

/// Updates the directory whose root is `root` in one pass over `pending`.
pub(super) fn update(
    host: &mut dyn Host,
    root: &Block,
    mut pending: Vec<Pending<'_>>,
) -> Result<Outcome, DagError> {
    pending.sort_unstable_by_key(|pending| pending.hash);
    update_shard(host, root, ShardPos::ROOT, &pending)
}

fn build_shard(
    entries: &[Named<'_>],
    position: ShardPos,
    emit: &mut dyn FnMut(Block),
) -> Result<Link, DagError> {
    let mut writer = Writer::default();
    for group in entries.chunk_by(|a, b| position.slot_of(a.hash) == position.slot_of(b.hash)) {
        let index = position.slot_of(group[0].hash);
        if let [single] = group {
            writer.put(index, single.name, single.link)?;
        } else {
            let below = below(position, index, group[0].name)?;
            let link = build_shard(group, below, emit)?;
            writer.put(index, "", link)?;
        }
    }
    let (block, link) = writer.finish()?;
    emit(block);
    Ok(link)
}

fn below(position: ShardPos, slot: u8, name: &str) -> Result<ShardPos, DagError> {
    position
        .below(slot)
        .ok_or_else(|| DagError::Collision(name.to_owned()))
}

fn update_shard(
    host: &mut dyn Host,
    block: &Block,
    position: ShardPos,
    pending: &[Pending<'_>],
) -> Result<Outcome, DagError> {
    let Directory::Shard(slots) = Directory::decode(block, position)? else {
        return Err(DagError::Kind(block.cid(), "sharded directory"));
    };
    let mut writer = Writer::default();
    let mut slots = slots.into_iter().peekable();
    for group in pending.chunk_by(|a, b| position.slot_of(a.hash) == position.slot_of(b.hash)) {
        let index = position.slot_of(group[0].hash);
        while let Some(slot) = slots.next_if(|slot| slot.index < index) {
            writer.put(slot.index, slot.name, slot.link)?;
        }
        let old = slots.next_if(|slot| slot.index == index);
        match update_slot(host, old, position, index, group)? {
            Outcome::Empty => {}
            Outcome::Entry(name, link) => writer.put(index, &name, link)?,
            Outcome::Shard(link) => writer.put(index, "", link)?,
        }
    }
    for slot in slots {
        writer.put(slot.index, slot.name, slot.link)?;
    }
    writer.settle(host, block.cid())
}

fn update_slot(
    host: &mut dyn Host,
    old: Option<Slot<'_>>,
    place: ShardPos,
    index: u8,
    group: &[Pending<'_>],
) -> Result<Outcome, DagError> {
    if let Some(shard) = old.filter(|slot| slot.name.is_empty()) {
        let block = load_node(host.source(), shard.link.cid)?;
        let below = below(place, index, group[0].name)?;
        return update_shard(host, &block, below, group);
    }
    let mut kept = old;
    let mut entries = Vec::with_capacity(group.len() + 1);
    for pending in group {
        let before = kept.take_if(|slot| slot.name == pending.name);
        if let Some(link) = host.resolve(pending.op, before.map(|slot| slot.link))? {
            entries.push(Named {
                hash: pending.hash,
                name: pending.name,
                link,
            });
        }
    }
    entries.extend(kept.map(|slot| Named::new(slot.name, slot.link)));
    match &mut entries[..] {
        [] => Ok(Outcome::Empty),
        [single] => Ok(Outcome::Entry(single.name.to_owned(), single.link)),
        many => {
            many.sort_unstable_by_key(|entry| entry.hash);
            let below = below(place, index, many[0].name)?;
            let link = build_shard(many, below, &mut |block| host.emit(block))?;
            Ok(Outcome::Shard(link))
        }
    }
}

/// The two-digit link name prefixes of all slots, concatenated.
const HEX: &str = {
    const DIGITS: &[u8; 16] = b"0123456789ABCDEF";
    const TABLE: [u8; 512] = {
        let mut table = [0; 512];
        let mut at = 0;
        while at < 256 {
            table[2 * at] = DIGITS[at >> 4];
            table[2 * at + 1] = DIGITS[at & 15];
            at += 1;
        }
        table
    };
    match core::str::from_utf8(&TABLE) {
        Ok(text) => text,
        Err(_) => "",
    }
};

/// Writes one shard, slots in order.
#[derive(Default)]
struct Writer {
    bytes: Vec<u8>,
    slots: Slots,
    below: u64,
    /// The entry, while the shard has exactly one.
    single: Option<(String, Link)>,
    count: usize,
}

impl Writer {
    /// Appends an entry, or a child shard if `name` is empty.
    fn put(&mut self, index: u8, name: &str, link: Link) -> Result<(), DagError> {
        let at = usize::from(index) * 2;
        put_link(
            &mut self.bytes,
            link.cid,
            [&HEX[at..at + 2], name],
            link.tsize,
        );
        self.slots.set(index);
        self.below = add_tsize(self.below, link.tsize)?;
        self.count += 1;
        self.single = (self.count == 1 && !name.is_empty()).then(|| (name.to_owned(), link));
        Ok(())
    }

    fn finish(mut self) -> Result<(Block, Link), DagError> {
        put_data(&mut self.bytes, &UnixFs::Shard(self.slots).encode());
        let tsize = add_tsize(self.below, self.bytes.len() as u64)?;
        let block = Block::new(Codec::DagPb, self.bytes);
        let link = Link {
            cid: block.cid(),
            tsize,
        };
        Ok((block, link))
    }

    /// Finishes an update. A single-entry shard collapses into its entry, an empty one is removed,
    /// and an unchanged one is not rewritten.
    fn settle(mut self, host: &mut dyn Host, old: Cid) -> Result<Outcome, DagError> {
        if self.count == 0 {
            return Ok(Outcome::Empty);
        }
        if let Some((name, link)) = self.single.take() {
            return Ok(Outcome::Entry(name, link));
        }
        let (block, link) = self.finish()?;
        if link.cid != old {
            host.emit(block);
        }
        Ok(Outcome::Shard(link))
    }
}
