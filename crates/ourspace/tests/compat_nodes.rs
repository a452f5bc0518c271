//! A released node and a current one follow each other. `cargo xtask compat` runs these
//! tests, and names the released binary in `OURSPACE_RELEASED`.

use std::{env, fs};

use crate::{
    nodes::{self, Node, until},
    support::Place,
};

fn released() -> Place {
    let place = Place::with_program(env::var_os("OURSPACE_RELEASED").unwrap().into());
    place.run(&["init", "--yes"]).ok();
    place
}

/// Posts with media, edits, deletions and replies reach a follower, whose mirror then serves
/// a newcomer while the author is offline.
fn follow_and_mirror(mut author: Node, follower: &Node, newcomer: &Node) {
    fs::write(author.place.folder().join("a.wav"), nodes::sound(1)).unwrap();
    let first = author.post(&["Before the follow", "--media", "a.wav"]);
    let account = author.account.clone();
    follower.follow(&account, &author);
    author.follow(&follower.account, follower);
    let has = |node: &Node, texts: &[&str]| {
        let has_media = || node.followed(&account)["media_bytes"].as_u64() > Some(0);
        until(texts[0], || node.texts(&account) == texts && has_media());
    };
    has(follower, &["Before the follow"]);

    let second = author.post(&["Pushed"]);
    has(follower, &["Pushed", "Before the follow"]);
    author.place.run(&["edit", &first, "Edited"]).ok();
    author.place.run(&["delete", "--yes", &second]).ok();
    has(follower, &["Edited"]);

    let target = format!("ourspace:{account}/{first}");
    follower.post(&["A reply", "--reply-to", &target]);
    until("the reply", || author.answers(&target) == ["A reply"]);
    until("the notification", || {
        author.unread().iter().any(|one| one["reason"] == "reply")
    });

    author.stop();
    newcomer.follow(&account, follower);
    has(newcomer, &["Edited"]);
    for node in [follower, newcomer] {
        node.place.run(&["verify"]).ok();
    }
}

#[test]
fn a_released_node_follows_and_mirrors_a_current_one() {
    follow_and_mirror(Node::new(), &Node::of(released()), &Node::new());
}

#[test]
fn a_current_node_follows_and_mirrors_a_released_one() {
    follow_and_mirror(Node::of(released()), &Node::new(), &Node::of(released()));
}

#[test]
fn the_release_verifies_a_current_export() {
    let (current, old) = (Place::new(), released());
    current.run(&["post", "Exported today"]).ok();
    let site = current.folder().join("site");
    current.run(&["export", site.to_str().unwrap()]).ok();
    let verified = old.json(&["verify", site.to_str().unwrap()]);
    assert_eq!(verified["account"], current.json(&["whoami"])["account"]);
}
