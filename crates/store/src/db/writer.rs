//! Write transaction: atomic and durable.

use std::cell::{Cell, RefCell};

use ourspace_protocol::account::Account;
use rusqlite::{Connection, OptionalExtension};

use crate::{
    blobs::{changes::FileChanges, volume::Volumes},
    db::shared::Shared,
    error::StoreError,
    tables::{
        codec::{Codec, Encoder},
        feed::Feed,
        pending::Pending,
        view::View,
    },
};

/// What a commit may have changed. Each scope includes those before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ChangeScope {
    /// Conversations, and the outbox carriers in the user's feed.
    Messages,
    /// Other people's feeds, keys, contacts, and the follows that friends and groups need.
    People,
    /// Anything, such as the user's settings and posts.
    Any,
}

/// A write transaction, created by [`Store::write`](crate::Store::write).
///
/// Reads see the transaction's own writes.
#[derive(Debug)]
pub struct Writer<'w> {
    pub(crate) shared: &'w Shared,
    pub(crate) conn: &'w Connection,
    pub(crate) codec: &'w Codec,
    pub(crate) encoder: &'w RefCell<Encoder>,
    pub(crate) volumes: &'w Volumes,
    pub(crate) files: &'w RefCell<FileChanges>,
    pub(crate) served: &'w RefCell<Pending>,
    /// The connection's count of changed rows when the transaction began.
    pub(crate) rows_before: u64,
    pub(crate) scope: &'w Cell<ChangeScope>,
}

impl Writer<'_> {
    pub(crate) fn view(&self) -> View<'_> {
        View {
            conn: self.conn,
            codec: self.codec,
        }
    }

    /// Promises that this transaction stays within a scope, so that its commit wakes fewer services.
    pub fn set_scope(&self, scope: ChangeScope) {
        self.scope.set(scope);
    }

    /// Whether this transaction has changed any row.
    pub fn has_changes(&self) -> bool {
        self.conn.total_changes() != self.rows_before
    }

    /// An account's feed, created empty if needed.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn feed(&self, account: Account) -> Result<Feed<'_>, StoreError> {
        let number = Some(self.number(account)?);
        Ok(Feed {
            parsed: &self.shared.parsed,
            view: self.view(),
            number,
            encoder: Some(self.encoder),
        })
    }

    /// An account's row ID, allocated if needed.
    pub(crate) fn number(&self, account: Account) -> Result<i64, StoreError> {
        if let Some(number) = number(self.conn, account)? {
            return Ok(number);
        }
        self.conn
            .execute("INSERT INTO account (address) VALUES (?)", [account.0])?;
        Ok(self.conn.last_insert_rowid())
    }
}

/// An account's row ID, if it has one.
pub(crate) fn number(conn: &Connection, account: Account) -> Result<Option<i64>, StoreError> {
    let mut find = conn.prepare_cached("SELECT number FROM account WHERE address = ?")?;
    Ok(find.query_row([account.0], |row| row.get(0)).optional()?)
}
