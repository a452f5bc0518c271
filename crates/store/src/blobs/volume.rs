//! The directory of volumes: the files that hold the bytes of stored files.
//!
//! A pack (`N.pack`) holds many small files back to back and grows until it is full; a larger file
//! gets its own volume (`N.file`). The database is the source of truth: a volume is written and
//! synced before the row that references it, and an unreferenced file is garbage that the next open
//! removes. So nothing is ever renamed, and no number is reused while that could be ambiguous.

use std::{
    collections::{BTreeMap, HashMap, HashSet},
    fs::{self, File, OpenOptions},
    io,
    path::{Path, PathBuf},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::{Duration, Instant},
};

use ourspace_platform::fs::{create_private_dir, private_file, sync_dir};
use rusqlite::{Connection, params};

use crate::{
    error::StoreError,
    steps::{Observer, Step},
};

/// Size at which a pack is full. Compaction copies at most half of this.
pub(crate) const PACK_BYTES: u64 = 64 << 20;
/// Backoff after a pack's compaction fails.
const COMPACTION_BACKOFF: Duration = Duration::from_secs(10 * 60);

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Kind {
    /// Many small files.
    Pack,
    /// One larger file.
    Whole,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct VolumeId {
    pub(crate) number: i64,
    pub(crate) kind: Kind,
}

impl VolumeId {
    pub(crate) fn path(self, folder: &Path) -> PathBuf {
        let ending = match self.kind {
            Kind::Pack => "pack",
            Kind::Whole => "file",
        };
        folder.join(format!("{}.{ending}", self.number))
    }

    fn of_name(name: &str) -> Option<Self> {
        let (number, ending) = name.split_once('.')?;
        let kind = match ending {
            "pack" => Kind::Pack,
            "file" => Kind::Whole,
            _ => return None,
        };
        let number = number.parse().ok()?;
        Some(Self { number, kind })
    }
}

/// Path of the volume directory within a data directory.
pub(crate) fn folder(home: &Path) -> PathBuf {
    home.join("files")
}

/// A pack that is being appended to.
#[derive(Debug)]
pub(crate) struct OpenPack {
    pub(crate) number: i64,
    pub(crate) file: File,
    /// Committed size in bytes; 0 for a new pack.
    pub(crate) kept: u64,
}

/// This process's role in the volume directory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Folder {
    /// No other process creates files there, except guests.
    Own,
    /// Guest of a running node, which may be writing any pack or unreferenced file. A guest only
    /// adds volumes and removes single-file ones.
    Guests,
}

/// Write access to the volume directory.
#[derive(Debug)]
pub(crate) struct Volumes {
    folder: PathBuf,
    used: Folder,
    pub(crate) observer: Arc<dyn Observer>,
    slots: Mutex<Slots>,
}

/// Tracks which packs are available for appending.
#[derive(Debug, Default)]
struct Slots {
    next: i64,
    /// Packs with free space, and their committed sizes.
    open: BTreeMap<i64, u64>,
    /// Packs that are being appended to, or must not be touched before the next open.
    busy: HashSet<i64>,
    /// Packs whose compaction failed, with the time of failure.
    resting: HashMap<i64, Instant>,
}

impl Volumes {
    /// Creates the directory if needed and removes unreferenced files left by a crash.
    pub(crate) fn open(
        home: &Path,
        conn: &Connection,
        used: Folder,
        observer: Arc<dyn Observer>,
    ) -> Result<Self, StoreError> {
        let folder = folder(home);
        make(&folder, home)?;
        let volumes = Self {
            folder,
            used,
            observer,
            slots: Mutex::default(),
        };
        let highest = volumes.tidy(conn)?;
        let mut find = conn.prepare("SELECT max(number) FROM volume")?;
        let known: Option<i64> = find.query_row([], |row| row.get(0))?;
        volumes.slots().next = highest.max(known.unwrap_or(0)) + 1;
        Ok(volumes)
    }

    pub(crate) fn folder(&self) -> &Path {
        &self.folder
    }

    pub(crate) fn path(&self, volume: VolumeId) -> PathBuf {
        volume.path(&self.folder)
    }

    fn slots(&self) -> MutexGuard<'_, Slots> {
        self.slots.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Removes or truncates crash leftovers and finds packs with free space. Returns the highest
    /// volume number seen.
    fn tidy(&self, conn: &Connection) -> Result<i64, StoreError> {
        let mut find = conn.prepare("SELECT size FROM volume WHERE number = ? AND cid IS ?")?;
        let mut whole = conn.prepare("SELECT cid IS NOT NULL FROM volume WHERE number = ?")?;
        let listing = fs::read_dir(&self.folder).map_err(self.failed("list"))?;
        let mut highest = 0;
        for entry in listing {
            let entry = entry.map_err(self.failed("list"))?;
            let name = entry.file_name();
            let Some(volume) = name.to_str().and_then(VolumeId::of_name) else {
                continue;
            };
            highest = highest.max(volume.number);
            if self.used == Folder::Guests {
                continue;
            }
            let known = match volume.kind {
                Kind::Whole => {
                    let mut rows = whole.query([volume.number])?;
                    rows.next()?.is_some_and(|row| row.get(0) == Ok(true))
                }
                Kind::Pack => {
                    let mut rows = find.query(params![volume.number, None::<Vec<u8>>])?;
                    match rows.next()? {
                        None => false,
                        Some(row) => {
                            let size: i64 = row.get(0)?;
                            self.tidy_pack(volume.number, size.unsigned_abs())?;
                            true
                        }
                    }
                }
            };
            if !known {
                self.remove(volume)?;
            }
        }
        Ok(highest)
    }

    fn tidy_pack(&self, number: i64, size: u64) -> Result<(), StoreError> {
        let volume = VolumeId {
            number,
            kind: Kind::Pack,
        };
        let path = self.path(volume);
        let found = fs::metadata(&path)
            .map_err(StoreError::file("read the metadata of", &path))?
            .len();
        if found > size {
            let file = self.reopen(volume)?;
            self.shorten(volume, &file, size)?;
        }
        let mut slots = self.slots();
        // A pack shorter than its committed size is corrupt, so never append to it.
        if found >= size && size < PACK_BYTES {
            slots.open.insert(number, size);
        }
        Ok(())
    }

    fn failed(&self, doing: &'static str) -> impl FnOnce(io::Error) -> StoreError {
        StoreError::file(doing, &self.folder)
    }

    fn reopen(&self, volume: VolumeId) -> Result<File, StoreError> {
        let path = self.path(volume);
        let file = OpenOptions::new().read(true).write(true).open(&path);
        file.map_err(StoreError::file("open", &path))
    }

    /// Creates a new volume file.
    pub(crate) fn create(&self, kind: Kind) -> Result<(VolumeId, File), StoreError> {
        loop {
            let number = self.next_number();
            let volume = VolumeId { number, kind };
            let path = self.path(volume);
            let mut options = private_file();
            options.read(true).write(true).create_new(true);
            match options.open(&path) {
                Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {}
                Err(error) => return Err(StoreError::file("create", &path)(error)),
                Ok(file) => return Ok((volume, file)),
            }
        }
    }

    /// Guests use odd numbers and the owner even ones, so they never collide.
    fn next_number(&self) -> i64 {
        let odd = i64::from(self.used == Folder::Guests);
        let mut slots = self.slots();
        let number = slots.next + (slots.next + odd) % 2;
        slots.next = number + 1;
        number
    }

    /// Acquires a pack for exclusive appending.
    pub(crate) fn take_pack(&self) -> Result<OpenPack, StoreError> {
        let open = {
            let mut slots = self.slots();
            // Fill the oldest pack first, to keep the number of packs low.
            let open = slots.open.pop_first();
            slots.busy.extend(open.map(|(number, _)| number));
            open
        };
        if let Some((number, kept)) = open {
            let kind = Kind::Pack;
            let file = self.reopen(VolumeId { number, kind })?;
            return Ok(OpenPack { number, file, kept });
        }
        let (volume, file) = self.create(Kind::Pack)?;
        self.slots().busy.insert(volume.number);
        self.observer.reached(Step::PackStarted);
        Ok(OpenPack {
            number: volume.number,
            file,
            kept: 0,
        })
    }

    /// Releases a pack after appending; `kept` is its committed size.
    pub(crate) fn give_back(&self, number: i64, kept: u64) {
        let mut slots = self.slots();
        slots.busy.remove(&number);
        if kept > 0 && kept < PACK_BYTES {
            slots.open.insert(number, kept);
        }
    }

    /// Stops appends to a pack so that it can be removed. Returns false if it is in use.
    pub(crate) fn withdraw(&self, number: i64) -> bool {
        if self.used == Folder::Guests {
            return false;
        }
        let mut slots = self.slots();
        if slots.busy.contains(&number) {
            return false;
        }
        slots.open.remove(&number);
        true
    }

    /// Whether a pack can be withdrawn.
    pub(crate) fn is_free(&self, number: i64) -> bool {
        let slots = self.slots();
        let rests = |since: &Instant| since.elapsed() < COMPACTION_BACKOFF;
        let resting = slots.resting.get(&number).is_some_and(rests);
        self.used == Folder::Own && !slots.busy.contains(&number) && !resting
    }

    /// Postpones a pack's compaction, unless a purge forces it.
    pub(crate) fn rest(&self, number: i64) {
        self.slots().resting.insert(number, Instant::now());
    }

    /// Removes a volume's file, if it exists.
    pub(crate) fn remove(&self, volume: VolumeId) -> Result<(), StoreError> {
        self.observer.reached(Step::Removing);
        let path = self.path(volume);
        match fs::remove_file(&path) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => {
                Err(StoreError::file("remove", &path)(error))
            }
            _ => Ok(()),
        }
    }

    /// Truncates a pack to its committed size.
    pub(crate) fn shorten(
        &self,
        volume: VolumeId,
        file: &File,
        kept: u64,
    ) -> Result<(), StoreError> {
        self.observer.reached(Step::Shortening);
        file.set_len(kept)
            .map_err(StoreError::file("truncate", &self.path(volume)))
    }

    /// Makes the directory entries of new volumes durable.
    pub(crate) fn sync_folder(&self) -> Result<(), StoreError> {
        sync_folder(&self.folder)?;
        self.observer.reached(Step::FolderSynced);
        Ok(())
    }
}

/// Makes the entries of a folder durable.
pub(crate) fn sync_folder(folder: &Path) -> Result<(), StoreError> {
    sync_dir(folder).map_err(StoreError::file("sync", folder))
}

fn make(folder: &Path, home: &Path) -> Result<(), StoreError> {
    if folder.exists() {
        return Ok(());
    }
    create_private_dir(folder).map_err(StoreError::file("create", folder))?;
    sync_folder(home)
}
