//! A node names and serves a friend's feed only to those with a right to it.

use std::{process::Command, time::Duration};

use crate::{
    messages::direct::{catches_up, second_device, without_tox},
    mirrors::hosting::{close_laptop, code, mirror, status, user_of},
    nodes::{Node, until, within},
    observed::{befriend, reaches},
    support::Shell,
};

fn node() -> Node {
    without_tox(Shell::new())
}

fn peer_id(node: &Node) -> &str {
    node.listen.rsplit('/').next().unwrap()
}

/// Has a stranger ask a node for an account that it has, and then for one that it must not admit to.
fn probe(holder: &Node, public: &Node, secret: &Node) {
    let stranger = node();
    for account in [&secret.account, &public.account] {
        stranger.follow(account, holder);
    }
    until("the public feed", || {
        !stranger.texts(&public.account).is_empty()
    });
    let peers = stranger.shell.json(&["peers"]);
    let mut peers = peers.as_array().unwrap().iter();
    assert_eq!(
        peers.find(|one| one["peer"] == peer_id(holder)).unwrap()["overlap"],
        1
    );
    assert_eq!(stranger.texts(&secret.account), [""; 0]);
}

#[test]
fn a_friends_feed_goes_to_their_friends_and_not_to_a_stranger_or_a_removed_one() {
    let [ada, mut bea, mut cem] = [(); 3].map(|()| node());
    befriend(&bea, &ada);
    befriend(&bea, &cem);
    catches_up(&cem, &bea, "first");
    ada.post(&["Ada's own"]);
    cem.kill();
    catches_up(&ada, &bea, "second");
    ada.wait_for_feed(&bea);
    bea.kill();

    probe(&ada, &ada, &bea);
    cem.start();
    cem.dial(&ada);
    until("Bea's post from Ada", || {
        cem.texts(&bea.account)[0] == "second"
    });

    cem.kill();
    bea.start();
    bea.dial(&ada);
    bea.shell.run(&["friend", "remove", &cem.account]).ok();
    bea.post(&["--audience=friends", "after the removal"]);
    until("the post after it", || {
        ada.texts(&bea.account)[0] == "after the removal"
    });
    catches_up(&ada, &bea, "third");
    bea.kill();
    cem.start();
    cem.follow(&ada.account, &ada);
    until("Ada's feed", || !cem.texts(&ada.account).is_empty());
    assert_eq!(cem.texts(&bea.account)[0], "second");
}

#[test]
fn a_mirror_keeps_a_users_friends_secret_and_still_carries_their_posts() {
    let mirror = mirror();
    let (mut ada, mut bea) = (user_of(&mirror), node());
    ada.post(&["Ada's own"]);
    befriend(&ada, &bea);
    reaches(&ada, &bea, "friends");
    close_laptop(&mut ada);
    bea.post(&["--audience=friends", "while Ada is away"]);
    bea.post(&["in public"]);
    mirror.wait_for_feed(&bea);
    bea.kill();

    probe(&mirror, &ada, &bea);
    ada.start();
    until("Bea's posts", || ada.texts(&bea.account).len() == 2);
}

#[test]
fn users_of_different_mirrors_become_friends_whichever_hears_of_the_other_first() {
    let mirrors = [mirror(), mirror()];
    let [ada, bea] = mirrors.each_ref().map(user_of);
    ada.post(&["Hello"]);
    ada.shell.run(&["host", "wait"]).ok();
    // Bea's mirror keeps the feed for her before it knows where that is.
    bea.shell.run(&["friend", "add", &ada.account]).ok();
    until("the request", || {
        status(&bea)["hosts"][0]["accounts"] == 1
            && status(&bea)["hosts"][0]["state"] == "undelivered"
    });
    let link = ada.shell.json(&["invite", "create"])["link"].take();
    bea.shell
        .run(&["invite", "accept", link.as_str().unwrap()])
        .ok();
    reaches(&ada, &bea, "friends");
    reaches(&bea, &ada, "friends");
}

#[test]
fn a_follower_meets_none_of_the_computers_of_an_account_with_a_mirror() {
    let mirror = mirror();
    let ada = user_of(&mirror);
    ada.post(&["First"]);
    let second = second_device(&ada);
    until("the second computer's pairing", || {
        status(&second)["hidden"] == true
    });
    until("its link", || {
        !second.shell.run(&["invite"]).out.contains(peer_id(&second))
    });
    let stranger = node();
    stranger
        .shell
        .run(&[
            "follow",
            second.shell.json(&["invite"])["link"].as_str().unwrap(),
        ])
        .ok();
    for device in [&ada, &second] {
        catches_up(&stranger, device, peer_id(device));
    }
    let peers = stranger.shell.json(&["peers"]);
    let peers = Vec::from_iter(
        peers
            .as_array()
            .unwrap()
            .iter()
            .map(|one| one["peer"].as_str().unwrap()),
    );
    assert_eq!(peers, [peer_id(&mirror)]);
}

#[test]
fn a_node_hides_before_its_first_mirror_answers_and_returns_if_that_fails() {
    let mut mirror = mirror();
    let code = code(&mirror.shell);
    let [ada, stranger] = [node(), node()];
    stranger.follow(&ada.account, &ada);
    let names_her_feed = || stranger.shell.json(&["peers"])[0]["overlap"] == 1;
    until("the subscription", names_her_feed);
    let stopped = Command::new("kill").args(["-STOP", &mirror.pid()]).status();
    assert!(stopped.unwrap().success());
    let shell = &ada.shell;
    std::thread::scope(|scope| {
        scope.spawn(|| shell.run(&["host", "add", &code]));
        until("its end", || !names_her_feed());
        mirror.kill();
    });
    assert_eq!(status(&ada)["hosts"], serde_json::json!([]));
    within(Duration::from_secs(30), "her return", names_her_feed);
}
