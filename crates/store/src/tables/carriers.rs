//! The index of carriers, which is also the queue of those to decrypt. It changes in the same
//! transaction as the feed, so a crash loses none.

use ourspace_protocol::{carrier, dag::Cid, feed::model::Item};
use rusqlite::{Connection, params};

use super::{
    codec::Codec,
    columns::{instant, key_and_source},
    values,
};
use crate::error::StoreError;

/// The setting that is present once existing carriers are indexed.
const FILLED: &str = "store.carriers";

/// How far a carrier has been processed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CarrierState {
    /// Added, changed or deleted since it was last processed.
    Due = 0,
    /// Processed.
    Done = 1,
    /// None of the stored keys opens it. It is tried again when its author sends a key.
    Locked = 2,
    /// Dropped as invalid.
    Invalid = 3,
    /// In the feed of an account that the user has never added as a friend or contact.
    Ignored = 4,
    /// The user's relay of an item that its author has deleted.
    Obsolete = 5,
    /// A Tox ID or an outbox, which has yet to be processed.
    Chat = 6,
    /// An outbox without an envelope for this device. It is tried again like a locked carrier.
    OtherReaders = 7,
}

/// Indexes an item if it is a carrier, and counts its detached files as used by the feed.
pub(crate) fn add(conn: &Connection, account: i64, item: &Item) -> Result<(), StoreError> {
    if carrier::is_carrier(item) {
        let has_files = !count_files(conn, account, item, 1)?.is_empty();
        // The user's own feed is the only one that is not followed.
        let mut put = conn.prepare_cached(
            "INSERT OR REPLACE INTO carrier (address, id, date, has_files, state)
             SELECT address, ?2, ?3, ?4, iif(EXISTS (SELECT 1 FROM follow WHERE account = ?1)
               AND NOT EXISTS (SELECT 1 FROM membership WHERE address = account.address)
               AND account.address NOT IN chat_member
               AND NOT EXISTS (SELECT 1 FROM contact WHERE peer = account.address), ?5, ?6)
             FROM account WHERE number = ?1",
        )?;
        let ignored = CarrierState::Ignored as i64;
        let due = CarrierState::Due as i64;
        put.execute(params![
            account,
            item.id.0,
            instant(item.date)?,
            has_files,
            ignored,
            due
        ])?;
    }
    Ok(())
}

/// Queues the removal of a carrier, and returns the files that it listed.
pub(crate) fn remove(conn: &Connection, account: i64, item: &Item) -> Result<Vec<Cid>, StoreError> {
    if !carrier::is_carrier(item) {
        return Ok(Vec::new());
    }
    let mut queue = conn.prepare_cached(
        "UPDATE carrier SET state = ?3, has_files = 0
         WHERE address = (SELECT address FROM account WHERE number = ?1) AND id = ?2",
    )?;
    queue.execute(params![account, item.id.0, CarrierState::Due as i64])?;
    count_files(conn, account, item, -1)
}

fn count_files(
    conn: &Connection,
    account: i64,
    item: &Item,
    by: i64,
) -> Result<Vec<Cid>, StoreError> {
    let mut count = conn.prepare_cached(
        "INSERT INTO file_use (digest, account, path, size, uses) VALUES (?1, ?2, ?3, ?4, ?5)
         ON CONFLICT DO UPDATE SET uses = uses + ?5",
    )?;
    let mut unused =
        conn.prepare_cached("DELETE FROM file_use WHERE digest = ? AND account = ? AND uses <= 0")?;
    let files = carrier::files(item);
    for file in &files {
        let digest = file.cid.digest();
        let path = format!("detached/{}", file.cid);
        count.execute(params![digest, account, path, instant(file.size)?, by])?;
        unused.execute(params![digest, account])?;
    }
    Ok(files.iter().map(|file| file.cid).collect())
}

/// Indexes the carriers that an older version mirrored as ordinary likes.
pub(crate) fn fill(conn: &Connection, codec: &Codec) -> Result<(), StoreError> {
    if values::get::<bool>(conn, FILLED)?.is_some() {
        return Ok(());
    }
    let tx = conn.unchecked_transaction()?;
    {
        let mut find = tx.prepare("SELECT date, id, source, account FROM reaction")?;
        let mut rows = find.query([])?;
        while let Some(row) = rows.next()? {
            let (key, source) = key_and_source(row)?;
            add(&tx, row.get(3)?, &codec.decode(&tx, key, source)?)?;
        }
    }
    values::put(&tx, FILLED, &true)?;
    Ok(tx.commit()?)
}
