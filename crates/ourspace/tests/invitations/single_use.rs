//! Single-use invitations, and the links of groups.

use serde_json::{Value, json};

use crate::{
    chain::{list, text},
    messages::{
        chats::{agree, chat, group},
        direct::{catches_up, without_tox},
    },
    nodes::{Node, until},
    owner, schema,
    served::{Guest, Program},
    support::Shell,
    tox::{last, send},
};

fn create(shell: &Shell, options: &[&str]) -> String {
    let new = shell.json(&[&["invite", "create"], options].concat());
    schema::holds("invite-create", &new);
    text(&new["link"]).to_owned()
}

fn state(node: &Node, command: &str, link: &str) -> Value {
    let view = node
        .shell
        .run_with(&["invite", command, "--json"], link)
        .json();
    schema::holds("invitation", &view);
    view["state"].clone()
}

fn friendship(node: &Node, other: &Node) -> Value {
    let all = node.shell.json(&["friend"]);
    list(&all)
        .iter()
        .find(|one| one["account"] == other.account)
        .map_or(Value::Null, |one| one["state"].clone())
}

#[test]
fn an_invitation_makes_one_friend_who_is_never_online_with_the_inviter() {
    let [mut ada, mut bea, follower] = [(); 3].map(|()| without_tox(Shell::new()));
    ada.shell.run(&["profile", "--name", "Ada"]).ok();
    follower.follow(&ada.account, &ada);
    catches_up(&follower, &ada, "one");
    follower.wait_for_feed(&ada);
    let link = &create(&ada.shell, &[]);
    ada.stop();
    assert_eq!(
        bea.shell.json(&["invite", "show", link])["display_name"],
        "Ada"
    );
    bea.dial(&follower);
    assert_eq!(state(&bea, "accept", link), "waiting");
    until("the delivery", || {
        bea.shell.json(&["friend"])[0]["waiting"] == false
    });
    bea.stop();
    ada.start();
    ada.dial(&follower);
    until("the answer", || friendship(&ada, &bea) == "friends");
    ada.post(&["--audience", "friends", "secret"]);
    catches_up(&follower, &ada, "two");
    follower.wait_for_feed(&ada);
    ada.stop();
    bea.start();
    bea.dial(&follower);
    until("the post", || {
        bea.texts(&ada.account) == ["two", "secret", "one"]
    });
    assert_eq!(state(&bea, "show", link), "accepted");

    ada.start();
    ada.dial(&follower);
    ada.shell.run(&["friend", "remove", &bea.account]).ok();
    bea.dial(&ada);
    until("the removal", || friendship(&bea, &ada).is_null());
    for late in [&follower, &bea] {
        late.shell.run(&["friend", "add", link]).ok();
        until("the refusal", || state(late, "show", link) == "used");
        assert_eq!(friendship(&ada, late), "incoming");
    }
    state(&follower, "accept", &create(&ada.shell, &[]));
    until("the second invitation", || {
        friendship(&follower, &ada) == "friends"
    });
}

#[test]
fn revoking_and_restoring_end_an_invitation() {
    for is_restored in [false, true] {
        let mut shell = Shell::new();
        let link = create(&shell, &[]);
        if is_restored {
            shell.run(&["backup", "backup"]).ok();
            let old = std::mem::replace(&mut shell, Shell::empty());
            shell
                .run(&["restore", old.folder().join("backup").to_str().unwrap()])
                .ok();
            shell.run(&["held", "resume"]).ok();
        } else {
            shell.run(&["invite", "revoke"]).ok();
        }
        let [ada, bea, cy] = [shell, Shell::new(), Shell::new()].map(without_tox);
        bea.dial(&ada);
        state(&bea, "accept", &link);
        until("the request", || !friendship(&ada, &bea).is_null());
        state(&cy, "accept", &create(&ada.shell, &[]));
        until("a later invitation", || friendship(&ada, &cy) == "friends");
        assert_eq!(friendship(&ada, &bea), "incoming");
    }
}

#[test]
fn a_link_admits_anyone_to_a_group_but_not_after_a_removal() {
    let [ada, bea, cy] = [(); 3].map(|()| without_tox(Shell::new()));
    let created = chat(&ada, &["create", "Choir"]);
    let id = text(&created["id"]);
    let link = &create(&ada.shell, &["--group", "Choir"]);
    for guest in [&bea, &cy] {
        state(guest, "accept", link);
    }
    agree(&[&ada, &bea, &cy]);
    send(&cy, id, "hello");
    until("the message", || last(&bea, id)["text"] == "hello");
    assert_eq!(ada.shell.json(&["friend"]), json!([]));
    assert!(
        bea.shell
            .run(&["invite", "create", "--group", id])
            .refused(1)
            .contains("admin")
    );
    chat(&ada, &["remove", id, &cy.account]);
    until("the removal", || group(&cy)["state"] == "removed");
    assert!(
        cy.shell
            .run(&["invite", "accept", link])
            .refused(1)
            .contains("no longer a member")
    );
    chat(&bea, &["leave", id]);
    agree(&[&ada]);
    state(&bea, "accept", link);
    until("the request", || group(&bea)["awaits_approval"] == true);
    ada.shell.run(&["invite", "approve", &bea.account]).ok();
    agree(&[&ada, &bea]);
}

#[test]
fn bad_invitations_are_named_and_the_api_needs_its_scope() {
    let node = owner::node();
    let guest = Guest::enter(&node.app);
    let token = |scope| Program::new(&guest, &[("name", scope), ("writes", "1"), (scope, "1")]);
    let friends = token("friends");
    let messages = token("messages");
    let own = friends.json("POST /api/v1/invitations", "", "");
    let link = create(&Shell::new(), &[]);
    let mut old = ourspace_e2ee::invitation::Invitation::find(&link).unwrap();
    old.ticket = ourspace_e2ee::invitation::Ticket::new(&[0; 32], 1_700_000_000_000, [0; 6]);
    for (bad, cause) in [
        (text(&own["link"]), "your own"),
        (&link[..link.len() - 2], "incomplete"),
        (&old.encode(), "expired"),
    ] {
        assert!(
            node.shell
                .run(&["friend", "add", bad])
                .refused(1)
                .contains(cause)
        );
        assert!(
            guest
                .send("/invitation", &[("link", bad)])
                .text()
                .contains(cause)
        );
    }
    let body = &json!({ "invitation": link }).to_string();
    for (path, body) in [("", ""), ("/revocation", ""), ("/acceptance", body)] {
        assert_eq!(
            messages
                .call(&format!("POST /api/v1/invitations{path}"), "", body)
                .status,
            403
        );
    }
    assert_eq!(node.shell.json(&["friend"]), json!([]));
    assert_eq!(
        friends.json("POST /api/v1/invitations/acceptance", "", body)["state"],
        "waiting"
    );
}
