//! Edges of the public follow graph, taken from stored feeds.

use std::collections::BTreeSet;

use ourspace_protocol::account::Account;
use rusqlite::{Connection, OptionalExtension as _, params};

use crate::error::StoreError;

/// Whether `other` is within two hops of an account's public follows.
pub(crate) fn is_near(
    conn: &Connection,
    account: Account,
    other: Account,
) -> Result<bool, StoreError> {
    let mut find = conn.prepare_cached(
        "SELECT 1 FROM account AS own WHERE own.address = ?1 AND (
           EXISTS (SELECT 1 FROM edge WHERE followee = ?2 AND follower = own.number)
           OR EXISTS (
             SELECT 1 FROM edge AS last
             CROSS JOIN account AS middle ON middle.number = last.follower
             CROSS JOIN edge AS first ON first.followee = middle.address AND first.follower = own.number
             WHERE last.followee = ?2))",
    )?;
    let found: Option<i64> = find
        .query_row(params![account.0, other.0], |row| row.get(0))
        .optional()?;
    Ok(found.is_some())
}

/// Replaces an account's public follow edges.
pub(crate) fn put_edges(
    conn: &Connection,
    follower: i64,
    followees: impl Iterator<Item = Account>,
) -> Result<(), StoreError> {
    let mut old = {
        let mut find = conn.prepare_cached("SELECT followee FROM edge WHERE follower = ?")?;
        let rows = find.query_map([follower], |row| row.get(0))?;
        rows.collect::<Result<BTreeSet<[u8; 20]>, _>>()?
    };
    for followee in followees {
        if !old.remove(&followee.0) {
            put_edge(conn, follower, followee, true)?;
        }
    }
    old.into_iter()
        .try_for_each(|followee| put_edge(conn, follower, Account(followee), false))
}

/// Adds or removes one edge.
pub(crate) fn put_edge(
    conn: &Connection,
    follower: i64,
    followee: Account,
    exists: bool,
) -> Result<(), StoreError> {
    let sql = match exists {
        true => "INSERT OR IGNORE INTO edge (follower, followee) VALUES (?, ?)",
        false => "DELETE FROM edge WHERE follower = ? AND followee = ?",
    };
    conn.prepare_cached(sql)?
        .execute(params![follower, followee.0])?;
    Ok(())
}
