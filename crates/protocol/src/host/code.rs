//! Pairing codes (spec 15.1).

use std::{fmt, str::FromStr};

use data_encoding::BASE32_NOPAD;

use super::MAX_ADDRESSES;
use crate::{hash::sha256, link::is_peer};

const ADDRESS_BYTES: usize = 400;
const CODE_BYTES: usize = 8 * 1024;
const CODE_PREFIX: &str = "ourspace-mirror:";

/// A one-time invitation to use a mirror.
#[derive(Clone, PartialEq, Eq)]
pub struct PairingCode {
    /// The secret that the mirror accepts.
    pub secret: [u8; 16],
    /// The mirror's peer ID.
    pub peer: String,
    /// Its multiaddrs, each ending in that ID.
    pub addresses: Vec<String>,
}

/// The text is not a complete pairing code.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "this is not a mirror's pairing code, or part of it is missing: copy all that `ourspace host pair` prints after \"host add\""
)]
pub struct InvalidCode;

impl PairingCode {
    /// A code with the first addresses that belong to `peer`.
    #[must_use]
    pub fn new(secret: [u8; 16], peer: String, addresses: Vec<String>) -> Self {
        Self {
            secret,
            addresses: addresses_of(&peer, addresses),
            peer,
        }
    }
}

/// Keeps the first [`MAX_ADDRESSES`] printable multiaddrs that end in `peer`.
#[must_use]
pub fn addresses_of(peer: &str, mut addresses: Vec<String>) -> Vec<String> {
    let suffix = format!("/p2p/{peer}");
    addresses.retain(|address| {
        address.len() <= ADDRESS_BYTES
            && address
                .strip_suffix(&suffix)
                .is_some_and(|start| start.starts_with('/'))
            && address.bytes().all(|byte| byte.is_ascii_graphic())
    });
    addresses.truncate(MAX_ADDRESSES);
    addresses
}

impl fmt::Debug for PairingCode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "PairingCode({})", self.peer)
    }
}

impl fmt::Display for PairingCode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let suffix = format!("/p2p/{}", self.peer);
        let mut words = vec![self.peer.as_str()];
        words.extend(
            self.addresses
                .iter()
                .filter_map(|one| one.strip_suffix(&suffix)),
        );
        let mut bytes = [&self.secret, words.join(" ").as_bytes()].concat();
        bytes.extend(&sha256(&bytes)[..4]);
        write!(
            f,
            "{CODE_PREFIX}{}",
            BASE32_NOPAD.encode(&bytes).to_lowercase()
        )
    }
}

impl FromStr for PairingCode {
    type Err = InvalidCode;

    /// Ignores letter case, line breaks, punctuation and any text before the code.
    fn from_str(text: &str) -> Result<Self, InvalidCode> {
        let parse = || {
            let text = (text.len() <= CODE_BYTES).then(|| text.to_ascii_lowercase())?;
            let digits = text.split_once(CODE_PREFIX)?.1.bytes();
            let digits: Vec<u8> = digits.filter(u8::is_ascii_alphanumeric).collect();
            let bytes = BASE32_NOPAD.decode(&digits.to_ascii_uppercase()).ok()?;
            let (bytes, checksum) = bytes.split_last_chunk::<4>()?;
            let (secret, rest) = bytes.split_first_chunk()?;
            let mut words = str::from_utf8(rest).ok()?.split(' ');
            let peer = words.next().filter(|peer| is_peer(peer))?;
            let addresses = words.map(|start| format!("{start}/p2p/{peer}")).collect();
            sha256(bytes)
                .starts_with(checksum)
                .then(|| Self::new(*secret, peer.to_owned(), addresses))
        };
        parse().ok_or(InvalidCode)
    }
}
