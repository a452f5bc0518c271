//! State, rate limits and bans of peers.

use std::{
    collections::{BTreeMap, HashMap},
    net::IpAddr,
    time::{Duration, Instant},
};

use libp2p::{Multiaddr, PeerId, core::ConnectedPoint, multiaddr::Protocol};
use ourspace_protocol::{machine::rate::Rate, time::Millis};

use crate::{
    dial_filter,
    token_bucket::{Left, Part},
};

/// Maximum listen addresses considered per peer.
const MAX_ADDRESSES: usize = 16;

/// How long the clock of a disconnected peer still counts. A jump of this computer's clock looks like
/// a resume from sleep, which replaces all connections just when the peers' time is needed. After a
/// real sleep that time is behind, so it must not last.
const CLOCK_GRACE: Duration = Duration::from_secs(60);

/// Protocol violations after which a peer is disconnected and banned.
const MAX_VIOLATIONS: u32 = 10;
/// Ban duration.
const BAN_DURATION: Millis = 60 * 60 * 1000;
/// Maximum banned peers.
const MAX_BANNED: usize = 4_096;
/// Frame rate limit per peer.
const FRAMES: Rate = Rate {
    burst: 2_000,
    second: 100,
};
/// Rate limit overruns that count as one protocol violation.
const OVERFLOWS: u32 = 50;
/// Delta bytes charged as one notice; a larger delta counts as several.
const NOTICE_BYTES: usize = 3 * 1024;
/// Notice rate limit per peer. The burst somewhat exceeds a mailbox's capacity for strangers.
const NOTICES: Rate = Rate {
    burst: 600,
    second: 20,
};
/// Notice rate limit per IP prefix.
const PREFIX_NOTICES: Rate = Rate {
    burst: 1_200,
    second: 40,
};
/// Global notice rate limit. Each notice costs two public key recoveries.
const ALL_NOTICES: Rate = Rate {
    burst: 4_000,
    second: 200,
};
/// Rate limit per peer for mailbox comparisons, each of which costs a read. Peers with a thousand
/// follows in common compare them all on connecting, twice if they differ.
const MAIL: Rate = Rate {
    burst: 3_000,
    second: 20,
};

/// A connected peer.
#[derive(Debug, Clone)]
pub(super) struct Peer {
    pub(super) address: Multiaddr,
    /// The address can be redialed: this node dialed it, or the peer listens there.
    pub(super) lasting: bool,
    /// Through relays only.
    pub(super) relayed: bool,
    /// A direct connection replaced a relayed one.
    pub(super) punched: bool,
    /// It is a server of the IPFS DHT.
    pub(super) ipfs_server: bool,
    /// It has stopped responding.
    pub(super) silent: bool,
    /// Its reservations and circuits on this node's relay.
    pub(super) carried: u32,
    /// When it was last sent a notice.
    pub(super) notified: Option<Millis>,
    pub(super) agent: String,
    pub(super) speaks: bool,
    /// Whether it is a relay.
    pub(super) relays: bool,
    pub(super) round_trip: Option<Duration>,
    /// What its clock said, and when. That does not depend on this computer's clock being right.
    pub(super) clock: Option<(Millis, Instant)>,
    pub(super) since: Millis,
    faults: u32,
    overflows: u32,
}

/// Rate limit state, which persists across disconnects.
#[derive(Debug)]
struct RateLimits {
    frames: Left<PeerId>,
    notices: Left<PeerId>,
    part: Left<Part>,
    all: Left<()>,
    mail: Left<PeerId>,
}

impl Default for RateLimits {
    fn default() -> Self {
        Self {
            frames: Left::new(FRAMES),
            notices: Left::new(NOTICES),
            part: Left::new(PREFIX_NOTICES),
            all: Left::new(ALL_NOTICES),
            mail: Left::new(MAIL),
        }
    }
}

/// Connected and banned peers.
#[derive(Debug, Default)]
pub(super) struct Peers {
    connected: BTreeMap<PeerId, Peer>,
    silenced: HashMap<PeerId, Millis>,
    /// The clock of the peer that disconnected last, and when it did.
    last_time: Option<(Millis, Instant)>,
    may: RateLimits,
}

impl Peers {
    pub(super) fn connected(&mut self, peer: PeerId, endpoint: &ConnectedPoint, now: Millis) {
        let address = endpoint.get_remote_address();
        if let Some(known) = self.connected.get_mut(&peer) {
            // After a change of IP address, a peer can be back before its old connection times out.
            let has_moved = known.punched
                && dial_filter::ip(address).is_some_and(|ip| {
                    !ip.is_loopback() && dial_filter::ip(&known.address) != Some(ip)
                });
            if (known.relayed || has_moved) && !endpoint.is_relayed() {
                known.relayed = false;
                known.address = address.clone();
                known.lasting = endpoint.is_dialer();
                known.punched = true;
            }
            return;
        }
        let new = Peer {
            address: address.clone(),
            lasting: endpoint.is_dialer(),
            relayed: endpoint.is_relayed(),
            punched: false,
            ipfs_server: false,
            silent: false,
            carried: 0,
            notified: Default::default(),
            agent: String::new(),
            speaks: false,
            relays: false,
            round_trip: None,
            clock: None,
            since: now,
            faults: 0,
            overflows: 0,
        };
        self.connected.insert(peer, new);
    }

    pub(super) fn gone(&mut self, peer: &PeerId) {
        if let Some((said, at)) = self.connected.remove(peer).and_then(|peer| peer.clock) {
            self.last_time = Some((advanced(said, at), Instant::now()));
        }
    }

    pub(super) fn get(&self, peer: &PeerId) -> Option<&Peer> {
        self.connected.get(peer)
    }

    pub(super) fn get_mut(&mut self, peer: &PeerId) -> Option<&mut Peer> {
        self.connected.get_mut(peer)
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (&PeerId, &Peer)> {
        self.connected.iter()
    }

    pub(super) fn len(&self) -> usize {
        self.connected.len()
    }

    /// Whether a peer is connected and speaks the OurSpace protocol.
    pub(super) fn speaks(&self, peer: &PeerId) -> bool {
        self.connected.get(peer).is_some_and(|peer| peer.speaks)
    }

    /// How many peers speak it; the others are IPFS nodes.
    pub(super) fn speaking(&self) -> usize {
        self.connected.values().filter(|peer| peer.speaks).count()
    }

    /// Adjusts a peer's count of relay reservations and circuits.
    pub(super) fn carry(&mut self, peer: &PeerId, more: i32) {
        if let Some(known) = self.connected.get_mut(peer) {
            known.carried = known.carried.saturating_add_signed(more);
        }
    }

    /// Whether a peer is banned.
    pub(super) fn is_silenced(&self, peer: &PeerId, now: Millis) -> bool {
        self.silenced.get(peer).is_some_and(|until| *until > now)
    }

    /// Counts a protocol violation and returns whether the peer has reached the limit.
    pub(super) fn fault(&mut self, peer: &PeerId, now: Millis) -> bool {
        let Some(known) = self.connected.get_mut(peer) else {
            return false;
        };
        known.faults += 1;
        if known.faults < MAX_VIOLATIONS {
            return false;
        }
        if self.silenced.len() >= MAX_BANNED {
            self.silenced.retain(|_, until| *until > now);
        }
        if self.silenced.len() < MAX_BANNED {
            self.silenced.insert(*peer, now + BAN_DURATION);
        }
        true
    }

    /// Whether a peer may send one more frame now.
    pub(super) fn may_speak(&mut self, peer: &PeerId, now: Millis) -> bool {
        self.connected.contains_key(peer) && self.may.frames.take(*peer, now)
    }

    /// Counts a rate limit overrun and returns whether it amounts to a protocol violation.
    pub(super) fn overflows(&mut self, peer: &PeerId) -> bool {
        self.connected.get_mut(peer).is_some_and(|known| {
            known.overflows += 1;
            known.overflows % OVERFLOWS == 0
        })
    }

    /// Whether a peer may send another notice now, given its delta size in bytes.
    pub(super) fn may_notify(
        &mut self,
        peer: &PeerId,
        bytes: usize,
        kept: bool,
        now: Millis,
    ) -> bool {
        let Some(known) = self.connected.get(peer) else {
            return false;
        };
        let part = Part::of(&known.address);
        let count = bytes.div_ceil(NOTICE_BYTES).max(1) as u64;
        // Short-circuit, so that a notice over one limit is not charged to the broader ones.
        self.may.notices.take_some(*peer, count, now)
            && part.is_none_or(|part| self.may.part.take_some(part, count, now))
            && (!kept || self.may.all.take_some((), count, now))
    }

    /// Whether a peer may compare `count` more mailboxes now.
    pub(super) fn may_compare(&mut self, peer: &PeerId, count: usize, now: Millis) -> bool {
        let count = count.max(1) as u64;
        self.connected.contains_key(peer) && self.may.mail.take_some(*peer, count, now)
    }

    /// How far most clocks are ahead of `now`, once three peers have told.
    pub(super) fn clock(&self, now: Millis) -> Option<i64> {
        let all = self.clocks();
        (all.len() >= 3).then(|| middle(all) - now.cast_signed())
    }

    /// The median of the peers' clocks, even if there is only one. Without any, the clock of a peer
    /// that has just disconnected.
    pub(super) fn time(&self) -> Option<Millis> {
        let all = self.clocks();
        if !all.is_empty() {
            return Some(middle(all).unsigned_abs());
        }
        let (said, at) = self.last_time?;
        (at.elapsed() < CLOCK_GRACE).then(|| advanced(said, at))
    }

    fn clocks(&self) -> Vec<i64> {
        let clocks = self.connected.values().filter_map(|peer| {
            let (said, at) = peer.clock?;
            Some((Part::of(&peer.address), advanced(said, at).cast_signed()))
        });
        // Peers in one IP prefix may have a single operator, so each prefix gets one vote.
        let mut all = Vec::new();
        let mut parts: BTreeMap<Part, Vec<i64>> = BTreeMap::new();
        for (part, ahead) in clocks {
            match part {
                Some(part) => parts.entry(part).or_default().push(ahead),
                None => all.push(ahead),
            }
        }
        all.extend(parts.into_values().map(middle));
        all
    }
}

/// What a clock that showed `said` at `at` shows now.
fn advanced(said: Millis, at: Instant) -> Millis {
    said + at.elapsed().as_millis() as Millis
}

fn middle(mut all: Vec<i64>) -> i64 {
    all.sort_unstable();
    all.get(all.len() / 2).copied().unwrap_or(0)
}

impl Peer {
    /// Handles listen addresses reported over a direct connection from `ip`. If the current address
    /// is not among them, one with that IP becomes the redial address.
    pub(super) fn listens(&mut self, ip: IpAddr, addresses: &[Multiaddr]) {
        let bare = |address: &Multiaddr| -> Multiaddr {
            let parts = address.iter();
            parts
                .filter(|part| !matches!(part, Protocol::P2p(_)))
                .collect()
        };
        let relayed = |address: &Multiaddr| address.iter().any(|part| part == Protocol::P2pCircuit);
        let direct = addresses
            .iter()
            .take(MAX_ADDRESSES)
            .filter(|one| !relayed(one));
        let mut there = direct
            .filter(|one| dial_filter::ip(one) == Some(ip))
            .map(bare);
        let thought = bare(&self.address);
        if there.clone().any(|one| one == thought) {
            self.lasting = true;
        } else if let Some(address) = there.next() {
            self.address = address;
            self.lasting = true;
        }
    }
}

#[cfg(test)]
mod tests {
    use libp2p::core::{Endpoint, transport::PortUse};

    use super::*;

    fn dialer(address: &str) -> ConnectedPoint {
        ConnectedPoint::Dialer {
            address: address.parse().unwrap(),
            role_override: Endpoint::Dialer,
            port_use: PortUse::Reuse,
        }
    }

    #[test]
    fn the_last_peers_time_outlasts_a_reconnect_but_not_a_long_absence() {
        let mut peers = Peers::default();
        let peer = PeerId::random();
        let hour = |peers: &Peers| peers.time().map(|time| time / 3_600_000);
        peers.connected(peer, &dialer("/ip4/11.5.0.1/tcp/1"), 0);
        peers.get_mut(&peer).unwrap().clock = Some((5 * 3_600_000, Instant::now()));
        peers.gone(&peer);
        assert_eq!(hour(&peers), Some(5));
        peers.connected(peer, &dialer("/ip4/11.5.0.1/tcp/1"), 0);
        assert_eq!(hour(&peers), Some(5));
        peers.get_mut(&peer).unwrap().clock = Some((9 * 3_600_000, Instant::now()));
        assert_eq!(hour(&peers), Some(9));
        peers.gone(&peer);
        peers.last_time.as_mut().unwrap().1 -= CLOCK_GRACE;
        assert_eq!(hour(&peers), None);
    }

    #[test]
    fn a_new_ip_address_replaces_one_whose_connection_is_still_open() {
        let mut peers = Peers::default();
        let peer = PeerId::random();
        let relay = "/ip4/11.1.0.1/tcp/1/p2p-circuit";
        let old = "/ip4/11.5.0.1/tcp/1";
        let new = "/ip4/11.5.0.2/tcp/1";
        for (dialed, expected) in [(relay, relay), (old, old), (relay, old), (new, new)] {
            peers.connected(peer, &dialer(dialed), 0);
            assert_eq!(peers.get(&peer).unwrap().address.to_string(), expected);
        }
    }
}
