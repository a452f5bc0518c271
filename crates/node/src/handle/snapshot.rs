//! A consistent view of the store, and lookups of single items in it.

use std::fmt;

use ourspace_protocol::{
    account::Account,
    dag::Cid,
    feed::{
        model::{Item, ItemId},
        state::FeedState as _,
    },
    foreign::Network,
    time::Millis,
};
use ourspace_store::{Bookmark, Cursor, Reader};

use crate::{
    home::Home,
    people::moderation::{block_lists, filter, filter::Filter},
    reading::read::ReadError,
    sync::{notices, notices::Echo},
};

/// One read transaction, as the user sees it. Lists leave out what is muted or on a subscribed
/// block list; a lookup by ID does not.
///
/// Methods fail with a [`ReadError`] if the store cannot be read. Drop a snapshot before waiting
/// for anything, because it keeps the database's log from being reused.
pub struct Snapshot<'n> {
    pub(crate) reader: Reader<'n>,
    pub(crate) own: Account,
    pub(crate) now: Millis,
    pub(crate) filter: Filter,
    /// Whether it includes friends-only posts.
    pub(crate) shows_private: bool,
}

impl fmt::Debug for Snapshot<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Snapshot({} at {})", self.own, self.now)
    }
}

impl<'n> Snapshot<'n> {
    pub(crate) fn new(
        home: &'n Home,
        now: Millis,
        cache: &block_lists::Cache,
    ) -> Result<Self, ReadError> {
        let own = home.account()?;
        let reader = home.store().read()?;
        let filter = Filter::load(&reader, own, now, cache)?;
        Ok(Self {
            reader,
            own,
            now,
            filter,
            shows_private: true,
        })
    }

    /// Also leaves out the posts that make up block lists. Programs need them, but they are not
    /// meant to be read.
    #[must_use]
    pub fn without_block_list_entries(mut self) -> Self {
        self.filter.hides_entries = true;
        self
    }

    /// Leaves out friends-only posts and notifications about friends, as if there were none.
    #[must_use]
    pub fn public_only(mut self) -> Self {
        self.shows_private = false;
        self.filter.hides_restricted = true;
        self
    }

    /// An item from a stored feed, one that arrived as a notification, or a decrypted one.
    pub fn item(&self, account: Account, id: ItemId) -> Result<Option<Item>, ReadError> {
        match self.private_item((account, id))? {
            Some(row) => Ok(Some(row.item)),
            None => Ok(notices::known(&self.reader, account, id)?
                .filter(|item| !self.filter.withholds(account, item))),
        }
    }

    /// All versions of a post. An encrypted one has only its newest.
    pub fn versions(&self, account: Account, id: ItemId) -> Result<Vec<Item>, ReadError> {
        if Network::of(account).is_some() || self.reader.private()?.is_private((account, id))? {
            return Ok(self.item(account, id)?.into_iter().collect());
        }
        Ok(self.reader.feed(account)?.versions(id)?)
    }

    /// Whether the author deleted an item.
    pub fn is_deleted(&self, account: Account, id: ItemId) -> Result<bool, ReadError> {
        Ok(self.reader.feed(account)?.tombstone(id)?.is_some())
    }

    /// The post that a repost refers to, if it is stored.
    pub fn reposted(&self, item: &Item) -> Result<Option<(Account, Item)>, ReadError> {
        filter::reposted(&self.reader, item)
    }

    /// Whether timelines leave out a post; a preview of it should be left out too.
    pub fn hides(&self, account: Account, item: &Item) -> Result<bool, ReadError> {
        self.filter.hides(&self.reader, account, item)
    }

    /// The counts of replies, reposts and likes of a post, and the user's own reactions.
    pub fn reactions(&self, post: (Account, ItemId)) -> Result<Echo, ReadError> {
        let mut echo = match self.private_item(post)? {
            Some(_) => self.private_reactions(post)?,
            None => {
                self.with_remote_reactions(post, notices::echo(&self.reader, self.own, post)?)?
            }
        };
        if echo.replies > 0 {
            echo.replies = echo.replies.saturating_sub(self.rejected_replies(post)?);
        }
        Ok(echo)
    }

    /// The position of a post in timelines, if it is stored.
    pub fn cursor(&self, account: Account, id: ItemId) -> Result<Option<Cursor>, ReadError> {
        match self.private_item((account, id))? {
            Some(row) => Ok(Some(Cursor::new(account, row.item.key()))),
            None => Ok(self.reader.cursor(account, id)?),
        }
    }

    /// Bookmarks made before a time, newest first.
    pub fn bookmarks(
        &self,
        before: Option<Millis>,
        limit: usize,
    ) -> Result<Vec<Bookmark>, ReadError> {
        Ok(self.reader.bookmarks(before, limit)?)
    }

    /// Whether a post is bookmarked.
    pub fn is_bookmarked(&self, account: Account, id: ItemId) -> Result<bool, ReadError> {
        Ok(self.reader.is_bookmarked(account, id)?)
    }

    /// Whether a file is stored.
    pub fn has_file(&self, cid: Cid) -> Result<bool, ReadError> {
        Ok(self.reader.has_file(cid)?)
    }

    /// Whether the media file at a path of an account's items is stored, or downloads on demand.
    pub fn has_media(&self, account: Account, path: &str) -> Result<bool, ReadError> {
        if Network::of(account).is_some() {
            return Ok(true);
        }
        let cid: Option<Cid> = match self.private_file(account, path)? {
            Some(file) => Some(file.cid),
            None => ourspace_protocol::feed::check::forms::media_cid(path)
                .and_then(|cid| cid.parse().ok()),
        };
        let Some(cid) = cid else {
            return Ok(false);
        };
        Ok(self.reader.has_file(cid)?
            || !self
                .private(|private| private.communities_with_file(cid))?
                .is_empty())
    }

    /// Whether something published has not been sent to any peer yet.
    pub fn has_unsent(&self) -> Result<bool, ReadError> {
        Ok(!self.reader.outbox(1)?.is_empty())
    }
}
