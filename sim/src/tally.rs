//! Activity and traffic counters.
//!
//! Bytes are counted at the IP level: messages as `protocol` and libp2p encode them, plus TCP,
//! Noise and yamux overhead.

use std::collections::BTreeMap;

use ourspace_protocol::{
    machine::dht::{Request, Response},
    time::Millis,
};

/// Overhead per message in bytes: IP and TCP (40), yamux (12), Noise (18) and the ACK packet (40).
pub const AROUND: u64 = 110;
/// Size of a Kademlia request: key, type and the stream's protocol name.
const REQUEST: u64 = 110 + AROUND;
/// Size of one node in a message: its ID and four addresses.
pub const LISTED: u64 = 100;
/// The same with one address.
pub const LISTED_ON_LOOPBACK: u64 = 54;
/// Size of a response that lists no nodes.
const RESPONSE: u64 = 20 + 2 * AROUND;
/// Bytes to set up a connection: TCP, Noise, yamux, identify and the greeting.
pub const DIAL: u64 = 4_500;
/// Bytes of a dial that nobody answers: four addresses, each with four SYN packets.
pub const FAILED_DIAL: u64 = 1_000;
/// Bytes of a topic in `interests`.
pub const TOPIC: u64 = 17;
/// Bytes for each account that both ends of a new connection follow: `ask`, `mailboxes` and `graft`, both ways.
pub const SHARED: u64 = 2 * (31 + 27 + 19);

/// The bytes of a request and its response.
#[must_use]
pub fn exchange(request: &Request, response: &Response, node_bytes: u64) -> u64 {
    let payload = match request {
        Request::PutEntry(_, entry) => entry.len() as u64,
        Request::AddProvider(_) => node_bytes,
        _ => response.entry.as_ref().map_or(0, Vec::len) as u64,
    };
    let listed = response.referrals.len() + response.providers.len();
    REQUEST + RESPONSE + payload + listed as u64 * node_bytes
}

/// The bytes of a request for referrals, which shares a packet with a connection's greeting, and of any response.
#[must_use]
pub fn referral(followers: usize) -> u64 {
    22 + followers.min(1) as u64 * (22 + AROUND) + followers as u64 * 90
}

/// A measured lookup.
#[derive(Clone, Copy, Debug)]
pub struct Sample {
    /// The author's index.
    pub author: u32,
    /// Timestamp of the newest existing record.
    pub wanted: Millis,
    /// Timestamp of the newest record found.
    pub found: Option<Millis>,
    /// When it began.
    pub begun: Millis,
    /// The time to the first valid record, and the responses that led to it.
    pub first: Option<(Millis, u8)>,
    /// Its requests, once it has ended.
    pub requests: Option<u32>,
}

/// The cause of traffic.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Why {
    /// A routing table refresh.
    Refresh,
    /// A density probe.
    Probe,
    /// A lookup of a followed account's DHT entry.
    Check,
    /// Storing a DHT entry.
    Put,
    /// A search for an account's followers.
    Search,
    /// A search for senders of notices.
    Inbox,
    /// Publishing a provider record.
    Provide,
    /// A connection to a provider, a lost peer or one from the last run.
    Swarm,
    /// A measured lookup, which is no upkeep.
    Sample,
}

/// What one cause has cost.
#[derive(Clone, Copy, Debug, Default)]
pub struct Cost {
    /// Queries that have ended.
    pub queries: u64,
    /// Requests, also those that failed.
    pub requests: u64,
    /// The most requests of one query that did not search a region.
    pub most_requests: u32,
    /// Queries that searched a region.
    pub regions: u64,
    /// New connections.
    pub dials: u64,
    /// Dials of offline nodes.
    pub failed_dials: u64,
    /// Bytes in both directions, including those of the dials.
    pub bytes: u64,
}

/// Counters for a class of nodes.
#[derive(Clone, Debug, Default)]
pub struct Tally {
    /// The cost of what these nodes have started.
    pub costs: BTreeMap<Why, Cost>,
    /// Their total online time.
    pub online: Millis,
    /// Samples of their follows that another online node has: those with a connected follower, and all.
    pub covered: (u64, u64),
}

impl Tally {
    /// The counters of a cause.
    pub fn of(&mut self, why: Why) -> &mut Cost {
        self.costs.entry(why).or_default()
    }

    /// Total online time in node-days.
    #[must_use]
    pub fn days(&self) -> f64 {
        self.online as f64 / (24.0 * 60.0 * 60.0 * 1000.0)
    }

    /// A counter of all upkeep, for each node and day.
    pub fn daily(&self, counter: impl Fn(&Cost) -> u64) -> f64 {
        let upkeep = self.costs.iter().filter(|(why, _)| **why != Why::Sample);
        upkeep.map(|(_, cost)| counter(cost)).sum::<u64>() as f64 / self.days()
    }
}
