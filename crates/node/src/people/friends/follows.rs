//! The follows that friendships need. A friend's posts arrive with their feed.

use std::collections::BTreeSet;

use ourspace_e2ee::message::AudienceId;
use ourspace_protocol::{account::Account, tox::Peer};
use ourspace_store::{ContactState, Follow};

use super::{
    FriendError, pending,
    roster::{FriendState, Roster},
    session::Session,
};
use crate::sync::internal_follows::{self, AUTOMATIC};

/// Follows friends and those who are invited to a group quietly, and serves their feeds. Such a follow ends with
/// the friendship or the invitation, unless it holds encrypted posts that the user already has.
pub(super) fn sync(session: &Session<'_>, roster: &Roster) -> Result<(), FriendError> {
    let writer = session.writer;
    let mut friends = session.private.added_friends()?;
    let mut members = Vec::new();
    for account in session.private.chat_members()? {
        members.extend((!writer.denies_account(account)?).then_some(account));
    }
    friends.extend(&members);
    for &account in &friends {
        if writer.follow(account)?.is_none() {
            writer.put_follow(&Follow {
                quiet: true,
                ..Follow::new(account, session.now)
            })?;
            writer.put_setting(&format!("{AUTOMATIC}{account}"), &account)?;
        }
    }
    let friends: BTreeSet<Account> = friends.into_iter().collect();
    for account in writer.settings_under::<Account>(AUTOMATIC)? {
        if friends.contains(&account) {
            continue;
        }
        writer.remove_setting(&format!("{AUTOMATIC}{account}"))?;
        release(session, account)?;
    }
    for account in session.private.internal_follows()? {
        let contact = session.private.contact(Peer::Account(account))?;
        if !friends.contains(&account)
            && contact.is_some_and(|one| one.state == ContactState::Removed)
        {
            release(session, account)?;
        }
    }
    let is_mutual = |account: &Account| roster.state(*account) == Some(FriendState::Friends);
    Ok(writer.share_feeds(
        &friends
            .into_iter()
            .filter(is_mutual)
            .chain(members)
            .collect(),
    )?)
}

/// Ends a quiet follow that holds no encrypted posts. Conversations keep the account's name.
fn release(session: &Session<'_>, account: Account) -> Result<(), FriendError> {
    if session.private.count_posts(account)? == 0
        && session
            .writer
            .follow(account)?
            .is_some_and(|follow| follow.quiet)
    {
        session.private.keep_name(account)?;
        internal_follows::end(session.writer, account)?;
    }
    Ok(())
}

/// Removes friends who have been blocked.
pub(super) fn end_blocked(session: &Session<'_>) -> Result<(), FriendError> {
    for account in session.private.added_friends()? {
        let mine = || session.private.membership(account, AudienceId::FRIENDS);
        if session.writer.denies_account(account)?
            && let Some(mine) = mine()?
        {
            pending::end(session.writer, &mine, session.device(), session.now)?;
        }
    }
    Ok(())
}
