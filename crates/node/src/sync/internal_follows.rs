//! The quiet follows that the node makes to receive messages. They are not listed, and their posts
//! stay out of the timeline. A friend's follow is never internal.

use ourspace_e2ee::message::AudienceId;
use ourspace_protocol::{account::Account, time::Millis, tox::Peer};
use ourspace_store::{ContactState, Follow, Private, StoreError, Writer};

/// The prefix of the settings that list the follows made for a friendship or a group chat.
pub(crate) const AUTOMATIC: &str = "friends.follow/";

/// Whether a follow exists only for a contact or a group chat.
pub(crate) fn is_internal(private: Private<'_>, follow: &Follow) -> Result<bool, StoreError> {
    let account = follow.account;
    Ok(follow.quiet
        && (private.is_marked_internal(account)?
            || private.is_chat_member(account)?
                && private
                    .setting::<Account>(&format!("{AUTOMATIC}{account}"))?
                    .is_some())
        && private
            .membership(account, AudienceId::FRIENDS)?
            .is_none_or(|one| !one.active))
}

/// Follows a contact, unless it is followed already.
pub(crate) fn add(writer: &Writer<'_>, account: Account, now: Millis) -> Result<(), StoreError> {
    match writer.follow(account)? {
        Some(_) => Ok(()),
        None => put(writer, Follow::new(account, now)),
    }
}

fn put(writer: &Writer<'_>, follow: Follow) -> Result<(), StoreError> {
    writer.put_follow(&Follow {
        quiet: true,
        pinned: false,
        ..follow
    })?;
    writer.private().mark_internal(follow.account, true)
}

/// Stores a follow that the user has chosen.
pub(crate) fn put_chosen(writer: &Writer<'_>, follow: &Follow) -> Result<(), StoreError> {
    if is_internal(writer.private(), follow)? {
        writer.remove_setting(&format!("{AUTOMATIC}{}", follow.account))?;
    }
    writer.private().mark_internal(follow.account, false)?;
    writer.put_follow(follow)
}

/// Ends a follow and deletes the feed. The follow of an added contact becomes internal instead.
pub(crate) fn end(writer: &Writer<'_>, account: Account) -> Result<(), StoreError> {
    let contact = writer.private().contact(Peer::Account(account))?;
    if let Some((contact, follow)) = contact.zip(writer.follow(account)?) {
        if contact.state == ContactState::Added {
            return put(writer, follow);
        }
        writer.private().keep_name(account)?;
    }
    writer.forget(account)
}
