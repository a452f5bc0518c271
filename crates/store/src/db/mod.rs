//! The SQLite database: schema, locking, read snapshots and write transactions.

pub(crate) mod blob_refs;
pub(crate) mod change_triggers;
pub(crate) mod cipher;
pub(crate) mod compact;
pub(crate) mod holdings;
pub(crate) mod integrity;
pub(crate) mod lock;
pub(crate) mod reader;
pub(crate) mod root_pages;
pub(crate) mod schema;
pub(crate) mod settings;
pub(crate) mod setup;
pub(crate) mod shared;
pub(crate) mod step_counter;
pub(crate) mod writer;
