//! Turns the users' lists of accounts into a mirror's follows.
//!
//! Users' feeds are pinned and announced. The others have no provider records, which would tell everybody whom
//! the users know. Those that no user follows publicly are guarded (spec 8.14).

use std::collections::BTreeSet;

use ourspace_protocol::{account::Account, time::Millis};
use ourspace_store::{Follow, StoreError, Writer};

use super::{
    quota,
    user::{User, key},
};
use crate::sync::mirror::text_limit;

/// The accounts whose feeds are kept for a user.
pub(crate) fn wanted(user: &User) -> BTreeSet<Account> {
    let mut all = user.accounts();
    all.extend((!user.devices.is_empty()).then_some(user.account));
    all
}

/// Applies one user's changes, at a cost that does not depend on the other users.
pub(super) fn update(
    writer: &Writer<'_>,
    user: &User,
    old: Option<&User>,
    own: Account,
    now: Millis,
) -> Result<(), StoreError> {
    let private = writer.private();
    let before = BTreeSet::from_iter(private.hosted_feeds(user.account)?);
    let after = wanted(user);
    let was_public = BTreeSet::from_iter(old.into_iter().flat_map(User::public_follows));
    let public = BTreeSet::from_iter(user.public_follows());
    let changed = &(&before ^ &after) | &(&was_public ^ &public);
    for account in changed
        .into_iter()
        .chain([user.account])
        .filter(|account| *account != own)
    {
        private.set_hosted_feed(user.account, account, after.contains(&account))?;
        if !private.is_hosted_feed(account)? {
            writer.forget(account)?;
            writer.remove_setting(&text_limit::setting(account))?;
            private.measure_hosted(account)?;
        } else if !writer.denies_account(account)? {
            keep(writer, account, now)?;
            let is_open = public.contains(&account) || is_followed_publicly(writer, account)?;
            writer.open_feed(account, is_open)?;
        }
    }
    Ok(())
}

fn keep(writer: &Writer<'_>, account: Account, now: Millis) -> Result<(), StoreError> {
    let user = writer.setting::<User>(&key(account))?;
    let old = writer.follow(account)?;
    let follow = Follow {
        quiet: user.is_none(),
        pinned: user.is_some(),
        quota: Some(
            user.map_or(quota::cache_of(writer.private(), account)?, |user| {
                user.quota
            }),
        ),
        ..old.unwrap_or(Follow::new(account, now))
    };
    if old != Some(follow) {
        writer.put_follow(&follow)?;
    }
    writer.share_feed(account, true)
}

fn is_followed_publicly(writer: &Writer<'_>, account: Account) -> Result<bool, StoreError> {
    for user in writer.private().users_of_feed(account)? {
        let user = writer.setting::<User>(&key(user))?;
        if user.is_some_and(|user| user.public_follows().any(|one| one == account)) {
            return Ok(true);
        }
    }
    Ok(false)
}
