//! Inspects a prospective or unfinished data directory. Read-only, so a rejected command leaves the
//! directory unchanged.

use std::{fmt, fs, io, path::Path};

use ourspace_protocol::account::Account;
use ourspace_store::Store;

use super::{
    error::InitError,
    pending::{is_joining, waiting},
};
use crate::home::{DATABASE, Home, HomeError, check_lost};

/// The state of the path where an account is to be created.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Place {
    /// A missing or empty directory.
    Free,
    /// A data directory without an account: setup was interrupted, or awaits a signature or another
    /// device's confirmation.
    Begun,
}

/// Checks whether an account can be created at `path`.
///
/// # Errors
/// [`InitError::Exists`] if it has an account, [`InitError::NotAHome`] if it is neither free nor a
/// data directory, [`HomeError::Lost`] if its database is missing.
pub fn place(path: &Path) -> Result<Place, InitError> {
    check_lost(path)?;
    let refused = |what| InitError::NotAHome {
        home: path.to_owned(),
        what,
    };
    let entries = match fs::read_dir(path) {
        Ok(entries) => entries,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Place::Free),
        Err(error) if error.kind() == io::ErrorKind::NotADirectory => {
            return Err(refused("is not a folder"));
        }
        Err(source) => {
            let path = path.to_owned();
            return Err(InitError::Folder { path, source });
        }
    };
    let mut place = Place::Free;
    let mut other = false;
    for entry in entries {
        let entry = entry.map_err(|source| InitError::Folder {
            path: path.to_owned(),
            source,
        })?;
        match entry.file_name().to_str() {
            Some(DATABASE) => place = Place::Begun,
            // `lock` remains if setup was killed before creating the database. `lost+found` is at
            // the root of a dedicated file system. The tarball of 0.4.0 puts `webapp` in the default directory.
            Some("lock" | "lost+found" | "webapp") => {}
            _ => other = true,
        }
    }
    if place == Place::Free {
        return match other {
            true => Err(refused("contains other files")),
            false => Ok(place),
        };
    }
    match Home::open_reader(path) {
        Ok(home) => Err(InitError::Exists {
            home: path.to_owned(),
            account: home.account()?,
        }),
        // Opening it for writing will report the error.
        Err(_) => Ok(place),
    }
}

/// The pending step of an unfinished setup. `Display` tells the user how to continue.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unfinished {
    /// This account's wallet must sign a grant.
    Wallet(Account),
    /// Another device must confirm this one.
    Joining,
    /// Only the account key exists.
    Key,
}

impl fmt::Display for Unfinished {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Wallet(account) => write!(
                f,
                "the account {account} is waiting for its wallet to sign a device authorization; \
                 run `ourspace init --wallet {account}` to print it again, then add --signature \
                 0x… to finish"
            ),
            Self::Joining => f.write_str(
                "this device is waiting to be linked to an account; run `ourspace device join` to \
                 show its link code again, then add --answer ANSWER with the confirmation code \
                 from your other device",
            ),
            Self::Key => {
                f.write_str("account setup was interrupted; run `ourspace init` to finish it")
            }
        }
    }
}

/// The pending setup step of a data directory without an account, if any.
///
/// # Errors
/// [`HomeError`] if it cannot be read.
pub fn unfinished(path: &Path) -> Result<Option<Unfinished>, HomeError> {
    let home = Home::of_store(Store::open_reader(path)?);
    let reader = home.store().read()?;
    if let Some(grant) = waiting(&reader)?.first() {
        return Ok(Some(Unfinished::Wallet(grant.account)));
    }
    if is_joining(&reader)? {
        return Ok(Some(Unfinished::Joining));
    }
    let key = home.keystore_path().exists();
    Ok(key.then_some(Unfinished::Key))
}

/// The reason not to delete a data directory, if it holds more than an interrupted command's
/// scratch state.
///
/// # Errors
/// [`HomeError`] if it cannot be read.
pub(crate) fn worth_keeping(home: &Home) -> Result<Option<&'static str>, HomeError> {
    match home.account() {
        Ok(_) => return Ok(Some("an account")),
        Err(HomeError::NoAccount(_)) => {}
        Err(error) => return Err(error),
    }
    if home.keystore_path().exists() || kept_keys(home.path()) {
        return Ok(Some("the account key from an interrupted setup"));
    }
    let reader = home.store().read()?;
    if !waiting(&reader)?.is_empty() {
        return Ok(Some("a device authorization waiting for its signature"));
    }
    if is_joining(&reader)? {
        return Ok(Some("a device link waiting for its confirmation code"));
    }
    if reader.kept()?.files > 0 {
        return Ok(Some("stored files"));
    }
    Ok(None)
}

/// Whether an earlier attempt's account key was set aside here. A device key alone is worthless.
fn kept_keys(home: &Path) -> bool {
    let mut entries = fs::read_dir(home).into_iter().flatten().flatten();
    entries.any(|entry| {
        let aside = entry.file_name().to_string_lossy().starts_with("keys.");
        aside && entry.path().join("account.json").exists()
    })
}
