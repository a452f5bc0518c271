//! Goals and results of lookups.

use std::{collections::BTreeSet, sync::Arc};

use ourspace_protocol::{
    machine::{density::Spacing, lookup::Lookup, rows::Key},
    time::Millis,
    verify::KnownGrants,
};

use crate::table::Id;

/// The reason for looking up a DHT entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Wanted {
    /// Maintenance of a followed account.
    Upkeep,
    /// A user's request, with the timestamp of the newest existing record.
    Sample(Millis),
}

/// The first valid record of a lookup.
#[derive(Clone, Copy, Debug)]
pub struct First {
    /// Time since the lookup started.
    pub after: Millis,
    /// Responses that led to it, including its own; 0 if it was stored locally.
    pub depth: u32,
}

/// A DHT entry lookup in progress.
#[derive(Debug)]
pub struct Looking {
    /// The author's index.
    pub author: u32,
    /// The production state machine.
    pub machine: Lookup<Id>,
    /// The reason for the lookup.
    pub wanted: Wanted,
    /// The first valid record.
    pub first: Option<First>,
    /// Nodes that had no entry.
    pub empty: Vec<Id>,
    /// Start time.
    pub begun: Millis,
    /// Requests sent, set once the initial lookup ends.
    pub requests: u32,
}

/// The purpose of a lookup.
#[derive(Debug)]
pub enum Goal {
    /// Find a DHT entry.
    Look(Box<Looking>),
    /// Store a DHT entry.
    Put(u32, Arc<[u8]>),
    /// Estimate network density at the hash of this key.
    Probe(Key),
    /// Search one part of a region.
    Part(u64),
}

/// The purpose of a region search.
#[derive(Debug)]
pub enum Purpose {
    /// Find a DHT entry.
    Look(Box<Looking>),
    /// Store a DHT entry.
    Put(u32, Arc<[u8]>),
}

/// A region search in progress.
#[derive(Debug)]
pub struct Region {
    /// The searching node.
    pub by: Id,
    /// Keyspace position of the DHT entry.
    pub place: Key,
    /// Estimated distance between nodes.
    pub spacing: Spacing,
    /// Nodes clustered around the entry.
    pub crowd: BTreeSet<Id>,
    /// Nodes that were found.
    pub found: BTreeSet<Id>,
    /// Pending lookups, and later pending responses.
    pub open: usize,
    /// The purpose of the search.
    pub purpose: Purpose,
}

/// The result of looking up a random account.
#[derive(Clone, Copy, Debug)]
pub struct Sample {
    /// Timestamp of the newest existing record.
    pub wanted: Millis,
    /// Timestamp of the newest record found.
    pub found: Option<Millis>,
    /// The first valid record.
    pub first: Option<First>,
    /// Total duration.
    pub took: Millis,
    /// Requests sent.
    pub requests: u32,
    /// Whether a connected peer follows the account, and so had the newest record.
    pub member: bool,
}

impl Looking {
    /// Ingests a node's response. Returns whether it contained a new record.
    pub fn hear(
        &mut self,
        from: Option<Id>,
        value: &[u8],
        now: Millis,
        grants: &mut KnownGrants,
    ) -> bool {
        let new = self.machine.found(from, value, now, grants);
        new.is_ok_and(|new| !new.is_empty())
    }
}
