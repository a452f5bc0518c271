//! The simulated network: its nodes, latencies and events.

use std::collections::BTreeSet;

use ourspace_protocol::{
    machine::{
        dht::{Config, Position, Request, RequestId, Response},
        rng::Rng,
    },
    time::Millis,
};

use crate::{
    accounts::{Accounts, BEGIN},
    node::{self, Id, Kind, Node},
    queue::Queue,
    tally::{Cost, LISTED, Sample, Tally, Why},
};

/// The default connection limit.
pub const CONNECTIONS: usize = 150;
/// A node with more follows than this counts as having many.
const FEW_FOLLOWS: usize = 100;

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

/// libp2p's timeout for a dial.
const DIAL_TIMEOUT: Millis = 10_000;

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
    /// The settings of each node's DHT client.
    pub dht: Config,
    /// The connection limit.
    pub connections: usize,
    /// The size of a node in a DHT message.
    pub node_bytes: u64,
    /// Link latency.
    pub delay: Delay,
    /// Round trips per dial and request.
    pub trips: Trips,
    /// Whether hostile nodes return a stale entry rather than none.
    pub old: bool,
}

impl Rules {
    /// The production parameters, with latencies of 10 to 90 ms.
    #[must_use]
    pub fn real() -> Self {
        Self {
            dht: Config {
                replicas: 20,
                slowness: 1,
                searches_regions: true,
            },
            connections: CONNECTIONS,
            node_bytes: LISTED,
            delay: Delay::Between(10, 90),
            trips: Trips::USUAL,
            old: false,
        }
    }
}

/// Something that happens to a node, unless it has stopped since.
#[derive(Debug)]
pub enum NodeEvent {
    /// Its request arrives at the other node, over a new connection if need be.
    Request(RequestId, Request, Why),
    /// A response arrives, or the request fails.
    Response(RequestId, Option<Response>),
    /// Its dial of a peer ends. If it fails, these attempts are left.
    Dial(Id, std::ops::Range<u32>),
    /// Its timer fires, unless it was rescheduled.
    Wake(Millis),
    /// It prunes its connections, and notices lost ones.
    Tick,
    /// It searches for senders of notices: to its own account, or else to a followed one.
    PollInbox(bool),
}

/// A simulation event.
#[derive(Debug)]
pub enum Event {
    /// One for a node, with the number of times that it had stopped.
    Node(Id, u32, NodeEvent),
    /// A node goes online or offline.
    Toggle(Id),
    /// An author posts, if online.
    Post(u32),
    /// A random node looks up a random account.
    Sample,
}

/// The network.
#[derive(Debug)]
pub struct World {
    /// Nodes by index. An honest node hosts the author with the same index.
    pub nodes: Vec<Node>,
    /// The positions of the hostile nodes.
    pub hostile: BTreeSet<Position>,
    /// Authors.
    pub accounts: Accounts,
    /// Scheduled events.
    pub queue: Queue<Event>,
    /// Counters for the nodes with few follows, and for those with many.
    pub tallies: [Tally; 2],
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
        let mut dice = Rng::new(seed * 31 + 7);
        let node = |id| Node::new(node::position(id, seed), rules.dht, &mut dice);
        Self {
            nodes: (0..nodes as Id).map(node).collect(),
            hostile: BTreeSet::new(),
            accounts: Accounts::new(authors),
            queue: Queue::new(BEGIN),
            tallies: Default::default(),
            samples: Vec::new(),
            dice,
            rules,
        }
    }

    /// Runs the simulation up to `until`.
    pub fn run(&mut self, until: Millis) {
        while let Some(event) = self.queue.next(until) {
            match event {
                Event::Node(id, stops, event) if self.node(id).stops == stops => {
                    self.handle(id, event);
                }
                Event::Node(..) => {}
                Event::Toggle(id) => self.toggle(id),
                Event::Post(author) => self.post(author),
                Event::Sample => self.sample(),
            }
        }
    }

    fn handle(&mut self, id: Id, event: NodeEvent) {
        let now = self.now();
        match event {
            NodeEvent::Request(request_id, request, why) => {
                return self.serve(id, request_id, &request, why);
            }
            NodeEvent::Response(request, response) => {
                self.node_mut(id).run.dht.respond(request, response, now);
            }
            NodeEvent::Dial(peer, attempts) => self.dialed(id, peer, attempts),
            NodeEvent::Wake(at) => self.wake(id, at),
            NodeEvent::Tick => self.tick(id),
            NodeEvent::PollInbox(is_own) => self.poll_inbox(id, is_own),
        }
        self.drive(id);
    }

    /// Schedules an event for a node.
    pub fn after(&mut self, delay: Millis, id: Id, event: NodeEvent) {
        let event = Event::Node(id, self.node(id).stops, event);
        self.queue.at(self.now() + delay, event);
    }

    /// The counters of a node's class.
    pub fn tally(&mut self, id: Id) -> &mut Tally {
        let has_many = self.node(id).follows.len() > FEW_FOLLOWS;
        &mut self.tallies[usize::from(has_many)]
    }

    /// The counters for something that a node has started.
    pub fn cost(&mut self, id: Id, why: Why) -> &mut Cost {
        self.tally(id).of(why)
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

    /// The time of a number of round trips between two nodes.
    #[must_use]
    pub fn trips(&self, a: Id, b: Id, number: f64) -> Millis {
        (2.0 * self.delay(a, b) as f64 * number).round() as Millis
    }

    /// The time until a dial ends.
    #[must_use]
    pub fn dial_time(&self, a: Id, b: Id) -> Millis {
        match self.node(b).online {
            true => self.trips(a, b, self.rules.trips.dial),
            // Half of the offline nodes' hosts refuse the connection; the rest time out.
            false if (a ^ b) & 1 == 0 => DIAL_TIMEOUT,
            false => self.trips(a, b, 1.0),
        }
    }

    /// Gives each online node the routing table of one that has run for long: k online nodes in each bucket.
    pub fn fill_tables(&mut self) {
        let online = self.nodes.iter().filter(|node| node.online);
        let mut all = Vec::from_iter(online.map(|node| node.position));
        all.sort_unstable();
        let now = self.now();
        for own in all.iter().copied() {
            let mut rest = &all[..];
            for bit in 0..u128::BITS {
                let is_set = |one: &Position| one.0 << bit >> 127 == 1;
                let (low, high) = rest.split_at(rest.partition_point(|one| !is_set(one)));
                let bucket = if is_set(&own) { low } else { high };
                rest = if is_set(&own) { high } else { low };
                let step = bucket.len().div_ceil(self.rules.dht.replicas).max(1);
                for stretch in bucket.chunks(step) {
                    let chosen = stretch[self.dice.below(stretch.len() as u64) as usize];
                    let dht = &mut self.node_mut(node::id_at(own)).run.dht;
                    dht.add_node(chosen, false, now);
                }
                if rest.len() <= 1 {
                    break;
                }
            }
        }
    }
}
