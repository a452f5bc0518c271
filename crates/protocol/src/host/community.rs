//! The calls and the subscription with which a device exchanges a log's entries and files with a holder (spec 19.7).
//!
//! They are encoded with postcard, so the order of fields and variants is part of the protocol.

use serde::{Deserialize, Serialize, de::DeserializeOwned};

use super::{Blob, Peers, decode_from_device, invitation::Denial};
use crate::{
    dag::Cid,
    grant::{Grant, SignedGrant},
    signature::Signature,
    time::Millis,
};

/// The start of a call, which shares its libp2p protocol with a mirror's other requests.
const CALL: &[u8] = b"ourspace/log/1\n";

/// The most bytes of entries, or of a file, in one call or reply.
pub const PAGE_BYTES: usize = 80_000;
/// The most IDs in a reply, and in a call.
pub const MAX_IDS: usize = 4_000;
/// The most communities of one account, and the most groups.
pub const MAX_COMMUNITIES: usize = 100;
pub const MAX_GROUPS: usize = 200;
/// The largest file of a post. A message's file above this is *large*: only its sender's mirror stores that.
pub const FILE_BYTES: u64 = 25_000_000;
/// The bucket of the entries that make up the state. Any other is in the bucket of its ID's first byte.
pub const STATE_BUCKET: u16 = 256;
/// Checksums are sums modulo 2^48, which JSON numbers hold exactly.
pub const SUM_MASK: u64 = (1 << 48) - 1;

pub type CommunityId = [u8; 32];
pub type EntryId = [u8; 16];
/// An entry's place in the history.
pub type Position = (Millis, EntryId);

/// What an entry adds to a checksum.
#[must_use]
pub fn summand(id: &EntryId) -> u64 {
    id.last_chunk().map_or(0, |end| u64::from_be_bytes(*end)) & SUM_MASK
}

/// What a holder has of a community. All is zero if it has nothing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Summary {
    /// The checksum of its entries.
    pub sum: u64,
    /// The number of the last entry in its log.
    pub last: u64,
    /// How many files it has stored so far, and how many it lacks.
    pub files: u64,
    pub missing: u64,
    /// Whether it has signed entries itself that no other node has acknowledged.
    pub wants_ack: bool,
}

/// A device's signature for one holder, with which it reads the private logs that it is a member of.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Proof(Blob);

fn context((device, holder): Peers<'_>) -> String {
    format!("ourspace/reader/1\n{device}\n{holder}\n")
}

impl Proof {
    /// Signs the peer IDs of the device and the holder. No other pair can use it.
    pub fn sign(
        grant: &SignedGrant,
        peers: Peers<'_>,
        sign: impl FnOnce(&[u8; 32]) -> Signature,
    ) -> Self {
        Self(Blob(super::encode(
            &context(peers),
            &grant.to_bytes(),
            &(),
            sign,
        )))
    }

    /// The signer's grant. The log says whether that is revoked.
    #[must_use]
    pub fn verify(&self, peers: Peers<'_>) -> Option<Grant> {
        decode_from_device(&context(peers), &self.0.0).map(|((), grant)| grant)
    }
}

/// One request about a log.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Call {
    pub id: CommunityId,
    pub proof: Option<Proof>,
    pub action: Action,
}

impl Call {
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        [CALL, &encode(self)].concat()
    }

    #[must_use]
    pub fn decode(bytes: &[u8]) -> Option<Self> {
        decode(bytes.strip_prefix(CALL)?)
    }
}

/// What a holder pushes of a log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Delivery {
    /// Its summary, a while after a change. That exposes another holder that withholds entries.
    Summaries,
    /// Each entry, at once.
    Entries,
}

/// The request that opens a stream. It replaces the peer's previous one of its kind.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Subscription {
    /// Each frame is a list of [`Update`]s.
    Logs {
        proof: Option<Proof>,
        logs: Vec<(CommunityId, Delivery)>,
    },
    /// Each frame has the [versions](super::invitation::Version) of these invitation links, in their order.
    Links(Vec<super::invitation::LinkId>),
}

/// A change that a holder pushes. Each frame of the stream is a list of them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Update {
    pub id: CommunityId,
    /// If the response has the end of the log: the number after which that begins.
    pub after: Option<u64>,
    pub response: Response,
}

#[must_use]
pub fn encode(message: &impl Serialize) -> Vec<u8> {
    postcard::to_stdvec(message).unwrap_or_default()
}

#[must_use]
pub fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Option<T> {
    postcard::from_bytes(bytes).ok()
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Action {
    /// Reads the log, in the order in which the holder has stored its entries.
    Log {
        after: u64,
        only_state: bool,
    },
    /// Reads the entries outside the state by their dates, newest first.
    History {
        before: Option<Position>,
    },
    /// Reads the checksum of each bucket.
    Buckets {},
    /// Reads the IDs in a bucket.
    Ids(u16),
    /// Reads the entries with these concatenated IDs.
    Get(Blob),
    Put(Vec<Blob>),
    /// Stores a `use` entry, if its link has a use left, or a `succeed`.
    Join(Blob),
    /// Says that the caller has the holder's log up to this number.
    Ack(u64),
    MissingFiles {},
    ReadFile {
        cid: Cid,
        offset: u64,
    },
    /// Uploads the next part of a file. The last one is shorter than a page, and may be empty.
    WriteFile {
        cid: Cid,
        offset: u64,
        bytes: Blob,
    },
    /// Uploads the next part of the large file of the caller's message. The holder ignores a part that is not the next.
    WriteLargeFile {
        item: [u8; 10],
        offset: u64,
        bytes: Blob,
    },
    /// Lists the logs in which the caller can succeed the account of a succession (spec 6.2), after the first `skip`. The call's ID is ignored.
    Inheritance {
        succession: Blob,
        skip: u64,
    },
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Response {
    pub access: Access,
    /// As of after the action.
    pub summary: Summary,
    /// The holder's clock.
    pub time: Millis,
    pub entries: Vec<Blob>,
    /// The number up to which the log is read, how many of the requested IDs are dealt with, or how many bytes of a large file are stored.
    pub next: u64,
    pub sums: Vec<u64>,
    /// Concatenated IDs, or a part of a file.
    pub data: Option<Blob>,
    pub files: Vec<Cid>,
    /// Why an entry or a file was not stored.
    pub rejection: Option<Rejection>,
    /// Why a `join` was not stored, or `Declined` for a caller who is banned or was turned down.
    pub denial: Option<Denial>,
}

/// Whether a holder lets the caller read a log.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Access {
    #[default]
    Granted,
    /// The holder does not keep it, or not for others.
    NotFound,
    /// The caller waits for a moderator's approval.
    Pending,
    /// The caller is no member there. The response has no summary, and only the entries that say why.
    Refused,
}

/// Why an entry or a file of a community is not stored.
#[derive(
    Clone,
    Copy,
    Debug,
    PartialEq,
    Eq,
    Serialize,
    Deserialize,
    schemars::JsonSchema,
    thiserror::Error,
)]
#[serde(rename_all = "snake_case")]
pub enum Rejection {
    /// It is dated in the future.
    #[error("it is dated in the future; check this device's clock")]
    Future,
    /// Its author has written too much in one hour.
    #[error(
        "a member can write at most 300 posts, replies and likes an hour, or 3,600 messages; try again later"
    )]
    Rate,
    /// Its author has written too much in all.
    #[error("a member's text in one community is limited to 32 MB; delete some older posts")]
    Size,
    /// The holder has no space for it.
    #[error("there is no space left for this community")]
    Full,
    /// The holder has deleted the community. A device notes this itself; no holder sends it.
    #[error("the mirror no longer keeps this community")]
    Dropped,
    /// It is invalid, or the community's state does not allow it.
    #[error("the community does not accept it")]
    #[serde(other)]
    Refused,
}
