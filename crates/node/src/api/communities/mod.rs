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
    time::Millis,
    tox::Peer,
};
use ourspace_store::{Private, Selection, Stage, Writer};

use super::Wake;
use crate::{
    communities::{
        CommunityChange, CommunityError, CommunityOptions, CommunityView, Decision, MemberState,
        editor::Editor,
        keys::Rotation,
        membership::{self, Membership, id_of},
    },
    handle::Communities,
    hosting::{HostCall, HostError, NodeAddresses, client},
    identity::Identity,
    messages::groups::manage::shrink,
    publishing::{
        compose::{self, Draft, Edit, EditOptions, Posted},
        publish::{PublishError, Published},
    },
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
        self.0.refresh_clients();
        Ok(value)
    }

    /// The same for a job that signs entries.
    pub(crate) fn edit<T>(
        self,
        id: GroupId,
        job: impl FnOnce(&mut Editor<'_, '_>) -> Result<T>,
    ) -> Result<T> {
        let identity = Identity::load(self.0.home())?;
        let now = self.0.safe_time();
        self.write(|writer| {
            let mut editor = Editor::open(writer, &identity, id, now)?;
            // A revoked device must not get a head start on the running node's next check.
            if editor.may_act_unasked()? {
                editor.revoke_devices()?;
                editor.publish_key()?;
            }
            job(&mut editor)
        })
    }

    fn edited(
        self,
        id: Peer,
        job: impl FnOnce(&mut Editor<'_, '_>) -> Result<()>,
    ) -> Result<CommunityView> {
        self.edit(id_of(id)?, job)?;
        self.0.snapshot()?.community(id)
    }

    /// Founds a community. The change may leave out its name.
    pub fn create(self, name: &str, change: CommunityChange) -> Result<CommunityView> {
        let identity = Identity::load(self.0.home())?;
        let now = self.0.safe_time();
        let id = self.write(|writer| {
            let mut editor =
                Editor::create(writer, &identity, name, change.private == Some(true), now)?;
            editor.change(change)?;
            Ok(editor.id)
        })?;
        self.0.snapshot()?.community(id.peer())
    }

    /// Changes a community that the user moderates.
    pub fn change(self, id: Peer, change: CommunityChange) -> Result<CommunityView> {
        self.edited(id, |editor| editor.change(change))
    }

    /// Sets the picture from an image file, or removes it.
    pub fn set_picture(self, id: Peer, image: Option<Vec<u8>>) -> Result<CommunityView> {
        let webp = image.map(shrink).transpose();
        let webp = webp.map_err(CommunityError::Chat)?.unwrap_or_default();
        self.edited(id, |editor| editor.decide(Body::Picture { webp }))
    }

    /// Signs a moderator's decision.
    pub fn decide(self, id: Peer, decision: Decision) -> Result<CommunityView> {
        self.edited(id, |editor| editor.apply(decision))
    }

    /// Changes the user's own choices.
    pub fn set_options(self, id: Peer, options: CommunityOptions) -> Result<CommunityView> {
        self.edited(id, |editor| {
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
        })
    }

    /// Leaves a community on all of the user's devices. Their posts stay in it.
    pub fn leave(self, id: Peer) -> Result<()> {
        let snapshot = self.0.snapshot()?;
        let view = snapshot.community(id)?;
        let is_alone = snapshot.community_members(id)?.len() <= 1;
        drop(snapshot);
        let id = id_of(id)?;
        self.edit(id, |editor| {
            if matches!(view.state, MemberState::Member | MemberState::Moderator)
                && editor.is_named()?
            {
                editor.set_presence(Presence::Left)?;
                editor.withdraw_keys()?;
            }
            match view.state {
                // Nobody should join a community that has no moderator.
                MemberState::Moderator if is_alone => editor.close_all_links()?,
                MemberState::Moderator => editor.apply(Decision::Dismiss(editor.own))?,
                _ => {}
            }
            Ok(membership::end(
                editor.ledger.writer,
                id,
                editor.ledger.now,
            )?)
        })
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

    fn posted(self, id: ItemId, changed: bool) -> Result<Posted> {
        let feed = self.0.unchanged_feed().map_err(PublishError::from)?;
        Ok(Posted {
            account: self.0.account(),
            id,
            published: Published { changed, ..feed },
        })
    }

    pub(super) fn post(
        self,
        id: GroupId,
        mut draft: Draft,
        stage: Option<Stage<'_>>,
        keys: &FileKeys,
    ) -> Result<Posted> {
        // A DNS query would reveal a name in an encrypted post.
        if !membership::is_private(self.0.home().store().read()?.private()?, id)? {
            self.0.add_mentions(&draft.text, &mut draft.labels.mentions);
        }
        compose::hide_placeholders(self.0.home(), &mut draft)?;
        // A device that has yet to get its feed must fail before it posts.
        self.0.unchanged_feed().map_err(PublishError::from)?;
        let (item, is_new) = self.edit(id, |editor| editor.post(draft, stage, keys))?;
        self.posted(item, is_new)
    }

    pub(super) fn edit_item(
        self,
        id: GroupId,
        item: ItemId,
        edit: Edit,
        options: &EditOptions,
    ) -> Result<Posted> {
        let changed = self.edit(id, |editor| editor.edit(item, edit, options))?;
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
        if hosts.is_empty() && !IN_BROWSER && !self.0.hosts().has_active().unwrap_or(true) {
            let own = self.0.host_call::<NodeAddresses>(HostCall::Addresses);
            return Ok(Vec::from_iter(own.map(|own| (own.peer, Vec::new()))));
        }
        Ok(hosts
            .into_iter()
            .map(|host| (host.peer, host.response.addresses))
            .collect())
    }

    /// Signs what is due without the user. Links are closed only if `is_synced`, so that their users are known.
    pub(crate) fn maintain(self, id: GroupId, is_synced: bool) -> Result<()> {
        if !self.0.home().may_sign_unasked()? {
            return Ok(());
        }
        let holders = self.own_holders()?;
        let identity = Identity::load(self.0.home())?;
        let now = self.0.safe_time();
        self.0.home().write(|writer| {
            if Membership::load(writer.private(), id)?.is_none() {
                return Ok(());
            }
            let mut editor = Editor::open(writer, &identity, id, now)?;
            if !editor.may_act_unasked()? {
                return Ok(());
            }
            for (peer, addresses) in &holders {
                editor.announce(peer, addresses)?;
            }
            editor.revoke_devices()?;
            editor.publish_key()?;
            match is_synced {
                true => editor.close_links(),
                false => editor.share_keys(Rotation::Never),
            }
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

    /// Does what is due about all communities, whether or not a peer is within reach.
    pub(crate) fn maintain_all(self) -> Result<()> {
        let store = self.0.home().store();
        let all = store.read()?.private()?.documents::<Membership>()?;
        for one in all {
            let Some(left) = one.left else {
                if let Err(error) = self.maintain(one.id, false) {
                    tracing::debug!(%error, "could not maintain a community");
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
        Ok(())
    }
}

fn has_unsent(private: Private<'_>, id: GroupId) -> Result<bool> {
    let Some(row) = private.community(id)? else {
        return Ok(false);
    };
    Ok(private.count_community_entries(&row, &Selection::Local(row.delivered))? > 0)
}
