//! Connection limit: chooses which connections to keep when over budget (decisions 0036 and 0039).
//!
//! In a large network the node is always over budget: each lookup leaves its connections open.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
};

use libp2p::PeerId;
use ourspace_protocol::{
    account::Account,
    machine::leases::{self, Claim},
    time::Millis,
};

use super::{Task, peers::Peer};
use crate::behaviour::{MAX_PER_PEER, spare};

/// Grace period before a new connection can be pruned.
const GRACE: Millis = 20_000;
/// Grace period for peers that do not support the peer protocol.
const FOREIGN_GRACE: Millis = 5_000;
/// Grace period when headroom is low: enough for one request.
const SHORT_GRACE: Millis = 2_000;
/// Pruning interval when headroom is low.
const PRUNE_INTERVAL: Millis = 1_000;

/// A predicate for one kind of peer activity.
type Kind<'a> = &'a dyn Fn(&PeerId, &Peer) -> bool;

/// The connections that do not count towards the budget.
#[derive(Debug, Default)]
pub(super) struct Leases {
    /// The connection limit, excluding leases.
    pub(super) budget: usize,
    pub(super) peers: BTreeSet<PeerId>,
    /// The peer that delivered each followed account's latest announcement.
    pub(super) sources: BTreeMap<Account, PeerId>,
    /// Connection count above which half the headroom for new peers is used.
    crowd: u32,
    /// When the leases were last chosen.
    chosen: Millis,
}

impl Leases {
    pub(super) fn beside(budget: usize) -> Self {
        Self {
            budget,
            ..Self::default()
        }
    }
}

impl Task {
    /// Time of the next pruning, if it cannot wait for the maintenance tick.
    pub(super) fn crowded(&self) -> Option<Millis> {
        (self.beyond_crowd() > 0).then_some(self.leases.chosen + PRUNE_INTERVAL)
    }

    /// The excess over `crowd`. Counts connections rather than peers, as the limits do.
    fn beyond_crowd(&self) -> u32 {
        let all = self
            .swarm
            .network_info()
            .connection_counters()
            .num_established();
        all.saturating_sub(self.leases.crowd)
    }

    /// Reselects the leases, adjusts the limit to fit them, and prunes excess connections.
    pub(super) fn keep_connections(&mut self, now: Millis) {
        let followed = &self.gossip.heads;
        self.leases
            .sources
            .retain(|account, _| followed.contains_key(account));
        let members: Vec<_> = followed.keys().map(|one| self.claims(*one)).collect();
        let worth = leases::worth(&members);
        self.leases.peers = leases::choose(members, self.leases.budget);
        let spared = &self.leases.peers | &self.in_use(&worth, now);
        let capacity = self.leases.budget + spared.len();
        let kept = u32::try_from(capacity).unwrap_or(u32::MAX);
        self.swarm.behaviour_mut().set_limit(kept);
        self.leases.crowd = kept.saturating_add(spare(kept) / 2);
        self.leases.chosen = now;
        let surplus = self.peers.len().saturating_sub(capacity);
        let surplus = surplus.max(self.beyond_crowd().div_ceil(MAX_PER_PEER) as usize);
        for peer in self.dispensable(&spared, &worth, now).take(surplus) {
            self.count("connections_surplus", 1);
            self.swarm.behaviour_mut().peer_protocol.hang_up(peer);
        }
    }

    /// Peers with work in progress. Any peer can cause that, so each kind is capped at a third of
    /// the limit, preferring the highest-ranked and then the oldest.
    fn in_use(&self, worth: &BTreeMap<PeerId, u64>, now: Millis) -> BTreeSet<PeerId> {
        let bitswap = &self.swarm.behaviour().bitswap;
        let leases = &self.leases;
        let kinds: [Kind<'_>; 5] = [
            &|id, _| bitswap.needs(id),
            &|id, _| bitswap.serves(id),
            &|_, peer| peer.carried > 0,
            &|_, peer| peer.notified.is_some_and(|at| now < at + GRACE),
            // Peers with follows in common need a few seconds to sync.
            &|id, peer| worth.contains_key(id) && now < peer.since + GRACE,
        ];
        let others = self
            .peers
            .iter()
            .filter(|(id, _)| !leases.peers.contains(id));
        let mut others: Vec<_> = others.collect();
        others.sort_by_cached_key(|(id, peer)| (Reverse(worth.get(id)), peer.since));
        let mut used = &self.relays_in_use() | &self.hosts.mirrors;
        for kind in kinds {
            let all = others.iter().filter(|(id, peer)| kind(id, peer));
            used.extend(all.take(leases.budget.div_ceil(3)).map(|(id, _)| **id));
        }
        used
    }

    fn claims(&self, account: Account) -> Vec<(Claim, PeerId)> {
        let source = self.leases.sources.get(&account);
        let claim = |peer| match source == Some(&peer) {
            true => Some((Claim::Source, peer)),
            false => Some((Claim::Since(self.peers.get(&peer)?.since), peer)),
        };
        self.gossip
            .members(account)
            .into_iter()
            .filter_map(claim)
            .collect()
    }

    /// Peers that may be disconnected, lowest-ranked first.
    fn dispensable(
        &self,
        spared: &BTreeSet<PeerId>,
        worth: &BTreeMap<PeerId, u64>,
        now: Millis,
    ) -> impl Iterator<Item = PeerId> + use<> {
        let crowded = self.crowded().is_some();
        let branches = self.gossip.branches();
        let mut all = Vec::new();
        let mut friends = Vec::new();
        for (id, peer) in self.peers.iter().filter(|(id, _)| !spared.contains(id)) {
            let age = now.saturating_sub(peer.since);
            let early = age < if peer.speaks { GRACE } else { FOREIGN_GRACE };
            if early && !(crowded && age >= SHORT_GRACE) {
                continue;
            }
            match worth.get(id) {
                Some(worth) => {
                    friends.push((*worth, branches.contains(id), Reverse(peer.since), *id))
                }
                None => all.push((early, peer.speaks, peer.since, *id)),
            }
        }
        // Peers with follows in common are evicted only for others like them, or a flood of new
        // peers in their grace period would partition the swarm. On a tie, evict the newest that is
        // in no broadcast tree, to keep the trees stable.
        friends.sort_unstable();
        let too_many = friends.len().saturating_sub(self.leases.budget);
        friends.truncate(too_many);
        all.sort_unstable();
        let friends = friends.into_iter().map(|(.., peer)| peer);
        friends.chain(all.into_iter().map(|(.., peer)| peer))
    }
}
