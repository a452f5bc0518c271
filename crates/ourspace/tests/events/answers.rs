//! Events, and the answers that only their organizer reads.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use crate::{
    chain::{list, text},
    feeds::everyday::pair,
    invitations::links::{member_of, person},
    messages::{
        chats::refuses,
        direct::{second_device, without_tox},
    },
    mirrors::{
        backups,
        hosting::{close_laptop, code, mirror},
    },
    nodes::{Node, until},
    observed::befriend,
    owner::{Phrases, is_notified, set_clock},
    schema,
    served::{Guest, Program},
    support::Shell,
};

pub(crate) const START: &str = "2041-05-01T19:00+02:00";

/// Runs `event` with a subcommand that prints the event.
pub(crate) fn event(shell: &Shell, arguments: &[&str]) -> Value {
    let item = shell.json(&[&["event"], arguments].concat());
    schema::holds("item", &item);
    item
}

/// Posts an event, and returns its link.
pub(crate) fn create(shell: &Shell, options: &[&str]) -> String {
    let new = event(
        shell,
        &[&["create", "Rehearsal", "--start", START], options].concat(),
    );
    text(&new["uri"]).to_owned()
}

/// The event with a link, or null until the node has it.
fn shown(node: &Node, link: &str) -> Value {
    let all = node.shell.json(&["event", "list"]);
    schema::holds("event-list", &all);
    let found = list(&all).iter().find(|one| one["uri"] == link);
    found.map_or(Value::Null, |one| one["event"].clone())
}

pub(crate) fn answer(node: &Node, link: &str, answer: &str) {
    until("the event", || !shown(node, link).is_null());
    assert_eq!(
        event(&node.shell, &["answer", link, answer])["event"]["own_answer"],
        answer
    );
}

fn guests(organizer: &Node, link: &str) -> BTreeMap<String, String> {
    let all = organizer.shell.json(&["event", "guests", link]);
    schema::holds("event-guests", &all);
    let pair = |one: &Value| {
        (
            text(&one["account"]).to_owned(),
            text(&one["answer"]).to_owned(),
        )
    };
    list(&all).iter().map(pair).collect()
}

pub(crate) fn expects(organizer: &Node, link: &str, answers: &[(&Node, &str)]) {
    let pair = |(node, answer): &(&Node, &str)| (node.account.clone(), (*answer).to_owned());
    let expected = BTreeMap::from_iter(answers.iter().map(pair));
    until("the answers", || guests(organizer, link) == expected);
}

/// Whether any file of a node's public feed contains a text.
fn exports(node: &Node, text: &str) -> bool {
    node.shell.run(&["export", "export"]).ok();
    let mut grep = std::process::Command::new("grep");
    grep.args(["-rqF", text])
        .arg(node.shell.folder().join("export"));
    grep.status().unwrap().success()
}

#[test]
fn an_answer_and_its_notification_come_back_from_the_mirror() {
    let mirror = mirror();
    let (phrases, shell) = Phrases::create();
    let mut ada = backups::join(shell, &code(&mirror.shell));
    let bob = member_of(&mirror, "Bob");
    bob.follow(&ada.account, &mirror);
    let link = &create(&ada.shell, &[]);
    ada.shell.run(&["host", "backup"]).ok();
    answer(&bob, link, "going");
    until("the notification", || is_notified(&ada, "event_going"));
    close_laptop(&mut ada);

    let shell = Shell::empty();
    backups::restore(
        &shell,
        &phrases.recovery,
        &["--mirror", &code(&mirror.shell)],
    )
    .ok();
    let new = without_tox(shell);
    expects(&new, link, &[(&bob, "going")]);
    until("the notification", || is_notified(&new, "event_going"));
}

#[test]
fn only_the_organizer_sees_answers_and_guests_hear_of_changes() {
    let (ada, bob) = pair();
    let cy = person("Cy");
    cy.follow(&ada.account, &ada);
    let link = &create(
        &ada.shell,
        &["--end", "2041-05-01T21:00+02:00", "--place", "Hall <b>"],
    );
    answer(&bob, link, "maybe");
    answer(&cy, link, "no");
    expects(&ada, link, &[(&bob, "maybe"), (&cy, "no")]);
    answer(&bob, link, "going");
    expects(&ada, link, &[(&bob, "going"), (&cy, "no")]);
    until("the notification", || is_notified(&ada, "event_going"));
    assert!(!is_notified(&ada, "event_maybe"));
    assert_eq!(shown(&cy, link)["counts"], Value::Null);
    refuses(&cy.shell, &["event", "guests", link], "not in your feed");
    refuses(&ada.shell, &["event", "answer", link, "going"], "organizer");
    assert!(!exports(&bob, link.rsplit('/').next().unwrap()));

    event(
        &ada.shell,
        &["edit", link, "--show-counts", "--text", "Bring music"],
    );
    until("the counts", || {
        shown(&cy, link)["counts"] == json!({ "going": 1, "maybe": 0 })
    });
    assert!(exports(&ada, "\"1/0\"") && !is_notified(&cy, "event_changed"));
    event(
        &ada.shell,
        &[
            "edit",
            link,
            "--hide-counts",
            "--start",
            "2041-05-02T18:00+02:00",
        ],
    );
    until("the change", || is_notified(&bob, "event_changed"));
    let moved = shown(&bob, link);
    assert_eq!(
        [&moved["end"], &moved["counts"]],
        [&json!("2041-05-02T20:00:00+02:00"), &Value::Null]
    );
    until("the deletion of the counts", || !exports(&ada, "\"1/0\""));

    // An ordinary edit keeps the summary for older releases.
    ada.shell.run(&["edit", link, "Bring a pencil"]).ok();
    assert_eq!(
        ada.texts(&ada.account)[0],
        "Bring a pencil\n\n📅 2041-05-02 18:00 – 20:00 (UTC+02:00)\n📍 Hall \\<b\\>"
    );
    event(&ada.shell, &["cancel", link]);
    until("the cancellation", || is_notified(&cy, "event_canceled"));
    refuses(&cy.shell, &["event", "answer", link, "going"], "canceled");
    let page = Guest::enter(&cy.app).page("/events");
    assert!(
        page.contains("Hall &lt;b&gt;") && page.contains("was canceled") && !page.contains("📅"),
        "{page}"
    );
}

#[test]
fn a_mirror_carries_an_answer_and_a_deletion_to_a_guest_who_does_not_follow() {
    let mirror = mirror();
    let [mut ada, mut bea] = ["Ada", "Bea"].map(|name| member_of(&mirror, name));
    let link = &create(&ada.shell, &[]);
    close_laptop(&mut ada);
    bea.shell.run(&["follow", &ada.account, "--quiet"]).ok();
    answer(&bea, link, "going");
    bea.shell.run(&["unfollow", &ada.account]).ok();
    until("the event, through an internal follow", || {
        !shown(&bea, link).is_null()
    });
    assert!(
        bea.shell.json(&["timeline"]) == json!([])
            && !bea.shell.run(&["follows"]).ok().contains(&ada.account)
    );
    close_laptop(&mut bea);

    ada.start();
    expects(&ada, link, &[(&bea, "going")]);
    assert_eq!(
        ada.shell.json(&["event", "guests", link])[0]["display_name"],
        "Bea"
    );
    ada.shell.run(&["delete", link, "--yes"]).ok();
    close_laptop(&mut ada);
    bea.start();
    until("the cancellation", || is_notified(&bea, "event_canceled"));
    assert!(Guest::enter(&bea.app).page("/alerts").contains("Rehearsal"));
}

#[test]
fn answers_reach_all_devices_of_both_sides_despite_a_wrong_clock_and_survive_a_restore() {
    let (ada, mut bob) = pair();
    let link = &create(&ada.shell, &[]);
    until("the event", || !shown(&bob, link).is_null());
    bob.stop();
    set_clock(&mut bob.shell, "+90");
    answer(&bob, link, "maybe");
    bob.shell.env.clear();
    answer(&bob, link, "going");
    bob.start();
    bob.dial(&ada);
    expects(&ada, link, &[(&bob, "going")]);

    let [desktop, phone] = [&ada, &bob].map(second_device);
    desktop.post(&["A device is known once it has signed something"]);
    until("the event on the new device", || {
        !shown(&desktop, link).is_null()
    });
    expects(&desktop, link, &[(&bob, "going")]);
    until("the answer on the guest's other device", || {
        shown(&phone, link)["own_answer"] == "going"
    });
    answer(&phone, link, "no");
    expects(&ada, link, &[(&bob, "no")]);
    until("the changed answer", || {
        shown(&bob, link)["own_answer"] == "no"
    });

    let backup = ada.shell.folder().join("backup");
    ada.shell.run(&["backup", backup.to_str().unwrap()]).ok();
    let restored = Shell::empty();
    restored.run(&["restore", backup.to_str().unwrap()]).ok();
    assert_eq!(restored.json(&["event", "guests", link])[0]["answer"], "no");
}

#[test]
fn an_event_for_friends_takes_only_their_answers_and_stays_off_the_web() {
    let [ada, bea, cy] = ["Ada", "Bea", "Cy"].map(person);
    befriend(&ada, &bea);
    befriend(&ada, &cy);
    let link = &create(&ada.shell, &["--audience", "friends", "--show-counts"]);
    answer(&bea, link, "maybe");
    until("the counts", || {
        shown(&cy, link)["counts"] == json!({ "going": 0, "maybe": 1 })
    });
    assert_eq!(cy.shell.json(&["show", link])[0]["counts"]["likes"], 0);
    answer(&cy, link, "going");
    expects(&ada, link, &[(&bea, "maybe"), (&cy, "going")]);
    ada.shell.run(&["friend", "remove", &cy.account]).ok();
    expects(&ada, link, &[(&bea, "maybe")]);
    assert!(
        bea.shell
            .run(&["event", "ics", link])
            .ok()
            .contains("CLASS:PRIVATE\r\n")
    );

    ada.shell.run(&["website", "publish", "site"]).ok();
    let feed = std::fs::read_to_string(ada.shell.folder().join("site/calendar.ics")).unwrap();
    assert!(!feed.contains("VEVENT"), "{feed}");
    let app = Guest::enter(&bea.app);
    let plain = Program::new(&app, &[("name", "plain"), ("writes", "1")]);
    assert_eq!(plain.json("GET /api/v1/calendar/events", "", ""), json!([]));
    assert!(!text(&plain.json("GET /api/v1/calendar/ics", "", "")["ics"]).contains("VEVENT"));
    let path = link.replace("ourspace:", "/api/v1/items/");
    assert_eq!(plain.call(&format!("GET {path}/ics"), "", "").status, 404);
}

#[test]
fn the_api_posts_changes_and_answers_an_event() {
    let (ada, bob) = pair();
    let apps = [&ada, &bob].map(|node| Guest::enter(&node.app));
    let scopes = [("name", "full"), ("writes", "1"), ("friends", "1")];
    let [organizer, guest] = [0, 1].map(|at| Program::new(&apps[at], &scopes));
    let body = json!({ "title": "Fair", "start": "2041-06-07", "end": "2041-06-08" }).to_string();
    let post = || {
        organizer.json(
            "POST /api/v1/calendar/events",
            "Idempotency-Key: 1\r\n",
            &body,
        )
    };
    let link = &text(&post()["uri"]).to_owned();
    assert_eq!(post()["uri"], **link);
    let path = link.replace("ourspace:", "/api/v1/items/");
    until("the event", || !shown(&bob, link).is_null());
    let answered = guest.json(&format!("PUT {path}/answer"), "", r#"{"answer":"going"}"#);
    assert_eq!(
        [
            &answered["event"]["own_answer"],
            &answered["event"]["all_day"]
        ],
        [&json!("going"), &json!(true)]
    );
    until("the answer", || {
        organizer.json(&format!("GET {path}/guests"), "", "")[0]["answer"] == "going"
    });
    let patch = |program: &Program<'_>, body| {
        program
            .call(&format!("PATCH {path}/event"), "", body)
            .status
    };
    assert_eq!(patch(&guest, r#"{"canceled":true}"#), 403);
    assert_eq!(patch(&organizer, r#"{"end":"2041-06-06"}"#), 422);
    assert_eq!(patch(&organizer, r#"{"canceled":true}"#), 200);
    assert_eq!(shown(&ada, link)["canceled"], true);
}

#[test]
fn an_impossible_event_is_refused_with_its_cause() {
    let shell = Shell::new();
    for (options, cause) in [
        (
            &["--start", START, "--end", "2041-05-01T18:59+02:00"][..],
            "ends before it starts",
        ),
        (
            &["--start", "2041-03-31T02:30", "--zone", "Europe/Berlin"],
            "daylight saving time skips it",
        ),
        (
            &["--start", "2041-05-01T19:00", "--zone", "Mars/Olympus"],
            "no single time zone",
        ),
        (
            &["--start", "2041-05-01", "--end", START],
            "both with a time of day",
        ),
        (&["--start", "2041-02-30"], "is not a date or a time"),
        (
            &["--start", "next Tuesday"],
            "write it like 2031-05-01 19:00",
        ),
        (&["--start", "2021-05-01"], "has passed"),
        (&["--start", START, "--audience", "nobody"], "nobody"),
    ] {
        refuses(
            &shell,
            &[&["event", "create", "Rehearsal"], options].concat(),
            cause,
        );
    }
    refuses(
        &shell,
        &["event", "create", " ", "--start", START],
        "needs a title",
    );
    assert_eq!(shell.json(&["timeline"]), json!([]));
    let link = &create(&shell, &["--place", &"x".repeat(512)]);
    refuses(&shell, &["edit", link, "--title", ""], "needs a title");
    let post = shell.json(&["post", "No event"]);
    refuses(&shell, &["event", "ics", text(&post["id"])], "not an event");
}

#[test]
fn it_is_not_safe_to_turn_off_before_an_answer_has_been_sent() {
    use crate::communities::public::{found, join, link};

    let mirror = mirror();
    let mut ada = member_of(&mirror, "Ada");
    let id = &found(&ada);
    let url = &link(&ada, id);
    let rehearsal = &create(&ada.shell, &["--community", id]);
    let mut bob = member_of(&mirror, "Bob");
    close_laptop(&mut ada);
    join(&bob, url);
    until("the event", || !shown(&bob, rehearsal).is_null());
    answer(&bob, rehearsal, "going");
    close_laptop(&mut bob);
    ada.start();
    expects(&ada, rehearsal, &[(&bob, "going")]);
}
