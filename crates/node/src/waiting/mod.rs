//! The queue of what waits until this device has heard from a source (decision 0073). `api::gate` fills and empties it.

use std::collections::BTreeSet;

use ourspace_e2ee::{
    group::GroupId,
    message::AudienceId,
    post::{FileKeys, PostId},
};
use ourspace_protocol::{
    account::Account,
    feed::model::{ItemId, Target},
    host::Blob,
    time::Millis,
};
use ourspace_store::{Private, Stage, StoreError, Writer};
use serde::{Deserialize, Serialize};

use crate::{
    communities::{
        CommunityChange, CommunityError, Decision, editor::Editor, items, membership::Membership,
    },
    home::{
        Home,
        held::{self, Scope, queue_key},
    },
    identity::{Identity, device_trust, vault},
    messages::{ChatChange, groups::Group},
    people::friends::posts::Readers,
    publishing::{
        compose::{self, Draft, Edit, Relation},
        events::EventChange,
        polls,
        publish::PublishError,
    },
};

/// The most actions that wait.
const MAX_QUEUED: usize = 1_000;

pub(crate) type Queued = held::Queued<Action>;

/// Something that is encrypted, or that lists what to keep. Its JSON is stored.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Action {
    Post(Box<Post>),
    Edit(ItemId, Box<Edit>),
    EditEvent(ItemId, Box<EventChange>),
    /// Passes friends' replies on to the audiences of the user's threads.
    Relay,
    Change(CommunityChange),
    /// A community's picture as WebP; empty for none.
    Picture(Blob),
    Decide(Decision),
    Leave,
    /// Ends the links and the user's devices that are due in a community.
    Revoke,
    RevokeDevice(Box<DeviceRevocation>),
}

/// What the wallet has signed to revoke devices. It has no effect until it is published.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct DeviceRevocation {
    pub(crate) devices: Vec<Account>,
    /// The first record of the next epoch.
    pub(crate) record: Blob,
    /// The new grants of the devices that stay.
    pub(crate) grants: Vec<Blob>,
    pub(crate) vault: Option<vault::Secret>,
    /// The memberships that stay confirmed: those that a restore or a return by phrase has brought back.
    pub(crate) friends: Memberships,
}

/// Memberships, each with its version.
pub(crate) type Memberships = BTreeSet<(Account, AudienceId, Millis)>;

/// A post, reply, like or vote, ready to be encrypted.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Post {
    /// Its text is Markdown.
    pub(crate) draft: Draft,
    /// `None` in a community.
    pub(crate) readers: Option<Readers>,
    /// The keys of its files, which are stored as ciphertext while it waits.
    pub(crate) keys: FileKeys,
    /// Whether it is for the default audience, which this device did not know yet. It is public if that is.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) is_for_default: bool,
}

impl Post {
    /// The post that it replies to or likes.
    pub(crate) fn parent(&self) -> Option<PostId> {
        match &self.draft.relation {
            &Relation::Reply(Target::Item(account, id))
            | &Relation::Like(Target::Item(account, id), _) => Some((account, id)),
            _ => None,
        }
    }
}

impl Action {
    /// The account that it bans or dismisses, or the device that it revokes.
    pub(crate) fn target(&self) -> Option<Account> {
        match *self {
            Self::RevokeDevice(ref revocation) => revocation.devices.first().copied(),
            Self::Decide(Decision::Ban { account, .. } | Decision::Dismiss(account)) => {
                Some(account)
            }
            _ => None,
        }
    }

    pub(crate) fn shuts_out(&self) -> bool {
        self.target().is_some() || *self == Self::Revoke
    }

    pub(crate) fn revokes_device(&self) -> bool {
        matches!(self, Self::RevokeDevice(_))
    }

    pub(crate) fn is_for_default(&self) -> bool {
        matches!(self, Self::Post(post) if post.is_for_default)
    }

    /// Whether the node has queued it by itself, and would do so again.
    pub(crate) fn is_automatic(&self) -> bool {
        matches!(self, Self::Relay | Self::Revoke)
    }

    /// The item that it edits.
    pub(crate) fn edited(&self) -> Option<ItemId> {
        match *self {
            Self::Edit(id, _) | Self::EditEvent(id, _) => Some(id),
            _ => None,
        }
    }

    /// Whether it takes back an action that waits.
    fn cancels(&self, old: &Self) -> bool {
        let is_vote = |post: &Post| post.draft.more.contains_key(polls::VOTE);
        match (self, old) {
            (Self::Decide(Decision::Unban(new)), Self::Decide(Decision::Ban { account, .. }))
            | (Self::Decide(Decision::Appoint(new)), Self::Decide(Decision::Dismiss(account))) => {
                new == account
            }
            (Self::Post(new), Self::Post(old)) => {
                is_vote(new) && is_vote(old) && new.parent() == old.parent()
            }
            _ => false,
        }
    }
}

/// The whole queue in the order of sending. Shutting out comes first, so that its target reads nothing that has waited.
pub(crate) fn all(private: Private<'_>) -> Result<Vec<Queued>, StoreError> {
    let mut all = private.documents::<Queued>()?;
    // What the node has queued by itself needs no review after a restore.
    for one in &mut all {
        one.is_held &= !one.action.is_automatic();
    }
    all.sort_by_key(|one| (!one.action.shuts_out(), one.date));
    Ok(all)
}

/// Those of a scope that go by themselves.
pub(crate) fn due(private: Private<'_>, scope: Scope) -> Result<Vec<Queued>, StoreError> {
    let mut all = all(private)?;
    all.retain(|one| one.scope == scope && !one.is_held);
    Ok(all)
}

pub(crate) fn get(private: Private<'_>, id: ItemId) -> Result<Option<Queued>, StoreError> {
    private.document(&queue_key(id))
}

/// An action and the posts that continue its thread.
pub(crate) fn with_replies(private: Private<'_>, id: ItemId) -> Result<Vec<Queued>, StoreError> {
    let mut thread: Vec<Queued> = Vec::new();
    for one in all(private)? {
        let parent = match &one.action {
            Action::Post(post) => post.parent().map(|(_, parent)| parent),
            _ => None,
        };
        if one.id == id || thread.iter().any(|known| Some(known.id) == parent) {
            thread.push(one);
        }
    }
    Ok(thread)
}

/// Queues an action with its files, unless the same one waits already.
pub(crate) fn push(
    writer: &Writer<'_>,
    own: Account,
    scope: Scope,
    mut action: Action,
    stage: Option<Stage<'_>>,
    now: Millis,
) -> Result<Queued, PublishError> {
    let key = match &mut action {
        Action::Post(post) => post.draft.key.take(),
        _ => None,
    };
    if let Action::RevokeDevice(revocation) = &action {
        // It includes the devices of an earlier one.
        remove_device_revocations(writer)?;
        device_trust::set_leaving(writer, revocation.devices.clone())?;
    }
    let all = all(writer.private())?;
    let last = all.iter().map(|one| one.date).max();
    let is_same = |one: &&Queued| {
        one.scope == scope
            && one.action == action
            && (action.is_automatic() || Some(one.date) == last)
    };
    let queued = match all.iter().find(is_same) {
        Some(same) => Queued {
            is_held: false,
            ..same.clone()
        },
        None if all.len() >= MAX_QUEUED && !action.shuts_out() => {
            return Err(PublishError::refused(
                "1,000 things are waiting to be sent; send or discard some first",
            ));
        }
        None => Queued {
            id: compose::fresh_id(&writer.feed(own)?)?,
            date: now.max(last.map_or(0, |last| last + 1)),
            is_held: false,
            problem: None,
            scope,
            action,
        },
    };
    stage.map_or(Ok(()), |stage| writer.keep(stage))?;
    compose::remember(writer, key, queued.id)?;
    writer.private().put_document(&queued)?;
    hide_erased(writer, own, scope, now)?;
    Ok(queued)
}

/// Hides on this device the posts that a community's waiting bans will erase, and shows those of a discarded ban again.
/// In a group, it hides the members instead.
pub(crate) fn hide_erased(
    writer: &Writer<'_>,
    own: Account,
    scope: Scope,
    now: Millis,
) -> Result<(), StoreError> {
    let Scope::Community(id) = scope else {
        return Ok(());
    };
    let Some(mut membership) = Membership::load(writer.private(), id)? else {
        return Ok(());
    };
    if let Some(mut group) = Group::load(writer.private(), id.peer())? {
        let leaving =
            due(writer.private(), scope)?
                .into_iter()
                .filter_map(|one| match one.action {
                    Action::Decide(Decision::Ban { account, .. }) => Some(account),
                    Action::Leave => Some(own),
                    _ => None,
                });
        group.leaving = leaving.collect();
        return group.save(writer.private(), own, now);
    }
    let erasing = due(writer.private(), scope)?
        .into_iter()
        .filter_map(|one| match one.action {
            Action::Decide(Decision::Ban {
                account,
                erase: true,
            }) => Some(account),
            _ => None,
        });
    let before = std::mem::replace(&mut membership.erasing, erasing.collect());
    let changed = &before ^ &membership.erasing;
    if !changed.is_empty() {
        writer.private().put_document(&membership)?;
    }
    changed
        .into_iter()
        .try_for_each(|account| items::refresh_author(writer, own, account, now))
}

/// The waiting actions that a new one takes back.
pub(crate) fn canceled_by(
    private: Private<'_>,
    scope: Scope,
    action: &Action,
) -> Result<Vec<Queued>, StoreError> {
    let mut all = due(private, scope)?;
    all.retain(|old| action.cancels(&old.action));
    Ok(all)
}

/// Deletes an action, and those of its files that nothing has published.
pub(crate) fn remove(writer: &Writer<'_>, one: &Queued) -> Result<(), StoreError> {
    if let Action::Post(post) = &one.action {
        (post.keys.values()).try_for_each(|file| writer.release(file.cid))?;
    }
    if one.action.revokes_device() {
        device_trust::set_leaving(writer, Vec::new())?;
    }
    writer
        .private()
        .remove_document::<Queued>(&queue_key(one.id))
}

pub(crate) fn remove_device_revocations(writer: &Writer<'_>) -> Result<(), StoreError> {
    let mut all = all(writer.private())?;
    all.retain(|one| one.action.revokes_device());
    all.iter().try_for_each(|one| remove(writer, one))?;
    device_trust::set_leaving(writer, Vec::new())
}

/// Queues a community's revocations while any are due. `time` is one that a peer has confirmed.
pub(crate) fn track_revocations(
    editor: &Editor<'_, '_>,
    time: Option<Millis>,
) -> Result<(), CommunityError> {
    let writer = editor.ledger.writer;
    let scope = Scope::Community(editor.id);
    if editor.has_revocations_due(time)? {
        push(
            writer,
            editor.own,
            scope,
            Action::Revoke,
            None,
            editor.ledger.now,
        )?;
        return Ok(());
    }
    let mut stale = all(writer.private())?;
    stale.retain(|one| one.scope == scope && one.action == Action::Revoke);
    Ok(stale.iter().try_for_each(|one| remove(writer, one))?)
}

/// Does that for every community, right after a device's revocation, so that nothing new is encrypted for it.
pub(crate) fn track_all_revocations(home: &Home, now: Millis) -> Result<(), CommunityError> {
    let identity = Identity::load(home)?;
    home.write(|writer| {
        let ids: Vec<GroupId> = (Membership::all(writer.private())?.iter())
            .map(|one| one.id)
            .collect();
        for id in ids {
            track_revocations(&Editor::open(writer, &identity, id, now)?, None)?;
        }
        Ok(())
    })
}

/// Takes back the removals and dismissals that wait, and that a change to a group undoes.
pub(crate) fn take_back(editor: &Editor<'_, '_>, change: &ChatChange) -> Result<(), StoreError> {
    let writer = editor.ledger.writer;
    let scope = Scope::Community(editor.id);
    let decisions = match change {
        ChatChange::Add(accounts) => Vec::from_iter(accounts.iter().copied().map(Decision::Unban)),
        ChatChange::Admin(account, true) => vec![Decision::Appoint(*account)],
        _ => return Ok(()),
    };
    for old in due(writer.private(), scope)? {
        if decisions
            .iter()
            .any(|one| Action::Decide(*one).cancels(&old.action))
        {
            remove(writer, &old)?;
        }
    }
    hide_erased(writer, editor.own, scope, editor.ledger.now)
}
