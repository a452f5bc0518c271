//! Export errors and base URL validation.

use std::{fmt, path::PathBuf};

use ourspace_protocol::{
    account::Account,
    dag::DagError,
    feed::{check, error::TreeError},
    time::{Millis, rfc3339},
};
use ourspace_store::StoreError;

use super::folder::FileError;
use crate::home::HomeError;

/// An export failed or was interrupted. Any previous export remains valid.
#[derive(Debug, thiserror::Error)]
pub enum ExportError {
    #[error(transparent)]
    Home(#[from] HomeError),
    /// The store failed.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// A file of the site cannot be written.
    #[error(transparent)]
    File(#[from] FileError),
    /// The feed cannot be rendered.
    #[error(transparent)]
    Tree(#[from] TreeError),
    /// A directory cannot be read.
    #[error(transparent)]
    Dag(#[from] DagError),
    /// Nothing was published yet, or the newest state is not signed.
    #[error(
        "there is no signed feed yet: publish something first, for example with `ourspace post`"
    )]
    NotSigned,
    /// The folder is inside the data directory.
    #[error(
        "{folder} is inside the data directory {home}, so uploading it to a web host could expose your keys; choose a folder outside it (nothing was changed)",
        folder = .folder.display(), home = .home.display()
    )]
    InHome {
        /// The folder.
        folder: PathBuf,
        /// The data directory.
        home: PathBuf,
    },
    /// The folder contains unrelated files.
    #[error(
        "{} is not empty and is not a previous export of this feed; choose an empty or new folder (nothing was changed)",
        .0.display()
    )]
    NotOurs(PathBuf),
    /// The folder holds another feed.
    #[error(
        "{folder} contains the feed of {owner}; choose another folder (nothing was changed)",
        folder = .folder.display()
    )]
    OtherAccount {
        /// The folder.
        folder: PathBuf,
        /// The account whose feed it holds.
        owner: Account,
    },
    /// The folder holds a newer version of the feed than the data directory.
    #[error(
        "{folder} contains a newer version of your feed (signed at {}) than this data directory ({}); run `ourspace import {folder}` before exporting, or choose an empty folder (nothing was changed)",
        rfc3339(*.there), rfc3339(*.own), folder = .folder.display()
    )]
    Newer {
        /// The folder.
        folder: PathBuf,
        /// When the folder's record was signed.
        there: Millis,
        /// When the local record was signed.
        own: Millis,
    },
    /// The folder has content that the data directory lacks.
    #[error(
        "exporting would remove content in {folder} that this data directory does not have ({what}); run `ourspace import {folder}` before exporting, or choose an empty folder (nothing was changed)",
        folder = .folder.display()
    )]
    Unknown {
        /// The folder.
        folder: PathBuf,
        /// A summary of that content.
        what: Unknown,
    },
    /// Another export is writing to the folder.
    #[error("another export is writing to {}; wait for it to finish", .0.display())]
    Busy(PathBuf),
    /// A media file is missing from the store.
    #[error("the feed's file {0} is missing from the data directory; restore from a backup")]
    Missing(String),
    /// The stored tree does not match the stored items.
    #[error(
        "the stored items do not match the signed feed; run `ourspace verify` for details (any previous export is still valid)"
    )]
    Disagree,
    /// The caller asked to stop.
    #[error("stopped; run the export again to finish it")]
    Stopped,
}

/// Content of an exported site that the data directory lacks.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Unknown {
    /// Posts, likes and votes.
    pub items: u64,
    /// Unknown versions of known items.
    pub edits: u64,
    /// Deletions.
    pub deletions: u64,
    /// Whether the site's profile is newer.
    pub profile: bool,
    /// Whether the site's follows are newer.
    pub follows: bool,
}

impl fmt::Display for Unknown {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let counted = |count: u64, one: &str, more: &str| match count {
            0 => None,
            1 => Some(format!("1 {one}")),
            count => Some(format!("{count} {more}")),
        };
        let parts = [
            counted(self.items, "post", "posts"),
            counted(self.edits, "edit", "edits"),
            counted(self.deletions, "deletion", "deletions"),
            self.profile.then(|| "a profile change".to_owned()),
            self.follows.then(|| "a change to your follows".to_owned()),
        ];
        let parts: Vec<String> = parts.into_iter().flatten().collect();
        f.write_str(&parts.join(", "))
    }
}

/// An invalid base URL. The message omits the URL, which may contain a password.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error(
    "the base URL {0}; enter the URL where the folder will be hosted, such as https://example.org/blog/"
)]
pub struct BaseUrlError(&'static str);

/// The URL at which an export will be hosted.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BaseUrl(String);

impl BaseUrl {
    /// Parses an `http://` or `https://` URL without user info, query or fragment. Adds a trailing
    /// slash if needed.
    pub fn new(text: &str) -> Result<Self, BaseUrlError> {
        if let Some(why) = unfit(text) {
            return Err(BaseUrlError(why));
        }
        let slash = if text.ends_with('/') { "" } else { "/" };
        Ok(Self(format!("{text}{slash}")))
    }

    /// The URL, with a trailing slash.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

/// Returns the reason a base URL is invalid, if any.
fn unfit(text: &str) -> Option<&'static str> {
    let rest = text
        .strip_prefix("https://")
        .or_else(|| text.strip_prefix("http://"));
    let Some(rest) = rest else {
        return Some("does not start with https:// or http://");
    };
    let host = rest.split(['/', '?', '#', '\\']).next().unwrap_or_default();
    if host.contains('@') {
        return Some("contains a username or password, which the feed would show to everyone");
    }
    if !host.is_ascii() {
        return Some(
            "has non-ASCII characters in its host name: use the Punycode form, which starts with xn--",
        );
    }
    if rest.contains(['?', '#']) {
        return Some("has a query or fragment (? or #), so file paths cannot be added to it");
    }
    let good = check::forms::url("base URL", text).is_ok() && url::Url::parse(text).is_ok();
    (!good).then_some("is not a valid URL")
}
