//! A post with the author's own replies below it.

use ourspace_e2ee::post::MAX_PLAINTEXT;
use ourspace_protocol::feed::model::{ItemId, Labels, Target, canonical};

use super::{Composer, Node, Sent, foreign_target};
use crate::{
    people::friends::{FriendError, posts::Readers},
    publishing::{
        compose::{self, Draft, Key, Posted, Relation},
        publish::PublishError,
    },
};

/// The most posts of a thread.
const MAX_POSTS: usize = 25;
/// An upper bound of what references and a signature add to an encrypted reply.
const OVERHEAD: usize = 2_048;

impl Composer<'_> {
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
    pub fn publish(mut self, draft: Draft) -> Result<Sent<Posted>, FriendError> {
        if self.thread.is_empty() {
            let node = self.node;
            return self.publish_one(node, draft);
        }
        let node = self.asked()?;
        let labels = draft.labels.clone();
        let mut rest = self.reply(Relation::Post)?;
        rest.thread = std::mem::take(&mut self.thread);
        let first = self.publish_one(&node, draft)?;
        let id = first.id().ok_or(FriendError::Unavailable)?;
        rest.publish_replies(&node, &labels, id).map(|()| first)
    }

    /// Publishes the replies below a thread's first post, except those that are published already.
    pub fn complete_thread(self, labels: &Labels, first: ItemId) -> Result<(), FriendError> {
        let node = self.asked()?;
        self.publish_replies(&node, labels, first)
    }

    /// A handle with one answer of the sources for the whole thread.
    fn asked(&self) -> Result<Node, FriendError> {
        match self.scope().filter(|_| self.is_private()) {
            Some(scope) => Ok(self.node.gate().asked(scope)?),
            None => Ok(self.node.clone()),
        }
    }

    /// A composer with the same readers. Those cannot come from the parent, which may still wait at the gate.
    fn reply(&self, relation: Relation) -> Result<Self, FriendError> {
        let mut reply = self
            .node
            .composer(Some("public"), Relation::Post, self.node.now())?;
        reply.relation = relation;
        (reply.readers, reply.community) = (self.readers, self.community);
        (reply.is_encrypted, reply.is_for_default) = (self.is_encrypted, self.is_for_default);
        reply.also.clone_from(&self.also);
        reply.copying.clone_from(&self.copying);
        Ok(reply)
    }

    fn publish_replies(
        mut self,
        node: &Node,
        labels: &Labels,
        first: ItemId,
    ) -> Result<(), FriendError> {
        let own = node.account();
        if let Some(readers @ Readers::Audience(_)) = &mut self.readers {
            *readers = Readers::Thread((own, first));
        }
        let labels = Labels {
            language: labels.language.clone(),
            warning: labels.warning.clone(),
            ..Labels::default()
        };
        let mut parent = first;
        for (text, done) in self.thread.iter().zip(1..) {
            let draft = Draft {
                text: text.clone(),
                labels: labels.clone(),
                key: Some(Key::new(canonical(&("thread", parent)).as_bytes(), &[])),
                ..Draft::default()
            };
            let publish = || {
                node.friends().decrypt()?;
                let reply = self.reply(Relation::Reply(Target::Item(own, parent)))?;
                let id = reply.publish_one(node, draft)?.id();
                id.ok_or(FriendError::Unavailable)
            };
            parent = publish().map_err(|error| {
                PublishError::refused(format!(
                    "the thread was published only up to post {done}: {error}"
                ))
            })?;
        }
        Ok(())
    }
}
