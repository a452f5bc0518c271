//! The validation boundary that untrusted bytes must pass before being stored, shown or forwarded.
//!
//! Only [`verify`] and its siblings create a [`Verified`]. The local clock is used only to reject
//! future-dated records, so an abandoned feed stays valid forever. Checks run in a fixed order,
//! cheapest first, so every implementation reports the same error.

mod known;

pub use self::known::KnownGrants;
use self::known::Recalled;
use crate::{
    account::Account,
    cbor::{self, CborError},
    eip712::TypedData,
    grant::{self, Grant, SignedGrant},
    hash::sha256,
    limits,
    record::{Record, SignedRecord},
    signature::{Scheme, Signature},
    succession::{SignedSuccession, successor_hash},
    time::{MAX_MILLIS, Millis},
};

/// The reason a record, grant or succession was rejected. The names and their order are part of the
/// protocol: if several apply, the first is reported.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    /// More than [`limits::RECORD_BYTES`].
    #[error("the record is larger than {} bytes", limits::RECORD_BYTES)]
    TooLarge,
    /// Not the deterministic encoding, or a field has the wrong type or size.
    #[error("malformed data: {0}")]
    Malformed(CborError),
    /// From a later protocol version. Defer or ignore it.
    #[error("written for protocol version {0}; a newer version of OurSpace may be able to read it")]
    UnknownVersion(u64),
    /// A timestamp exceeds [`MAX_MILLIS`], or an epoch exceeds the timestamp of its record or
    /// grant. This bound ensures that an epoch can always be raised again.
    #[error("a timestamp or epoch is out of range")]
    NumberTooLarge,
    /// The root is not a directory (dag-pb).
    #[error("the root is not a directory")]
    RootNotADirectory,
    /// Parents are not strictly ascending, or one is zero.
    #[error("the parents are not in order")]
    ParentsUnordered,
    /// A location is empty, repeated or has characters outside of visible ASCII.
    #[error("a location is malformed")]
    LocationMalformed,
    /// The grant is another account's.
    #[error("the device authorization belongs to another account")]
    GrantOfAnotherAccount,
    /// A scope that this version does not know.
    #[error("the device authorization has an unknown scope")]
    UnknownScope,
    /// The grant ends before it begins.
    #[error("the device authorization expires before it starts")]
    GrantReversed,
    /// The grant lasts longer than [`limits::GRANT_LIFE`].
    #[error("the device authorization lasts longer than two years")]
    GrantTooLong,
    /// The record's epoch is not its grant's.
    #[error("the record's epoch does not match its device authorization")]
    EpochNotOfGrant,
    /// The record was signed before the grant began.
    #[error("the record predates its device authorization")]
    BeforeGrant,
    /// The record was signed after the grant ended.
    #[error("the record was signed after its device authorization expired")]
    AfterGrant,
    /// The succession does not match the commitment of the account's grants.
    #[error("this is not the successor that the account named")]
    NotTheSuccessor,
    /// No address can be recovered from the grant's signature.
    #[error("the device authorization's signature is malformed")]
    GrantSignatureMalformed,
    /// The grant was not signed by the account.
    #[error("the device authorization is not signed by the account")]
    GrantNotSignedByAccount,
    /// No address can be recovered from the signature.
    #[error("the signature is malformed")]
    SignatureMalformed,
    /// The signer is not the expected device (with a grant), account (without one) or successor.
    #[error("the signature does not match the stated signer")]
    NotSignedBySigner,
    /// A higher epoch of the account is known, so the signer's authorization was revoked.
    #[error("the device's authorization was revoked")]
    EpochSuperseded,
    /// More than [`limits::CLOCK_SKEW`] ahead of the local clock. Defer or ignore it.
    #[error("dated more than five minutes ahead of this computer's clock")]
    FromTheFuture,
}

impl From<CborError> for Refusal {
    fn from(error: CborError) -> Self {
        match error {
            CborError::Version(version) => Self::UnknownVersion(version),
            error => Self::Malformed(error),
        }
    }
}

impl Refusal {
    /// The name in the test vectors and in JSON.
    #[must_use]
    pub fn name(&self) -> &'static str {
        match self {
            Self::TooLarge => "too_large",
            Self::Malformed(_) => "malformed",
            Self::UnknownVersion(_) => "unknown_version",
            Self::NumberTooLarge => "number_too_large",
            Self::RootNotADirectory => "root_not_a_directory",
            Self::ParentsUnordered => "parents_unordered",
            Self::LocationMalformed => "location_malformed",
            Self::GrantOfAnotherAccount => "grant_of_another_account",
            Self::UnknownScope => "unknown_scope",
            Self::GrantReversed => "grant_reversed",
            Self::GrantTooLong => "grant_too_long",
            Self::EpochNotOfGrant => "epoch_not_of_grant",
            Self::BeforeGrant => "before_grant",
            Self::AfterGrant => "after_grant",
            Self::NotTheSuccessor => "not_the_successor",
            Self::GrantSignatureMalformed => "grant_signature_malformed",
            Self::GrantNotSignedByAccount => "grant_not_signed_by_account",
            Self::SignatureMalformed => "signature_malformed",
            Self::NotSignedBySigner => "not_signed_by_signer",
            Self::EpochSuperseded => "epoch_superseded",
            Self::FromTheFuture => "from_the_future",
        }
    }
}

/// Local state that verification depends on.
#[derive(Debug, Clone, Copy)]
pub struct Context {
    /// The current time.
    pub now: Millis,
    /// The highest epoch seen for the account, or 0 if none.
    pub highest_epoch: u64,
}

/// A value that [`verify`], [`verify_grant`] or [`verify_succession`] has accepted. There
/// is no other way to make one:
///
/// ```
/// # use ourspace_protocol::{account::Account, verify::Verified};
/// fn signer(value: &Verified<()>) -> Account {
///     value.signer()
/// }
/// ```
///
/// ```compile_fail,E0451
/// # use ourspace_protocol::{account::Account, verify::Verified};
/// fn forge(signer: Account) -> Verified<()> {
///     Verified { value: (), digest: [0; 32], signer }
/// }
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verified<T> {
    value: T,
    digest: [u8; 32],
    signer: Account,
}

impl<T> Verified<T> {
    /// The value.
    pub fn get(&self) -> &T {
        &self.value
    }

    /// The EIP-712 digest, used in parent references and as the message ID.
    #[must_use]
    pub fn digest(&self) -> [u8; 32] {
        self.digest
    }

    /// The address that signed it: a device's, or the account's own.
    #[must_use]
    pub fn signer(&self) -> Account {
        self.signer
    }
}

impl Verified<SignedRecord> {
    /// The record itself.
    #[must_use]
    pub fn record(&self) -> &Record {
        &self.value.record
    }

    /// The total order of records: epoch, then timestamp, then digest.
    #[must_use]
    pub fn order(&self) -> (u64, Millis, [u8; 32]) {
        (
            self.value.record.epoch,
            self.value.record.timestamp,
            self.digest,
        )
    }
}

/// Verifies a record and its grant.
///
/// `known` caches verified grants, which halves the cost of later records from the same device.
///
/// # Errors
/// The first [`Refusal`] in the order of the enum.
pub fn verify(
    bytes: &[u8],
    context: Context,
    known: &mut KnownGrants,
) -> Result<Verified<SignedRecord>, Refusal> {
    if bytes.len() > limits::RECORD_BYTES {
        return Err(Refusal::TooLarge);
    }
    let mut recalled = None;
    let signed = SignedRecord::decode(bytes, |encoded, grant| {
        recalled.insert(known.recall(encoded, &grant.grant)).digest
    })?;
    check_numbers(&signed)?;
    check_fields(&signed.record)?;
    if let (Some(grant), Some(recalled)) = (&signed.grant, recalled) {
        check_grant_fits(&signed.record, &grant.grant)?;
        check_grant_signature(grant, recalled, known)?;
    }
    let digest = signed.record.digest();
    let key = known.records.is_some().then(|| sha256(bytes));
    if key
        .zip(known.records.as_ref())
        .is_none_or(|(key, all)| !all.contains(&key))
    {
        check_signature(
            &signed.record,
            &digest,
            signed.scheme,
            signed.signature,
            signed.claimed_signer(),
        )?;
        known.remember_record(key);
    }
    if signed.record.epoch < context.highest_epoch {
        return Err(Refusal::EpochSuperseded);
    }
    check_not_ahead(signed.record.timestamp, context.now)?;
    let signer = signed.claimed_signer();
    Ok(Verified {
        value: signed,
        digest,
        signer,
    })
}

/// Verifies a standalone grant, as received by a device being linked.
///
/// The caller must check whether a higher epoch has revoked it.
///
/// # Errors
/// The first [`Refusal`] in the order of the enum.
pub fn verify_grant(
    bytes: &[u8],
    known: &mut KnownGrants,
) -> Result<Verified<SignedGrant>, Refusal> {
    let signed = SignedGrant::from_bytes(bytes)?;
    check_grant_numbers(&signed.grant)?;
    check_grant(&signed.grant)?;
    let recalled = known.recall(bytes, &signed.grant);
    check_grant_signature(&signed, recalled, known)?;
    let digest = recalled.digest;
    let signer = signed.grant.account;
    Ok(Verified {
        value: signed,
        digest,
        signer,
    })
}

/// Verifies that a succession is for `account` and matches `commitment`, the
/// [`successor_hash`](Grant::successor_hash) from one of the account's verified grants.
///
/// # Errors
/// The first [`Refusal`] in the order of the enum.
pub fn verify_succession(
    bytes: &[u8],
    account: &Account,
    commitment: &[u8; 32],
    now: Millis,
) -> Result<Verified<SignedSuccession>, Refusal> {
    let signed = SignedSuccession::from_bytes(bytes)?;
    let succession = &signed.succession;
    if succession.timestamp > MAX_MILLIS {
        return Err(Refusal::NumberTooLarge);
    }
    let revealed = successor_hash(&succession.successor, &succession.salt);
    if succession.account != *account || revealed != *commitment {
        return Err(Refusal::NotTheSuccessor);
    }
    let digest = succession.digest();
    let signer = succession.successor;
    check_signature(succession, &digest, signed.scheme, signed.signature, signer)?;
    check_not_ahead(succession.timestamp, now)?;
    Ok(Verified {
        value: signed,
        digest,
        signer,
    })
}

fn check_numbers(signed: &SignedRecord) -> Result<(), Refusal> {
    let record = &signed.record;
    if record.timestamp > MAX_MILLIS || record.epoch > record.timestamp {
        return Err(Refusal::NumberTooLarge);
    }
    signed
        .grant
        .as_ref()
        .map_or(Ok(()), |grant| check_grant_numbers(&grant.grant))
}

fn check_grant_numbers(grant: &Grant) -> Result<(), Refusal> {
    let latest = grant.issued_at.max(grant.expires_at);
    if latest > MAX_MILLIS || grant.epoch > grant.issued_at {
        return Err(Refusal::NumberTooLarge);
    }
    Ok(())
}

fn check_fields(record: &Record) -> Result<(), Refusal> {
    if !cbor::is_root(&record.root) {
        return Err(Refusal::RootNotADirectory);
    }
    let ascending = record.parents.windows(2).all(|pair| pair[0] < pair[1]);
    if !ascending || record.parents.contains(&[0; 32]) {
        return Err(Refusal::ParentsUnordered);
    }
    for (at, location) in record.locations.iter().enumerate() {
        let visible = !location.is_empty() && location.bytes().all(|b| b.is_ascii_graphic());
        if !visible || record.locations[..at].contains(location) {
            return Err(Refusal::LocationMalformed);
        }
    }
    Ok(())
}

fn check_grant_fits(record: &Record, grant: &Grant) -> Result<(), Refusal> {
    if grant.account != record.account {
        return Err(Refusal::GrantOfAnotherAccount);
    }
    check_grant(grant)?;
    if grant.epoch != record.epoch {
        return Err(Refusal::EpochNotOfGrant);
    }
    if record.timestamp < grant.issued_at {
        return Err(Refusal::BeforeGrant);
    }
    if record.timestamp > grant.expires_at {
        return Err(Refusal::AfterGrant);
    }
    Ok(())
}

fn check_grant(grant: &Grant) -> Result<(), Refusal> {
    if grant.scope != grant::PUBLISH {
        return Err(Refusal::UnknownScope);
    }
    if grant.expires_at < grant.issued_at {
        return Err(Refusal::GrantReversed);
    }
    if grant.expires_at - grant.issued_at > limits::GRANT_LIFE {
        return Err(Refusal::GrantTooLong);
    }
    Ok(())
}

fn check_grant_signature(
    signed: &SignedGrant,
    recalled: Recalled,
    known: &mut KnownGrants,
) -> Result<(), Refusal> {
    if recalled.good {
        return Ok(());
    }
    check_signature(
        &signed.grant,
        &recalled.digest,
        signed.scheme,
        signed.signature,
        signed.grant.account,
    )
    .map_err(|refusal| match refusal {
        Refusal::NotSignedBySigner => Refusal::GrantNotSignedByAccount,
        _ => Refusal::GrantSignatureMalformed,
    })?;
    known.remember(recalled);
    Ok(())
}

/// Whether `expected` signed the value with this digest.
fn check_signature<T: TypedData>(
    value: &T,
    digest: &[u8; 32],
    scheme: Scheme,
    signature: Signature,
    expected: Account,
) -> Result<(), Refusal> {
    let signer = match scheme {
        Scheme::TypedData => signature.signer(digest),
        Scheme::PersonalText => value.signer(scheme, &signature),
    }
    .map_err(|_| Refusal::SignatureMalformed)?;
    if signer == expected {
        Ok(())
    } else {
        Err(Refusal::NotSignedBySigner)
    }
}

fn check_not_ahead(timestamp: Millis, now: Millis) -> Result<(), Refusal> {
    if timestamp > now.saturating_add(limits::CLOCK_SKEW) {
        return Err(Refusal::FromTheFuture);
    }
    Ok(())
}
