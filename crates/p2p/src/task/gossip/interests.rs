//! Joins and leaves topics, and tells the peers.

use std::collections::{BTreeMap, BTreeSet};

use libp2p::PeerId;
use ourspace_protocol::{
    account::Account,
    heads::Heads,
    limits,
    machine::push::{Input, Known},
    message::{Message, Topic},
    time::Millis,
};

use super::{Action, Gossip, send};
use crate::handle::Event;

/// Maximum watched accounts that are not followed; at the limit, they are evicted.
const WATCHED: usize = 16 * 1024;
/// Topics that are joined within this time of the last announcement share the next one.
const BATCH_INTERVAL: Millis = 200;

/// With more peers and more quiet topics than this, a change to one is not sent to every peer. In a group,
/// each member would send it to each other.
const MANY: usize = 6;
/// With more quiet topics than this, as on a large mirror, each peer is told only those that concern it.
/// The whole list would cost hundreds of kilobytes for each connection, and peers keep only its start.
const TOO_MANY: usize = 4_096;

/// With more topics and peers than this, a peer that was dialed for the DHT is told only the topics that both have.
/// The whole list would cost more than the dial.
const MANY_TOPICS: usize = 64;
const MANY_PEERS: usize = 32;

/// The changes of topics that peers have not been told of.
#[derive(Debug, Default)]
pub(super) struct Unannounced {
    accounts: BTreeSet<Account>,
    last: Millis,
    /// The topics that are announced only to their subscribers, each with the peers that have been told.
    partial: BTreeMap<Topic, BTreeSet<PeerId>>,
    /// For each peer, the topics that were left. It is told when it next sends something.
    left: BTreeMap<PeerId, BTreeSet<Topic>>,
    /// On a mirror, the topics that each user's device has asked for. They outlast its connection.
    requested: BTreeMap<PeerId, BTreeSet<Topic>>,
    /// The peers that are told only of shared topics, and of this node's own.
    casual: BTreeSet<PeerId>,
}

impl Unannounced {
    pub(super) fn wake(&self) -> Option<Millis> {
        (!self.accounts.is_empty()).then_some(self.last + BATCH_INTERVAL)
    }
}

impl Gossip {
    pub(in crate::task) fn join(
        &mut self,
        account: Account,
        heads: Heads,
        now: Millis,
    ) -> Vec<Action> {
        let known = heads.iter().map(|head| Known {
            signer: head.signer(),
            order: head.order(),
        });
        let known = known.collect();
        self.heads.insert(account, heads);
        self.watch(account);
        self.note_author(account);
        let peers = self.push.peers().into_iter();
        let mut out = Vec::from_iter(peers.flat_map(|peer| self.screen(peer, &[account], now)));
        out.extend(self.input(Input::Join { account, known }, now));
        self.unannounced.accounts.insert(account);
        let topic = Topic::of(account);
        for left in self.unannounced.left.values_mut() {
            left.remove(&topic);
        }
        out.extend(self.announce_joins(now));
        out
    }

    pub(super) fn announce_joins(&mut self, now: Millis) -> Vec<Action> {
        let mut out = Vec::new();
        if self.unannounced.accounts.is_empty()
            || self.unannounced.last.abs_diff(now) < BATCH_INTERVAL
        {
            return out;
        }
        self.unannounced.last = now;
        let peers = self.push.peers();
        let mut joined = BTreeMap::<PeerId, Vec<Topic>>::new();
        let mut shared = BTreeMap::<PeerId, Vec<Account>>::new();
        for account in std::mem::take(&mut self.unannounced.accounts) {
            let topic = Topic::of(account);
            let members = self.members(account);
            let is_partial =
                self.is_crowded(account) && !members.is_empty() && !self.is_selective(topic);
            if is_partial {
                self.unannounced
                    .partial
                    .insert(topic, members.iter().copied().collect());
            }
            for peer in if is_partial { &members } else { &peers } {
                if self.concerns(*peer, topic) {
                    joined.entry(*peer).or_default().push(topic);
                }
            }
            for member in members {
                shared.entry(member).or_default().push(account);
            }
        }
        out.extend(
            joined
                .iter()
                .flat_map(|(peer, topics)| subscribe(*peer, topics)),
        );
        out.extend(shared.into_iter().map(|(peer, accounts)| {
            Action::Tell(Event::Met {
                peer: peer.to_string(),
                accounts,
            })
        }));
        out
    }

    fn is_selective(&self, topic: Topic) -> bool {
        self.unlisted.len() > TOO_MANY
            && self
                .watched
                .get(&topic)
                .is_some_and(|account| self.unlisted.contains(account))
    }

    /// Marks a peer that was dialed for the DHT, before it is greeted.
    pub(in crate::task) fn tell_only_shared(&mut self, peer: PeerId) {
        if self.heads.len() > MANY_TOPICS && self.push.peers().len() > MANY_PEERS {
            self.unannounced.casual.insert(peer);
        }
    }

    fn is_withheld(&self, peer: PeerId, topic: Topic) -> bool {
        let is_followed =
            |account: &Account| self.heads.contains_key(account) && self.own() != Some(*account);
        self.is_selective(topic)
            || self.unannounced.casual.contains(&peer)
                && self.watched.get(&topic).is_some_and(is_followed)
    }

    pub(super) fn concerns(&self, peer: PeerId, topic: Topic) -> bool {
        let requested = self.unannounced.requested.get(&peer);
        self.is_topic_visible(peer, topic)
            && (!self.is_withheld(peer, topic)
                || self.push.subscribers(topic).contains(&peer)
                || requested.is_some_and(|all| all.contains(&topic)))
    }

    /// On a mirror: whether a user's device has asked it to keep a feed.
    pub(super) fn has_requested(&self, peer: PeerId, account: Account) -> bool {
        let requested = self.unannounced.requested.get(&peer);
        requested.is_some_and(|all| all.contains(&Topic::of(account)))
    }

    pub(super) fn on_interests(
        &mut self,
        peer: PeerId,
        mut joined: Vec<Topic>,
        left: Vec<Topic>,
        now: Millis,
    ) -> Vec<Action> {
        let met = self.met(peer, &joined);
        self.withhold(peer, &mut joined, &left);
        let mut out = self.greet_follower(peer, &joined);
        out.extend(self.reciprocate(peer, &joined));
        out.extend(self.offer_revoked(peer, &joined));
        out.extend(self.input(Input::Interests { peer, joined, left }, now));
        out.extend(met);
        out
    }

    /// Tells a user's device of these accounts, now or once they are joined, although it may not subscribe to them.
    pub(in crate::task) fn offer(
        &mut self,
        peer: PeerId,
        accounts: &[Account],
        now: Millis,
    ) -> Vec<Action> {
        if self.unannounced.requested.len() > TOO_MANY {
            let connected = self.push.peers();
            self.unannounced
                .requested
                .retain(|device, _| connected.contains(device));
        }
        let requested = self.unannounced.requested.entry(peer).or_default();
        if requested.len() > TOO_MANY {
            requested.clear();
        }
        let mut new = Vec::from_iter(
            accounts
                .iter()
                .map(|account| Topic::of(*account))
                .filter(|topic| requested.insert(*topic)),
        );
        if new.is_empty() || !self.push.peers().contains(&peer) {
            return Vec::new();
        }
        new.retain(|topic| {
            self.is_topic_visible(peer, *topic)
                && (self.is_withheld(peer, *topic) || self.unannounced.partial.contains_key(topic))
        });
        let mut out = self.review(peer, accounts, now);
        out.extend(subscribe(peer, &new));
        out
    }

    fn is_crowded(&self, account: Account) -> bool {
        self.unlisted.contains(&account)
            && self.unlisted.len() > MANY
            && self.push.peers().len() > MANY
    }

    /// Tells a new subscriber of the topics that only subscribers are told of.
    pub(super) fn reciprocate(&mut self, peer: PeerId, joined: &[Topic]) -> Vec<Action> {
        let mut topics = joined.to_vec();
        topics.retain(|topic| {
            self.unannounced
                .partial
                .get_mut(topic)
                .is_some_and(|told| told.insert(peer))
                || !self.concerns(peer, *topic)
        });
        subscribe(peer, &topics).collect()
    }

    /// Forgets a disconnected peer, and queues the topics that only it was told of for announcing to all peers.
    pub(super) fn announce_orphans(&mut self, gone: PeerId) {
        self.unannounced.left.remove(&gone);
        self.unannounced.casual.remove(&gone);
        let orphans = self
            .unannounced
            .partial
            .extract_if(.., |_, told| told.remove(&gone) && told.is_empty());
        self.unannounced
            .accounts
            .extend(orphans.filter_map(|(topic, _)| self.watched.get(&topic)));
    }

    pub(super) fn announce_leaves(&mut self, peer: PeerId) -> Vec<Action> {
        let topics = Vec::from_iter(self.unannounced.left.remove(&peer).unwrap_or_default());
        unsubscribe(peer, &topics).collect()
    }

    pub(in crate::task) fn leave(&mut self, account: Account, now: Millis) -> Vec<Action> {
        let topic = Topic::of(account);
        // While other leaves are pending, as when a whole group is left, this one waits too.
        let may_wait = self.is_crowded(account)
            || self.unlisted.contains(&account) && !self.unannounced.left.is_empty();
        let mut told = self.push.peers();
        told.retain(|peer| self.is_visible(*peer, account));
        self.heads.remove(&account);
        self.unannounced.accounts.remove(&account);
        self.unannounced.partial.remove(&topic);
        self.older.remove(&account);
        self.acks.stored.remove(&account);
        self.unlisted.remove(&account);
        self.watched.remove(&topic);
        let mut out = self.input(Input::Leave(account), now);
        for (peer, was_withheld) in self.access.leave(account) {
            out.push(Action::Scope(peer));
            if was_withheld {
                let (joined, left) = (vec![topic], Vec::new());
                out.extend(self.input(Input::Interests { peer, joined, left }, now));
            }
        }
        for peer in told {
            self.unannounced.left.entry(peer).or_default().insert(topic);
            if !may_wait {
                out.extend(self.announce_leaves(peer));
            }
        }
        out
    }

    /// Reports followers of this account as they connect.
    pub(in crate::task) fn watch(&mut self, account: Account) {
        if self.watched.len() >= self.heads.len() + WATCHED {
            let heads = &self.heads;
            self.watched.retain(|_, one| heads.contains_key(one));
        }
        self.watched.insert(Topic::of(account), account);
    }

    pub(super) fn met(&self, peer: PeerId, topics: &[Topic]) -> Option<Action> {
        let accounts = topics.iter().filter_map(|topic| self.watched.get(topic));
        let accounts: BTreeSet<Account> = accounts.copied().collect();
        let accounts: Vec<Account> = accounts.into_iter().collect();
        let peer = peer.to_string();
        (!accounts.is_empty()).then_some(Action::Tell(Event::Met { peer, accounts }))
    }
}

/// The messages that tell a peer of joined topics.
pub(super) fn subscribe(peer: PeerId, topics: &[Topic]) -> impl Iterator<Item = Action> {
    topics.chunks(limits::TOPICS_AT_ONCE).map(move |some| {
        send(
            peer,
            &Message::Interests {
                joined: some.to_vec(),
                left: Vec::new(),
            },
        )
    })
}

/// The messages that tell a peer of left topics.
pub(super) fn unsubscribe(peer: PeerId, topics: &[Topic]) -> impl Iterator<Item = Action> {
    topics.chunks(limits::TOPICS_AT_ONCE).map(move |some| {
        let (joined, left) = (Vec::new(), some.to_vec());
        send(peer, &Message::Interests { joined, left })
    })
}

#[cfg(test)]
mod tests {
    use ourspace_protocol::machine::rng::Rng;

    use super::*;

    fn told(actions: &[Action]) -> Vec<PeerId> {
        let peer = |action: &Action| match action {
            Action::Send(peer, frame)
                if matches!(Message::from_bytes(frame), Ok(Message::Interests { .. })) =>
            {
                Some(*peer)
            }
            _ => None,
        };
        actions.iter().filter_map(peer).collect()
    }

    /// The number of topics that these actions announce.
    fn count(actions: &[Action]) -> usize {
        actions
            .iter()
            .map(|action| match action {
                Action::Send(_, frame)
                    if let Ok(Message::Interests { joined, .. }) = Message::from_bytes(frame) =>
                {
                    joined.len()
                }
                _ => 0,
            })
            .sum()
    }

    #[test]
    fn a_large_mirror_tells_each_peer_only_its_own_topics() {
        let account = |number: u16| Account(std::array::from_fn(|at| number.to_le_bytes()[at % 2]));
        let mut gossip = Gossip::new(PeerId::random(), Rng::new(1));
        gossip.unlisted.extend((250..20_002).map(account));
        for number in 0..20_000 {
            gossip.join(account(number), Heads::new(), 0);
        }
        gossip.awake(1_000);
        let peer = PeerId::random();
        assert_eq!(count(&gossip.opened(peer, 1_000)), 250);
        assert_eq!(
            count(&gossip.reciprocate(peer, &[1, 300, 30_000].map(account).map(Topic::of))),
            1
        );
        for expected in [1, 0] {
            assert_eq!(
                count(&gossip.offer(peer, &[400, 20_000].map(account), 1_000)),
                expected
            );
        }
        assert_eq!(count(&gossip.join(account(20_000), Heads::new(), 2_000)), 1);
        assert_eq!(count(&gossip.join(account(20_001), Heads::new(), 3_000)), 0);
    }

    #[test]
    fn a_peer_that_was_dialed_for_the_dht_is_told_only_shared_topics() {
        let account = |number: u8| Account([number; 20]);
        let mut gossip = Gossip::new(PeerId::random(), Rng::new(1));
        for number in 0..100 {
            gossip.join(account(number), Heads::new(), 0);
        }
        gossip.set_own(account(0));
        let mut greet = || {
            let peer = PeerId::random();
            gossip.tell_only_shared(peer);
            (peer, count(&gossip.opened(peer, 0)))
        };
        assert!((0..=MANY_PEERS).all(|_| greet().1 == 100));
        let (peer, topics) = greet();
        assert_eq!(topics, 1);
        let theirs = [5, 6, 200].map(account).map(Topic::of);
        assert_eq!(count(&gossip.reciprocate(peer, &theirs)), 2);
    }

    #[test]
    fn a_new_group_member_costs_one_message_however_many_peers_there_are() {
        for size in [10, 100] {
            let mut gossip = Gossip::new(PeerId::random(), Rng::new(1));
            let peers = Vec::from_iter((0..size).map(|_| PeerId::random()));
            let account = Account([0; 20]);
            let topics = [Topic::of(account)];
            gossip
                .unlisted
                .extend((0..size).map(|number| Account([number; 20])));
            for peer in &peers {
                gossip.opened(*peer, 0);
            }
            gossip.input(
                Input::Interests {
                    peer: peers[0],
                    joined: topics.into(),
                    left: Vec::new(),
                },
                0,
            );
            assert_eq!(told(&gossip.join(account, Heads::new(), 1_000)), peers[..1]);
            assert_eq!(told(&gossip.reciprocate(peers[1], &topics)), peers[1..2]);
            assert_eq!(told(&gossip.reciprocate(peers[1], &topics)), []);
            for peer in &peers[..2] {
                gossip.closed(*peer, 2_000);
            }
            assert_eq!(told(&gossip.awake(2_000)).len(), peers.len() - 2);
            assert_eq!(told(&gossip.leave(account, 3_000)), []);
            assert_eq!(told(&gossip.announce_leaves(peers[2])), peers[2..3]);
        }
    }
}
