//! This node's observed addresses and their probe schedule.
//!
//! Sans-I/O: the caller passes in the time.

use std::{
    collections::{BTreeMap, BTreeSet, HashMap, VecDeque},
    net::IpAddr,
    time::{Duration, Instant},
};

use libp2p::{Multiaddr, PeerId, swarm::ConnectionId};
use ourspace_protocol::{backoff::Backoff, machine::rng::Rng, seams::is_public};

use super::{ProbeResult, dial_request::DialRequest};
use crate::{dial_filter, dial_filter::is_relayed};

/// Maximum number of candidates. A symmetric NAT shows each peer a different address.
const MAX_CANDIDATES: usize = 32;
/// Backoff after each failed probe; the last value repeats. A server may demand 100 kB per probe.
const BACKOFFS: [Duration; 5] = [
    Duration::from_secs(10),
    Duration::from_secs(60),
    Duration::from_secs(6 * 60),
    Duration::from_secs(36 * 60),
    Duration::from_secs(3 * 60 * 60),
];
/// The delay before another probe, after a server has refused one.
const REFUSAL_BACKOFF: Backoff = Backoff::from_millis(10_000, 640_000);
/// Recheck interval for working addresses: ISPs reassign addresses, and NAT mappings expire.
const RECHECK_INTERVAL: Duration = Duration::from_secs(12 * 60 * 60);
/// Timeout for a probe's response.
const PROBE_TIMEOUT: Duration = Duration::from_secs(30);
/// Limits on concurrent probes and probes per window, since peers can invent addresses.
const MAX_IN_FLIGHT: usize = 4;
const WINDOW: Duration = Duration::from_secs(10 * 60);
const MAX_PER_WINDOW: usize = 12;

/// An AutoNAT server and the connection used for requests to it.
#[derive(Clone, Copy, Debug)]
pub(super) struct Server {
    pub(super) peer: PeerId,
    pub(super) connection: ConnectionId,
    pub(super) ip: Option<IpAddr>,
}

/// Candidate addresses and the servers that can probe them.
#[derive(Debug)]
pub(super) struct Candidates {
    all: BTreeMap<Multiaddr, Candidate>,
    servers: HashMap<ConnectionId, Server>,
    /// Times of recent probes.
    lately: VecDeque<Instant>,
    rng: Rng,
}

#[derive(Debug)]
struct Candidate {
    /// Number of times peers have reported this address.
    seen: u32,
    works: bool,
    /// Failed and refused probes since the last success.
    failed: u32,
    refused: u32,
    due: Instant,
    /// The most recently used server.
    last: Option<PeerId>,
    asked: Option<Probe>,
}

/// A probe in flight.
#[derive(Clone, Copy, Debug)]
struct Probe {
    nonce: u64,
    server: Server,
    until: Instant,
    /// Whether a dial-back with this nonce has arrived.
    dialled_back: bool,
}

impl Default for Candidates {
    fn default() -> Self {
        Self {
            all: BTreeMap::new(),
            servers: HashMap::new(),
            lately: VecDeque::new(),
            rng: Rng::new(random()),
        }
    }
}

/// An unpredictable number.
fn random() -> u64 {
    let mut bytes = [0; 8];
    // If the OS had no randomness, no connection could have been established.
    getrandom::fill(&mut bytes).unwrap_or_default();
    u64::from_le_bytes(bytes)
}

impl Candidates {
    /// Records an address at which a peer observed this node.
    pub(super) fn seen(&mut self, address: &Multiaddr, now: Instant) {
        if let Some(ip @ IpAddr::V4(_)) = dial_filter::ip(address).filter(|ip| is_public(*ip))
            && !self.all.contains_key(address)
        {
            // The router may have a new address, and then the old one no longer works.
            let other = |known: IpAddr| known.is_ipv4() && known != ip;
            let all = self.all.iter_mut();
            all.filter(|(known, one)| one.works && dial_filter::ip(known).is_some_and(other))
                .for_each(|(_, one)| one.due = now);
        }
        if let Some(one) = self.entry(address, now) {
            one.seen = one.seen.saturating_add(1);
        }
    }

    /// Marks an address as working.
    pub(super) fn confirmed(&mut self, address: &Multiaddr, now: Instant) {
        if let Some(one) = self.entry(address, now) {
            one.works(now);
        }
    }

    /// Makes an address due; says whether any server could try it.
    pub(super) fn probe(&mut self, address: &Multiaddr, now: Instant) -> bool {
        if let Some(one) = self.entry(address, now) {
            one.due = now;
        }
        choose(self.servers.values(), address, None, &mut self.rng).is_some()
    }

    /// Marks an address as unconfirmed and due for a probe.
    pub(super) fn expired(&mut self, address: &Multiaddr, now: Instant) {
        if let Some(one) = self.all.get_mut(address).filter(|one| one.works) {
            one.works = false;
            one.due = now;
        }
    }

    /// Handles the loss of a local IP address, a daily event with IPv6. Returns the confirmed
    /// addresses now in doubt: those with that IP and their possible NAT translations.
    pub(super) fn moved(&mut self, from: IpAddr, now: Instant) -> Vec<Multiaddr> {
        let translated = from.is_ipv4() && !is_public(from);
        let depends = |ip: IpAddr| ip == from || translated && ip.is_ipv4();
        let all = self.all.iter_mut().filter(|(_, one)| one.works);
        let all = all.filter(|(address, _)| dial_filter::ip(address).is_some_and(depends));
        let doubtful = all.map(|(address, one)| {
            one.works = false;
            one.due = now;
            address.clone()
        });
        let doubtful = doubtful.collect();
        self.all
            .retain(|address, _| dial_filter::ip(address) != Some(from));
        doubtful
    }

    /// Gets or inserts a candidate, evicting the least observed one when full.
    fn entry(&mut self, address: &Multiaddr, now: Instant) -> Option<&mut Candidate> {
        if dial_filter::ip(address).is_none() || is_relayed(address) {
            return None;
        }
        if !self.all.contains_key(address) && self.all.len() >= MAX_CANDIDATES {
            let all = self.all.iter();
            let idle = all.filter(|(_, one)| one.asked.is_none() && !one.works);
            let least = idle.min_by_key(|(_, one)| (one.seen, u32::MAX - one.failed));
            let least = least.map(|(address, _)| address.clone())?;
            self.all.remove(&least);
        }
        let new = || Candidate {
            seen: 0,
            works: false,
            failed: 0,
            refused: 0,
            due: now,
            last: None,
            asked: None,
        };
        Some(self.all.entry(address.clone()).or_insert_with(new))
    }

    /// Registers an AutoNAT server.
    pub(super) fn serves(&mut self, server: Server) {
        self.servers.insert(server.connection, server);
    }

    /// Removes a closed connection's server and treats its pending probes as refused.
    pub(super) fn closed(&mut self, connection: ConnectionId, now: Instant) {
        self.servers.remove(&connection);
        let request = |one: &Probe| one.server.connection == connection;
        for one in self.all.values_mut() {
            if one.asked.as_ref().is_some_and(request) {
                one.refused(now);
            }
        }
    }

    /// The probes to send now: working addresses first, then the most observed.
    pub(super) fn due(&mut self, now: Instant) -> Vec<(Server, DialRequest)> {
        for one in self.all.values_mut() {
            if one.asked.is_some_and(|response| response.until <= now) {
                one.refused(now);
            }
        }
        self.lately.retain(|response| *response + WINDOW > now);
        let response = self.all.values().filter_map(|one| one.asked);
        let mut busy: BTreeSet<PeerId> = response.map(|response| response.server.peer).collect();
        let due = self.all.iter_mut();
        let mut due: Vec<_> = due
            .filter(|(_, one)| one.asked.is_none() && one.due <= now)
            .collect();
        due.sort_unstable_by_key(|(_, one)| (!one.works, u32::MAX - one.seen));
        let mut requests = Vec::new();
        for (address, one) in due {
            if busy.len() >= MAX_IN_FLIGHT || self.lately.len() >= MAX_PER_WINDOW {
                break;
            }
            let servers = self.servers.values();
            let free = servers.filter(|server| !busy.contains(&server.peer));
            let Some(server) = choose(free, address, one.last, &mut self.rng) else {
                continue;
            };
            busy.insert(server.peer);
            self.lately.push_back(now);
            let nonce = random();
            one.last = Some(server.peer);
            one.asked = Some(Probe {
                nonce,
                server,
                until: now + PROBE_TIMEOUT,
                dialled_back: false,
            });
            let address = address.clone();
            requests.push((server, DialRequest { address, nonce }));
        }
        requests
    }

    /// Records a dial-back. Returns whether its nonce matches a pending probe.
    pub(super) fn dialled_back(&mut self, nonce: u64) -> bool {
        let mut response = self.all.values_mut().filter_map(|one| one.asked.as_mut());
        let response = response.find(|response| response.nonce == nonce);
        response
            .map(|response| response.dialled_back = true)
            .is_some()
    }

    /// Handles a server's response; `works` is `None` if it did not dial. A response that
    /// contradicts the arrival or absence of a dial-back is inconclusive.
    pub(super) fn answered(
        &mut self,
        nonce: u64,
        works: Option<bool>,
        now: Instant,
    ) -> Option<ProbeResult> {
        let mut all = self.all.iter_mut();
        let (address, one, response) = all.find_map(|(address, one)| {
            let response = one.asked.filter(|response| response.nonce == nonce)?;
            Some((address, one, response))
        })?;
        let worked = one.works;
        match works.filter(|works| *works == response.dialled_back) {
            None => {
                one.refused(now);
                return None;
            }
            Some(true) => one.works(now),
            Some(false) => one.failed(now),
        }
        Some(ProbeResult {
            address: address.clone(),
            works: one.works,
            changed: one.works != worked,
            failed: one.failed,
        })
    }
}

impl Candidate {
    fn works(&mut self, now: Instant) {
        (self.works, self.failed, self.refused) = (true, 0, 0);
        self.later(now, RECHECK_INTERVAL);
    }

    /// Backs off. One failure may be packet loss, so it takes two to unconfirm an address.
    fn failed(&mut self, now: Instant) {
        let pause = BACKOFFS.get(self.failed as usize).or(BACKOFFS.last());
        self.later(now, pause.copied().unwrap_or(RECHECK_INTERVAL));
        self.failed = self.failed.saturating_add(1);
        self.works &= self.failed < 2;
    }

    fn refused(&mut self, now: Instant) {
        self.later(now, REFUSAL_BACKOFF.delay(self.refused));
        self.refused = self.refused.saturating_add(1);
    }

    fn later(&mut self, now: Instant, pause: Duration) {
        self.due = now + pause;
        self.asked = None;
    }
}

/// Picks a random server, avoiding `last` if possible. Only public servers can test a public
/// address, and only LAN servers a private one.
fn choose<'a>(
    servers: impl Iterator<Item = &'a Server>,
    address: &Multiaddr,
    last: Option<PeerId>,
    rng: &mut Rng,
) -> Option<Server> {
    let outside = dial_filter::ip(address).is_some_and(is_public);
    let able = servers.filter(|server| server.ip.map_or(outside, is_public) == outside);
    // A server that is connected over IPv4 may have no IPv6, and the other way round.
    let version = |ip: IpAddr| ip.is_ipv4();
    let wanted = dial_filter::ip(address).map(version);
    let able = able.filter(|server| server.ip.is_none_or(|ip| Some(version(ip)) == wanted));
    let (others, same): (Vec<&Server>, Vec<&Server>) =
        able.partition(|server| Some(server.peer) != last);
    let from = if others.is_empty() { same } else { others };
    let at = usize::try_from(rng.below(from.len() as u64)).unwrap_or_default();
    from.get(at).map(|server| **server)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn server(number: u8) -> Server {
        Server {
            peer: PeerId::random(),
            connection: ConnectionId::new_unchecked(number.into()),
            ip: Some(IpAddr::from([11, 9, 9, number])),
        }
    }

    fn address() -> Multiaddr {
        "/ip4/11.1.0.1/udp/4011/quic-v1".parse().unwrap()
    }

    /// Returns the only probe that is due.
    fn one(candidates: &mut Candidates, now: Instant) -> (Server, u64) {
        let mut due = candidates.due(now);
        assert_eq!(due.len(), 1);
        let (server, request) = due.remove(0);
        assert_eq!(request.address, address());
        (server, request.nonce)
    }

    fn works(all: &mut Candidates, now: Instant) -> ProbeResult {
        let (_, nonce) = one(all, now);
        assert!(!all.dialled_back(nonce ^ 1));
        assert!(all.dialled_back(nonce));
        all.answered(nonce, Some(true), now).unwrap()
    }

    #[test]
    fn failed_probe_is_retried_on_another_server_with_backoff() {
        let mut now = Instant::now();
        let mut all = Candidates::default();
        all.seen(&address(), now);
        assert!(all.due(now).is_empty(), "nobody to ask");
        all.serves(server(1));
        all.serves(server(2));
        let mut last = None;
        for failed in 1..=8 {
            let (server, nonce) = one(&mut all, now);
            assert_ne!(last, Some(server.peer));
            last = Some(server.peer);
            assert!(all.due(now).is_empty(), "it is being tried");
            let tried = all.answered(nonce, Some(false), now).unwrap();
            assert_eq!((tried.works, tried.failed), (false, failed));
            let pause = BACKOFFS[(failed as usize - 1).min(BACKOFFS.len() - 1)];
            assert!(all.due(now + pause - Duration::from_secs(1)).is_empty());
            now += pause;
        }
        let tried = works(&mut all, now);
        assert!(tried.works && tried.changed);
        assert!(all.due(now + BACKOFFS[4]).is_empty(), "it works");
    }

    #[test]
    fn address_is_unconfirmed_after_two_failures_or_an_ip_change() {
        let now = Instant::now();
        let mut all = Candidates::default();
        all.serves(server(1));
        all.confirmed(&address(), now);
        let now = now + RECHECK_INTERVAL;
        assert!(!works(&mut all, now).changed);
        let now = now + RECHECK_INTERVAL;
        let (_, nonce) = one(&mut all, now);
        let tried = all.answered(nonce, Some(false), now).unwrap();
        assert!(tried.works && !tried.changed, "once is an accident");
        let now = now + BACKOFFS[0];
        let (_, nonce) = one(&mut all, now);
        let tried = all.answered(nonce, Some(false), now).unwrap();
        assert!(!tried.works && tried.changed);
        all.confirmed(&address(), now);
        assert_eq!(all.moved("fe80::1".parse().unwrap(), now), []);
        assert_eq!(all.moved(IpAddr::from([10, 0, 0, 2]), now), [address()]);
        assert!(works(&mut all, now).changed, "it is tried at once");
        assert_eq!(all.moved(IpAddr::from([11, 1, 0, 1]), now), [address()]);
        assert!(all.all.is_empty(), "it was the machine's own");
    }

    #[test]
    fn rejected_or_aborted_probes_are_inconclusive() {
        let now = Instant::now();
        let mut all = Candidates::default();
        all.seen(&address(), now);
        all.serves(server(1));
        let (asked, _) = one(&mut all, now);
        all.closed(asked.connection, now);
        all.serves(server(2));
        let now = now + REFUSAL_BACKOFF.first;
        let (_, first) = one(&mut all, now);
        // The server reports success without a dial-back.
        assert!(all.answered(first, Some(true), now).is_none());
        let now = now + 2 * REFUSAL_BACKOFF.first;
        let (_, second) = one(&mut all, now);
        assert!(all.due(now + PROBE_TIMEOUT).is_empty(), "it is put off now");
        assert!(all.answered(second, Some(false), now).is_none());
        let (_, third) = one(&mut all, now + PROBE_TIMEOUT + 4 * REFUSAL_BACKOFF.first);
        let tried = all.answered(third, Some(false), now).unwrap();
        assert_eq!(tried.failed, 1);
        // The server reports failure despite a dial-back.
        let (_, fourth) = one(&mut all, now + BACKOFFS[1]);
        assert!(all.dialled_back(fourth));
        assert!(all.answered(fourth, Some(false), now).is_none());
    }

    #[test]
    fn only_plausible_own_addresses_are_probed() {
        let now = Instant::now();
        let mut all = Candidates::default();
        let home = |number: u8| Server {
            ip: Some(IpAddr::from([192, 168, 1, number])),
            ..server(number)
        };
        all.serves(home(1));
        let relay = format!("{}/p2p/{}/p2p-circuit", address(), PeerId::random());
        all.seen(&relay.parse().unwrap(), now);
        all.seen(&Multiaddr::empty(), now);
        assert!(all.all.is_empty());
        all.seen(&address(), now);
        all.seen(&address(), now);
        assert!(all.due(now).is_empty(), "a neighbour cannot say");
        for host in 0..=u8::MAX {
            let home = format!("/ip4/192.168.1.{host}/tcp/4001");
            all.seen(&home.parse().unwrap(), now);
        }
        assert_eq!(all.all.len(), MAX_CANDIDATES);
        assert!(all.all.contains_key(&address()), "more have seen it");
        (2..9).for_each(|number| all.serves(home(number)));
        assert_eq!(all.due(now).len(), MAX_IN_FLIGHT);
        let mut requested = MAX_IN_FLIGHT;
        for later in 1..10 {
            requested += all.due(now + PROBE_TIMEOUT * later).len();
        }
        assert_eq!(requested, MAX_PER_WINDOW);
    }
}
