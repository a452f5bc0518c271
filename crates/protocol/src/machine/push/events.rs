//! Inputs and effects of the gossip state machine.

use std::sync::Arc;

use crate::{
    account::Account,
    announcement::Announcement,
    message::{Message, Short, Topic},
    time::Millis,
};

/// An input to the state machine.
#[derive(Clone, Debug)]
pub enum Input<P> {
    /// This node started following an account.
    Join {
        /// The account.
        account: Account,
        /// The account's known heads.
        known: Vec<Known>,
    },
    /// This node stopped following an account.
    Leave(Account),
    /// A peer connected.
    Connected(P),
    /// A peer disconnected.
    Gone(P),
    /// A peer changed its subscriptions.
    Interests {
        /// The sender.
        peer: P,
        /// Subscribed topics.
        joined: Vec<Topic>,
        /// Unsubscribed topics.
        left: Vec<Topic>,
    },
    /// This node published an announcement.
    Publish(Arc<Announcement>),
    /// A peer sent an announcement.
    News {
        /// The sender.
        peer: P,
        /// The verified announcement.
        news: Arc<Announcement>,
    },
    /// A verified announcement arrived outside gossip, e.g. in a response or from the DHT.
    Learnt(Arc<Announcement>),
    /// IHAVE: a peer advertises records.
    Have {
        /// The sender.
        peer: P,
        /// Each record's topic and truncated digest.
        entries: Vec<(Topic, Short)>,
    },
    /// GRAFT: a peer requests eager delivery.
    Graft {
        /// The sender.
        peer: P,
        /// The topics, each with the record that the peer lacks, if any.
        entries: Vec<(Topic, Option<Short>)>,
    },
    /// PRUNE: a peer requests IHAVEs instead of full announcements.
    Prune {
        /// The sender.
        peer: P,
        /// The topics to prune.
        topics: Vec<Topic>,
    },
    /// A peer sent its anti-entropy checksum.
    Sum {
        /// The sender.
        peer: P,
        /// XOR of the newest records' truncated digests, over all shared topics.
        sum: Short,
    },
    /// The requested timer fired.
    Wake,
}

/// A known record's signer and sort key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Known {
    /// The record's signer.
    pub signer: Account,
    /// The record's sort key: epoch, timestamp and digest.
    pub order: (u64, Millis, [u8; 32]),
}

/// An action for the caller to perform.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Effect<P> {
    /// Sends an announcement to a peer.
    News(P, Arc<Announcement>),
    /// Sends another message to a peer.
    Send(P, Message),
    /// Sends a peer a missing record that is not in the cache of recent announcements.
    Recall(P, Account, Short),
    /// Delivers a new announcement to this node, with its sender.
    Deliver(P, Arc<Announcement>),
    /// Asks a peer for updates to these accounts.
    Ask(P, Vec<Account>),
}
