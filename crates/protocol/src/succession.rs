//! Succession: moving an account with a lost wallet to a new address.
//!
//! Every grant commits to a successor with `keccak256(address ‖ salt)`. The successor reveals and
//! signs both to take over the followers. Nodes that have seen the commitment can check this with
//! [`verify_succession`](crate::verify::verify_succession); new followers cannot, and are warned.

use std::sync::LazyLock;

use crate::{
    account::Account,
    cbor::{CborError, Reader, Writer},
    eip712::{TypedData, Value},
    grant::SignedGrant,
    hash::keccak256,
    signature::{Scheme, Signature},
    time::Millis,
};

/// A statement that one account succeeds another.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Succession {
    /// The old account.
    pub account: Account,
    /// The new account, which signs the statement.
    pub successor: Account,
    /// The salt of the commitment.
    pub salt: [u8; 32],
    /// When it was revealed.
    pub timestamp: Millis,
}

impl TypedData for Succession {
    const PRIMARY_TYPE: &'static str = "Succession";
    const TYPE: &'static str =
        "Succession(address account,address successor,bytes32 salt,uint64 timestamp)";
    const TITLE: &'static str = "continue a lost account";

    fn type_hash() -> &'static [u8; 32] {
        static HASH: LazyLock<[u8; 32]> = LazyLock::new(|| keccak256(Succession::TYPE.as_bytes()));
        &HASH
    }

    fn fields(&self) -> Vec<(&'static str, Value<'_>)> {
        vec![
            ("account", Value::Address(self.account)),
            ("successor", Value::Address(self.successor)),
            ("salt", Value::Bytes32(self.salt)),
            ("timestamp", Value::Uint64(self.timestamp)),
        ]
    }
}

/// The commitment that a grant carries for `successor`.
#[must_use]
pub fn successor_hash(successor: &Account, salt: &[u8; 32]) -> [u8; 32] {
    let mut whole = [0; 52];
    whole[..20].copy_from_slice(&successor.0);
    whole[20..].copy_from_slice(salt);
    keccak256(&whole)
}

/// An unverified succession with its signature.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SignedSuccession {
    /// The statement.
    pub succession: Succession,
    /// Whether typed data or text was signed.
    pub scheme: Scheme,
    /// The successor's signature.
    pub signature: Signature,
}

impl SignedSuccession {
    /// Encodes the succession as an array: version (1), the fields in order, scheme, signature.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        let mut writer = Writer::new();
        writer.array(7);
        writer.uint(1);
        writer.bytes(&self.succession.account.0);
        writer.bytes(&self.succession.successor.0);
        writer.bytes(&self.succession.salt);
        writer.uint(self.succession.timestamp);
        writer.uint(self.scheme.number());
        writer.bytes(&self.signature.0);
        writer.finish()
    }

    /// Decodes a succession.
    ///
    /// # Errors
    /// [`CborError`] when the bytes are not the deterministic encoding of one.
    pub fn from_bytes(bytes: &[u8]) -> Result<Self, CborError> {
        let mut reader = Reader::new(bytes);
        reader.version_1(7)?;
        let succession = Succession {
            account: Account(reader.array_bytes()?),
            successor: Account(reader.array_bytes()?),
            salt: reader.array_bytes()?,
            timestamp: reader.uint()?,
        };
        let scheme = Scheme::from_number(reader.uint()?).ok_or(CborError::Type)?;
        let signature = Signature(reader.array_bytes()?);
        reader.end()?;
        Ok(Self {
            succession,
            scheme,
            signature,
        })
    }
}

/// The most claims in one list, and the longest claim: a statement followed by a grant (spec 6.4).
pub const MAX_CLAIMS: usize = 64;
const MAX_CLAIM_BYTES: usize = 640;

/// The longest list of claims.
pub const MAX_LIST_BYTES: usize = MAX_CLAIMS * (2 + MAX_CLAIM_BYTES);

/// A claim: the statement and, if it is known, a grant with the commitment that it opens.
#[must_use]
pub fn claim(statement: &SignedSuccession, grant: Option<&SignedGrant>) -> Vec<u8> {
    let mut writer = Writer::new();
    writer.array(2);
    writer.bytes(&statement.to_bytes());
    writer.bytes(&grant.map(SignedGrant::to_bytes).unwrap_or_default());
    writer.finish()
}

/// The statement and the grant of a claim, both unverified.
///
/// # Errors
/// [`CborError`] if it is malformed.
pub fn read_claim(bytes: &[u8]) -> Result<(SignedSuccession, Option<SignedGrant>), CborError> {
    let mut reader = Reader::new(bytes);
    reader.array_of(2)?;
    let statement = reader.bytes()?;
    let grant = reader.bytes()?;
    reader.end()?;
    let grant = (!grant.is_empty()).then(|| SignedGrant::from_bytes(grant));
    Ok((SignedSuccession::from_bytes(statement)?, grant.transpose()?))
}

/// A list of claims, each after its length.
#[must_use]
pub fn pack(claims: &[Vec<u8>]) -> Vec<u8> {
    let framed = claims.iter().take(MAX_CLAIMS).filter_map(|claim| {
        Some([&u16::try_from(claim.len()).ok()?.to_be_bytes()[..], claim].concat())
    });
    framed.flatten().collect()
}

/// The claims of a list, up to the first that is truncated or too long.
pub fn unpack(mut list: &[u8]) -> impl Iterator<Item = &[u8]> {
    let claims = std::iter::from_fn(move || {
        let (length, rest) = list.split_first_chunk()?;
        let (claim, rest) = rest.split_at_checked(u16::from_be_bytes(*length).into())?;
        list = rest;
        (claim.len() <= MAX_CLAIM_BYTES).then_some(claim)
    });
    claims.take(MAX_CLAIMS)
}
