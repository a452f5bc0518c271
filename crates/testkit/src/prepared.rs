//! A pool of prepared directories, for fixtures that are slow to create, such as accounts.
//!
//! Each slot is created once per test run and copied for every test that leases it. A lease
//! lasts until the test's process ends, so two tests that run at the same time never share an
//! account or a peer ID.

use std::{
    fs::{self, File},
    io,
    path::Path,
    sync::{Mutex, PoisonError},
};

/// The lock files of the slots that this process has leased.
static LEASES: Mutex<Vec<File>> = Mutex::new(Vec::new());

/// Copies a free slot of `pool` to `target`, calling `create` with the slot's path first if
/// this test run has not filled it yet.
///
/// # Errors
/// If the pool or the target cannot be written.
pub fn copy(pool: &Path, target: &Path, create: impl FnOnce(&Path)) -> io::Result<()> {
    fs::create_dir_all(pool)?;
    let number = lease(pool)?;
    let slot = pool.join(number.to_string());
    let stamp = slot.with_extension("run");
    let run = std::env::var("NEXTEST_RUN_ID").unwrap_or_else(|_| std::process::id().to_string());
    if !fs::read_to_string(&stamp).is_ok_and(|found| found == run) {
        if slot.exists() {
            fs::remove_dir_all(&slot)?;
        }
        create(&slot);
        fs::write(&stamp, run)?;
    }
    copy_tree(&slot, target)
}

/// Locks the first free slot and returns its number.
fn lease(pool: &Path) -> io::Result<u32> {
    let mut number = 0;
    loop {
        let lock = File::create(pool.join(format!("{number}.lock")))?;
        match lock.try_lock() {
            Ok(()) => {
                let mut leases = LEASES.lock().unwrap_or_else(PoisonError::into_inner);
                leases.push(lock);
                return Ok(number);
            }
            Err(fs::TryLockError::WouldBlock) => number += 1,
            Err(fs::TryLockError::Error(error)) => return Err(error),
        }
    }
}

/// Copies a directory with its permissions.
fn copy_tree(from: &Path, to: &Path) -> io::Result<()> {
    fs::create_dir(to)?;
    fs::set_permissions(to, fs::metadata(from)?.permissions())?;
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        let target = to.join(entry.file_name());
        if entry.file_type()?.is_dir() {
            copy_tree(&entry.path(), &target)?;
        } else {
            fs::copy(entry.path(), target)?;
        }
    }
    Ok(())
}
