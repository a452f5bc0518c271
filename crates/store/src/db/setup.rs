//! Prepares a data directory for a writer.

use std::path::Path;

use ourspace_platform::fs::create_private_dir;
use rusqlite::Connection;

use super::{schema, shared};
use crate::{
    blobs::volume::{Folder, sync_folder},
    error::StoreError,
    tables::{codec::Codec, search, tokenizer, values, view::View},
};

/// Checks that a guest can write without migrating the schema, which would break the running node.
pub(crate) fn guest(home: &Path) -> Result<Folder, StoreError> {
    match schema::open_reader(&shared::database(home)) {
        Err(StoreError::Older { .. }) => Err(StoreError::InUse {
            home: home.to_owned(),
            holder: "a node running an older version, which must be restarted".to_owned(),
        }),
        _ => Ok(Folder::Guests),
    }
}

pub(crate) fn make_folder(path: &Path) -> Result<(), StoreError> {
    if path.is_dir() {
        return Ok(());
    }
    let made = create_private_dir(path);
    made.map_err(|error| match error.kind() {
        std::io::ErrorKind::PermissionDenied => StoreError::ReadOnly,
        _ => StoreError::file("create", path)(error),
    })?;
    // The directory's own entry must be as durable as its contents.
    match path.parent() {
        Some(parent) if !parent.as_os_str().is_empty() => sync_folder(parent),
        _ => sync_folder(Path::new(".")),
    }
}

/// Rebuilds the search index if a different tokenizer version built it.
pub(crate) fn renew_search(conn: &Connection, codec: &Codec) -> Result<(), StoreError> {
    const NAME: &str = "store.search";
    if values::get(conn, NAME)? == Some(tokenizer::VERSION) {
        return Ok(());
    }
    let tx = conn.unchecked_transaction()?;
    search::rebuild(View { conn: &tx, codec })?;
    values::put(&tx, NAME, &tokenizer::VERSION)?;
    tx.commit()?;
    Ok(())
}
