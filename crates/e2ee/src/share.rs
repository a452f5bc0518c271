//! Guardians' shares of the successor phrase (spec 6.6): Shamir's scheme over GF(256).
//!
//! A share is sealed to each of its guardian's devices with one-shot HPKE, not with a pair key, so
//! nothing in the owner's data directory opens it.

use std::{fmt, str::FromStr};

use data_encoding::BASE32_NOPAD;
use ourspace_protocol::{account::Account, hash::sha256};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use vsss_rs::Gf256;
use zeroize::Zeroizing;

use crate::{Invalid, Key, Rng, encoding, key::TAG_BYTES, pair};

/// The first byte of a payload with shares.
pub const TYPE: u8 = 10;
/// The most guardians of an account.
pub const MAX_GUARDIANS: usize = 10;
/// The start of a recovery code.
pub const PREFIX: &str = "ourspace-share:";

const LABEL: &[u8] = b"ourspace/share/1";
/// The account, the set, the threshold and the x coordinate, which precede a share's value.
const HEADER_BYTES: usize = 20 + 8 + 2;
/// A sealed share is padded to the longest phrase, after a length byte.
const SEALED_BYTES: usize = 1 + HEADER_BYTES + 32;
const ENTRY_BYTES: usize = pair::ENC_BYTES + SEALED_BYTES + TAG_BYTES;
const CHECKSUM_BYTES: usize = 4;
const MAX_CODE_BYTES: usize = 512;

/// The ID of one split: the first five bytes of the account's commitment, and three random ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct SetId(#[serde(with = "encoding::base64")] pub [u8; 8]);

impl SetId {
    /// Whether it is a split of the phrase behind this commitment.
    #[must_use]
    pub fn is_for(self, commitment: &[u8; 32]) -> bool {
        commitment.starts_with(&self.0[..5])
    }
}

/// One guardian's share. `Debug` does not show its value.
#[derive(Clone, PartialEq, Eq)]
pub struct Share {
    /// The account that it recovers.
    pub account: Account,
    /// Its split.
    pub set: SetId,
    /// How many shares of that split are needed.
    pub threshold: u8,
    /// The x coordinate, then a y coordinate for each byte of the secret.
    point: Zeroizing<Vec<u8>>,
}

/// What a guardian says in an envelope.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Note {
    /// To the owner: the guardian has stored a share.
    Stored {
        /// Its split.
        set: SetId,
    },
    /// To the owner: the guardian has started to release their shares, or has canceled that.
    Release {
        /// False for a cancellation.
        active: bool,
    },
    /// To the guardian's other devices: a share.
    Copy {
        /// The share.
        share: Share,
    },
    /// A kind of a later version.
    #[serde(other)]
    Unknown,
}

/// Splits a secret of 16 to 32 bytes into `count` shares.
pub fn split(
    (account, commitment): (Account, &[u8; 32]),
    secret: &[u8],
    (threshold, count): (u8, usize),
    rng: &mut Rng,
) -> Result<Vec<Share>, Invalid> {
    let mut set = SetId(rng.bytes());
    set.0[..5].copy_from_slice(&commitment[..5]);
    let points = Gf256::split_bytes(threshold.into(), count, secret, &mut rng.0);
    let points = points.map_err(|_| Invalid::Content)?.into_iter();
    Ok(points
        .map(|point| Share {
            account,
            set,
            threshold,
            point: point.into(),
        })
        .collect())
}

/// The secret that shares give. Wrong shares give a wrong secret, so the caller must check it.
#[must_use]
pub fn combine(shares: &[&Share]) -> Option<Zeroizing<Vec<u8>>> {
    let points = Zeroizing::new(
        shares
            .iter()
            .map(|one| one.point.to_vec())
            .collect::<Vec<_>>(),
    );
    Gf256::combine_bytes(&*points).ok().map(Zeroizing::new)
}

/// The payload that gives each share to a device, named by its account and public key.
pub fn seal(shares: &[(&Share, Account, Vec<u8>)], rng: &mut Rng) -> Result<Vec<u8>, Invalid> {
    if shares.len() > pair::MAX_ENTRIES {
        return Err(Invalid::Format);
    }
    let mut entries = Vec::new();
    for (share, guardian, public) in shares {
        let mut padded = share.to_bytes();
        let length = u8::try_from(padded.len()).map_err(|_| Invalid::Content)?;
        padded.insert(0, length);
        padded.resize(SEALED_BYTES, 0);
        entries.push(pair::hpke_seal(
            public,
            &info(share.account, *guardian),
            &[],
            &padded,
            rng,
        )?);
    }
    pair::block(TYPE, entries, &[0; SEALED_BYTES], rng)
}

/// The shares in a payload of `owner`'s feed that one of the guardian's secret keys opens.
pub fn open(
    payload: &[u8],
    (owner, guardian): (Account, Account),
    secrets: &[Key],
) -> Result<Vec<Share>, Invalid> {
    let (entries, rest) = payload
        .strip_prefix(&[TYPE])
        .ok_or(Invalid::Format)?
        .as_chunks::<ENTRY_BYTES>();
    if !rest.is_empty() || !(1..=pair::MAX_ENTRIES).contains(&entries.len()) {
        return Err(Invalid::Format);
    }
    let mut shares = Vec::new();
    for secret in secrets {
        for padded in pair::hpke_open(secret, &info(owner, guardian), &[], entries)? {
            let padded = Zeroizing::new(padded);
            let bytes = padded
                .split_first()
                .and_then(|(length, rest)| rest.get(..usize::from(*length)));
            let share = bytes
                .and_then(Share::from_bytes)
                .filter(|share| share.account == owner);
            shares.push(share.ok_or(Invalid::Content)?);
        }
    }
    Ok(shares)
}

fn info(owner: Account, guardian: Account) -> Vec<u8> {
    [LABEL, &owner.0, &guardian.0].concat()
}

impl Share {
    fn to_bytes(&self) -> Zeroizing<Vec<u8>> {
        Zeroizing::new(
            [
                &self.account.0[..],
                &self.set.0,
                &[self.threshold],
                &self.point,
            ]
            .concat(),
        )
    }

    fn from_bytes(bytes: &[u8]) -> Option<Self> {
        let (account, rest) = bytes.split_first_chunk()?;
        let (set, rest) = rest.split_first_chunk()?;
        let (threshold, point) = rest.split_first()?;
        let is_valid = (2..=MAX_GUARDIANS).contains(&usize::from(*threshold))
            && matches!(point, [1..=255, value @ ..] if matches!(value.len(), 16 | 20 | 24 | 28 | 32));
        is_valid.then(|| Self {
            account: Account(*account),
            set: SetId(*set),
            threshold: *threshold,
            point: point.to_vec().into(),
        })
    }

    /// The recovery code, in groups of four characters that can be read aloud.
    #[must_use]
    pub fn code(&self) -> String {
        let mut bytes = self.to_bytes();
        let checksum = sha256(&bytes);
        bytes.extend(&checksum[..CHECKSUM_BYTES]);
        let letters: Vec<char> = BASE32_NOPAD.encode(&bytes).to_lowercase().chars().collect();
        let groups: Vec<String> = letters.chunks(4).map(String::from_iter).collect();
        format!("{PREFIX}{}", groups.join("-"))
    }
}

impl FromStr for Share {
    type Err = Invalid;

    /// Parses a recovery code in any letter case, with any separators, with or without its prefix.
    fn from_str(text: &str) -> Result<Self, Invalid> {
        let text = Some(text)
            .filter(|text| text.len() <= MAX_CODE_BYTES)
            .ok_or(Invalid::Format)?;
        let code = text
            .rsplit(':')
            .next()
            .unwrap_or(text)
            .bytes()
            .filter(u8::is_ascii_alphanumeric);
        // Base32 has no 0, 1 or 8, which people write for O, L and B.
        let letters = code.map(|letter| match letter {
            b'0' => b'O',
            b'1' => b'L',
            b'8' => b'B',
            letter => letter.to_ascii_uppercase(),
        });
        let bytes = BASE32_NOPAD.decode(&Zeroizing::new(letters.collect::<Vec<u8>>()));
        let bytes = Zeroizing::new(bytes.map_err(|_| Invalid::Format)?);
        let (bytes, checksum) = bytes
            .split_last_chunk::<CHECKSUM_BYTES>()
            .ok_or(Invalid::Format)?;
        let share = Self::from_bytes(bytes).filter(|_| sha256(bytes).starts_with(checksum));
        share.ok_or(Invalid::Format)
    }
}

impl fmt::Debug for Share {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Share({})", self.account)
    }
}

impl Serialize for Share {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        to.serialize_str(&self.code())
    }
}

impl<'de> Deserialize<'de> for Share {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        String::deserialize(from)?
            .parse()
            .map_err(serde::de::Error::custom)
    }
}
