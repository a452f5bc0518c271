//! Notice services on an in-memory transport: delivery, limits, sync and rejection. The binary's
//! tests cover real sockets.

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex},
    time::{Duration, Instant},
};

use crate::setup::Setup;
use ourspace_node::{
    Home,
    publishing::{
        compose::{self, Draft, ProfileEdit, Relation},
        publish::publish,
    },
    reading::read::name,
    sync::{
        follows::{AccountOptions, follow},
        network::EventBus,
        notices::{Letter, NoticeService, ThreadSync, notifications, thread},
    },
};
use ourspace_protocol::{
    account::Account,
    feed::{
        model::{Item, ItemId, Kind, Target},
        set::Changes,
    },
    heads::Heads,
    limits,
    machine::rows,
    message::Mail,
    seams::{BoxFuture, DhtStore as _, Mailer, Member},
    verify::{Context, KnownGrants, verify},
};
use ourspace_store::{Cursor, NetworkStore};
use ourspace_testkit::signing::{NOW, TestKey, response, sign_changes};
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;

/// Number of notices in a spam flood.
const SPAM: u64 = 10_000;

/// The simulated network: its nodes, and the providers of each mailbox.
#[derive(Default)]
pub(crate) struct Wires {
    rooms: BTreeMap<String, mpsc::Sender<Letter>>,
    threads: BTreeMap<String, Arc<ThreadSync>>,
    pub(crate) members: BTreeMap<Account, Vec<String>>,
    /// The always-on mirrors of every node.
    pub(crate) mirrors: Vec<String>,
    pub(crate) faults: Vec<(String, &'static str)>,
    pub(crate) thread_bytes: usize,
    /// How far the clock has been moved.
    pub(crate) ahead: u64,
    notices: usize,
}

struct Carrier {
    name: String,
    wires: Arc<Mutex<Wires>>,
}

impl Mailer for Carrier {
    fn own(&self) -> String {
        self.name.clone()
    }

    fn members(&self, account: Account) -> BoxFuture<'_, Vec<Member>> {
        let wires = self.wires.lock().unwrap();
        let all = wires.members.get(&account).cloned().unwrap_or_default();
        let others = all.into_iter().filter(|one| *one != self.name);
        let others = others.map(|peer| Member { peer, origin: 1 });
        Box::pin(std::future::ready(others.collect()))
    }

    fn mirrors(&self) -> BoxFuture<'_, Vec<Member>> {
        let all = self.wires.lock().unwrap().mirrors.clone().into_iter();
        let mirrors = all.map(|peer| Member { peer, origin: 1 });
        Box::pin(std::future::ready(mirrors.collect()))
    }

    fn seek_members(&self, _: Account) -> BoxFuture<'_, ()> {
        Box::pin(std::future::ready(()))
    }

    fn seek_senders(&self, _: Account) -> BoxFuture<'_, ()> {
        Box::pin(std::future::ready(()))
    }

    fn leave_word(&self, _: Account, _: bool) -> BoxFuture<'_, ()> {
        Box::pin(std::future::ready(()))
    }

    fn send(&self, peer: String, mail: Mail) -> BoxFuture<'_, ()> {
        let room = {
            let mut wires = self.wires.lock().unwrap();
            wires.notices += usize::from(matches!(mail, Mail::Notice { .. }));
            wires.rooms.get(&peer).cloned()
        };
        let input = Letter::Mail {
            from: self.name.clone(),
            origin: 1,
            mail,
        };
        Box::pin(async move {
            if let Some(room) = room {
                drop(room.send(input).await);
            }
        })
    }

    fn request_thread(&self, peer: String, request: Vec<u8>) -> BoxFuture<'_, Option<Vec<u8>>> {
        let server = self.wires.lock().unwrap().threads.get(&peer).cloned();
        Box::pin(async {
            let response = server?.respond(request).await;
            self.wires.lock().unwrap().thread_bytes += response.len();
            Some(response)
        })
    }

    fn fault(&self, peer: String, what: &'static str) -> BoxFuture<'_, ()> {
        self.wires.lock().unwrap().faults.push((peer, what));
        Box::pin(std::future::ready(()))
    }
}

/// A data directory with a running notice service.
pub(crate) struct TestNode {
    pub(crate) home: Arc<Home>,
    pub(crate) inputs: mpsc::Sender<Letter>,
    pub(crate) threads: Arc<ThreadSync>,
    stop: CancellationToken,
    _folder: tempfile::TempDir,
}

impl Drop for TestNode {
    fn drop(&mut self) {
        self.stop.cancel();
    }
}

/// Starts a notice service that also stores the mailbox of `of`.
pub(crate) fn start_node(
    setup: Setup,
    name: &str,
    wires: &Arc<Mutex<Wires>>,
    of: Option<Account>,
) -> TestNode {
    let account = setup.account();
    if let Some(of) = of {
        follow(&setup.home, NOW, of, AccountOptions::default()).unwrap();
    }
    let Setup { folder, home } = setup;
    let home = Arc::new(home);
    let carrier = Arc::new(Carrier {
        name: name.to_owned(),
        wires: Arc::clone(wires),
    });
    let clock = Arc::clone(wires);
    let (notice_service, inputs) = NoticeService::new(
        Arc::clone(&home),
        Arc::new(NetworkStore::open(home.path()).unwrap()),
        carrier,
        Arc::new(move || NOW + 1_000 + clock.lock().unwrap().ahead),
        EventBus::new(),
    );
    let threads = notice_service.threads();
    let mut all = wires.lock().unwrap();
    all.threads.insert(name.to_owned(), Arc::clone(&threads));
    all.rooms.insert(name.to_owned(), inputs.clone());
    for account in [Some(account), of].into_iter().flatten() {
        all.members
            .entry(account)
            .or_default()
            .push(name.to_owned());
    }
    drop(all);
    let stop = CancellationToken::new();
    let token = stop.clone();
    tokio::spawn(notice_service.run(token));
    TestNode {
        home,
        inputs,
        threads,
        stop,
        _folder: folder,
    }
}

/// The record and delta of a reply from an unknown account.
fn reply(by: &str, to: (Account, ItemId)) -> (Vec<u8>, Vec<u8>) {
    reply_in(&TestKey::named(by), 0, by, to)
}

/// Like `reply`, with a given key and epoch.
fn reply_in(key: &TestKey, epoch: u64, by: &str, to: (Account, ItemId)) -> (Vec<u8>, Vec<u8>) {
    sign_changes(
        key,
        epoch,
        response(by, Kind::Reply, to, NOW - 70_000),
        NOW - 60_000,
    )
}

pub(crate) fn input(by: &str, to: (Account, ItemId), origin: u64) -> Letter {
    envelope(reply(by, to), to.0, origin)
}

pub(crate) fn envelope(notice: (Vec<u8>, Vec<u8>), target: Account, origin: u64) -> Letter {
    let (record, delta) = notice;
    Letter::Mail {
        from: "a stranger".to_owned(),
        origin,
        mail: Mail::Notice {
            target,
            record,
            delta,
        },
    }
}

pub(crate) fn post(home: &Home, text: &str, relation: Relation) -> ItemId {
    let draft = Draft {
        text: text.to_owned(),
        relation,
        ..Draft::default()
    };
    compose::post(home, NOW, draft, None).unwrap().id
}

pub(crate) async fn until(what: &str, mut holds: impl FnMut() -> bool) {
    let begin = Instant::now();
    while !holds() {
        assert!(begin.elapsed() < Duration::from_secs(120), "{what}");
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
}

pub(crate) fn waiting(room: &TestNode, of: Account) -> usize {
    room.home.store().read().unwrap().mailbox(of).unwrap().len()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn mirrors_converge_on_notices_and_deletions() {
    let wires = Arc::new(Mutex::new(Wires::default()));
    let author = Setup::of("author");
    let item = post(&author.home, "what do you think?", Relation::Post);
    let to = (author.account(), item);
    drop(author);
    let first = start_node(Setup::of("first"), "first", &wires, Some(to.0));
    for at in 0..40 {
        let one = input(&format!("stranger {at}"), to, at);
        first.inputs.send(one).await.unwrap();
    }
    // Each mirror adds one notice of its own, for following the author.
    until("all", || waiting(&first, to.0) == 41).await;
    let second = start_node(Setup::of("second"), "second", &wires, Some(to.0));
    let stranger = start_node(Setup::of("somebody"), "somebody", &wires, None);
    let target = Target::Item(to.0, to.1);
    let named = ProfileEdit {
        display_name: Some("Somebody New".to_owned()),
        ..ProfileEdit::default()
    };
    compose::edit_profile(&stranger.home, NOW, named, None).unwrap();
    let reply = post(&stranger.home, "I doubt it", Relation::Reply(target));
    let meet = |peer: &str| Letter::Met {
        peer: peer.to_owned(),
        accounts: vec![to.0],
    };
    first.inputs.send(meet("second")).await.unwrap();
    second.inputs.send(meet("first")).await.unwrap();
    until("the same in both", || {
        waiting(&first, to.0) == 43 && waiting(&second, to.0) == 43
    })
    .await;
    let texts = |room: &TestNode| {
        let thread = thread(&room.home, to.0, to.1).unwrap();
        let texts = thread.replies.into_iter();
        texts
            .map(|one| one.item.content.content_text)
            .collect::<Vec<_>>()
    };
    // Neither mirror follows the last reply's author; the name comes from the notice.
    let who = stranger.home.account().unwrap();
    for room in [&first, &second] {
        let reader = room.home.store().read().unwrap();
        assert_eq!(name(&reader, who).unwrap(), "Somebody New");
    }
    assert_eq!(texts(&first).len(), 41);
    assert_eq!(texts(&first), texts(&second));
    compose::delete(&stranger.home, NOW + 5, &[reply]).unwrap();
    let gone = |room: &TestNode| !texts(room).contains(&"I doubt it".to_owned());
    until("its end in both", || gone(&first) && gone(&second)).await;
    // The deleted reply does not reappear.
    let old = stranger.home.store().read().unwrap();
    assert!(old.notices(to.0, 10).unwrap().is_empty());
    assert_eq!((waiting(&first, to.0), waiting(&second, to.0)), (43, 43));
    // Notices were not resent in a loop.
    let sent = wires.lock().unwrap().notices;
    assert!(sent < 200, "{sent} notices were sent");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn notices_from_known_revoked_epochs_are_ignored() {
    let author = start_node(Setup::of("author"), "author", &Arc::default(), None);
    let home = &author.home;
    let to = (home.account().unwrap(), post(home, "well?", Relation::Post));
    let [by_notice, by_row, by_feed] = ["a", "b", "c"].map(TestKey::named);
    let revocation = |key| {
        let context = Context {
            now: NOW,
            highest_epoch: 0,
        };
        verify(
            &reply_in(key, 1, "", to).0,
            context,
            &mut KnownGrants::new(),
        )
        .unwrap()
    };
    let mut row = Heads::new();
    row.insert(revocation(&by_row));
    let memory = NetworkStore::open(home.path()).unwrap();
    memory.put(&rows::key_of(by_row.address()), &rows::encode(&row));
    for (key, epoch, by) in [
        (&by_notice, 1, "the owner"),
        (&by_notice, 0, "a thief"),
        (&by_row, 0, "another thief"),
        (&by_feed, 0, "an early thief"),
    ] {
        let input = envelope(reply_in(key, epoch, by, to), to.0, 1);
        author.inputs.send(input).await.unwrap();
    }
    let shown = || -> Vec<String> {
        let all = notifications(home, None, 10).unwrap().into_iter();
        all.map(|one| one.item.unwrap().content.content_text)
            .collect()
    };
    until("the last", || shown().concat().contains("early")).await;
    let head = revocation(&by_feed);
    home.store()
        .write(|writer| writer.put_record(&head))
        .unwrap();
    assert_eq!(shown(), ["by the owner"]);
}

#[test]
fn bulk_deletion_notifies_reply_recipient() {
    let setup = Setup::of("author");
    let home = &setup.home;
    let other = TestKey::named("other").address();
    let item = |at: u64| {
        Item::new(
            ItemId::of_import(&at.to_string()),
            NOW - at * 3_600_000,
            "old".to_owned(),
        )
    };
    let items: Vec<Item> = (1..1_000).map(item).collect();
    let mut ids: Vec<ItemId> = items.iter().map(|item| item.id).collect();
    publish(home, NOW, |_| {
        Ok(Changes {
            items,
            ..Changes::default()
        })
    })
    .unwrap();
    let answer = post(home, "no", Relation::Reply(Target::Item(other, ids[0])));
    ids.push(answer);
    compose::delete(home, NOW + 1_000, &ids).unwrap();
    let told = home
        .store()
        .read()
        .unwrap()
        .notice(other, (setup.account(), answer));
    assert!(told.unwrap().unwrap().entry.gone);
}

mod slow {
    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn spam_does_not_evict_friend_notices_and_forgers_are_reported() {
        let wires = Arc::new(Mutex::new(Wires::default()));
        let author = Setup::of("author");
        let friend = Setup::of("friend");
        follow(
            &author.home,
            NOW,
            friend.account(),
            AccountOptions::default(),
        )
        .unwrap();
        let item = post(&author.home, "what do you think?", Relation::Post);
        let to = (author.account(), item);
        let author = start_node(author, "author", &wires, None);
        let friend = start_node(friend, "friend", &wires, None);
        let target = Target::Item(to.0, to.1);
        post(&friend.home, "well done", Relation::Reply(target));
        until("the friend's reply", || waiting(&author, to.0) == 1).await;
        // Each is signed by a different key, and verified.
        for at in 0..SPAM {
            let spam = input(&format!("spammer {at}"), to, at % 2);
            author.inputs.send(spam).await.unwrap();
        }
        let honest = input("an honest stranger", to, 99);
        author.inputs.send(honest).await.unwrap();
        let all = 1 + limits::MAILBOX_STRANGERS;
        until("a full share", || waiting(&author, to.0) == all).await;
        let seen = |by: &str| {
            let all = notifications(&author.home, None, 1_000).unwrap();
            all.iter().any(|one| {
                let item = one.item.as_ref();
                item.is_some_and(|item| item.content.content_text == by)
            })
        };
        until("the honest stranger", || seen("by an honest stranger")).await;
        assert!(seen("well done"));
        let page = |before, limit| notifications(&author.home, before, limit).unwrap();
        let first = page(None, 10);
        assert_eq!(page(Cursor::parse(&first[4].cursor), 5), first[5..]);
        assert_eq!(waiting(&author, to.0), all);
        // A bad signature and a mismatched delta are protocol violations.
        assert!(wires.lock().unwrap().faults.is_empty());
        let (mut record, delta) = reply("a forger", to);
        *record.last_mut().unwrap() ^= 1;
        let (good, _) = reply("a liar", to);
        for (record, delta) in [(record, delta.clone()), (good, delta)] {
            let target = to.0;
            let mail = Mail::Notice {
                target,
                record,
                delta,
            };
            let from = "a forger".to_owned();
            let origin = 1;
            let input = Letter::Mail { from, origin, mail };
            author.inputs.send(input).await.unwrap();
        }
        until("two faults", || wires.lock().unwrap().faults.len() == 2).await;
    }
}
