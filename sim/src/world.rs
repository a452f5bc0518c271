//! The simulated network: nodes, latencies and connections.

use std::collections::{BTreeMap, HashMap, VecDeque};

use ourspace_protocol::{machine::rng::Rng, time::Millis};

use crate::{
    accounts::{Accounts, BEGIN},
    goal::{Goal, Region, Sample},
    keys::Place,
    node::{Kind, Link, Node},
    query::{Ask, Query},
    queue::Queue,
    table::Id,
    tally::Tally,
};

/// Connection limit per node, as in production.
pub const CONNECTIONS: usize = 150;
/// Round-trip counts, as measured on real nodes ([`crate::real`]).
#[derive(Clone, Copy, Debug)]
pub struct Trips {
    /// Before the first request on a new connection: one for TCP, the rest for Noise and protocol
    /// negotiation.
    pub dial: f64,
    /// Per request: one, plus processing time.
    pub ask: f64,
}

impl Trips {
    /// The most recent measurement from real nodes.
    pub const USUAL: Self = Self {
        dial: 3.0,
        ask: 1.1,
    };
}

/// Timeout for an unresponsive node, as in libp2p's Kademlia.
const REQUEST_TIMEOUT: Millis = 10_000;

/// One-way latency.
#[derive(Clone, Copy, Debug)]
pub enum Delay {
    /// The same for all links.
    Fixed(Millis),
    /// Uniformly distributed in this range, per pair of nodes.
    Between(Millis, Millis),
}

/// Network parameters.
#[derive(Clone, Copy, Debug)]
pub struct Rules {
    /// Nodes that store each DHT entry (Kademlia's k).
    pub replicas: usize,
    /// Link latency.
    pub delay: Delay,
    /// Round trips per dial and request.
    pub trips: Trips,
    /// Interval between routing table refreshes.
    pub refresh: Millis,
    /// Whether Sybil clusters trigger a region search, as in production.
    pub regions: bool,
    /// Whether hostile nodes return a stale entry rather than none.
    pub old: bool,
}

impl Rules {
    /// The production parameters, with latencies of 10 to 90 ms.
    #[must_use]
    pub fn real() -> Self {
        Self {
            replicas: 20,
            delay: Delay::Between(10, 90),
            trips: Trips::USUAL,
            refresh: 60 * 60 * 1000,
            regions: true,
            old: false,
        }
    }
}

/// A simulation event.
#[derive(Debug)]
pub enum Event {
    /// A response arrives or a request fails.
    Answer(u64, Ask),
    /// A lookup may have enough responses.
    Settle(u64),
    /// A DHT entry arrives at a node.
    Store(Id, u32, std::sync::Arc<[u8]>),
    /// A node responds in a region search.
    Told(u64, Id),
    /// A node goes online or offline.
    Toggle(Id),
    /// A node's maintenance timer fires, unless it was rescheduled.
    Wake(Id, Millis),
    /// A node refreshes its routing table.
    Refresh(Id),
    /// An author posts, if online.
    Post(u32),
    /// A random node looks up a random account.
    Sample,
}

/// Operations in progress.
#[derive(Debug, Default)]
pub struct Open {
    /// Lookups.
    pub queries: HashMap<u64, Query<Goal>>,
    /// Region searches.
    pub regions: HashMap<u64, Region>,
    /// Counter for operation IDs.
    pub next: u64,
    /// Providers and the time of their records, by author.
    pub keepers: BTreeMap<u32, VecDeque<(Id, Millis)>>,
}

/// The network.
#[derive(Debug)]
pub struct World {
    /// Nodes by index. An honest node hosts the author with the same index.
    pub nodes: Vec<Node>,
    /// Nodes sorted by keyspace position.
    pub sorted: Vec<(Place, Id)>,
    /// The hostile nodes.
    pub hostile: Vec<(Place, Id)>,
    /// Authors.
    pub accounts: Accounts,
    /// Scheduled events.
    pub queue: Queue<Event>,
    /// Operations in progress.
    pub open: Open,
    /// Activity and traffic counters.
    pub tally: Tally,
    /// Results of sample lookups.
    pub samples: Vec<Sample>,
    /// The random number generator.
    pub dice: Rng,
    /// Network parameters.
    pub rules: Rules,
}

impl World {
    /// Creates a network of `nodes` nodes and `authors` authors in its initial state.
    #[must_use]
    pub fn new(nodes: usize, authors: usize, rules: Rules, seed: u64) -> Self {
        let number = |at: usize| at as u64 + seed * 1_000_000;
        let nodes = (0..nodes).map(|at| Node::new(number(at), rules.replicas));
        let mut world = Self {
            nodes: nodes.collect(),
            sorted: Vec::new(),
            hostile: Vec::new(),
            accounts: Accounts::new(authors),
            queue: Queue::new(BEGIN),
            open: Open::default(),
            tally: Tally::default(),
            samples: Vec::new(),
            dice: Rng::new(seed * 31 + 7),
            rules,
        };
        world.sort();
        world
    }

    /// Rebuilds `sorted` after nodes were added.
    pub fn sort(&mut self) {
        let nodes = self.nodes.iter().enumerate();
        self.sorted = nodes.map(|(id, node)| (node.place, id as Id)).collect();
        self.sorted.sort_unstable();
    }

    /// The current virtual time.
    #[must_use]
    pub fn now(&self) -> Millis {
        self.queue.now()
    }

    /// The node with index `id`.
    #[must_use]
    pub fn node(&self, id: Id) -> &Node {
        &self.nodes[id as usize]
    }

    /// The node with index `id`, mutably.
    pub fn node_mut(&mut self, id: Id) -> &mut Node {
        &mut self.nodes[id as usize]
    }

    /// Picks a random honest online node, if one is found.
    pub fn somebody(&mut self) -> Option<Id> {
        (0..1_000).find_map(|_| {
            let id = self.dice.below(self.nodes.len() as u64) as Id;
            let node = self.node(id);
            (node.online && node.kind == Kind::Honest).then_some(id)
        })
    }

    /// One-way latency between two nodes.
    #[must_use]
    pub fn delay(&self, a: Id, b: Id) -> Millis {
        match self.rules.delay {
            Delay::Fixed(delay) => delay,
            Delay::Between(least, most) => {
                let (a, b) = (u64::from(a.min(b)), u64::from(a.max(b)));
                let pair = Rng::new((a << 32 | b) * 2 + 1).roll();
                least + pair % (most - least + 1)
            }
        }
    }

    /// Time from a request by `a` to the response from `b`, including any dial.
    pub fn trip(&mut self, a: Id, b: Id) -> Millis {
        let trip = self.delay(a, b) * 2;
        if !self.node(b).online {
            // Half of the offline nodes' hosts refuse the connection; the rest time out.
            let silent = (a ^ b) & 1 == 0;
            return if silent { REQUEST_TIMEOUT } else { trip };
        }
        if self.node(a).is_connected(b) {
            return times(trip, self.rules.trips.ask);
        }
        self.tally.dials += 1;
        times(trip, self.rules.trips.dial + self.rules.trips.ask)
    }

    /// Connects two online nodes.
    pub fn connect(&mut self, a: Id, b: Id) {
        if a == b || self.node(a).is_connected(b) {
            return;
        }
        let overlap = self.meet(a, b);
        let since = self.now();
        for (one, other) in [(a, b), (b, a)] {
            let place = self.node(other).place;
            let node = self.node_mut(one);
            node.table.insert(other, place);
            node.links.push(Link {
                peer: other,
                overlap,
                since,
            });
        }
        for one in [a, b] {
            while self.node(one).links.len() > CONNECTIONS {
                let links = self.node(one).links.iter();
                let least = links.min_by_key(|link| (link.overlap, link.since));
                match least.map(|link| link.peer) {
                    Some(peer) => self.disconnect(one, peer),
                    None => break,
                }
            }
        }
    }

    /// Syncs two nodes' records for their common follows, and returns the number of those follows.
    fn meet(&mut self, a: Id, b: Id) -> u16 {
        let theirs = self.node(b).follows.clone();
        let mut overlap = 0;
        for (at_b, (author, had)) in theirs.into_iter().enumerate() {
            let Some(at_a) = self.node(a).follow(author) else {
                continue;
            };
            overlap += 1;
            let newest = had.max(self.node(a).follows[at_a].1);
            self.node_mut(a).follows[at_a].1 = newest;
            self.node_mut(b).follows[at_b].1 = newest;
        }
        overlap
    }

    /// Ends a connection.
    pub fn disconnect(&mut self, a: Id, b: Id) {
        for (one, other) in [(a, b), (b, a)] {
            let place = self.node(other).place;
            let node = self.node_mut(one);
            node.links.retain(|link| link.peer != other);
            node.table.disconnected(other, place);
        }
    }

    /// How many connected nodes follow an author.
    #[must_use]
    pub fn members(&self, id: Id, author: u32) -> usize {
        let links = self.node(id).links.iter().filter(|link| link.overlap > 0);
        links
            .filter(|link| self.node(link.peer).follow(author).is_some())
            .count()
    }

    /// Models the result of a routing table refresh: drops offline nodes and fills free slots with
    /// online ones.
    pub fn refresh(&mut self, id: Id) {
        let own = self.node(id).place;
        let nodes = &self.nodes;
        let mut table = self.node(id).table.clone();
        table.retain(|id| nodes[id as usize].online);
        let mut begin = 0;
        let mut end = self.sorted.len();
        for bit in 0..127 {
            if end - begin <= 1 {
                break;
            }
            // Select the nodes that share the prefix but differ in the next bit.
            let mask = 1_u128 << (127 - bit);
            let middle = {
                let split = (own >> (127 - bit) | 1) << (127 - bit);
                begin + self.sorted[begin..end].partition_point(|(place, _)| *place < split)
            };
            let other = if own & mask == 0 {
                middle..end
            } else {
                begin..middle
            };
            (begin, end) = if own & mask == 0 {
                (begin, middle)
            } else {
                (middle, end)
            };
            let room = table.room(bit);
            for at in picks(&mut self.dice, other, room) {
                let (place, id) = self.sorted[at];
                if self.nodes[id as usize].online {
                    table.hear(id, place);
                }
            }
        }
        let known: Vec<_> = table.ids().map(|id| self.node(id).key).collect();
        let node = self.node_mut(id);
        node.table = table;
        let key = node.key;
        node.machines.density.note_known(&key, &known);
    }
}

fn times(trip: Millis, number: f64) -> Millis {
    (trip as f64 * number).round() as Millis
}

/// Samples enough indexes from `range` to expect `capacity` online nodes among them.
fn picks(dice: &mut Rng, range: std::ops::Range<usize>, capacity: usize) -> Vec<usize> {
    let all = range.len();
    match capacity {
        0 => Vec::new(),
        _ if all <= capacity * 8 => dice.take(range.collect(), all),
        _ => (0..capacity * 4)
            .map(|_| range.start + dice.below(all as u64) as usize)
            .collect(),
    }
}
