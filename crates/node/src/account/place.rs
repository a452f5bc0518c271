//! Where a home may be made, and where one was begun: looked at without changing anything,
//! so that a command that is refused leaves the folder as it was.

use std::{fmt, fs, io, path::Path};

use ourspace_protocol::account::Account;
use ourspace_store::Store;

use super::{
    error::InitError,
    pending::{is_joining, waiting},
};
use crate::home::{DATABASE, Home, HomeError, check_lost};

/// What is where an account shall be made.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Place {
    /// Nothing, or an empty folder.
    Free,
    /// A home without an account: its making was interrupted, or it waits for a signature
    /// or for the answer of another device.
    Begun,
}

/// What is there.
///
/// # Errors
/// [`InitError::Exists`] for a home that has an account, [`InitError::NotAHome`] for what
/// is neither a home nor free, [`HomeError::Lost`] for a home that has lost its database.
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
            // All that is there when a home's making was killed before its database; and
            // what the root of a disk of its own has.
            Some("lock" | "lost+found") => {}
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
        // What is wrong with it, whoever opens it to write will say.
        Err(_) => Ok(place),
    }
}

/// What a home without an account waits for. As a text it says how a command goes on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unfinished {
    /// The wallet of this account shall sign a grant.
    Wallet(Account),
    /// Another device shall answer this one.
    Joining,
    /// An account's key lies there, and nothing else of it.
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

/// What a home without an account waits for; `None` when that is nothing.
///
/// # Errors
/// [`HomeError`] when it cannot be read.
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

/// Why a home without an account must not be removed: there is more in it than what an
/// interrupted command made for itself.
///
/// # Errors
/// [`HomeError`] when it cannot be read.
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

/// Whether an account's key of an earlier try was moved aside here. That of a device is worth nothing by itself.
fn kept_keys(home: &Path) -> bool {
    let mut entries = fs::read_dir(home).into_iter().flatten().flatten();
    entries.any(|entry| {
        let aside = entry.file_name().to_string_lossy().starts_with("keys.");
        aside && entry.path().join("account.json").exists()
    })
}
