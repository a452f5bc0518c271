//! Requests to the record service, which shares a TCP port with BitTorrent.
//!
//! A connection starts with [`GREETING`]. Each request and each response is a frame: four bytes of
//! length, big-endian, then the bytes. An empty response means "not available".

use super::{manifest::Version, object::Id};
use crate::{
    account::Account,
    cbor::{CborError, Reader, Writer},
    dag::Cid,
    limits,
    time::Millis,
};

/// The first bytes of a connection. It is as long as the protocol name in a BitTorrent handshake.
pub const GREETING: [u8; 20] = *b"\x13OurSpace records v1";
/// Maximum size of a request in bytes.
pub const REQUEST_BYTES: usize = 512;
/// Bytes of entries that are sent directly: one BitTorrent block, less than a transfer's overhead
/// is worth.
pub const INLINE_BYTES: u64 = 16 * 1024;
/// Seconds after which [`Request::Wait`] is answered at the latest.
pub const WAIT_SECONDS: u64 = 240;

/// A request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Request {
    /// An account's newest manifest.
    Manifest(Account),
    /// One byte, as soon as there is a manifest newer than this version.
    Wait(Account, Version),
    /// Up to [`INLINE_BYTES`] of the entries of a history.
    Entries {
        /// The feed's account.
        account: Account,
        /// The history's `started`.
        started: Millis,
        /// The offset among all entries.
        offset: u64,
        /// The number of bytes.
        length: u64,
    },
    /// The piece hashes of the pack with an infohash.
    Pack(Account, Id),
    /// The piece hashes of the media file at a path of the feed's tree.
    File(Account, String),
    /// A block of a media file.
    Block(Cid),
}

impl Request {
    /// The encoding: an array of the request's number and its fields.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        let mut writer = Writer::new();
        let mut start = |number, fields: usize, subject: &[u8]| {
            writer.array(2 + fields);
            writer.uint(number);
            writer.bytes(subject);
        };
        match self {
            Self::Manifest(account) => start(1, 0, &account.0),
            Self::Wait(account, version) => {
                start(2, 3, &account.0);
                version.0.iter().for_each(|part| writer.uint(*part));
            }
            Self::Entries {
                account,
                started,
                offset,
                length,
            } => {
                start(3, 3, &account.0);
                for number in [started, offset, length] {
                    writer.uint(*number);
                }
            }
            Self::Pack(account, infohash) => {
                start(4, 1, &account.0);
                writer.bytes(&infohash.0);
            }
            Self::File(account, path) => {
                start(5, 1, &account.0);
                writer.text(path);
            }
            Self::Block(cid) => start(6, 0, &cid.to_bytes()),
        }
        writer.finish()
    }

    /// Decodes a request.
    ///
    /// # Errors
    /// [`CborError`], also for a request of a later version.
    pub fn from_bytes(bytes: &[u8]) -> Result<Self, CborError> {
        let mut reader = Reader::new(bytes);
        let fields = reader.array(5)?;
        let number = reader.uint()?;
        let subject = reader.bytes()?;
        let account = subject.try_into().map(Account).or(Err(CborError::Size));
        let request = match (number, fields) {
            (1, 2) => Self::Manifest(account?),
            (2, 5) => {
                let version = [reader.uint()?, reader.uint()?, reader.uint()?];
                Self::Wait(account?, Version(version))
            }
            (3, 5) => Self::Entries {
                account: account?,
                started: reader.uint()?,
                offset: reader.uint()?,
                length: reader.uint()?,
            },
            (4, 3) => Self::Pack(account?, Id(reader.array_bytes()?)),
            (5, 3) => Self::File(account?, reader.text(limits::NAME_BYTES)?.to_owned()),
            (6, 2) => Self::Block(Cid::from_bytes(subject).or(Err(CborError::Link))?),
            _ => return Err(CborError::Type),
        };
        reader.end()?;
        Ok(request)
    }
}
