//! Publishing: posts, edits, deletions, reactions and the profile. Also bookmarks, which are local.

use std::collections::BTreeMap;

use ourspace_protocol::{
    account::Account,
    feed::model::{ItemId, Target},
};
use ourspace_store::Stage;

use super::Sent;
use crate::{
    blog::website::FEED,
    foreign::{Network, outbox},
    handle::{Node, daemon::Wake},
    home::HomeError,
    publishing::{
        compose::{self, Draft, Edit, EditOptions, Posted, ProfileEdit, Relation, Syntax},
        publish::{PublishError, Published},
        site::KeptExport,
    },
    reading::read::ReadError,
    waiting::Action,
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
    #[error(transparent)]
    Read(#[from] ReadError),
    #[error(transparent)]
    Publish(#[from] PublishError),
}

impl Node {
    /// Publishes a public post, with the media that an [`Attacher`](crate::publishing::attach::Attacher) staged. An
    /// `@name` in its text mentions the name's account; one that leads nowhere stays plain text.
    ///
    /// # Errors
    /// [`PublishError`]; nothing is changed then.
    pub fn post(&self, mut draft: Draft, media: Option<Stage<'_>>) -> Result<Posted, PublishError> {
        draft.text = Syntax::Typed.prepare(&draft.text);
        self.cross_post(draft, media, &[], &outbox::CopyOptions::default())
    }

    /// Publishes a draft whose text is Markdown already, and queues it for other networks in the same transaction.
    pub(super) fn cross_post(
        &self,
        mut draft: Draft,
        media: Option<Stage<'_>>,
        networks: &[Network],
        options: &outbox::CopyOptions,
    ) -> Result<Posted, PublishError> {
        self.add_mentions(&draft.text, &mut draft.labels.mentions);
        let now = self.now();
        self.published(compose::post_then(
            self.home(),
            now,
            draft,
            None,
            media,
            |writer, item| {
                let queue = |network: &Network| {
                    outbox::queue(
                        writer.private(),
                        *network,
                        self.account(),
                        item,
                        options,
                        now,
                    )
                };
                Ok(networks.iter().try_for_each(queue)?)
            },
        ))
    }

    /// The URL of the user's feed on the web, to which a long cross-post links.
    pub(super) fn feed_url(&self) -> Result<Option<String>, PublishError> {
        let reader = self.home().store().read()?;
        let website = super::website::own_url(self.home(), &reader)
            .map_err(|error| PublishError::refused(error.to_string()))?;
        Ok(KeptExport::get(&reader)?
            .and_then(|export| export.base_url)
            .or_else(|| Some(website? + FEED)))
    }

    /// Adds the accounts that a text mentions by name.
    pub(super) fn add_mentions(&self, text: &str, mentions: &mut Vec<Account>) {
        for account in self.names().mentioned_by_name(text) {
            if !mentions.contains(&account) {
                mentions.push(account);
            }
        }
    }

    /// Publishes a new version of a post.
    ///
    /// # Errors
    /// [`PublishError`]; nothing is changed then.
    pub fn edit(&self, id: ItemId, edit: Edit) -> Result<Sent<Posted>, PublishError> {
        match self.gate().scope_of((self.account(), id))? {
            Some(scope) => {
                Ok(self
                    .gate()
                    .submit_item(scope, Action::Edit(id, Box::new(edit)), None)?)
            }
            None => self
                .edit_public(id, edit, EditOptions::default())
                .map(Sent::Done),
        }
    }

    pub(super) fn edit_public(
        &self,
        id: ItemId,
        edit: Edit,
        mut options: EditOptions,
    ) -> Result<Posted, PublishError> {
        if let Some(network) =
            outbox::author(self.home().store().read()?.private()?, id)?.and_then(Network::of)
        {
            return Err(PublishError::refused(format!(
                "this post is only on {network}, and cannot be edited here; delete it and write it again"
            )));
        }
        if let Some(text) = &edit.text {
            let old = self.home().store().read()?.item(self.account(), id)?;
            options.old_mentions = self
                .names()
                .mentioned_by_name(&old.map(|old| old.text).unwrap_or_default());
            options.new_mentions = self.names().mentioned_by_name(text);
        }
        self.published(compose::edit(self.home(), self.now(), id, edit, &options))
    }

    /// Deletes posts or reactions.
    ///
    /// # Errors
    /// [`PublishError`]; nothing is changed then.
    pub fn delete(&self, ids: &[ItemId]) -> Result<Published, PublishError> {
        let mut own = Vec::new();
        let mut foreign = Vec::new();
        let mut in_communities = BTreeMap::new();
        for &id in ids {
            if let Some(community) = self.communities().of_own_item(id)? {
                in_communities.insert(id, community);
                continue;
            }
            match outbox::author(self.home().store().read()?.private()?, id)? {
                Some(account) => foreign.push((account, id)),
                None => own.push(id),
            }
        }
        let published = match own.is_empty() && !ids.is_empty() {
            true => self.unchanged_feed()?,
            false => self.published(compose::delete(self.home(), self.now(), &own))?,
        };
        self.delete_foreign(&foreign)?;
        for (id, community) in in_communities {
            self.communities().delete_item(community, id)?;
            own.push(id);
        }
        crate::people::events::guests::forget(self.home(), &own)?;
        self.friends().decrypt()?;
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
    pub fn react(&self, reaction: Reaction, target: Target) -> Result<Sent<Posted>, PublishError> {
        let relation = match reaction {
            Reaction::Like => Relation::Like(target, None),
            Reaction::Repost => Relation::Repost(target),
        };
        let composer = self.composer(None, relation, self.now())?;
        Ok(composer.publish(Draft::default())?)
    }

    /// Deletes the user's like or repost of a post, if there is one.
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
    pub fn bookmark(&self, (account, id): (Account, ItemId), on: bool) -> Result<(), HomeError> {
        let since = on.then(|| self.now());
        let store = self.home().store();
        Ok(store.write(|writer| writer.bookmark(account, id, since))?)
    }

    fn published<T>(&self, result: Result<T, PublishError>) -> Result<T, PublishError> {
        result.inspect(|_| self.daemon().wake(Wake::Changed))
    }
}
