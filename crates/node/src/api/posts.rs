//! Publishing: posts, edits, deletions, reactions and the profile. Also bookmarks, which are local.

use ourspace_protocol::{
    account::Account,
    feed::model::{ItemId, Target},
};
use ourspace_store::Stage;

use super::{daemon::Wake, node::Node};
use crate::{
    compose::{self, Draft, Edit, NamedMentions, Posted, ProfileEdit, Relation},
    home::HomeError,
    publish::{PublishError, Published},
    read::ReadError,
};

/// A reaction that a user toggles.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reaction {
    /// A like.
    Like,
    /// A repost.
    Repost,
}

/// A reaction could not be undone.
#[derive(Debug, thiserror::Error)]
pub enum ReactionError {
    /// See [`ReadError`].
    #[error(transparent)]
    Read(#[from] ReadError),
    /// See [`PublishError`].
    #[error(transparent)]
    Publish(#[from] PublishError),
}

impl Node {
    /// Publishes a public post, with the media that an [`Attacher`](crate::attach::Attacher) staged. An
    /// `@name` in its text mentions the name's account; one that leads nowhere stays plain text.
    ///
    /// # Errors
    /// [`PublishError`]; nothing is changed then.
    pub fn post(&self, mut draft: Draft, media: Option<Stage<'_>>) -> Result<Posted, PublishError> {
        for account in self.mentioned_by_name(&draft.text) {
            if !draft.labels.mentions.contains(&account) {
                draft.labels.mentions.push(account);
            }
        }
        self.published(compose::post(self.home(), self.now(), draft, media))
    }

    /// Publishes a new version of a post.
    ///
    /// # Errors
    /// [`PublishError`]; nothing is changed then.
    pub fn edit(&self, id: ItemId, edit: Edit) -> Result<Posted, PublishError> {
        if self
            .home()
            .store()
            .read()?
            .private()?
            .is_private((self.account(), id))?
        {
            return self.published(Ok(crate::friends::posts::edit(
                self.home(),
                self.now(),
                id,
                edit,
            )?));
        }
        let mut named = NamedMentions::default();
        if let Some(text) = &edit.text {
            let old = self.home().store().read()?.item(self.account(), id)?;
            named.old = self.mentioned_by_name(&old.map(|old| old.text).unwrap_or_default());
            named.new = self.mentioned_by_name(text);
        }
        self.published(compose::edit_mentioning(
            self.home(),
            self.now(),
            (id, edit),
            &named,
        ))
    }

    /// Deletes posts or reactions.
    ///
    /// # Errors
    /// [`PublishError`]; nothing is changed then.
    pub fn delete(&self, ids: &[ItemId]) -> Result<Published, PublishError> {
        let published = self.published(compose::delete(self.home(), self.now(), ids))?;
        self.decrypt()?;
        Ok(published)
    }

    /// Changes the profile.
    ///
    /// # Errors
    /// [`PublishError`]; nothing is changed then.
    pub fn edit_profile(
        &self,
        edit: ProfileEdit,
        media: Option<Stage<'_>>,
    ) -> Result<Published, PublishError> {
        self.published(compose::edit_profile(self.home(), self.now(), edit, media))
    }

    /// Likes or reposts a post. Doing it twice publishes once.
    ///
    /// # Errors
    /// [`PublishError`]; nothing is changed then.
    pub fn react(&self, reaction: Reaction, target: Target) -> Result<(), PublishError> {
        let relation = match reaction {
            Reaction::Like => Relation::Like(target, None),
            Reaction::Repost => Relation::Repost(target),
        };
        self.composer(None, relation, self.now())?
            .publish(Draft::default())?;
        Ok(())
    }

    /// Deletes the user's like or repost of a post, if there is one.
    ///
    /// # Errors
    /// [`ReactionError`].
    pub fn undo_reaction(
        &self,
        reaction: Reaction,
        post: (Account, ItemId),
    ) -> Result<(), ReactionError> {
        let reactions = self.snapshot()?.reactions(post)?;
        let own = match reaction {
            Reaction::Like => reactions.own_like,
            Reaction::Repost => reactions.own_repost,
        };
        if let Some(own) = own {
            self.delete(&[own])?;
        }
        Ok(())
    }

    /// Adds or removes a bookmark.
    ///
    /// # Errors
    /// [`HomeError`].
    pub fn bookmark(&self, (account, id): (Account, ItemId), on: bool) -> Result<(), HomeError> {
        let since = on.then(|| self.now());
        let store = self.home().store();
        Ok(store.write(|writer| writer.bookmark(account, id, since))?)
    }

    fn published<T>(&self, result: Result<T, PublishError>) -> Result<T, PublishError> {
        result.inspect(|_| self.daemon().wake(Wake::Changed))
    }
}
