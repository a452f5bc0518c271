//! Timelines, searches and threads. All of them pass through the user's filter.

use ourspace_protocol::{
    account::Account,
    feed::model::{Item, ItemId, ItemKey, Kind, Target},
    foreign::Network,
};
use ourspace_store::{Cursor, Hit, Search, SearchCursor, Timeline};

use super::{DisplayNameError, Reply, Snapshot, Subject, Thread};
use crate::{
    reading::{read::ReadError, view::ItemView},
    sync::notices::{self, Branch, Outline, ThreadError},
};

/// The most hidden posts that one page skips. A page that reaches it is short, but has a cursor.
const MAX_SKIPPED: usize = 2_000;

/// Posts that are read from an account's feed at a time.
const BATCH: usize = 32;

/// A page of one account's posts.
#[derive(Clone, Copy, Debug)]
pub struct AccountQuery {
    /// The author.
    pub account: Account,
    /// Start after this post.
    pub before: Option<ItemKey>,
    /// End with this post.
    pub until: Option<ItemKey>,
    /// The most posts.
    pub limit: usize,
}

/// Merges decrypted posts into a page of public ones.
fn merge(mut page: Timeline, private: Vec<Hit>, limit: usize) -> (Vec<Hit>, Option<Cursor>) {
    if private.is_empty() {
        return (page.hits, page.next);
    }
    let cursor = |hit: &Hit| Cursor::new(hit.account, hit.item.key());
    page.hits.extend(private);
    page.hits.sort_by_key(|hit| std::cmp::Reverse(cursor(hit)));
    let has_more = page.next.is_some() || page.hits.len() > limit;
    page.hits.truncate(limit);
    let next = page.hits.last().map(cursor).filter(|_| has_more);
    (page.hits, next)
}

impl Snapshot<'_> {
    /// Posts by the user and by everyone they follow, newest first.
    pub fn home_timeline(&self, from: Option<Cursor>, limit: usize) -> Result<Timeline, ReadError> {
        let (hits, next) = self.fill(from, limit, |from, limit| {
            let (hits, next) = self.without_hidden_reposts(self.unfiltered_home(from, limit)?)?;
            let mut once = Vec::with_capacity(hits.len());
            for hit in hits {
                if !self.is_left_out_of_home(hit.account, &hit.item)? {
                    once.push(hit);
                }
            }
            Ok((once, next))
        })?;
        Ok(Timeline { hits, next })
    }

    pub(super) fn unfiltered_home(
        &self,
        from: Option<Cursor>,
        limit: usize,
    ) -> Result<(Vec<Hit>, Option<Cursor>), ReadError> {
        let page = self.reader.home_timeline(self.own, from, limit)?;
        let private = self.home_outside_feeds(from, limit + 1)?;
        Ok(merge(page, private, limit))
    }

    /// The home timeline's decrypted posts and those of communities, in no order.
    fn home_outside_feeds(
        &self,
        from: Option<Cursor>,
        limit: usize,
    ) -> Result<Vec<Hit>, ReadError> {
        let mut all = self.private(|private| private.home_timeline(self.own, from, limit))?;
        all.extend(self.home_communities(from, limit)?);
        Ok(all)
    }

    /// The home timeline without the user's filter, and without public posts that have no attachments.
    pub(super) fn unfiltered_media(
        &self,
        from: Option<Cursor>,
        limit: usize,
    ) -> Result<(Vec<Hit>, Option<Cursor>), ReadError> {
        let page = self.reader.media_timeline(self.own, from, limit)?;
        let private = self.home_outside_feeds(from, limit + 1)?;
        Ok(merge(page, private, limit))
    }

    pub(super) fn is_left_out_of_home(
        &self,
        account: Account,
        item: &Item,
    ) -> Result<bool, ReadError> {
        Ok(self.is_cross_post(account, item)?
            || self.is_internal_follow(account)?
                && self.community_of((account, item.id))?.is_none())
    }

    /// Posts by the members of a list, newest first; `None` if there is no such list.
    pub fn list_timeline(
        &self,
        name: &str,
        from: Option<Cursor>,
        limit: usize,
    ) -> Result<Option<Timeline>, ReadError> {
        let Some(members) = self.lists()?.remove(name) else {
            return Ok(None);
        };
        let members: Vec<Account> = members.into_iter().collect();
        let (hits, next) = self.fill(from, limit, |from, limit| {
            let page = self.reader.people_timeline(&members, from, limit)?;
            let mut private = Vec::new();
            for member in &members {
                private.extend(self.private_posts(*member, from, limit + 1)?);
            }
            self.without_hidden_reposts(merge(page, private, limit))
        })?;
        Ok(Some(Timeline { hits, next }))
    }

    fn without_hidden_reposts<C>(
        &self,
        (mut hits, next): (Vec<Hit>, C),
    ) -> Result<(Vec<Hit>, C), ReadError> {
        let hidden = self.timeline_options()?.hidden_reposts;
        hits.retain(|hit| hit.item.kind != Kind::Repost || !hidden.contains(&hit.account));
        Ok((hits, next))
    }

    /// Posts that contain all words of `query`, newest first, and the cursor of the next page.
    /// There are none if [`parse_query`](Self::parse_query) finds no single author.
    pub fn search(
        &self,
        query: &str,
        from: Option<SearchCursor>,
        limit: usize,
    ) -> Result<(Vec<Hit>, Option<SearchCursor>), ReadError> {
        let (account, query) = match self.parse_query(query) {
            Ok(parsed) => parsed,
            Err(DisplayNameError::Read(error)) => return Err(error),
            Err(_) => return Ok((Vec::new(), None)),
        };
        self.fill(from, limit, |from, limit| {
            let search = Search {
                query: &query,
                account,
                from,
                limit,
            };
            let found = match self.shows_private {
                true => self.reader.search_with_private(&search)?,
                false => self.reader.search(&search)?,
            };
            Ok((found.hits, found.next))
        })
    }

    /// Reads pages until `limit` posts have passed the filter.
    pub(super) fn fill<C>(
        &self,
        mut from: Option<C>,
        limit: usize,
        page: impl Fn(Option<C>, usize) -> Result<(Vec<Hit>, Option<C>), ReadError>,
    ) -> Result<(Vec<Hit>, Option<C>), ReadError> {
        let mut shown = Vec::new();
        let mut skipped = 0;
        loop {
            let (hits, next) = page(from, limit - shown.len())?;
            for hit in hits {
                match self.filter.hides(&self.reader, hit.account, &hit.item)? {
                    true => skipped += 1,
                    false => shown.push(hit),
                }
            }
            if next.is_none() || shown.len() >= limit || skipped >= MAX_SKIPPED {
                return Ok((shown, next));
            }
            from = next;
        }
    }

    /// The posts of one account that are `wanted`, newest first. The user asked for this account,
    /// so only muted posts and threads are left out, not the account or muted words.
    pub fn account_timeline(
        &self,
        query: AccountQuery,
        wanted: impl Fn(&Item) -> bool,
    ) -> Result<Timeline, ReadError> {
        let account = query.account;
        let mut last = query.before;
        let mut hits = Vec::new();
        let mut skipped = 0;
        loop {
            let mut batch = self.reader.timeline(account, last, BATCH)?;
            let private =
                self.private_posts(account, last.map(|last| Cursor::new(account, last)), BATCH)?;
            batch.extend(private.into_iter().map(|hit| hit.item));
            batch.sort_by_key(|item| std::cmp::Reverse(item.key()));
            batch.truncate(BATCH);
            let is_last = batch.len() < BATCH;
            for item in batch {
                if query.until.is_some_and(|until| item.key() < until) {
                    return Ok(Timeline { hits, next: None });
                }
                if hits.len() >= query.limit || skipped >= MAX_SKIPPED {
                    let next = last.map(|last| Cursor::new(account, last));
                    return Ok(Timeline { hits, next });
                }
                last = Some(item.key());
                match wanted(&item)
                    && !self.filter.hides_on_profile(&self.reader, account, &item)?
                {
                    true => hits.push(Hit { account, item }),
                    false => skipped += 1,
                }
            }
            if is_last {
                return Ok(Timeline { hits, next: None });
            }
        }
    }

    /// Whether an account is followed quietly, so that replies to it come only from the user's other follows and mirrors.
    pub fn may_lack_replies(&self, account: Account) -> Result<bool, ReadError> {
        let modes = self.reader.follow_modes()?;
        Ok(Network::of(account).is_none()
            && self.reader.follow(account)?.is_some_and(|one| one.quiet)
            && !modes.shared.contains(&account)
            && self.reader.web_feed(account)?.is_none())
    }

    /// Whether a thread has more replies than [`Snapshot::thread`] returns.
    pub fn is_thread_truncated(&self, root: &Target) -> Result<bool, ReadError> {
        match *root {
            Target::Item(account, id) => notices::is_truncated(&self.reader, (account, id)),
            Target::Url(_) => Ok(false),
        }
    }

    /// The thread around a post. Muted, block-listed and disallowed replies are left out, except the post that
    /// was asked for.
    ///
    /// # Errors
    /// [`ThreadError::Unknown`] if nothing of the thread is stored.
    pub fn thread(&self, account: Account, id: ItemId) -> Result<Thread, ThreadError> {
        let root = self.thread_root(account, id)?;
        let is_limited = self.limits_replies(root)?;
        let shown = |author, item: &Item| {
            (author, item.id) == (account, id) && !self.filter.withholds(author, item)
                || !self.filter.mutes(author, item)
                    && (!is_limited || self.may_reply(root, author).unwrap_or(false))
                    && self.listing(Subject::Item(author, item.id)).is_none()
        };
        let mut replies = Vec::new();
        let Some(outline) = self.private_outline((account, id))? else {
            let is_friend = |author| self.is_friend(author);
            let thread = notices::filtered_thread(&self.reader, (account, id), shown, is_friend)?;
            let shows_all = self.shows_all_replies(root.0, thread.replies.len())?;
            for reply in thread.replies {
                let item = self.with_audience(reply.item)?;
                replies.push(Reply {
                    depth: reply.depth,
                    near: reply.near
                        || shows_all
                        || self.is_near_foreign(item.account, &thread.root)?,
                    item,
                });
            }
            let item = thread
                .item
                .map(|item| self.view(item.account, item.id))
                .transpose()?
                .flatten();
            return Ok(Thread {
                root: thread.root,
                item,
                replies,
            });
        };
        for Branch {
            depth,
            key: (author, id),
        } in outline.replies
        {
            if let Some(item) = self.item(author, id)?.filter(|item| shown(author, item)) {
                let item = self.with_audience(ItemView::new(author, &item))?;
                replies.push(Reply {
                    depth,
                    near: true,
                    item,
                });
            }
        }
        let (account, id) = outline.root;
        match self.view(account, id)? {
            None if replies.is_empty() => Err(ThreadError::Unknown(account, id)),
            item => Ok(Thread {
                root: Target::Item(account, id),
                item,
                replies,
            }),
        }
    }

    /// The IDs of a thread in order, for showing it in parts with [`reply`](Self::reply).
    pub fn thread_outline(&self, account: Account, id: ItemId) -> Result<Outline, ReadError> {
        let mut outline = match self.private_outline((account, id))? {
            Some(outline) => outline,
            None => notices::outline(&self.reader, account, id)?,
        };
        if self.limits_replies(outline.root)? {
            for reply in std::mem::take(&mut outline.replies) {
                if reply.key == (account, id) || self.may_reply(outline.root, reply.key.0)? {
                    outline.replies.push(reply);
                }
            }
        }
        Ok(outline)
    }

    /// A reply of an outline, unless it is muted. Check [`listing`](Self::listing) before showing it.
    pub fn reply(&self, account: Account, id: ItemId) -> Result<Option<Item>, ReadError> {
        let item = self.item(account, id)?;
        Ok(item.filter(|item| !self.filter.mutes(account, item)))
    }

    /// The first post of the thread that a post is in.
    pub fn thread_root(
        &self,
        account: Account,
        id: ItemId,
    ) -> Result<(Account, ItemId), ReadError> {
        match self.private_item((account, id))? {
            Some(row) => Ok(row.root),
            None => notices::first_of_thread(&self.reader, account, id),
        }
    }
}
