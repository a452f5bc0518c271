//! Moves the data directory of a lost or stolen account out of the way, so that its successor can take that path.

use std::{
    fs, io,
    path::{Path, PathBuf},
};

use ourspace_platform::fs::{rename_locked, save, sync_dir};
use ourspace_protocol::{account::Account, succession::SignedSuccession, time::Millis};

use crate::{
    communities::succession,
    home::{
        Home, HomeError,
        running::{Running, RunningError},
    },
    identity::{
        provenance::{self, Progress},
        recover::{self, RecoverError},
    },
};

/// The file with which a running node asks for the move, which happens when it has stopped.
const REQUEST: &str = "retire";

/// The data directory was not moved.
#[derive(Debug, thiserror::Error)]
pub enum RetireError {
    /// The data directory cannot be opened.
    #[error(transparent)]
    Home(#[from] HomeError),
    /// The data directory's node is running.
    #[error(transparent)]
    Running(#[from] RunningError),
    /// The successor phrase does not belong to the account.
    #[error(transparent)]
    Successor(#[from] RecoverError),
    /// A file operation failed.
    #[error("could not rename the data directory: {0}; use another one (--home DIR)")]
    File(#[from] io::Error),
}

/// Where [`retire`] moves a data directory: beside it, under a name with the account's address.
pub fn destination(home: &Home) -> Result<PathBuf, RetireError> {
    let mut all = destinations(home.path(), home.account()?)?;
    Ok(all.find(|path| !path.exists()).unwrap_or_default())
}

fn destinations(home: &Path, account: Account) -> io::Result<impl Iterator<Item = PathBuf>> {
    let path = std::path::absolute(home)?;
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    let name = format!("{name}-{:.10}", account.to_string());
    Ok((1..).map(move |number| match number {
        1 => path.with_file_name(&name),
        _ => path.with_file_name(format!("{name}-{number}")),
    }))
}

/// Stores a successor's statement, and what the old account's retired data directory has signed and was a member of, if there is one.
pub fn continue_in(home: &Home, statement: &SignedSuccession) -> Result<(), HomeError> {
    let old = statement.succession.account;
    let retired = destinations(home.path(), old).into_iter().flatten();
    if let Some(path) = retired.take_while(|path| path.exists()).last() {
        let read = |old: Home| {
            let reader = old.store().read()?;
            home.store()
                .write(|writer| succession::carry_over(reader.private()?, writer, statement))?;
            drop(reader);
            provenance::signed_by(&old)
        };
        match Home::open_reader(&path).and_then(read) {
            Ok(signed) => Progress::update(home, |progress| progress.signed = signed)?,
            Err(error) => {
                tracing::warn!(%error, "could not read the old data directory, so its posts may need your review")
            }
        }
    }
    Ok(recover::keep(home, statement)?)
}

/// Checks that a statement is signed by the successor of a data directory's account.
pub fn check_successor(
    home: &Home,
    statement: &SignedSuccession,
    now: Millis,
) -> Result<(), RetireError> {
    let reader = home.store().read().map_err(HomeError::from)?;
    let heads = reader.heads(home.account()?).map_err(HomeError::from)?;
    if let Some(head) = heads.newest() {
        recover::check(statement, &head.get().to_bytes(), now)?;
    }
    Ok(())
}

/// Moves a data directory, whole, and returns its new path.
///
/// # Errors
/// [`RetireError`]; it stays where it is.
pub fn retire(home: Home) -> Result<PathBuf, RetireError> {
    let lock = Running::claim(&home)?;
    let from = home.path().to_owned();
    let to = destination(&home)?;
    drop(home);
    rename_locked(lock, &from, &to)?;
    sync_dir(to.parent().unwrap_or(&to))?;
    Ok(to)
}

pub(crate) fn request(home: &Home) -> io::Result<()> {
    save(&home.path().join(REQUEST), b"")
}

/// Whether the node asked for the move before it stopped. A request counts once.
#[must_use]
pub fn take_request(home: &Path) -> bool {
    fs::remove_file(home.join(REQUEST)).is_ok()
}
