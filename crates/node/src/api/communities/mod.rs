//! Communities (spec 19): founding, moderating and leaving them. [`Composer`](super::Composer) posts in one, and
//! [`Invitations`](super::Invitations) makes and accepts its links.
//! `read` is what a snapshot shows of them, and `community_sync` exchanges their entries.

mod read;

use ourspace_e2ee::{
    community::{Body, Presence},
    group::GroupId,
    post::{FileKeys, PostId},
};
use ourspace_platform::IN_BROWSER;
use ourspace_protocol::{
    feed::model::{ItemId, Target},
    host::Blob,
    time::Millis,
    tox::Peer,
};
use ourspace_store::{Private, Selection, Stage, Writer};

use super::{Sent, Wake};
use crate::{
    communities::{
        CommunityChange, CommunityError, CommunityOptions, CommunityView, Decision, MemberState,
        editor::Editor,
        groups::conversion,
        membership::{self, Membership, id_of},
    },
    community_sync::peers::Freshness,
    handle::Communities,
    home::{held::Scope, mirrors},
    hosting::{HostCall, HostError, NodeAddresses, client},
    identity::Identity,
    messages::{ChatState, Messenger, shrink},
    publishing::{
        clearance::{Clearance, Heard},
        compose::{self, Draft, Edit, EditOptions, Posted},
        publish::{PublishError, Published},
    },
    waiting::{self, Action},
};

type Result<T> = std::result::Result<T, CommunityError>;

/// The most moderators who get a report.
const REPORTED_TO: usize = 3;
/// How long a device tries to deliver the last entries of a user who has left.
const FAREWELL_TIME: Millis = 7 * 86_400_000;

/// Methods fail with a [`CommunityError`], and take the write lock only briefly,
/// so the data directory may be open for reading only.
impl Communities<'_> {
    /// Runs a transaction, and tells the running node and its clients.
    pub(crate) fn write<T>(self, job: impl FnOnce(&Writer<'_>) -> Result<T>) -> Result<T> {
        let value = self.0.home().write(job)?;
        self.0.daemon().wake(Wake::Changed);
        self.changed();
        Ok(value)
    }

    /// Tells the node's clients that a log has changed.
    pub(crate) fn changed(self) {
        self.0.refresh_clients();
        self.0
            .daemon()
            .messenger()
            .into_iter()
            .for_each(Messenger::notify);
    }

    /// The same for a job that signs entries, none of which is encrypted or shuts anyone out.
    pub(crate) fn edit<T>(
        self,
        id: GroupId,
        job: impl FnOnce(&mut Editor<'_, '_>) -> Result<T>,
    ) -> Result<T> {
        self.edit_with(Clearance::new(Scope::Community(id), Heard::Nothing), job)
    }

    /// The same for any job. Its entries are stored only if the clearance covers them.
    pub(crate) fn edit_with<T>(
        self,
        clearance: Clearance,
        job: impl FnOnce(&mut Editor<'_, '_>) -> Result<T>,
    ) -> Result<T> {
        let id = community_of(clearance)?;
        let identity = Identity::load(self.0.home())?;
        let now = self.0.safe_time();
        self.write(|writer| {
            let mut editor = Editor::open(writer, &identity, id, now)?;
            editor.clearance = clearance;
            if editor.may_act_unasked()? {
                editor.publish_key()?;
            }
            let value = job(&mut editor)?;
            clearance.redeem(writer, editor.needed())?;
            Ok(value)
        })
    }

    fn submit(self, id: Peer, action: Action) -> Result<Sent<CommunityView>> {
        self.0.snapshot()?.membership(id)?;
        let sent = self
            .0
            .gate()
            .submit(Scope::Community(id_of(id)?), action, None)?;
        sent.try_map(|_| self.0.snapshot()?.community(id))
    }

    /// Founds a community. The change may leave out its name.
    pub fn create(self, name: &str, change: CommunityChange) -> Result<CommunityView> {
        let identity = Identity::load(self.0.home())?;
        let now = self.0.safe_time();
        let id = self.write(|writer| {
            let mut editor =
                Editor::create(writer, &identity, name, change.private != Some(false), now)?;
            editor.change(change)?;
            Ok(editor.id)
        })?;
        self.0.snapshot()?.community(id.peer())
    }

    /// Changes a community that the user moderates.
    pub fn change(self, id: Peer, change: CommunityChange) -> Result<Sent<CommunityView>> {
        self.submit(id, Action::Change(change))
    }

    /// Sets the picture from an image file, or removes it.
    pub fn set_picture(self, id: Peer, image: Option<Vec<u8>>) -> Result<Sent<CommunityView>> {
        let webp = image.map(shrink).transpose();
        let webp = webp.map_err(CommunityError::Chat)?.unwrap_or_default();
        self.submit(id, Action::Picture(Blob(webp)))
    }

    /// Signs a moderator's decision.
    pub fn decide(self, id: Peer, decision: Decision) -> Result<Sent<CommunityView>> {
        self.submit(id, Action::Decide(decision))
    }

    /// Changes the user's own choices.
    pub fn set_options(self, id: Peer, options: CommunityOptions) -> Result<CommunityView> {
        self.edit(id_of(id)?, |editor| {
            let private = editor.ledger.writer.private();
            Membership::update(private, editor.id, |one| {
                let shared = &mut one.shared;
                shared.in_home = options.in_home.unwrap_or(shared.in_home);
                shared.notifications = options.notifications.unwrap_or(shared.notifications);
            })?;
            match options.shown {
                Some(true) => editor.set_presence(Presence::Shown),
                Some(false) => editor.set_presence(Presence::Quiet),
                None => Ok(()),
            }
        })?;
        self.0.snapshot()?.community(id)
    }

    /// Leaves a community on all of the user's devices. Their posts stay in it.
    pub fn leave(self, id: Peer) -> Result<Sent<()>> {
        self.0.snapshot()?.membership(id)?;
        let sent = self
            .0
            .gate()
            .submit(Scope::Community(id_of(id)?), Action::Leave, None)?;
        sent.try_map(|_| Ok(()))
    }

    pub(super) fn depart(self, clearance: Clearance) -> Result<()> {
        let id = community_of(clearance)?;
        let snapshot = self.0.snapshot()?;
        if snapshot.chat(id.peer()).is_ok() {
            drop(snapshot);
            return self.0.chats().depart(clearance);
        }
        let view = snapshot.community(id.peer())?;
        let is_alone = snapshot.community_members(id.peer())?.len() <= 1;
        drop(snapshot);
        self.edit_with(clearance, |editor| {
            if matches!(view.state, MemberState::Member | MemberState::Moderator)
                && editor.is_named()?
            {
                editor.set_presence(Presence::Left)?;
            }
            match view.state {
                // Nobody should join a community that has no moderator.
                MemberState::Moderator if is_alone => editor.close_all_links()?,
                MemberState::Moderator => editor.apply(Decision::Dismiss(editor.own))?,
                _ => {}
            }
            if editor.is_member()? {
                editor.leave_keys()?;
            }
            Ok(membership::end(
                editor.ledger.writer,
                editor.own,
                id,
                ChatState::Left,
                editor.ledger.now,
            )?)
        })?;
        self.0.chats().depart_from(id)
    }

    /// Reports a post in an encrypted direct message to its community's most senior moderators. Returns their number.
    pub fn report(self, (author, item): PostId, reason: &str) -> Result<usize> {
        let snapshot = self.0.snapshot()?;
        let within = snapshot.community_of((author, item))?;
        let mut view = snapshot.community(within.ok_or(CommunityError::NoPost)?.id)?;
        drop(snapshot);
        let text = format!("⚑ {}\n{}\n{reason}", view.name, Target::Item(author, item));
        // The author of the post hears of it only if there is nobody else.
        view.moderators.retain(|one| *one != self.0.account());
        if view.moderators != [author] {
            view.moderators.retain(|one| *one != author);
        }
        view.moderators.truncate(REPORTED_TO);
        self.0.writable(|node| {
            for account in &view.moderators {
                let sent = node.messages().send_text(
                    Peer::Account(*account).into(),
                    text.trim(),
                    None,
                    None,
                );
                sent.map_err(CommunityError::Chat)?;
            }
            Ok(view.moderators.len())
        })
    }

    pub(super) fn posted(self, id: ItemId, changed: bool) -> Result<Posted> {
        let feed = self.0.unchanged_feed().map_err(PublishError::from)?;
        Ok(Posted {
            account: self.0.account(),
            id,
            published: Published { changed, ..feed },
        })
    }

    pub(super) fn post(
        self,
        mut draft: Draft,
        stage: &mut Option<Stage<'_>>,
        keys: &FileKeys,
        clearance: Clearance,
    ) -> Result<Posted> {
        let id = community_of(clearance)?;
        // A DNS query would reveal a name in an encrypted post.
        if !membership::is_private(self.0.home().store().read()?.private()?, id)? {
            self.0.add_mentions(&draft.text, &mut draft.labels.mentions);
        }
        compose::hide_placeholders(self.0.home(), &mut draft)?;
        // A device that has yet to get its feed must fail before it posts.
        self.0.unchanged_feed().map_err(PublishError::from)?;
        let (item, is_new) = self.edit_with(clearance, |editor| editor.post(draft, stage, keys))?;
        self.posted(item, is_new)
    }

    pub(super) fn edit_item(
        self,
        item: ItemId,
        edit: Edit,
        options: &EditOptions,
        clearance: Clearance,
    ) -> Result<Posted> {
        let changed = self.edit_with(clearance, |editor| editor.edit(item, edit, options))?;
        self.posted(item, changed)
    }

    pub(super) fn delete_item(self, id: GroupId, item: ItemId) -> Result<()> {
        self.edit(id, |editor| editor.write(Body::Delete { item }, None))
    }

    /// The community of one of the user's items.
    pub(super) fn of_own_item(
        self,
        item: ItemId,
    ) -> std::result::Result<Option<GroupId>, PublishError> {
        let reader = self.0.home().store().read()?;
        let row = reader.private()?.item((self.0.account(), item))?;
        Ok(row.and_then(|row| row.community()))
    }

    /// The peers to announce as holders: the user's mirrors, or else this node. A Tor-only account names none.
    fn own_holders(self) -> Result<Vec<(String, Vec<String>)>> {
        if self.0.home().is_tor_only()? {
            return Ok(Vec::new());
        }
        let mut hosts = client::for_links(&self.0.home().store().read()?)?;
        hosts.retain(|host| host.is_usable() && !host.is_unreachable());
        // A user whose mirror is gone may have chosen to appear directly.
        if hosts.is_empty() && !IN_BROWSER && !mirrors::is_hidden(self.0.home())? {
            let own = self.0.host_call::<NodeAddresses>(HostCall::Addresses);
            return Ok(Vec::from_iter(own.map(|own| (own.peer, Vec::new()))));
        }
        Ok(hosts
            .into_iter()
            .map(|host| (host.peer, host.response.addresses))
            .collect())
    }

    /// Signs what is due without the user, and queues the revocations, which need the holders' answer.
    /// Returns whether it waits for its turn with the keys.
    pub(crate) fn maintain(self, id: GroupId, freshness: Freshness) -> Result<bool> {
        if !self.0.home().may_sign_unasked()? {
            return Ok(false);
        }
        // Read first, so that a pairing that ends meanwhile is among the holders.
        let known = Membership::load(self.0.home().store().read()?.private()?, id)?;
        let is_pairing = known
            .is_some_and(|known| known.guest_code.is_some() || known.pairs_until > self.0.now());
        let holders = self.own_holders()?;
        let mirrors = self.mirror_addresses(id)?;
        let identity = Identity::load(self.0.home())?;
        let now = self.0.safe_time();
        let time = self.0.confirmed_time();
        self.0.home().write(|writer| {
            if Membership::load(writer.private(), id)?.is_none() {
                return Ok(false);
            }
            let mut editor = Editor::open(writer, &identity, id, now)?;
            editor.exchange_holders(&holders, &mirrors)?;
            if editor.ledger.reader.is_none() || editor.end_with_parent()? {
                return Ok(false);
            }
            editor.remember_holders()?;
            editor.enter_chats()?;
            waiting::track_revocations(&editor, time)?;
            if !editor.may_act_unasked()? {
                return Ok(false);
            }
            for (peer, addresses) in &holders {
                if !is_pairing || !addresses.is_empty() {
                    editor.announce(peer, addresses)?;
                }
            }
            let is_group = editor.ledger.is_group();
            if is_group {
                editor.publish_key()?;
                editor.carry_over_settings()?;
            }
            if freshness == Freshness::Behind {
                return Ok(false);
            }
            let is_synced = freshness == Freshness::Synced;
            if is_synced {
                editor.retire_predecessor()?;
            }
            if editor.state()?.is_private() && editor.membership()?.shared.psk.is_none() {
                // A successor waits for a member to give it the community's first secret.
                return Ok(false);
            }
            if is_group && is_synced {
                editor.rotate_prekey()?;
                editor.tend_group()?;
            }
            editor.publish_key()?;
            if is_synced {
                editor.list_chats()?;
            }
            editor.tend_keys()
        })
    }

    /// The entry that shows a holder of a private log that the user is a member; none after they have left.
    pub(crate) fn introduction(self, id: GroupId) -> Result<Vec<Blob>> {
        let identity = Identity::load(self.0.home())?;
        let now = self.0.safe_time();
        self.0
            .home()
            .write(|writer| match Membership::load(writer.private(), id)? {
                Some(_) => Ok(vec![Blob(
                    Editor::open(writer, &identity, id, now)?.introduction()?,
                )]),
                None => Ok(Vec::new()),
            })
    }

    /// Publishes the member key of a user who has just joined. If that fails, [`Self::maintain`] tries again.
    pub(crate) fn introduce(self, id: GroupId) -> std::result::Result<(), HostError> {
        if let Err(error) = self.edit(id, |editor| editor.publish_key()) {
            tracing::debug!(%error, "could not publish a member key");
        }
        let done = |one: &mut Membership| one.keys.owes_key = false;
        self.0
            .home()
            .write(|writer| Ok(Membership::update(writer.private(), id, done)?))
    }

    /// Does what is due about all communities, whether or not a peer is within reach. Returns whether one waits for its turn with the keys.
    pub(crate) fn maintain_all(self) -> Result<bool> {
        let store = self.0.home().store();
        if store.read()?.private()?.has_old_groups()? && !self.0.home().is_mirror_only()? {
            store.write(|writer| conversion::convert(writer, self.0.account(), self.0.now()))?;
        }
        let all = store.read()?.private()?.documents::<Membership>()?;
        let fresh = self.freshness_as_holder()?;
        let mut is_waiting = false;
        for one in all {
            let Some(left) = one.left else {
                match self.maintain(
                    one.id,
                    fresh.get(&one.id).copied().unwrap_or(Freshness::Behind),
                ) {
                    Ok(waits) => is_waiting |= waits,
                    Err(error) => tracing::debug!(%error, "could not maintain a community"),
                }
                continue;
            };
            if left.abs_diff(self.0.now()) > FAREWELL_TIME
                || !has_unsent(store.read()?.private()?, one.id)?
            {
                store.write(|writer| match Membership::load(writer.private(), one.id)? {
                    Some(_) => Ok(()),
                    None => membership::forget(writer, one.id),
                })?;
            }
        }
        Ok(is_waiting)
    }
}

pub(super) fn community_of(clearance: Clearance) -> Result<GroupId> {
    match clearance.scope {
        Scope::Community(id) => Ok(id),
        Scope::Friends => Err(CommunityError::NotFound),
    }
}

fn has_unsent(private: Private<'_>, id: GroupId) -> Result<bool> {
    let Some(row) = private.community(id)? else {
        return Ok(false);
    };
    Ok(private.count_community_entries(&row, &Selection::Local(row.delivered))? > 0)
}
