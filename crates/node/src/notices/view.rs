//! What a person sees of notices.

use ourspace_protocol::{
    account::Account,
    feed::model::{ItemId, ItemKey, Target},
    time::{Millis, rfc3339},
};
use ourspace_store::{Cursor, KeptNotice, Reader};
use serde::Serialize;

use crate::{
    home::Home,
    mailbox::Desk,
    read::{self, ReadError},
    view::ItemView,
};

use ourspace_protocol::carrier::REQUEST;

/// The setting that says up to when notifications were read.
pub(crate) const READ: &str = "notices.read";

/// Something that concerns the own account.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct NotificationView {
    /// `reply`, `quote`, `repost`, `like`, `vote`, `thread` (an answer deeper in a thread of
    /// yours), `mention`, `follow`.
    pub reason: &'static str,
    /// Who.
    pub account: Account,
    /// What they call themselves, where their feed is here; may be empty.
    pub display_name: String,
    /// Whether they are within two hops of your public follows.
    pub near: bool,
    /// When it was written (RFC 3339).
    pub date: String,
    /// Whether it came after the last time that notifications were marked as read.
    pub unread: bool,
    /// Its place among them, for whoever wants the older ones.
    pub cursor: String,
    /// Your item that it is about.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub about: Option<Target>,
    /// Their item; a follow has none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub item: Option<ItemView>,
}

/// What concerns the own account, the newest first or from a place on, at most `limit`.
///
/// # Errors
/// [`ReadError`].
pub fn notifications(
    home: &Home,
    before: Option<Cursor>,
    limit: usize,
) -> Result<Vec<NotificationView>, ReadError> {
    let (own, all) = (home.account()?, |_: &str, _| Ok(true));
    filtered(&home.store().read()?, own, (before, limit), all)
}

/// Notifications that are `shown`, given their reason and item. Mailboxes are bounded, and so is
/// the search.
pub(crate) fn filtered(
    reader: &Reader<'_>,
    own: Account,
    (mut before, limit): (Option<Cursor>, usize),
    shown: impl Fn(&str, (Account, ItemId)) -> Result<bool, ReadError>,
) -> Result<Vec<NotificationView>, ReadError> {
    let read: Millis = reader.setting(READ)?.unwrap_or(0);
    let mut found = Vec::new();
    while found.len() < limit {
        let batch = reader.notices_before(own, before, limit)?;
        let is_last = batch.len() < limit;
        before = batch.last().map(cursor);
        // This also drops those whose item was deleted, or whose device was revoked.
        found.extend(views(reader, own, (batch, read), &shown)?);
        if is_last {
            break;
        }
    }
    found.truncate(limit);
    Ok(found)
}

/// Like [`unread`], with only those that are `shown`.
pub(crate) fn filtered_unread(
    reader: &Reader<'_>,
    own: Account,
    limit: usize,
    shown: impl Fn(&str, (Account, ItemId)) -> Result<bool, ReadError>,
) -> Result<(Vec<NotificationView>, Millis), ReadError> {
    let read: Millis = reader.setting(READ)?.unwrap_or(0);
    let (mut found, mut last) = (Vec::new(), read);
    while found.len() < limit {
        let batch = reader.notices_since(own, last, limit - found.len())?;
        let Some(newest) = batch.last() else {
            break;
        };
        last = newest.came;
        found.extend(views(reader, own, (batch, read), &shown)?);
    }
    Ok((found, last))
}

fn cursor(kept: &KeptNotice) -> Cursor {
    let ((account, id), date) = (kept.key, kept.entry.date);
    Cursor::new(account, ItemKey { date, id })
}

/// Those that were not read, in the order in which they came, at most `limit`; and what to
/// [mark](mark_read) when these were read.
///
/// # Errors
/// [`ReadError`].
pub fn unread(home: &Home, limit: usize) -> Result<(Vec<NotificationView>, Millis), ReadError> {
    let (own, all) = (home.account()?, |_: &str, _| Ok(true));
    filtered_unread(&home.store().read()?, own, limit, all)
}

/// Notices that are looked at for a count.
const COUNTED: usize = 1_000;

/// How many were not read that are `shown`, `most` of them: by the name of the reason, and by whose item.
///
/// # Errors
/// [`ReadError`], and those of `shown`.
pub fn count_unread<E: From<ReadError>>(
    reader: &Reader<'_>,
    own: Account,
    most: usize,
    shown: impl Fn(&str, (Account, ItemId)) -> Result<bool, E>,
) -> Result<usize, E> {
    let unread = || {
        let read: Millis = reader.setting(READ)?.unwrap_or(0);
        Ok::<_, ReadError>(reader.notices_since(own, read, COUNTED)?)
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
    (all, read): (Vec<KeptNotice>, Millis),
    shown: &impl Fn(&str, (Account, ItemId)) -> Result<bool, ReadError>,
) -> Result<Vec<NotificationView>, ReadError> {
    let circle = reader.circle(&[own])?;
    let mut desk = Desk::new(reader);
    let mut views = Vec::new();
    for kept in all {
        // Friend requests are shown once they are decrypted.
        let Some((reason, about)) = kept.reason.filter(|_| kept.key.1 != REQUEST) else {
            continue;
        };
        if !shown(reason.name(), kept.key)? {
            continue;
        }
        let Some(item) = desk.item(&kept)? else {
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
            item: item.map(|item| ItemView::new(account, &item)),
        });
    }
    Ok(views)
}

/// Marks notifications as read: those that came up to `until`, or all that are here.
///
/// # Errors
/// [`ReadError`]; nothing is changed then.
pub fn mark_read(home: &Home, until: Option<Millis>) -> Result<(), ReadError> {
    // By when they came here, whatever another program's clock says.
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

/// One item: of a feed that is here, or of a notice.
///
/// # Errors
/// [`ReadError`].
pub fn item(home: &Home, account: Account, id: ItemId) -> Result<Option<ItemView>, ReadError> {
    let reader = home.store().read()?;
    let item = Desk::new(&reader).find(account, id)?;
    Ok(item.map(|item| ItemView::new(account, &item)))
}
