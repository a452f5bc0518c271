//! Per-peer rate limiting of outgoing notices, to stay within the peer's inbound limit and never
//! fill its send queue.

use std::collections::BTreeMap;

use ourspace_protocol::{message::Mail, time::Millis};

/// Burst size per peer, in notices. Both sides count a large notice as several, so a burst of the
/// largest still fits in the peer's send queue.
const BURST: u64 = 200;
/// Milliseconds per notice after the burst. A peer accepts 20 per second.
const SEND_INTERVAL: u64 = 60;
/// Delta bytes that count as one notice.
const BYTES: usize = 3 * 1024;
/// The number of tracked peers at which idle ones are pruned.
const PEERS: usize = 1_024;

/// Per-peer rate limiter state.
#[derive(Debug, Default)]
pub(super) struct Outgoing {
    /// When each peer's budget will be fully replenished.
    until: BTreeMap<String, Millis>,
}

impl Outgoing {
    /// Whether a message may be sent now. Only notices are limited; other messages are small.
    pub(super) fn may(&mut self, peer: &str, mail: &Mail, now: Millis) -> bool {
        let Mail::Notice { delta, .. } = mail else {
            return true;
        };
        let count = delta.len().div_ceil(BYTES).max(1) as u64;
        if self.until.len() >= PEERS {
            self.until.retain(|_, until| *until > now);
        }
        let until = self.until.entry(peer.to_owned()).or_insert(now);
        let taken = (*until).max(now) + SEND_INTERVAL * count;
        if taken > now + BURST * SEND_INTERVAL {
            return false;
        }
        *until = taken;
        true
    }
}
