//! Joining the IPFS DHT: named and remembered peers first, the standard list if none answers.

use std::{
    collections::{BTreeMap, HashMap, VecDeque},
    error::Error,
};

use libp2p::{
    Multiaddr, PeerId, TransportError,
    swarm::{ConnectionId, DialError, dial_opts::DialOpts},
};
use ourspace_protocol::{backoff::Backoff, time::Millis};

use super::super::{Task, retry::Retry};
use crate::{dial_filter, internet::IpfsState};

/// How long named and remembered peers are tried alone, unless all of them fail sooner.
const HEAD_START: Millis = 4_000;
/// First and longest pause between rounds.
const RETRY: Backoff = Backoff::from_millis(10_000, 5 * 60_000);
/// DHT servers that are remembered, and how many of them one round dials.
const MAX_SAVED: usize = 32;
const DIALS_PER_ROUND: usize = 12;
/// Characters of an error that are kept.
const ERROR_CHARS: usize = 200;

/// The state of joining.
#[derive(Debug, Default)]
pub(in crate::task) struct Bootstrap {
    named: Vec<Multiaddr>,
    fallback: Vec<Multiaddr>,
    /// DHT servers that answered, the latest first.
    remembered: VecDeque<Multiaddr>,
    pub(super) joined: bool,
    /// Whether a round has ended without success since the node was last joined.
    failed: bool,
    round: Retry,
    /// When the fallback peers are dialled in this round.
    fallback_at: Option<Millis>,
    /// Dials that have not led to an identified peer yet.
    dials: HashMap<ConnectionId, Multiaddr>,
    errors: BTreeMap<Multiaddr, String>,
}

impl Bootstrap {
    pub(in crate::task) fn new(
        named: Vec<Multiaddr>,
        remembered: Vec<Multiaddr>,
        fallback: Vec<Multiaddr>,
    ) -> Self {
        Self {
            named,
            fallback,
            remembered: remembered.into_iter().take(MAX_SAVED).collect(),
            ..Self::default()
        }
    }

    pub(super) fn has_named_peers(&self) -> bool {
        !self.named.is_empty()
    }

    fn has_peers(&self) -> bool {
        self.has_named_peers() || !self.remembered.is_empty() || !self.fallback.is_empty()
    }

    pub(super) fn state(&self) -> IpfsState {
        match (self.joined, self.has_peers(), self.failed) {
            (true, ..) => IpfsState::Joined,
            (_, false, _) => IpfsState::NoPeers,
            (.., true) => IpfsState::Failed,
            _ => IpfsState::Joining,
        }
    }

    /// Why named and fallback peers failed, and how many remembered ones did.
    pub(super) fn errors(&self) -> Vec<String> {
        let listed = |address| self.named.contains(address) || self.fallback.contains(address);
        let (listed, others): (Vec<_>, Vec<_>) =
            self.errors.iter().partition(|(address, _)| listed(address));
        let listed = listed.into_iter().map(|(address, why)| {
            let host = crate::address::without_peer(address);
            format!("{host}: {why}")
        });
        let mut errors: Vec<String> = listed.collect();
        errors.dedup();
        if !others.is_empty() {
            errors.push(format!("saved peers: {} did not respond", others.len()));
        }
        errors
    }

    pub(super) fn remembered(&self) -> Vec<String> {
        self.remembered.iter().map(Multiaddr::to_string).collect()
    }

    pub(super) fn wake(&self) -> Option<Millis> {
        let next = self.fallback_at.unwrap_or(self.round.at);
        (!self.joined && self.has_peers()).then_some(next)
    }

    /// The addresses to dial now.
    fn due(&mut self, now: Millis) -> Vec<Multiaddr> {
        if self.wake().is_none_or(|at| at > now) {
            return Vec::new();
        }
        if self.fallback_at.take().is_some() {
            return self.fallback.clone();
        }
        self.failed |= !self.errors.is_empty();
        self.round.delay(now, RETRY);
        let dialled = DIALS_PER_ROUND.min(self.remembered.len());
        let remembered = self.remembered.iter().take(dialled);
        let first: Vec<Multiaddr> = self.named.iter().chain(remembered).cloned().collect();
        // The next round tries the others.
        self.remembered.rotate_left(dialled);
        if !self.fallback.is_empty() {
            self.fallback_at = Some(if first.is_empty() {
                now
            } else {
                now + HEAD_START
            });
        }
        first
    }

    /// A dial has failed, or its peer is of no use.
    pub(in crate::task) fn dial_failed(&mut self, dial: ConnectionId, why: &str, now: Millis) {
        let Some(address) = self.dials.remove(&dial).filter(|_| !self.joined) else {
            return;
        };
        let why = why.chars().filter(|c| !c.is_control()).take(ERROR_CHARS);
        self.errors.insert(address, why.collect());
        if self.dials.is_empty() {
            match &mut self.fallback_at {
                Some(at) => *at = now,
                None => self.failed = true,
            }
        }
    }

    /// A DHT server has identified itself on a connection; `address` is one to remember it by.
    pub(super) fn answered(&mut self, dial: ConnectionId, peer: PeerId, at: Option<Multiaddr>) {
        self.dials.remove(&dial);
        self.join();
        // Remembering the standard hosts would contact them even when the user has ruled them out.
        let is_peer = |address: &Multiaddr| dial_filter::peer(address) == Some(peer);
        if let Some(address) = at.filter(|_| !self.fallback.iter().any(is_peer)) {
            self.remembered.retain(|known| !is_peer(known));
            self.remembered.push_front(address);
            self.remembered.truncate(MAX_SAVED);
        }
    }

    fn join(&mut self) {
        (self.joined, self.failed, self.fallback_at) = (true, false, None);
        self.errors.clear();
    }

    /// A query has ended, with or without an answer from any peer.
    pub(super) fn query_ended(&mut self, answered: bool) {
        if answered {
            self.join();
            self.round = Retry::default();
        } else if self.has_peers() {
            self.joined = false;
        }
    }

    /// The machine has a new address, so a round is worth trying at once.
    pub(in crate::task) fn network_changed(&mut self) {
        if self.failed {
            self.round = Retry::default();
        }
    }
}

impl Task {
    /// Dials the bootstrap peers that are due.
    pub(super) fn bootstrap_ipfs(&mut self, now: Millis) {
        let due = self.ipfs.bootstrap.due(now);
        let mut refused = Vec::new();
        for address in due {
            if self.ipfs.bootstrap.named.contains(&address) {
                self.reach.neighbours.trust(&address);
            }
            let dial = DialOpts::from(address.clone());
            let id = dial.connection_id();
            self.ipfs.bootstrap.dials.insert(id, address);
            refused.extend(self.swarm.dial(dial).err().map(|error| (id, error)));
        }
        for (id, error) in refused {
            self.ipfs.bootstrap.dial_failed(id, &cause(&error), now);
        }
    }
}

/// Why a dial failed, in a few words.
pub(in crate::task) fn cause(error: &DialError) -> String {
    match error {
        DialError::WrongPeerId { .. } => "a different peer responded at this address".to_owned(),
        DialError::Transport(errors) => match errors.first() {
            Some((_, TransportError::Other(error))) => root_cause(error),
            _ => "this node does not dial this kind of address".to_owned(),
        },
        other => root_cause(other),
    }
}

/// The innermost message; the layers around it add nothing that a user can act on.
pub(in crate::task) fn root_cause(mut error: &dyn Error) -> String {
    while let Some(source) = error.source() {
        error = source;
    }
    let text: String = error.to_string().chars().take(ERROR_CHARS).collect();
    let lower = text.to_lowercase();
    let timed_out = lower.contains("timeout") || lower.contains("timed out");
    match timed_out && !text.starts_with("DNS") {
        true => "no response".to_owned(),
        false => text,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn peer(host: u8) -> (PeerId, Multiaddr) {
        let id = PeerId::random();
        let address = format!("/ip4/11.0.0.{host}/tcp/4001/p2p/{id}");
        (id, address.parse().unwrap())
    }

    #[test]
    fn the_standard_list_is_used_only_when_no_remembered_peer_answers() {
        let known = peer(1);
        let standard = peer(2);
        let new = || Bootstrap::new(Vec::new(), vec![known.1.clone()], vec![standard.1.clone()]);
        let dial = ConnectionId::new_unchecked(1);
        let mut answers = new();
        assert_eq!(answers.due(0), std::slice::from_ref(&known.1));
        answers.answered(dial, known.0, Some(known.1.clone()));
        assert_eq!(answers.due(HEAD_START), []);
        let mut silent = new();
        silent.due(0);
        assert_eq!(silent.due(HEAD_START - 1), []);
        assert_eq!(silent.due(HEAD_START), std::slice::from_ref(&standard.1));
        silent.answered(dial, standard.0, Some(standard.1.clone()));
        assert_eq!(silent.state(), IpfsState::Joined);
        assert_eq!(silent.remembered(), [known.1.to_string()]);
    }

    #[test]
    fn dead_peers_are_retried_with_backoff() {
        let mut bootstrap = Bootstrap::new(vec![peer(1).1], Vec::new(), Vec::new());
        let mut rounds = 0;
        let dial = ConnectionId::new_unchecked(1);
        while let Some(now) = bootstrap.wake().filter(|at| *at < 3_600_000) {
            let due = bootstrap.due(now).remove(0);
            bootstrap.dials.insert(dial, due);
            bootstrap.dial_failed(dial, "no response", now);
            rounds += 1;
        }
        assert!((12..=20).contains(&rounds), "{rounds}");
        assert_eq!(bootstrap.state(), IpfsState::Failed);
        assert_eq!(bootstrap.errors(), ["/ip4/11.0.0.1/tcp/4001: no response"]);
    }
}
