//! A community of 2,000 members.

#![expect(clippy::print_stdout, reason = "it reports the time of each step")]

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use ourspace_e2ee::{
    community::{Body, Content},
    group::Pass,
    invitation::Invitation,
};
use ourspace_node::{
    Home,
    api::{self, Daemon},
};
use ourspace_protocol::{
    feed::model::{Item, ItemId},
    host::{Blob, call::Reply, community::Action},
    time::Millis,
};
use ourspace_testkit::signing::{TestKey, grant, sign_grant};
use ourspace_wallet::SecretKey;
use serde_json::{Value, json};

use crate::{
    chain::{list, text},
    communities::{community, found, go_offline, join, post},
    hosting::mirror,
    links::{create, member_of, person},
    nodes::{Node, until, within},
};

struct Clock(Millis);

impl Daemon for Clock {
    fn now(&self) -> Millis {
        self.0
    }
}

/// Stores posts of many members, one a minute until now, on a mirror that is stopped.
fn fill(mirror: &Node, link: &Value, members: usize, posts: usize) {
    let invitation = Invitation::find(text(link)).unwrap();
    let id = invitation.group.unwrap().0;
    let link_key = SecretKey::from_bytes(&invitation.ticket.link_key().0).unwrap();
    let now = u64::try_from(jiff::Timestamp::now().as_millisecond()).unwrap();
    let home = Arc::new(Home::open(&mirror.shell.home()).unwrap());
    let node = api::Node::new(home, Arc::new(Clock(now))).unwrap();
    let authors = Vec::from_iter((0..members).map(|number| {
        let [wallet, device] =
            ["wallet", "device"].map(|key| TestKey::named(&format!("{key} {number}")));
        let pass = Pass::new(&link_key, id, wallet.address(), 0).unwrap();
        (sign_grant(grant(&wallet, &device), &wallet), device, pass)
    }));
    let entry = |number: usize| {
        let (grant, device, pass) = &authors[number % members];
        let date = now - 60_000 * (posts - number) as u64;
        let item = ItemId(*(number as u128).to_le_bytes().first_chunk().unwrap());
        let item = Box::new(Item::new(
            item,
            date,
            format!("Post {number} is about the next rehearsal and who brings what"),
        ));
        let content = Content {
            pass: Some(*pass),
            name: Some(format!("Member {}", number % members)),
            ..Content::new(id, Body::Item { item })
        };
        Blob(content.sign(date, grant, device).unwrap())
    };
    for start in (0..posts).step_by(200) {
        let page = Action::Put((start..posts.min(start + 200)).map(entry).collect());
        let reply = serde_json::from_slice(&node.communities().serve("", id.0, &page)).unwrap();
        assert!(matches!(reply, Reply::Community(response) if response.rejection.is_none()));
    }
}

fn newest(node: &Node, id: &str) -> Value {
    node.shell
        .json(&["timeline", "--community", id, "--limit", "1"])[0]["content_text"]
        .clone()
}

/// A newcomer gets the newest posts first and then all of them, and a new post still arrives.
fn grow(members: usize, posts: usize) {
    let mut mirror = mirror();
    let port = mirror.listen.split('/').nth(4).unwrap();
    mirror.shell.run_options.push(format!("--node-port={port}"));
    let mut ada = member_of(&mirror, "Ada");
    let id = &found(&ada);
    let link = &create(&ada, &["--community", id])["link"];
    go_offline(&mut ada, id);
    mirror.stop();
    let mut last = Instant::now();
    let mut lap = |what: &str| {
        println!(
            "{posts} posts, {what}: {:.2?}",
            std::mem::replace(&mut last, Instant::now()).elapsed()
        )
    };
    fill(&mirror, link, members, posts);
    lap("signed and stored");
    mirror.start();
    let [bob, cy] = ["Bob", "Cy"].map(person);
    lap("started");
    join(&bob, link);
    lap("first page");
    assert!(text(&newest(&bob, id)).starts_with(&format!("Post {} ", posts - 1)));
    within(Duration::from_mins(10), "the history", || {
        community(&bob, &["show", id])["has_history"] == true
    });
    lap("history");
    assert_eq!(
        list(&bob.shell.json(&["community", "members", id])).len(),
        members + 1
    );
    lap("members");
    assert_eq!(
        list(&bob.shell.json(&["community", "search", id, "\"Post 7\""])).len(),
        1
    );
    lap("search");
    join(&cy, link);
    lap("another first page");
    post(&cy, id, "New");
    until("the new post", || newest(&bob, id) == json!("New"));
    lap("a new post");
}

#[test]
fn a_newcomer_reads_2_000_posts_of_200_members() {
    grow(200, 2_000);
}

#[test]
fn a_newcomer_reads_100_000_posts_of_2_000_members() {
    grow(2_000, 100_000);
}
