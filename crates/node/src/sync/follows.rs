//! The user's follows: public ones, listed in the user's feed, and quiet ones, stored only locally.
//!
//! A public follow is an entry in `follows.json` and a database row, updated together. Following an
//! account mirrors its feed, and unfollowing deletes the mirror.

use ourspace_protocol::{
    account::Account,
    feed::{
        model::{Follow as PublicFollow, Followee, Follows, Stamped},
        set::Changes,
        state::FeedState as _,
    },
    limits,
    time::{Millis, rfc3339},
};
use ourspace_store::{Feed, Follow, Reader, StoreError, Writer};
use schemars::JsonSchema;
use serde::Serialize;

use super::internal_follows;
use crate::{
    home::{Home, HomeError},
    identity::{Identity, IdentityError},
    publishing::publish::{PublishError, When, publish_as},
};

/// A follow could not be added, updated or removed. Nothing was changed.
#[derive(Debug, thiserror::Error)]
pub enum FollowError {
    /// The user's feed could not be updated.
    #[error(transparent)]
    Publish(#[from] PublishError),
    #[error(transparent)]
    Home(#[from] HomeError),
    /// The store failed.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// The account is the user's own.
    #[error("you cannot follow your own account; your posts are already shown")]
    Own,
    /// The account is on the deny-list.
    #[error("{0} is blocked; run `ourspace purge {0} --undo` to unblock it")]
    Denied(Account),
    /// There is no such follow.
    #[error("you do not follow {0}")]
    Unknown(Account),
}

impl From<IdentityError> for FollowError {
    fn from(error: IdentityError) -> Self {
        Self::Publish(error.into())
    }
}

impl From<ourspace_protocol::feed::state::StateError> for FollowError {
    fn from(error: ourspace_protocol::feed::state::StateError) -> Self {
        Self::Publish(error.into())
    }
}

/// Options for following an account.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct AccountOptions<'w> {
    /// Follow quietly: the follow is neither published nor served.
    pub quiet: bool,
    /// Fetch no media.
    pub text_only: bool,
    /// Never evict the account's data.
    pub pinned: bool,
    /// Media quota in bytes; `None` uses the node's default.
    pub quota: Option<u64>,
    /// Title in the public follow list; `None` leaves it unchanged.
    pub title: Option<&'w str>,
}

/// A follow, formatted for display.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct FollowedView {
    /// The followed account (EIP-55).
    pub account: Account,
    /// Its display name; may be empty.
    pub display_name: String,
    /// The user's title for it in the public follow list.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub title: Option<String>,
    /// Whether the follow is hidden from others.
    pub quiet: bool,
    /// Whether the follow is text only (no media is downloaded).
    pub text_only: bool,
    /// Whether its data is exempt from eviction.
    pub pinned: bool,
    /// Media quota in bytes; absent if the node's default applies.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub quota: Option<u64>,
    /// Bytes of media mirrored for the account.
    pub media_bytes: u64,
    /// Whether a complete version of the feed's text is stored.
    pub mirrored: bool,
    /// Start of the follow (RFC 3339).
    #[schemars(extend("format" = "date-time"))]
    pub since: String,
}

/// Follows an account, or changes how it is followed.
///
/// # Errors
/// [`FollowError`]; nothing is changed then.
pub fn follow(
    home: &Home,
    now: Millis,
    account: Account,
    options: AccountOptions<'_>,
) -> Result<(), FollowError> {
    if home.account()? == account {
        return Err(FollowError::Own);
    }
    if account == Account([0; 20]) {
        return Err(PublishError::refused("the zero address is not an account").into());
    }
    if ourspace_protocol::foreign::Network::of(account).is_some() {
        return Err(PublishError::refused(
            "that account is on another service; follow it by its handle",
        )
        .into());
    }
    let public = !options.quiet;
    let identity = match public || is_listed(home, account)? {
        true => Some(Identity::load(home)?),
        false => None,
    };
    home.store().write(|writer| {
        if writer.denies_account(account)? {
            return Err(FollowError::Denied(account));
        }
        if let Some(identity) = &identity {
            keeping_reconciled(home, writer, || {
                list(writer, identity, now, &[(account, public, options.title)])
            })?;
        }
        let known = writer.follow(account)?;
        let follow = Follow {
            quiet: options.quiet,
            text_only: options.text_only,
            pinned: options.pinned,
            quota: options.quota,
            ..known.unwrap_or_else(|| Follow::new(account, now))
        };
        Ok(internal_follows::put_chosen(writer, &follow)?)
    })
}

/// Follows accounts publicly, in one transaction. The caller leaves out the user, blocked accounts
/// and existing follows.
pub(crate) fn follow_all(
    home: &Home,
    now: Millis,
    accounts: &[Account],
) -> Result<(), FollowError> {
    /// So many follows fit in one delta, which carries their notifications.
    const PER_VERSION: usize = 25;
    let identity = Identity::load(home)?;
    let rows: Vec<_> = accounts
        .iter()
        .map(|account| (*account, true, None))
        .collect();
    home.store().write(|writer| {
        for rows in rows.chunks(PER_VERSION) {
            list(writer, &identity, now, rows)?;
        }
        let mut follows = accounts.iter().map(|account| Follow::new(*account, now));
        Ok(follows.try_for_each(|follow| writer.put_follow(&follow))?)
    })
}

/// Returns an account's current follow options, or `None` if it is not followed.
///
/// # Errors
/// [`FollowError`] if the store cannot be read.
pub fn options_of(
    home: &Home,
    account: Account,
) -> Result<Option<AccountOptions<'static>>, FollowError> {
    let known = home.store().read()?.follow(account)?;
    Ok(known.map(|follow| AccountOptions {
        quiet: follow.quiet,
        text_only: follow.text_only,
        pinned: follow.pinned,
        quota: follow.quota,
        title: None,
    }))
}

/// Records up to eight web hosts that serve a followed account's feed. The node polls them,
/// starting immediately.
///
/// # Errors
/// [`FollowError`]; nothing is changed.
pub fn found_at(home: &Home, account: Account, urls: &[String]) -> Result<(), FollowError> {
    home.store()
        .write(|writer| Ok(writer.put_locations(account, urls)?))
}

/// Unfollows an account and deletes its mirrored feed, unless that carries a contact's messages.
///
/// # Errors
/// [`FollowError`]; nothing is changed.
pub fn unfollow(home: &Home, now: Millis, account: Account) -> Result<(), FollowError> {
    let known = home.store().read()?.follow(account)?.is_some();
    let listed = is_listed(home, account)?;
    if !known && !listed {
        return Err(FollowError::Unknown(account));
    }
    let identity = match listed {
        true => Some(Identity::load(home)?),
        false => None,
    };
    home.store().write(|writer| {
        if let Some(identity) = &identity {
            keeping_reconciled(home, writer, || {
                list(writer, identity, now, &[(account, false, None)])
            })?;
        }
        Ok(internal_follows::end(writer, account)?)
    })
}

/// Removes an account from the public follow list, if present, and changes nothing else.
///
/// # Errors
/// [`FollowError`]; nothing is changed.
pub fn unlist(home: &Home, now: Millis, account: Account) -> Result<(), FollowError> {
    if !is_listed(home, account)? {
        return Ok(());
    }
    let identity = Identity::load(home)?;
    home.store()
        .write(|writer| Ok(list(writer, &identity, now, &[(account, false, None)])?))
}

/// Records, in the caller's transaction, the date up to which each account's posts were read. Read
/// content is evicted in favor of unread content.
///
/// # Errors
/// [`StoreError`] if the database fails.
pub fn mark_read<'a>(
    writer: &Writer<'_>,
    read: impl IntoIterator<Item = (&'a Account, &'a Millis)>,
) -> Result<(), StoreError> {
    for (account, read) in read {
        if let Some(follow) = writer.follow(*account)?
            && follow.read < *read
        {
            writer.put_follow(&Follow {
                read: *read,
                ..follow
            })?;
        }
    }
    Ok(())
}

/// All followed accounts, ordered by address, without those that are stored only for their messages.
///
/// # Errors
/// [`FollowError`] if the store fails.
pub fn list_all(home: &Home) -> Result<Vec<FollowedView>, FollowError> {
    let reader = home.store().read()?;

    let listed = reader.feed(home.account()?)?.follows()?;
    let view = |follow: Follow| -> Result<FollowedView, FollowError> {
        let row = listed.get(&Followee::Account(follow.account));
        let profile = reader.feed(follow.account)?.profile()?;
        Ok(FollowedView {
            account: follow.account,
            display_name: profile.display_name.value,
            title: row.and_then(|row| row.value.title.clone()),
            quiet: follow.quiet,
            text_only: follow.text_only,
            pinned: follow.pinned,
            quota: follow.quota,
            mirrored: reader.root(follow.account)?.is_some(),
            media_bytes: reader.media_bytes(follow.account)?,
            since: rfc3339(follow.since),
        })
    };
    let mut all = Vec::new();
    for follow in reader.follows()? {
        if !internal_follows::is_internal(reader.private()?, &follow)? {
            all.push(view(follow)?);
        }
    }
    Ok(all)
}

/// Applies the follows and unfollows in the user's feed locally, after another device has published
/// or a backup was restored. Returns whether anything changed.
///
/// # Errors
/// [`FollowError`]; nothing is changed.
pub fn reconcile(home: &Home) -> Result<bool, FollowError> {
    let own = home.account()?;
    if is_reconciled(&home.store().read()?, own)? {
        return Ok(false);
    }
    home.store().write(|writer| {
        let rows = writer.feed(own)?.follows()?;
        let local = writer.follows()?;
        let mut changed = false;
        for (who, row) in &rows {
            let Followee::Account(account) = *who else {
                continue;
            };
            let known = local
                .binary_search_by_key(&account, |follow| follow.account)
                .ok()
                .map(|at| local[at]);
            let begins = row.value.following && known.is_none() && account != own;
            let ends = !row.value.following && known.is_some_and(|follow| !follow.quiet);
            if begins && !writer.denies_account(account)? {
                writer.put_follow(&Follow::new(account, row.written))?;
                changed = true;
            } else if let Some(known) = known.filter(|one| row.value.following && one.quiet)
                && internal_follows::is_internal(writer.private(), &known)?
            {
                writer.put_follow(&Follow {
                    quiet: false,
                    ..known
                })?;
                changed = true;
            } else if ends {
                internal_follows::end(writer, account)?;
                changed = true;
            }
        }
        Ok(changed)
    })
}

fn is_reconciled(reader: &Reader<'_>, own: Account) -> Result<bool, FollowError> {
    let listed = reader
        .feed(own)?
        .follows()?
        .into_iter()
        .filter_map(|(who, row)| match who {
            Followee::Account(account) if row.value.following => Some(account),
            _ => None,
        });
    Ok(listed.eq(reader.follow_modes()?.public.iter().copied()))
}

/// Changes the public list in a transaction that changes the local follows alike, so they need no comparison.
fn keeping_reconciled(
    home: &Home,
    writer: &Writer<'_>,
    change: impl FnOnce() -> Result<(), PublishError>,
) -> Result<(), FollowError> {
    let feed = writer.feed(home.account()?)?;
    let before = feed.follows_version()?;
    change()?;
    let mut reconciled = home.reconciled();
    if before.is_some() && *reconciled == before {
        *reconciled = feed.follows_version()?;
    }
    Ok(())
}

/// The accounts whose feeds carry keys and messages for the user.
pub(crate) fn friends_and_contacts(reader: &Reader<'_>) -> Result<Vec<Account>, StoreError> {
    let private = reader.private()?;
    let active = private
        .contacts()?
        .into_iter()
        .filter(|one| one.state.is_active());
    Ok(active
        .filter_map(|one| one.peer.account())
        .chain(private.added_friends()?)
        .chain(private.chat_members()?)
        .collect())
}

/// Whether an account is in the user's public follow list.
fn is_listed(home: &Home, account: Account) -> Result<bool, FollowError> {
    let reader = home.store().read()?;
    Ok(reader.feed(home.account()?)?.is_following(account)?)
}

/// Publishes, for each account, whether it is followed and its title. Without a title, a row keeps
/// its old one; a new follow gets the name that the account announced, because the user's
/// followers may know no other.
fn list(
    writer: &Writer<'_>,
    identity: &Identity,
    now: Millis,
    rows: &[(Account, bool, Option<&str>)],
) -> Result<(), PublishError> {
    let announced = rows.iter().map(|(account, ..)| writer.told_name(*account));
    let announced = announced.collect::<Result<Vec<_>, _>>()?;
    let change = |feed: &Feed<'_>| {
        let current = feed.follows()?;
        let mut count = current.values().filter(|row| row.value.following).count();
        let mut follows = Follows::new();
        for (&(account, following, title), announced) in rows.iter().zip(announced) {
            let who = Followee::Account(account);
            let old = current.get(&who).cloned();
            count += usize::from(following && old.as_ref().is_none_or(|old| !old.value.following));
            if count > limits::FOLLOWS {
                return Err(PublishError::refused(format!(
                    "you can follow at most {} accounts and feeds publicly; unfollow one first",
                    limits::FOLLOWS
                )));
            }
            let before = old.as_ref().map_or(0, |old| old.written);
            let kept = old.as_ref().and_then(|old| old.value.title.clone());
            let title = match title {
                Some(title) => title.to_owned(),
                None if old.as_ref().is_some_and(|old| old.value.following) => {
                    kept.unwrap_or_default()
                }
                None => kept.or(announced).unwrap_or_default(),
            };
            let title = title.trim();
            let value = PublicFollow {
                following,
                title: (following && !title.is_empty()).then(|| title.to_owned()),
            };
            if old.is_none_or(|old| old.value != value) {
                let written = now.max(before.saturating_add(1));
                follows.insert(who, Stamped { value, written });
            }
        }
        keep_oldest(current, &mut follows, now);
        Ok(Changes {
            follows,
            ..Changes::default()
        })
    };
    publish_as(writer, identity, When::at(now), None, change)?;
    Ok(())
}

/// A full list drops its oldest entries, and unfollows stay in it. This dates the follows again that
/// would be dropped before those.
fn keep_oldest(mut current: Follows, changes: &mut Follows, now: Millis) {
    changes.keys().for_each(|who| drop(current.remove(who)));
    let Some(excess) = (current.len() + changes.len()).checked_sub(limits::FOLLOWS + 1) else {
        return;
    };
    let mut ended = Vec::from_iter(
        current
            .values()
            .filter(|row| !row.value.following)
            .map(|row| row.written),
    );
    ended.sort_unstable();
    let Some(&last) = ended.get(excess) else {
        return;
    };
    let written = now.max(last.saturating_add(1));
    current.retain(|_, row| row.value.following && row.written <= last);
    changes.extend(
        current
            .into_iter()
            .map(|(who, row)| (who, Stamped { written, ..row })),
    );
}
