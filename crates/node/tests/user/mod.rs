//! A device with the node's API and a test clock, and the exchange of data between such devices.

use std::{
    io::{Cursor, Read as _},
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
};

use futures::executor::block_on;
use ourspace_node::{
    api::{Daemon, Node},
    home::Home,
    people::friends::{Decryptor, FriendError, FriendState},
    publishing::compose::{Draft, Edit, ProfileEdit, Relation},
    sync::mirror::{Quotas, merge, wanted},
};
use ourspace_protocol::{
    account::Account,
    feed::model::{ItemId, Target},
    time::Millis,
};
use ourspace_store::{KeptNotice, StoreError};
use ourspace_testkit::signing::NOW;

use crate::{
    filled,
    peer::{Line, pull, pull_media, root, served, tell},
    setup::Setup,
};

pub(crate) type PostId = (Account, ItemId);

/// Shared by all devices, so that events are ordered as the test makes them.
static TIME: AtomicU64 = AtomicU64::new(NOW);

pub(crate) struct Clock;

impl Daemon for Clock {
    fn now(&self) -> Millis {
        TIME.fetch_add(10, Ordering::Relaxed)
    }
}

impl Clock {
    pub(crate) fn advance(millis: Millis) {
        TIME.fetch_add(millis, Ordering::Relaxed);
    }
}

pub(crate) struct User {
    pub(crate) node: Node,
    pub(crate) folder: tempfile::TempDir,
}

impl std::ops::Deref for User {
    type Target = Node;

    fn deref(&self) -> &Node {
        &self.node
    }
}

impl User {
    /// The first device of an account.
    pub(crate) fn named(name: &str) -> Self {
        let user = Self::of(Setup::of(name));
        let profile = ProfileEdit {
            display_name: Some(name.to_owned()),
            ..ProfileEdit::default()
        };
        user.edit_profile(profile, None).unwrap();
        user
    }

    pub(crate) fn of(Setup { folder, home }: Setup) -> Self {
        // These nodes have no network, and the tests carry the feeds between them.
        let node = Node::new(Arc::new(home), Arc::new(Clock))
            .unwrap()
            .anyway(true);
        Self { node, folder }
    }

    pub(crate) fn try_write(
        &self,
        audience: Option<&str>,
        relation: Relation,
        text: &str,
        files: &[&[u8]],
    ) -> Result<PostId, FriendError> {
        let mut composer = self.composer(audience, relation, self.now())?;
        let mut draft = Draft {
            text: text.to_owned(),
            ..Draft::default()
        };
        for file in files {
            let attachment = composer.attacher().add(Cursor::new(file), "", false);
            draft.attachments.push(attachment?);
        }
        Ok((self.account(), composer.publish(draft)?.done().unwrap().id))
    }

    pub(crate) fn write(&self, audience: &str, text: &str, files: &[&[u8]]) -> PostId {
        self.try_write(Some(audience), Relation::Post, text, files)
            .unwrap()
    }

    pub(crate) fn reply(&self, to: PostId, text: &str, files: &[&[u8]]) -> PostId {
        self.try_write(None, Relation::Reply(target(to)), text, files)
            .unwrap()
    }

    pub(crate) fn rewrite(&self, (_, id): PostId, text: &str) {
        let edit = Edit {
            text: Some(text.to_owned()),
            ..Edit::default()
        };
        self.edit(id, edit).unwrap();
    }

    /// The texts of the home timeline, oldest first.
    pub(crate) fn texts(&self) -> Vec<String> {
        let page = self.snapshot().unwrap().home_timeline(None, 1_000).unwrap();
        let hits = page.hits.into_iter().rev();
        hits.map(|hit| hit.item.text).collect()
    }

    pub(crate) fn replies(&self, (account, id): PostId) -> Vec<String> {
        let snapshot = self.snapshot().unwrap();
        let outline = snapshot.thread_outline(account, id).unwrap();
        let text = |(account, id)| Some(snapshot.reply(account, id).unwrap()?.text);
        let replies = outline.replies.into_iter();
        replies.filter_map(|branch| text(branch.key)).collect()
    }

    /// The plaintext of a post's first attachment, if its ciphertext is stored.
    pub(crate) fn attachment(&self, (account, id): PostId) -> Option<Vec<u8>> {
        let snapshot = self.snapshot().unwrap();
        let item = snapshot.item(account, id).unwrap()?;
        let path = &item.files().next()?.path;
        let file = snapshot.encrypted_file(account, path).unwrap()?;
        let mut bytes = Vec::new();
        let mut plaintext = Decryptor::new(file.stored?, file.cipher, 0);
        plaintext.read_to_end(&mut bytes).unwrap();
        Some(bytes)
    }

    pub(crate) fn state(&self, other: &Self) -> Option<FriendState> {
        let snapshot = self.snapshot().unwrap();
        snapshot.friend_state(other.account()).unwrap()
    }

    /// The reasons of the notifications, oldest first.
    pub(crate) fn reasons(&self) -> Vec<&'static str> {
        let all = self.snapshot().unwrap().notifications(None, 1_000).unwrap();
        all.iter().rev().map(|one| one.view.reason).collect()
    }

    pub(crate) fn add(&self, other: &Self, history: bool) {
        self.friends().add(&[other.account()], history).unwrap();
    }

    pub(crate) fn remove(&self, other: &Self) {
        self.friends().remove(&[other.account()]).unwrap();
    }

    /// Takes an account's feed and files from another device, if it follows or owns the account.
    pub(crate) fn fetch(&self, from: &Self, account: Account) {
        let home = &**self.home();
        let source = crate::peer::Admitted(served(from.home()), account);
        let is_own = account == self.account();
        if !is_own && self.snapshot().unwrap().follow(account).unwrap().is_none() {
            return;
        }
        tell(from.home(), home, account);
        if is_own {
            for head in wanted(home, account).unwrap() {
                let mut line = Line::new(&source);
                block_on(merge(home, &head, self.now(), &mut line, &mut |_| {})).unwrap();
            }
        } else {
            pull(&source, home, account).unwrap();
        }
        pull_media(&source, home, account, Quotas::default());
    }
}

pub(crate) fn target((account, id): PostId) -> Target {
    Target::Item(account, id)
}

/// An MP3 file that attaching leaves as it is.
pub(crate) fn audio(frames: usize, salt: u8) -> Vec<u8> {
    let frame = [&[0xff, 0xfb, 0x90, 0x00][..], &filled::sound(413, salt)].concat();
    frame.repeat(frames)
}

/// The friend requests that a device holds for an account.
pub(crate) fn requests(home: &Home, account: Account) -> Vec<KeptNotice> {
    let reader = home.store().read().unwrap();
    let private = reader.private().unwrap();
    private.requests(account, 0, 1_000).unwrap()
}

/// Puts notices into a device's mailbox, unless they are there.
pub(crate) fn deliver(to: &User, notices: Vec<KeptNotice>) {
    let put = |writer: &ourspace_store::Writer<'_>| {
        for notice in notices {
            if !writer.has_notice(to.account(), notice.key)? {
                let came = to.now();
                writer.put_notice(to.account(), &KeptNotice { came, ..notice }, 0)?;
            }
        }
        Ok::<_, StoreError>(())
    };
    to.home().store().write(put).unwrap();
}

/// Lets devices exchange feeds and requests until none of them publishes anything more.
pub(crate) fn sync(all: &[&User]) {
    let state = || {
        let of = |user: &&User| {
            let sent = all.iter().map(|to| requests(user.home(), to.account()));
            (root(user.home(), user.account()), sent.collect::<Vec<_>>())
        };
        all.iter().map(of).collect::<Vec<_>>()
    };
    let settles = (0..12).any(|_| {
        let before = state();
        for to in all {
            for from in all.iter().filter(|from| !std::ptr::eq(**from, *to)) {
                to.fetch(from, from.account());
                deliver(to, requests(from.home(), to.account()));
            }
            to.friends().sync().unwrap();
        }
        before == state()
    });
    assert!(settles, "the devices keep publishing");
}

/// Makes two accounts friends. `history` is the first one's choice.
pub(crate) fn befriend(one: &User, other: &User, history: bool) {
    one.add(other, history);
    sync(&[one, other]);
    other.add(one, false);
    sync(&[one, other]);
    assert_eq!(one.state(other), Some(FriendState::Friends));
}

/// Ada with her friends Bea and Cy, who do not know each other.
pub(crate) fn three_friends() -> [User; 3] {
    let [ada, bea, cy] = ["ada", "bea", "cy"].map(User::named);
    befriend(&ada, &bea, false);
    befriend(&ada, &cy, false);
    [ada, bea, cy]
}
