//! What the caller can learn about peers and their topics.

use std::collections::BTreeSet;

use super::Push;
use crate::{account::Account, message::Topic};

impl<P: Copy + Ord> Push<P> {
    /// All subscribed topics, to send to a newly connected peer.
    #[must_use]
    pub fn interests(&self) -> Vec<Topic> {
        self.topics.all()
    }

    /// The connected peers.
    #[must_use]
    pub fn peers(&self) -> Vec<P> {
        self.topics.peers()
    }

    /// The peers with an eager link in any topic. Losing one forces a tree repair.
    #[must_use]
    pub fn branches(&self) -> BTreeSet<P> {
        let topics = self.topics.all().into_iter();
        topics
            .flat_map(|topic| self.topics.eager(topic, None))
            .collect()
    }

    /// Number of topics shared with `peer`.
    #[must_use]
    pub fn overlap(&self, peer: P) -> usize {
        self.topics.overlap(peer)
    }

    /// The connected peers that follow an account, whether this node does or not.
    #[must_use]
    pub fn members(&self, account: Account) -> Vec<P> {
        self.topics.members(Topic::of(account))
    }

    /// The joined accounts that `peer` follows too.
    pub fn shared_accounts(&self, peer: P) -> Vec<Account> {
        self.topics.shared_accounts(peer)
    }

    pub fn subscribers(&self, topic: Topic) -> Vec<P> {
        self.topics.members(topic)
    }
}
