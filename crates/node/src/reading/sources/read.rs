//! Parses a feed's source files.

use ourspace_protocol::{
    account::Account,
    feed::{
        check::{self, ItemError},
        json::{
            JsonError, Page, parse_follows, parse_history, parse_page, parse_profile,
            parse_reactions, parse_tombstones, read_page,
        },
        model::{Follows, Item, ItemId, Profile, Tombstone},
        set::Changes,
    },
    time::Millis,
};

/// The live page, which every feed has.
pub const LIVE: &str = "feed.json";
/// The folder of closed pages.
pub const ARCHIVE: &str = "archive";
/// The folder of likes and votes.
pub const REACTIONS: &str = "reactions";
/// The folder of tombstones.
pub const TOMBSTONES: &str = "tombstones";
/// The profile.
pub const PROFILE: &str = "profile.json";
/// The public follows.
pub const FOLLOWS: &str = "follows.json";

/// Read access to the files of a feed's tree.
pub trait Files {
    /// The error of a failed read.
    type Error;

    /// Reads the file at `path`, or returns `None` if it is missing. A file over
    /// [`JSON_BYTES`](ourspace_protocol::limits::JSON_BYTES) may be omitted or truncated just past
    /// that limit; it is rejected either way.
    ///
    /// # Errors
    /// An I/O or block error.
    fn read(&self, path: &str) -> Result<Option<Vec<u8>>, Self::Error>;

    /// Lists a directory in any order. A missing directory is empty.
    ///
    /// # Errors
    /// As [`read`](Self::read).
    fn names(&self, folder: &str) -> Result<Vec<String>, Self::Error>;
}

/// An error in one source file.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum SourceError {
    /// The file is missing or too large.
    #[error("it is missing or too large")]
    Missing,
    /// The file belongs to another account.
    #[error("it belongs to another account")]
    OtherAccount,
    /// The file is malformed or has invalid content.
    #[error(transparent)]
    Json(#[from] JsonError),
    /// The file has content dated after the record.
    #[error(transparent)]
    Ahead(#[from] ItemError),
}

/// An error reading a source file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Fault<E> {
    /// The underlying read failed.
    Files(E),
    /// A file is invalid.
    Source {
        /// The file's path.
        path: String,
        /// The cause.
        error: SourceError,
    },
}

impl<E> From<E> for Fault<E> {
    fn from(error: E) -> Self {
        Self::Files(error)
    }
}

/// The result of a read from [`Sources`]; `None` if the file is missing.
pub type Read<T, E> = Result<Option<T>, Fault<E>>;

/// The path of an item's older versions.
#[must_use]
pub fn history_path(id: ItemId) -> String {
    format!("posts/{id}/history.json")
}

/// The sources of one feed.
#[derive(Debug, Clone, Copy)]
pub struct Sources<'f, F> {
    files: &'f F,
    account: Option<Account>,
    at: Option<Millis>,
}

impl<'f, F: Files> Sources<'f, F> {
    /// Accepts any account and renderer version. Used for unsigned feeds.
    pub fn of_anybody(files: &'f F) -> Self {
        Self {
            files,
            account: None,
            at: None,
        }
    }

    /// Accepts only the files of `account`.
    pub fn of(files: &'f F, account: Account) -> Self {
        Self {
            files,
            account: Some(account),
            at: None,
        }
    }

    /// Accepts only the files of `account` with nothing dated after `at`, the record's timestamp.
    pub fn signed(files: &'f F, account: Account, at: Millis) -> Self {
        Self {
            files,
            account: Some(account),
            at: Some(at),
        }
    }

    /// Paths of the post pages: the live page, then archive pages from newest to oldest.
    ///
    /// # Errors
    /// If the directory cannot be listed.
    pub fn pages(&self) -> Result<Vec<String>, F::Error> {
        let mut pages = self.paths(ARCHIVE)?;
        pages.reverse();
        pages.insert(0, LIVE.to_owned());
        Ok(pages)
    }

    /// Paths of the JSON files in `folder`, oldest first.
    ///
    /// # Errors
    /// If the directory cannot be listed.
    pub fn paths(&self, folder: &str) -> Result<Vec<String>, F::Error> {
        let names = self.files.names(folder)?.into_iter();
        let mut paths: Vec<String> = names
            .filter(|name| name.ends_with(".json"))
            .map(|name| format!("{folder}/{name}"))
            .collect();
        paths.sort_unstable();
        Ok(paths)
    }

    /// Reads a page of posts. If no account is expected, a page from an unknown renderer is parsed
    /// on a best-effort basis ([`Page::exact`]).
    pub fn page(&self, path: &str) -> Read<Page, F::Error> {
        let read = match self.account {
            Some(_) => parse_page,
            None => read_page,
        };
        let parse = |bytes: &[u8]| {
            let mut page = read(bytes)?;
            let items = std::mem::take(&mut page.items);
            Ok((page.account, of_items(items), page))
        };
        let found = self.parse(path, parse)?;
        Ok(found.map(|(changes, page)| Page {
            items: changes.items,
            ..page
        }))
    }

    /// Reads an item's older versions from its history file, ignoring other IDs.
    pub fn history(&self, id: ItemId) -> Read<Vec<Item>, F::Error> {
        let found = self.parse(&history_path(id), |bytes| {
            let (account, mut older) = parse_history(bytes)?;
            older.retain(|old| old.id == id);
            Ok((account, of_items(older), ()))
        })?;
        Ok(found.map(|(changes, ())| changes.items))
    }

    /// Likes and votes.
    pub fn reactions(&self, path: &str) -> Read<Vec<Item>, F::Error> {
        let found = self.parse(path, |bytes| {
            let (account, reactions) = parse_reactions(bytes)?;
            Ok((account, of_items(reactions), ()))
        })?;
        Ok(found.map(|(changes, ())| changes.items))
    }

    /// Reads a file of tombstones.
    pub fn tombstones(&self, path: &str) -> Read<Vec<Tombstone>, F::Error> {
        let found = self.parse(path, |bytes| {
            let (account, tombstones) = parse_tombstones(bytes)?;
            let changes = Changes {
                tombstones,
                ..Changes::default()
            };
            Ok((account, changes, ()))
        })?;
        Ok(found.map(|(changes, ())| changes.tombstones))
    }

    /// The profile.
    pub fn profile(&self) -> Read<Profile, F::Error> {
        let found = self.parse(PROFILE, |bytes| {
            let (account, profile) = parse_profile(bytes)?;
            let changes = Changes {
                profile: Some(profile),
                ..Changes::default()
            };
            Ok((account, changes, ()))
        })?;
        Ok(found.and_then(|(changes, ())| changes.profile))
    }

    /// The public follows.
    pub fn follows(&self) -> Read<Follows, F::Error> {
        let found = self.parse(FOLLOWS, |bytes| {
            let (account, follows) = parse_follows(bytes)?;
            let changes = Changes {
                follows,
                ..Changes::default()
            };
            Ok((account, changes, ()))
        })?;
        Ok(found.map(|(changes, ())| changes.follows))
    }

    /// Adds what the source file at `path` holds to `changes`. The file must exist.
    pub(crate) fn read_into(
        &self,
        path: &str,
        changes: &mut Changes,
    ) -> Result<(), Fault<F::Error>> {
        let mut parts = path.split('/');
        match (parts.next(), parts.next().map(str::parse)) {
            (Some(PROFILE), _) => changes.profile = Some(needed(path, self.profile())?),
            (Some(FOLLOWS), _) => changes.follows = needed(path, self.follows())?,
            (Some(TOMBSTONES), _) => changes
                .tombstones
                .extend(needed(path, self.tombstones(path))?),
            (Some(REACTIONS), _) => changes.items.extend(needed(path, self.reactions(path))?),
            (Some("posts"), Some(Ok(id))) => changes.items.extend(needed(path, self.history(id))?),
            _ => changes.items.extend(needed(path, self.page(path))?.items),
        }
        Ok(())
    }

    /// Parses one file into its changes and the extra value that `parse` returns.
    fn parse<T>(
        &self,
        path: &str,
        parse: impl Fn(&[u8]) -> Result<(Account, Changes, T), JsonError>,
    ) -> Read<(Changes, T), F::Error> {
        let Some(bytes) = self.files.read(path)? else {
            return Ok(None);
        };
        let wrong = |error: SourceError| Fault::Source {
            path: path.to_owned(),
            error,
        };
        let (account, changes, rest) = parse(&bytes).map_err(|error| wrong(error.into()))?;
        if self.account.is_some_and(|expected| expected != account) {
            return Err(wrong(SourceError::OtherAccount));
        }
        if let Some(at) = self.at {
            check::bounded(&changes, at).map_err(|error| wrong(error.into()))?;
        }
        Ok(Some((changes, rest)))
    }
}

fn of_items(items: Vec<Item>) -> Changes {
    Changes {
        items,
        ..Changes::default()
    }
}

/// Turns a missing file into an error.
///
/// # Errors
/// [`SourceError::Missing`], or the error in `read`.
pub fn needed<T, E>(path: &str, read: Read<T, E>) -> Result<T, Fault<E>> {
    read?.ok_or_else(|| Fault::Source {
        path: path.to_owned(),
        error: SourceError::Missing,
    })
}
