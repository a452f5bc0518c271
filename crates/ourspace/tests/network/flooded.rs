//! Real nodes under floods of signed announcements and replies.

use std::{sync::Arc, time::UNIX_EPOCH};

use crate::nodes::{Node, until};
use ourspace_node::Home;
use ourspace_p2p::{Config, Task};
use ourspace_protocol::{
    announcement::Announcement,
    delta::Delta,
    feed::{model::Kind, set::Changes},
    hash::sha256,
    heads::Heads,
    message::Mail,
    record::Record,
    seams::{Mailer as _, Push as _},
    time::Millis,
    verify::{Context, KnownGrants, verify},
};
use ourspace_testkit::signing::{TestKey, record, response, sign_changes, sign_record};
use tokio_util::sync::CancellationToken;

fn now() -> Millis {
    Millis::try_from(UNIX_EPOCH.elapsed().unwrap().as_millis()).unwrap()
}

/// A validly signed announcement whose delta does not produce its root.
fn misleading(key: &TestKey, timestamp: Millis) -> Arc<Announcement> {
    let base = None;
    let changes = Changes::default();
    let delta = Delta { base, changes }.to_bytes().unwrap();
    let draft = Record {
        timestamp,
        delta: sha256(&delta),
        ..record(key)
    };
    let context = Context {
        now: now(),
        highest_epoch: 0,
    };
    let bytes = sign_record(draft, None, key).to_bytes();
    let record = verify(&bytes, context, &mut KnownGrants::new()).unwrap();
    Arc::new(Announcement::of(record, Some(delta)).unwrap())
}

#[test]
fn delta_flood_is_throttled_without_data_loss() {
    let honest = Node::new();
    let reader = Node::new();
    let key = TestKey::named("hostile");
    reader.follow(&honest.account, &honest);
    reader.follow(&key.address().to_string(), &honest);
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let listen = ["/ip4/127.0.0.1/tcp/0", "/ip4/127.0.0.1/udp/0/quic-v1"];
    let config = Config {
        listen: listen.map(str::to_owned).into(),
        peers: vec![reader.listen.clone()],
        ..Config::alone([7; 32], Arc::new(now))
    };
    let (hostile, _events, task) = runtime.block_on(async { Task::new(&config) }).unwrap();
    runtime.spawn(task.run(CancellationToken::new()));
    runtime.block_on(hostile.join(key.address(), Heads::new(), true));
    let counted = |what: &str| reader.shell.json(&["status"])["counts"][what].as_u64();
    let mut at = now() - 60_000;
    let mut publish = || {
        at += 1;
        runtime.block_on(hostile.publish(misleading(&key, at)));
    };
    until("the first piece", || {
        publish();
        counted("deltas_not_applied").is_some()
    });
    (0..400).for_each(|_| publish());
    honest.post(&["beside the flood"]);
    until("the honest post", || {
        reader.texts(&honest.account).len() == 1
    });
    let home = Home::open_reader(&reader.shell.home()).unwrap();
    until("the newest record", || {
        let heads = home.store().read().unwrap().heads(key.address()).unwrap();
        heads.newest().unwrap().record().timestamp == at
    });
    assert!(counted("news_held") > counted("deltas_not_applied"));
    assert_eq!(counted("peers_silenced"), None);
}

#[test]
fn a_late_reader_gets_more_replies_than_a_mailbox_has_places() {
    const REPLIES: usize = 500;
    let author = Node::new();
    let id = author.post(&["What do you think?"]);
    let post = (author.account.parse().unwrap(), id.parse().unwrap());
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let config = Config {
        listen: vec![
            "/ip4/127.0.0.1/tcp/0".to_owned(),
            "/ip4/127.0.0.1/udp/0/quic-v1".to_owned(),
        ],
        peers: vec![author.listen.clone()],
        ..Config::alone([7; 32], Arc::new(now))
    };
    let (crowd, _events, task) = runtime.block_on(async { Task::new(&config) }).unwrap();
    let stop = CancellationToken::new();
    runtime.spawn(task.run(stop.clone()));
    until("the connection", || {
        !runtime.block_on(crowd.members(post.0)).is_empty()
    });
    let peer = runtime.block_on(crowd.members(post.0)).remove(0).peer;
    for name in (0..REPLIES).map(|number| format!("stranger {number}")) {
        let changes = response(&name, Kind::Reply, post, now());
        let (record, delta) = sign_changes(&TestKey::named(&name), 0, changes, now());
        let target = post.0;
        runtime.block_on(crowd.send(
            peer.clone(),
            Mail::Notice {
                target,
                record,
                delta,
            },
        ));
    }
    let target = format!("ourspace:{}/{id}", author.account);
    until("all replies", || author.answers(&target).len() == REPLIES);
    stop.cancel();
    let reader = Node::new();
    reader.follow(&author.account, &author);
    reader.wait_for_feed(&author);
    until("the whole thread", || {
        reader.answers(&target).len() == REPLIES
    });
}
