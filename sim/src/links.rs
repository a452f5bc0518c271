//! A model of connections: what they cost, which are pruned, and which are dialed again.

use std::{cmp::Reverse, ops::Range};

use ourspace_protocol::{backoff::Backoff, machine::referrals::wanted_links, time::Millis};

use crate::{
    node::{Follow, Id, Link, Node},
    tally::{DIAL, FAILED_DIAL, SHARED, TOPIC, Why, referral},
    world::{CONNECTIONS, NodeEvent, World},
};

/// The values of production: the leases beyond the connection limit and for each account, and the age below which a
/// connection is not pruned.
const MAX_LEASES: usize = 3 * CONNECTIONS;
const LEASES_PER_ACCOUNT: u8 = 2;
const GRACE: Millis = 20_000;
/// Likewise for dialing a lost peer again.
const REDIAL: Backoff = Backoff::from_millis(2_000, 5 * 60 * 1000);
/// The attempts to reach a peer of the last run, or one that a node with few peers has lost.
pub const REDIALS: u32 = 16;
const LEASE_REDIALS: u32 = 5;
/// A node with more topics tells a peer that it has dialed for the DHT only those that both have.
const MANY_TOPICS: usize = 64;
const TICK: Millis = 10_000;

impl Node {
    /// The connected followers of an author.
    fn swarm(&self, author: u32) -> Vec<Id> {
        let at = self.follow(author).map(|at| at as u16);
        let links = self
            .links
            .iter()
            .filter(|link| at.is_some_and(|at| link.shared.contains(&at)));
        links.map(|link| link.peer).collect()
    }

    /// For each link, whether it is a lease: one of the two oldest for a followed account.
    fn leases(&self) -> Vec<bool> {
        let mut counts = vec![0; self.follows.len()];
        let mut room = MAX_LEASES;
        let is_lease = |link: &Link| {
            let mut is_lease = false;
            for at in &link.shared {
                let count = &mut counts[usize::from(*at)];
                is_lease |= *count < LEASES_PER_ACCOUNT && room > 0;
                *count = count.saturating_add(1);
            }
            room -= usize::from(is_lease);
            is_lease
        };
        self.links.iter().map(is_lease).collect()
    }

    /// The peers to drop: those that share the commonest follows if there are too many such, and then the oldest that
    /// share none.
    fn surplus(&self, limit: usize, now: Millis) -> Vec<Id> {
        let leases = self.leases();
        let others = self
            .links
            .iter()
            .zip(leases)
            .filter(|(_, is_lease)| !is_lease);
        let others = Vec::from_iter(others.map(|(link, _)| link));
        let count = others.len().saturating_sub(limit);
        let old = others.into_iter().filter(|link| link.since + GRACE <= now);
        let (strangers, mut friends): (Vec<_>, Vec<_>) =
            old.partition(|link| link.shared.is_empty());
        let share = |at: &u16| 1_000_000 / self.follows[usize::from(*at)].members;
        let worth = |link: &Link| link.shared.iter().map(share).sum::<u32>();
        friends.sort_by_cached_key(|link| (worth(link), Reverse(link.since)));
        friends.truncate(friends.len().saturating_sub(limit));
        let ranked = friends.into_iter().chain(strangers);
        ranked.take(count).map(|link| link.peer).collect()
    }
}

impl World {
    /// Dials a peer that may share follows. `attempts` has the numbers of those that are left; the first is 0.
    pub fn dial(&mut self, id: Id, peer: Id, mut attempts: Range<u32>) {
        if let Some(number) = attempts.next()
            && peer != id
            && !self.node(id).is_connected(peer)
        {
            let wait = REDIAL.millis(number) * u64::from(number > 0);
            self.after(
                wait + self.dial_time(id, peer),
                id,
                NodeEvent::Dial(peer, attempts),
            );
        }
    }

    /// Handles the end of that dial.
    pub fn dialed(&mut self, id: Id, peer: Id, attempts: Range<u32>) {
        if !self.connect(id, peer, Why::Swarm) {
            self.dial(id, peer, attempts);
        }
    }

    /// Connects `a` to `b` unless it is, and returns whether that is online. Both learn each other's newer records.
    pub fn connect(&mut self, a: Id, b: Id, why: Why) -> bool {
        if !self.node(b).online {
            let cost = self.cost(a, why);
            cost.failed_dials += 1;
            cost.bytes += FAILED_DIAL;
            let position = self.node(b).position;
            let now = self.now();
            self.node_mut(a).run.dht.dial_failed(position, now);
            return false;
        }
        if a == b || self.node(a).is_connected(b) {
            return true;
        }
        let shared = self.shared_follows(a, b);
        for [at_a, at_b] in &shared {
            let [one, other] =
                [(a, at_a), (b, at_b)].map(|(id, at)| self.node(id).follows[*at].newest);
            self.node_mut(a).follows[*at_a].newest = one.max(other);
            self.node_mut(b).follows[*at_b].newest = one.max(other);
        }
        let told = match self.node(a).follows.len() {
            topics if topics > MANY_TOPICS && why != Why::Swarm => shared.len(),
            topics => topics,
        };
        let topics = (told + self.node(b).follows.len()) as u64;
        let cost = self.cost(a, why);
        cost.dials += 1;
        cost.bytes += DIAL + topics * TOPIC + shared.len() as u64 * SHARED;
        for (side, [id, peer]) in [[a, b], [b, a]].into_iter().enumerate() {
            self.add_link(
                id,
                peer,
                shared.iter().map(|pair| pair[side] as u16).collect(),
            );
        }
        for [at_a, at_b] in shared {
            self.seek_referrals(a, at_a);
            self.seek_referrals(b, at_b);
        }
        true
    }

    /// Has a node with too few links in the swarm of a follow ask for more, and dial them.
    fn seek_referrals(&mut self, id: Id, at: usize) {
        let now = self.now();
        let node = &mut self.nodes[id as usize];
        let Follow {
            author, members, ..
        } = node.follows[at];
        let wanted = wanted_links(node.follows.len(), self.rules.connections);
        if !node.online || members as usize > wanted {
            return;
        }
        let own = node.swarm(author);
        for peer in
            node.run
                .referrals
                .entry(author)
                .or_default()
                .review(&own, wanted, &mut self.dice)
        {
            let other = &mut self.nodes[peer as usize];
            let theirs = other.swarm(author);
            let mut referred =
                other
                    .run
                    .referrals
                    .entry(author)
                    .or_default()
                    .respond(id, &theirs, &mut self.dice);
            self.cost(id, Why::Swarm).bytes += referral(referred.len());
            referred.retain(|one| !own.contains(one));
            let swarm = self.node_mut(id).run.referrals.entry(author).or_default();
            referred.truncate(swarm.accept(peer, referred.len(), wanted, now));
            referred
                .into_iter()
                .for_each(|one| self.dial(id, one, 0..1));
        }
    }

    /// The indexes of the follows that two nodes have in common.
    fn shared_follows(&self, a: Id, b: Id) -> Vec<[usize; 2]> {
        if self.node(a).follows.len() > self.node(b).follows.len() {
            let reversed = self.shared_follows(b, a).into_iter();
            return reversed.map(|[at_b, at_a]| [at_a, at_b]).collect();
        }
        let follows = self.node(a).follows.iter().enumerate();
        follows
            .filter_map(|(at, one)| Some([at, self.node(b).follow(one.author)?]))
            .collect()
    }

    fn add_link(&mut self, id: Id, peer: Id, shared: Box<[u16]>) {
        let since = self.now();
        let position = self.node(peer).position;
        let limit = self.rules.connections;
        let node = self.node_mut(id);
        for at in &shared {
            node.follows[usize::from(*at)].members += 1;
        }
        let is_first = |at: &u16| node.follows[usize::from(*at)].members == 1;
        let matters = shared.iter().any(is_first) || node.links.len() >= limit;
        node.links.push(Link {
            peer,
            shared,
            since,
        });
        node.run.dht.add_node(position, true, since);
        if matters {
            self.tick_soon(id);
        }
    }

    /// Ends a connection.
    pub fn disconnect(&mut self, a: Id, b: Id) {
        let now = self.now();
        for [id, peer] in [[a, b], [b, a]] {
            let position = self.node(peer).position;
            let node = self.node_mut(id);
            node.run.dht.disconnected(position, now);
            let mut is_alone = false;
            let lost = node.links.extract_if(.., |link| link.peer == peer);
            for at in Vec::from_iter(lost.flat_map(|link| link.shared).map(usize::from)) {
                let follow = &mut self.node_mut(id).follows[at];
                follow.members -= 1;
                is_alone |= follow.members == 0;
                self.seek_referrals(id, at);
            }
            if is_alone {
                self.tick_soon(id);
            }
        }
    }

    /// Ends the connections of a node that goes offline. Peers that have few others, or a lease on it, dial it again.
    pub fn drop_links(&mut self, id: Id) {
        for peer in Vec::from_iter(self.node(id).links.iter().map(|link| link.peer)) {
            let node = self.node(peer);
            let at = node.links.iter().position(|link| link.peer == id);
            let is_lease =
                at.is_some_and(|at| !node.links[at].shared.is_empty() && node.leases()[at]);
            let attempts = match node.links.len() <= self.rules.connections / 2 {
                true => REDIALS,
                false => LEASE_REDIALS * u32::from(is_lease),
            };
            self.disconnect(id, peer);
            self.dial(peer, id, 1..1 + attempts);
        }
    }

    fn tick_soon(&mut self, id: Id) {
        if !std::mem::replace(&mut self.node_mut(id).run.ticks, true) {
            self.after(TICK, id, NodeEvent::Tick);
        }
    }

    /// Prunes a node's connections, and has it search for the accounts whose last follower it has lost.
    pub fn tick(&mut self, id: Id) {
        let now = self.now();
        if self.node(id).links.len() > self.rules.connections {
            for peer in self.node(id).surplus(self.rules.connections, now) {
                self.disconnect(id, peer);
            }
        }
        self.node_mut(id).run.ticks = false;
        self.with_upkeep(id, |upkeep, members| upkeep.mind(now, members));
    }
}
