//! Tells followers through a common peer that an author is back online, so that they need not poll.

use std::collections::BTreeMap;

use libp2p::PeerId;
use ourspace_protocol::{
    account::Account,
    machine::rate::{Bucket, Rate},
    message::{Topic, returned::Returned},
    time::Millis,
};

use super::{Action, Gossip};

/// How long after its first connection a node counts as returning.
const WINDOW: Millis = 120_000;
/// The rate at which a node forwards hints, for all its peers together.
const FORWARDED: Rate = Rate {
    burst: 100,
    second: 1,
};

#[derive(Debug)]
pub(super) struct Returns {
    own: Option<(Account, Topic)>,
    until: Millis,
    /// The topic that each peer says is its own. Only its first hint is forwarded.
    pub(super) heard: BTreeMap<PeerId, Topic>,
    forwarded: Bucket,
}

impl Default for Returns {
    fn default() -> Self {
        Self {
            own: None,
            until: 0,
            heard: BTreeMap::new(),
            forwarded: Bucket::new(FORWARDED),
        }
    }
}

impl Gossip {
    /// Names the user's account, before it is joined.
    pub(in crate::task) fn set_own(&mut self, account: Account) {
        self.returns.own = Some((account, Topic::of(account)));
    }

    /// Tells the peers that have connected already.
    pub(in crate::task) fn announce_own(&mut self, now: Millis) -> Vec<Action> {
        self.push
            .peers()
            .into_iter()
            .filter_map(|peer| self.announce_return(peer, now))
            .collect()
    }

    pub(super) fn announce_return(&mut self, peer: PeerId, now: Millis) -> Option<Action> {
        if self.push.peers() == [peer] {
            self.returns.until = now + WINDOW;
        }
        let hint = Returned {
            topic: self.returns.own?.1,
            is_forwarded: false,
        };
        (now < self.returns.until && self.may_identify_to(peer))
            .then(|| Action::Send(peer, hint.to_bytes().into()))
    }

    /// The user's account.
    pub(in crate::task) fn own(&self) -> Option<Account> {
        Some(self.returns.own?.0)
    }

    /// Tells a new subscriber of the user's topic that this node is the author's, and asks it for versions
    /// that this device lacks.
    pub(super) fn greet_follower(&mut self, peer: PeerId, joined: &[Topic]) -> Vec<Action> {
        let Some((own, topic)) = self.returns.own.filter(|(_, own)| joined.contains(own)) else {
            return Vec::new();
        };
        let hint = Returned {
            topic,
            is_forwarded: false,
        };
        vec![
            Action::Send(peer, hint.to_bytes().into()),
            self.send_request(peer, &[own], None),
        ]
    }

    /// The connected peers that say they are an account's own nodes.
    pub(in crate::task) fn authors(&self, account: Account) -> Vec<PeerId> {
        let topic = Topic::of(account);
        self.returns
            .heard
            .iter()
            .filter(|(peer, own)| **own == topic && self.is_visible(**peer, account))
            .map(|(peer, _)| *peer)
            .collect()
    }

    pub(super) fn on_return(&mut self, from: PeerId, frame: &[u8], now: Millis) -> Vec<Action> {
        let Ok(hint) = Returned::from_bytes(frame) else {
            return vec![Action::Fault(from, "messages_malformed")];
        };
        let account = self
            .watched
            .get(&hint.topic)
            .filter(|one| self.heads.contains_key(one) && self.is_visible(from, **one));
        if hint.is_forwarded {
            return Vec::from_iter(account.copied().map(Action::Returned));
        }
        let is_repeated = self.returns.heard.insert(from, hint.topic).is_some();
        // A follower passes on the author's announcements themselves.
        if is_repeated || account.is_some() {
            return Vec::from_iter(account.and_then(|account| self.ack(from, *account)));
        }
        // A restricted feed must look like one that this node does not have.
        let mut followers = self.push.subscribers(hint.topic);
        followers.extend(self.outsiders(hint.topic));
        followers.retain(|peer| *peer != from);
        if followers.is_empty() || !self.returns.forwarded.take(1, now) {
            return Vec::new();
        }
        let frame = Returned {
            is_forwarded: true,
            ..hint
        }
        .to_bytes();
        followers
            .into_iter()
            .map(|peer| Action::Send(peer, frame[..].into()))
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use ourspace_protocol::{
        heads::Heads,
        machine::{push::Input, rng::Rng},
    };

    use super::*;

    #[test]
    fn a_hint_reaches_the_followers_among_a_peers_peers_once() {
        let account = Account([1; 20]);
        let [mut author, mut peer, mut follower] =
            [1, 2, 3].map(|seed| Gossip::new(PeerId::random(), Rng::new(seed)));
        let [author_id, peer_id, follower_id, other_id] = [(); 4].map(|()| PeerId::random());
        follower.join(account, Heads::new(), 0);
        for id in [author_id, follower_id, other_id] {
            peer.opened(id, 0);
        }
        peer.input(
            Input::Interests {
                peer: follower_id,
                joined: vec![Topic::of(account)],
                left: Vec::new(),
            },
            0,
        );
        author.set_own(account);
        let Some(Action::Send(_, hint)) = author.opened(peer_id, 0).pop() else {
            panic!("no hint")
        };
        let [Action::Send(to, forwarded)] = &peer.on_return(author_id, &hint, 0)[..] else {
            panic!("not forwarded to one peer")
        };
        assert_eq!(*to, follower_id);
        assert!(
            matches!(follower.on_return(peer_id, forwarded, 0)[..], [Action::Returned(one)] if one == account)
        );
        assert!(peer.on_return(author_id, &hint, 0).is_empty());
        assert!(peer.on_return(other_id, forwarded, 0).is_empty());
        assert!(author.announce_return(other_id, WINDOW).is_none());
    }
}
