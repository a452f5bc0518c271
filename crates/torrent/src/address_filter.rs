//! Filters the untrusted peer addresses that DHT lookups return. Pure: no I/O.

use std::{
    collections::HashSet,
    net::{Ipv4Addr, SocketAddrV4},
};

use ourspace_protocol::seams::is_public;

/// Maximum addresses yielded per lookup: as many as a DHT node stores under one key.
const MAX_YIELDED: usize = 512;
/// Maximum addresses examined; the rest are discarded.
const MAX_EXAMINED: usize = 16 * 1024;

/// Deduplicates addresses, yielding the first of each /24 immediately and deferring the rest, so
/// that many adjacent addresses count as one party.
#[derive(Debug)]
pub(crate) struct AddressFilter {
    /// Whether to accept private addresses, each of which counts as its own subnet.
    private: bool,
    seen: HashSet<SocketAddrV4>,
    neighbourhoods: HashSet<[u8; 3]>,
    later: Vec<SocketAddrV4>,
    passed: usize,
    first: u64,
    refused: u64,
}

impl AddressFilter {
    pub(crate) fn new(private: bool) -> Self {
        Self {
            private,
            seen: HashSet::new(),
            neighbourhoods: HashSet::new(),
            later: Vec::new(),
            passed: 0,
            first: 0,
            refused: 0,
        }
    }

    /// Records an address and returns whether to yield it now.
    pub(crate) fn admits(&mut self, address: SocketAddrV4) -> bool {
        let public = is_public((*address.ip()).into());
        let usable = address.port() != 0 && (public || self.private && is_somebody(*address.ip()));
        if !usable || self.seen.len() >= MAX_EXAMINED {
            self.refused += 1;
            return false;
        }
        if !self.seen.insert(address) {
            return false;
        }
        let [a, b, c, _] = address.ip().octets();
        if public && !self.neighbourhoods.insert([a, b, c]) {
            self.later.push(address);
            return false;
        }
        self.first += 1;
        self.pass()
    }

    /// Pops a deferred address, once every subnet has had its turn.
    pub(crate) fn late(&mut self) -> Option<SocketAddrV4> {
        let address = self.later.pop()?;
        self.pass().then_some(address)
    }

    fn pass(&mut self) -> bool {
        let more = self.passed < MAX_YIELDED;
        self.passed += usize::from(more);
        more
    }

    /// Number of distinct addresses seen.
    pub(crate) fn seen(&self) -> u64 {
        self.seen.len() as u64
    }

    /// Number of distinct subnets seen, taken as a lower bound on distinct parties.
    pub(crate) fn strangers(&self) -> u64 {
        self.first
    }

    /// Number of addresses rejected as unusable or over the limit.
    pub(crate) fn refused(&self) -> u64 {
        self.refused
    }
}

fn is_somebody(address: Ipv4Addr) -> bool {
    !address.is_unspecified() && !address.is_multicast() && !address.is_broadcast()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn address(text: &str) -> SocketAddrV4 {
        text.parse().unwrap()
    }

    #[test]
    fn addresses_in_an_already_seen_subnet_are_deferred() {
        let mut sieve = AddressFilter::new(false);
        assert!(sieve.admits(address("1.2.3.4:5")));
        assert!(!sieve.admits(address("1.2.3.4:5")), "twice");
        assert!(!sieve.admits(address("1.2.3.4:6")), "a neighbour");
        assert!(!sieve.admits(address("1.2.3.99:5")), "a neighbour");
        assert!(sieve.admits(address("1.2.4.4:5")));
        let late: HashSet<_> = std::iter::from_fn(|| sieve.late()).collect();
        assert_eq!(
            late,
            HashSet::from(["1.2.3.4:6", "1.2.3.99:5"].map(address))
        );
        assert_eq!(
            (sieve.seen(), sieve.strangers(), sieve.refused()),
            (4, 2, 0)
        );
    }

    #[test]
    fn only_routable_unicast_addresses_are_admitted() {
        let odd = ["1.2.3.4:0", "0.0.0.0:1", "224.0.0.1:1", "255.255.255.255:1"];
        let mut open = AddressFilter::new(false);
        let mut private = AddressFilter::new(true);
        for text in odd {
            assert!(
                !open.admits(address(text)) && !private.admits(address(text)),
                "{text}"
            );
        }
        for text in ["127.0.0.1:1", "127.0.0.1:2", "10.0.0.7:1", "192.168.1.1:80"] {
            assert!(
                !open.admits(address(text)) && private.admits(address(text)),
                "{text}"
            );
        }
        assert_eq!((open.refused(), private.refused()), (8, 4));
    }

    #[test]
    fn address_flood_is_capped() {
        let mut sieve = AddressFilter::new(false);
        let flood = (0..100_000u32).map(|n| SocketAddrV4::new((0x0100_0000 + n * 77).into(), 1));
        let passed = flood.filter(|address| sieve.admits(*address)).count();
        let late = std::iter::from_fn(|| sieve.late()).count();
        assert_eq!(passed + late, MAX_YIELDED);
        assert_eq!(sieve.seen(), MAX_EXAMINED as u64);
    }
}
