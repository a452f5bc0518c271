//! What a group's log has to keep true: its keys, its owner, its timers and its files.

use serde_json::Value;

use super::chats::{agree, chat, create, group, join, refuses, restore, show};
use crate::{
    chain::{list, text},
    invitations::links::{self, member_of, open, person},
    mirrors::hosting::mirror,
    nodes::{Node, until},
    tox::{conversation, last, noise, received, send, send_file},
};

fn people<const N: usize>() -> [Node; N] {
    std::array::from_fn(|at| person(&format!("Singer {at}")))
}

fn owner_is(nodes: &[&Node], owner: &Node) {
    for node in nodes {
        until("the owner", || group(node)["owner"] == owner.account);
    }
}

/// Joins by a link, and waits until the owner has that.
fn by_link(owner: &Node, id: &str, nodes: &[&Node]) {
    let link = links::create(owner, &["--group", id]);
    nodes
        .iter()
        .for_each(|node| drop(open(node, "accept", &link["url"])));
    agree(&[&[owner], nodes].concat());
}

#[test]
fn an_invited_member_reads_from_their_invitation_on_and_one_who_declines_is_gone() {
    let [ada, bea, cy] = people();
    let id = &create(&[&ada]);
    send(&ada, id, "alone");
    until("the mark", || last(&ada, id)["status"] == "sent");
    [&bea, &cy].iter().for_each(|node| node.dial(&ada));
    chat(&ada, &["add", id, &bea.account, &cy.account]);
    send(&ada, id, "hello");
    until("the invitation", || group(&cy)["state"] == "invited");
    assert_eq!(last(&ada, id)["status"], "waiting");
    assert_eq!(chat(&cy, &["leave", id])["state"], "left");
    join(&bea, id);
    agree(&[&ada, &bea]);
    show(&[&bea], id, &["hello"]);
    until("the mark", || last(&ada, id)["status"] == "sent");
    assert_eq!(group(&bea)["name"], "Family");
}

#[test]
fn a_group_outlives_one_owner_after_another() {
    let mirror = mirror();
    let ada = member_of(&mirror, "Ada");
    let [mut bea, mut cy, dan] = people();
    let id = &links::choir(&ada);
    by_link(&ada, id, &[&bea, &cy, &dan]);
    chat(&ada, &["owner", id, &cy.account]);
    owner_is(&[&ada, &bea, &cy], &cy);
    refuses(
        &ada.shell,
        &["chat", "owner", id, &bea.account],
        "only the group's owner",
    );
    chat(&cy, &["remove", id, &ada.account]);
    until("the removal", || group(&ada)["state"] == "removed");
    agree(&[&bea, &cy, &dan]);

    // The owner hands it to an heir who has already left.
    bea.stop();
    chat(&bea, &["leave", id]);
    chat(&cy, &["leave", id]);
    owner_is(&[&dan], &bea);
    cy.stop();
    bea.start();
    agree(&[&dan]);
    owner_is(&[&dan], &dan);
    chat(&dan, &["rename", id, "Solo"]);
    let eve = person("Eve");
    by_link(&dan, id, &[&eve]);
    owner_is(&[&eve], &dan);
    assert_eq!(group(&eve)["name"], "Solo");
}

#[test]
fn a_restored_device_gets_what_it_has_missed_and_no_disappearing_message_is_in_its_backup() {
    let mirror = mirror();
    let ada = member_of(&mirror, "Ada");
    let [mut bea] = people();
    let id = &links::choir(&ada);
    by_link(&ada, id, &[&bea]);
    send(&ada, id, "lasting");
    ada.shell
        .run(&["message", "settings", id, "--timer", "1h"])
        .ok();
    send(&ada, id, "fleeting");
    show(&[&bea], id, &["lasting", "fleeting"]);
    ada.shell
        .run(&["message", "settings", id, "--timer", "off"])
        .ok();
    bea.stop();
    send(&ada, id, "gap");
    let shell = restore(&bea);
    let texts =
        |all: Value| Vec::from_iter(list(&all).iter().map(|one| text(&one["text"]).to_owned()));
    assert_eq!(texts(shell.json(&["message", "list", id])), ["lasting"]);
    let restored = crate::owner::beside(shell, &mirror);
    show(&[&restored], id, &["lasting", "gap"]);
    send(&restored, id, "back");
    until("the answer", || last(&ada, id)["text"] == "back");
}

#[test]
fn a_large_file_goes_through_its_senders_mirror_while_she_is_off() {
    let mirror = mirror();
    let mut ada = member_of(&mirror, "Ada");
    let [bea] = people();
    let id = &links::choir(&ada);
    by_link(&ada, id, &[&bea]);
    let bytes = noise(26_000_000);
    let set_quota = |size| {
        mirror
            .shell
            .run(&["host", "quota", &ada.account, size])
            .ok();
    };
    set_quota("5MB");
    send_file(&ada, id, "large.bin", &bytes);
    until("the refusal", || last(&ada, id)["waiting"] == "quota");
    assert_eq!(last(&ada, id)["status"], "waiting");
    set_quota("1GB");
    until("the upload", || last(&ada, id)["status"] != "waiting");

    show(&[&bea], id, &["large.bin"]);
    crate::mirrors::hosting::close_laptop(&mut ada);
    bea.shell
        .run(&["message", "download", id, &conversation(&bea, id, "id")[0]])
        .ok();
    assert!(received(&bea, id, "large.bin") == bytes);
}

/// Restarts a node with another clock.
fn with_clock(node: &mut Node, offset: &str) {
    node.stop();
    crate::owner::set_clock(&mut node.shell, offset);
    node.start();
}

mod peers_slow {
    use super::*;

    #[test]
    fn a_wrong_clock_decides_neither_delivery_nor_order() {
        let mirror = mirror();
        let ada = member_of(&mirror, "Ada");
        let [mut bea] = people();
        let id = &links::choir(&ada);
        by_link(&ada, id, &[&bea]);
        let mut texts = Vec::new();
        for offset in ["+1d", "-365d", "+365d"] {
            with_clock(&mut bea, offset);
            for (node, text) in [
                (&ada, "question"),
                (&bea, offset.trim_start_matches(['+', '-'])),
            ] {
                send(node, id, text);
                texts.push(text);
                show(&[&ada, &bea], id, &texts);
            }
        }
    }
}
