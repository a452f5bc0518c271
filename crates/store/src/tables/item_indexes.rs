//! The indexes of posts with attachments, of events, and of likes and reposts of web pages.

use ourspace_protocol::{
    carrier::is_carrier,
    event::Event,
    feed::model::{Item, Kind, Target},
    hash::sha256,
};
use rusqlite::{Connection, params};

use super::{
    codec::Codec,
    columns::{instant, key_and_source},
    values,
};
use crate::error::StoreError;

/// The setting that is present once existing items are indexed.
pub(crate) const FILLED: &str = "store.item_indexes";

pub(crate) fn url_hash(url: &str) -> [u8; 8] {
    sha256(url.as_bytes())
        .first_chunk()
        .copied()
        .unwrap_or_default()
}

/// Adds an item to the indexes, or removes it.
pub(crate) fn set(
    conn: &Connection,
    account: i64,
    item: &Item,
    is_present: bool,
) -> Result<(), StoreError> {
    if item.kind.is_post() && !item.attachments.is_empty() {
        let mut change = conn.prepare_cached(match is_present {
            true => "INSERT OR IGNORE INTO media_post VALUES (?, ?, ?)",
            false => "DELETE FROM media_post WHERE date = ? AND id = ? AND account = ?",
        })?;
        change.execute(params![instant(item.date)?, item.id.0, account])?;
    }
    match Event::of(item) {
        Some(event) if is_present => {
            let mut add = conn.prepare_cached("REPLACE INTO event_post VALUES (?, ?, ?)")?;
            add.execute(params![account, item.id.0, instant(event.over_at())?])?;
        }
        Some(_) => {
            let sql = "DELETE FROM event_post WHERE account = ? AND id = ?";
            conn.prepare_cached(sql)?
                .execute(params![account, item.id.0])?;
        }
        None => {}
    }
    if let Some(Target::Url(url)) = item.about.as_ref().map(|about| &about.target)
        && matches!(item.kind, Kind::Like | Kind::Repost)
        && !is_carrier(item)
    {
        let mut change = conn.prepare_cached(match is_present {
            true => "INSERT OR IGNORE INTO web_answer VALUES (?, ?, ?)",
            false => "DELETE FROM web_answer WHERE account = ? AND url = ? AND id = ?",
        })?;
        change.execute(params![account, url_hash(url), item.id.0])?;
    }
    Ok(())
}

/// Builds the indexes once for a database that predates them. A damaged item is left out.
pub(crate) fn fill(conn: &Connection, codec: &Codec) -> Result<(), StoreError> {
    if values::get::<bool>(conn, FILLED)?.is_some() {
        return Ok(());
    }
    let tx = conn.unchecked_transaction()?;
    for table in ["post", "reaction"] {
        let mut find = tx.prepare(&format!("SELECT date, id, source, account FROM {table}"))?;
        let mut rows = find.query([])?;
        while let Some(row) = rows.next()? {
            if let Ok(item) =
                key_and_source(row).and_then(|(key, source)| codec.decode(&tx, key, source))
            {
                set(&tx, row.get(3)?, &item, true)?;
            }
        }
    }
    values::put(&tx, FILLED, &true)?;
    Ok(tx.commit()?)
}
