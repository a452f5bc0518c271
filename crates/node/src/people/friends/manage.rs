//! The user's decisions about friends and groups.

use std::collections::BTreeSet;

use ourspace_e2ee::message::{AudienceId, Group, Membership, Message};
use ourspace_protocol::{account::Account, carrier::REQUEST, feed::clean, time::Millis};
use ourspace_store::Writer;

use super::{
    FriendError, FriendState,
    error::{MAX_FRIENDS, MAX_GROUPS, MAX_NAME},
    pending, receive,
    roster::{self, Roster},
    session::{self, Session},
    share,
};
use crate::home::catch_up::transitions;
use crate::{
    home::Home,
    identity::{device_key_of, successors},
    publishing::publish::PublishError,
};

/// The most memberships of one message.
const MESSAGE_ENTRIES: usize = 64;

/// Runs a change, and then sends what it makes due.
pub(crate) fn change(
    home: &Home,
    now: Millis,
    job: impl FnOnce(&mut Session<'_>) -> Result<(), FriendError>,
) -> Result<(), FriendError> {
    let changed = session::run(home, now, None, |session| {
        session.publish_device_key()?;
        job(session)?;
        share::everything(session)
    });
    changed.map(drop)
}

/// Stores a removal, and then tries to publish it. It takes effect on this device even while nothing
/// can be signed, and stays queued until then.
fn remove_locally(
    home: &Home,
    now: Millis,
    job: impl FnOnce(&Writer<'_>, Account) -> Result<(), FriendError>,
) -> Result<(), FriendError> {
    let own = home.account()?;
    let device = device_key_of(home)?.address();
    home.write(|writer| {
        receive::all(writer, own, now)?;
        job(writer, device)
    })?;
    if let Err(error) = change(home, now, |_| Ok(())) {
        tracing::debug!(%error, "a removal is queued");
    }
    Ok(())
}

/// Sends a request, accepts one, or confirms a friend. `history` gives access to earlier posts.
pub(crate) fn add(
    home: &Home,
    now: Millis,
    accounts: &[Account],
    history: bool,
) -> Result<(), FriendError> {
    for &account in accounts {
        if account == home.account()? || home.store().read()?.is_placeholder(account)? {
            return Err(FriendError::NotAPerson);
        }
    }
    change(home, now, |session| add_in(session, accounts, history))
}

pub(super) fn add_in(
    session: &Session<'_>,
    accounts: &[Account],
    history: bool,
) -> Result<(), FriendError> {
    let roster = Roster::load(session.private, session.own)?;
    for &account in accounts {
        if session.writer.denies_account(account)? {
            return Err(FriendError::Blocked(account));
        }
        if let Some(moved) = successors::suspension(session.private, account)? {
            return Err(PublishError::refused(moved.refusal("no request was sent")).into());
        }
        let is_new = roster.membership(account, AudienceId::FRIENDS).is_none();
        if admit(session, &roster, account, AudienceId::FRIENDS, history)?.is_some() {
            pending::push(session.writer, account, is_new)?;
        }
        if roster.state(account) == Some(FriendState::Incoming) {
            session.private.delete_notice((account, REQUEST))?;
        }
    }
    match session.private.added_friends()?.len() <= MAX_FRIENDS {
        true => Ok(()),
        false => Err(FriendError::TooMany),
    }
}

/// Makes an account a confirmed member. Returns the membership if it has changed.
fn admit(
    session: &Session<'_>,
    roster: &Roster,
    account: Account,
    audience: AudienceId,
    history: bool,
) -> Result<Option<Membership>, FriendError> {
    let old = session.private.membership(account, audience)?;
    let changed = session
        .now
        .max(old.as_ref().map_or(0, |old| old.changed + 1));
    let devices = vec![session.device()];
    let new = match roster.membership(account, audience) {
        Some(old) if roster.is_confirmed(old) && (old.history || !history) => return Ok(None),
        Some(old) => Membership {
            history: old.history || history,
            changed,
            devices,
            ..old.clone()
        },
        None => {
            // Later than every existing key, whatever the clocks of the user's devices say.
            let keys = session.private.audience_keys(session.own)?;
            let after_keys = keys.first().map_or(0, |key| key.created + 1);
            let friendship = session.private.membership(account, AudienceId::FRIENDS)?;
            let since = changed
                .max(after_keys)
                .max(friendship.map_or(0, |one| one.since));
            let ended = old.map_or(0, |old| old.ended);
            Membership {
                audience,
                account,
                active: true,
                history,
                since,
                changed: since,
                ended,
                devices,
            }
        }
    };
    session.private.put_membership(&new)?;
    transitions::member_confirmed(session.writer, (account, audience))?;
    Ok(Some(new))
}

/// Removes friends, cancels requests or declines them.
pub(crate) fn remove(home: &Home, now: Millis, accounts: &[Account]) -> Result<(), FriendError> {
    remove_locally(home, now, |writer, device| {
        for &account in accounts.iter().collect::<BTreeSet<_>>() {
            roster::state_of(writer.private(), account)?.ok_or(FriendError::NotAFriend(account))?;
            let old = writer.private().membership(account, AudienceId::FRIENDS)?;
            let old = old.unwrap_or(Membership {
                audience: AudienceId::FRIENDS,
                account,
                active: false,
                history: false,
                since: 0,
                changed: 0,
                ended: 0,
                devices: Vec::new(),
            });
            pending::end(writer, &old, device, now)?;
        }
        Ok(())
    })
}

/// Gives a friend's memberships to their successor, with a friend request, and ends the old ones.
pub(crate) fn transfer(
    home: &Home,
    now: Millis,
    old: Account,
    new: Account,
) -> Result<(), FriendError> {
    change(home, now, |session| {
        let roster = Roster::load(session.private, session.own)?;
        let mut groups = Vec::new();
        let Some(friendship) = roster.membership(old, AudienceId::FRIENDS) else {
            return Ok(());
        };
        let is_first = session
            .private
            .membership(new, AudienceId::FRIENDS)?
            .is_none();
        for one in roster
            .memberships_of(old)
            .filter(|one| one == &friendship || roster.is_confirmed(one))
        {
            let Some(mut admitted) = admit(session, &roster, new, one.audience, one.history)?
            else {
                continue;
            };
            // The successor may read what the old account could.
            if is_first {
                admitted.since = one.since;
                session.private.put_membership(&admitted)?;
            }
            groups.extend((one != friendship).then_some(admitted));
        }
        pending::push(
            session.writer,
            new,
            roster.membership(new, AudienceId::FRIENDS).is_none(),
        )?;
        session.private.delete_notice((new, REQUEST))?;
        pending::end(session.writer, friendship, session.device(), now)?;
        tell_devices(session, None, &groups)
    })
}

/// Confirms the memberships that are stale or depend on a revoked device: those of some accounts, or all.
pub(crate) fn confirm(
    home: &Home,
    now: Millis,
    only: Option<&[Account]>,
) -> Result<(), FriendError> {
    change(home, now, |session| {
        let roster = Roster::load(session.private, session.own)?;
        let all: Vec<Account> = roster.accounts().into_keys().collect();
        let mut changed = Vec::new();
        if only.is_none() {
            transitions::list_confirmed(session.writer)?;
        }
        for &account in only.unwrap_or(&all) {
            if only.is_some() && roster.membership(account, AudienceId::FRIENDS).is_none() {
                return Err(FriendError::NotAFriend(account));
            }
            for one in roster.memberships_of(account) {
                changed.extend(admit(session, &roster, account, one.audience, false)?);
            }
        }
        tell_devices(session, None, &changed)
    })
}

/// A change to the members of a group.
#[derive(Clone, Debug, Default)]
pub struct GroupEdit {
    /// The friends to add.
    pub add: Vec<Account>,
    /// The members to remove.
    pub remove: Vec<Account>,
    /// Whether the added friends may read the group's earlier posts.
    pub history: bool,
    /// Whether to create the group if it does not exist.
    pub create: bool,
}

/// Changes the members of a group.
pub(crate) fn edit_group(
    home: &Home,
    now: Millis,
    name: &str,
    edit: &GroupEdit,
) -> Result<(), FriendError> {
    let known = roster::group(home.store().read()?.private()?, name)?;
    if let Some(group) = known.filter(|_| edit.add.is_empty()) {
        return remove_locally(home, now, |writer, device| {
            remove_members(writer, group.id, &edit.remove, device, now)
        });
    }
    change(home, now, |session| {
        let (id, created) = match roster::group(session.private, name)? {
            Some(group) => (group.id, None),
            None if edit.create => {
                create_group(session, name).map(|group| (group.id, Some(group)))?
            }
            None => return Err(FriendError::UnknownAudience(name.to_owned())),
        };
        let roster = Roster::load(session.private, session.own)?;
        let mut changed = Vec::new();
        for &account in &edit.add {
            roster
                .membership(account, AudienceId::FRIENDS)
                .ok_or(FriendError::NotAFriend(account))?;
            changed.extend(admit(session, &roster, account, id, edit.history)?);
        }
        remove_members(session.writer, id, &edit.remove, session.device(), now)?;
        tell_devices(session, created, &changed)
    })
}

fn remove_members(
    writer: &Writer<'_>,
    group: AudienceId,
    accounts: &[Account],
    device: Account,
    now: Millis,
) -> Result<(), FriendError> {
    for &account in accounts {
        if let Some(old) = writer
            .private()
            .membership(account, group)?
            .filter(|old| old.active)
        {
            let changed = now.max(old.changed + 1);
            writer.private().put_membership(&Membership {
                active: false,
                changed,
                devices: vec![device],
                ..old
            })?;
            pending::push(writer, account, false)?;
        }
    }
    Ok(())
}

fn create_group(session: &mut Session<'_>, name: &str) -> Result<Group, FriendError> {
    let name = clean::line(name, usize::MAX).filter(|name| {
        let is_reserved = ["public", "friends", "group"].contains(&name.to_lowercase().as_str());
        name.chars().count() <= MAX_NAME && !is_reserved
    });
    if roster::groups(session.private)?.len() >= MAX_GROUPS {
        return Err(FriendError::TooMany);
    }
    let group = Group {
        id: AudienceId(session.rng.bytes()),
        name: name.ok_or(FriendError::GroupName)?,
        deleted: false,
        changed: session.now,
    };
    session.private.put_group(&group)?;
    Ok(group)
}

/// Closes a group to new posts. Its members keep its posts and can continue its threads.
pub(crate) fn delete_group(home: &Home, now: Millis, name: &str) -> Result<(), FriendError> {
    change(home, now, |session| {
        let old = roster::group(session.private, name)?;
        let old = old.ok_or_else(|| FriendError::UnknownAudience(name.to_owned()))?;
        let group = Group {
            deleted: true,
            changed: now.max(old.changed + 1),
            ..old
        };
        session.private.put_group(&group)?;
        tell_devices(session, Some(group), &[])
    })
}

fn tell_devices(
    session: &mut Session<'_>,
    mut group: Option<Group>,
    changed: &[Membership],
) -> Result<(), FriendError> {
    let mut parts = changed.chunks(MESSAGE_ENTRIES).peekable();
    while group.is_some() || parts.peek().is_some() {
        session.send_to_self(&Message {
            groups: group.take().into_iter().collect(),
            memberships: parts.next().unwrap_or_default().to_vec(),
            ..Message::default()
        })?;
    }
    Ok(())
}
