//! Fixture: rounds of the message service, groups, and copies of data directories.

use std::{path::Path, process::Command, sync::Arc};

use ourspace_node::{
    Home,
    api::{ConversationChange, Daemon, Node},
    identity::restore_guard,
    messages::{ChatChange, ChatView, MessageId, MessageView, Messenger, parse_id},
};
use ourspace_protocol::{time::Millis, tox::Peer};
use ourspace_store::Store;
use tempfile::TempDir;

use crate::{
    peer::root,
    user::{Clock, User, sync},
};

pub(crate) const HOUR: Millis = 3_600_000;

/// A clock that is off by some milliseconds, and a message service.
struct Skewed(i64, Option<Messenger>);

impl Daemon for Skewed {
    fn now(&self) -> Millis {
        Clock.now().saturating_add_signed(self.0)
    }

    fn messenger(&self) -> Option<&Messenger> {
        self.1.as_ref()
    }
}

impl User {
    /// Runs one round of the message service.
    pub(crate) fn tick(&self) {
        self.friends().sync().unwrap();
        let (messenger, inputs) = Messenger::new();
        messenger.stop();
        let node = Node::new(
            Arc::clone(self.home()),
            Arc::new(Skewed(0, Some(messenger))),
        )
        .unwrap();
        node.messages().run(inputs, None).unwrap();
    }

    pub(crate) fn with_clock(&self, offset: i64) -> Node {
        Node::new(Arc::clone(self.home()), Arc::new(Skewed(offset, None))).unwrap()
    }

    pub(crate) fn say(&self, to: Peer, text: &str) -> MessageId {
        parse_id(
            &self
                .node
                .messages()
                .send_text(to.into(), text, None, None)
                .unwrap()
                .id,
        )
        .unwrap()
    }

    pub(crate) fn messages(&self, with: Peer) -> Vec<MessageView> {
        self.snapshot()
            .unwrap()
            .messages(with, None, 2_000, &Default::default())
            .unwrap()
    }

    /// The texts of a conversation, oldest first.
    pub(crate) fn reads(&self, with: Peer) -> Vec<String> {
        self.messages(with)
            .into_iter()
            .map(|one| one.text)
            .collect()
    }

    pub(crate) fn last_entry(&self) -> i64 {
        self.home()
            .store()
            .read()
            .unwrap()
            .private()
            .unwrap()
            .last_entry()
            .unwrap()
    }

    pub(crate) fn group(&self, id: Peer) -> ChatView {
        self.snapshot().unwrap().chat(id).unwrap()
    }

    pub(crate) fn change(&self, id: Peer, change: ChatChange) {
        self.chats().change(id, vec![change]).unwrap();
    }

    pub(crate) fn set_timer(&self, id: Peer, millis: Millis) {
        let change = ConversationChange {
            timer: Some(millis / 1_000),
            ..ConversationChange::default()
        };
        self.node
            .messages()
            .change_conversation(id, &change)
            .unwrap();
    }

    /// Does what the daemon does after a restore, once a mirror is online.
    pub(crate) fn catch_up(&self, mirror: &Self) {
        self.fetch(mirror, self.account());
        (0..2).for_each(|_| self.tick());
        restore_guard::is_up_to_date(self.home()).unwrap();
        restore_guard::note_synced(self.home()).unwrap();
        // It announces nothing before it has withdrawn the held messages.
        self.tick();
    }

    /// Copies the data directory while it is open.
    pub(crate) fn copy(&self) -> TempDir {
        copy(self.folder.path())
    }

    pub(crate) fn stores(&self, text: &str) -> bool {
        assert!(self.home().store().empty_log().unwrap());
        let status = Command::new("grep")
            .args(["-rqF", text])
            .arg(self.home().path())
            .status()
            .unwrap();
        assert!(matches!(status.code(), Some(0 | 1)), "grep: {status}");
        status.success()
    }
}

fn copy(folder: &Path) -> TempDir {
    let copy = tempfile::tempdir().unwrap();
    let status = Command::new("cp")
        .arg("-a")
        .args([&folder.join("home"), copy.path()])
        .status();
    assert!(status.unwrap().success());
    copy
}

/// Opens a copy. The file system does not show that a disk image is one.
pub(crate) fn bring_back(saved: &TempDir, is_image: bool, daemon: Arc<dyn Daemon>) -> User {
    let folder = copy(saved.path());
    let path = folder.path().join("home");
    if is_image {
        Store::open(&path)
            .unwrap()
            .write(|writer| writer.remove_setting("node.fingerprint"))
            .unwrap();
    }
    User {
        node: Node::new(Arc::new(Home::open(&path).unwrap()), daemon)
            .unwrap()
            .anyway(true),
        folder,
    }
}

/// Lets devices exchange feeds and messages until none of them has anything more to publish.
pub(crate) fn settle(all: &[&User]) {
    let state = || {
        Vec::from_iter(
            all.iter()
                .map(|one| (root(one.home(), one.account()), one.last_entry())),
        )
    };
    let mut quiet = 0;
    let settles = (0..30).any(|_| {
        let before = state();
        // Responses and receipts wait for some seconds.
        Clock::advance(11_000);
        sync(all);
        all.iter().for_each(|one| one.tick());
        quiet = if before == state() { quiet + 1 } else { 0 };
        quiet == 2
    });
    assert!(settles, "the devices keep publishing");
}

/// Invites someone, who joins while these members are online.
pub(crate) fn invite(id: Peer, admin: &User, new: &User, others: &[&User]) {
    let all = [&[admin, new], others].concat();
    admin.change(id, ChatChange::Add(vec![new.account()]));
    settle(&all);
    new.change(id, ChatChange::Join);
    settle(&all);
}

/// A group that the first user owns. The others are added in their order.
pub(crate) fn create(all: &[&User]) -> Peer {
    let id = all[0].chats().create("Family", &[]).unwrap().id;
    all[1..]
        .iter()
        .for_each(|one| all[0].change(id, ChatChange::Add(vec![one.account()])));
    settle(all);
    all[1..]
        .iter()
        .for_each(|one| one.change(id, ChatChange::Join));
    settle(all);
    id
}
