//! Checks of this machine, so that what it lacks is named in one line.

use std::{env, fs, path::Path};

use anyhow::{Result, anyhow, ensure};

use crate::run;

/// With less free space, a build or an installation has probably failed for want of it.
const MIN_FREE_MB: u64 = 500;

pub(crate) fn is_root() -> Result<bool> {
    Ok(run::output(run::command("id").arg("-u"))?.trim() == "0")
}

/// Fails unless the C compiler that build scripts use can be started.
pub(crate) fn require_c_compiler() -> Result<()> {
    let named = env::var("CC").unwrap_or_default();
    require_compiler(named.split_whitespace().next().unwrap_or("cc"))
}

fn require_compiler(program: &str) -> Result<()> {
    ensure!(
        run::command(program).arg("--version").output().is_ok(),
        "no C compiler: cannot start `{program}`; install one, such as Debian's build-essential"
    );
    Ok(())
}

/// Fails if a disk that the tests write to is full.
pub(crate) fn require_space() -> Result<()> {
    for folder in [run::target_dir()?, run::cache()?, env::temp_dir()] {
        require_space_in(&folder, MIN_FREE_MB)?;
    }
    Ok(())
}

fn require_space_in(folder: &Path, least_mb: u64) -> Result<()> {
    match free_mb(folder) {
        Some(free) if free < least_mb => Err(anyhow!(
            "the disk is full: {} has {free} MB free; make some space and try again",
            folder.display()
        )),
        _ => Ok(()),
    }
}

/// A temporary folder in memory, if there is room for the tests' files and programs can run there.
pub(crate) fn memory_folder() -> Option<tempfile::TempDir> {
    const MOUNT: &str = "/dev/shm";
    let mounts = fs::read_to_string("/proc/mounts").ok()?;
    let mount = mounts
        .lines()
        .rfind(|line| line.split(' ').nth(1) == Some(MOUNT))?;
    if mount.contains("noexec") || free_mb(Path::new(MOUNT))? < 4_000 {
        return None;
    }
    // A short name, because the paths of sockets are limited. Some tests change their user.
    let folder = tempfile::Builder::new().prefix("").tempdir_in(MOUNT).ok()?;
    fs::set_permissions(&folder, fs::metadata(MOUNT).ok()?.permissions()).ok()?;
    Some(folder)
}

/// The free space on the disk of a folder, which need not exist yet.
fn free_mb(folder: &Path) -> Option<u64> {
    let existing = folder.ancestors().find(|one| one.exists())?;
    let table = run::output(run::command("df").arg("-Pk").arg(existing)).ok()?;
    let kilobytes = table.lines().nth(1)?.split_whitespace().nth(3)?;
    Some(kilobytes.parse::<u64>().ok()? / 1024)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_missing_compiler_is_named_in_one_line() {
        require_compiler("cc").unwrap();
        let error = format!("{:#}", require_compiler("no-such-cc").unwrap_err());
        assert!(error.starts_with("no C compiler: cannot start `no-such-cc`"));
        assert_eq!(error.lines().count(), 1);
    }

    #[test]
    fn a_full_disk_is_named_in_one_line() {
        let folder = env::temp_dir().join("not/made/yet");
        require_space_in(&folder, 1).unwrap();
        let error = format!("{:#}", require_space_in(&folder, u64::MAX).unwrap_err());
        assert!(error.starts_with("the disk is full: ") && error.contains("not/made/yet"));
        assert_eq!(error.lines().count(), 1);
    }
}
