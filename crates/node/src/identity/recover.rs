//! Account recovery: a successor signs a statement that it continues a lost account.
//!
//! The successor phrase alone is enough: it derives the successor's key, which derives the
//! commitment's salt. Any record or grant of the lost account shows whether it committed to this
//! successor.

use data_encoding::HEXLOWER;
use ourspace_protocol::{
    account::Account,
    eip712::TypedData as _,
    record::SignedRecord,
    signature::Scheme,
    succession::{SignedSuccession, Succession, successor_hash},
    time::Millis,
    verify::{Context, KnownGrants, Refusal, Verified, verify, verify_succession},
};
use ourspace_store::{Reader, StoreError};
use ourspace_wallet::{SecretKey, successor::Successor};

use crate::home::Home;

/// The setting that holds the hex-encoded statement, which every export includes.
pub(crate) const SUCCESSION: &str = "node.succession";

/// The setting with the time after which the old account's posts are a thief's.
pub(crate) const UNTIL: &str = "succession.until";

/// An error recovering an account.
#[derive(Debug, thiserror::Error)]
pub enum RecoverError {
    /// The supplied record is invalid.
    #[error("the lost account's signed record is not valid: {0}")]
    Record(Refusal),
    /// The record is another account's.
    #[error("this record belongs to {found}, not to the lost account {lost}")]
    OtherAccount {
        /// The record's account.
        found: Account,
        /// The account that was lost.
        lost: Account,
    },
    /// The wallet signed the record itself, so it carries no commitment.
    #[error(
        "this record was signed directly by the wallet and does not name a successor; use a record signed by a device"
    )]
    NoGrant,
    /// The account has no successor.
    #[error("the lost account did not set a successor, so it cannot be recovered")]
    NoSuccessor,
    /// The phrase is not the account's successor phrase.
    #[error(
        "this is not the successor phrase of {0}; check that you entered the successor phrase, and that it is for this account"
    )]
    NotTheSuccessor(Account),
    /// The lost account is the successor itself.
    #[error(
        "this is the recovery phrase of {0}, so the account is not lost; use it with `ourspace init --mnemonic -`. If it was stolen, enter the successor phrase here instead"
    )]
    NotLost(Account),
    /// The statement names a different successor.
    #[error("the succession statement is for {found}, not for this feed's account {expected}")]
    OtherSuccessor {
        /// The statement's signer.
        found: Account,
        /// The account of the accompanying feed.
        expected: Account,
    },
    /// The statement that accompanies a feed is invalid.
    #[error("the claim to continue another account is not valid: {0}")]
    Claim(Refusal),
    /// The statement failed verification.
    #[error("the succession statement is not valid ({0}); check this computer's clock")]
    Statement(Refusal),
}

/// The successor's statement that it continues `lost`.
///
/// # Errors
/// [`RecoverError::NotLost`].
pub fn statement(
    successor: &SecretKey,
    lost: Account,
    now: Millis,
) -> Result<SignedSuccession, RecoverError> {
    if successor.address() == lost {
        return Err(RecoverError::NotLost(lost));
    }
    let succession = Succession {
        account: lost,
        successor: successor.address(),
        salt: Successor::of(successor).salt,
        timestamp: now,
    };
    let scheme = Scheme::TypedData;
    let signature = successor.sign_digest(&succession.signing_hash(scheme));
    Ok(SignedSuccession {
        succession,
        scheme,
        signature,
    })
}

/// Verifies a statement as followers will, against a record of the lost account (its site's
/// `record.cbor`).
pub fn check(
    statement: &SignedSuccession,
    record: &[u8],
    now: Millis,
) -> Result<Verified<SignedSuccession>, RecoverError> {
    let lost = statement.succession.account;
    let context = Context {
        now,
        highest_epoch: 0,
    };
    let record = verify(record, context, &mut KnownGrants::new()).map_err(RecoverError::Record)?;
    let SignedRecord { record, grant, .. } = record.get();
    if record.account != lost {
        let found = record.account;
        return Err(RecoverError::OtherAccount { found, lost });
    }
    let grant = grant.as_ref().ok_or(RecoverError::NoGrant)?;
    let commitment = grant.grant.successor_hash;
    if commitment == [0; 32] {
        return Err(RecoverError::NoSuccessor);
    }
    verify_succession(&statement.to_bytes(), &lost, &commitment, now).map_err(|refusal| {
        match refusal {
            Refusal::NotTheSuccessor => RecoverError::NotTheSuccessor(lost),
            other => RecoverError::Statement(other),
        }
    })
}

/// Returns the account that a statement found with `successor`'s feed claims to continue. Verifies
/// only its signature and format; the commitment needs a record of the lost account ([`check`]).
///
/// # Errors
/// [`RecoverError::Claim`], [`RecoverError::OtherSuccessor`].
pub fn claim(bytes: &[u8], successor: Account, now: Millis) -> Result<Account, RecoverError> {
    let signed = SignedSuccession::from_bytes(bytes);
    let Succession {
        account,
        successor: found,
        salt,
        ..
    } = signed
        .map_err(|error| RecoverError::Claim(error.into()))?
        .succession;
    // The real commitment is unavailable, so derive one from the statement itself.
    let revealed = successor_hash(&found, &salt);
    verify_succession(bytes, &account, &revealed, now).map_err(RecoverError::Claim)?;
    match found == successor {
        true => Ok(account),
        false => Err(RecoverError::OtherSuccessor {
            found,
            expected: successor,
        }),
    }
}

/// Stores a statement in the successor's data directory.
///
/// # Errors
/// [`StoreError`] if the database fails.
pub fn keep(home: &Home, statement: &SignedSuccession) -> Result<(), StoreError> {
    let hex = HEXLOWER.encode(&statement.to_bytes());
    home.store()
        .write(|writer| writer.put_setting(SUCCESSION, &hex))
}

/// Excludes the old account's posts after `until` from imports.
///
/// # Errors
/// [`StoreError`] if the database fails.
pub fn set_cutoff(home: &Home, until: Millis) -> Result<(), StoreError> {
    home.store()
        .write(|writer| writer.put_setting(UNTIL, &until))
}

/// Returns the stored statement, if this account continues another.
///
/// # Errors
/// [`StoreError`] if the database fails.
pub fn kept(home: &Home) -> Result<Option<SignedSuccession>, StoreError> {
    kept_in(&home.store().read()?)
}

/// Like [`kept`], but reads from a snapshot.
///
/// # Errors
/// [`StoreError`] if the database fails.
pub fn kept_in(reader: &Reader<'_>) -> Result<Option<SignedSuccession>, StoreError> {
    let hex: Option<String> = reader.setting(SUCCESSION)?;
    let bytes = hex.and_then(|hex| HEXLOWER.decode(hex.as_bytes()).ok());
    Ok(bytes.and_then(|bytes| SignedSuccession::from_bytes(&bytes).ok()))
}
