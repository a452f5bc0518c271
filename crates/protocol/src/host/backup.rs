//! The messages that take a backup to a mirror and back (spec 15.11).

use serde::{Deserialize, Serialize};

use super::{Blob, Peers, context, decode, decode_from_device, encode, parse_json};
use crate::{
    account::Account,
    grant::{Grant, SignedGrant},
    signature::Signature,
    time::{MAX_MILLIS, Millis},
};

/// The size of every part but the last.
pub const PART_BYTES: u64 = 90 * 1024;
pub const DESCRIPTOR_BYTES: usize = 2_048;
/// A mirror keeps the newest backup of this many of a user's devices.
pub const MAX_BACKUPS: usize = 3;
/// The most increments of one backup, and the most bytes of one before and after compression.
pub const MAX_INCREMENTS: u32 = 4_096;
pub const INCREMENT_BYTES: u64 = 16 << 20;
/// The most bytes of all increments of one backup, with their descriptors.
pub const LOG_BYTES: u64 = 256 << 20;
const CONTEXT: &str = "ourspace/mirror-backup/1\n";

/// What a device signs about its backup. Anyone can encrypt to an account, so only this shows who made one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Descriptor {
    pub created: Millis,
    /// The size and the SHA-256 of the ciphertext.
    pub size: u64,
    pub hash: Blob,
    /// The backup's key, encrypted to the account key.
    pub key: String,
    /// The device that first backed up this data directory. A restored one keeps it, and so supersedes its source.
    pub lineage: Account,
    /// The number of messages in the backup. Its size is no measure of that, because any device soon has all the feeds.
    #[serde(default)]
    pub messages: u64,
    /// For an increment, the backup that it extends.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub extends: Option<Position>,
}

/// The position of an increment in its backup's chain.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Position {
    /// The hash of the full backup.
    pub backup: Blob,
    /// The increment's number, from 1.
    pub number: u32,
}

impl Descriptor {
    /// Whether this backup is likely to contain what an older one does: it has at least 90% as many messages,
    /// and the same lineage or at least 90% of the size.
    #[must_use]
    pub fn covers(&self, older: &Self) -> bool {
        let most = |all: u64| all - all / 10;
        most(older.messages) <= self.messages
            && (self.lineage == older.lineage || most(older.size) <= self.size)
    }

    /// A backup's descriptor, with the date and the messages of its last increment.
    #[must_use]
    pub fn extended_by(self, last: Option<&Self>) -> Self {
        Self {
            created: last.map_or(self.created, |one| one.created),
            messages: last.map_or(self.messages, |one| one.messages),
            ..self
        }
    }

    pub fn sign(&self, grant: &SignedGrant, sign: impl FnOnce(&[u8; 32]) -> Signature) -> Blob {
        Blob(encode(CONTEXT, &grant.to_bytes(), self, sign))
    }

    /// Verifies a signed descriptor, and returns it with its grant. The caller checks the grant's account.
    #[must_use]
    pub fn verify(bytes: &[u8]) -> Option<(Self, Grant)> {
        decode_from_device::<Self>(CONTEXT, bytes)
            .filter(|(one, _)| bytes.len() <= DESCRIPTOR_BYTES && one.created <= MAX_MILLIS)
    }
}

/// A part of an upload. Its request carries the descriptor and the data outside the JSON.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Part {
    #[serde(skip)]
    pub descriptor: Blob,
    pub offset: u64,
    #[serde(skip)]
    pub data: Blob,
    /// Whether the user has asked for this backup, which turns backups on again.
    pub requested: bool,
}

/// A request that the account key signs, because the user has no device.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Query {
    /// The device whose backup to read; `None` lists them.
    pub device: Option<Account>,
    pub offset: u64,
    /// Reads the device's increments instead. A list then has the descriptor of each device's last one.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub increments: bool,
}

impl Query {
    pub fn sign(&self, peers: Peers<'_>, sign: impl FnOnce(&[u8; 32]) -> Signature) -> Vec<u8> {
        encode(&context(peers), &[], self, sign)
    }

    /// Verifies a signed query, and returns it with its signer.
    #[must_use]
    pub fn verify(bytes: &[u8], peers: Peers<'_>) -> Option<(Self, Account)> {
        let (query, signer, grant) = decode(&context(peers), bytes, parse_json)?;
        grant.is_empty().then_some((query, signer))
    }
}
