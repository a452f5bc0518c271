//! What the DHT client exchanges with its caller.

use std::sync::Arc;

use crate::{
    hash::sha256,
    machine::{density::key_within, rows::Key},
    record::SignedRecord,
    verify::Verified,
};

/// A place in the keyspace: the first half of a SHA-256. It also identifies the node that is there.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Position(pub u128);

impl Position {
    /// The position of a peer ID or a key.
    pub fn of(bytes: &[u8]) -> Self {
        Self::from_key(&sha256(bytes))
    }

    pub fn from_key(hash: &Key) -> Self {
        Self(u128::from_be_bytes(std::array::from_fn(|at| hash[at])))
    }

    /// The same as a whole hash, padded with zeros.
    pub fn key(self) -> Key {
        let mut key = [0; 32];
        key[..16].copy_from_slice(&self.0.to_be_bytes());
        key
    }

    /// A key whose position begins with the same bits, up to the 16 that are quick to find.
    pub fn approximate_key(self, bits: u32) -> Key {
        let seed = self.0 as u64;
        key_within(&self.key(), bits.min(16) as usize, seed).unwrap_or(self.key())
    }

    pub fn distance(self, other: Self) -> u128 {
        self.0 ^ other.0
    }

    pub fn shared_bits(self, other: Self) -> u32 {
        self.distance(other).leading_zeros()
    }
}

/// A Kademlia request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Request {
    FindNodes(Key),
    /// The nodes closest to a position whose key is unknown. For a node that needs a key, the first `bits` matter.
    FindNodesAt {
        target: Position,
        bits: u32,
    },
    GetEntry(Key),
    GetProviders(Key),
    PutEntry(Key, Arc<[u8]>),
    AddProvider(Key),
}

/// A response. An empty one acknowledges a write.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Response {
    pub referrals: Vec<Position>,
    pub entry: Option<Vec<u8>>,
    pub providers: Vec<Position>,
}

/// Identifies a lookup, a put or a search.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct QueryId(pub(super) u64);

/// Identifies a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct RequestId {
    pub query: QueryId,
    pub kind: Kind,
    /// Its receiver.
    pub node: Position,
    pub(super) role: Role,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Role {
    /// A step of the query's walk with this index.
    Step(usize),
    /// A read or a write at a node that a walk has found.
    FollowUp,
    /// A write whose result does not matter.
    Repair,
}

/// How much a query may cost.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Effort {
    /// Somebody waits for it, or it is not repeated soon.
    Thorough,
    /// It asks a sample of the nodes near the key, and more only if those disappoint.
    Routine,
    /// It asks the sample alone, because finding nothing is usual.
    Poll,
}

/// What a query does.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Kind {
    Lookup,
    Put,
    Search,
    Provide,
    Refresh,
    Probe,
}

/// The result of a query.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Outcome {
    pub kind: Kind,
    /// The nodes that have the newest entry, or the providers that were found.
    pub found: usize,
    /// The nodes that should have the entry; 0 after a routine lookup that needed no fallback.
    pub asked: usize,
    /// All of its requests, and those of them that failed.
    pub requests: u32,
    pub failures: u32,
    /// Whether it searched the region around a suspected Sybil cluster.
    pub searched_region: bool,
}

/// Something for the caller to do.
#[derive(Debug)]
pub enum Effect {
    /// Send a request, after a dial if need be, and report its response or failure.
    Send(RequestId, Request),
    /// A lookup has found a record that is new to it. `from` is `None` for the local entry.
    Record {
        query: QueryId,
        record: Box<Verified<SignedRecord>>,
        from: Option<Position>,
        hops: u8,
    },
    /// A search has found providers that are new to it.
    Providers(QueryId, Vec<Position>),
    /// A node has returned a forged entry.
    Fault(Position),
    Done(QueryId, Outcome),
}
