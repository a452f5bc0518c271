//! Notifications: the notices in the user's mailbox, merged with those about friends and decrypted
//! items. All of them pass through the user's filter.

use std::cmp::Reverse;

use ourspace_e2ee::post::PostId;
use ourspace_protocol::{
    account::Account,
    carrier::REQUEST,
    feed::model::{Item, ItemId, ItemKey, Target},
    time::{Millis, rfc3339},
};
use ourspace_store::{Cursor, Muted, PrivateNotice};
use schemars::JsonSchema;
use serde::Serialize;

use super::{
    PostView, Snapshot,
    settings::{DEMO_ACCOUNTS, HIDDEN_NOTIFICATIONS},
};
use crate::{
    communities::items::NEW_POST,
    foreign::{Network, people},
    identity::alerts,
    payments::{
        PaymentView,
        tips::{self, Received},
    },
    people::{
        contacts::{NOTICE_ID, NOTICE_REASON},
        events,
        friends::FriendState,
    },
    reading::read::{self, ReadError},
    sync::notices::{self, NotificationView},
};

/// The most private notices that are examined for one page or count.
const MAX_EXAMINED: usize = 1_000;

/// A notification. That of a tip has the reason `like`, which is how older clients show it.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct Notification {
    /// The sender and the reason, which can also be `friend_request`, `friend_accept`, `contact` or
    /// that of a security alert.
    #[serde(flatten)]
    pub view: NotificationView,
    /// The sender's item.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(skip)]
    pub item: Option<PostView>,
    /// The tip that the like claims or the `payment`, and whether it is confirmed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tip: Option<PaymentView>,
}

/// The reasons of private notices.
const REASONS: [&str; 12] = [
    tips::PAYMENT,
    "vote",
    "repost",
    "follow",
    "reply",
    "like",
    "quote",
    "thread",
    "mention",
    "friend_request",
    "friend_accept",
    NOTICE_REASON,
];

/// Whether a private notice is about its sender, and not about an item.
fn has_no_item(id: ItemId) -> bool {
    id == REQUEST || id == NOTICE_ID || id == people::PROFILE
}

/// Whether a private notice is about an answer to an event. Its ID is the event's.
fn is_answer(reason: &str) -> bool {
    events::ANSWERED.contains(&reason)
}

impl Snapshot<'_> {
    /// Notifications, newest first.
    pub fn notifications(
        &self,
        before: Option<Cursor>,
        limit: usize,
    ) -> Result<Vec<Notification>, ReadError> {
        let public = notices::filtered(&self.reader, self.own, before, limit, self.notifies()?)?;
        let private = self
            .reader
            .private()?
            .notices_before(before, MAX_EXAMINED)?;
        let mut all = self.with_tips(public)?;
        for notice in self.shown(private, limit)? {
            all.push(self.private_notification(&notice)?);
        }
        all.sort_by_cached_key(|one| {
            let cursor = Cursor::parse(&one.view.cursor).map(|cursor| cursor.key());
            (
                cursor.map(|key| (Reverse(key.date), key.id)),
                one.view.account,
            )
        });
        all.truncate(limit);
        Ok(all)
    }

    /// Unread notifications, oldest first, and the time up to which they mark the rest as read.
    pub fn unread_notifications(
        &self,
        limit: usize,
    ) -> Result<(Vec<Notification>, Millis), ReadError> {
        let (public, until) =
            notices::filtered_unread(&self.reader, self.own, limit, self.notifies()?)?;
        let is_full = public.len() >= limit;
        let mut all = Vec::new();
        for one in self.with_tips(public)? {
            let id = Cursor::parse(&one.view.cursor).map(|cursor| cursor.key().id);
            let notice = id.map(|id| self.reader.notice(self.own, (one.view.account, id)));
            all.push((
                notice
                    .transpose()?
                    .flatten()
                    .map_or(until, |notice| notice.came),
                one,
            ));
        }
        for notice in self.unread_private(limit)? {
            all.push((notice.came, self.private_notification(&notice)?));
        }
        all.sort_by_key(|(came, _)| *came);
        all.truncate(limit);
        let last = all.last().map_or(until, |(came, _)| *came);
        let until = if is_full || all.len() >= limit {
            last
        } else {
            last.max(until)
        };
        Ok((all.into_iter().map(|(_, one)| one).collect(), until))
    }

    /// The senders of unanswered friend requests whose notification is unread, newest first.
    pub fn friend_requests(&self) -> Result<Vec<Account>, ReadError> {
        let read = self.reader.setting(notices::READ)?.unwrap_or(0);
        let mut senders = Vec::new();
        let mut unread = self.reader.private()?.notices_since(read, MAX_EXAMINED)?;
        unread.retain(|notice| notice.reason == "friend_request");
        for (sender, _) in self
            .shown(unread, MAX_EXAMINED)?
            .iter()
            .rev()
            .map(|notice| notice.key)
        {
            senders.extend(
                (self.friend_state(sender)? == Some(FriendState::Incoming)).then_some(sender),
            );
        }
        Ok(senders)
    }

    /// The number of unread notifications, counted up to `limit`.
    pub fn unread_count(&self, limit: usize) -> Result<usize, ReadError> {
        let public = notices::count_unread(&self.reader, self.own, limit, self.notifies()?)?;
        Ok(public + self.unread_private(limit - public)?.len())
    }

    fn unread_private(&self, limit: usize) -> Result<Vec<PrivateNotice>, ReadError> {
        let read = self.reader.setting(notices::READ)?.unwrap_or(0);
        self.shown(
            self.reader.private()?.notices_since(read, MAX_EXAMINED)?,
            limit,
        )
    }

    /// The first `limit` notices that pass the filter and whose item still exists.
    fn shown(
        &self,
        notices: Vec<PrivateNotice>,
        limit: usize,
    ) -> Result<Vec<PrivateNotice>, ReadError> {
        let notifies = self.notifies()?;
        let mut shown = Vec::new();
        for notice in notices {
            if shown.len() >= limit {
                break;
            }
            let is_foreign = Network::of(notice.key.0).is_some();
            if !self.shows_private && !is_foreign {
                continue;
            }
            let exists = has_no_item(notice.key.1)
                || notice.reason == tips::PAYMENT
                || events::FOR_GUESTS.contains(&notice.reason.as_str())
                || is_answer(&notice.reason) && self.item(self.own, notice.key.1)?.is_some()
                || is_foreign && self.item(notice.key.0, notice.key.1)?.is_some()
                || self.private_item(notice.key)?.is_some()
                || self.is_demo_item(notice.key)?;
            let is_alert = alerts::REASONS.contains(&notice.reason.as_str());
            if !self.reader.denies_account(notice.key.0)?
                && (is_alert || exists && notifies(&notice.reason, notice.key)?)
            {
                shown.push(notice);
            }
        }
        Ok(shown)
    }

    fn is_demo_item(&self, (account, id): PostId) -> Result<bool, ReadError> {
        Ok(self.setting(&DEMO_ACCOUNTS)?.contains(&account) && self.item(account, id)?.is_some())
    }

    fn private_notification(&self, notice: &PrivateNotice) -> Result<Notification, ReadError> {
        let (account, id) = notice.key;
        let date = notice.date;
        let reason = REASONS
            .into_iter()
            .chain(alerts::REASONS)
            .chain(events::ANSWERED)
            .chain(events::FOR_GUESTS)
            .chain([NEW_POST])
            .find(|reason| *reason == notice.reason);
        let mut view = NotificationView {
            reason: reason.unwrap_or("mention"),
            account,
            display_name: read::name(&self.reader, account)?,
            near: notice.reason != "friend_request" || self.follow(account)?.is_some(),
            date: rfc3339(date),
            unread: notice.came > self.reader.setting(notices::READ)?.unwrap_or(0),
            cursor: Cursor::new(account, ItemKey { date, id }).to_string(),
            about: notice.about.map(|id| Target::Item(self.own, id)),
            changed: Vec::new(),
            item: None,
        };
        let item = if has_no_item(id) {
            None
        } else {
            self.view(account, id)?
        };
        if Network::of(account).is_some() {
            view.near = self.is_near_foreign(account, &Target::Item(self.own, id))?;
            let about = item.as_ref().and_then(|item| item.about.clone());
            view.about = about
                .map(|about| about.target)
                .filter(|_| view.reason != "mention");
        }
        if is_answer(view.reason) {
            view.near = self.follow(account)?.is_some();
        } else if events::FOR_GUESTS.contains(&view.reason) {
            let answered =
                events::answered::AnsweredEvent::load(self.reader.private()?, notice.key)?;
            let edited = answered.filter(|_| view.reason == events::CHANGED);
            view.changed = edited.map(|one| one.changed).unwrap_or_default();
            view.about = Some(Target::Item(account, id));
        }
        let mut tip = None;
        if view.reason == tips::PAYMENT {
            let payment = tips::all(&self.reader)?
                .into_iter()
                .find(|one| (one.from, one.like) == notice.key);
            tip = payment
                .map(|one| PaymentView::received(&self.reader, self.own, &one))
                .transpose()?;
            view.near = self.follow(account)?.is_some() || self.is_friend(account)?;
        }
        Ok(Notification { view, item, tip })
    }

    fn with_tips(&self, all: Vec<NotificationView>) -> Result<Vec<Notification>, ReadError> {
        let with_tip = |mut view: NotificationView| {
            view.near = view.near || self.is_friend(view.account)?;
            let item = view.item.take().map(|item| PostView {
                item,
                audience: None,
                awaits_relay: false,
            });
            let like = item.as_ref().filter(|_| view.reason == "like");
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
                item,
                view,
            })
        };
        all.into_iter().map(with_tip).collect()
    }

    /// The tip that a like claims.
    fn tip(&self, (account, id): PostId) -> Result<Option<Received>, ReadError> {
        let like = self.item(account, id)?;
        Ok(like.and_then(|like| Received::claimed(self.own, account, &like, like.date)))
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
            if hidden.iter().any(|hidden| hidden == reason)
                || self.is_rejected(reason, (account, id))?
            {
                return Ok(false);
            }
            if self.filter.is_empty() {
                return Ok(true);
            }
            // A follow has no item, so only its account can be muted.
            let blank = || Item::new(ItemId([0; 10]), 0, "");
            let item = self.item(account, id)?.unwrap_or_else(blank);
            // A like or a repost names only its post, which may be a reply in a muted thread.
            if let Some(Target::Item(author, id)) = item.about.as_ref().map(|about| &about.target) {
                let (author, id) = self.thread_root(*author, *id)?;
                if self.filter.muted.contains(&Muted::Thread(author, id)) {
                    return Ok(false);
                }
            }
            Ok(!self.filter.hides(&self.reader, account, &item)?)
        })
    }
}
