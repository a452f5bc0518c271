//! The follows that friendships need. A friend's posts arrive with their feed.

use ourspace_e2ee::message::AudienceId;
use ourspace_protocol::account::Account;
use ourspace_store::Follow;

use super::{FriendError, pending, session::Session};

/// The prefix of the settings that list the follows made for a friendship.
const AUTOMATIC: &str = "friends.follow/";

/// Follows friends quietly, and ends such a follow when the user removes the friend. It stays when
/// the friend ends the friendship, because it holds the posts that the user already has.
pub(super) fn sync(session: &Session<'_>) -> Result<(), FriendError> {
    let (writer, friends) = (session.writer, session.private.added_friends()?);
    for &account in &friends {
        if writer.follow(account)?.is_none() {
            writer.put_follow(&Follow {
                quiet: true,
                ..Follow::new(account, session.now)
            })?;
            writer.put_setting(&format!("{AUTOMATIC}{account}"), &account)?;
        }
    }
    let friends: std::collections::BTreeSet<Account> = friends.into_iter().collect();
    for account in writer.settings_under::<Account>(AUTOMATIC)? {
        if friends.contains(&account) {
            continue;
        }
        writer.remove_setting(&format!("{AUTOMATIC}{account}"))?;
        let they_ended = session
            .private
            .status(account)?
            .is_some_and(|theirs| !theirs.active);
        if !they_ended && writer.follow(account)?.is_some_and(|follow| follow.quiet) {
            writer.forget(account)?;
        }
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
            pending::end(session.writer, &mine, (session.device(), session.now))?;
        }
    }
    Ok(())
}
