//! Acts on successions: follows move by themselves, and friendships and conversations when the user
//! confirms. `inherit` is the successor's side.

pub(crate) mod inherit;

use ourspace_e2ee::message::AudienceId;
use ourspace_protocol::{
    account::Account,
    time::{Millis, rfc3339},
    tox::Peer,
};
use ourspace_store::{Muted, Reader, StoreError, Writer};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub use crate::identity::successors::MoveState;
use crate::{
    home::{Home, HomeError},
    identity::successors::{self, Move},
    messages::{MessageError, contacts},
    people::{
        friends::{FriendError, manage},
        moderation::lists,
    },
    publishing::publish::PublishError,
    reading::read::{self, ReadError},
    sync::follows::{self, FollowError},
};
pub use inherit::{Inherited, Review, Unreviewed};

const APPLIED: &str = "succession.applied/";

/// A move could not be changed.
#[derive(Debug, thiserror::Error)]
pub enum MoveError {
    /// No move of this account is known.
    #[error("no move of {0} is known; see `ourspace moves`")]
    Unknown(Account),
    /// The successor is not one of the candidates, or was not named.
    #[error(
        "ask the owner of {0} for their new address, and give it with --to; it must be one of those in `ourspace moves`"
    )]
    Choose(Account),
    /// The account does not continue another.
    #[error("this account was not created by `ourspace recover`")]
    NotRecovered,
    /// The old feed is not stored.
    #[error(
        "the posts of {0} have not arrived yet; leave your node running until one of its followers is online"
    )]
    NoFeed(Account),
    #[error(transparent)]
    Follow(#[from] FollowError),
    #[error(transparent)]
    Friend(#[from] FriendError),
    #[error(transparent)]
    Message(#[from] MessageError),
    #[error(transparent)]
    Publish(#[from] PublishError),
    #[error(transparent)]
    Read(#[from] ReadError),
}

impl From<StoreError> for MoveError {
    fn from(error: StoreError) -> Self {
        Self::Read(error.into())
    }
}

impl From<HomeError> for MoveError {
    fn from(error: HomeError) -> Self {
        Self::Read(error.into())
    }
}

/// An account that has moved.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct MoveView {
    /// The old account.
    pub account: Account,
    /// The name that they give themselves; may be empty.
    pub display_name: String,
    /// The state of the move.
    pub state: MoveState,
    /// The new account, in the state `moved`.
    pub successor: Option<Account>,
    /// Every account that claims to continue it.
    pub candidates: Vec<Account>,
    /// Whether a friendship or a conversation waits for the user to confirm the successor.
    pub unconfirmed: bool,
    /// Whether a grant of the old account names the first candidate. It is false only for the user's own
    /// recovery, until such a grant has been seen.
    pub proven: bool,
    /// When this node learned of it (RFC 3339).
    #[schemars(extend("format" = "date-time"))]
    pub date: String,
}

/// What was changed for a successor, so that it can be undone.
#[derive(Debug, Serialize, Deserialize)]
struct Applied {
    successor: Account,
    followed: bool,
    muted: bool,
}

/// The moves that concern the user, newest first.
pub(crate) fn list(reader: &Reader<'_>, own: Account) -> Result<Vec<MoveView>, ReadError> {
    let private = reader.private()?;
    let mut all = Vec::new();
    for one in successors::all(private)? {
        let account = one.account;
        let is_friend = private
            .membership(account, AudienceId::FRIENDS)?
            .is_some_and(|one| one.active);
        let applied = reader.setting::<Applied>(&format!("{APPLIED}{account}"))?;
        let matters = account == own
            || one.decided
            || one.was_contact
            || applied.is_some_and(|one| one.followed);
        if (matters || reader.follow(account)?.is_some()) && !reader.denies_account(account)? {
            all.push(MoveView {
                account,
                display_name: read::name(reader, account)?,
                state: one.state,
                successor: one.successor,
                candidates: one.claims.iter().map(|claim| claim.successor).collect(),
                unconfirmed: one.is_suspended() && !one.is_own && (is_friend || one.was_contact),
                proven: one.is_proven(),
                date: rfc3339(one.learned),
            });
        }
    }
    all.sort_by(|a, b| b.date.cmp(&a.date));
    Ok(all)
}

/// The claims to tell peers, newest first. Those of quiet follows would reveal them.
pub(crate) fn claims(reader: &Reader<'_>, own: Account) -> Result<Vec<Vec<u8>>, StoreError> {
    let mut all = successors::all(reader.private()?)?;
    let mut claims = Vec::new();
    all.sort_by_key(|one| (!one.is_own, std::cmp::Reverse(one.learned)));
    for one in all.iter().filter(|one| one.is_active()) {
        if one.is_own
            || one.account == own
            || reader
                .follow(one.account)?
                .is_some_and(|follow| !follow.quiet)
        {
            claims.extend(one.claims.iter().map(successors::Claim::to_bytes));
        }
    }
    Ok(claims)
}

/// Brings follows, mutes, blocks and lists in line with the moves. Returns the accounts to look up.
pub(crate) fn apply(home: &Home, now: Millis) -> Result<Option<Vec<Account>>, MoveError> {
    let own = home.account()?;
    let all = successors::all(home.store().read()?.private()?)?;
    let mut changed: Option<Vec<Account>> = None;
    for one in all.iter().filter(|one| !one.is_own && one.account != own) {
        let name = format!("{APPLIED}{}", one.account);
        let applied: Option<Applied> = home.store().read()?.setting(&name)?;
        if applied.as_ref().map(|old| old.successor) == one.successor {
            continue;
        }
        if let Some(old) = applied {
            revert(home, now, &old)?;
            home.store().write(|writer| writer.remove_setting(&name))?;
        }
        if let Some(successor) = one.successor {
            carry(home, now, one.account, successor)?;
        }
        changed.get_or_insert_default().extend(one.successor);
    }
    Ok(changed)
}

fn carry(home: &Home, now: Millis, old: Account, successor: Account) -> Result<(), MoveError> {
    let reader = home.store().read()?;
    let mutes = reader.muted(now)?;
    let is_blocked = reader.denies_account(old)?;
    let is_new = reader.follow(successor)?.is_none() && !reader.denies_account(successor)?;
    drop(reader);
    let mute = |account| {
        mutes
            .iter()
            .find(|(muted, _)| *muted == Muted::Account(account))
            .map(|(_, until)| *until)
    };
    let options = follows::options_of(home, old)?.filter(|_| is_new);
    let until = mute(old).filter(|_| mute(successor).is_none());
    if let Some(options) = options {
        follows::follow(home, now, successor, options)?;
    }
    home.store().write(|writer| {
        if options.is_some() && writer.private().is_marked_internal(old)? {
            writer.private().mark_internal(successor, true)?;
        }
        if is_blocked && is_new {
            writer.deny_account(successor, true)?;
        }
        if let Some(until) = until {
            writer.mute(&Muted::Account(successor), until)?;
        }
        lists::change(writer, |lists| {
            lists
                .values_mut()
                .filter(|people| people.contains(&old))
                .for_each(|people| people.extend([successor]));
        })?;
        let applied = Applied {
            successor,
            followed: options.is_some(),
            muted: until.is_some(),
        };
        Ok(writer.put_setting(&format!("{APPLIED}{old}"), &applied)?)
    })
}

fn revert(home: &Home, now: Millis, applied: &Applied) -> Result<(), MoveError> {
    let successor = applied.successor;
    let reader = home.store().read()?;
    // A friend or a contact is followed for that reason.
    let is_close = reader.private()?.added_friends()?.contains(&successor)
        || reader
            .private()?
            .contact(Peer::Account(successor))?
            .is_some_and(|one| one.state == ourspace_store::ContactState::Added);
    let is_followed = reader.follow(successor)?.is_some();
    drop(reader);
    if !applied.followed || is_close {
        return Ok(());
    }
    if is_followed {
        follows::unfollow(home, now, successor)?;
    }
    Ok(home.store().write(|writer| {
        lists::change(writer, |lists| {
            lists
                .values_mut()
                .for_each(|people| people.retain(|one| *one != successor))
        })?;
        if applied.muted {
            writer.unmute(&Muted::Account(successor))
        } else {
            Ok(())
        }
    })?)
}

fn get(home: &Home, account: Account) -> Result<Move, MoveError> {
    let own = home.account()?;
    let found = successors::get(home.store().read()?.private()?, account)?;
    found
        .filter(|one| !one.is_own && account != own)
        .ok_or(MoveError::Unknown(account))
}

fn update(
    writer: &Writer<'_>,
    account: Account,
    change: impl FnOnce(&mut Move),
) -> Result<(), StoreError> {
    let Some(mut one) = successors::get(writer.private(), account)? else {
        return Ok(());
    };
    change(&mut one);
    successors::put(writer, &one)
}

/// Confirms the successor: it gets the follow, a friend request, the groups and the conversation.
pub(crate) fn accept(
    home: &Home,
    now: Millis,
    old: Account,
    to: Option<Account>,
) -> Result<Account, MoveError> {
    let one = get(home, old)?;
    let new = to
        .or(one.successor)
        .filter(|new| one.claims.iter().any(|claim| claim.successor == *new));
    let new = new.ok_or(MoveError::Choose(old))?;
    let reader = home.store().read()?;
    if let Some(moved) = successors::get(reader.private()?, new)?
        .filter(|next| next.claims.iter().any(|claim| claim.successor == old) && next.is_active())
    {
        return Err(PublishError::refused(moved.refusal("nothing was changed")).into());
    }
    let is_friend = reader.private()?.added_friends()?.contains(&old);
    drop(reader);
    home.store().write(|writer| {
        update(writer, old, |one| {
            (one.state, one.successor, one.decided) = (MoveState::Moved, Some(new), true)
        })
    })?;
    apply(home, now)?;
    if is_friend {
        manage::transfer(home, now, old, new)?;
    }
    home.store().write(|writer| {
        // A successor that has moved on itself passes the conversation along when that move is confirmed.
        let has_moved = successors::suspension(writer.private(), new)?.is_some();
        if one.was_contact {
            match has_moved {
                true => update(writer, new, |next| next.was_contact = true)?,
                false => contacts::add(writer, Peer::Account(new), None, now)?,
            }
            writer.private().move_conversation(old, new)?;
        }
        update(writer, old, |one| one.was_contact = false)?;
        Ok(new)
    })
}

/// Rejects a move. With `trust`, friends-only posts and messages go to the old account again.
pub(crate) fn undo(home: &Home, now: Millis, old: Account, trust: bool) -> Result<(), MoveError> {
    let was_contact = get(home, old)?.was_contact;
    let state = if trust {
        MoveState::Trusted
    } else {
        MoveState::Undone
    };
    home.store().write(|writer| {
        update(writer, old, |one| {
            (one.state, one.successor, one.decided, one.was_contact) =
                (state, None, true, was_contact && !trust)
        })?;
        if trust && was_contact {
            contacts::add(writer, Peer::Account(old), None, now)?;
        }
        Ok::<_, MoveError>(())
    })?;
    apply(home, now).map(drop)
}
