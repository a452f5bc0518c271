//! Presents notices as notifications.

use ourspace_protocol::{
    account::Account,
    feed::model::{ItemId, ItemKey, Target},
    time::{Millis, rfc3339},
};
use ourspace_store::{Cursor, KeptNotice, Reader};
use schemars::JsonSchema;
use serde::Serialize;

use crate::{
    home::Home,
    publishing::mailbox::notice_item,
    reading::{
        read::{self, ReadError},
        view::ItemView,
    },
};

use ourspace_protocol::carrier::REQUEST;

/// The setting that holds the time up to which notifications are read.
pub(crate) const READ: &str = "notices.read";

/// What an edit has changed about an event.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, serde::Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum EventDetail {
    /// It is no longer canceled.
    Restored,
    /// Its start or its end.
    Time,
    /// Where it is.
    Place,
    /// Its title.
    Title,
}

/// A notification for the user's account.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct NotificationView {
    /// `reply`, `quote`, `repost`, `like`, `vote`, `thread` (a nested reply in one of your
    /// threads), `mention` or `follow`.
    #[schemars(extend("enum" = ["reply", "quote", "repost", "like", "vote", "thread", "mention",
        "follow", "contact", "friend_request", "payment", "friend_accept", "moved", "move_conflict",
        "recovered", "new_device", "friend_device", "friends_restored", "vault_on", "guardian",
        "guardian_release", "event_going", "event_maybe", "event_declined", "event_changed",
        "event_canceled", "event_removed", "community_post"]))]
    pub reason: &'static str,
    /// The account that caused it.
    pub account: Account,
    /// That account's display name, if its feed is available locally; may be empty.
    pub display_name: String,
    /// Whether that account is within two hops of your public follows, based on locally available
    /// feeds.
    pub near: bool,
    /// When it was written (RFC 3339).
    #[schemars(extend("format" = "date-time"))]
    pub date: String,
    /// Whether it arrived after notifications were last marked as read.
    pub unread: bool,
    /// Pagination cursor: send it to the API as `before` to get older notifications.
    pub cursor: String,
    /// Your item that the notification is about, or an event that you have answered.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub about: Option<Target>,
    /// For `event_changed`: what is different.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub changed: Vec<EventDetail>,
    /// Their item; a follow has none.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(skip)]
    pub item: Option<ItemView>,
}

/// Returns up to `limit` notifications, newest first, optionally from a cursor.
pub fn notifications(
    home: &Home,
    before: Option<Cursor>,
    limit: usize,
) -> Result<Vec<NotificationView>, ReadError> {
    let own = home.account()?;
    let all = |_: &str, _| Ok(true);
    filtered(&home.store().read()?, own, before, limit, all)
}

/// Notifications that are `shown`, given their reason and item. Mailboxes are bounded, and so is
/// the search.
pub(crate) fn filtered(
    reader: &Reader<'_>,
    own: Account,
    mut before: Option<Cursor>,
    limit: usize,
    shown: impl Fn(&str, (Account, ItemId)) -> Result<bool, ReadError>,
) -> Result<Vec<NotificationView>, ReadError> {
    let read: Millis = reader.setting(READ)?.unwrap_or(0);
    let mut found = Vec::new();
    while found.len() < limit {
        let batch = reader.notices_before(own, before, limit)?;
        let is_last = batch.len() < limit;
        before = batch.last().map(cursor);
        // This also drops those whose item was deleted, or whose device was revoked.
        found.extend(views(reader, own, batch, read, &shown)?);
        if is_last {
            break;
        }
    }
    found.truncate(limit);
    Ok(found)
}

/// The unread notifications that are `shown`, and the time up to which they were read.
pub(crate) fn filtered_unread(
    reader: &Reader<'_>,
    own: Account,
    limit: usize,
    shown: impl Fn(&str, (Account, ItemId)) -> Result<bool, ReadError>,
) -> Result<(Vec<NotificationView>, Millis), ReadError> {
    let read: Millis = reader.setting(READ)?.unwrap_or(0);
    let mut found = Vec::new();
    let mut last = read;
    while found.len() < limit {
        let batch = reader.notices_since(own, last, limit - found.len())?;
        let Some(newest) = batch.last() else {
            break;
        };
        last = newest.came;
        found.extend(views(reader, own, batch, read, &shown)?);
    }
    Ok((found, last))
}

fn cursor(kept: &KeptNotice) -> Cursor {
    let (account, id) = kept.key;
    let date = kept.entry.date;
    Cursor::new(account, ItemKey { date, id })
}

/// Maximum notices scanned for the unread count.
const MAX_SCANNED: usize = 1_000;

/// Counts up to `most` unread notifications that `shown` accepts, given their reason and item.
///
/// # Errors
/// [`ReadError`], or any error from `shown`.
pub fn count_unread<E: From<ReadError>>(
    reader: &Reader<'_>,
    own: Account,
    most: usize,
    shown: impl Fn(&str, (Account, ItemId)) -> Result<bool, E>,
) -> Result<usize, E> {
    let unread = || {
        let read: Millis = reader.setting(READ)?.unwrap_or(0);
        Ok::<_, ReadError>(reader.notices_since(own, read, MAX_SCANNED)?)
    };
    let mut count = 0;
    for kept in unread()? {
        if let Some((reason, _)) = kept.reason.filter(|_| kept.key.1 != REQUEST) {
            count += usize::from(shown(reason.name(), kept.key)?);
        }
        if count == most {
            break;
        }
    }
    Ok(count)
}

fn views(
    reader: &Reader<'_>,
    own: Account,
    all: Vec<KeptNotice>,
    read: Millis,
    shown: &impl Fn(&str, (Account, ItemId)) -> Result<bool, ReadError>,
) -> Result<Vec<NotificationView>, ReadError> {
    let circle = reader.circle(&[own])?;
    let mut views = Vec::new();
    for kept in all {
        // Friend requests are shown once they are decrypted.
        let Some((reason, about)) = kept.reason.filter(|_| kept.key.1 != REQUEST) else {
            continue;
        };
        if !shown(reason.name(), kept.key)? {
            continue;
        }
        let Some(item) = notice_item(reader, &kept)? else {
            continue;
        };
        let (account, _) = kept.key;
        views.push(NotificationView {
            reason: reason.name(),
            account,
            display_name: read::name(reader, account)?,
            near: reader.is_in(&circle, account)?,
            date: rfc3339(kept.entry.written),
            unread: kept.came > read,
            cursor: cursor(&kept).to_string(),
            about: about.map(|id| Target::Item(own, id)),
            changed: Vec::new(),
            item: item.map(|item| ItemView::new(account, &item)),
        });
    }
    Ok(views)
}

/// Marks notifications as read: those received up to `until`, or all of them.
///
/// # Errors
/// [`ReadError`]; nothing is changed.
pub fn mark_read(home: &Home, until: Option<Millis>) -> Result<(), ReadError> {
    // Use the stored arrival times, since another process's clock may differ.
    let reader = home.store().read()?;
    let last = reader
        .last_notice(home.account()?)?
        .max(reader.private()?.last_notice()?);
    drop(reader);
    let until = until.or(last).unwrap_or(0);
    if home.store().read()?.setting(READ)? == Some(until) {
        return Ok(());
    }
    let marked = home
        .store()
        .write(|writer| writer.put_setting(READ, &until));
    Ok(marked?)
}
