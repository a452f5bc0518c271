//! A post with the author's own replies below it.

use ourspace_e2ee::post::MAX_PLAINTEXT;
use ourspace_protocol::feed::model::{ItemId, Labels, Target, canonical};

use super::{Composer, foreign_target};
use crate::{
    people::friends::FriendError,
    publishing::{
        compose::{self, Draft, Key, Posted, Relation},
        publish::PublishError,
    },
};

/// The most posts of a thread.
const MAX_POSTS: usize = 25;
/// An upper bound of what references and a signature add to an encrypted reply.
const OVERHEAD: usize = 2_048;

impl<'n> Composer<'n> {
    /// Adds the texts of further posts, each a reply to the one before. Blank ones are left out.
    pub fn continue_with(&mut self, mut texts: Vec<String>) -> Result<(), FriendError> {
        texts.retain(|text| !text.trim().is_empty());
        if texts.len() >= MAX_POSTS {
            return Err(PublishError::refused("a thread can have at most 25 posts").into());
        }
        for text in &texts {
            if matches!(self.relation, Relation::Like(..) | Relation::Repost(_))
                || foreign_target(&self.relation).is_some()
            {
                return Err(
                    PublishError::refused("only a post on OurSpace can start a thread").into(),
                );
            }
            self.check(Draft {
                text: self.syntax.prepare(text),
                ..Draft::default()
            })?;
        }
        self.thread = texts;
        Ok(())
    }

    /// Checks in advance that a draft in Markdown is valid, and not too long to be encrypted.
    pub(super) fn check(&self, draft: Draft) -> Result<(), FriendError> {
        let size = canonical(&compose::new_item(self.node.now(), draft, None)?).len() + OVERHEAD;
        match self.is_private() && size > MAX_PLAINTEXT {
            true => Err(FriendError::TooLong(size)),
            false => Ok(()),
        }
    }

    /// Publishes a draft, with the composer's relation, and then the rest of its thread. Names in an
    /// encrypted post are not looked up, because a DNS query would reveal them.
    ///
    /// # Errors
    /// [`FriendError`]. Nothing is published then, unless it says how much of the thread is.
    pub fn publish(mut self, draft: Draft) -> Result<Posted, FriendError> {
        let rest = self.rest_of_thread(&draft.labels);
        let first = self.publish_one(draft)?;
        rest(first.id).map(|()| first)
    }

    /// The job that publishes the replies below a thread's first post, except those that are published already.
    pub fn rest_of_thread(
        &mut self,
        labels: &Labels,
    ) -> impl FnOnce(ItemId) -> Result<(), FriendError> + use<'n> {
        let node = self.node;
        let thread = std::mem::take(&mut self.thread);
        let also = self.also.clone();
        let no_card = self.copying.no_card;
        let labels = Labels {
            language: labels.language.clone(),
            warning: labels.warning.clone(),
            ..Labels::default()
        };
        let reply = move |parent: ItemId, text| {
            node.friends().decrypt()?;
            let mut composer = node.composer(
                None,
                Relation::Reply(Target::Item(node.account(), parent)),
                node.now(),
            )?;
            composer.also(&also).map_err(PublishError::from)?;
            composer.copying.no_card = no_card;
            composer.skip_catching_up();
            let key = Some(Key::new(canonical(&("thread", parent)).as_bytes(), &[]));
            composer.publish_one(Draft {
                text,
                labels: labels.clone(),
                key,
                ..Draft::default()
            })
        };
        move |mut parent| {
            for (text, done) in thread.into_iter().zip(1..) {
                parent = reply(parent, text)
                    .map_err(|error| {
                        PublishError::refused(format!(
                            "the thread was published only up to post {done}: {error}"
                        ))
                    })?
                    .id;
            }
            Ok(())
        }
    }
}
