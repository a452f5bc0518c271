//! State shared by a store's snapshots and transactions, including the read connection pool.

use std::{
    any::Any,
    path::{Path, PathBuf},
    sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError},
};

use rusqlite::Connection;

use crate::{
    db::{schema, step_counter::StepCounter},
    error::StoreError,
    tables::{
        codec::Codec, follow_modes::FollowModes, parse_cache::ParseCache, tokenizer::Words,
        verified_cache::VerifiedCache,
    },
};

/// Read connection pool size. Each connection caches up to 4 MiB of pages.
const READERS: usize = 6;

#[derive(Debug)]
pub(crate) struct Shared {
    home: PathBuf,
    pub(crate) codec: Codec,
    pub(crate) parsed: ParseCache,
    pub(crate) follows: Mutex<Option<Arc<FollowModes>>>,
    pub(crate) names: Mutex<Option<Box<dyn Any + Send>>>,
    pub(crate) steps: OnceLock<StepCounter>,
    pub(crate) words: Mutex<Words>,
    known: Mutex<VerifiedCache>,
    readers: Mutex<Vec<Connection>>,
    /// The oldest layout that a new read connection accepts.
    pub(crate) oldest_layout: i64,
}

impl Shared {
    pub(crate) fn new(home: &Path) -> Result<Self, StoreError> {
        Ok(Self {
            home: home.to_owned(),
            codec: Codec::default(),
            parsed: ParseCache::default(),
            follows: Mutex::default(),
            names: Mutex::default(),
            steps: OnceLock::new(),
            words: Mutex::new(Words::new()?),
            known: Mutex::default(),
            readers: Mutex::new(Vec::new()),
            oldest_layout: schema::known(),
        })
    }

    /// False for a released layout that is read without a migration.
    pub(crate) fn is_migrated(&self) -> bool {
        self.oldest_layout == schema::known()
    }

    pub(crate) fn home(&self) -> &Path {
        &self.home
    }

    /// Cache of recently verified records and grants.
    pub(crate) fn known(&self) -> MutexGuard<'_, VerifiedCache> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Opens a read connection that has cached nothing. An integrity check needs one: FTS5 keeps the list of
    /// its segments on each connection, and refreshes it for a query but not for that check. After another
    /// connection has merged segments, the check looks for pages that are gone, and reports damage.
    pub(crate) fn fresh_connection(&self) -> Result<Connection, StoreError> {
        schema::open_reader_since(&database(&self.home), self.oldest_layout)
    }

    /// Takes a read connection from the pool, or opens a new one.
    pub(crate) fn connection(&self) -> Result<Connection, StoreError> {
        let kept = self.readers().pop();
        let conn = match kept {
            Some(conn) => conn,
            None => self.fresh_connection()?,
        };
        if let Some(steps) = self.steps.get() {
            steps.attach(&conn)?;
        }
        Ok(conn)
    }

    pub(crate) fn give_back(&self, conn: Connection) {
        let mut readers = self.readers();
        if readers.len() < READERS {
            readers.push(conn);
        }
    }

    pub(crate) fn close_readers(&self) {
        self.readers().clear();
    }

    /// Keeps one idle read connection, without its cached pages.
    pub(crate) fn shrink_readers(&self) -> Result<(), StoreError> {
        let mut readers = self.readers();
        let surplus = readers.len().saturating_sub(1);
        readers.drain(..surplus);
        Ok(readers.iter().try_for_each(Connection::release_memory)?)
    }

    fn readers(&self) -> MutexGuard<'_, Vec<Connection>> {
        self.readers.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Path of the database within a data directory.
pub(crate) fn database(home: &Path) -> PathBuf {
    home.join("store.db")
}
