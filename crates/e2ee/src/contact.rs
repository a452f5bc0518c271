//! Keys and claims of contact discovery (`spec/14-contacts.md`).
//!
//! A contact key is a slow hash of one identifier, or of a pair of them. It gives the place of an
//! entry in the DHT, and encrypts the claim in it: an account's signed statement that it has the
//! identifier.

use std::{collections::TryReserveError, fmt};

use argon2::{Algorithm, Argon2, Block, Params, Version};
use ourspace_protocol::{
    account::Account,
    contact::{DhtKey, Entry, PAYLOAD_BYTES},
    grant::SignedGrant,
    hash::sha256,
    seams::Signer,
    time::Millis,
};

use crate::{Invalid, Key, Rng, device, key::TAG_BYTES};

/// Argon2id's memory in KiB, and its number of passes.
pub const MEMORY_KIB: u32 = 256 * 1024;
/// See [`MEMORY_KIB`].
pub const PASSES: u32 = 3;

const CLAIM_TYPE: u8 = 1;
const CLAIM_LABEL: &[u8] = b"ourspace/contact-claim/1";
const SALT_BYTES: usize = 16;
const PLAINTEXT_BYTES: usize = PAYLOAD_BYTES - SALT_BYTES - TAG_BYTES;

/// The identifiers of a contact key, as `mailto:` or `tel:` URIs in canonical form.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Topic<'a> {
    /// One identifier, for entries that anyone who knows it can read.
    Public(&'a str),
    /// The publisher's identifier and the reader's. Both orders have the same key.
    Pair(&'a str, &'a str),
}

impl fmt::Debug for Topic<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Topic(..)")
    }
}

/// Argon2id with its memory, which is reused from one key to the next.
pub struct Hasher(Vec<Block>);

impl fmt::Debug for Hasher {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Hasher(..)")
    }
}

impl Hasher {
    /// Allocates [`MEMORY_KIB`].
    pub fn new() -> Result<Self, TryReserveError> {
        let mut memory = Vec::new();
        memory.try_reserve_exact(MEMORY_KIB as usize)?;
        memory.resize(MEMORY_KIB as usize, Block::new());
        Ok(Self(memory))
    }

    /// Derives a contact key, in about half a second.
    pub fn key(&mut self, topic: Topic<'_>) -> Result<Key, Invalid> {
        let (password, salt) = match topic {
            Topic::Public(one) => (one.to_owned(), "ourspace/contact-public/1"),
            Topic::Pair(a, b) => (
                format!("{}\n{}", a.min(b), a.max(b)),
                "ourspace/contact-pair/1",
            ),
        };
        let params = Params::new(MEMORY_KIB, PASSES, 1, Some(32)).map_err(|_| Invalid::Format)?;
        let mut key = Key([0; 32]);
        Argon2::new(Algorithm::Argon2id, Version::V0x13, params)
            .hash_password_into_with_memory(
                password.as_bytes(),
                salt.as_bytes(),
                &mut key.0,
                &mut self.0,
            )
            .map_err(|_| Invalid::Format)?;
        Ok(key)
    }
}

impl Topic<'_> {
    /// The place of the topic's entries in the DHT. Public entries share 65,536 places, so that a
    /// lookup does not reveal which identifier is searched for.
    #[must_use]
    pub fn location(self, key: &Key) -> DhtKey {
        let location: DhtKey = key.derive(&[b"ourspace/contact-location/1"]);
        match self {
            Self::Pair(..) => location,
            Self::Public(_) => sha256(&[b"ourspace/contact-bucket/1", &location[..2]].concat()),
        }
    }

    /// The payload of an entry in which the grant's account claims the publisher's identifier.
    pub fn seal(
        self,
        key: &Key,
        (owner, issued): (Account, Millis),
        device: (&SignedGrant, &dyn Signer),
        rng: &mut Rng,
    ) -> Result<[u8; PAYLOAD_BYTES], Invalid> {
        let (grant, signer) = device;
        let claim = device::sign(
            CLAIM_TYPE,
            CLAIM_LABEL,
            &self.binding(key, owner),
            grant,
            signer,
            issued,
        )?;
        let length = u16::try_from(claim.len()).map_err(|_| Invalid::Format)?;
        let mut data = [&length.to_be_bytes()[..], &claim].concat();
        data.resize(PLAINTEXT_BYTES.max(data.len()), 0);
        let salt: [u8; SALT_BYTES] = rng.bytes();
        entry_key(key, &salt).seal(0, &[], &mut data)?;
        let payload = [&salt[..], &data].concat();
        payload.try_into().map_err(|_| Invalid::Format)
    }

    /// The account that claims the publisher's identifier in an entry.
    pub fn open(self, key: &Key, entry: &Entry<'_>) -> Result<Account, Invalid> {
        let (salt, data) = entry.payload.split_at(SALT_BYTES);
        let mut data = data.to_vec();
        entry_key(key, salt).open(0, &[], &mut data)?;
        let (length, rest) = data.split_first_chunk().ok_or(Invalid::Format)?;
        let claim = rest.get(..usize::from(u16::from_be_bytes(*length)));
        let signed = device::verify(
            CLAIM_TYPE,
            CLAIM_LABEL,
            claim.ok_or(Invalid::Format)?,
            |_| true,
        )?;
        let is_bound = signed.public == self.binding(key, entry.owner)
            && signed.created == entry.issued
            && signed.created <= signed.expires;
        is_bound.then_some(signed.account).ok_or(Invalid::Content)
    }

    /// Ties a claim to the topic, the publisher's side of a pair, and the entry's owner.
    fn binding(self, key: &Key, owner: Account) -> [u8; 32] {
        let (Self::Public(claimed) | Self::Pair(claimed, _)) = self;
        key.derive(&[b"ourspace/contact-binding/1", &owner.0, claimed.as_bytes()])
    }
}

fn entry_key(key: &Key, salt: &[u8]) -> Key {
    Key(key.derive(&[b"ourspace/contact-payload/1", salt]))
}
