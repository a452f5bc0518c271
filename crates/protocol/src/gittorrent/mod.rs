//! GitTorrent: a feed's sources as a git history whose packs are torrents (spec chapter 13).
//!
//! ```text
//! object    git objects, and the rules for a feed's trees and commits
//! delta     git's delta encoding
//! pack      pack headers and entry headers
//! manifest  the signed list of a history's packs
//! torrent   single-file torrents and magnet links
//! request   requests to the record service
//! ```

pub mod delta;
pub mod manifest;
pub mod object;
pub mod pack;
pub mod request;
pub mod torrent;

use crate::account::Account;

/// The scheme of a GitTorrent location, with its separator.
pub const SCHEME: &str = "gittorrent://";

/// The location of an account's history, which is also the URL for `git clone`.
#[must_use]
pub fn url(account: Account) -> String {
    format!("{SCHEME}{account}")
}

/// Whether a record's locations include a GitTorrent history.
#[must_use]
pub fn is_listed(locations: &[String]) -> bool {
    locations.iter().any(|one| one.starts_with(SCHEME))
}

/// Git data or a manifest breaks a rule or a limit. The text is for users.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct Invalid(pub String);

impl From<&str> for Invalid {
    fn from(reason: &str) -> Self {
        Self(reason.to_owned())
    }
}
