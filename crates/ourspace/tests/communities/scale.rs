//! A community of 2,000 members.

#![expect(clippy::print_stdout, reason = "it reports the time of each step")]

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use ourspace_e2ee::invitation::Invitation;
use ourspace_node::{
    Home,
    api::{self, Daemon},
};
use ourspace_protocol::{
    host::{
        Blob,
        community::{Action, Call},
    },
    time::Millis,
};
use ourspace_testkit::crowd::Crowd;
use ourspace_wallet::SecretKey;
use serde_json::{Value, json};

use super::{
    private,
    public::{community, found, go_offline, join, post},
    sources::held,
};
use crate::{
    chain::{list, text},
    invitations::links::{create, member_of, person},
    mirrors::hosting::mirror,
    nodes::{Node, until, within},
};

pub(super) struct Clock(pub(super) Millis);

impl Daemon for Clock {
    fn now(&self) -> Millis {
        self.0
    }
}

/// Stores posts of many members, one a minute until now, on a mirror that is stopped.
fn fill(mirror: &Node, link: &Value, members: usize, posts: usize) {
    let invitation = Invitation::find(text(link)).unwrap();
    let id = invitation.group.as_ref().unwrap().0;
    let link_key = SecretKey::from_bytes(&invitation.ticket.link_key().0).unwrap();
    let now = u64::try_from(jiff::Timestamp::now().as_millisecond()).unwrap();
    let home = Arc::new(Home::open(&mirror.shell.home()).unwrap());
    let node = api::Node::new(home, Arc::new(Clock(now))).unwrap();
    let reader = node.home().store().read().unwrap();
    let private = reader.private().unwrap();
    let row = private.community(id).unwrap().unwrap();
    let state = private
        .community_entries(&row, &ourspace_store::Selection::State, usize::MAX)
        .unwrap();
    let state = Vec::from_iter(state.into_iter().map(|one| one.entry));
    drop(reader);
    let crowd = Crowd::new(&invitation, &link_key, &state, members);
    let proof = Some(crowd.proof());
    let all = Vec::from_iter(crowd.history(posts, now).map(Blob));
    let (first, rest) = all.split_at(1);
    for page in [first].into_iter().chain(rest.chunks(200)) {
        let call = Call {
            id: id.0,
            proof: proof.clone(),
            action: Action::Put(page.to_vec()),
        };
        assert_eq!(
            node.communities().serve(("", ""), &call).unwrap().rejection,
            None
        );
    }
}

fn newest(node: &Node, id: &str) -> Value {
    node.shell
        .json(&["timeline", "--community", id, "--limit", "1"])[0]["content_text"]
        .clone()
}

/// A newcomer gets the newest posts first and then all of them, and a new post still arrives.
fn grow(found: fn(&Node) -> String, members: usize, posts: usize) {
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
    let is_private = community(&bob, &["show", id])["private"] == true;
    // A private community also lists a member who has not posted.
    assert_eq!(
        list(&bob.shell.json(&["community", "members", id])).len(),
        members + 1 + usize::from(is_private)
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
    ada.start();
    within(Duration::from_mins(10), "the moderator's history", || {
        list(&ada.shell.json(&["community", "members", id])).len()
            >= members + 2 + usize::from(is_private)
            && newest(&ada, id) == json!("New")
    });
    lap("the moderator's return");
    // It waits until she has the whole history.
    ada.shell.run(&["community", "ban", id, &cy.account]).ok();
    within(Duration::from_mins(10), "the ban", || held(&ada).is_empty());
    lap("a ban");
    post(&ada, id, "After the ban");
    until("the post after the ban", || {
        newest(&bob, id) == json!("After the ban")
    });
    lap("a post after it");
}

#[test]
fn a_newcomer_reads_2_000_posts_of_200_members() {
    grow(found, 200, 2_000);
}

#[test]
fn a_ban_in_a_private_community_gives_2_000_members_a_new_key() {
    grow(private::found, 2_000, 2_000);
}

mod slow {
    use super::*;

    #[test]
    fn a_newcomer_reads_100_000_posts_of_2_000_members() {
        grow(found, 2_000, 100_000);
    }
}
