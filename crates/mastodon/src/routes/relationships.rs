//! Follows, mutes, blocks and friend requests.

use ourspace_node::{
    api::{FollowOptions, FollowTarget, FollowsError, Muted},
    people::friends::FriendState,
    sync::mirror::Purge,
};
use ourspace_protocol::account::Account;

use super::{
    Route,
    accounts::{named, page},
};
use crate::{
    call::Call,
    error::{Error, Result},
};

pub(super) const ROUTES: &[Route] = &[
    ("GET v1/accounts/relationships", "read:follows", |call| {
        call.show_all(|view| {
            named(call)
                .into_iter()
                .map(|one| view.relationship(one))
                .collect()
        })
    }),
    (
        "POST v1/accounts/#/follow|unfollow",
        "write:follows",
        |call| change(call, follow),
    ),
    ("POST v1/accounts/#/mute|unmute", "write:mutes", |call| {
        change(call, |call, account| {
            set_mute(call, &Muted::Account(account))
        })
    }),
    ("POST v1/accounts/#/block|unblock", "write:blocks", |call| {
        change(call, block)
    }),
    ("GET v1/mutes", "read:mutes", mutes),
    ("GET v1/blocks", "read:blocks", |call| {
        page(call, |view| Ok(view.snapshot.blocked(10_000)?))
    }),
    ("GET v1/follow_requests", "read:follows", |call| {
        page(call, |_| requests(call))
    }),
    (
        "POST v1/follow_requests/#/authorize|reject",
        "write:follows",
        |call| change(call, answer),
    ),
];

fn change(call: &Call, action: fn(&Call, Account) -> Result<()>) -> Result {
    let account = call.account(&call.id)?;
    if account == call.node.account() {
        return Err(Error::refused("This is your own account"));
    }
    action(call, account)?;
    call.show(|view| view.relationship(account))
}

fn follow(call: &Call, account: Account) -> Result<()> {
    let target = FollowTarget::Account(account);
    // Apps follow again to change an option, which must not make a quiet follow public.
    match (
        call.is_on(),
        call.render(|view| view.relationship(account))?.following,
    ) {
        (true, false) => drop(call.node.follow(&target, &FollowOptions::default())?),
        (false, true) => drop(call.node.unfollow(&target).map_err(|error| match error {
            FollowsError::IsFriend(_) => Error::refused("End this follow in OurSpace itself"),
            error => error.into(),
        })?),
        _ => {}
    }
    if call.params.get("reblogs").is_some() {
        call.node
            .hide_reposts(account, !call.params.flag("reblogs"))?;
    }
    Ok(())
}

/// When a mute or a filter is to end.
pub(super) fn expiry(call: &Call) -> Result<Option<u64>> {
    let seconds = call
        .number::<u32>("duration")?
        .or(call.number("expires_in")?)
        .filter(|seconds| *seconds > 0);
    Ok(seconds.map(|seconds| call.node.now() + u64::from(seconds) * 1000))
}

pub(super) fn set_mute(call: &Call, muted: &Muted) -> Result<()> {
    Ok(match call.is_on() {
        true => call.node.moderation().mute(muted, expiry(call)?),
        false => call.node.moderation().unmute(muted),
    }?)
}

fn block(call: &Call, account: Account) -> Result<()> {
    if !call.is_on() {
        return Ok(call.node.moderation().unblock(Purge::Account(account))?);
    }
    // Blocking ends a friendship.
    if call.snapshot()?.friend_state(account)?.is_some() {
        call.needs_friends()?;
    }
    Ok(call.node.moderation().block(Purge::Account(account))?)
}

fn mutes(call: &Call) -> Result {
    page(call, |view| {
        Ok(view
            .snapshot
            .mutes()?
            .into_iter()
            .filter_map(|(muted, _)| match muted {
                Muted::Account(account) => Some(account),
                _ => None,
            })
            .collect())
    })
}

fn requests(call: &Call) -> Result<Vec<Account>> {
    let friends = if call.token()?.friends {
        call.snapshot()?.friends()?
    } else {
        Vec::new()
    };
    Ok(friends
        .iter()
        .filter(|one| one.state == FriendState::Incoming)
        .map(|one| one.account)
        .collect())
}

fn answer(call: &Call, account: Account) -> Result<()> {
    match requests(call)?.contains(&account) {
        false => Err(Error::not_found()),
        true if call.path.contains("authorize") => {
            Ok(call.node.friends().add(&[account], false)?)
        }
        true => Ok(call.node.friends().remove(&[account])?),
    }
}
