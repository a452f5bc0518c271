//! What the composer offers for a new post, a reply or a quote.

use ourspace_node::foreign::Network;

use super::request::{Shell, item};

impl Shell {
    /// Whether the composer writes a reply, which has the audience of its thread.
    pub(super) fn replies(&self, relation: &Option<(&'static str, String)>) -> bool {
        matches!(relation, Some(("reply", _)))
    }

    /// Whether the composer offers other networks. A reply can continue the user's own thread there.
    pub(super) fn may_cross_post(&self, relation: &Option<(&'static str, String)>) -> bool {
        let is_own = |(_, target): &(_, String)| {
            item(target).is_ok_and(|(author, _)| author == self.own.account)
        };
        !self.typed.networks.is_empty()
            && self.typed.thread.is_none()
            && self.typed.community.is_none()
            && (!self.replies(relation) || relation.as_ref().is_some_and(is_own))
    }

    /// The other network that a reply goes to.
    pub(super) fn reply_network(
        &self,
        relation: &Option<(&'static str, String)>,
    ) -> Option<Network> {
        let (_, target) = relation.as_ref().filter(|_| self.replies(relation))?;
        Network::of(item(target).ok()?.0)
    }

    /// The composer's prompt for a quote, reply or new post.
    pub(super) fn ask(&self, relation: &Option<(&'static str, String)>) -> String {
        match relation {
            Some(("quote", _)) => self.words.t("write-quote"),
            Some(_) => self.words.t("write-answer"),
            None => self.words.t("write-text"),
        }
    }
}
