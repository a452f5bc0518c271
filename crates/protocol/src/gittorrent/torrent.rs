//! Single-file torrents (BEP 3) and magnet links (BEP 9).
//!
//! A torrent is a function of a file's name and bytes, so every node computes the same infohash.
//! Peers send only piece hashes: no metadata of theirs is ever decoded.

use core::net::SocketAddr;

use super::{Invalid, object::Id};
use crate::{hash::Sha1, limits};

/// Bytes of a piece. A piece of a media file is one block of it.
pub const PIECE_BYTES: u64 = limits::CHUNK_BYTES as u64;
/// Bytes of the largest file.
pub const FILE_BYTES: u64 = 16 << 30;

/// The metadata of a torrent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Torrent {
    name: String,
    size: u64,
    pieces: Vec<u8>,
}

impl Torrent {
    /// A torrent with the concatenated SHA-1 hashes of its pieces.
    ///
    /// # Errors
    /// [`Invalid`] unless the name is plain, the size is within the limit, and there is one hash
    /// for each piece.
    pub fn new(name: &str, size: u64, pieces: Vec<u8>) -> Result<Self, Invalid> {
        let plain = |byte: u8| byte.is_ascii_alphanumeric() || b"-.".contains(&byte);
        let starts_well = name.starts_with(|first: char| first.is_ascii_alphanumeric());
        if !starts_well || name.len() > limits::NAME_BYTES || !name.bytes().all(plain) {
            return Err("a torrent's name is not a plain file name".into());
        }
        if !(1..=FILE_BYTES).contains(&size) {
            return Err("a torrent is empty or larger than 16 GiB".into());
        }
        if pieces.len() != hashes_len(size) {
            return Err("a torrent's piece hashes do not match its size".into());
        }
        let name = name.to_owned();
        Ok(Self { name, size, pieces })
    }

    /// The file's name.
    #[must_use]
    pub fn name(&self) -> &str {
        &self.name
    }

    /// The file's size.
    #[must_use]
    pub fn size(&self) -> u64 {
        self.size
    }

    /// The concatenated hashes of the pieces.
    #[must_use]
    pub fn pieces(&self) -> &[u8] {
        &self.pieces
    }

    fn info(&self) -> Vec<u8> {
        let Self { name, size, pieces } = self;
        let head = format!(
            "d6:lengthi{size}e4:name{}:{name}12:piece lengthi{PIECE_BYTES}e6:pieces{}:",
            name.len(),
            pieces.len()
        );
        [head.as_bytes(), pieces, b"e"].concat()
    }

    /// The infohash.
    #[must_use]
    pub fn infohash(&self) -> Id {
        Id(Sha1::of(&self.info()))
    }

    /// The contents of a `.torrent` file.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        [b"d4:info".as_slice(), &self.info(), b"e"].concat()
    }

    /// The magnet link, with peers to try besides those in the DHT.
    #[must_use]
    pub fn magnet(&self, peers: &[SocketAddr]) -> String {
        let infohash = self.infohash();
        let name = &self.name;
        let size = self.size;
        let peers: String = peers.iter().map(|peer| format!("&x.pe={peer}")).collect();
        format!("magnet:?xt=urn:btih:{infohash}&dn={name}&xl={size}{peers}")
    }
}

/// The length of the piece hashes of a file, which is taken to be within [`FILE_BYTES`].
#[must_use]
pub fn hashes_len(size: u64) -> usize {
    size.min(FILE_BYTES).div_ceil(PIECE_BYTES) as usize * 20
}
