//! Wire messages of `/ourspace/peer/1`, which nodes use to gossip about records.
//!
//! Each is one deterministic CBOR array that starts with its type number, in a frame of at most
//! [`limits::FRAME_BYTES`]. All content is untrusted: records are verified, deltas are hashed, and
//! peer addresses are only dial hints. Unknown types are ignored for forward compatibility. Blocks
//! are transferred by Bitswap instead.

pub mod ack;
mod decode;
mod encode;
pub mod proof;
pub mod referral;
pub mod returned;

use crate::{
    account::Account, cbor::CborError, hash::sha256, heads::Heads, limits, time::Millis,
    verify::Verified,
};

/// An account's gossip topic, recognizable only to peers that know the account: the first 16 bytes
/// of SHA-256 of `ourspace/topic/1` and the address.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Topic(pub [u8; 16]);

impl Topic {
    /// The topic of an account.
    #[must_use]
    pub fn of(account: Account) -> Self {
        let hash = sha256(&[b"ourspace/topic/1".as_slice(), &account.0].concat());
        let mut topic = [0; 16];
        topic.copy_from_slice(&hash[..16]);
        Self(topic)
    }
}

/// The first 8 bytes of a record's digest: enough to tell records of one topic apart.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Short(pub [u8; 8]);

impl Short {
    /// Truncates a digest.
    #[must_use]
    pub fn of(digest: &[u8; 32]) -> Self {
        let mut short = [0; 8];
        short.copy_from_slice(&digest[..8]);
        Self(short)
    }

    /// A checksum of an account's heads: the first 8 bytes of SHA-256 of their digests in ascending
    /// order, or zero if there are none.
    #[must_use]
    pub fn of_heads(heads: &Heads) -> Self {
        let mut digests: Vec<_> = heads.iter().map(Verified::digest).collect();
        if digests.is_empty() {
            return Self([0; 8]);
        }
        digests.sort_unstable();
        Self::of(&sha256(&digests.concat()))
    }
}

/// The checksum of each mailbox bucket; zero for an empty bucket.
pub type Sums = [Short; limits::MAILBOX_PARTS];

/// A peer protocol message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Message {
    /// The first message on a connection.
    Hello {
        /// The sender's current time.
        clock: Millis,
        /// The sender's program and version.
        agent: String,
        /// A random ID for this process run. A change means that the sender restarted and lost its
        /// peer state.
        run: u64,
    },
    /// Updates the topics that the sender subscribes to and answers requests for.
    Interests {
        /// Subscribed topics.
        joined: Vec<Topic>,
        /// Unsubscribed topics.
        left: Vec<Topic>,
    },
    /// A forwarded announcement.
    News {
        /// The encoded record.
        record: Vec<u8>,
        /// The encoded delta.
        delta: Option<Vec<u8>>,
    },
    /// IHAVE: records that the sender has but did not push to the recipient.
    Have(Vec<(Topic, Short)>),
    /// GRAFT: requests eager delivery of these topics, plus the listed records, which the sender
    /// saw advertised but did not receive.
    Graft(Vec<(Topic, Option<Short>)>),
    /// PRUNE: the sender receives these topics from other peers and wants only IHAVEs.
    Prune(Vec<Topic>),
    /// Anti-entropy checksum: the XOR of each signer's newest record digest over all shared topics.
    /// On a mismatch, the recipient responds with its own state.
    Sum(Short),
    /// Requests the newest records of some accounts.
    Ask {
        /// Request ID, echoed in the response.
        id: u64,
        /// The accounts, each with a checksum of the sender's heads ([`Short::of_heads`]).
        accounts: Vec<(Account, Short)>,
    },
    /// A response with records that the requester lacked.
    Told {
        /// The request ID.
        id: u64,
        /// The encoded records.
        records: Vec<Vec<u8>>,
        /// Whether this message completes the response.
        last: bool,
    },
    /// A mailbox message.
    Mail(Mail),
}

/// A message that delivers notices or reconciles mailboxes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Mail {
    /// Asks the recipient to store a notice.
    Notice {
        /// The account to notify.
        target: Account,
        /// The sender's encoded record.
        record: Vec<u8>,
        /// Its delta.
        delta: Vec<u8>,
    },
    /// Acknowledges a notice.
    Kept {
        /// The mailbox's account.
        target: Account,
        /// The first 8 bytes of SHA-256 of its record, as it was sent.
        record: Short,
        /// The outcome.
        answer: Answer,
    },
    /// The checksum of each of the sender's mailboxes that both peers may store.
    Mailboxes(Vec<(Topic, Short)>),
    /// The bucket checksums of one of the sender's mailboxes.
    Sums {
        /// The mailbox's account.
        target: Account,
        /// One checksum per bucket.
        sums: Sums,
    },
    /// The sender's notice IDs in selected buckets.
    Marks {
        /// The mailbox's account.
        target: Account,
        /// Bitmask of the buckets.
        parts: u64,
        /// All notice IDs in those buckets.
        marks: Vec<Short>,
    },
    /// Requests notices by ID.
    Wanted {
        /// The mailbox's account.
        target: Account,
        /// The notice IDs.
        marks: Vec<Short>,
    },
}

/// The outcome of delivering a notice.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Answer {
    /// Stored durably.
    Kept,
    /// Dropped, because the mailbox is full or has newer notices for its items.
    Passed,
    /// This node does not store the mailbox.
    Elsewhere,
}

/// An error decoding a frame.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum MessageError {
    /// More than [`limits::FRAME_BYTES`].
    #[error("message larger than {} bytes", limits::FRAME_BYTES)]
    TooLarge,
    /// An unknown message type, which should be ignored.
    #[error("unknown message kind {0}")]
    Unknown(u64),
    /// Not the deterministic encoding.
    #[error("malformed message: {0}")]
    Malformed(#[from] CborError),
}
