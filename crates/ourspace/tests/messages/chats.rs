//! Group chats on real nodes.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use super::direct::second_device;
use crate::{
    chain::{list, text},
    nodes::{Node, until},
    observed::containing,
    owner, schema,
    served::{Guest, Program},
    support::Shell,
    tox::{conversation, follow_each_other, last, received, send, send_file},
};

pub(crate) fn chat(node: &Node, arguments: &[&str]) -> Value {
    let group = node.shell.json(&[&["chat"], arguments].concat());
    schema::holds("chat", &group);
    group
}

/// The node's first group, or null.
pub(crate) fn group(node: &Node) -> Value {
    let all = node.shell.json(&["chat", "list"]);
    schema::holds("chat-list", &all);
    all[0].clone()
}

pub(crate) fn join(node: &Node, id: &str) {
    until("the invitation", || group(node)["state"] == "invited");
    chat(node, &["join", id]);
}

/// Waits until exactly these are the members, on each of them.
pub(crate) fn agree(nodes: &[&Node]) {
    let expected: BTreeSet<_> = nodes
        .iter()
        .map(|one| (one.account.clone(), true))
        .collect();
    for node in nodes {
        until("the members", || {
            let members = group(node)["members"]
                .as_array()
                .cloned()
                .unwrap_or_default();
            expected
                == members
                    .iter()
                    .map(|one| {
                        (
                            text(&one["account"]).to_owned(),
                            one["joined"] == true && one["needs_update"] == false,
                        )
                    })
                    .collect()
        });
    }
}

/// A group that the first node owns. The others know only that one.
pub(crate) fn create(nodes: &[&Node]) -> String {
    let mut arguments = vec!["create", "Family"];
    for node in &nodes[1..] {
        node.dial(nodes[0]);
        arguments.push(&node.account);
    }
    let id = text(&chat(nodes[0], &arguments)["id"]).to_owned();
    nodes[1..].iter().for_each(|node| join(node, &id));
    agree(nodes);
    id
}

pub(crate) fn show(nodes: &[&Node], id: &str, texts: &[&str]) {
    nodes.iter().for_each(|node| {
        until(&format!("{texts:?}"), || {
            conversation(node, id, "text") == texts
        })
    });
}

pub(crate) fn refuses(shell: &Shell, arguments: &[&str], reason: &str) {
    let done = shell.run(arguments);
    assert!(
        done.refused(1).contains(reason),
        "{arguments:?}: {}",
        done.err
    );
}

#[test]
fn strangers_chat_in_a_group_and_a_removed_member_reads_no_more() {
    let [ada, bea, cy] = [(); 3].map(|()| owner::node());
    let id = &create(&[&ada, &bea, &cy]);
    send(&bea, id, "one");
    show(&[&ada, &cy], id, &["one"]);
    assert_eq!(last(&cy, id)["from"], bea.account);
    refuses(
        &cy.shell,
        &["chat", "remove", id, &bea.account],
        "only an admin",
    );
    bea.post(&["A public post"]);
    assert_eq!(
        [
            cy.shell.json(&["timeline"]),
            cy.shell.json(&["message", "contacts"])
        ],
        [json!([]), json!([])]
    );

    cy.follow(&ada.account, &ada);
    chat(&ada, &["remove", id, &cy.account]);
    send(&ada, id, "zqwithoutcy");
    show(&[&bea], id, &["one", "zqwithoutcy"]);
    until("the removal", || group(&cy)["state"] == "removed");
    refuses(
        &cy.shell,
        &["message", "send", id, "x"],
        "no longer a member",
    );

    chat(&ada, &["add", id, &cy.account]);
    join(&cy, id);
    agree(&[&ada, &bea, &cy]);
    let earlier = conversation(&ada, id, "id").remove(1);
    ada.shell
        .run(&["message", "edit", id, &earlier, "zqwithoutcy!"])
        .ok();
    send_file(&bea, id, "notes.txt", b"for everyone");
    assert_eq!(received(&cy, id, "notes.txt"), b"for everyone");
    chat(&ada, &["leave", id]);
    agree(&[&bea, &cy]);
    chat(&bea, &["rename", id, "Cousins"]);
    until("the name", || group(&cy)["name"] == "Cousins");
    assert!(
        Guest::enter(&cy.app)
            .page(&format!("/messages/{id}"))
            .contains("left the group")
    );
    assert_eq!(conversation(&cy, id, "text"), ["one", "notes.txt"]);
    assert_eq!(containing(cy.shell.folder(), b"zqwithoutcy"), [""; 0]);
}

/// Backs up a node, and restores that into a new data directory.
pub(crate) fn restore(node: &Node) -> Shell {
    node.shell.run(&["backup", "backup"]).ok();
    let restored = Shell::empty();
    let backup = node.shell.folder().join("backup");
    restored.run(&["restore", backup.to_str().unwrap()]).ok();
    restored
}

#[test]
fn bad_changes_are_refused_and_invitations_are_limited() {
    let shell = Shell::new();
    let accounts = Vec::from_iter((1..=1_000).map(|number| format!("0x{number:040}")));
    let mut arguments = vec!["chat", "create", "Full"];
    arguments.extend(accounts.iter().map(String::as_str));
    refuses(&shell, &arguments, "at most 1,000");
    let extra = arguments.pop().unwrap();
    assert_eq!(list(&shell.json(&arguments)["members"]).len(), 1_000);
    refuses(&shell, &["chat", "add", "full", extra], "at most 1,000");
    refuses(&shell, &["chat", "remove", "full", extra], "not a member");
    refuses(&shell, &["chat", "create", " "], "name");
    refuses(&shell, &["chat", "join", &"AB".repeat(32)], "no such group");
    assert_eq!(list(&shell.json(&["chat", "list"])).len(), 1);

    let [ada, bea] = [(); 2].map(|()| owner::node());
    ada.dial(&bea);
    (0..7).for_each(|_| drop(chat(&ada, &["create", "Spam", &bea.account])));
    until("the limit", || {
        bea.shell.json(&["friend", "stats"])["dropped_requests"] == 2
    });
    assert_eq!(list(&bea.shell.json(&["chat", "list"])).len(), 5);
}

#[test]
fn the_api_manages_a_group_with_the_messages_scope() {
    let node = owner::node();
    let id = create(&[&node]);
    let guest = Guest::enter(&node.app);
    let token = |scope| Program::new(&guest, &[("name", scope), ("writes", "1"), (scope, "1")]);
    let without = token("friends");
    let with = token("messages");
    let other = format!("0x{}", "1".repeat(40));
    send(&node, &id, "hello");
    let message = &format!("/contacts/ID/messages/{}", text(&last(&node, &id)["id"]));
    let picture =
        json!({ "picture": data_encoding::BASE64.encode(&super::files::photo("x")) }).to_string();
    for (method, path, body, expected) in [
        ("POST", "/chats", r#"{"name":"Work"}"#, "Work"),
        ("GET", "/chats", "", "Work"),
        ("PATCH", "/chats/ID", &picture, r#""picture":true"#),
        ("GET", "/chats/ID/picture", "", "UklGR"),
        ("PUT", "/chats/ID/members/WHO", "", &other),
        ("PUT", "/chats/ID/admins/WHO", "", &other),
        ("DELETE", "/chats/ID/admins/WHO", "", r#""admin":false"#),
        ("DELETE", "/chats/ID/members/WHO", "", "Family"),
        ("PATCH", "/contacts/ID", r#"{"draft":"later"}"#, "later"),
        ("PATCH", message, r#"{"text":"hi"}"#, "edited"),
        ("PATCH", message, r#"{"reaction":"👍"}"#, "👍"),
        ("DELETE", &format!("{message}/everyone"), "", ""),
        ("GET", "/contacts/ID/messages", "", "[]"),
        ("DELETE", "/chats/ID/membership", "", "left"),
        ("GET", "/chats/ID", "", "left"),
    ] {
        let line = format!(
            "{method} /api/v1{}",
            path.replace("ID", &id).replace("WHO", &other)
        );
        assert_eq!(without.call(&line, "", body).status, 403, "{line}");
        let answer = with.call(&line, "", body).text();
        assert!(
            answer.contains(expected) && !answer.contains("detail"),
            "{line}: {answer}"
        );
    }
}

mod slow {
    use super::*;

    #[test]
    fn a_new_device_and_a_restored_backup_have_the_group() {
        let [ada, mut bea] = [(); 2].map(|()| owner::node());
        follow_each_other(&ada, &bea);
        let id = &create(&[&ada, &bea]);
        send(&bea, id, "one");
        show(&[&ada], id, &["one"]);
        let laptop = second_device(&ada);
        show(&[&laptop], id, &["one"]);
        send(&laptop, id, "two");
        show(&[&ada, &bea], id, &["one", "two"]);

        let unread = || laptop.shell.json(&["message", "settings", id]);
        assert_eq!(unread()["unread"], 1);
        ada.shell.run(&["message", "list", id, "--mark-read"]).ok();
        ada.shell.run(&["message", "settings", id, "--mute"]).ok();
        until("the read state", || {
            unread()["unread"] == 0 && unread()["muted"] == true
        });

        bea.stop();
        send(&ada, id, "gap");
        let restored = owner::beside(restore(&bea), &ada);
        show(&[&restored], id, &["one", "two", "gap"]);
        send(&restored, "Family", "three");
        show(&[&ada], id, &["one", "two", "gap", "three"]);
        send(&ada, id, "four");
        show(
            &[&restored, &laptop],
            id,
            &["one", "two", "gap", "three", "four"],
        );
    }
}
