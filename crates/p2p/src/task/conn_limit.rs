//! Connection limit: chooses which connections to keep when over budget (decisions 0036 and 0039).
//!
//! In a large network the node is always over budget: each lookup leaves about 100 connections
//! open.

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
use crate::behaviour::{OF_A_PEER, spare};

/// New connections are left alone for so long.
const GRACE: Millis = 20_000;
/// Those that do not speak our protocol, for so long where there are too many.
const MUTE: Millis = 5_000;
/// Where the room for newcomers runs out, all have time for a question only,
const QUESTION: Millis = 2_000;
/// and it is looked so often who can go.
const CROWDED: Millis = 1_000;

/// Whether a peer is in use in a certain way.
type Kind<'a> = &'a dyn Fn(&PeerId, &Peer) -> bool;

/// The connections that do not count towards the budget.
#[derive(Debug, Default)]
pub(super) struct Leases {
    /// Connections that are kept beside them.
    pub(super) budget: usize,
    pub(super) peers: BTreeSet<PeerId>,
    /// Who brought the last news of each account that is followed.
    pub(super) sources: BTreeMap<Account, PeerId>,
    /// With more connections than this, half of the room for newcomers is taken.
    crowd: u32,
    /// When they were last chosen.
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
    /// When room has to be made, if that cannot wait for the housekeeping.
    pub(super) fn crowded(&self) -> Option<Millis> {
        (self.beyond_crowd() > 0).then_some(self.desk.leases.chosen + CROWDED)
    }

    /// Connections, not peers: these are what the limits count.
    fn beyond_crowd(&self) -> u32 {
        let all = self
            .swarm
            .network_info()
            .connection_counters()
            .num_established();
        all.saturating_sub(self.desk.leases.crowd)
    }

    /// Chooses the leases anew and makes room for them; ends what is too much beside them.
    pub(super) fn keep_connections(&mut self, now: Millis) {
        let followed = &self.gossip.heads;
        self.desk
            .leases
            .sources
            .retain(|account, _| followed.contains_key(account));
        let members: Vec<_> = followed.keys().map(|one| self.claims(*one)).collect();
        let worth = leases::worth(&members);
        self.desk.leases.peers = leases::choose(members, self.desk.leases.budget);
        let spared = &self.desk.leases.peers | &self.in_use(&worth, now);
        let room = self.desk.leases.budget + spared.len();
        let kept = u32::try_from(room).unwrap_or(u32::MAX);
        self.swarm.behaviour_mut().make_room(kept);
        self.desk.leases.crowd = kept.saturating_add(spare(kept) / 2);
        self.desk.leases.chosen = now;
        let surplus = self.peers.len().saturating_sub(room);
        let surplus = surplus.max(self.beyond_crowd().div_ceil(OF_A_PEER) as usize);
        for peer in self.dispensable(&spared, &worth, now).take(surplus) {
            self.count("connections_surplus", 1);
            self.swarm.behaviour_mut().peer_protocol.hang_up(peer);
        }
    }

    /// The peers with whom something is under way. Anybody can bring that about, so of each kind
    /// only a third as many as the budget count: the worthiest, then the oldest.
    fn in_use(&self, worth: &BTreeMap<PeerId, u64>, now: Millis) -> BTreeSet<PeerId> {
        let (bitswap, leases) = (&self.swarm.behaviour().bitswap, &self.desk.leases);
        let kinds: [Kind<'_>; 5] = [
            &|id, _| bitswap.needs(id),
            &|id, _| bitswap.serves(id),
            &|_, peer| peer.way.carried > 0,
            &|_, peer| peer.way.notified.is_some_and(|at| now < at + GRACE),
            // Two who follow the same take some seconds to tell each other what is new.
            &|id, peer| worth.contains_key(id) && now < peer.since + GRACE,
        ];
        let others = self
            .peers
            .iter()
            .filter(|(id, _)| !leases.peers.contains(id));
        let mut others: Vec<_> = others.collect();
        others.sort_by_cached_key(|(id, peer)| (Reverse(worth.get(id)), peer.since));
        let mut used = self.relays_in_use();
        for kind in kinds {
            let all = others.iter().filter(|(id, peer)| kind(id, peer));
            used.extend(all.take(leases.budget.div_ceil(3)).map(|(id, _)| **id));
        }
        used
    }

    fn claims(&self, account: Account) -> Vec<(Claim, PeerId)> {
        let source = self.desk.leases.sources.get(&account);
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

    /// The peers that may go, those first that are worth least.
    fn dispensable(
        &self,
        spared: &BTreeSet<PeerId>,
        worth: &BTreeMap<PeerId, u64>,
        now: Millis,
    ) -> impl Iterator<Item = PeerId> + use<> {
        let (crowded, branches) = (self.crowded().is_some(), self.gossip.branches());
        let (mut all, mut friends) = (Vec::new(), Vec::new());
        for (id, peer) in self.peers.iter().filter(|(id, _)| !spared.contains(id)) {
            let age = now.saturating_sub(peer.since);
            let early = age < if peer.speaks { GRACE } else { MUTE };
            if early && !(crowded && age >= QUESTION) {
                continue;
            }
            match worth.get(id) {
                Some(worth) => {
                    friends.push((*worth, branches.contains(id), Reverse(peer.since), *id))
                }
                None => all.push((early, peer.speaks, peer.since, *id)),
            }
        }
        // Whoever follows whom this node follows goes only to make room for others who do: else
        // a flood of newcomers, who have their time of grace, would part them.
        // Of equals the newest that is in no tree goes, so that the ways of news stay as they are.
        friends.sort_unstable();
        let too_many = friends.len().saturating_sub(self.desk.leases.budget);
        friends.truncate(too_many);
        all.sort_unstable();
        let friends = friends.into_iter().map(|(.., peer)| peer);
        friends.chain(all.into_iter().map(|(.., peer)| peer))
    }
}
