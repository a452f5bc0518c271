//! Pins each account's first commitment to a successor (spec 6.3).

use ourspace_protocol::{account::Account, grant::SignedGrant, time::Millis};
use rusqlite::{Connection, OptionalExtension as _, params};

use crate::error::StoreError;

/// How a commitment became known.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CommitmentOrigin {
    /// With the account's first known grant.
    First = 0,
    /// After a grant without one.
    Late = 1,
    /// The user's own, made up for an existing key. That of an earlier grant replaces it.
    Provisional = 2,
}

/// An account's pinned commitment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Commitment {
    /// The hash of the successor and its salt; zero while no grant has had one.
    pub hash: [u8; 32],
    /// How it became known.
    pub origin: CommitmentOrigin,
    /// When it was first seen; zero until it is stamped.
    pub seen: Millis,
    /// The grant that carried it.
    pub grant: SignedGrant,
}

pub(crate) fn get(conn: &Connection, account: Account) -> Result<Option<Commitment>, StoreError> {
    let sql = "SELECT origin, seen, grant_bytes FROM commitment WHERE address = ?";
    let mut find = conn.prepare_cached(sql)?;
    let row = find.query_row([account.0], |row| {
        Ok((row.get(0)?, row.get(1)?, row.get(2)?))
    });
    let Some((origin, seen, bytes)): Option<(i64, i64, Vec<u8>)> = row.optional()? else {
        return Ok(None);
    };
    let grant = SignedGrant::from_bytes(&bytes).map_err(|_| StoreError::damaged("commitment"))?;
    Ok(Some(Commitment {
        hash: grant.grant.successor_hash,
        origin: match origin {
            0 => CommitmentOrigin::First,
            1 => CommitmentOrigin::Late,
            _ => CommitmentOrigin::Provisional,
        },
        seen: seen.unsigned_abs(),
        grant,
    }))
}

/// The commitment after one more grant has been seen.
pub(crate) fn next(old: Option<Commitment>, grant: &SignedGrant) -> Commitment {
    let hash = grant.grant.successor_hash;
    let origin = match old {
        None => CommitmentOrigin::First,
        Some(old) if hash == [0; 32] || hash == old.hash => return old,
        Some(old) if old.hash == [0; 32] => CommitmentOrigin::Late,
        Some(old)
            if old.origin == CommitmentOrigin::Provisional
                && grant.grant.issued_at < old.grant.grant.issued_at =>
        {
            CommitmentOrigin::First
        }
        Some(old) => return old,
    };
    Commitment {
        hash,
        origin,
        seen: 0,
        grant: grant.clone(),
    }
}

/// The commitment of a data directory that has grants from before commitments were pinned.
pub(crate) fn of_grants(mut grants: Vec<SignedGrant>) -> Option<Commitment> {
    grants.sort_by_key(|one| (one.grant.epoch, one.grant.issued_at));
    grants
        .iter()
        .fold(None, |old, grant| Some(next(old, grant)))
}

pub(crate) fn put(conn: &Connection, one: &Commitment) -> Result<(), StoreError> {
    let mut put =
        conn.prepare_cached("INSERT OR REPLACE INTO commitment VALUES (?, ?, ?, ?, ?)")?;
    let account = one.grant.grant.account;
    let seen = super::columns::instant(one.seen)?;
    put.execute(params![
        account.0,
        one.hash,
        one.origin as i64,
        seen,
        one.grant.to_bytes()
    ])?;
    Ok(())
}
