//! Follow suggestions (friends of friends) and followers, from the public follows in stored feeds.

use ourspace_protocol::account::Account;
use rusqlite::params;

use crate::{
    db::{blob_refs::int, reader::Reader},
    error::StoreError,
};

/// An account followed by accounts that the user follows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Suggestion {
    /// The suggested account.
    pub account: Account,
    /// Number of stored feeds that publicly follow it.
    pub friends: u64,
    /// One such follower that the user follows.
    pub friend: Account,
}

impl Reader<'_> {
    /// Up to `limit` accounts that the user's follows publicly follow but the user does not, most
    /// followed first.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn suggestions(&self, own: Account, limit: usize) -> Result<Vec<Suggestion>, StoreError> {
        let mut find = self.conn()?.prepare_cached(
            "SELECT followee, people,
               (SELECT min(address) FROM edge
                  JOIN follow ON follow.account = follower
                  JOIN account ON number = follower
                  WHERE edge.followee = followed.followee) AS friend
             FROM followed
             WHERE NOT is_followed AND followee <> ?1
               AND NOT EXISTS (SELECT 1 FROM account JOIN follow ON account = number WHERE address = followee)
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

    /// Up to `limit` accounts that the user does not follow, ranked by how many others replied to,
    /// quoted, liked or reposted their posts. Returns each with that count.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn spoken_of(&self, own: Account, limit: usize) -> Result<Vec<(Account, u64)>, StoreError> {
        let mut find = self.conn()?.prepare_cached(
            "SELECT target, people - EXISTS (SELECT 1 FROM account JOIN answer ON account = number
                                             WHERE address = ?1 AND target = top.target) AS others
             FROM (SELECT * FROM discussed WHERE NOT is_followed AND target <> ?1
               AND NOT EXISTS (SELECT 1 FROM account JOIN follow ON account = number WHERE address = target)
               AND target NOT IN (SELECT address FROM denied_account)
               AND substr(target, 1, 7) <> x'00000000657874' -- placeholders of other networks
               ORDER BY people DESC, target LIMIT 4 * min(?2, 1000000)) AS top
             WHERE others > 0 ORDER BY others DESC, target LIMIT ?2",
)?;
        let rows = find.query_map(params![own.0, int(limit as u64)], |row| {
            let people: i64 = row.get(1)?;
            Ok((Account(row.get(0)?), people.unsigned_abs()))
        })?;
        Ok(rows.collect::<Result<_, _>>()?)
    }

    /// The number of accounts that a stored feed follows publicly.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn following_count(&self, account: Account) -> Result<u64, StoreError> {
        let mut find = self.conn()?.prepare_cached(
            "SELECT count(*) FROM account JOIN edge ON follower = number WHERE address = ?",
        )?;
        let count: i64 = find.query_row([account.0], |row| row.get(0))?;
        Ok(count.unsigned_abs())
    }

    /// Up to `limit` of an account's public followers, according to their feeds if stored, or else
    /// their follow notices.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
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
