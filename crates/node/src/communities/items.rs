//! Keeps the row of each item that a member sees in step with the community's entries.

use ourspace_e2ee::{
    community::{Body, Entry, Verdict},
    post::{self, PostId},
};
use ourspace_protocol::{
    account::Account,
    feed::model::Kind,
    limits::CLOCK_SKEW,
    time::{MAX_MILLIS, Millis},
};
use ourspace_store::{
    CommunityRow, Private, PrivateItem, PrivateNotice, Selection, StoreError, StoredEntry, Writer,
};

use super::membership::{Membership, NotificationLevel};
use crate::people::friends::items::reason;

/// The reason of a notification about any new post.
pub(crate) const NEW_POST: &str = "community_post";

/// The version of an item that counts.
pub(crate) fn newest(
    private: Private<'_>,
    row: &CommunityRow,
    post: PostId,
) -> Result<Option<StoredEntry>, StoreError> {
    let all = private.community_entries(row, &Selection::Post(post), usize::MAX)?;
    let counts = |one: &StoredEntry| {
        one.verdict != Verdict::Refused && matches!(one.entry.content.body, Body::Item { .. })
    };
    Ok(all
        .into_iter()
        .filter(counts)
        .max_by_key(|one| one.entry.version()))
}

/// The user as a reader of one community.
pub(crate) struct Reader {
    pub(crate) own: Account,
    pub(crate) membership: Membership,
}

impl Reader {
    /// Shows, replaces or hides an item. A held one is shown only to its author.
    pub(crate) fn refresh(
        &self,
        writer: &Writer<'_>,
        row: &CommunityRow,
        post: PostId,
        now: Millis,
    ) -> Result<(), StoreError> {
        let private = writer.private();
        let old = private.item(post)?;
        // An author who reuses an ID must not move an encrypted thread into a community.
        if old
            .as_ref()
            .is_some_and(|old| old.community() != Some(row.id))
        {
            return Ok(());
        }
        let is_blocked = writer.denies_account(post.0)?;
        let newest = newest(private, row, post)?.filter(|_| !is_blocked);
        if let Some(StoredEntry { entry, .. }) = &newest
            && let Some(name) = entry.content.name.as_ref().filter(|_| post.0 != self.own)
        {
            writer.tell_name(post.0, name, entry.date.min(now))?;
        }
        let visible = newest.filter(|one| one.verdict == Verdict::Shown || post.0 == self.own);
        let Some(new) = visible.and_then(|one| item_of(&one.entry)) else {
            private.delete_notice(post)?;
            return private.delete_item(post);
        };
        if old.as_ref() != Some(&new) {
            private.put_item(&new)?;
        }
        match old {
            None => self.notify(private, &new, now),
            Some(_) => Ok(()),
        }
    }

    fn notify(
        &self,
        private: Private<'_>,
        new: &PrivateItem,
        now: Millis,
    ) -> Result<(), StoreError> {
        let level = self.membership.shared.notifications;
        let is_old = new.item.date + CLOCK_SKEW < self.membership.since;
        if new.author == self.own || is_old || level == NotificationLevel::Off {
            return Ok(());
        }
        let is_wanted =
            level == NotificationLevel::All && matches!(new.item.kind, Kind::Post | Kind::Quote);
        let reason = reason(new, self.own).map(|(reason, about)| (reason.name(), about));
        let Some((reason, about)) = reason.or(is_wanted.then_some((NEW_POST, None))) else {
            return Ok(());
        };
        let notice = PrivateNotice {
            key: (new.author, new.item.id),
            reason: reason.to_owned(),
            about,
            date: new.item.date,
            came: now,
        };
        private.put_notice(self.own, &notice)
    }
}

fn item_of(entry: &Entry) -> Option<PrivateItem> {
    let Body::Item { item } = &entry.content.body else {
        return None;
    };
    Some(PrivateItem::of_community(
        entry.content.community,
        entry.author,
        (**item).clone(),
        post::root(entry.author, item)?,
    ))
}

/// Hides or shows an account's items in all communities, after the user has blocked or unblocked it.
pub(crate) fn refresh_author(
    writer: &Writer<'_>,
    own: Account,
    author: Account,
    now: Millis,
) -> Result<(), StoreError> {
    let private = writer.private();
    for mut membership in Membership::all(private)? {
        let row = private.add_community(membership.id)?;
        membership.shared.notifications = NotificationLevel::Off;
        let reader = Reader { own, membership };
        let all = Selection::Author(author, 0..=MAX_MILLIS);
        for one in private.community_entries(&row, &all, usize::MAX)? {
            if let Body::Item { item } = &one.entry.content.body {
                reader.refresh(writer, &row, (author, item.id), now)?;
            }
        }
    }
    Ok(())
}
