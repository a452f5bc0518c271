//! The local store of DHT entries, through which other nodes find any account's newest records.
//!
//! An entry is keyed by account and holds its heads, one record per signer. Incoming entries are
//! verified and merged, so an entry only gets newer and cannot be changed without one of the
//! account's keys. A node stores entries near its own key, up to a byte limit. When full, it first
//! evicts the farthest entries of accounts that it does not follow.

use std::collections::BTreeMap;

use crate::{
    account::Account,
    cbor::{CborError, Reader, Writer},
    hash::sha256,
    heads::{Heads, Insert},
    limits,
    record::SignedRecord,
    time::Millis,
    verify::{Context, KnownGrants, Refusal, Verified, verify},
};

/// The position of an entry or node in the DHT keyspace, which uses XOR distance.
pub type Key = [u8; 32];

/// The key of an account's DHT entry: SHA-256 of `ourspace/row/1` and the address.
#[must_use]
pub fn key_of(account: Account) -> Key {
    sha256(&[b"ourspace/row/1".as_slice(), &account.0].concat())
}

/// Encodes a DHT entry as an array of encoded records, ordered by signer.
#[must_use]
pub fn encode(heads: &Heads) -> Vec<u8> {
    let records: Vec<Vec<u8>> = heads.iter().map(|head| head.get().to_bytes()).collect();
    let mut writer = Writer::new();
    writer.array(records.len());
    for record in &records {
        writer.bytes(record);
    }
    writer.finish()
}

/// Splits an untrusted DHT entry into encoded records.
///
/// # Errors
/// [`CborError`] if it is malformed or has more than [`limits::SIGNERS`] records.
pub fn decode(value: &[u8]) -> Result<Vec<&[u8]>, CborError> {
    let mut reader = Reader::new(value);
    let len = reader.array(limits::SIGNERS)?;
    let records = (0..len).map(|_| reader.bytes()).collect::<Result<_, _>>()?;
    reader.end()?;
    Ok(records)
}

/// The reason a DHT entry was rejected.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum RowRefusal {
    /// The entry is malformed.
    #[error("malformed DHT entry: {0}")]
    Malformed(#[from] CborError),
    /// The entry is empty or exceeds [`limits::ROW_BYTES`].
    #[error("the DHT entry is empty or too large")]
    Size,
    /// A record failed verification.
    #[error(transparent)]
    Record(#[from] Refusal),
    /// A record's account does not match the key.
    #[error("a record in the DHT entry belongs to another account")]
    AnotherAccount,
    /// A newer entry is already stored.
    #[error("the DHT entry is older than the one already known")]
    Older,
    /// Enough other nodes are nearer to the key.
    #[error("the DHT entry's key is too far from this node")]
    Far,
    /// The store is full.
    #[error("the DHT store is full")]
    Full,
}

impl RowRefusal {
    /// Whether the sender violated the protocol.
    #[must_use]
    pub fn is_fault(&self) -> bool {
        match self {
            Self::Malformed(_) | Self::Size | Self::AnotherAccount => true,
            Self::Record(refusal) => !matches!(
                refusal,
                Refusal::FromTheFuture
                    | Refusal::EpochSuperseded
                    | Refusal::UnknownVersion(_)
                    | Refusal::UnknownScope
            ),
            Self::Older | Self::Far | Self::Full => false,
        }
    }
}

/// Context for accepting a DHT entry.
#[derive(Clone, Copy, Debug)]
pub struct Situation {
    /// The current time.
    pub now: Millis,
    /// Number of known nodes nearer to the key than this one.
    pub nearer: usize,
    /// Whether this node publicly follows the account. If so, the entry is stored regardless of
    /// distance.
    pub followed: bool,
}

/// Limits of the DHT store.
#[derive(Clone, Copy, Debug)]
pub struct Room {
    /// Total capacity in bytes.
    pub bytes: usize,
    /// An entry is stored only if at most this many known nodes are nearer to it.
    pub nearer: usize,
}

impl Default for Room {
    /// 16 MiB (about 30,000 entries) and twice the replication factor.
    fn default() -> Self {
        Self {
            bytes: 16 * 1024 * 1024,
            nearer: 40,
        }
    }
}

/// The result of storing a DHT entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Put {
    /// At least one record was new.
    New,
    /// All records were already stored.
    Known,
}

#[derive(Debug)]
struct Row {
    heads: Heads,
    value: Vec<u8>,
    followed: bool,
    touched: Millis,
}

/// Per-entry overhead in bytes for the decoded heads.
const OVERHEAD: usize = 640;

impl Row {
    fn cost(&self) -> usize {
        self.value.len() * 2 + OVERHEAD
    }
}

/// The DHT entries stored by one node.
#[derive(Debug)]
pub struct Rows {
    own: Key,
    room: Room,
    rows: BTreeMap<Key, Row>,
    used: usize,
    known: KnownGrants,
}

impl Rows {
    /// Creates an empty store for the node with key `own`.
    #[must_use]
    pub fn new(own: Key, room: Room) -> Self {
        Self {
            own,
            room,
            rows: BTreeMap::new(),
            used: 0,
            known: KnownGrants::new(),
        }
    }

    /// Number of entries.
    #[must_use]
    pub fn len(&self) -> usize {
        self.rows.len()
    }

    /// Whether the store is empty.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.rows.is_empty()
    }

    /// Returns an encoded entry.
    #[must_use]
    pub fn get(&self, key: &Key) -> Option<&[u8]> {
        self.rows.get(key).map(|row| row.value.as_slice())
    }

    /// Iterates over all encoded entries.
    pub fn iter(&self) -> impl Iterator<Item = (&Key, &[u8])> {
        self.rows
            .iter()
            .map(|(key, row)| (key, row.value.as_slice()))
    }

    /// Verifies an untrusted entry and merges it into the one at `key`.
    ///
    /// Appends the keys of evicted entries to `gone`.
    ///
    /// # Errors
    /// [`RowRefusal`], leaving the store unchanged.
    pub fn put(
        &mut self,
        key: Key,
        value: &[u8],
        situation: Situation,
        gone: &mut Vec<Key>,
    ) -> Result<Put, RowRefusal> {
        if value.len() > limits::ROW_BYTES {
            return Err(RowRefusal::Size);
        }
        let here = self.rows.get(&key);
        if here.is_some_and(|row| row.value == value) {
            self.touch(&key, situation);
            return Ok(Put::Known);
        }
        if here.is_none() && !situation.followed && situation.nearer > self.room.nearer {
            return Err(RowRefusal::Far);
        }
        let heads = self.merged(&key, value, situation.now)?;
        let row = Row {
            value: encode(&heads),
            heads,
            followed: situation.followed,
            touched: situation.now,
        };
        self.evict_for(&key, &row, gone)?;
        self.used += row.cost();
        if let Some(old) = self.rows.insert(key, row) {
            self.used -= old.cost();
        }
        Ok(Put::New)
    }

    /// Returns the stored heads merged with the records in `value`.
    fn merged(&mut self, key: &Key, value: &[u8], now: Millis) -> Result<Heads, RowRefusal> {
        let records = decode(value)?;
        if records.is_empty() {
            return Err(RowRefusal::Size);
        }
        let mut heads = self.rows.get(key).map(|row| row.heads.clone());
        let mut heads = heads.take().unwrap_or_default();
        let mut new = false;
        for bytes in records {
            let known = heads.iter().any(|head| head.get().to_bytes() == bytes);
            if known {
                continue;
            }
            // `Heads` checks the epoch, so a superseded record counts as older, not invalid.
            let context = Context {
                now,
                highest_epoch: 0,
            };
            let record: Verified<SignedRecord> = verify(bytes, context, &mut self.known)?;
            if key_of(record.record().account) != *key {
                return Err(RowRefusal::AnotherAccount);
            }
            new |= heads.insert(record) == Insert::New;
        }
        match new {
            true => Ok(heads),
            false => Err(RowRefusal::Older),
        }
    }

    /// Restarts an entry's time until it expires.
    pub fn renew(&mut self, key: &Key, now: Millis) {
        if let Some(row) = self.rows.get_mut(key) {
            row.touched = row.touched.max(now);
        }
    }

    fn touch(&mut self, key: &Key, situation: Situation) {
        if let Some(row) = self.rows.get_mut(key) {
            row.touched = row.touched.max(situation.now);
            row.followed = situation.followed;
        }
    }

    /// Evicts entries until `new` fits, or rejects it if it would be evicted next.
    fn evict_for(&mut self, key: &Key, new: &Row, gone: &mut Vec<Key>) -> Result<(), RowRefusal> {
        let old = self.rows.get(key).map_or(0, Row::cost);
        let needed = (self.used + new.cost() - old).saturating_sub(self.room.bytes);
        if needed == 0 {
            return Ok(());
        }
        let mut order: Vec<_> = self
            .rows
            .iter()
            .filter(|(other, _)| *other != key)
            .map(|(other, row)| {
                (
                    row.followed,
                    std::cmp::Reverse(self.distance(other)),
                    *other,
                )
            })
            .collect();
        order.sort_unstable();
        let own = (new.followed, std::cmp::Reverse(self.distance(key)), *key);
        let mut freed = 0;
        let mut going = Vec::new();
        for place in order {
            if freed >= needed || place > own {
                break;
            }
            freed += self.rows.get(&place.2).map_or(0, Row::cost);
            going.push(place.2);
        }
        if freed < needed {
            return Err(RowRefusal::Full);
        }
        for key in going {
            self.remove(&key);
            gone.push(key);
        }
        Ok(())
    }

    /// Removes an entry.
    pub fn remove(&mut self, key: &Key) {
        if let Some(row) = self.rows.remove(key) {
            self.used -= row.cost();
        }
    }

    /// The entries of unfollowed accounts that have not been republished since `before`.
    #[must_use]
    pub fn untouched(&self, before: Millis) -> Vec<Key> {
        let rows = self.rows.iter();
        rows.filter(|(_, row)| !row.followed && row.touched < before)
            .map(|(key, _)| *key)
            .collect()
    }

    fn distance(&self, key: &Key) -> Key {
        distance(&self.own, key)
    }
}

/// The XOR distance between two keys, as a big-endian number.
#[must_use]
pub fn distance(a: &Key, b: &Key) -> Key {
    let mut distance = [0; 32];
    for ((out, a), b) in distance.iter_mut().zip(a).zip(b) {
        *out = a ^ b;
    }
    distance
}

/// Length of the common prefix of two keys, in bits.
pub(super) fn same_bits(a: &Key, b: &Key) -> usize {
    let far = distance(a, b);
    let zeros = far.iter().take_while(|byte| **byte == 0).count();
    let rest = far.get(zeros).map_or(0, |byte| byte.leading_zeros());
    zeros * 8 + rest as usize
}

/// Trims the nodes nearest to a key (nearest first) to those that the node at `own` includes in its
/// response (spec 8.2).
///
/// While Kademlia waits for a slow or dead node, it queries every other node it has learned of. So
/// a node far from the key, which knows only a random sample of that region, returns just a few
/// next hops. A node that `holds` the value returns a subset, since all holders know the same
/// nodes.
pub fn thin_out<N>(named: &mut Vec<N>, position: impl Fn(&N) -> Key, own: &Key, holds: bool) {
    const NEAREST: usize = 4;
    const EACH: usize = 4;
    let bucket = |node: &N| same_bits(&position(node), own);
    if holds {
        let turn = usize::from(own[31]) % EACH;
        let mut at = 0_usize..;
        named.retain(|_| {
            at.next()
                .is_some_and(|at| at < NEAREST || at % EACH == turn)
        });
    } else if named.len() >= 2 * NEAREST && named.first().map(bucket) == named.last().map(bucket) {
        named.truncate(NEAREST);
    }
}
