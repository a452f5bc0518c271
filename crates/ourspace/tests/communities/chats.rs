//! The chats inside a community.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use super::{
    private,
    public::{self, community, join, link},
};
use crate::{
    chain::{list, text},
    invitations::links::{member_of, person, texts},
    messages::chats::{chat, refuses, restore},
    mirrors::hosting::mirror,
    nodes::{Node, until},
    served::Guest,
    tox::send,
};

fn create(node: &Node, name: &str, options: &[&str]) -> String {
    text(&chat(node, &[&["create", name], options].concat())["id"]).to_owned()
}

fn view(node: &Node, id: &str) -> Value {
    let all = node.shell.json(&["chat", "list"]);
    list(&all)
        .iter()
        .find(|chat| chat["id"] == id)
        .cloned()
        .unwrap_or_default()
}

fn have_members(nodes: &[&Node], id: &str) {
    let expected = BTreeSet::from_iter(nodes.iter().map(|node| node.account.as_str()));
    for node in nodes {
        until("the members", || {
            let members = view(node, id)["members"]
                .as_array()
                .cloned()
                .unwrap_or_default();
            let joined = members.iter().filter(|member| member["joined"] == true);
            BTreeSet::from_iter(joined.map(|member| text(&member["account"]))) == expected
        });
    }
}

fn says(from: &Node, id: &str, words: &str, readers: &[&Node]) {
    send(from, id, words);
    for node in readers {
        until(words, || texts(node, id).contains(words));
    }
}

fn offered(node: &Node, club: &str) -> Vec<String> {
    let all = community(node, &["show", club])["child_chats"].clone();
    list(&all)
        .iter()
        .map(|chat| text(&chat["name"]).to_owned())
        .collect()
}

#[test]
fn joining_a_community_joins_its_chat_and_a_ban_ends_both_while_the_chats_owner_is_off() {
    let mirror = mirror();
    let mut ada = member_of(&mirror, "Ada");
    let club = &private::found(&ada);
    let main = &create(&ada, "Main", &["--community", club]);
    send(&ada, main, "Welcome");
    let poster = link(&ada, club);
    let [bea, cy, dan] = ["Bea", "Cy", "Dan"].map(person);
    [&bea, &cy, &dan]
        .iter()
        .for_each(|node| join(node, &poster));
    have_members(&[&ada, &bea, &cy, &dan], main);
    assert_eq!(view(&bea, main)["community"], *club);
    until("the history", || texts(&bea, main).contains("Welcome"));
    assert_eq!(bea.shell.json(&["message", "settings", main])["unread"], 0);
    refuses(
        &ada.shell,
        &["invite", "create", "--group", main],
        "no links of its own",
    );
    community(&ada, &["appoint", club, &bea.account]);
    until("the admin", || {
        list(&view(&bea, main)["members"])
            .iter()
            .filter(|member| member["admin"] == true)
            .count()
            == 2
    });
    crate::mirrors::hosting::close_laptop(&mut ada);

    says(&cy, main, "Hello", &[&bea, &dan]);
    bea.shell.run(&["community", "ban", club, &cy.account]).ok();
    bea.shell.run(&["host", "wait"]).ok();
    says(&dan, main, "Without Cy", &[&bea]);
    until("the removal", || view(&cy, main)["state"] == "removed");
    assert!(!texts(&cy, main).contains("Without Cy"));
    refuses(
        &cy.shell,
        &["chat", "join", main],
        "not a member of this chat's community",
    );

    dan.shell.run(&["community", "leave", club]).ok();
    until("the departure", || view(&dan, main)["state"] == "left");
    ada.start();
    have_members(&[&ada, &bea], main);
}

#[test]
fn an_open_chat_is_joined_by_choice_and_one_by_invitation_is_closed_to_moderators() {
    let ada = person("Ada");
    let club = &public::found(&ada);
    let main = &create(&ada, "Main", &["--community", club]);
    let altos = &create(&ada, "Altos", &["--community", club, "--access", "open"]);
    let poster = link(&ada, club);
    let [bea, cy] = ["Bea", "Cy"].map(person);
    [&bea, &cy].iter().for_each(|node| join(node, &poster));
    have_members(&[&ada, &bea, &cy], main);
    chat(&cy, &["leave", main]);
    until("the list", || offered(&bea, club) == ["Altos", "Main"]);
    assert_eq!(view(&bea, altos), Value::Null);
    let app = Guest::enter(&bea.app);
    assert!(
        app.page(&format!("/communities/{club}"))
            .contains(&format!("action=\"/chats/{altos}\""))
    );
    app.send(&format!("/chats/{altos}"), &[("change", "join")]);
    have_members(&[&ada, &bea], altos);
    says(&bea, altos, "Hello altos", &[&ada]);
    chat(&ada, &["rename", altos, "Altos 1"]);
    until("the new name", || offered(&cy, club) == ["Altos 1", "Main"]);

    refuses(
        &bea.shell,
        &["chat", "create", "Mine", "--community", club],
        "only a moderator",
    );
    bea.dial(&cy);
    let board = &create(
        &bea,
        "Board",
        &[&cy.account, "--community", club, "--access", "invitation"],
    );
    until("the invitation", || view(&cy, board)["state"] == "invited");
    chat(&cy, &["join", "Board"]);
    have_members(&[&bea, &cy], board);
    says(&cy, board, "Among us", &[&bea]);
    assert_eq!(offered(&ada, club), ["Altos 1", "Main"]);
    refuses(&ada.shell, &["chat", "join", board], "no such group");

    // Cy has left the chat for everyone, and stays out until he joins it himself.
    assert_eq!(view(&cy, main)["state"], "left");
    chat(&cy, &["join", "Main"]);
    have_members(&[&ada, &bea, &cy], main);
    chat(&bea, &["leave", altos]);
    have_members(&[&ada], altos);
    chat(&ada, &["leave", altos]);
    until("the end of the listing", || {
        offered(&cy, club) == ["Board", "Main"]
    });
    assert_eq!(
        community(&cy, &["show", club])["child_chats"][0]["joined"],
        json!(true)
    );
}

#[test]
fn a_moderator_unlists_a_chat_and_an_unban_brings_back_the_others() {
    let mirror = mirror();
    let ada = member_of(&mirror, "Ada");
    let club = &private::found(&ada);
    let [main, concert] =
        &["Main", "Concert"].map(|name| create(&ada, name, &["--community", club]));
    let mut bea = person("Bea");
    join(&bea, &link(&ada, club));
    have_members(&[&ada, &bea], concert);
    have_members(&[&ada, &bea], main);
    assert_eq!(
        view(&bea, main)["community_name"],
        community(&bea, &["show", club])["name"]
    );
    let unlist = |name| ["community", "edit", club, "--remove-chat", name];
    refuses(&ada.shell, &unlist("Tour"), "does not list that chat");
    ada.shell.run(&unlist("concert")).ok();
    says(&bea, concert, "Still here", &[&ada]);

    bea.stop();
    community(&ada, &["ban", club, &bea.account]);
    ada.shell.run(&["host", "wait"]).ok();
    send(&bea, main, "Too late");
    bea.start();
    until("the removal", || view(&bea, main)["state"] == "removed");
    let lines = bea.shell.run(&["message", "list", "Main"]).out;
    assert!(lines.contains("(not sent: "), "{lines}");

    community(&ada, &["unban", club, &bea.account]);
    have_members(&[&ada, &bea], main);
    says(&ada, main, "Welcome back", &[&bea]);
    assert_eq!(offered(&bea, club), ["Main"]);
}

#[test]
fn a_restored_device_passes_on_a_chats_history() {
    let mirror = mirror();
    let mut ada = member_of(&mirror, "Ada");
    let club = &private::found(&ada);
    let main = &create(&ada, "Main", &["--community", club]);
    let poster = link(&ada, club);
    send(&ada, main, "Before");
    crate::mirrors::hosting::close_laptop(&mut ada);
    let ada = crate::owner::beside(restore(&ada), &mirror);
    let bea = person("Bea");
    join(&bea, &poster);
    have_members(&[&ada, &bea], main);
    until("the history", || texts(&bea, main).contains("Before"));
}

#[test]
fn a_newcomer_gets_the_history_without_its_disappearing_messages() {
    let ada = person("Ada");
    let club = &private::found(&ada);
    let main = &create(&ada, "Main", &["--community", club]);
    let poster = link(&ada, club);
    let [bea, cy] = ["Bea", "Cy"].map(person);
    join(&bea, &poster);
    have_members(&[&ada, &bea], main);
    let set_timer = |value| {
        ada.shell
            .run(&["message", "settings", main, "--timer", value])
            .ok();
    };
    says(&ada, main, "Before", &[&bea]);
    set_timer("1d");
    says(&ada, main, "For a day", &[&bea]);
    set_timer("off");
    says(&ada, main, "After", &[&bea]);
    set_timer("1d");

    join(&cy, &poster);
    have_members(&[&ada, &bea, &cy], main);
    until("the history", || {
        ["Before", "After"]
            .iter()
            .all(|words| texts(&cy, main).contains(*words))
    });
    says(&ada, main, "For all three", &[&bea, &cy]);
    assert!(!texts(&cy, main).contains("For a day"));
}
