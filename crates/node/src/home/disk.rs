//! Free disk space: the reserve that downloads leave, and an emergency file for a full disk.
//!
//! Deleting from a database needs free space first. The file `reserve` in the data directory holds
//! some, and gives it up so that the node can start, back up and unfollow.

use std::{
    fs::{self, File},
    io::{self, Write as _},
    path::Path,
};

use ourspace_platform::fs::{disk_space, private_file};
use ourspace_store::PartialFile;

/// Downloads leave a tenth of the disk free, but no more than this.
const RESERVE: u64 = if ourspace_platform::IN_BROWSER {
    32 << 20
} else {
    512 << 20
};
/// With less than this, the disk counts as full.
const FULL: u64 = 256 << 10;
const EMERGENCY: &str = "reserve";
/// The emergency file is as large as the database, within these bounds and a twentieth of the disk.
const EMERGENCY_BYTES: (u64, u64) = (
    2 << 20,
    if ourspace_platform::IN_BROWSER {
        4 << 20
    } else {
        32 << 20
    },
);

/// The space on a disk, in bytes.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Space {
    pub(crate) free: u64,
    size: u64,
}

impl Space {
    /// Some network file systems report no size; nothing is known then.
    pub(crate) fn of(path: &Path) -> Option<Self> {
        let (free, size) = disk_space(path).ok()?;
        (size > 0).then_some(Self { free, size })
    }

    pub(crate) fn available(self) -> u64 {
        self.free.saturating_sub(RESERVE.min(self.size / 10))
    }

    pub(crate) fn is_full(self) -> bool {
        self.free < FULL
    }
}

/// The bytes that downloads may still fill.
pub(crate) fn available(home: &Path) -> u64 {
    Space::of(home).map_or(u64::MAX, Space::available)
}

/// The size of the database file.
pub(crate) fn database_bytes(home: &Path) -> u64 {
    fs::metadata(home.join("store.db")).map_or(0, |file| file.len())
}

/// Whether nothing more can be stored in a data directory.
#[must_use]
pub fn is_full(home: &Path) -> bool {
    Space::of(home).is_some_and(Space::is_full)
}

/// Creates or refills the emergency file, if the disk has room for it.
///
/// # Errors
/// If it cannot be written.
pub fn keep_emergency_space(home: &Path) -> io::Result<()> {
    let Some(space) = Space::of(home) else {
        return Ok(());
    };
    let (least, most) = EMERGENCY_BYTES;
    let wanted = database_bytes(home).clamp(least, most).min(space.size / 20);
    let path = home.join(EMERGENCY);
    let missing = wanted.saturating_sub(fs::metadata(&path).map_or(0, |file| file.len()));
    if missing < FULL || missing > space.available() {
        return Ok(());
    }
    let mut file = private_file().append(true).create(true).open(path)?;
    // Random bytes, because file systems compress zeros away.
    let mut noise = vec![0; FULL as usize];
    for _ in 0..missing / FULL {
        getrandom::fill(&mut noise).map_err(|error| io::Error::other(error.to_string()))?;
        file.write_all(&noise)?;
    }
    Ok(())
}

/// How much of the emergency space a task may take.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Need {
    /// Enough to open the databases, and only on a full disk.
    Open,
    /// All that deleting a feed may take.
    Delete,
}

/// Frees emergency space if the disk is too full for a task; failing that, unfinished downloads.
pub fn make_room(home: &Path, need: Need) {
    let lacks = || {
        Space::of(home).is_some_and(|space| match need {
            Need::Open => space.free < 2 * FULL,
            Need::Delete => space.free < 2 * FULL + database_bytes(home),
        })
    };
    let shrink = || {
        let file = File::options().write(true).open(home.join(EMERGENCY))?;
        match need {
            Need::Open => file.set_len(file.metadata()?.len().saturating_sub(3 * FULL)),
            Need::Delete => fs::remove_file(home.join(EMERGENCY)),
        }
    };
    if lacks()
        && let Err(error) = shrink()
    {
        tracing::debug!(%error, "no emergency disk space is left");
    }
    if is_full(home) {
        PartialFile::all(home).iter().for_each(PartialFile::remove);
    }
}
