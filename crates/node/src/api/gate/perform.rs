//! Carries out an action with the answer of the sources.

use ourspace_e2ee::community::Body;
use ourspace_protocol::{
    feed::model::{ItemId, canonical},
    time::Millis,
};
use ourspace_store::Stage;

use super::Result;
use crate::{
    api::Wake,
    handle::Gate,
    home::held::Scope,
    people::friends::{FriendError, posts, relay},
    publishing::{
        clearance::{Clearance, Heard},
        compose::{Edit, EditOptions, Posted},
        polls::{self, Poll},
        publish::PublishError,
    },
    waiting::{self, Action, Post, Queued},
};

impl Gate<'_> {
    /// If the answer does not suffice, it only checks the action, and leaves its files in `stage`.
    pub(super) fn perform(
        self,
        action: Action,
        clearance: Clearance,
        stage: &mut Option<Stage<'_>>,
    ) -> Result<Option<Posted>> {
        let node = self.0;
        let communities = node.communities();
        match action {
            Action::Post(post) => return self.post(*post, clearance, stage).map(Some),
            Action::Edit(id, edit) => {
                return self
                    .edit(id, *edit, &EditOptions::default(), clearance)
                    .map(Some);
            }
            Action::EditEvent(id, change) => {
                let edit = node.event_edit(id, *change);
                let (edit, options) = edit.map_err(|why| PublishError::refused(why.to_string()))?;
                return self.edit(id, edit, &options, clearance).map(Some);
            }
            Action::Relay => {
                if relay::publish_due(node.home(), || node.safe_time(), clearance)? {
                    node.daemon().wake(Wake::Changed);
                }
            }
            Action::Change(change) => {
                communities.edit_with(clearance, |editor| editor.change(change))?;
            }
            Action::Picture(webp) => {
                let picture = Body::Picture { webp: webp.0 };
                communities.edit_with(clearance, |editor| editor.decide(picture))?;
            }
            Action::Decide(decision) => {
                communities.edit_with(clearance, |editor| editor.apply(decision))?;
            }
            Action::Leave => communities.depart(clearance)?,
            Action::RevokeDevice(signed) => self.revoke_device(&signed, clearance)?,
            Action::Revoke => {
                let time = node.confirmed_time();
                communities.edit_with(clearance, |editor| editor.revoke_due(time))?;
            }
        }
        Ok(None)
    }

    /// The time at which an action is signed. Nobody watches the clock for one that has waited.
    pub(super) fn signing_time(self, clearance: Clearance) -> Millis {
        match clearance.action {
            Some(_) => self.0.safe_time(),
            None => self.0.now(),
        }
    }

    fn post(
        self,
        post: Post,
        clearance: Clearance,
        stage: &mut Option<Stage<'_>>,
    ) -> Result<Posted> {
        let node = self.0;
        if self.is_public(&post, clearance)? {
            return self.post_publicly(post, clearance);
        }
        self.check_references(&post, clearance)?;
        let Post {
            draft,
            readers,
            keys,
            ..
        } = post;
        let Some(readers) = readers else {
            return node.communities().post(draft, stage, &keys, clearance);
        };
        let stage = stage.take_if(|_| clearance.heard > Heard::Nothing);
        let now = self.signing_time(clearance);
        let posted = posts::post(node.home(), now, draft, readers, stage, keys, clearance)?;
        node.daemon().wake(Wake::Changed);
        Ok(posted)
    }

    /// Checks that a post's parent is published, and that one which has waited still has its files.
    fn check_references(self, post: &Post, clearance: Clearance) -> Result<()> {
        let reader = self.0.home().store().read()?;
        let private = reader.private()?;
        if let Some(parent) = post.parent()
            && private.item(parent)?.is_none()
        {
            return Err(match waiting::get(private, parent.1)? {
                Some(one) if !one.is_held => PublishError::Unheard.into(),
                _ => FriendError::Unavailable.into(),
            });
        }
        for file in post.keys.values().filter(|_| clearance.action.is_some()) {
            if !reader.has_file(file.cid)? {
                let why = "its files were not in the backup; write the post again";
                return Err(PublishError::refused(why).into());
            }
        }
        Ok(())
    }

    fn edit(
        self,
        id: ItemId,
        edit: Edit,
        options: &EditOptions,
        clearance: Clearance,
    ) -> Result<Posted> {
        let node = self.0;
        if clearance.scope != Scope::Friends {
            return node.communities().edit_item(id, edit, options, clearance);
        }
        let now = self.signing_time(clearance);
        let posted = posts::edit(node.home(), now, id, edit, options, clearance)?;
        node.daemon().wake(Wake::Changed);
        Ok(posted)
    }

    /// The action as of now. The time that a poll has waited does not count against it.
    pub(super) fn updated(self, one: &Queued) -> Action {
        let mut action = one.action.clone();
        if let Action::Post(post) = &mut action
            && let Some(field) = post.draft.more.get_mut(polls::FIELD)
            && let Ok(mut poll) = serde_json::from_str::<Poll>(field)
        {
            poll.ends += self.0.safe_time().saturating_sub(one.date);
            *field = canonical(&poll);
        }
        action
    }

    /// The result of an action that has just left the queue.
    pub(super) fn posted(self, one: &Queued) -> Result<Option<Posted>> {
        let is_post = matches!(one.action, Action::Post(_));
        let id = one.action.edited().or(is_post.then_some(one.id));
        id.map(|id| self.0.communities().posted(id, true))
            .transpose()
    }
}
