//! The steps of a history that concern messages, the owner's group, and copies of the data directory.

use std::collections::BTreeSet;

use ourspace_node::{
    account::{
        devices::{self, Consent},
        warnings,
    },
    api::Daemon as _,
    messages::{ChatChange, MessageId},
};
use ourspace_protocol::tox::Peer;

use super::World;
use crate::{
    chat::{self, HOUR, settle},
    user::{Clock, User},
};

pub(super) struct Chats {
    id: Peer,
    /// For each friend, whether they are in the group, and the messages that were written for them.
    members: [(bool, BTreeSet<String>); 3],
    count: usize,
    has_timer: bool,
}

impl Chats {
    pub(super) fn new(owner: &User, [(bea, _), (cy, _), (dan, _)]: &[(User, bool); 3]) -> Self {
        Self {
            id: chat::create(&[owner, bea, cy, dan]),
            members: [(); 3].map(|()| (true, BTreeSet::new())),
            count: 0,
            has_timer: false,
        }
    }

    /// After the owner's move, a member takes over and invites the successor, who then owns the group.
    pub(super) fn pass_to(&self, successor: &User, friends: &[User]) {
        let members = friends.iter().zip(&self.members).filter(|(_, one)| one.0);
        let mut members = Vec::from_iter(members.map(|(one, _)| one));
        settle(&members);
        let group = members[0].group(self.id);
        assert_eq!(group.moved[0].successor, Some(successor.account()));
        let heir = members
            .iter()
            .position(|one| Some(one.account()) == group.owner);
        let heir = members.remove(heir.unwrap());
        chat::invite(self.id, heir, successor, &members);
        for one in members.into_iter().chain([heir, successor]) {
            assert_eq!(one.group(self.id).owner, Some(successor.account()));
        }
    }
}

impl World {
    pub(super) fn chat(&mut self) {
        self.chats.count += 1;
        let text = format!("message {}", self.chats.count);
        self.owner.say(self.chats.id, &text);
        for (_, texts) in self.chats.members.iter_mut().filter(|one| one.0) {
            texts.insert(text.clone());
        }
    }

    /// The first friend always stays.
    pub(super) fn toggle_member(&mut self) {
        self.settle();
        let at = 1 + self.random.below(2);
        let friend = &self.friends[at].0;
        match self.chats.members[at].0 {
            true => self
                .owner
                .change(self.chats.id, ChatChange::Remove(friend.account())),
            false => chat::invite(self.chats.id, &self.owner, friend, &[]),
        }
        self.chats.members[at].0 ^= true;
    }

    /// With a timer, a message disappears from the owner's device before any member has fetched it.
    pub(super) fn toggle_timer(&mut self) {
        self.settle();
        self.chats.has_timer ^= true;
        self.owner
            .set_timer(self.chats.id, u64::from(self.chats.has_timer) * HOUR);
        self.chat();
        for _ in 0..3 {
            self.owner.tick();
            Clock::advance(HOUR);
        }
    }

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
        self.chat();
        self.settle();
        self.confirm();
    }

    pub(super) fn check_chats(&self) {
        for ((friend, _), (_, texts)) in self.friends.iter().zip(&self.chats.members) {
            assert_eq!(&BTreeSet::from_iter(friend.reads(self.chats.id)), texts);
            assert_eq!(friend.reads(Peer::Account(self.owner.account())), [""; 0]);
        }
    }
}

#[test]
fn a_disappearing_message_that_waited_in_a_copy_is_sent_when_the_user_resumes() {
    let mut world = World::new(0);
    world.toggle_timer();
    world.copy();
    world.bring_back(false);
    world.check();
}
