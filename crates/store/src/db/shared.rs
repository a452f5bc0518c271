//! State shared by a store's snapshots and transactions, including the read connection pool.

use std::{
    path::{Path, PathBuf},
    sync::{Mutex, MutexGuard, PoisonError},
};

use rusqlite::Connection;

use crate::{
    db::schema,
    error::StoreError,
    tables::{codec::Codec, tokenizer::Words, verified_cache::Known},
};

/// Reading connections that are kept open: each holds up to 4 MiB of pages.
const READERS: usize = 3;

/// What a store's snapshots and changes have in common.
#[derive(Debug)]
pub(crate) struct Shared {
    home: PathBuf,
    pub(crate) codec: Codec,
    pub(crate) words: Mutex<Words>,
    known: Mutex<Known>,
    readers: Mutex<Vec<Connection>>,
    /// The oldest layout that a new read connection accepts.
    pub(crate) oldest_layout: i64,
}

impl Shared {
    pub(crate) fn new(home: &Path) -> Result<Self, StoreError> {
        Ok(Self {
            home: home.to_owned(),
            codec: Codec::default(),
            words: Mutex::new(Words::new()?),
            known: Mutex::default(),
            readers: Mutex::new(Vec::new()),
            oldest_layout: schema::known(),
        })
    }

    pub(crate) fn home(&self) -> &Path {
        &self.home
    }

    /// What was checked lately.
    pub(crate) fn known(&self) -> MutexGuard<'_, Known> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// A connection to read through: one that was given back, or a new one.
    pub(crate) fn connection(&self) -> Result<Connection, StoreError> {
        let kept = self.readers().pop();
        match kept {
            Some(conn) => Ok(conn),
            None => schema::open_reader_since(&database(&self.home), self.oldest_layout),
        }
    }

    pub(crate) fn give_back(&self, conn: Connection) {
        let mut readers = self.readers();
        if readers.len() < READERS {
            readers.push(conn);
        }
    }

    fn readers(&self) -> MutexGuard<'_, Vec<Connection>> {
        self.readers.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The database of a home.
pub(crate) fn database(home: &Path) -> PathBuf {
    home.join("store.db")
}
