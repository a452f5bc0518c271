//! Fixture: rounds of the message service, and copies of data directories.

use std::{path::Path, process::Command, sync::Arc};

use ourspace_node::{
    Home,
    api::{Daemon, Node},
    identity::restore_guard,
    messages::{MessageId, MessageView, Messenger, parse_id},
};
use ourspace_protocol::{time::Millis, tox::Peer};
use ourspace_store::Store;
use tempfile::TempDir;

use crate::{
    peer::root,
    user::{Clock, User, sync},
};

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
    let state = || Vec::from_iter(all.iter().map(|one| root(one.home(), one.account())));
    let mut quiet = 0;
    let settles = (0..30).any(|_| {
        let before = state();
        Clock::advance(11_000);
        sync(all);
        all.iter().for_each(|one| one.tick());
        quiet = if before == state() { quiet + 1 } else { 0 };
        quiet == 2
    });
    assert!(settles, "the devices keep publishing");
}
