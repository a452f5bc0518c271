//! Groups, moves and mirrors, which release 0.3.0 added.

use super::*;
use crate::{
    calls::introduce,
    chats,
    hosting::{code, user_of},
    links,
    messages::without_tox,
    owner::{self, Phrases, beside, follow_of},
    tox::{self, send},
};

/// The owner creates a group, everyone writes, and the last member is removed.
fn share_a_group(owner: &Node, member: &Node, removed: &Node) {
    let all = [owner, member, removed];
    let id = &chats::create(&all);
    let texts = ["one", "two", "three"];
    for (at, node) in all.into_iter().enumerate() {
        send(node, id, texts[at]);
        chats::show(&all, id, &texts[..=at]);
    }
    chats::chat(owner, &["remove", id, &removed.account]);
    chats::agree(&[owner, member]);
    until("the removal", || {
        chats::group(removed)["state"] == "removed"
    });
}

/// Release 0.4.0 prints the same version, so a command that it added tells them apart.
fn is_0_3(node: &Node) -> bool {
    node.shell.run(&["host", "invite", "--help"]).code != 0
}

#[test]
fn released_members_take_part_in_a_current_owners_group() {
    let [one, other] = [(); 2].map(|()| without_tox(released()));
    share_a_group(&owner::node(), &one, &other);
}

#[test]
fn a_large_group_of_both_releases_works_with_either_as_its_owner() {
    for old in [0, 1] {
        let nodes = Vec::from_iter((0..7).map(|at| {
            if at % 3 == old {
                without_tox(released())
            } else {
                owner::node()
            }
        }));
        let all = Vec::from_iter(&nodes);
        let id = &chats::create(&all);
        chats::chat(all[0], &["remove", id, &all[6].account]);
        chats::agree(&all[..6]);
        let texts = ["one", "two", "three"];
        for (at, node) in all[3..6].iter().enumerate() {
            send(node, id, texts[at]);
            chats::show(&all[..6], id, &texts[..=at]);
        }
        until("the removal", || chats::group(all[6])["state"] == "removed");
    }
}

#[test]
fn a_released_member_stays_through_a_handover_and_gets_disappearing_and_edited_messages() {
    let [ada, bea] = [(); 2].map(|()| owner::node());
    let mut old = without_tox(released());
    let id = &chats::create(&[&ada, &bea, &old]);
    chats::chat(&ada, &["owner", id, &bea.account]);
    chats::chat(&ada, &["leave", id]);
    chats::agree(&[&bea, &old]);
    let is_outdated = chats::group(&bea)["outdated"][0] == old.account;
    assert_eq!(is_outdated, is_0_3(&old));
    chats::chat(&bea, &["rename", id, "Cousins"]);
    until("the name", || chats::group(&old)["name"] == "Cousins");
    old.stop();
    send(&bea, id, "typo");
    bea.shell
        .run(&[
            "message",
            "edit",
            id,
            &tox::conversation(&bea, id, "id")[0],
            "one",
        ])
        .ok();
    bea.shell
        .run(&["message", "settings", id, "--timer", "1s"])
        .ok();
    send(&bea, id, "two");
    send(&bea, id, "three");
    chats::show(&[&bea], id, &["one"]);
    old.start();
    old.dial(&bea);
    chats::show(&[&old], id, &["one", "two", "three"]);

    old.stop();
    let mut shell = Shell::empty();
    shell
        .env
        .push(("OURSPACE_HOME", old.shell.home().display().to_string()));
    let upgraded = without_tox(shell);
    chats::chat(&bea, &["owner", id, &upgraded.account]);
    upgraded.dial(&bea);
    until("the handover", || {
        chats::group(&upgraded)["owner"] == upgraded.account
    });
}

#[test]
fn a_released_member_stays_in_a_group_that_people_join_by_a_link() {
    let mirror = crate::hosting::mirror();
    let mut ada = user_of(&mirror);
    let old = without_tox(released());
    let id = &chats::create(&[&ada, &old]);
    let new = links::create(&ada, &["--group", id, "--uses", "2"]);
    crate::hosting::close_laptop(&mut ada);
    let bea = links::person("Bea");
    assert_eq!(
        links::open(&bea, "accept", &new["url"])["state"],
        "accepted"
    );
    // The released program learns of her when an admin is back.
    ada.start();
    old.dial(&ada);
    old.dial(&bea);
    let all = [&ada, &old, &bea];
    chats::agree(&all);
    let texts = ["one", "two", "three"];
    for (at, node) in all.into_iter().enumerate() {
        send(node, id, texts[at]);
        chats::show(&all, id, &texts[..=at]);
    }
    if !is_0_3(&old) {
        let late = without_tox(released());
        let link = links::create(&ada, &["--group", id])["link"].take();
        late.shell
            .run(&["invite", "accept", link.as_str().unwrap()])
            .ok();
        chats::agree(&[&ada, &old, &bea, &late]);
    }
}

#[test]
fn current_members_take_part_in_a_released_owners_group() {
    share_a_group(&without_tox(released()), &owner::node(), &owner::node());
}

#[test]
fn a_released_follower_follows_a_move() {
    let (phrases, shell) = Phrases::create();
    let mut ada = without_tox(shell);
    let old = without_tox(released());
    old.follow(&ada.account, &ada);
    ada.post(&["Before the move"]);
    until("the post", || {
        old.texts(&ada.account) == ["Before the move"]
    });
    ada.kill();
    let heir = beside(phrases.recover().1, &old);
    until("the move", || !follow_of(&old, &heir.account).is_null());
}

#[test]
fn a_released_mirror_keeps_website_settings_and_after_its_upgrade_every_users_feeds() {
    let old = without_tox(released());
    let shell = Shell::with_program(old.shell.program.clone());
    shell.run(&["init", "--mirror-only"]).ok();
    let mut mirror = Node::of(shell);
    let ada = user_of(&mirror);
    fs::write(ada.shell.folder().join("a.css"), "p { color: red }").unwrap();
    ada.shell.run(&["website", "--css", "a.css"]).ok();
    ada.post(&["Styled"]);
    if is_0_3(&old) {
        chats::refuses(&ada.shell, &["host", "invite"], "older version");
    } else {
        ada.shell.run(&["host", "invite"]).ok();
    }
    old.shell.run(&["host", "add", &code(&mirror.shell)]).ok();
    old.shell.run(&["follow", &ada.account]).ok();
    until("the post", || owner::reads(&old, &ada.account, "Styled"));
    for user in [&ada, &old] {
        user.shell.run(&["host", "wait"]).ok();
    }
    mirror.stop();
    mirror.shell.program.clone_from(&ada.shell.program);
    mirror.start();
    mirror.shell.run(&["host", "remove", &ada.account]).ok();
    assert_eq!(mirror.texts(&ada.account), ["Styled"]);
    old.dial(&mirror);
    old.post(&["Still hosted"]);
    old.shell.run(&["host", "wait"]).ok();
}

#[test]
fn calls_with_a_release_go_over_tox_and_one_that_it_misses_shows_as_text() {
    let network = tox::Network::start();
    let ada = network.node("Ada");
    let mut old = network.node_of(released());
    introduce(&ada, &old);
    tox::online(&[&ada, &old]);
    let mut sockets = [&ada, &old].map(tox::CallSocket::open);
    until("the choice of Tox", || {
        sockets[0].plan(&old.account)["webrtc"] == false
    });
    for (caller, callee) in [(0, &old), (1, &ada)] {
        sockets[caller].act("call", &callee.account);
        sockets[1 - caller].reports("ringing");
        sockets[1 - caller].act("answer", "");
        sockets[caller].reports("active");
        sockets[caller].act("hang_up", "");
        sockets[1 - caller].reports("completed");
    }
    old.stop();
    sockets[0].describe("call", &old.account, "offer");
    sockets[0].act("hang_up", "");
    sockets[0].reports("unanswered");
    old.start();
    old.dial(&ada);
    until("the missed call", || {
        tox::last(&old, &ada.account)["text"] == "Missed call"
    });
}
