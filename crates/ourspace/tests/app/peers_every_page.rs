//! A browser walks every page of an account with content of each kind, and submits every form.

use serde_json::{Value, json};

use crate::{
    chain::{list, text},
    communities::public::{community, join, link, post, show},
    events::answers::{START, answer, create},
    invitations::links::person,
    messages::chats,
    mirrors::{hosting::mirror, operator::operator_link},
    nodes::{Node, until},
    observed::befriend,
    support::{browse, peers},
    tox::{conversation, send},
};

/// A mirror, its operator, and her friend. All that has a name has a long one without spaces.
fn club() -> [Node; 3] {
    let long = |start: &str, length: usize| format!("{start}{}", "W".repeat(length - start.len()));
    let mirror = mirror();
    let [ada, bob] = ["Ada", "Bob"].map(|name| person(&long(name, 80)));
    ada.shell
        .run(&["invite", "accept", &operator_link(&mirror, &[])])
        .ok();
    let id = community(&ada, &["create", &long("Choir", 80)])["id"].take();
    let id = text(&id);
    join(&bob, &link(&ada, id));
    befriend(&ada, &bob);
    let first = post(&ada, id, &long("Welcome", 200));
    show(&[&bob], id, &[&long("Welcome", 200)]);
    bob.shell.run(&["reply", &first, "Thanks"]).ok();
    bob.post(&[
        "Lunch?",
        "--poll",
        &long("Pizza", 80),
        "--poll",
        "Sushi",
        "--community",
        id,
    ]);
    bob.post(&[&long("Secret", 200), "--audience", "friends"]);
    bob.shell
        .run(&[
            "event",
            "create",
            &long("Concert", 80),
            "--start",
            START,
            "--place",
            &long("Hall", 80),
        ])
        .ok();
    answer(
        &bob,
        &create(&ada.shell, &["--audience", "public"]),
        "going",
    );
    ada.post(&["Later", "--at", START]);
    ada.post(&["Mine", "--audience", "friends"]);
    ada.shell
        .run(&["list", &long("List", 40), "--add", &bob.account])
        .ok();
    send(&bob, &ada.account, &long("Hello", 200));
    let group = chats::create(&[&ada, &bob]);
    send(&bob, &group, "Bye");
    until("the messages", || {
        [&bob.account, &group]
            .iter()
            .all(|with| !conversation(&ada, with, "id").is_empty())
    });
    ada.shell
        .run(&["chat", "rename", &group, &long("Altos", 80)])
        .ok();
    ada.shell
        .run(&["chat", "remove", &group, &bob.account])
        .ok();
    [mirror, ada, bob]
}

fn run(script: &str, ada: &Node, mut job: Value) -> Value {
    job["modules"] = json!(peers().join("node/node_modules"));
    job["app"] = json!(ada.app);
    job["shots"] = json!(std::env::var("OURSPACE_SHOTS").ok());
    let report = browse(script, &job);
    assert_eq!(report["complaints"], json!([]), "{report:#}");
    report
}

#[test]
fn no_page_scrolls_sideways_with_long_names_at_320_pixels() {
    let [_mirror, ada, _bob] = club();
    let report = run(include_str!("../peers/narrow.mjs"), &ada, json!({}));
    assert!(list(&report["pages"]).len() >= 60, "{report:#}");
}

#[test]
fn every_form_acts_once_on_a_double_tap() {
    let [_mirror, ada, _bob] = club();
    let report = run(include_str!("../peers/twice.mjs"), &ada, json!({}));
    assert!(list(&report["doubled"]).len() >= 70, "{report:#}");
}

#[test]
fn every_form_acts_once_after_a_lost_response() {
    let [_mirror, ada, _bob] = club();
    let report = run(
        include_str!("../peers/twice.mjs"),
        &ada,
        json!({ "cut": true }),
    );
    assert!(list(&report["repeated"]).len() >= 50, "{report:#}");
    for command in [&["community", "list"][..], &["chat", "list"]] {
        let all = ada.shell.json(command);
        assert_eq!(
            list(&all)
                .iter()
                .filter(|one| one["name"] == "Once")
                .count(),
            1,
            "{all}"
        );
    }
}

#[test]
fn forms_take_times_as_meant_ask_by_name_and_refuse_beside_the_field() {
    let ada = person("Ada");
    let days = [
        "event",
        "create",
        "Retreat",
        "--start",
        "2041-07-04",
        "--end",
        "2041-07-05",
    ];
    let job = json!({
        "event": ada.shell.json(&days)["id"],
        "community": community(&ada, &["create", "Choir"])["id"],
    });
    run(include_str!("../peers/refusals.mjs"), &ada, job);
}
