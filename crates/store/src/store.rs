//! Opens a data directory's store and provides its single write path and read path.

use std::{
    cell::{Cell, RefCell},
    path::Path,
    sync::{Arc, Mutex, PoisonError, TryLockError},
    time::{Duration, Instant},
};

use rusqlite::{Connection, TransactionBehavior};

use crate::{
    blobs::{
        stage::Stage,
        volume::{Folder, Volumes},
    },
    db::{
        compact,
        lock::{HomeLock, Residence, Turns},
        reader::{Aside, Reader},
        schema,
        setup::{guest, make_folder, renew_search},
        shared,
        shared::Shared,
        writer::{ChangeScope, Writer},
    },
    error::StoreError,
    feeds::served,
    steps::{Nobody, Observer, Step},
    tables::{
        carriers,
        codec::{Codec, Encoder},
        item_indexes, replies,
    },
};

/// How long compaction runs before yielding to other writers.
const COMPACTION_SLICE: Duration = Duration::from_secs(1);
/// How long a reader waits for the write lock in order to migrate an older schema.
const MIGRATION_TIMEOUT: Duration = Duration::from_secs(20);

/// The store of one data directory. Share it by reference; all methods are thread-safe and
/// blocking.
#[derive(Debug)]
pub struct Store {
    pub(crate) shared: Shared,
    /// `None` when the store was opened for reading only.
    writing: Option<Writing>,
    on_change: ChangeHook,
}

struct ChangeHook(Box<dyn Fn(ChangeScope) + Send + Sync>);

impl std::fmt::Debug for ChangeHook {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("ChangeHook")
    }
}

/// State of the single writer.
#[derive(Debug)]
pub(crate) struct WriteSide {
    pub(crate) conn: Connection,
    /// Separate from the readers' codec, which must not cache a dictionary that is rolled back.
    codec: Codec,
    /// Loaded lazily, and reloaded after a rollback.
    encoder: Option<RefCell<Encoder>>,
    /// SQLite's last seen `data_version`, to detect writes by other processes.
    version: i64,
}

/// Additional state of a writable store.
#[derive(Debug)]
pub(crate) struct Writing {
    volumes: Volumes,
    pub(crate) side: Mutex<WriteSide>,
    /// Dropped last.
    pub(crate) turns: Turns,
}

impl Store {
    /// Opens the store in `home` for reading and writing, creating both if needed.
    ///
    /// # Errors
    /// [`StoreError::InUse`] if another process holds the write lock; [`StoreError::Newer`],
    /// [`StoreError::Corrupt`], [`StoreError::ReadOnly`] or [`StoreError::Full`]. The data
    /// directory is left unchanged.
    pub fn open(home: &Path) -> Result<Self, StoreError> {
        Self::open_with(home, Duration::ZERO, Arc::new(Nobody))
    }

    /// Like [`open`](Self::open), but waits up to `wait` for the write lock, so that two short
    /// concurrent commands both succeed.
    ///
    /// # Errors
    /// See [`open`](Self::open); [`StoreError::InUse`] only after `wait`.
    pub fn open_waiting(home: &Path, wait: Duration) -> Result<Self, StoreError> {
        Self::open_with(home, wait, Arc::new(Nobody))
    }

    /// Like [`open`](Self::open), but reports each step of a durable write to `observer`.
    ///
    /// # Errors
    /// See [`open`](Self::open).
    pub fn open_observed(home: &Path, observer: Arc<dyn Observer>) -> Result<Self, StoreError> {
        Self::open_with(home, Duration::ZERO, observer)
    }

    /// Opens the store for a long-running node, waiting up to `wait` for the write lock. Each
    /// transaction then reacquires the lock, so other processes can write in between.
    ///
    /// # Errors
    /// See [`open`](Self::open); also [`StoreError::InUse`] if another node is running there.
    pub fn open_resident(home: &Path, wait: Duration) -> Result<Self, StoreError> {
        make_folder(home)?;
        let lock = HomeLock::take(home, wait)?;
        let Some(residence) = Residence::take(home)? else {
            return Err(StoreError::InUse {
                home: home.to_owned(),
                holder: "another node".to_owned(),
            });
        };
        let turns = Turns::Each {
            _residence: residence,
            home: home.to_owned(),
            after: Mutex::new(Instant::now()),
        };
        let store = Self::open_as(home, turns, Folder::Own, Arc::new(Nobody));
        drop(lock);
        store
    }

    fn open_with(
        home: &Path,
        wait: Duration,
        observer: Arc<dyn Observer>,
    ) -> Result<Self, StoreError> {
        make_folder(home)?;
        let lock = HomeLock::take(home, wait)?;
        // A node needs the write lock to start, so none can appear after this check.
        let folder = match Residence::take(home)? {
            Some(_) => Folder::Own,
            None => guest(home)?,
        };
        Self::open_as(home, Turns::Always(lock), folder, observer)
    }

    /// The caller must hold the write lock.
    fn open_as(
        home: &Path,
        turns: Turns,
        folder: Folder,
        observer: Arc<dyn Observer>,
    ) -> Result<Self, StoreError> {
        let conn = schema::open_writer(&shared::database(home), observer.as_ref())?;
        let codec = Codec::default();
        renew_search(&conn, &codec)?;
        replies::fill(&conn, &codec)?;
        carriers::fill(&conn, &codec)?;
        item_indexes::fill(&conn, &codec)?;
        served::fill(&conn)?;
        let volumes = Volumes::open(home, &conn, folder, observer)?;
        let side = WriteSide {
            version: data_version(&conn)?,
            conn,
            codec,
            encoder: None,
        };
        let store = Self::new(
            home,
            Some(Writing {
                volumes,
                side: Mutex::new(side),
                turns,
            }),
        )?;
        let freed = store.free(|number| {
            let Writing { side, volumes, .. } = store.writing()?;
            let mut side = side.lock().unwrap_or_else(PoisonError::into_inner);
            store.change(&mut side, volumes, |w| {
                w.free(number);
                Ok(())
            })
        });
        if let Err(error) = freed {
            tracing::warn!(%error, "could not reclaim disk space from deleted data");
        }
        Ok(store)
    }

    /// Runs deferred compactions: of packs from which another process deleted or purged files, or
    /// that were being appended to. A running node calls this periodically; it is cheap when there
    /// are none. Uses one transaction per pack, stops after a second, and returns whether work
    /// remains.
    ///
    /// # Errors
    /// [`StoreError::Full`] if there is no space to copy the live blocks; other disk and database
    /// errors.
    pub fn free_space(&self) -> Result<bool, StoreError> {
        self.free(|number| {
            self.write(|w| {
                w.free(number);
                Ok(())
            })
        })
    }

    fn free(&self, rewrite: impl Fn(i64) -> Result<(), StoreError>) -> Result<bool, StoreError> {
        let volumes = &self.writing()?.volumes;
        let begin = Instant::now();
        loop {
            let waiting = self.read()?.packs_to_free()?;
            let Some(number) = waiting.into_iter().find(|one| volumes.is_free(*one)) else {
                return Ok(false);
            };
            if begin.elapsed() >= COMPACTION_SLICE {
                return Ok(true);
            }
            rewrite(number)?;
        }
    }

    fn new(home: &Path, writing: Option<Writing>) -> Result<Self, StoreError> {
        Ok(Self {
            shared: Shared::new(home)?,
            writing,
            on_change: ChangeHook(Box::new(|_| {})),
        })
    }

    /// Calls `hook` after each transaction that changes a row, and when another process's commit is
    /// detected. The hook must not block or use the store.
    pub fn on_change(&mut self, hook: impl Fn() + Send + Sync + 'static) {
        self.on_scoped_change(move |_| hook());
    }

    pub fn on_scoped_change(&mut self, hook: impl Fn(ChangeScope) + Send + Sync + 'static) {
        self.on_change = ChangeHook(Box::new(hook));
    }

    /// Frees the page caches and the spare read connections.
    pub fn release_memory(&self) -> Result<(), StoreError> {
        if let Ok(side) = self.writing()?.side.try_lock() {
            side.conn.release_memory()?;
        }
        self.shared.shrink_readers()
    }

    /// Calls the [hook](Self::on_change) if another process has committed. It reads one counter
    /// and never waits: a transaction in progress makes the same check.
    ///
    /// # Errors
    /// [`StoreError::ReadersOnly`], or a database error.
    pub fn detect_changes(&self) -> Result<(), StoreError> {
        match self.writing()?.side.try_lock() {
            Ok(mut side) => side.refresh(&self.on_change),
            Err(TryLockError::Poisoned(side)) => side.into_inner().refresh(&self.on_change),
            Err(TryLockError::WouldBlock) => Ok(()),
        }
    }

    /// Opens the store read-only. Works alongside a writer and in a read-only data directory.
    ///
    /// # Errors
    /// [`StoreError::Absent`] if there is no store; [`StoreError::Newer`], [`StoreError::Corrupt`].
    pub fn open_reader(home: &Path) -> Result<Self, StoreError> {
        let database = shared::database(home);
        let mut oldest = schema::known();
        let conn = match schema::open_reader(&database) {
            // Only a writer can migrate the schema, so open one briefly.
            Err(StoreError::Older { found, .. }) => {
                match Self::open_waiting(home, MIGRATION_TIMEOUT) {
                    // The disk may be read-only, or in use by a node of the released version.
                    Err(_) if schema::RELEASED.contains(&found) => oldest = found,
                    migrated => drop(migrated?),
                }
                schema::open_reader_since(&database, oldest)?
            }
            opened => opened?,
        };
        let mut store = Self::new(home, None)?;
        store.shared.oldest_layout = oldest;
        store.shared.give_back(conn);
        Ok(store)
    }

    /// Whether it was opened for writing.
    #[must_use]
    pub fn is_writable(&self) -> bool {
        self.writing.is_some()
    }

    /// Path of the data directory.
    #[must_use]
    pub fn home(&self) -> &Path {
        self.shared.home()
    }

    /// Runs `change` with a [`Writer`] as one atomic transaction, which is durable when this
    /// returns.
    ///
    /// # Errors
    /// Any error from `change`; [`StoreError`] if the commit fails.
    pub fn write<T, E: From<StoreError>>(
        &self,
        change: impl FnOnce(&Writer<'_>) -> Result<T, E>,
    ) -> Result<T, E> {
        self.write_and_then(change, &self.on_change.0)
    }

    /// Removes sent announcements from the outbox. No service waits for that, so the [hook](Self::on_change) is not called.
    pub fn announced(&self, numbers: &[i64]) -> Result<(), StoreError> {
        self.write_and_then(
            |writer| {
                numbers
                    .iter()
                    .try_for_each(|number| writer.announced(*number))
            },
            &|_| {},
        )
    }

    fn write_and_then<T, E: From<StoreError>>(
        &self,
        change: impl FnOnce(&Writer<'_>) -> Result<T, E>,
        on_change: &dyn Fn(ChangeScope),
    ) -> Result<T, E> {
        let Writing {
            side,
            volumes,
            turns,
        } = self.writing()?;
        let mut side = side.lock().unwrap_or_else(|poisoned| {
            // A panic has rolled its transaction back.
            side.clear_poison();
            let mut side = poisoned.into_inner();
            side.clear_caches();
            side
        });
        let _turn = turns.next()?;
        side.refresh(&self.on_change)?;
        let rows = side.conn.total_changes();
        let mut scope = ChangeScope::Any;
        let result = self.change(&mut side, volumes, |writer| {
            change(writer).inspect(|_| scope = writer.scope.get())
        });
        if result.is_err() {
            side.clear_caches();
        } else if side.conn.total_changes() != rows {
            on_change(scope);
        }
        result
    }

    /// Runs a transaction, rolling it back on error.
    fn change<T, E: From<StoreError>>(
        &self,
        side: &mut WriteSide,
        volumes: &Volumes,
        change: impl FnOnce(&Writer<'_>) -> Result<T, E>,
    ) -> Result<T, E> {
        let WriteSide {
            conn,
            codec,
            encoder,
            ..
        } = side;
        let encoder = match encoder {
            Some(encoder) => encoder,
            None => encoder.insert(RefCell::new(Encoder::load(conn)?)),
        };
        let tx = conn
            .transaction_with_behavior(TransactionBehavior::Immediate)
            .map_err(StoreError::from)?;
        let files = RefCell::default();
        let served = RefCell::default();
        let writer = Writer {
            shared: &self.shared,
            conn: &tx,
            codec,
            encoder,
            volumes,
            files: &files,
            served: &served,
            rows_before: tx.total_changes(),
            scope: &Cell::new(ChangeScope::Any),
        };
        let value = change(&writer).and_then(|value| {
            encoder.borrow_mut().fresh.write(&tx)?;
            let unlisted = std::mem::take(&mut encoder.borrow_mut().unlisted);
            unlisted
                .into_iter()
                .try_for_each(|cid| writer.release(cid))?;
            served.take().write(&tx)?;
            compact::settle(&tx, volumes, &mut files.borrow_mut())?;
            Ok(value)
        });
        let files = files.into_inner();
        let value = match value {
            Ok(value) => value,
            Err(error) => {
                drop(tx);
                files.undone(volumes);
                return Err(error);
            }
        };
        volumes.observer.reached(Step::BeforeCommit);
        // A failed commit may still take effect after a crash, so leave its files for the next open
        // to resolve.
        tx.commit().map_err(StoreError::from)?;
        volumes.observer.reached(Step::AfterCommit);
        files.committed(volumes);
        Ok(value)
    }

    /// Runs `work` on the write connection, between transactions.
    pub(crate) fn with_writer<T>(
        &self,
        work: impl FnOnce(&Connection) -> Result<T, StoreError>,
    ) -> Result<T, StoreError> {
        let side = &self.writing()?.side;
        let side = side.lock().unwrap_or_else(PoisonError::into_inner);
        work(&side.conn)
    }

    pub(crate) fn writing(&self) -> Result<&Writing, StoreError> {
        self.writing.as_ref().ok_or(StoreError::ReadersOnly)
    }

    /// Creates a staging area for files that a transaction will add.
    ///
    /// # Errors
    /// [`StoreError::ReadersOnly`].
    pub fn stage(&self) -> Result<Stage<'_>, StoreError> {
        Ok(Stage::new(&self.writing()?.volumes))
    }

    /// A snapshot of the newest state.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn read(&self) -> Result<Reader<'_>, StoreError> {
        Reader::begin(&self.shared)
    }

    /// The steps that SQLite has run for each statement since the last call. The first starts counting.
    pub fn take_steps(&self) -> Result<std::collections::BTreeMap<String, u64>, StoreError> {
        let steps = self.shared.steps.get_or_init(Default::default);
        self.with_writer(|conn| steps.attach(conn))?;
        Ok(steps.take())
    }

    /// Resumes a detached snapshot.
    #[must_use]
    pub fn take_up(&self, aside: Aside) -> Reader<'_> {
        Reader::take_up(&self.shared, aside)
    }
}

impl WriteSide {
    /// Clears the caches if another process has written.
    fn refresh(&mut self, on_change: &ChangeHook) -> Result<(), StoreError> {
        let version = data_version(&self.conn)?;
        if version != self.version {
            self.version = version;
            self.clear_caches();
            on_change.0(ChangeScope::Any);
        }
        Ok(())
    }

    fn clear_caches(&mut self) {
        self.codec = Codec::default();
        self.encoder = None;
    }
}

/// A counter that changes when another connection commits.
fn data_version(conn: &Connection) -> Result<i64, StoreError> {
    let mut ask = conn.prepare_cached("PRAGMA data_version")?;
    Ok(ask.query_row([], |row| row.get(0))?)
}
