//! Encrypts or decrypts the databases of an open store.

use std::{path::Path, sync::PoisonError};

use rusqlite::Connection;

use crate::{
    NetworkStore, Store, StoreError,
    db::{cipher::Cipher, schema, shared},
    net::network,
    steps::Nobody,
};

impl Store {
    /// Gives both databases the encryption that the data directory's header asks for. Nothing else may
    /// have them open.
    ///
    /// # Errors
    /// [`StoreError`]. Each database is then as before, or converted.
    pub fn convert(&self) -> Result<(), StoreError> {
        let writing = self.writing()?;
        let mut side = writing.side.lock().unwrap_or_else(PoisonError::into_inner);
        let _turn = writing.turns.next()?;
        let cipher = Cipher::wanted(self.home())?;
        let cache = self.home().join(network::FILE);
        match cipher.convert(&cache) {
            Err(StoreError::Damaged { .. } | StoreError::Corrupt { .. }) => {
                NetworkStore::delete(&cache)?
            }
            result => result?,
        }
        let path = shared::database(self.home());
        self.shared.close_readers();
        side.conn = Connection::open_in_memory()?;
        let result = cipher.convert(&path);
        side.conn = schema::open_writer(&path, &Nobody)?;
        result
    }

    /// Whether a folder has a database that anyone can read.
    #[must_use]
    pub fn is_unencrypted(folder: &Path) -> bool {
        let path = shared::database(folder);
        path.is_file() && Cipher::of(&path).is_ok_and(|cipher| !cipher.is_on())
    }
}
