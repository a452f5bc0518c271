//! Per-sender token buckets for rate limiting: a burst size and a rate per second. Buckets outlive
//! disconnects, so reconnecting does not refill them.

use std::{collections::HashMap, hash::Hash, net::IpAddr};

use libp2p::{Multiaddr, multiaddr::Protocol};
use ourspace_protocol::{
    machine::rate::{Bucket, Rate},
    time::Millis,
};

use crate::address::is_onion;

/// Maximum senders tracked.
pub(crate) const SENDERS: usize = 4_096;

/// An IP prefix: a public IPv4 /16 or IPv6 /32, which are hard to obtain in bulk, or a single
/// private host. All onion peers count as one, because onion addresses cost nothing and inbound
/// ones are anonymous.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(crate) enum Part {
    V4([u8; 2]),
    V6([u8; 4]),
    Host(IpAddr),
    Onion,
}

impl Part {
    /// The prefix of an address. `None` for non-internet addresses and for loopback, since a local
    /// attacker can do worse than flood.
    pub(crate) fn of(address: &Multiaddr) -> Option<Self> {
        if is_onion(address) {
            return Some(Self::Onion);
        }
        let ip = address.iter().find_map(|part| match part {
            Protocol::Ip4(ip) => Some(IpAddr::V4(ip)),
            Protocol::Ip6(ip) => Some(IpAddr::V6(ip)),
            _ => None,
        });
        let ip = ip?;
        match ip {
            _ if ip.is_loopback() => None,
            _ if !ourspace_protocol::seams::is_public(ip) => Some(Self::Host(ip)),
            IpAddr::V4(ip) => {
                let [a, b, ..] = ip.octets();
                Some(Self::V4([a, b]))
            }
            IpAddr::V6(ip) => {
                let [a, b, c, d, ..] = ip.octets();
                Some(Self::V6([a, b, c, d]))
            }
        }
    }
}

/// Token buckets by sender.
#[derive(Clone, Debug)]
pub(crate) struct Left<K> {
    rate: Rate,
    left: HashMap<K, Bucket>,
}

impl<K: Hash + Eq + Copy> Left<K> {
    /// Every sender starts with its full burst.
    pub(crate) fn new(rate: Rate) -> Self {
        Self {
            rate,
            left: HashMap::new(),
        }
    }

    /// Takes one token, if available.
    pub(crate) fn take(&mut self, who: K, now: Millis) -> bool {
        self.take_some(who, 1, now)
    }

    /// Takes `some` tokens, all or nothing.
    pub(crate) fn take_some(&mut self, who: K, some: u64, now: Millis) -> bool {
        if self.left.len() >= SENDERS && !self.left.contains_key(&who) {
            self.left.retain(|_, one| !one.has_drained(now));
            if self.left.len() >= SENDERS {
                return false;
            }
        }
        let bucket = self
            .left
            .entry(who)
            .or_insert_with(|| Bucket::new(self.rate));
        bucket.take(some, now)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tracked_senders_are_bounded() {
        let rate = Rate {
            burst: 10,
            second: 1,
        };
        let mut left = Left::new(rate);
        for who in 0..SENDERS {
            assert!(left.take(who, 0));
        }
        assert!(!left.take(SENDERS, 0));
        assert_eq!(left.left.len(), SENDERS);
        // After a second, every bucket has refilled.
        assert!(left.take(SENDERS, 1_000));
        assert_eq!(left.left.len(), 1);
    }
}
