//! Keeps the row of each item that a member sees in step with the community's entries.

use std::{cmp::Reverse, collections::BTreeSet};

use ourspace_e2ee::{
    community::{Body, Entry, Keyring, Opened, Verdict},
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

use super::{
    membership::{Membership, NotificationLevel},
    secrets::Secrets,
};
use crate::people::friends::items::{files, reason};

/// The reason of a notification about any new post.
pub(crate) const NEW_POST: &str = "community_post";
/// The most held entries that are examined.
const MAX_HELD: usize = 300;

/// The versions of an item that are not refused, newest first.
fn versions(
    private: Private<'_>,
    row: &CommunityRow,
    post: PostId,
) -> Result<Vec<StoredEntry>, StoreError> {
    let mut all = private.community_entries(row, &Selection::Post(post), usize::MAX)?;
    all.retain(|one| one.verdict != Verdict::Refused && one.entry.content.body.is_item());
    all.sort_by_key(|one| Reverse(one.entry.version()));
    Ok(all)
}

/// The version of an item that counts. It may be encrypted.
pub(crate) fn newest(
    private: Private<'_>,
    row: &CommunityRow,
    post: PostId,
) -> Result<Option<StoredEntry>, StoreError> {
    Ok(versions(private, row, post)?.into_iter().next())
}

/// The newest version of an item that some keys decrypt.
pub(crate) fn readable(
    private: Private<'_>,
    row: &CommunityRow,
    keyring: &Keyring,
    post: PostId,
) -> Result<Option<(Opened, Verdict)>, StoreError> {
    let open = |one: StoredEntry| Some((keyring.open(one.entry).ok()??, one.verdict));
    Ok(versions(private, row, post)?.into_iter().find_map(open))
}

/// Decrypts the entries whose keys this device has, and leaves the others as they are.
pub(crate) fn decrypted(
    private: Private<'_>,
    row: &CommunityRow,
    mut entries: Vec<Entry>,
) -> Result<Vec<Entry>, StoreError> {
    if entries.iter().any(|one| one.content.sealed.is_some())
        && let Some(membership) = Membership::load(private, row.id)?
    {
        for entry in entries
            .iter_mut()
            .filter(|one| one.content.sealed.is_some())
        {
            if let Ok(Some(opened)) = membership.keys.keyring.open(entry.clone()) {
                *entry = opened.entry;
            }
        }
    }
    Ok(entries)
}

/// What a moderator has to decide on, oldest first: each held post, and one like or vote of each member without one.
pub(crate) fn held(private: Private<'_>, row: &CommunityRow) -> Result<Vec<Entry>, StoreError> {
    let all = private.community_entries(row, &Selection::Held, MAX_HELD)?;
    let mut all = Vec::from_iter(all.into_iter().map(|one| one.entry));
    let is_post = |entry: &Entry| {
        entry
            .content
            .body
            .header()
            .is_some_and(|one| one.kind.is_post())
    };
    let mut authors =
        BTreeSet::from_iter(all.iter().filter(|one| is_post(one)).map(|one| one.author));
    let mut posts = BTreeSet::new();
    // Of an edited post, the last version stays.
    all.reverse();
    all.retain(|one| match is_post(one) {
        true => posts.insert(one.post()),
        false => authors.insert(one.author),
    });
    all.reverse();
    Ok(all)
}

/// The user as a reader of one community.
pub(crate) struct Reader {
    pub(crate) own: Account,
    pub(crate) membership: Membership,
    /// Only in a group.
    pub(crate) secrets: Option<Secrets>,
}

impl Reader {
    pub(crate) fn load(
        private: Private<'_>,
        own: Account,
        membership: Membership,
    ) -> Result<Self, StoreError> {
        let secrets = membership
            .shared
            .is_group
            .then(|| Secrets::load(private, membership.id));
        Ok(Self {
            own,
            secrets: secrets.transpose()?,
            membership,
        })
    }

    /// All keys that this device has. In a group, the membership has only those of the settings.
    pub(crate) fn keyring(&self) -> &Keyring {
        self.secrets
            .as_ref()
            .map_or(&self.membership.keys.keyring, |secrets| &secrets.keyring)
    }

    /// Shows, replaces or hides an item. A held one is shown only to its author.
    pub(crate) fn refresh(
        &self,
        writer: &Writer<'_>,
        row: &CommunityRow,
        post: PostId,
        now: Millis,
    ) -> Result<(), StoreError> {
        if self.membership.shared.is_group {
            return Ok(());
        }
        let private = writer.private();
        let old = private.item(post)?;
        // An author who reuses an ID must not move an encrypted thread into a community.
        if old
            .as_ref()
            .is_some_and(|old| old.community() != Some(row.id))
        {
            return Ok(());
        }
        let is_blocked =
            writer.denies_account(post.0)? || self.membership.erasing.contains(&post.0);
        let newest =
            readable(private, row, &self.membership.keys.keyring, post)?.filter(|_| !is_blocked);
        if let Some((Opened { entry, .. }, _)) = &newest {
            self.note_author(writer, entry, now)?;
        }
        let visible =
            newest.filter(|(_, verdict)| *verdict == Verdict::Shown || post.0 == self.own);
        let Some((new, keys)) =
            visible.and_then(|(one, _)| Some((item_of(&one.entry)?, one.files)))
        else {
            private.delete_notice(post)?;
            return private.delete_item(post);
        };
        if old.as_ref() != Some(&new) {
            private.put_item(&new)?;
            if old.is_some() || !keys.is_empty() {
                private.put_files(post, post.0, &files(&new.item, &keys, post.0))?;
            }
        }
        match old {
            None => self.notify(private, &new, now),
            Some(_) => Ok(()),
        }
    }

    /// Stores the name and the image in another member's decrypted entry.
    pub(crate) fn note_author(
        &self,
        writer: &Writer<'_>,
        entry: &Entry,
        now: Millis,
    ) -> Result<(), StoreError> {
        let author = entry.author;
        let date = entry.date.min(now);
        if author == self.own {
            return Ok(());
        }
        if let Some(name) = &entry.content.name {
            writer.tell_name(author, name, date)?;
        }
        let avatar = entry.content.avatar.as_ref();
        avatar.map_or(Ok(()), |avatar| {
            writer.private().put_avatar(author, &avatar.0, date)
        })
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
        let reader = Reader::load(private, own, membership)?;
        let all = Selection::Author(author, 0..=MAX_MILLIS);
        for one in private.community_entries(&row, &all, usize::MAX)? {
            if let Some(header) = one.entry.content.body.header() {
                reader.refresh(writer, &row, (author, header.item), now)?;
            }
        }
    }
    Ok(())
}
