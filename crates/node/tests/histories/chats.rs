//! The steps of a history that concern messages and copies of the data directory.

use ourspace_node::{
    account::{
        devices::{self, Consent},
        warnings,
    },
    api::Daemon as _,
    messages::MessageId,
};
use ourspace_protocol::tox::Peer;

use super::World;
use crate::{chat, user::Clock};

impl World {
    /// Puts a message into the feed, to be canceled once the data directory is saved.
    pub(super) fn queue_message(&self) -> MessageId {
        let id = self.owner.say(self.contact(), "canceled");
        self.owner.tick();
        id
    }

    pub(super) fn cancel(&self, id: MessageId) {
        self.owner
            .node
            .messages()
            .delete(self.contact(), Some(id))
            .unwrap();
        self.owner.tick();
    }

    fn contact(&self) -> Peer {
        Peer::Account(self.friends[0].0.account())
    }

    pub(super) fn copy(&mut self) {
        self.settle();
        let canceled = self.queue_message();
        self.copies.push(self.owner.copy());
        self.cancel(canceled);
    }

    /// Replaces the data directory with a copy, and uses it before it has caught up.
    pub(super) fn bring_back(&mut self, is_image: bool) {
        self.settle();
        let Some(saved) = self.random.pick(&self.copies) else {
            return;
        };
        self.owner = chat::bring_back(saved, is_image, self.around.clone());
        // A disk image cannot know of a removal yet.
        self.post(is_image);
        self.owner.catch_up(&self.mirror);
        let home = self.owner.home();
        if warnings(home, Clock.now())
            .unwrap()
            .concat()
            .contains("device renew")
        {
            let draft =
                devices::draft(home, super::device(&self.owner), true, Clock.now()).unwrap();
            devices::grant(home, draft, Consent::Key(&self.keys[0])).unwrap();
        }

        self.settle();
        self.confirm();
    }

    /// No canceled message has arrived.
    pub(super) fn check_chats(&self) {
        for (friend, _) in &self.friends {
            assert_eq!(friend.reads(Peer::Account(self.owner.account())), [""; 0]);
        }
    }
}
