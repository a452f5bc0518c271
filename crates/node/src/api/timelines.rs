//! Timelines, searches, threads and notifications. All of them pass through the user's filter.

use ourspace_protocol::{
    account::Account,
    feed::model::{Item, ItemId, ItemKey},
    time::Millis,
};
use ourspace_store::{Cursor, Hit, Search, SearchCursor, StoreError, Timeline};

use serde::Serialize;

use super::{settings::HIDDEN_NOTIFICATIONS, snapshot::Snapshot};
use crate::{
    moderation::block_lists::Subject,
    notices::{self, NotificationView, Outline, ThreadError, ThreadView},
    payments::{PaymentView, tips::Received},
    read::ReadError,
    view::ItemView,
};

/// The most hidden posts that one page skips. A page that reaches it is short, but has a cursor.
const MAX_SKIPPED: usize = 2_000;

/// Posts that are read from an account's feed at a time.
const BATCH: usize = 32;

/// An author and one of their items.
type PostId = (Account, ItemId);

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

/// A notification. That of a tip has the reason `like`, which is how older clients show it.
#[derive(Clone, Debug, Serialize)]
pub struct Notification {
    /// The sender, the reason and the item.
    #[serde(flatten)]
    pub view: NotificationView,
    /// The tip that the like claims, and whether it is confirmed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tip: Option<PaymentView>,
}

/// The JSON form of the posts of a page.
#[must_use]
pub fn item_views(hits: &[Hit]) -> Vec<ItemView> {
    let view = |hit: &Hit| ItemView::new(hit.account, &hit.item);
    hits.iter().map(view).collect()
}

impl Snapshot<'_> {
    /// Posts by the user and by everyone they follow, newest first.
    pub fn home_timeline(&self, from: Option<Cursor>, limit: usize) -> Result<Timeline, ReadError> {
        let (hits, next) = self.fill(from, limit, |from, limit| {
            let page = self.reader.home_timeline(self.own, from, limit)?;
            Ok((page.hits, page.next))
        })?;
        Ok(Timeline { hits, next })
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
            Ok((page.hits, page.next))
        })?;
        Ok(Some(Timeline { hits, next }))
    }

    /// Posts that contain all words of `query`, newest first, and the cursor of the next page.
    pub fn search(
        &self,
        query: &str,
        from: Option<SearchCursor>,
        limit: usize,
    ) -> Result<(Vec<Hit>, Option<SearchCursor>), ReadError> {
        self.fill(from, limit, |from, limit| {
            let found = self.reader.search(&Search {
                query,
                account: None,
                from,
                limit,
            })?;
            Ok((found.hits, found.next))
        })
    }

    /// Reads pages until `limit` posts have passed the filter.
    fn fill<C>(
        &self,
        mut from: Option<C>,
        limit: usize,
        page: impl Fn(Option<C>, usize) -> Result<(Vec<Hit>, Option<C>), StoreError>,
    ) -> Result<(Vec<Hit>, Option<C>), ReadError> {
        let (mut shown, mut skipped) = (Vec::new(), 0);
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
        let (account, mut last) = (query.account, query.before);
        let (mut hits, mut skipped) = (Vec::new(), 0);
        loop {
            let batch = self.reader.timeline(account, last, BATCH)?;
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

    /// The thread around a post. Muted and block-listed replies are left out, except the post that
    /// was asked for.
    ///
    /// # Errors
    /// [`ThreadError::Unknown`] if nothing of the thread is stored.
    pub fn thread(&self, account: Account, id: ItemId) -> Result<ThreadView, ThreadError> {
        notices::filtered_thread(&self.reader, (account, id), |author, item| {
            (author, item.id) == (account, id)
                || !self.filter.mutes(author, item)
                    && self.listing(Subject::Item(author, item.id)).is_none()
        })
    }

    /// The IDs of a thread in order, for showing it in parts with [`reply`](Self::reply).
    pub fn thread_outline(&self, account: Account, id: ItemId) -> Result<Outline, ReadError> {
        notices::outline(&self.reader, account, id)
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
        notices::first_of_thread(&self.reader, account, id)
    }

    /// Notifications, newest first.
    pub fn notifications(
        &self,
        before: Option<Cursor>,
        limit: usize,
    ) -> Result<Vec<Notification>, ReadError> {
        self.with_tips(notices::filtered(
            &self.reader,
            self.own,
            (before, limit),
            self.notifies()?,
        )?)
    }

    /// Unread notifications, oldest first, and the time up to which they mark the rest as read.
    pub fn unread_notifications(
        &self,
        limit: usize,
    ) -> Result<(Vec<Notification>, Millis), ReadError> {
        let (all, until) =
            notices::filtered_unread(&self.reader, self.own, limit, self.notifies()?)?;
        Ok((self.with_tips(all)?, until))
    }

    fn with_tips(&self, all: Vec<NotificationView>) -> Result<Vec<Notification>, ReadError> {
        let with_tip = |view: NotificationView| {
            let like = view.item.as_ref().filter(|_| view.reason == "like");
            let claim = like.map(|like| self.tip((view.account, like.id)));
            let checked = claim
                .transpose()?
                .flatten()
                .map(|claim| claim.checked(&self.reader));
            let tip = checked
                .transpose()?
                .map(|tip| PaymentView::received(&self.reader, self.own, &tip));
            Ok(Notification {
                tip: tip.transpose()?,
                view,
            })
        };
        all.into_iter().map(with_tip).collect()
    }

    /// The tip that a like claims.
    fn tip(&self, (account, id): PostId) -> Result<Option<Received>, ReadError> {
        let like = self.item(account, id)?;
        Ok(like.and_then(|like| Received::claimed(self.own, (account, &like), like.date)))
    }

    /// The number of unread notifications, counted up to `limit`.
    pub fn unread_count(&self, limit: usize) -> Result<usize, ReadError> {
        notices::count_unread(&self.reader, self.own, limit, self.notifies()?)
    }

    /// Whether a notification, given by its reason and its item, is shown.
    fn notifies(&self) -> Result<impl Fn(&str, PostId) -> Result<bool, ReadError>, ReadError> {
        let hidden = self.setting(&HIDDEN_NOTIFICATIONS)?;
        Ok(move |reason: &str, (account, id)| {
            let differs =
                reason == "like" && hidden.iter().any(|one| one == "like" || one == "tip");
            let reason = match differs && self.tip((account, id))?.is_some() {
                true => "tip",
                false => reason,
            };
            if hidden.iter().any(|hidden| hidden == reason) {
                return Ok(false);
            }
            if self.filter.is_empty() {
                return Ok(true);
            }
            // A follow has no item, so only its account can be muted.
            let blank = || Item::new(ItemId([0; 10]), 0, "");
            let item = self.item(account, id)?.unwrap_or_else(blank);
            Ok(!self.filter.hides(&self.reader, account, &item)?)
        })
    }
}
