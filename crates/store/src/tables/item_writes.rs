//! Writes items and tombstones, and keeps their indexes up to date.

use std::hash::{BuildHasher, RandomState};

use ourspace_protocol::feed::model::{Item, ItemId, ItemKey, Tombstone};
use rusqlite::{Connection, params};

use crate::{
    error::StoreError,
    tables::{
        codec::Encoder, columns::instant, item_indexes, items::Newest, replies, search_buffer,
        tokenizer::indexed, view::View,
    },
};

/// Replaces all versions of an item.
pub(crate) fn put_versions(
    view: View<'_>,
    encoder: &mut Encoder,
    account: i64,
    id: ItemId,
    versions: &[Item],
) -> Result<(), StoreError> {
    let old = view.newest(account, id)?;
    if old.is_some() {
        let mut drop = view
            .conn
            .prepare_cached("DELETE FROM version WHERE account = ? AND id = ?")?;
        drop.execute(params![account, id.0])?;
        wake_copies(view.conn, account, id)?;
    }
    let (newest, older) = match versions.split_first() {
        Some((newest, older)) => (Some(newest), older),
        None => (None, versions),
    };
    replace_newest(view, encoder, account, old.as_ref(), newest)?;
    for (place, item) in (1i64..).zip(older) {
        let mut put = view.conn.prepare_cached(
            "INSERT INTO version (account, id, place, date, source) VALUES (?, ?, ?, ?, ?)",
        )?;
        put.execute(params![
            account,
            id.0,
            place,
            instant(item.date)?,
            encoder.encode(item)
        ])?;
    }
    Ok(())
}

fn replace_newest(
    view: View<'_>,
    encoder: &mut Encoder,
    account: i64,
    old: Option<&Newest>,
    new: Option<&Item>,
) -> Result<(), StoreError> {
    let kept = match old {
        Some(old) => {
            replies::remove(view.conn, account, &old.item)?;
            item_indexes::set(view.conn, account, &old.item, false)?;
            encoder
                .unlisted
                .extend(super::carriers::remove(view.conn, account, &old.item)?);
            take_out(view.conn, encoder, account, old, new)?
        }
        None => None,
    };
    if let Some(item) = new
        && let Some(label) = put_newest(view, encoder, account, item, kept)?
    {
        count_posts(view.conn, account, 1)?;
        queue_for_numbering(view.conn, label, item)?;
    }
    Ok(())
}

/// Adds items that have no version yet.
pub(crate) fn add_all(
    view: View<'_>,
    encoder: &mut Encoder,
    account: i64,
    items: &[&Item],
) -> Result<(), StoreError> {
    let is_numbering = is_numbering(view.conn)?;
    let mut posts = 0;
    for item in items {
        if let Some(label) = put_newest(view, encoder, account, item, None)? {
            posts += 1;
            if is_numbering {
                queue_for_numbering(view.conn, label, item)?;
            }
        }
    }
    if posts > 0 {
        count_posts(view.conn, account, posts)?;
    }
    Ok(())
}

/// Stores and indexes an item, in the row `kept` if it has one. Returns the label of a post's new row.
fn put_newest(
    view: View<'_>,
    encoder: &mut Encoder,
    account: i64,
    item: &Item,
    kept: Option<i64>,
) -> Result<Option<i64>, StoreError> {
    replies::add(view.conn, account, item)?;
    item_indexes::set(view.conn, account, item, true)?;
    super::carriers::add(view.conn, account, item)?;
    let source = encoder.encode(item);
    let date = instant(item.date)?;
    if !item.kind.is_post() {
        let mut put = view.conn.prepare_cached(
            "INSERT INTO reaction (account, date, id, ends, source) VALUES (?, ?, ?, ?, ?)",
        )?;
        put.execute(params![
            account,
            date,
            item.id.0,
            item.id.ends_page(),
            source
        ])?;
        return Ok(None);
    }
    let label = if let Some(label) = kept {
        let mut put = view
            .conn
            .prepare_cached("UPDATE post SET source = ? WHERE label = ?")?;
        put.execute(params![source, label])?;
        label
    } else {
        let label = free_label(view.conn, item.key())?;
        let mut put = view.conn.prepare_cached(
            "INSERT INTO post (label, account, date, id, ends, source) VALUES (?, ?, ?, ?, ?, ?)",
        )?;
        put.execute(params![
            label,
            account,
            date,
            item.id.0,
            item.id.ends_page(),
            source
        ])?;
        label
    };
    encoder.fresh.add(view.conn, label, indexed(item))?;
    encoder.count(view.conn, view.codec)?;
    Ok(kept.is_none().then_some(label))
}

fn is_numbering(conn: &Connection) -> Result<bool, StoreError> {
    Ok(conn
        .prepare_cached("SELECT 1 FROM setting WHERE name = ?")?
        .exists([NUMBERED])?)
}

/// Adjusts an account's post count. A trigger would give each statement a journal, and flush the search index.
fn count_posts(conn: &Connection, account: i64, change: i64) -> Result<(), StoreError> {
    let sql = "INSERT OR FAIL INTO item_count (account, post) VALUES (?1, ?2) ON CONFLICT DO UPDATE SET post = post + ?2";
    conn.prepare_cached(sql)?.execute([account, change])?;
    Ok(())
}

/// The setting without which no post gets a numeric ID. Below `i64::MAX`, numbering starts anew.
pub(crate) const NUMBERED: &str = "store.numbered";

pub(crate) fn queue_for_numbering(
    conn: &Connection,
    label: i64,
    item: &Item,
) -> Result<(), StoreError> {
    if is_numbering(conn)? {
        let written = if item.origin.is_some() || item.edits > 0 {
            item.date
        } else {
            item.written()
        };
        let sql = "INSERT OR IGNORE INTO unnumbered
            SELECT date, address, id, ?2 FROM post JOIN account ON number = account WHERE label = ?1
            UNION ALL SELECT date, address, id, ?2 FROM private_item WHERE label = ?1 AND is_post";
        conn.prepare_cached(sql)?
            .execute([label, instant(written)?])?;
    }
    Ok(())
}

/// Removes the version that `new` replaces. Returns the post's label if it can be reused.
fn take_out(
    conn: &Connection,
    encoder: &mut Encoder,
    account: i64,
    old: &Newest,
    new: Option<&Item>,
) -> Result<Option<i64>, StoreError> {
    let Some(label) = old.label else {
        let mut drop =
            conn.prepare_cached("DELETE FROM reaction WHERE account = ? AND date = ? AND id = ?")?;
        drop.execute(params![account, instant(old.item.date)?, old.item.id.0])?;
        return Ok(None);
    };
    if !encoder.fresh.remove(label) {
        search_buffer::remove(conn, label, &old.item)?;
    }
    if new.is_some_and(|new| new.kind.is_post() && new.date == old.item.date) {
        return Ok(Some(label));
    }
    let mut drop = conn.prepare_cached("DELETE FROM post WHERE label = ?")?;
    drop.execute([label])?;
    count_posts(conn, account, -1)?;
    Ok(None)
}

/// Milliseconds per label (a post's row ID): a power of two near a quarter second. Finer labels
/// would enlarge the search index (30 bytes per post at 1 ms); coarser ones would collide often
/// with many authors.
pub(crate) const LABEL_MILLIS: u64 = 256;

/// Finds an unused label, starting with the one for the item's date. On a collision, probes
/// randomly in a window after it that doubles each time, so n posts with the same date spread over
/// a few times n labels.
pub(crate) fn free_label(conn: &Connection, key: ItemKey) -> Result<i64, StoreError> {
    let base = instant(key.date / LABEL_MILLIS)?;
    let random = RandomState::new();
    let mut taken = conn.prepare_cached(
        "SELECT 1 FROM post WHERE label = ?1 UNION ALL SELECT 1 FROM private_item WHERE label = ?1",
    )?;
    let mut label = base;
    let mut stretch: u32 = 0;
    while taken.exists([label])? {
        stretch += 1;
        let reach = (1u64 << stretch.min(40)) - 1;
        let step = random.hash_one((key.id.0, stretch)) & reach;
        label = base.saturating_add(i64::try_from(step).unwrap_or(0));
    }
    Ok(label)
}

/// Writes a tombstone, replacing any other for the same item.
pub(crate) fn put_tombstone(
    conn: &Connection,
    account: i64,
    tombstone: Tombstone,
) -> Result<(), StoreError> {
    let Tombstone { date, id } = tombstone;
    let mut drop = conn.prepare_cached("DELETE FROM tombstone WHERE account = ? AND id = ?")?;
    drop.execute(params![account, id.0])?;
    let mut put =
        conn.prepare_cached("INSERT INTO tombstone (account, date, id, ends) VALUES (?, ?, ?, ?)")?;
    put.execute(params![account, instant(date)?, id.0, id.ends_page()])?;
    wake_copies(conn, account, id)
}

/// Queues an edit or deletion for the item's copies on other networks, whichever device made it.
fn wake_copies(conn: &Connection, account: i64, id: ItemId) -> Result<(), StoreError> {
    let mut wake = conn.prepare_cached(
        "UPDATE foreign_copy SET due = 0, revision = revision + 1
         WHERE id = ?2 AND address = (SELECT address FROM account WHERE number = ?1)",
    )?;
    wake.execute(params![account, id.0])?;
    Ok(())
}
