//! Asks the followers of an account for more of them, and answers such requests.

use std::collections::BTreeMap;

use libp2p::{Multiaddr, PeerId};
use ourspace_protocol::{
    account::Account,
    link::Address,
    machine::{
        referrals::{Referrals, wanted_links},
        rng::Rng,
    },
    message::{Topic, referral::Referral},
};

use super::Task;
use crate::address::{is_outside, is_quic, is_relayed, peer, without_peer};

/// The swarms of the public follows.
pub(super) struct Swarms {
    all: BTreeMap<Topic, (Account, Referrals<PeerId>)>,
    rng: Rng,
}

impl Swarms {
    pub(super) fn new(rng: Rng) -> Self {
        let all = BTreeMap::new();
        Self { all, rng }
    }

    /// Adds a public follow, or removes a follow.
    pub(super) fn set(&mut self, account: Account, is_public: bool) {
        let topic = Topic::of(account);
        match is_public {
            true => drop(
                self.all
                    .entry(topic)
                    .or_insert((account, Referrals::default())),
            ),
            false => drop(self.all.remove(&topic)),
        }
    }
}

impl Task {
    fn wanted_links(&self) -> usize {
        wanted_links(self.swarms.all.len(), self.leases.budget)
    }

    /// Asks for referrals in those of these swarms that have too few links.
    pub(super) fn review_swarms(&mut self, accounts: &[Account]) {
        let wanted = self.wanted_links();
        for account in accounts {
            let topic = Topic::of(*account);
            // A node that asks is named to others.
            if let Some((_, swarm)) = self.swarms.all.get_mut(&topic)
                && !self.gossip.access.privacy.is_hidden
            {
                for peer in
                    swarm.review(&self.gossip.members(*account), wanted, &mut self.swarms.rng)
                {
                    self.send_referral(peer, topic, Vec::new());
                }
            }
        }
    }

    fn send_referral(&mut self, peer: PeerId, topic: Topic, followers: Vec<Address>) {
        let frame = Referral { topic, followers }.to_bytes();
        self.swarm
            .behaviour_mut()
            .peer_protocol
            .send(peer, frame.into());
    }

    pub(super) fn on_referral(&mut self, from: PeerId, referral: Referral) {
        let Referral {
            topic,
            mut followers,
        } = referral;
        let wanted = self.wanted_links();
        let now = self.now();
        let is_hidden = self.is_hidden();
        let Some((account, swarm)) = self.swarms.all.get_mut(&topic).filter(|_| !is_hidden) else {
            return;
        };
        if followers.is_empty() {
            let mut members = self.gossip.members(*account);
            let store = &self.swarm.behaviour().rows.store;
            members.retain(|peer| *peer == from || !store.concealed.contains(peer));
            let referred = swarm.respond(from, &members, &mut self.swarms.rng);
            let addresses = Vec::from_iter(
                referred
                    .into_iter()
                    .filter_map(|peer| self.address_for(from, peer)),
            );
            if !addresses.is_empty() {
                self.send_referral(from, topic, addresses);
            }
            return;
        }
        let is_new =
            |one: PeerId| !self.swarm.is_connected(&one) && one != *self.swarm.local_peer_id();
        followers.retain(|one| {
            one.as_str()
                .parse()
                .ok()
                .as_ref()
                .and_then(peer)
                .is_some_and(is_new)
        });
        followers.truncate(swarm.accept(from, followers.len(), wanted, now));
        for address in followers {
            self.count("followers_referred", 1);
            self.meet_named(address.as_str());
        }
    }

    /// The cheapest address at which `asker` can dial a connected peer. Private ones stay in private networks.
    fn address_for(&self, asker: PeerId, peer: PeerId) -> Option<Address> {
        let known = self.peers.get(&peer)?;
        let is_local = !is_outside(&self.peers.get(&asker)?.address);
        let mut all: Vec<Multiaddr> = self.swarm.behaviour().reach.addresses.get(peer);
        all.extend(known.lasting.then(|| known.address.clone()));
        all.retain(|one| is_local || is_outside(one));
        all.sort_by_key(|one| (is_relayed(one), is_quic(one)));
        all.iter()
            .find_map(|one| format!("{}/p2p/{peer}", without_peer(one)).parse().ok())
    }
}
