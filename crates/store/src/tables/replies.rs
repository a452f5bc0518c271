//! Index of references between items, from which threads are built.

use ourspace_protocol::{
    account::Account,
    feed::model::{Item, ItemId, Kind, Target},
    notice::Reason,
};
use rusqlite::{Connection, params};

use crate::{
    error::StoreError,
    tables::{
        codec::Codec,
        columns::{instant, key_and_source},
        values,
    },
};

/// Setting key for the index version.
const NAME: &str = "store.answers";
const VERSION: u32 = 2;

/// The items that `item` refers to, and how: its target and its thread's root.
fn about(item: &Item) -> impl Iterator<Item = (Account, ItemId, Reason)> {
    let reason = match item.kind {
        // Unused: a standalone post has no target.
        Kind::Post => Reason::Thread,
        Kind::Reply => Reason::Reply,
        Kind::Repost => Reason::Repost,
        Kind::Quote => Reason::Quote,
        Kind::Like => Reason::Like,
        Kind::Vote => Reason::Vote,
    };
    let about = item.about.iter();
    let targets = about.flat_map(move |about| {
        let thread = about.thread.iter().map(|first| (first, Reason::Thread));
        std::iter::once((&about.target, reason)).chain(thread)
    });
    targets.filter_map(|(target, reason)| match target {
        Target::Item(account, id) => Some((*account, *id, reason)),
        Target::Url(_) => None,
    })
}

/// Indexes an item's references.
pub(crate) fn add(conn: &Connection, account: i64, item: &Item) -> Result<(), StoreError> {
    for (target, id, reason) in about(item) {
        // The target comes first, so a direct reply to the thread's root is indexed as a reply.
        let mut put = conn.prepare_cached(
            "INSERT OR IGNORE INTO answer (target, item, account, id, reason, date)
             VALUES (?, ?, ?, ?, ?, ?)",
        )?;
        let by = item.id.0;
        let date = instant(item.date)?;
        put.execute(params![target.0, id.0, account, by, reason.name(), date])?;
    }
    Ok(())
}

/// Removes an item's references from the index.
pub(crate) fn remove(conn: &Connection, account: i64, item: &Item) -> Result<(), StoreError> {
    for (target, id, _) in about(item) {
        let mut drop = conn.prepare_cached(
            "DELETE FROM answer WHERE target = ? AND item = ? AND account = ? AND id = ?",
        )?;
        drop.execute(params![target.0, id.0, account, item.id.0])?;
    }
    Ok(())
}

/// Builds the index once for a database that predates it.
pub(crate) fn fill(conn: &Connection, codec: &Codec) -> Result<(), StoreError> {
    if values::get(conn, NAME)? == Some(VERSION) {
        return Ok(());
    }
    let tx = conn.unchecked_transaction()?;
    for table in ["post", "reaction"] {
        let sql = format!("SELECT date, id, source, account FROM {table}");
        let mut find = tx.prepare(&sql)?;
        let mut rows = find.query([])?;
        while let Some(row) = rows.next()? {
            let (key, source) = key_and_source(row)?;
            let item = codec.decode(&tx, key, source)?;
            add(&tx, row.get(3)?, &item)?;
        }
    }
    values::put(&tx, NAME, &VERSION)?;
    tx.commit()?;
    Ok(())
}
