//! Which connections stay where there are too many.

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

use super::Task;

/// New connections are left alone for so long.
const GRACE: Millis = 20_000;
/// Those that do not speak our protocol, for so long where there are too many.
const MUTE: Millis = 5_000;

/// The connections that do not count towards the budget.
#[derive(Debug, Default)]
pub(super) struct Leases {
    /// Connections that are kept beside them.
    pub(super) budget: usize,
    pub(super) peers: BTreeSet<PeerId>,
    /// Who brought the last news of each account that is followed.
    pub(super) sources: BTreeMap<Account, PeerId>,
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
    /// Chooses the leases anew and makes room for them; ends what is too much beside them.
    pub(super) fn keep_connections(&mut self, now: Millis) {
        let followed = &self.talk.heads;
        self.desk
            .leases
            .sources
            .retain(|account, _| followed.contains_key(account));
        let members: Vec<_> = followed.keys().map(|one| self.claims(*one)).collect();
        let worth = leases::worth(&members);
        self.desk.leases.peers = leases::choose(members, self.desk.leases.budget);
        let room = self.desk.leases.budget + self.desk.leases.peers.len();
        let behaviour = self.swarm.behaviour_mut();
        behaviour.make_room(u32::try_from(room).unwrap_or(u32::MAX));
        self.end_surplus(self.peers.len().saturating_sub(room), &worth, now);
    }

    fn claims(&self, account: Account) -> Vec<(Claim, PeerId)> {
        let source = self.desk.leases.sources.get(&account);
        let claim = |peer| match source == Some(&peer) {
            true => Some((Claim::Source, peer)),
            false => Some((Claim::Since(self.peers.get(&peer)?.since), peer)),
        };
        self.talk
            .members(account)
            .into_iter()
            .filter_map(claim)
            .collect()
    }

    /// Ends so many connections, those that are worth least.
    fn end_surplus(&mut self, surplus: usize, worth: &BTreeMap<PeerId, u64>, now: Millis) {
        let leased = &self.desk.leases.peers;
        let (old, mute) = (now.saturating_sub(GRACE), now.saturating_sub(MUTE));
        let (mut all, mut friends) = (Vec::new(), Vec::new());
        for (id, peer) in self.peers.iter().filter(|(id, _)| !leased.contains(id)) {
            let worth = worth.get(id).copied().unwrap_or(0);
            let one = (worth, peer.speaks, peer.since, *id);
            if worth > 0 && peer.since <= old {
                friends.push(one);
            } else if peer.since <= old || !peer.speaks && peer.since <= mute {
                all.push(one);
            }
        }
        // Whoever follows whom this node follows goes only to make room for others who do: else
        // a flood of newcomers, who have their time of grace, would part them.
        // Of equals the newest goes, so that the ways of news stay as they are.
        friends.sort_unstable_by_key(|(worth, _, since, _)| (*worth, Reverse(*since)));
        let too_many = friends.len().saturating_sub(self.desk.leases.budget);
        friends.truncate(too_many);
        all.sort_unstable();
        for (.., peer) in friends.into_iter().chain(all).take(surplus) {
            self.count("connections_surplus", 1);
            self.swarm.behaviour_mut().lines.hang_up(peer);
        }
    }
}
