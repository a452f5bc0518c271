//! Invitation links that a mirror keeps.

use std::{collections::BTreeSet, thread};

use ourspace_e2ee::community::{Body, Entry};
use serde_json::{Value, json};

use crate::{
    chain::{list, text},
    communities::stores::entries,
    messages::{
        chats::{agree, chat, group, refuses},
        direct::{second_device, without_tox},
    },
    mirrors::hosting::{close_laptop, code, mirror, status},
    nodes::{Node, until},
    schema,
    support::Shell,
    tox::{conversation, send},
};

pub(crate) fn person(name: &str) -> Node {
    let shell = Shell::new();
    shell.run(&["profile", "--name", name]).ok();
    without_tox(shell)
}

pub(crate) fn member_of(mirror: &Node, name: &str) -> Node {
    let node = person(name);
    node.shell.run(&["host", "add", &code(&mirror.shell)]).ok();
    node
}

/// A group that a node owns, by its ID.
pub(crate) fn choir(owner: &Node) -> String {
    text(&chat(owner, &["create", "Choir"])["id"]).to_owned()
}

pub(crate) fn create(node: &Node, options: &[&str]) -> Value {
    let new = node.shell.json(&[&["invite", "create"], options].concat());
    schema::holds("invite-create", &new);
    new
}

/// Runs `invite accept` or `invite show`.
pub(crate) fn open(node: &Node, command: &str, link: &Value) -> Value {
    let view = node
        .shell
        .run_with(&["invite", command, "--json"], text(link))
        .json();
    schema::holds("invitation", &view);
    view
}

pub(crate) fn links(node: &Node) -> Vec<Value> {
    let all = node.shell.json(&["invite", "list"]);
    schema::holds("invite-list", &all);
    list(&all).to_vec()
}

pub(crate) fn texts(node: &Node, id: &str) -> BTreeSet<String> {
    conversation(node, id, "text").into_iter().collect()
}

fn guests(mirror: &Node) -> usize {
    let status = status(mirror);
    let users = list(&status["mirror"]["users"]).iter();
    users.filter(|one| !one["sponsor"].is_null()).count()
}

#[test]
fn a_club_joins_and_talks_while_its_organizer_is_off() {
    let mirror = mirror();
    mirror.shell.run(&["host", "allowance", "20"]).ok();
    let mut ada = member_of(&mirror, "Ada");
    let id = &choir(&ada);
    chat(&ada, &["describe", id, "Tuesdays at 7 <b>\r\nBring music"]);
    send(&ada, id, "before anyone came");
    let new = create(&ada, &["--group", id, "--uses", "6"]);
    assert!(
        text(&new["url"]).len() <= 100 && new["on_mirror"] == true,
        "{new}"
    );
    assert_eq!((guests(&mirror), &new["places"]), (0, &json!(20)));
    close_laptop(&mut ada);

    // More people than uses, at the same moment.
    let mut all = Vec::from_iter((0..8).map(|number| person(&format!("Singer {number}"))));
    let refusals = thread::scope(|scope| {
        let url = text(&new["url"]);
        let shells = all.iter().map(|node| &node.shell);
        let tries = Vec::from_iter(
            shells.map(|shell| scope.spawn(move || shell.run(&["invite", "accept", url]))),
        );
        Vec::from_iter(tries.into_iter().map(|one| one.join().unwrap()))
    });
    let mut members = Vec::new();
    for (node, outcome) in all.drain(..).zip(refusals) {
        if group(&node).is_null() {
            assert!(outcome.refused(1).contains("as often as it allows"));
            assert_eq!(status(&node)["hosts"], json!([]));
        } else {
            members.push(node);
        }
    }
    assert_eq!((members.len(), guests(&mirror)), (6, 6));
    for node in &members {
        assert_eq!(group(node)["description"], "Tuesdays at 7 <b>\nBring music");
        until("everyone's join", || {
            list(&group(node)["members"]).len() == 7
        });
    }
    let said = BTreeSet::from_iter(members.iter().map(|node| format!("I am {}", node.account)));
    for node in &members {
        send(node, id, &format!("I am {}", node.account));
    }
    for node in &members {
        for text in &said {
            let what = format!("{text:?} at {}", node.account);
            until(&what, || texts(node, id).contains(text));
        }
        assert_eq!(texts(node, id), said);
        let is_a_node = |entry: &Entry| matches!(&entry.content.body, Body::Holder { addresses, .. } if addresses.is_empty());
        assert!(
            !entries(&node.shell, id).iter().any(is_a_node),
            "a guest has announced its node"
        );
    }
    members.iter_mut().for_each(close_laptop);

    ada.start();
    until("the newcomers' messages", || {
        texts(&ada, id).is_superset(&said)
    });
    assert_eq!(links(&ada)[0]["used"], 6);
    send(&ada, id, "welcome");
    members[0].start();
    until("the welcome", || texts(&members[0], id).contains("welcome"));
    assert!(!texts(&members[0], id).contains("before anyone came"));
    let followed = members[0].shell.json(&["chat", "follow", id]);
    schema::holds("chat-follow", &followed);
    assert_eq!(list(&followed["followed"]).len(), 6);
    assert_eq!(members[0].followed(&ada.account)["quiet"], true);
}

#[test]
fn a_newcomer_writes_at_once_and_leaves_before_anyone_returns() {
    let mirror = mirror();
    let mut ada = member_of(&mirror, "Ada");
    let id = &choir(&ada);
    let new = create(&ada, &["--group", id]);
    assert!(text(&new["link"]).contains("~ourspace-mirror:"));
    close_laptop(&mut ada);
    let mut bea = person("Bea");
    assert_eq!(open(&bea, "show", &new["url"])["group_name"], "Choir");
    assert_eq!(open(&bea, "accept", &new["url"])["state"], "accepted");
    send(&bea, id, "first");
    close_laptop(&mut bea);

    // The long form names the mirror too.
    let cy = member_of(&mirror, "Cy");
    open(&cy, "accept", &new["link"]);
    until("the join", || {
        group(&cy)["members"]
            .as_array()
            .is_some_and(|all| all.len() == 3)
    });
    ada.start();
    until("the message", || texts(&ada, id).contains("first"));
    send(&ada, id, "second");
    until("the answer", || texts(&cy, id).contains("second"));
    assert!(!texts(&cy, id).contains("first"));
}

#[test]
fn any_admin_revokes_any_link_and_its_members_stay() {
    let mirror = mirror();
    let ada = member_of(&mirror, "Ada");
    let id = &choir(&ada);
    let first = create(&ada, &["--group", id, "--uses", "3"]);
    let mut bea = person("Bea");
    open(&bea, "accept", &first["url"]);
    agree(&[&ada, &bea]);
    refuses(
        &bea.shell,
        &["invite", "revoke", text(&first["id"])],
        "no such link",
    );
    chat(&ada, &["admin", id, &bea.account]);
    until("the owner's link", || links(&bea).len() == 1);
    let [second, third] = [(); 2].map(|()| create(&bea, &["--group", id, "--uses", "3"]));
    close_laptop(&mut bea);

    let desktop = second_device(&ada);
    until("the links on another device", || links(&desktop).len() == 3);
    assert!(links(&desktop).iter().all(|link| link["url"].is_null()));
    let [cy, dan] = ["Cy", "Dan"].map(person);
    open(&cy, "accept", &second["url"]);
    let revoked = desktop
        .shell
        .json(&["invite", "revoke", text(&second["id"])]);
    schema::holds("invite-revoke", &revoked);
    assert_eq!(revoked["pending"], false);
    for form in ["url", "link"] {
        refuses(
            &dan.shell,
            &["invite", "accept", text(&second[form])],
            "revoked",
        );
    }
    // A dismissed admin's links end too.
    chat(&ada, &["admin", id, &bea.account, "--undo"]);
    until("the dismissal", || {
        links(&ada).len() == 1 && ada.shell.json(&["host"])["safe_to_close"] == true
    });
    refuses(
        &dan.shell,
        &["invite", "accept", text(&third["url"])],
        "revoked",
    );
    bea.start();
    agree(&[&ada, &bea, &cy]);
    assert_eq!(group(&dan), Value::Null);
    chat(&ada, &["remove", id, &cy.account]);
    until("the removal", || group(&cy)["state"] == "removed");
    refuses(
        &cy.shell,
        &["invite", "accept", text(&first["url"])],
        "no longer a member",
    );
    assert_eq!(
        Vec::from_iter(links(&ada).iter().map(|link| link["id"].clone())),
        [first["id"].clone()]
    );
}

#[test]
fn bad_links_and_options_are_named_and_cost_no_use() {
    let mirror = mirror();
    let ada = member_of(&mirror, "Ada");
    let id = &choir(&ada);
    for (option, value, cause) in [
        ("--uses", "0", "1 to 1,000"),
        ("--uses", "1001", "1 to 1,000"),
        ("--expires", "181d", "180 days"),
        ("--expires", "2001-01-01", "180 days"),
        ("--expires", "soon", "duration"),
    ] {
        assert!(
            ada.shell
                .run(&["invite", "create", option, value])
                .refused(2)
                .contains(cause)
        );
    }
    let brief = create(&ada, &["--group", id, "--expires", "1s"]);
    let new = create(
        &ada,
        &["--group", id, "--uses", "1000", "--expires", "180d"],
    );
    let bea = person("Bea");
    let url = text(&new["url"]);
    refuses(
        &bea.shell,
        &["invite", "accept", &url[..url.len() - 1]],
        "incomplete",
    );
    let mistyped = format!("{}#{}", url.split('#').next().unwrap(), "a".repeat(26));
    refuses(
        &bea.shell,
        &["invite", "accept", &mistyped],
        "does not know this link",
    );
    until("the expiry", || links(&ada).len() == 1);
    refuses(
        &bea.shell,
        &["invite", "accept", text(&brief["url"])],
        "expired",
    );
    refuses(&ada.shell, &["invite", "accept", url], "your own");
    assert_eq!((&links(&ada)[0]["used"], guests(&mirror)), (&json!(0), 0));
    let (start, end) = url.split_at(url.len() - 10);
    let wrapped = json!(format!("\u{feff}Join us:\r\n> {start}\r\n> {end}.\r\n"));
    assert_eq!(open(&bea, "accept", &wrapped)["state"], "accepted");
}

mod slow {
    use super::*;

    #[test]
    fn an_applicant_is_told_to_wait_and_sees_nobody_until_approved() {
        let mirror = mirror();
        let mut ada = member_of(&mirror, "Ada");
        let id = &choir(&ada);
        let new = create(&ada, &["--group", id, "--approve"]);
        close_laptop(&mut ada);
        let [mut bea, cy] = ["Bea", "Cy"].map(person);
        for node in [&bea, &cy] {
            assert_eq!(open(node, "accept", &new["url"])["awaits_approval"], true);
            let group = group(node);
            assert_eq!(
                (&group["awaits_approval"], &group["members"]),
                (&json!(true), &json!([]))
            );
        }
        assert_eq!(guests(&mirror), 0);
        bea.stop();

        ada.start();
        until("the requests", || {
            list(&links(&ada)[0]["requests"]).len() == 2
        });
        assert_eq!(links(&ada)[0]["requests"][0]["display_name"], "Bea");
        ada.shell.run(&["invite", "approve", &bea.account]).ok();
        ada.shell.run(&["invite", "decline", "--all"]).ok();
        refuses(
            &ada.shell,
            &["invite", "approve", &cy.account],
            "no such request",
        );
        close_laptop(&mut ada);
        until("the refusal", || group(&cy)["refusal"] == "declined");
        assert_eq!(open(&cy, "show", &new["url"])["refusal"], "declined");
        refuses(
            &cy.shell,
            &["invite", "accept", text(&new["url"])],
            "declined",
        );

        bea.start();
        until("the approval", || {
            open(&bea, "show", &new["url"])["state"] == "accepted"
        });
        send(&bea, id, "thank you");
        close_laptop(&mut bea);
        assert_eq!(guests(&mirror), 1);
        ada.start();
        until("the message", || texts(&ada, id).contains("thank you"));
        assert_eq!(links(&ada)[0]["used"], 1);
    }

    #[test]
    fn a_friends_link_is_reused_includes_earlier_posts_and_is_revoked_from_another_device() {
        let mirror = mirror();
        mirror.shell.run(&["host", "allowance", "1"]).ok();
        let ada = member_of(&mirror, "Ada");
        ada.post(&["--audience", "friends", "earlier"]);
        let made = ada
            .shell
            .run(&["invite", "create", "--uses", "3", "--history", "--json"]);
        assert!(made.err.contains("only one more"));
        let new = made.json();
        let [bea, cy, dan] = ["Bea", "Cy", "Dan"].map(person);
        for node in [&bea, &cy] {
            open(node, "accept", &new["url"]);
            until("the request", || {
                links(&ada)
                    .iter()
                    .any(|link| link["requests"][0]["account"] == node.account)
            });
            let page = crate::served::Guest::enter(&ada.app).page("/invite");
            let form = format!(r#"name="account" value="{}""#, node.account);
            assert!(page.contains(&form) && !page.contains("sent you a friend request"));
            // Chat starts at once, but friends-only posts wait for the confirmation.
            send(node, &ada.account, "Hello");
            until("the message", || {
                conversation(&ada, &node.account, "text") == ["Hello"]
            });
            send(&ada, &node.account, "Welcome");
            until("the reply", || {
                conversation(node, &ada.account, "text").len() == 2
            });
            assert_eq!(node.texts(&ada.account), [""; 0]);
            ada.shell.run(&["invite", "approve", &node.account]).ok();
            until("the earlier post", || {
                node.texts(&ada.account) == ["earlier"]
            });
        }
        // The allowance bounds guests, but not friends who can do without a mirror.
        assert_eq!((guests(&mirror), &status(&cy)["hosts"]), (1, &json!([])));

        let desktop = second_device(&ada);
        until("the link on another device", || {
            links(&desktop).iter().any(|link| link["used"] == 2)
        });
        desktop
            .shell
            .run(&["invite", "revoke", text(&new["id"])])
            .ok();
        refuses(
            &dan.shell,
            &["invite", "accept", text(&new["url"])],
            "revoked",
        );
        until("the revocation", || {
            links(&ada).iter().all(|link| link["id"] != new["id"])
        });
    }

    #[test]
    fn a_full_group_refuses_without_spending_a_use() {
        let mirror = mirror();
        let ada = member_of(&mirror, "Ada");
        let id = &choir(&ada);
        let invited = Vec::from_iter((1..1_000).map(|number| format!("0x{number:040}")));
        let mut add = vec!["add", id];
        add.extend(invited.iter().map(String::as_str));
        chat(&ada, &add);
        let new = create(&ada, &["--group", id, "--uses", "1"]);
        let bea = person("Bea");
        refuses(
            &bea.shell,
            &["invite", "accept", text(&new["url"])],
            "the group is full",
        );
        assert_eq!((group(&bea), guests(&mirror)), (Value::Null, 0));
        chat(&ada, &["remove", id, &invited[0]]);
        until("the removal", || {
            ada.shell.json(&["held"])["items"] == json!([])
        });
        ada.shell.run(&["host", "wait"]).ok();
        open(&bea, "accept", &new["url"]);
        // After a removal, the link asks for approval.
        until("the request", || {
            ada.shell.run(&["invite", "approve", &bea.account]).code == 0
        });
        until("the members", || {
            list(&group(&bea)["members"]).len() == 1_000
        });
    }
}
