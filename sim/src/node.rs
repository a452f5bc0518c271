//! A simulated node: the production state machines and the model's state.

use ourspace_protocol::{
    machine::{
        density::Density,
        rng::Rng,
        rows::{Key, Room, Rows},
        upkeep::Upkeep,
    },
    time::Millis,
    verify::KnownGrants,
};

use crate::{
    keys::{self, Place},
    table::{Id, Table},
};

/// A node's behavior.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// Behaves like a production node.
    Honest,
    /// Stores nothing, refers only to hostile nodes, and returns a stale entry or none.
    Hostile,
}

/// A node's production state machines.
#[derive(Debug)]
pub struct Machines {
    /// Stored DHT entries.
    pub rows: Rows,
    /// The network density estimate.
    pub density: Density,
    /// DHT maintenance for followed accounts.
    pub upkeep: Upkeep,
    /// Cache of known grants.
    pub grants: KnownGrants,
}

/// A connection.
#[derive(Clone, Copy, Debug)]
pub struct Link {
    /// The remote node.
    pub peer: Id,
    /// How many accounts both follow.
    pub overlap: u16,
    /// When the connection opened.
    pub since: Millis,
}

/// A node.
#[derive(Debug)]
pub struct Node {
    /// Keyspace position.
    pub key: Key,
    /// The truncated `key`.
    pub place: Place,
    /// Honest or hostile.
    pub kind: Kind,
    /// Whether the node is online.
    pub online: bool,
    /// The routing table.
    pub table: Table,
    /// The production state machines.
    pub machines: Machines,
    /// Followed authors, sorted by index, each with the timestamp of the newest known record.
    pub follows: Vec<(u32, Millis)>,
    /// Open connections.
    pub links: Vec<Link>,
    /// Time of the next maintenance wakeup.
    pub wake_at: Option<Millis>,
}

impl Node {
    /// Creates node `id` in a network with replication factor `replicas`.
    #[must_use]
    pub fn new(id: u64, replicas: usize) -> Self {
        let key = keys::of_node(id);
        Self::at(key, id, replicas)
    }

    /// Creates a node at position `key`.
    #[must_use]
    pub fn at(key: Key, id: u64, replicas: usize) -> Self {
        let place = keys::place(&key);
        Self {
            key,
            place,
            kind: Kind::Honest,
            online: true,
            table: Table::new(place, replicas),
            machines: Machines {
                rows: Rows::new(key, Room::default()),
                density: Density::new(replicas),
                upkeep: Upkeep::new(Rng::new(id * 77 + 3)),
                grants: KnownGrants::new(),
            },
            follows: Vec::new(),
            links: Vec::new(),
            wake_at: None,
        }
    }

    /// Whether the node is connected to `peer`.
    #[must_use]
    pub fn is_connected(&self, peer: Id) -> bool {
        self.links.iter().any(|link| link.peer == peer)
    }

    /// The index of an author in `follows`.
    #[must_use]
    pub fn follow(&self, author: u32) -> Option<usize> {
        self.follows.binary_search_by_key(&author, |one| one.0).ok()
    }
}
