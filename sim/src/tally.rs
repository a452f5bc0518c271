//! Activity and traffic counters.
//!
//! Bytes are counted at the IP level: messages as `protocol` and libp2p encode them, plus TCP,
//! Noise and yamux overhead.

/// Overhead per message in bytes: IP and TCP (40), yamux (12), Noise (18) and the ACK packet (40).
pub const AROUND: u64 = 110;
/// Size of a Kademlia request: key, type and the stream's protocol name.
pub const QUESTION: u64 = 110 + AROUND;
/// Size of one node in a response: its ID and four addresses.
pub const NAMED: u64 = 100;
/// Size of a response that lists no nodes.
pub const ANSWER: u64 = 20 + 2 * AROUND;
/// Bytes to set up a connection: TCP, Noise, yamux, identify and interests.
pub const DIAL: u64 = 4_500;

/// The cause of a lookup or put.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Why {
    /// A routing table refresh.
    Refresh,
    /// A lookup of a followed account's DHT entry.
    Look,
    /// Storing a DHT entry.
    Put,
    /// A density probe.
    Probe,
    /// A provider lookup.
    Search,
    /// Publishing a provider record.
    Provide,
    /// A lookup of an account that is not followed.
    Sample,
    /// Part of a region search around a Sybil cluster.
    Part,
}

/// Counters for the whole network.
#[derive(Clone, Debug, Default)]
pub struct Tally {
    /// Lookups, by cause.
    pub lookups: [u64; 8],
    /// Requests, by cause.
    pub questions: [u64; 8],
    /// Responses, and the total nodes listed in them.
    pub answers: (u64, u64),
    /// DHT entries sent.
    pub stores: u64,
    /// Total bytes of `stores`.
    pub store_bytes: u64,
    /// New connections.
    pub dials: u64,
    /// Region searches.
    pub regions: u64,
    /// Total online time of all nodes in milliseconds.
    pub online: u64,
    /// Rejected DHT entries, by reason.
    pub refused: std::collections::BTreeMap<String, u64>,
}

impl Tally {
    /// Mean IP bytes of a request and its response.
    #[must_use]
    pub fn exchange(&self) -> f64 {
        let (answers, named) = self.answers;
        (QUESTION + ANSWER) as f64 + (named * NAMED) as f64 / answers.max(1) as f64
    }

    /// Records a lookup and its request count.
    pub fn lookup(&mut self, why: Why, questions: u64) {
        self.lookups[why as usize] += 1;
        self.questions[why as usize] += questions;
    }

    /// Mean requests per fully simulated lookup.
    #[must_use]
    pub fn mean(&self) -> f64 {
        let really =
            [Why::Look, Why::Put, Why::Probe, Why::Sample, Why::Part].map(|why| why as usize);
        let lookups: u64 = really.iter().map(|why| self.lookups[*why]).sum();
        let questions: u64 = really.iter().map(|why| self.questions[*why]).sum();
        questions as f64 / lookups.max(1) as f64
    }

    /// Request and response bytes for one cause.
    #[must_use]
    pub fn bytes(&self, why: Why) -> f64 {
        self.questions[why as usize] as f64 * self.exchange()
    }

    /// Total online time in node-days.
    #[must_use]
    pub fn days(&self) -> f64 {
        self.online as f64 / (24.0 * 60.0 * 60.0 * 1000.0)
    }
}
