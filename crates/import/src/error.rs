//! Import errors.

use std::{io, path::PathBuf};

use ourspace_platform::fs::is_link_loop;
use ourspace_protocol::feed::state::StateError;

/// Hint that lists the supported formats.
const FORMATS_HINT: &str = "you can import an RSS, Atom or JSON feed, a Mastodon archive (packed or unpacked), an export of X, Bluesky, Instagram, Facebook, Substack or Ghost, a folder of Markdown files, an OPML or Mastodon list of subscriptions, or a folder created by `ourspace export`";

/// A source could not be read.
#[derive(Debug, thiserror::Error)]
pub enum SourceError {
    /// The file cannot be opened.
    #[error("could not open {path}: {why}; nothing was imported", path = .path.display(), why = why(source))]
    Open {
        /// The file.
        path: PathBuf,
        /// The underlying error.
        source: io::Error,
    },
    /// Reading the file failed.
    #[error("could not read the file: {0}; nothing was imported")]
    Read(#[source] io::Error),
    /// The disk has no space for temporary files.
    #[error("the disk that holds {place} is full, and piped input and archives need temporary space there; free up disk space and try again (nothing was imported)", place = .0.display())]
    Full(PathBuf),
    /// A temporary file cannot be written.
    #[error("could not write temporary import files to {folder}: {source}; nothing was imported", folder = .folder.display())]
    Spool {
        /// The folder.
        folder: PathBuf,
        /// The underlying error.
        source: io::Error,
    },
    /// Piped input exceeds the size limit.
    #[error(
        "the piped input is larger than {0} GiB; nothing was imported: save it to a file and import that"
    )]
    Endless(u64),
    /// The file is damaged.
    #[error(
        "the file is damaged near {at} ({what}); nothing was imported: download it again or repair it"
    )]
    Syntax {
        /// The position of the error.
        at: String,
        /// A description of the error.
        what: String,
    },
    /// The file ends unexpectedly.
    #[error("the file is truncated; nothing was imported: download it again")]
    Truncated,
    /// The nesting limit is exceeded.
    #[error(
        "the file is nested more than {0} levels deep, too deep for a feed; nothing was imported: {FORMATS_HINT}"
    )]
    TooDeep(usize),
    /// The format is unsupported. Holds a description of the input.
    #[error("{0}; nothing was imported: {FORMATS_HINT}")]
    NotAFeed(&'static str),
    /// The source is a single file from an export of this account.
    #[error(
        "this file is only part of your own exported feed and does not contain your full posts; nothing was imported: import the whole folder instead"
    )]
    OwnPart,
    /// The source has too many posts or too much text.
    #[error(
        "the source has more than {limit} {what}; nothing was imported: import it in parts, for example with --since DATE"
    )]
    TooMuch {
        /// The unit of the limit.
        what: &'static str,
        /// The maximum per import.
        limit: u64,
    },
    /// The archive is malicious or damaged.
    #[error("cannot unpack the archive: {0}; nothing was imported")]
    Archive(String),
    /// The user has to choose, or to supply more of the source.
    #[error("{0}; nothing was imported")]
    Refused(String),
    /// The feed that it is compared with cannot be read.
    #[error(transparent)]
    Feed(#[from] StateError),
}

impl SourceError {
    /// A refusal that the user can resolve.
    pub fn refused(why: &str) -> Self {
        Self::Refused(why.to_owned())
    }
}

/// Describes an OS error in actionable terms.
fn why(error: &io::Error) -> String {
    match error.kind() {
        io::ErrorKind::NotFound => "no such file or folder".to_owned(),
        io::ErrorKind::PermissionDenied => "permission denied".to_owned(),
        io::ErrorKind::NotADirectory => "part of the path is a file, not a folder".to_owned(),
        _ if is_link_loop(error) => "it is a symbolic link loop".to_owned(),
        _ => error.to_string(),
    }
}
