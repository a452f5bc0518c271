//! Why something was not imported, and what to do about it.

use std::{io, path::PathBuf};

use crate::{attach::AttachError, home::HomeError, publish::PublishError, site::folder::FileError};
use ourspace_store::StoreError;

/// What can be imported, for those who gave something else.
const TAKES: &str = "you can import an RSS, Atom or JSON feed, a Mastodon archive (packed or unpacked), an OPML list of subscriptions, or a folder created by `ourspace export`";

/// Nothing was imported; the home is as it was.
#[derive(Debug, thiserror::Error)]
pub enum ImportError {
    /// The file cannot be opened.
    #[error("could not open {path}: {why}; nothing was imported", path = .path.display(), why = why(source))]
    Open {
        /// The file.
        path: PathBuf,
        /// Why.
        source: io::Error,
    },
    /// The file cannot be read to its end.
    #[error("could not read the file: {0}; nothing was imported")]
    Read(#[source] io::Error),
    /// A disk has no room for what must lie there while it is read.
    #[error("the disk that holds {place} is full, and piped input and archives need temporary space there; free up disk space and try again (nothing was imported)", place = .0.display())]
    Full(PathBuf),
    /// What must lie on a disk while it is read cannot be put there.
    #[error("could not write temporary import files to {folder}: {source}; nothing was imported", folder = .folder.display())]
    Spool {
        /// The folder.
        folder: PathBuf,
        /// Why.
        source: io::Error,
    },
    /// There is no end to what comes through a pipe.
    #[error(
        "the piped input is larger than {0} GiB; nothing was imported: save it to a file and import that"
    )]
    Endless(u64),
    /// The file is damaged.
    #[error(
        "the file is damaged near {at} ({what}); nothing was imported: download it again or repair it"
    )]
    Syntax {
        /// How far it could be read.
        at: String,
        /// What is wrong.
        what: String,
    },
    /// The file ends where no feed ends.
    #[error("the file is truncated; nothing was imported: download it again")]
    Truncated,
    /// Things inside of things inside of things.
    #[error(
        "the file is nested more than {0} levels deep, too deep for a feed; nothing was imported: {TAKES}"
    )]
    TooDeep(usize),
    /// Not a format that is known; what it is instead.
    #[error("{0}; nothing was imported: {TAKES}")]
    NotAFeed(&'static str),
    /// An exported feed is not what its record says.
    #[error(
        "the exported feed does not match its signed record ({path}: {what}); nothing was imported: run `ourspace verify` on the folder to list the problems, or `ourspace export` again to fix them"
    )]
    NotAsSigned {
        /// The first wrong file.
        path: String,
        /// What is wrong with it.
        what: String,
    },
    /// One file of an exported feed of the same account.
    #[error(
        "this file is only part of your own exported feed and does not contain your full posts; nothing was imported: import the whole folder instead"
    )]
    OwnPart,
    /// An exported feed cannot be checked.
    #[error("{0}; nothing was imported")]
    Check(#[from] FileError),
    /// More posts or text than fit.
    #[error(
        "the source has more than {limit} {what}; nothing was imported: import it in parts, for example with --since DATE"
    )]
    TooMuch {
        /// Of what.
        what: &'static str,
        /// How many are taken at once.
        limit: u64,
    },
    /// An archive that is made to do harm, or damaged.
    #[error("cannot unpack the archive: {0}; nothing was imported")]
    Archive(String),
    /// A file cannot be stored.
    #[error(transparent)]
    Attach(#[from] AttachError),
    /// The home says no.
    #[error(transparent)]
    Home(#[from] HomeError),
    /// The feed cannot be published.
    #[error(transparent)]
    Publish(#[from] PublishError),
}

impl From<StoreError> for ImportError {
    fn from(error: StoreError) -> Self {
        Self::Home(error.into())
    }
}

/// What the system says, in words that say what to do.
fn why(error: &io::Error) -> String {
    match error.kind() {
        io::ErrorKind::NotFound => "no such file or folder".to_owned(),
        io::ErrorKind::PermissionDenied => "permission denied".to_owned(),
        io::ErrorKind::NotADirectory => "part of the path is a file, not a folder".to_owned(),
        _ if error.raw_os_error() == Some(rustix::io::Errno::LOOP.raw_os_error()) => {
            "it is a symbolic link loop".to_owned()
        }
        _ => error.to_string(),
    }
}
