//! Upgrades from release 0.5.0: Ada (`home`), her friend Bob (`friend`) and their `mirror`.

use std::fs;

use super::{Archive, draft_titles};
use crate::{
    chain::{list, text},
    communities::public,
    invitations::links,
    messages::{chats, direct::without_tox},
    nodes::{Node, until},
    owner::{beside, reads},
    tox::{conversation, send},
    upgrade::archives::{assert_api, assert_cli},
};

const ARCHIVE: &str = "0.5.0";
const DIRECT_MESSAGES: [&str; 3] = ["Hello Bob", "Hello Ada", "Undelivered to Bob"];
const GROUP_MESSAGES: [&str; 3] = ["Hello all", "Hello group", "Undelivered to all"];

fn group_id(archive: &Archive) -> &str {
    text(&archive.expected["group"]["id"])
}

/// A node with a new account, connected to a peer.
fn newcomer(archive: &Archive, peer: &Node) -> Node {
    let shell = archive.empty_shell();
    shell.run(&["init", "--yes"]).ok();
    beside(shell, peer)
}

/// Starts Bob's node, which lacks Ada's last direct message and her last group message.
fn start_bob(archive: &Archive) -> Node {
    let bob = without_tox(archive.resume("friend"));
    assert_eq!(
        conversation(&bob, archive.text("account"), "text"),
        DIRECT_MESSAGES[..2]
    );
    assert_eq!(
        conversation(&bob, group_id(archive), "text"),
        GROUP_MESSAGES[..2]
    );
    bob
}

fn await_undelivered_messages(archive: &Archive, bob: &Node) {
    chats::show(&[bob], archive.text("account"), &DIRECT_MESSAGES);
    chats::show(&[bob], group_id(archive), &GROUP_MESSAGES);
}

#[test]
fn open_links_and_an_events_guests_are_listed_as_before() {
    let archive = Archive::open(ARCHIVE);
    let mut expected = archive.expected["resumed"].clone();
    expected["token"] = archive.text("token").into();
    let shell = archive.resume("home");
    assert_cli(&shell, &expected);
    assert_api(&without_tox(shell), &expected);
}

#[test]
fn the_sender_delivers_queued_messages_and_new_posts_for_friends() {
    let archive = Archive::open(ARCHIVE);
    let bob = start_bob(&archive);
    let shell = archive.resume("home");
    shell.run(&["held", "send", "--all"]).ok();
    let ada = beside(shell, &bob);
    // Their mirror is off, so the group needs another holder.
    ada.shell.run(&["host", "direct", "on"]).ok();
    await_undelivered_messages(&archive, &bob);
    ada.post(&["--audience", "friends", "Still friends"]);
    until("the post", || reads(&bob, &ada.account, "Still friends"));
}

/// Ada stays offline, so Bob decrypts the envelopes that the release sealed.
#[test]
fn the_mirror_delivers_a_queued_direct_message() {
    let archive = Archive::open(ARCHIVE);
    let bob = start_bob(&archive);
    let mirror = archive.start_mirror();
    bob.dial(&mirror);
    chats::show(&[&bob], archive.text("account"), &DIRECT_MESSAGES);
}

#[test]
fn a_group_carries_on_and_admits_a_newcomer_by_an_open_link_before_its_owner_upgrades() {
    let archive = Archive::open(ARCHIVE);
    let id = group_id(&archive);
    let mirror = archive.start_mirror();
    let bob = beside(archive.resume("friend"), &mirror);
    let cy = newcomer(&archive, &mirror);
    // The short form names the port that the mirror had then.
    links::open(&cy, "accept", &archive.expected["group"]["link"]);
    until("the join", || {
        list(&chats::group(&bob)["members"]).len() == 3
    });
    assert_eq!(chats::group(&bob)["owner"], archive.text("account"));
    send(&cy, id, "Hello from Cy");
    until("the message", || {
        links::texts(&bob, id).contains("Hello from Cy")
    });
    let ada = beside(archive.resume("home"), &mirror);
    chats::agree(&[&ada, &bob, &cy]);
    until("the message", || {
        links::texts(&ada, id).contains("Hello from Cy")
    });
    // Ada wrote that before Cy joined.
    ada.shell.run(&["held", "send", "--all"]).ok();
    until("the old message", || {
        links::texts(&bob, id).contains(GROUP_MESSAGES[2])
    });
    send(&ada, id, "Welcome");
    until("the new message", || {
        links::texts(&cy, id).contains("Welcome")
    });
    assert_eq!(conversation(&cy, id, "text"), ["Hello from Cy", "Welcome"]);
}

#[test]
fn the_owner_admits_a_newcomer_by_an_open_group_link() {
    let archive = Archive::open(ARCHIVE);
    let ada = without_tox(archive.resume("home"));
    let bob = beside(archive.resume("friend"), &ada);
    // Their mirror is off.
    for member in [&ada, &bob] {
        member.shell.run(&["host", "direct", "on"]).ok();
    }
    let cy = newcomer(&archive, &ada);
    links::open(&cy, "accept", &archive.expected["group"]["link"]);
    chats::agree(&[&ada, &bob, &cy]);
}

#[test]
fn a_public_and_a_private_community_admit_a_newcomer_and_take_new_posts() {
    let archive = Archive::open(ARCHIVE);
    let mirror = archive.start_mirror();
    let ada = beside(archive.resume("home"), &mirror);
    let bob = beside(archive.resume("friend"), &mirror);
    let cy = newcomer(&archive, &mirror);
    let all = list(&archive.expected["communities"]);
    assert_eq!(all.len(), 2);
    for community in all {
        let id = text(&community["id"]);
        let name = text(&community["name"]);
        public::join(&cy, &community["link"]);
        public::post(&bob, id, "After the upgrade");
        let first = format!("Welcome to {name}");
        let second = format!("Glad to be in {name}");
        let posts = [first.as_str(), second.as_str(), "After the upgrade"];
        public::show(&[&ada, &bob, &cy], id, &posts);
    }
}

#[test]
fn the_mirror_restores_a_backup_with_its_increments() {
    let archive = Archive::open(ARCHIVE);
    let restored = archive.restore_from(&archive.start_mirror());
    assert_eq!(
        draft_titles(&restored),
        ["Barn owls", "Only in an increment"]
    );
    // The queued messages are only in increments too.
    let mut expected = archive.expected.clone();
    let answers = expected["cli"].as_object_mut().unwrap();
    answers.retain(|command, _| {
        command.starts_with("message list") || command.starts_with("timeline")
    });
    assert_cli(&restored, &expected);
}

#[test]
fn the_device_continues_its_backup_on_the_mirror() {
    let archive = Archive::open(ARCHIVE);
    let mirror = archive.start_mirror();
    let ada = beside(archive.resume("home"), &mirror);
    // `host wait` also waits for the held message.
    ada.shell.run(&["held", "send", "--all"]).ok();
    let article = "---\ntitle: After the upgrade\n---\nNew.\n";
    fs::write(ada.shell.folder().join("new.md"), article).unwrap();
    ada.shell.run(&["article", "new.md", "--draft"]).ok();
    ada.shell.run(&["host", "wait"]).ok();
    assert_eq!(
        draft_titles(&archive.restore_from(&mirror)),
        ["After the upgrade", "Barn owls", "Only in an increment"]
    );
}
