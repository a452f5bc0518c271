//! One default audience serves the commands, the app and the API, on all of an account's devices.

use serde_json::{Value, json};

use crate::{
    communities::public::community,
    events::answers::START,
    invitations::links::{create, open, person},
    messages::direct::second_device,
    nodes::{Node, until},
    schema,
    served::{Guest, Program},
};

fn default_of(node: &Node) -> Value {
    let mut settings = node.shell.json(&["settings"]);
    schema::holds("settings", &settings);
    settings["audience"].take()
}

fn is_encrypted(node: &Node, arguments: &[&str]) -> bool {
    let posted = node.shell.json(arguments);
    let id = crate::chain::text(&posted["id"]);
    !node.shell.json(&["show", id])[0]["audience"].is_null()
}

#[test]
fn someone_who_was_invited_writes_for_friends_in_every_interface() {
    let [ada, bea, blogger] = ["Ada", "Bea", "Blogger"].map(person);
    assert!(!is_encrypted(&blogger, &["post", "My blog"]));
    for guest in [&bea, &blogger] {
        open(guest, "accept", &create(&ada, &[])["url"]);
    }
    assert_eq!(
        [&ada, &bea, &blogger].map(default_of),
        ["public", "friends", "public"]
    );

    assert!(!is_encrypted(&bea, &["post", "--audience=public", "Once"]));
    assert!(is_encrypted(&bea, &["post", "Again"]));
    assert!(is_encrypted(
        &bea,
        &["event", "create", "Party", "--start", START]
    ));
    let app = Guest::enter(&bea.app);
    assert!(app.page("/").contains(r#"value="friends" selected"#));
    let limited = Program::new(&app, &[("name", "limited"), ("writes", "1")]);
    for (route, body) in [
        ("POST /api/v1/items", json!({ "text": "API" })),
        (
            "POST /api/v1/calendar/events",
            json!({ "title": "API", "start": START }),
        ),
        ("PATCH /api/v1/settings", json!({ "audience": "public" })),
    ] {
        let status = limited.call(route, "", &body.to_string()).status;
        assert_eq!(status, 403, "{route}");
    }
    let full = Program::new(&app, &[("name", "full"), ("writes", "1"), ("friends", "1")]);
    let item = full.json("POST /api/v1/items", "", r#"{"text":"API"}"#);
    assert!(!item["audience"].is_null());
}

#[test]
fn the_default_audience_reaches_the_other_devices() {
    let desktop = crate::owner::node();
    let laptop = second_device(&desktop);
    desktop.shell.run(&["settings", "--audience=Friends"]).ok();
    until("the default", || default_of(&laptop) == "friends");
    let offline = desktop.shell.link_device();
    assert_eq!(offline.json(&["settings"])["audience"], "friends");
    Guest::enter(&laptop.app).upload("/settings", &[("audience", b"public")]);
    until("the change", || default_of(&desktop) == "public");
}

#[test]
fn a_community_is_private_unless_it_is_made_public() {
    let ada = person("Ada");
    assert_eq!(community(&ada, &["create", "Board"])["private"], true);
    let town = community(&ada, &["create", "Town", "--public"]);
    assert_ne!(town["private"], true);
}
