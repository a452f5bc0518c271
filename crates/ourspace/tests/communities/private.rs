//! Private communities, which mirrors keep and cannot read.

use std::fs;

use ourspace_e2ee::community::{Body, Entry};
use serde_json::json;

use super::public::{
    community, contains, go_offline, join, link, members, photo, post, post_photo, posts, reaches,
    show,
};
use super::stores::{decryptable, entries};
use crate::{
    chain::{list, text},
    events::answers::{START, answer, expects},
    feeds::peers_disk::wav,
    invitations::links::{create, links, member_of, open, person},
    messages::{
        chats::{refuses, restore},
        direct::{second_device, without_tox},
    },
    mirrors::hosting::mirror,
    nodes::{Node, until},
    owner::device,
    served::Guest,
};

pub(crate) fn found(node: &Node) -> String {
    let view = community(
        node,
        &["create", "Quixotic", "--private", "--rules", "Zugzwang"],
    );
    assert_eq!(view["private"], true);
    text(&view["id"]).to_owned()
}

#[test]
fn a_mirror_keeps_it_for_members_who_are_never_online_together_and_cannot_read_it() {
    let mut mirror = mirror();
    let mut ada = member_of(&mirror, "Ada");
    let id = &found(&ada);
    let picture = &post_photo(&ada, id, "Xyzzy from the founder");
    let bytes = photo(&ada, picture);
    ada.shell
        .run(&["edit", text(&picture["uri"]), "Xyzzy, edited"])
        .ok();
    let url = &link(&ada, id);
    until("the photo on the mirror", || {
        ada.shell.json(&["host"])["safe_to_close"] == true
    });
    go_offline(&mut ada, id);

    let [mut bob, cy] = ["Bartholomew", "Cy"].map(person);
    assert_eq!(open(&bob, "show", url)["private"], true);
    join(&bob, url);
    assert_eq!(posts(&bob, id)[0]["community"]["private"], true);
    assert_eq!(photo(&bob, picture), bytes);
    let view = community(&bob, &["show", id]);
    assert_eq!(
        [&view["rules"], &view["page"]],
        [&json!("Zugzwang"), &json!(null)]
    );
    bob.shell
        .run(&["reply", text(&picture["uri"]), "Plugh"])
        .ok();
    post(&bob, id, "Xyzzy from a member");
    go_offline(&mut bob, id);

    join(&cy, url);
    show(&[&cy], id, &["Xyzzy, edited", "Xyzzy from a member"]);
    assert_eq!(
        list(&cy.shell.json(&["community", "search", id, "plugh"])).len(),
        1
    );
    until("the members", || {
        members(&cy, id) == ["Ada", "Bartholomew", "Cy"]
    });
    refuses(
        &ada.shell,
        &["community", "edit", id, "--join-button", "true"],
        "no web page",
    );

    mirror.stop();
    let home = mirror.shell.home();
    assert!(contains(&home, b"sealed_item"));
    for secret in [
        &b"Xyzzy"[..],
        b"Plugh",
        b"Quixotic",
        b"Zugzwang",
        b"Noise",
        &bytes[50_000..50_100],
    ] {
        assert!(
            !contains(&home, secret),
            "{}",
            String::from_utf8_lossy(secret)
        );
    }
}

#[test]
fn a_banned_member_reads_nothing_new_and_an_old_link_then_needs_approval() {
    let mirror = mirror();
    let [ada, bob, mut cy] = ["Ada", "Bob", "Cy"].map(|name| member_of(&mirror, name));
    let id = &found(&ada);
    let old = &link(&ada, id);
    join(&bob, old);
    join(&cy, old);
    post(&bob, id, "Before");
    show(&[&ada, &cy], id, &["Before"]);
    until("the members", || members(&ada, id).len() == 3);
    go_offline(&mut cy, id);

    community(&ada, &["ban", id, &bob.account]);
    assert_eq!(links(&ada)[0]["approve"], true);
    post(&ada, id, "After");
    community(&ada, &["edit", id, "--rules", "New rules"]);
    cy.start();
    show(&[&cy], id, &["Before", "After"]);
    post(&cy, id, "From a member");
    let all = ["Before", "After", "From a member"];
    show(&[&ada], id, &all);
    reaches(&bob, id, "state", &json!("banned"));
    assert_eq!(decryptable(&bob.shell, &ada.shell, id), ["Before"]);
    assert_eq!(community(&bob, &["show", id])["rules"], "Zugzwang");
    refuses(&bob.shell, &["post", "--community", id, "Again"], "banned");

    let [dee, eve, fay] = ["Dee", "Eve", "Fay"].map(person);
    for node in [&dee, &eve] {
        assert_eq!(open(node, "accept", old)["awaits_approval"], true);
        assert!(entries(&node.shell, id).is_empty());
    }
    until("the requests, by name", || {
        let requests = links(&ada)
            .into_iter()
            .flat_map(|link| list(&link["requests"]).to_vec());
        Vec::from_iter(requests.map(|one| one["display_name"].clone())) == ["Dee", "Eve"]
    });
    let page = Guest::enter(&ada.app).page(&format!("/communities/{id}"));
    assert!(page.contains("2 people ask to join"), "{page}");
    ada.shell.run(&["invite", "approve", &dee.account]).ok();
    ada.shell.run(&["invite", "decline", &eve.account]).ok();
    reaches(&eve, id, "refusal", &json!("declined"));
    // A request with the old link does not keep a new one from admitting her.
    assert_eq!(open(&fay, "accept", old)["awaits_approval"], true);
    reaches(&ada, id, "requests", &json!(1));
    join(&fay, &link(&ada, id));
    reaches(&ada, id, "requests", &json!(0));
    show(&[&dee, &fay], id, &all);
    post(&dee, id, "Approved");
    let all = [&all[..], &["Approved"]].concat();
    assert!(entries(&eve.shell, id).is_empty());

    community(&ada, &["unban", id, &bob.account]);
    show(&[&bob], id, &all);
}

#[test]
fn two_moderators_ban_at_once_and_neither_banned_member_reads_what_follows() {
    let mirror = mirror();
    let [mut ada, mut bob, cy, dee] =
        ["Ada", "Bob", "Cy", "Dee"].map(|name| member_of(&mirror, name));
    let id = &found(&ada);
    let url = &link(&ada, id);
    for node in [&bob, &cy, &dee] {
        join(node, url);
    }
    community(&ada, &["appoint", id, &bob.account]);
    reaches(&bob, id, "state", &json!("moderator"));
    for node in [&ada, &bob] {
        until("the members", || members(node, id).len() == 4);
    }
    ada.stop();
    bob.stop();
    // Each asks the mirror first, which has neither ban yet.
    community(&ada, &["ban", id, &cy.account]);
    community(&bob, &["ban", id, &dee.account]);
    post(&ada, id, "Not for Cy");
    post(&bob, id, "Not for Dee");
    ada.start();
    bob.start();
    show(&[&ada, &bob], id, &["Not for Cy", "Not for Dee"]);
    post(&bob, id, "For neither");
    let all = ["Not for Cy", "Not for Dee", "For neither"];
    show(&[&ada], id, &all);
    for (node, hidden) in [(&cy, "Not for Cy"), (&dee, "Not for Dee")] {
        let read = decryptable(&node.shell, &ada.shell, id).join("\n");
        assert!(
            !read.contains(hidden) && !read.contains("neither"),
            "{read}"
        );
    }
    let eve = person("Eve");
    join(&eve, &link(&bob, id));
    show(&[&eve], id, &all);
}

#[test]
fn the_keys_reach_another_device_and_a_restored_one_but_not_a_revoked_one() {
    let mirror = mirror();
    let [ada, bob] = ["Ada", "Bob"].map(|name| member_of(&mirror, name));
    let id = &found(&ada);
    join(&bob, &link(&ada, id));
    post(&bob, id, "First");
    show(&[&ada], id, &["First"]);
    ada.shell
        .run(&["invite", "revoke", text(&links(&ada)[0]["id"])])
        .ok();
    post(&ada, id, "Second");
    let phone = second_device(&bob);
    reaches(&phone, id, "state", &json!("member"));
    show(&[&phone], id, &["First", "Second"]);

    let restored = without_tox(restore(&ada));
    drop(ada);
    post(&phone, id, "Third");
    show(&[&restored, &bob], id, &["First", "Second", "Third"]);

    bob.shell
        .run(&["device", "revoke", &device(&phone.shell)])
        .ok();
    until("the revocation at the writer", || {
        let is_bobs = |one: &Entry| {
            matches!(one.content.body, Body::RevokeDevices { .. })
                && one.author.to_string() == bob.account
        };
        entries(&restored.shell, id).iter().any(is_bobs)
    });
    post(&restored, id, "Secret");
    show(&[&bob], id, &["First", "Second", "Third", "Secret"]);
    assert_eq!(
        decryptable(&phone.shell, &restored.shell, id),
        ["First", "Second", "Third"]
    );
    assert!(posts(&phone, id).len() < 4);
}

#[test]
fn a_banned_member_is_no_guest_of_an_event() {
    let [ada, bob] = ["Ada", "Bob"].map(person);
    let id = &found(&ada);
    let event = ada.shell.json(&[
        "event",
        "create",
        "Concert",
        "--start",
        START,
        "--community",
        id,
    ]);
    let event = text(&event["uri"]);
    join(&bob, &link(&ada, id));
    answer(&bob, event, "going");
    expects(&ada, event, &[(&bob, "going")]);
    community(&ada, &["ban", id, &bob.account]);
    expects(&ada, event, &[]);
    reaches(&bob, id, "state", &json!("banned"));
    refuses(&bob.shell, &["event", "answer", event, "maybe"], "banned");
}

#[test]
fn a_post_has_28_000_bytes_and_a_file_24_mb() {
    let ada = person("Ada");
    let id = &found(&ada);
    post(&ada, id, &"x".repeat(28_000));
    refuses(
        &ada.shell,
        &["post", "--community", id, &"x".repeat(30_000)],
        "28,000 in a private one",
    );
    let file = ada.shell.folder().join("a.wav");
    let words = [
        "post",
        "--community",
        id,
        "Scores",
        "--media",
        file.to_str().unwrap(),
    ];
    let write = |size| fs::write(&file, wav(&vec![1; size])).unwrap();
    write(24_000_000);
    ada.shell.run(&words).ok();
    write(24_900_000);
    refuses(&ada.shell, &words, "24 MB in a private one");
    assert_eq!(posts(&ada, id).len(), 2);
}

#[test]
fn a_member_who_leaves_gets_no_later_key() {
    let [ada, bob] = ["Ada", "Bob"].map(person);
    let id = &found(&ada);
    join(&bob, &link(&ada, id));
    until("the member", || members(&ada, id) == ["Ada", "Bob"]);
    ada.shell
        .run(&["invite", "revoke", text(&links(&ada)[0]["id"])])
        .ok();
    post(&ada, id, "While in it");
    show(&[&bob], id, &["While in it"]);

    // A copy of the data directory stands for a program that keeps the keys.
    let kept = restore(&bob);
    bob.shell.run(&["community", "leave", id]).ok();
    until("the departure", || members(&ada, id) == ["Ada"]);
    drop(bob);
    post(&ada, id, "After leaving");
    assert_eq!(decryptable(&kept, &ada.shell, id), ["While in it"]);
}

#[test]
fn after_a_departure_the_link_still_admits_while_everyone_is_off() {
    let mirror = mirror();
    let [mut ada, bob] = ["Ada", "Bob"].map(|name| member_of(&mirror, name));
    let id = &found(&ada);
    let url = &link(&ada, id);
    join(&bob, url);
    post(&ada, id, "Before");
    show(&[&bob], id, &["Before"]);
    let kept = restore(&bob);
    until("the member", || members(&ada, id) == ["Ada", "Bob"]);
    bob.shell.run(&["community", "leave", id]).ok();
    until("the departure", || members(&ada, id) == ["Ada"]);
    post(&ada, id, "After Bob left");
    go_offline(&mut ada, id);

    let cy = person("Cy");
    join(&cy, url);
    post(&cy, id, "From a newcomer");
    show(&[&cy], id, &["Before", "From a newcomer"]);
    reaches(&cy, id, "awaits_key", &json!(true));
    ada.start();
    show(
        &[&ada, &cy],
        id,
        &["Before", "After Bob left", "From a newcomer"],
    );
    reaches(&cy, id, "awaits_key", &json!(false));
    assert_eq!(decryptable(&kept, &ada.shell, id), ["Before"]);

    join(&bob, url);
    show(
        &[&bob],
        id,
        &["Before", "After Bob left", "From a newcomer"],
    );
    until("the return", || members(&ada, id) == ["Ada", "Bob", "Cy"]);
}

#[test]
fn a_link_for_two_admits_two_of_six_at_once() {
    let mirror = mirror();
    let ada = member_of(&mirror, "Ada");
    let id = &found(&ada);
    let link = &create(&ada, &["--community", id, "--uses", "2"])["link"];
    let all = ["A", "B", "C", "D", "E", "F"].map(person);
    let admitted = std::thread::scope(|scope| {
        let accept = |node: &Node| node.shell.run_with(&["invite", "accept"], text(link)).code == 0;
        let threads = all.each_ref().map(|node| scope.spawn(move || accept(node)));
        threads.map(|thread| thread.join().unwrap())
    });
    assert_eq!(admitted.iter().filter(|is_in| **is_in).count(), 2);
    until("the members", || members(&ada, id).len() == 3);
    assert_eq!(links(&ada)[0]["used"], 2);
}
