//! Files on Unix, where modes make them private.

pub use std::os::unix::fs::FileExt;
use std::{
    env,
    fs::{self, File, Metadata, OpenOptions, Permissions},
    io,
    os::unix::fs::{
        DirBuilderExt as _, MetadataExt as _, OpenOptionsExt as _, PermissionsExt as _,
    },
    path::{Path, PathBuf},
};

use rustix::{
    buffer::spare_capacity,
    fs::{Timespec, Timestamps, UTIME_NOW},
    io::{Errno, pread, retry_on_intr},
};
use tempfile::{Builder, NamedTempFile, TempDir};

/// Options that create a file which only its owner can read.
#[must_use]
pub fn private_file() -> OpenOptions {
    File::options().mode(0o600).clone()
}

/// Creates a directory that only its owner can enter, unless it exists, and any missing parents.
pub fn create_private_dir(path: impl AsRef<Path>) -> io::Result<()> {
    fs::DirBuilder::new()
        .recursive(true)
        .mode(0o700)
        .create(path)
}

/// Restricts an empty directory to its owner.
pub fn make_private(directory: &Path) -> io::Result<()> {
    fs::set_permissions(directory, Permissions::from_mode(0o700))
}

/// Creates a private temporary directory.
pub fn private_temp_dir(parent: &Path, prefix: &str) -> io::Result<TempDir> {
    Builder::new()
        .prefix(prefix)
        .permissions(Permissions::from_mode(0o700))
        .tempdir_in(parent)
}

/// Creates a temporary file with the permissions of an ordinary one.
pub fn ordinary_temp_file(parent: &Path, prefix: &str) -> io::Result<NamedTempFile> {
    Builder::new()
        .prefix(prefix)
        .permissions(Permissions::from_mode(0o666))
        .tempfile_in(parent)
}

/// A private directory for the locks and logs that belong to no data directory.
pub fn runtime_dir() -> io::Result<PathBuf> {
    let user = rustix::process::getuid().as_raw();
    let path = env::temp_dir().join(format!("ourspace-user-{user}"));
    create_private_dir(&path)?;
    let found = fs::symlink_metadata(&path)?;
    match found.is_dir() && found.uid() == user && found.mode() & 0o077 == 0 {
        true => Ok(path),
        false => Err(io::Error::other(format!(
            "{} is not private to you: remove it, or set TMPDIR",
            path.display()
        ))),
    }
}

pub(super) fn path_variable(name: &str) -> Option<PathBuf> {
    env::var_os(name)
        .map(PathBuf::from)
        .filter(|path| path.is_absolute())
}

/// It comes from the environment alone, never from the user database.
pub(crate) fn data_root() -> Option<PathBuf> {
    path_variable("HOME").or_else(|| path_variable("XDG_DATA_HOME"))?;
    dirs::data_local_dir()
}

/// A file's permission bits.
#[must_use]
pub fn mode(metadata: &Metadata) -> u32 {
    metadata.mode() & 0o777
}

/// A value that changes when either of two files is replaced by a copy: one that is never written,
/// and one that is written in place. Moving their directory within its disk keeps it.
pub fn copy_fingerprint(unchanging: &Path, changing: &Path) -> io::Result<String> {
    // No program can set the status change time.
    let file = rustix::fs::stat(unchanging)?;
    Ok(format!(
        "{}.{}/{}",
        file.st_ctime,
        file.st_ctime_nsec,
        fs::metadata(changing)?.ino()
    ))
}

/// When a file that is never written was put in its place, in Unix milliseconds.
pub fn arrival_time(path: &Path) -> io::Result<u64> {
    let file = fs::metadata(path)?;
    u64::try_from(file.ctime() * 1_000 + file.ctime_nsec() / 1_000_000).map_err(io::Error::other)
}

/// Whether a file can be run.
#[must_use]
pub fn is_program(path: &Path) -> bool {
    fs::metadata(path).is_ok_and(|found| found.is_file() && found.mode() & 0o111 != 0)
}

/// Makes the entries of a directory durable, on file systems that need and support that.
pub fn sync_dir(path: impl AsRef<Path>) -> io::Result<()> {
    match File::open(path)?.sync_all() {
        Err(error) if error.kind() == io::ErrorKind::InvalidInput => Ok(()),
        result => result,
    }
}

/// The available and the total bytes of the disk that holds a path.
pub fn disk_space(path: &Path) -> io::Result<(u64, u64)> {
    let disk = rustix::fs::statvfs(path)?;
    Ok([disk.f_bavail, disk.f_blocks]
        .map(|blocks| blocks.saturating_mul(disk.f_frsize))
        .into())
}

/// Reads exactly `length` bytes at `start`; `None` when the file is shorter.
pub fn read_at(file: &File, start: u64, length: usize) -> io::Result<Option<Vec<u8>>> {
    // Avoid a zeroed buffer: at 1 MiB, the allocator would request fresh pages from the kernel.
    let mut bytes = Vec::with_capacity(length);
    while bytes.len() < length {
        let at = start + bytes.len() as u64;
        if retry_on_intr(|| pread(file, spare_capacity(&mut bytes), at))? == 0 {
            return Ok(None);
        }
    }
    bytes.truncate(length);
    Ok(Some(bytes))
}

/// Opens a file for aligned writes that bypass the page cache, where that is supported.
#[must_use]
pub fn open_direct(path: &Path) -> Option<File> {
    #[cfg(target_os = "linux")]
    let flags = i32::try_from(rustix::fs::OFlags::DIRECT.bits()).ok();
    #[cfg(not(target_os = "linux"))]
    let flags = None;
    File::options()
        .write(true)
        .custom_flags(flags?)
        .open(path)
        .ok()
}

/// Sets a file's modification time to now, by the file system's clock.
pub fn touch(file: &File) -> io::Result<()> {
    let now = Timespec {
        tv_sec: 0,
        tv_nsec: UTIME_NOW,
    };
    Ok(rustix::fs::futimens(
        file,
        &Timestamps {
            last_access: now,
            last_modification: now,
        },
    )?)
}

/// Whether an error is a loop of symbolic links.
#[must_use]
pub fn is_link_loop(error: &io::Error) -> bool {
    Errno::from_io_error(error) == Some(Errno::LOOP)
}

pub(crate) fn is_busy(_error: &io::Error) -> bool {
    false
}

/// Runs `unlink`, which replaces or removes a file, and then overwrites the old content unless a hard
/// link still has it. SSDs and copy-on-write file systems may keep it all the same.
pub fn wipe_after(path: &Path, unlink: impl FnOnce() -> io::Result<()>) -> io::Result<()> {
    let old = File::options().write(true).open(path);
    unlink()?;
    sync_dir(path.parent().unwrap_or(path))?;
    drop(old.and_then(|mut old| {
        let metadata = old.metadata()?;
        if metadata.nlink() == 0 {
            io::copy(&mut io::Read::take(io::repeat(0), metadata.len()), &mut old)?;
        }
        old.sync_data()
    }));
    Ok(())
}
