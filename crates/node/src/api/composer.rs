//! New posts. The audience is fixed before any file is staged, so plaintext is never staged for an
//! encrypted post.

use ourspace_protocol::time::Millis;

use super::{Node, Wake};
use crate::{
    attach::Attacher,
    compose::{Draft, Posted, Relation},
    friends::{
        FriendError,
        posts::{self, Readers},
    },
};

/// A post that is being written, from [`Node::composer`].
#[derive(Debug)]
pub struct Composer<'n> {
    node: &'n Node,
    relation: Relation,
    /// `None` for a public post.
    readers: Option<Readers>,
    attacher: Attacher<'n>,
}

impl Node {
    /// Starts a post of this `date` for an audience: `public`, `friends` or a group's name. Without
    /// one, a reply or like has the audience of its target, and anything else is public.
    ///
    /// # Errors
    /// [`FriendError`] if there is no such audience, or the relation does not allow it.
    pub fn composer(
        &self,
        audience: Option<&str>,
        relation: Relation,
        date: Millis,
    ) -> Result<Composer<'_>, FriendError> {
        let reader = self.home().store().read()?;
        let readers = posts::readers(reader.private()?, self.account(), audience, &relation)?;
        let attacher = match readers {
            Some(_) => Attacher::encrypting(self.home(), date)?,
            None => Attacher::new(self.home(), date)?,
        };
        Ok(Composer {
            node: self,
            relation,
            readers,
            attacher,
        })
    }
}

impl<'n> Composer<'n> {
    /// Whether the post will be encrypted.
    #[must_use]
    pub fn is_private(&self) -> bool {
        self.readers.is_some()
    }

    /// The attacher for the post's files.
    pub fn attacher(&mut self) -> &mut Attacher<'n> {
        &mut self.attacher
    }

    /// Publishes a draft, with the composer's relation. Names in an encrypted post are not looked
    /// up, because a DNS query would reveal them.
    ///
    /// # Errors
    /// [`FriendError`]; nothing is published then.
    pub fn publish(self, draft: Draft) -> Result<Posted, FriendError> {
        let (node, (stage, keys)) = (self.node, self.attacher.finish_with_keys());
        let stage = (!draft.attachments.is_empty()).then_some(stage);
        let draft = Draft {
            relation: self.relation,
            ..draft
        };
        let Some(readers) = self.readers else {
            return Ok(node.post(draft, stage)?);
        };
        let posted = posts::post(node.home(), node.now(), (draft, readers), (stage, keys))?;
        node.daemon().wake(Wake::Changed);
        Ok(posted)
    }
}
