//! A node names and serves a friend's feed only to those with a right to it.

use crate::{
    messages::direct::{catches_up, without_tox},
    mirrors::hosting::{close_laptop, mirror, user_of},
    nodes::{Node, until},
    observed::{befriend, reaches},
    support::Shell,
};

fn node() -> Node {
    without_tox(Shell::new())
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
    let holder_id = holder.listen.rsplit('/').next().unwrap();
    let mut peers = peers.as_array().unwrap().iter();
    assert_eq!(
        peers.find(|one| one["peer"] == holder_id).unwrap()["overlap"],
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
