//! Posts dropped by a revocation, saved in directories next to the database for the user to review.
//!
//! Only the user can tell their own posts from a thief's and decide which to restore. Each
//! directory is an exported feed without a record, so `import` restores the posts unchanged, with
//! their images.

use std::{
    fs::{self, File},
    io,
    path::{Path, PathBuf},
};

use ourspace_platform::fs::{rename, sync_dir};
use ourspace_protocol::{
    account::Account,
    feed::{
        all,
        check::forms::media_cid,
        error::{Budget, TreeError},
        model::Item,
        render::Files,
        set::Changes,
        state::MemoryState,
        tree::merge,
    },
};
use ourspace_store::{Reader, StoreError};

use crate::home::Home;

/// Name prefix of the directories.
pub(crate) const LEFT_OUT: &str = "left-out-";
/// Name prefix of incomplete directories.
const SCRATCH: &str = ".left-out-";

/// An error saving orphaned posts.
#[derive(Debug, thiserror::Error)]
pub(crate) enum AsideError {
    #[error(transparent)]
    Store(#[from] StoreError),
    #[error(transparent)]
    Tree(#[from] TreeError),
}

/// Lists the directories of orphaned posts.
#[must_use]
pub fn left_out(home: &Home) -> Vec<PathBuf> {
    let entries = fs::read_dir(home.path()).into_iter().flatten().flatten();
    let ours = entries.filter(|entry| entry.file_name().to_string_lossy().starts_with(LEFT_OUT));
    ours.map(|entry| entry.path()).collect()
}

/// Saves posts, with all their versions and files, in a new directory.
///
/// # Errors
/// [`AsideError`]; no directory is created.
pub(crate) fn put_aside(
    home: &Home,
    account: Account,
    epoch: u64,
    left: Vec<Item>,
) -> Result<(), AsideError> {
    if left.is_empty() {
        return Ok(());
    }
    let failed = |source| StoreError::File {
        doing: "write to",
        path: home.path().to_owned(),
        source,
    };
    clear_scratch(home.path());
    let folder = tempfile::Builder::new()
        .prefix(SCRATCH)
        .tempdir_in(home.path())
        .map_err(failed)?;
    let reader = home.store().read()?;
    for item in &left {
        for file in item.attachments.iter().flat_map(|one| one.files()) {
            // The text matters most, so continue if an image does not fit on the disk.
            if let Err(error) = copy(&reader, &file.path, folder.path()) {
                tracing::warn!(%error, path = file.path, "could not save an attachment of a post removed by a revocation");
            }
        }
    }
    for (path, bytes) in sources(account, left)? {
        write(&mut &bytes[..], &folder.path().join(path)).map_err(failed)?;
    }
    let named = home.path().join(format!("{LEFT_OUT}{epoch}"));
    if named.exists() {
        // Left over from an interrupted attempt.
        fs::remove_dir_all(&named).map_err(failed)?;
    }
    rename(folder.path(), &named)
        .and_then(|()| sync_dir(home.path()))
        .map_err(failed)?;
    Ok(())
}

/// Removes the leftovers of a killed attempt.
fn clear_scratch(home: &Path) {
    for entry in fs::read_dir(home).into_iter().flatten().flatten() {
        if entry.file_name().to_string_lossy().starts_with(SCRATCH) {
            // Leftovers are harmless, so ignore errors.
            fs::remove_dir_all(entry.path()).unwrap_or(());
        }
    }
}

/// Renders the source files of a feed with only these posts.
fn sources(account: Account, items: Vec<Item>) -> Result<Files, TreeError> {
    let changes = Changes {
        items,
        ..Changes::default()
    };
    let mut feed = MemoryState::new();
    merge(&mut feed, account, &changes, Budget::OWN)?;
    let mut all = all::live(&feed, account)?;
    all::each_file::<TreeError>(&feed, account, &mut |files| {
        all.extend(files);
        Ok(())
    })?;
    all.retain(|(path, _)| path.ends_with(".json"));
    Ok(all)
}

/// Copies a media file, if it is stored.
fn copy(reader: &Reader<'_>, path: &str, folder: &Path) -> io::Result<()> {
    let cid = media_cid(path).and_then(|cid| cid.parse().ok());
    let file = cid.and_then(|cid| reader.file(cid).ok().flatten());
    file.map_or(Ok(()), |mut file| write(&mut file, &folder.join(path)))
}

fn write(from: &mut dyn io::Read, path: &Path) -> io::Result<()> {
    if let Some(above) = path.parent() {
        fs::create_dir_all(above)?;
    }
    let mut file = File::create(path)?;
    io::copy(from, &mut file)?;
    file.sync_all()
}
