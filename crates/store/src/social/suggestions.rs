//! Follow suggestions (friends of friends) and followers, from the public follows in stored feeds.

use ourspace_protocol::account::Account;
use rusqlite::params;

use crate::{
    db::{blob_refs::int, reader::Reader},
    error::StoreError,
};

/// Somebody whom those follow whom this home follows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Suggestion {
    /// Who.
    pub account: Account,
    /// How many of those whose feeds are here follow them in public.
    pub friends: u64,
    /// One of these, whom the home follows.
    pub friend: Account,
}

impl Reader<'_> {
    /// Whom those follow in public whom the home follows, and the home does not: the most followed
    /// first, at most `limit`.
    ///
    /// # Errors
    /// [`StoreError`] of the database.
    pub fn suggestions(&self, own: Account, limit: usize) -> Result<Vec<Suggestion>, StoreError> {
        let mut find = self.conn()?.prepare_cached(
            "SELECT followee, people,
               (SELECT min(address) FROM edge
                  JOIN follow ON follow.account = follower
                  JOIN account ON number = follower
                  WHERE edge.followee = followed.followee) AS friend
             FROM followed
             WHERE followee <> ?1
               AND followee NOT IN
                 (SELECT address FROM follow JOIN account ON number = follow.account)
               AND followee NOT IN (SELECT address FROM denied_account)
               AND friend IS NOT NULL
             ORDER BY people DESC, followee LIMIT ?2",
        )?;
        let rows = find.query_map(params![own.0, int(limit as u64)], |row| {
            let friends: i64 = row.get(1)?;
            Ok(Suggestion {
                account: Account(row.get(0)?),
                friends: friends.unsigned_abs(),
                friend: Account(row.get(2)?),
            })
        })?;
        Ok(rows.collect::<Result<_, _>>()?)
    }

    /// Of whose posts most other people here speak: they answer, quote, like them or pass them on. Without
    /// those whom the home follows, each with the number of people, at most `limit`.
    ///
    /// # Errors
    /// [`StoreError`] of the database.
    pub fn spoken_of(&self, own: Account, limit: usize) -> Result<Vec<(Account, u64)>, StoreError> {
        let mut find = self.conn()?.prepare_cached(
            "SELECT target, count(DISTINCT account) AS people FROM answer
             WHERE target <> ?1
               AND account NOT IN (SELECT number FROM account WHERE address = ?1)
               AND target NOT IN
                 (SELECT address FROM follow JOIN account ON number = follow.account)
               AND target NOT IN (SELECT address FROM denied_account)
             GROUP BY target ORDER BY people DESC, target LIMIT ?2",
        )?;
        let rows = find.query_map(params![own.0, int(limit as u64)], |row| {
            let people: i64 = row.get(1)?;
            Ok((Account(row.get(0)?), people.unsigned_abs()))
        })?;
        Ok(rows.collect::<Result<_, _>>()?)
    }

    /// Those who follow an account in public, as their feeds say where these are here, or as they have told it;
    /// at most `limit`.
    ///
    /// # Errors
    /// [`StoreError`] of the database.
    pub fn followers(&self, account: Account, limit: usize) -> Result<Vec<Account>, StoreError> {
        let mut find = self.conn()?.prepare_cached(
            "SELECT address FROM edge JOIN account ON number = follower WHERE followee = ?1
             UNION SELECT sender FROM notice WHERE target = ?1 AND reason = 'follow'
               AND sender NOT IN (SELECT address FROM account WHERE root IS NOT NULL)
             ORDER BY address LIMIT ?2",
        )?;
        let rows = find.query_map(params![account.0, int(limit as u64)], |row| {
            Ok(Account(row.get(0)?))
        })?;
        Ok(rows.collect::<Result<_, _>>()?)
    }
}
