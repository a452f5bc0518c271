//! Per-peer rate limiting of outgoing notices, to stay within the peer's inbound limit and never
//! fill its send queue.

use std::collections::BTreeMap;

use ourspace_protocol::{message::Mail, time::Millis};

/// Notices that a peer is sent at once. It counts a large one as several, and so does this node: what may wait for a
/// peer holds as many of the largest.
const BURST: u64 = 200;
/// Milliseconds for each further one: a peer takes twenty a second.
const EACH: u64 = 60;
/// Bytes of the delta of a notice that counts as one.
const BYTES: usize = 3 * 1024;
/// Peers that are remembered.
const PEERS: usize = 1_024;

/// What was sent lately.
#[derive(Debug, Default)]
pub(super) struct Outgoing {
    /// By when each peer will have taken what it was sent.
    until: BTreeMap<String, Millis>,
}

impl Outgoing {
    /// Whether a message may go now. Whatever is no notice is small.
    pub(super) fn may(&mut self, peer: &str, mail: &Mail, now: Millis) -> bool {
        let Mail::Notice { delta, .. } = mail else {
            return true;
        };
        let count = delta.len().div_ceil(BYTES).max(1) as u64;
        if self.until.len() >= PEERS {
            self.until.retain(|_, until| *until > now);
        }
        let until = self.until.entry(peer.to_owned()).or_insert(now);
        let taken = (*until).max(now) + EACH * count;
        if taken > now + BURST * EACH {
            return false;
        }
        *until = taken;
        true
    }
}
