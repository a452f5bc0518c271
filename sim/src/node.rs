//! A simulated node: the production state machines and the model's state.

use std::collections::{BTreeMap, VecDeque};

use ourspace_protocol::{
    hash::sha256,
    machine::{
        dht::{Config, Dht, Position, QueryId},
        referrals::Referrals,
        rng::Rng,
        rows::{Key, Room, Rows},
        upkeep::Upkeep,
    },
    time::Millis,
};

/// A node's index.
pub type Id = u32;

/// The position of a node, with its index in the last bits, which no distance depends on.
#[must_use]
pub fn position(id: Id, seed: u64) -> Position {
    let hash = sha256(&[&seed.to_le_bytes()[..], &id.to_le_bytes()].concat());
    Position(Position::from_key(&hash).0 >> Id::BITS << Id::BITS | u128::from(id))
}

/// The node at a position.
#[must_use]
pub fn id_at(position: Position) -> Id {
    position.0 as Id
}

/// A node's behavior.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// Behaves like a production node.
    Honest,
    /// Stores nothing, refers only to hostile nodes, and returns a stale entry or none.
    Hostile,
}

/// A connection.
#[derive(Clone, Debug)]
pub struct Link {
    /// The remote node.
    pub peer: Id,
    /// The follows that both have, as indexes into this node's.
    pub shared: Box<[u16]>,
    /// When the connection opened.
    pub since: Millis,
}

/// A followed account.
#[derive(Clone, Copy, Debug)]
pub struct Follow {
    /// The author's index.
    pub author: u32,
    /// The number of connected followers.
    pub members: u32,
    /// The timestamp of the newest known record, or 0.
    pub newest: Millis,
}

/// Why a query was started, if its result matters.
#[derive(Clone, Copy, Debug)]
pub enum Purpose {
    /// To check a followed author's entry.
    Check(u32),
    /// To find other followers of an author.
    Search(u32),
    /// To find senders of notices.
    Inbox,
    /// For the sample with this index.
    Sample(usize),
}

/// What a node loses when it stops.
#[derive(Debug)]
pub struct Run {
    /// The production DHT client and routing table.
    pub dht: Dht,
    /// The production schedule of maintenance.
    pub upkeep: Upkeep,
    /// Other nodes' provider records, the oldest first.
    pub providers: BTreeMap<Key, VecDeque<Id>>,
    /// The referrals in the swarm of each followed author.
    pub referrals: BTreeMap<u32, Referrals<Id>>,
    /// The purposes of open queries.
    pub purposes: BTreeMap<QueryId, Purpose>,
    /// The time of the next timer event.
    pub wake_at: Option<Millis>,
    /// Whether a maintenance tick is scheduled.
    pub ticks: bool,
}

impl Run {
    /// The state of a node that has just started.
    #[must_use]
    pub fn new(position: Position, config: Config, rng: &mut Rng) -> Self {
        Self {
            dht: Dht::new(position, config, Rng::new(rng.roll())),
            upkeep: Upkeep::new(Rng::new(rng.roll())),
            providers: BTreeMap::new(),
            referrals: BTreeMap::new(),
            purposes: BTreeMap::new(),
            wake_at: None,
            ticks: false,
        }
    }
}

/// A node.
#[derive(Debug)]
pub struct Node {
    /// Keyspace position.
    pub position: Position,
    /// Honest or hostile.
    pub kind: Kind,
    /// Whether the node is online.
    pub online: bool,
    /// How often it has stopped. Events of earlier runs are dropped.
    pub stops: u32,
    /// The state of its current run.
    pub run: Run,
    /// Stored DHT entries.
    pub rows: Rows,
    /// Sorted by author.
    pub follows: Vec<Follow>,
    /// Open connections, the oldest first.
    pub links: Vec<Link>,
    /// The peers that it dials when it starts.
    pub known_peers: Vec<Id>,
}

impl Node {
    /// An honest node that is online.
    #[must_use]
    pub fn new(position: Position, config: Config, rng: &mut Rng) -> Self {
        Self {
            position,
            kind: Kind::Honest,
            online: true,
            stops: 0,
            run: Run::new(position, config, rng),
            rows: Rows::new(position.key(), Room::default()),
            follows: Vec::new(),
            links: Vec::new(),
            known_peers: Vec::new(),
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
        self.follows
            .binary_search_by_key(&author, |one| one.author)
            .ok()
    }

    /// How many connected nodes follow an author whom it follows.
    #[must_use]
    pub fn members(&self, author: u32) -> usize {
        self.follow(author)
            .map_or(0, |at| self.follows[at].members as usize)
    }
}
