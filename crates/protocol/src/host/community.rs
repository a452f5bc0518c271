//! The calls with which a device exchanges a community's entries and files with a holder (spec 19.7).

use serde::{Deserialize, Serialize};

use super::Blob;
use crate::{dag::Cid, time::Millis};

/// The most bytes of entries, or of a file, in one call or reply.
pub const PAGE_BYTES: usize = 80_000;
/// The most IDs in a reply, and in a call.
pub const MAX_IDS: usize = 4_000;
/// The most communities of one device.
pub const MAX_COMMUNITIES: usize = 100;
/// The largest file of a post.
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
#[serde(default)]
pub struct Summary {
    /// The checksum of its entries.
    pub sum: u64,
    /// The number of the last entry in its log.
    pub last: u64,
    /// How many files it has stored so far, and how many it lacks.
    pub files: u64,
    pub missing: u64,
}

/// A community whose changes a device waits for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Watch {
    pub id: CommunityId,
    /// The holder's last summary.
    pub known: Summary,
    /// The device's own checksum.
    pub sum: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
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
    /// Stores a `use` entry, if its link has a use left.
    Join(Blob),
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
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Response {
    /// As of after the action.
    pub summary: Summary,
    /// The holder's clock.
    pub time: Millis,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub entries: Vec<Blob>,
    /// The number up to which the log is read, or how many of the requested IDs are dealt with.
    pub next: u64,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub sums: Vec<u64>,
    /// Concatenated IDs, or a part of a file.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub data: Option<Blob>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub files: Vec<Cid>,
    /// Why an entry or a file was not stored.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rejection: Option<Rejection>,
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
    #[error("a member can write at most 300 posts, replies and likes an hour; try again later")]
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
