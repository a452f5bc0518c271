//! A verified claim to continue an account.

use data_encoding::HEXLOWER;
use ourspace_protocol::{
    account::Account,
    delta::Delta,
    feed::model::Profile,
    grant::SignedGrant,
    limits::DELTA_BYTES,
    record::SignedRecord,
    succession::{self, SignedSuccession, successor_hash},
    time::{MAX_MILLIS, Millis},
    verify::{KnownGrants, verify_grant, verify_succession},
};
use serde::{Deserialize, Serialize};

/// The key of the statement in a profile's `more`.
pub(crate) const STATEMENT: &str = "succession";

/// A statement that its successor has signed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Claim {
    pub(crate) account: Account,
    pub(crate) successor: Account,
    /// The commitment that it opens.
    pub(crate) commitment: [u8; 32],
    /// The date of a grant of the account with that commitment. Without one, it proves nothing.
    pub(crate) granted: Option<Millis>,
    /// Its encoding, in hexadecimal.
    encoded: String,
}

impl Claim {
    /// Verifies a statement, whatever its date. A grant that does not prove it is left out.
    pub(crate) fn new(statement: &SignedSuccession, grant: Option<&SignedGrant>) -> Option<Self> {
        let succession = &statement.succession;
        let account = succession.account;
        let commitment = successor_hash(&succession.successor, &succession.salt);
        verify_succession(&statement.to_bytes(), &account, &commitment, MAX_MILLIS).ok()?;
        let grant = grant.filter(|one| {
            (one.grant.account, one.grant.successor_hash) == (account, commitment)
                && verify_grant(&one.to_bytes(), &mut KnownGrants::new()).is_ok()
        });
        (succession.successor != account).then(|| Self {
            account,
            successor: succession.successor,
            commitment,
            granted: grant.map(|one| one.grant.issued_at),
            encoded: HEXLOWER.encode(&succession::claim(statement, grant)),
        })
    }

    /// Parses and verifies the claim of a peer.
    pub(crate) fn read(bytes: &[u8]) -> Option<Self> {
        let (statement, grant) = succession::read_claim(bytes).ok()?;
        Self::new(&statement, grant.as_ref())
    }

    pub(crate) fn to_bytes(&self) -> Vec<u8> {
        HEXLOWER.decode(self.encoded.as_bytes()).unwrap_or_default()
    }

    /// The claim with the first of these grants that has its commitment, if one has.
    pub(super) fn proven_by<'g>(&self, mut grants: impl Iterator<Item = &'g SignedGrant>) -> Self {
        let proven = grants
            .find(|one| one.grant.successor_hash == self.commitment)
            .and_then(|grant| {
                Self::new(
                    &succession::read_claim(&self.to_bytes()).ok()?.0,
                    Some(grant),
                )
            });
        proven.unwrap_or_else(|| self.clone())
    }
}

/// The claim in a notice. The notice need not be verified, because a statement is signed itself.
pub(crate) fn in_notice(record: &[u8], delta: &[u8]) -> Option<Claim> {
    let key = STATEMENT.as_bytes();
    if delta.len() > DELTA_BYTES || !delta.windows(key.len()).any(|window| window == key) {
        return None;
    }
    let record = SignedRecord::from_bytes(record).ok()?.record;
    in_profile(
        &Delta::from_bytes(delta, &record.delta)
            .ok()?
            .changes
            .profile?,
    )
}

pub(super) fn in_profile(profile: &Profile) -> Option<Claim> {
    let bytes = HEXLOWER
        .decode(profile.more.get(STATEMENT)?.value.as_bytes())
        .ok()?;
    Claim::new(&SignedSuccession::from_bytes(&bytes).ok()?, None)
}
