//! Invalidation of sending keys when the set of recipients may have changed.

use ourspace_protocol::account::Account;
use rusqlite::{Connection, params};

use super::{columns::instant, values};
use crate::error::StoreError;

const GENERATION: &str = "store.recipients";

/// A counter of the changes to friends, groups and device keys.
pub(crate) fn generation(conn: &Connection) -> Result<u64, StoreError> {
    Ok(values::get(conn, GENERATION)?.unwrap_or(0))
}

/// Counts such a change.
pub(crate) fn changed(conn: &Connection) -> Result<(), StoreError> {
    values::put(conn, GENERATION, &(generation(conn)? + 1))
}

/// Drops an account's device keys and Tox IDs from before an epoch. This is part of the transaction that stores
/// a revocation, so nothing is encrypted for a revoked device afterwards.
pub(crate) fn revoke(conn: &Connection, account: Account, epoch: u64) -> Result<(), StoreError> {
    let mut drop = conn.prepare_cached("DELETE FROM device_key WHERE address = ? AND epoch < ?")?;
    let mut drop_id =
        conn.prepare_cached("DELETE FROM tox_device WHERE address = ? AND epoch < ?")?;
    let values = params![account.0, instant(epoch)?];
    match drop.execute(values)? + drop_id.execute(values)? {
        0 => Ok(()),
        _ => changed(conn),
    }
}
