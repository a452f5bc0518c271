//! The tables behind friends-only posts, messages and contact discovery: friends, keys, plaintext
//! and the address book. No public read touches them.

/// Implements `Debug` without the fields, for types that hold identifiers or names of contacts.
#[macro_export]
macro_rules! redacted_debug {
    ($($name:ident),*) => {$(
        impl std::fmt::Debug for $name {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.debug_struct(stringify!($name)).finish_non_exhaustive()
            }
        }
    )*};
}

pub(crate) mod address_book;
mod avatars;
mod carriers;
pub(crate) mod chats;
pub(crate) mod communities;
pub(crate) mod community_entries;
pub(crate) mod contact_topics;
pub(crate) mod contacts;
mod device_peers;
pub(crate) mod documents;
mod drafts;
pub(crate) mod events;
pub(crate) mod files;
pub(crate) mod foreign_accounts;
pub(crate) mod foreign_copies;
pub(crate) mod foreign_posts;
mod friends;
mod held;
mod hosted_links;
mod hosted_sizes;
mod hosting;
mod internal_follows;
pub(crate) mod items;
pub(crate) mod keys;
mod known_attachments;
mod large_files;
pub(crate) mod message_body;
pub(crate) mod message_details;
pub(crate) mod messages;
pub(crate) mod notices;
mod numeric_ids;
mod own_records;
mod pending_files;
pub(crate) mod prekeys;
mod queued_alerts;
mod recovery;
mod repairs;

use ourspace_protocol::{account::Account, grant::SignedGrant, heads::Heads, verify::Verified};
use rusqlite::{Params, Row};
use serde::de::DeserializeOwned;

use crate::{
    db::{reader::Reader, shared::Shared, writer::Writer},
    error::StoreError,
    feeds::records,
    tables::{recipients, values, view::View},
};

/// The private tables in a snapshot or a transaction. Methods fail with a [`StoreError`] if the
/// database does; in a snapshot, those that write always do.
#[derive(Clone, Copy, Debug)]
pub struct Private<'v> {
    view: View<'v>,
    shared: &'v Shared,
}

impl Reader<'_> {
    /// The private tables.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn private(&self) -> Result<Private<'_>, StoreError> {
        let view = self.view()?;
        let shared = self.shared;
        Ok(Private { view, shared })
    }
}

impl Writer<'_> {
    /// The private tables.
    #[must_use]
    pub fn private(&self) -> Private<'_> {
        let view = self.view();
        let shared = self.shared;
        Private { view, shared }
    }
}

impl Private<'_> {
    /// A counter that rises with every change to friends, groups, grants and device keys.
    pub fn generation(&self) -> Result<u64, StoreError> {
        recipients::generation(self.view.conn)
    }

    /// The newest record of each signer of an account.
    pub fn heads(&self, account: Account) -> Result<Heads, StoreError> {
        records::heads(self.view.conn, account, &mut self.shared.known())
    }

    /// The newest grant of each of the user's devices.
    pub fn grants(&self, own: Account) -> Result<Vec<Verified<SignedGrant>>, StoreError> {
        records::grants(self.view.conn, own, &mut self.shared.known())
    }

    /// A setting.
    pub fn setting<T: DeserializeOwned>(&self, name: &str) -> Result<Option<T>, StoreError> {
        values::get(self.view.conn, name)
    }

    /// The settings whose names start with `prefix`.
    pub fn settings_under<T: DeserializeOwned>(&self, prefix: &str) -> Result<Vec<T>, StoreError> {
        values::under(self.view.conn, prefix)
    }

    fn execute(&self, sql: &str, params: impl Params) -> Result<usize, StoreError> {
        Ok(self.view.conn.prepare_cached(sql)?.execute(params)?)
    }

    fn exists(&self, sql: &str, params: impl Params) -> Result<bool, StoreError> {
        Ok(self.view.conn.prepare_cached(sql)?.exists(params)?)
    }

    fn all<T>(
        &self,
        sql: &str,
        params: impl Params,
        read: impl FnMut(&Row<'_>) -> Result<T, StoreError>,
    ) -> Result<Vec<T>, StoreError> {
        let mut find = self.view.conn.prepare_cached(sql)?;
        find.query_and_then(params, read)?.collect()
    }

    fn one<T>(
        &self,
        sql: &str,
        params: impl Params,
        read: impl FnMut(&Row<'_>) -> Result<T, StoreError>,
    ) -> Result<Option<T>, StoreError> {
        let mut find = self.view.conn.prepare_cached(sql)?;
        find.query_and_then(params, read)?.next().transpose()
    }
}

/// A JSON column. The error leaves out its text, which may be secret.
fn json<T: DeserializeOwned>(row: &Row<'_>, column: usize) -> Result<T, StoreError> {
    serde_json::from_str(&row.get::<_, String>(column)?)
        .map_err(|_| StoreError::damaged("private data".to_owned()))
}

/// An unsigned column.
fn uint(row: &Row<'_>, column: usize) -> Result<u64, StoreError> {
    Ok(row.get::<_, i64>(column)?.unsigned_abs())
}
