//! What goes into the machine, and what comes out.

use std::sync::Arc;

use crate::{
    account::Account,
    announcement::Announcement,
    message::{Message, Short, Topic},
    time::Millis,
};

/// What happens to a node.
#[derive(Clone, Debug)]
pub enum Input<P> {
    /// It follows an account from now on. `known` are the orders of the account's heads.
    Join {
        /// The account.
        account: Account,
        /// What it has of it.
        known: Vec<Known>,
    },
    /// It does so no longer.
    Leave(Account),
    /// A peer is connected.
    Connected(P),
    /// A peer is not any more.
    Gone(P),
    /// The peer wants to hear of these topics, and no longer of those.
    Interests {
        /// Who.
        peer: P,
        /// New ones.
        joined: Vec<Topic>,
        /// Old ones.
        left: Vec<Topic>,
    },
    /// This node has news of its own.
    Publish(Arc<Announcement>),
    /// A peer sent news; it was checked.
    News {
        /// Who.
        peer: P,
        /// What.
        news: Arc<Announcement>,
    },
    /// News that came by another way (an answer, the DHT): it was checked.
    Learnt(Arc<Announcement>),
    /// A peer has something.
    Have {
        /// Who.
        peer: P,
        /// What.
        entries: Vec<(Topic, Short)>,
    },
    /// A peer wants news at once.
    Graft {
        /// Who.
        peer: P,
        /// Of which topics, and which records it misses.
        entries: Vec<(Topic, Option<Short>)>,
    },
    /// A peer only wants to be told of news.
    Prune {
        /// Who.
        peer: P,
        /// Of which topics.
        topics: Vec<Topic>,
    },
    /// A peer says what the sum of its newest records is.
    Sum {
        /// Who.
        peer: P,
        /// The XOR of all of them that both follow.
        sum: Short,
    },
    /// The time that the machine named has come.
    Wake,
}

/// A record of which this node knows: who signed it, and its place in the order of records.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Known {
    /// Who signed it.
    pub signer: Account,
    /// Its place.
    pub order: (u64, Millis, [u8; 32]),
}

/// What a node does then.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Effect<P> {
    /// Sends news to a peer.
    News(P, Arc<Announcement>),
    /// Sends another message to a peer.
    Send(P, Message),
    /// Sends a peer the record of an account that it misses: it is not among the last
    /// announcements.
    Recall(P, Account, Short),
    /// Takes in news that it did not have, and says who sent it.
    Deliver(P, Arc<Announcement>),
    /// Asks a peer what is new of these accounts.
    Ask(P, Vec<Account>),
}
