//! The message with which a peer proves what it may be told (spec 8.14).

use std::fmt;

use super::Short;
use crate::{
    cbor::{CborError, Reader, Writer},
    hash::sha256,
};

pub const KIND: u64 = 17;
/// The most tags in a proof.
pub const MAX_TAGS: usize = 2_048;
/// The fewest tags in a proof that has any.
const MIN_TAGS: usize = 8;
const MAX_PASS_BYTES: usize = 2_048;

/// A secret that the friends of an account share, or the members of a group.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct Token(pub [u8; 32]);

impl Token {
    /// What one peer shows another to prove that it has the token. No other pair of peers can use it.
    #[must_use]
    pub fn tag(&self, from: &[u8], to: &[u8]) -> Short {
        Short::of(&sha256(
            &[b"ourspace/token-tag/1", &self.0[..], from, to].concat(),
        ))
    }

    /// The DHT key under which the holders of an account's token find its devices.
    #[must_use]
    pub fn dht_key(&self) -> [u8; 32] {
        sha256(&[b"ourspace/token-key/1", &self.0[..]].concat())
    }
}

impl fmt::Debug for Token {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Token").finish_non_exhaustive()
    }
}

/// Replaces the sender's previous proof.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Proof {
    /// The sender's [pass](crate::host::pass), or no bytes.
    pub pass: Vec<u8>,
    pub tags: Vec<Short>,
}

impl Proof {
    /// The proof of `tokens` between two peers. Its tags are padded to a power of two and sorted, which hides
    /// their number and order.
    #[must_use]
    pub fn new(pass: Vec<u8>, tokens: &[Token], from: &[u8], to: &[u8]) -> Self {
        let tokens = &tokens[..tokens.len().min(MAX_TAGS)];
        let mut tags = Vec::from_iter(tokens.iter().map(|token| token.tag(from, to)));
        if let Some(mut filler) = tokens.first().copied() {
            while tags.len() < tokens.len().next_power_of_two().max(MIN_TAGS) {
                filler = Token(sha256(&filler.0));
                tags.push(filler.tag(from, to));
            }
        }
        tags.sort_unstable();
        Self { pass, tags }
    }

    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        let mut writer = Writer::new();
        writer.array(3);
        writer.uint(KIND);
        writer.bytes(&self.pass);
        writer.bytes(&Vec::from_iter(self.tags.iter().flat_map(|tag| tag.0)));
        writer.finish()
    }

    pub fn from_bytes(bytes: &[u8]) -> Result<Self, CborError> {
        let mut reader = Reader::new(bytes);
        reader.array_of(3)?;
        let kind = reader.uint()?;
        let pass = reader.bytes()?;
        let (tags, rest) = reader.bytes()?.as_chunks();
        reader.end()?;
        if kind != KIND || pass.len() > MAX_PASS_BYTES || tags.len() > MAX_TAGS || !rest.is_empty()
        {
            return Err(CborError::Size);
        }
        Ok(Self {
            pass: pass.to_vec(),
            tags: tags.iter().copied().map(Short).collect(),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_proof_hides_the_number_of_tokens_and_suits_one_pair_of_peers() {
        for (tokens, tags) in [(0, 0), (1, 8), (8, 8), (9, 16), (5_000, MAX_TAGS)] {
            let tokens = Vec::from_iter((0..tokens).map(|n: u32| Token(sha256(&n.to_be_bytes()))));
            let proof = Proof::new(vec![1], &tokens, b"ada", b"bea");
            assert_eq!(proof.tags.len(), tags);
            assert_eq!(Proof::from_bytes(&proof.to_bytes()), Ok(proof.clone()));
            for token in tokens.iter().take(tags) {
                assert!(proof.tags.contains(&token.tag(b"ada", b"bea")));
                assert!(!proof.tags.contains(&token.tag(b"bea", b"ada")));
            }
        }
    }
}
