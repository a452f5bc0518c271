//! Nostr relays that are slow, stale, down or closed.

use serde_json::{Value, json};

use super::server::{Server, is_sent, refresh, shown, with};
use crate::{
    chain::{list, text},
    import::cli_content::has_all,
    nodes::{Node, until},
    schema,
    served::{Guest, Program},
    support::Done,
};

fn put(server: &Server, events: &Value) {
    list(events)
        .iter()
        .for_each(|event| drop(server.call("put", event.clone())));
}

fn follows(server: &Server) -> usize {
    list(&server.call("newest", 3)["tags"]).len()
}

fn follow(server: &Server, ada: &Node, name: &str) -> Done {
    ada.shell.run(&["follow", text(&server.about[name])])
}

fn status(ada: &Node) -> String {
    ada.shell.run(&["connections"]).ok().to_owned()
}

#[test]
fn a_follow_waits_for_every_relay_and_never_shortens_the_list() {
    with("relays", |server| {
        put(
            server,
            &json!([
                {"kind": 10002, "tags": [["r", 8001], ["r", 8002], ["r", 8003], ["r", 8004], ["r", 8005]]},
                {"kind": 3, "follows": 20}, {"kind": 0, "content": "{\"about\":\"Old\"}"},
            ]),
        );
        let mut ada = server.node();
        ada.kill();
        server.connect(&ada.shell, &["--relay", "ws://127.0.0.1:8001"]);
        put(
            server,
            &json!([{"port": 8004, "age": 9, "kind": 3, "follows": 1000}, {"port": 8004, "age": 9, "kind": 0, "content": "{\"about\":\"New\"}"}]),
        );
        server.call("set", json!({"port": 8004, "down": true}));
        server.call("set", json!({"port": 8005, "down": true}));
        has_all(
            follow(server, &ada, "bob").refused(1),
            &["not changed", "8004", "8005"],
        );
        has_all(
            ada.shell.run(&["connections", "link", "nostr"]).refused(1),
            &["profile was not changed"],
        );
        assert_eq!(follows(server), 20);
        ada.shell
            .run(&["connections", "skip-relay", "127.0.0.1:8005/"])
            .ok();
        server.call("set", json!({"port": 8004, "down": false, "delay": 3500}));
        server.call("set", json!({"port": 8002, "full": true}));
        follow(server, &ada, "bob").ok();
        assert_eq!(follows(server), 1001);
        has_all(
            &status(&ada),
            &[
                "8002 refused the request: invalid: too large",
                "8005 is skipped",
            ],
        );
        server.call("set", json!({"port": 8004, "delay": 300}));
        let both = ["cy", "dee"].map(|name| {
            ada.shell
                .command(&["follow", text(&server.about[name])])
                .spawn()
                .unwrap()
        });
        assert_eq!(
            both.map(|mut child| child.wait().unwrap().success()),
            [true; 2]
        );
        assert_eq!(follows(server), 1003);
        ada.shell.run(&["connections", "link", "nostr"]).ok();
        has_all(
            text(&server.call("newest", 0)["content"]),
            &["New", "ourspace:"],
        );
    });
}

#[test]
fn public_and_private_mutes_apply_to_what_is_cached_too() {
    with("relays", |server| {
        put(
            server,
            &json!([
                {"kind": 3, "tags": [["p", "bob"]]}, {"by": "bob", "content": "The Élection"}, {"by": "bob", "content": "#Spiders"},
                {"by": "bob", "content": "Just spiders"}, {"by": "cy", "content": "Hey", "tags": [["p", "ada"]]},
            ]),
        );
        let ada = server.ada();
        let counts = || {
            [
                shown(&ada, "").len(),
                list(&ada.shell.json(&["notifications"])).len(),
            ]
        };
        for age in [90, 80] {
            assert_eq!(counts(), [3, 1]);
            put(
                server,
                &json!([{"kind": 10000, "age": age, "legacy": age == 90, "tags": [["t", "spiders"]], "hidden": [["p", "cy"], ["word", "election"]]}]),
            );
            refresh(&ada);
            assert_eq!(counts(), [1, 0]);
            put(server, &json!([{"kind": 10000, "age": age - 1}]));
            refresh(&ada);
        }
    });
}

mod slow {
    use super::*;

    #[test]
    fn a_stale_or_wiped_list_is_refused_until_a_version_is_put_back() {
        with("relays", |server| {
            put(server, &json!([{"kind": 3, "follows": 60}]));
            let ada = server.ada();
            let version = |entries: u32| {
                let state = ada.shell.json(&["connections", "versions"]);
                schema::holds("connections", &state);
                text(
                    &list(&state["versions"])
                        .iter()
                        .find(|one| one["entries"] == entries)
                        .unwrap()["id"],
                )
                .to_owned()
            };
            put(server, &json!([{"kind": 3, "follows": 20, "age": 900}]));
            server.connect(&ada.shell, &[]);
            has_all(
                follow(server, &ada, "bob").refused(1),
                &["only an older follow list"],
            );
            ada.shell
                .run(&["connections", "restore", &version(60)[..8]])
                .ok();
            // Another app starts from an empty list, and goes on from there.
            for count in 1..=22 {
                put(
                    server,
                    &json!([{"kind": 3, "follows": count, "age": -10 - count}]),
                );
                has_all(
                    follow(server, &ada, "bob").refused(1),
                    &["another app has dropped"],
                );
            }
            let app = Guest::enter(&ada.app);
            has_all(
                &app.page("/settings/connections"),
                &["dropped 38 of the 60", &version(60)],
            );
            app.send("/settings/connections/change", &[("restore", &version(60))]);
            follow(server, &ada, "bob").ok();
            assert_eq!(follows(server), 61);
            let admin = Program::new(&app, &[("name", "admin"), ("writes", "1"), ("admin", "1")]);
            assert_eq!(
                admin
                    .call(
                        "POST /api/v1/connections-restore",
                        "",
                        &json!({"version": version(22)}).to_string()
                    )
                    .status,
                200
            );
            put(server, &json!([{"kind": 3, "follows": 21, "age": -99}]));
            follow(server, &ada, "cy").ok();
            assert_eq!(follows(server), 22);
        });
    }

    #[test]
    fn dead_relays_are_bypassed_and_a_repost_carries_its_note() {
        with("relays", |server| {
            put(
                server,
                &json!([
                    {"kind": 3, "tags": [["p", "bob"], ["p", "cy"], ["p", "dee"]]},
                    {"by": "bob", "kind": 10002, "tags": [["r", 8009], ["r", 8002]]}, {"by": "bob", "port": 8002, "content": "From Bob"},
                    {"by": "cy", "kind": 10002, "tags": [["r", 8009], ["r", 8008], ["r", 8007], ["r", 8003]]}, {"by": "cy", "port": 8003, "content": "From Cy"},
                    {"by": "dee", "kind": 10002, "tags": [["r", 8009]]},
                ]),
            );
            server.call("set", json!({"port": 8003, "auth": true}));
            let ada = server.node();
            server.connect(
                &ada.shell,
                &[
                    "--relay",
                    "ws://127.0.0.1:8001",
                    "--relay",
                    "ws://127.0.0.1:8009",
                ],
            );
            assert_eq!(shown(&ada, "From").len(), 2);
            assert_eq!(server.call("signIns", 8003), json!(["unknown"]));
            has_all(
                &status(&ada),
                &["\n  ws://127.0.0.1:8009", "1 of the people you follow"],
            );
            let note = shown(&ada, "Bob").remove(0);
            ada.shell.run(&["repost", text(&note["id"])]).ok();
            let quote = ada.post(&["So true", "--quote", text(&note["id"]), "--also", "nostr"]);
            until("the outbox", || is_sent(&ada));
            let repost = server.call("newest", 6);
            has_all(&repost.to_string(), &["ws://127.0.0.1:8002", "From Bob"]);
            assert_eq!(
                server.call("newest", 1)["tags"],
                json!([["q", repost["tags"][0][1]]])
            );
            ada.shell.run(&["delete", &quote, "--yes"]).ok();
            until("the deletion", || is_sent(&ada));
        });
    }

    #[test]
    fn a_relay_that_needs_a_sign_in_works_alone() {
        with("relays", |server| {
            server.call("start", ());
            let [writer, reader] = [server.node(), server.node()];
            server.connect(&writer.shell, &["--relay", "ws://127.0.0.1:8006"]);
            writer.post(&["For members", "--also", "nostr"]);
            until("the outbox", || is_sent(&writer));
            server.connect(&reader.shell, &["--relay", "ws://127.0.0.1:8006"]);
            assert_eq!(shown(&reader, "For members").len(), 1);
        });
    }

    #[test]
    fn a_list_on_a_skipped_closed_or_unlisted_relay_is_not_overwritten() {
        with("relays", |server| {
            put(server, &json!([{"kind": 3, "follows": 20}]));
            let mut ada = server.node();
            ada.kill();
            let relay = "ws://127.0.0.1:8002";
            server.connect(
                &ada.shell,
                &["--relay", "ws://127.0.0.1:8001", "--relay", relay],
            );
            ada.shell.run(&["connections", "skip-relay", relay]).ok();
            server.call("set", json!({"port": 8002, "auth": "silent"}));
            put(
                server,
                &json!([{"port": 8002, "age": 50, "kind": 3, "follows": 60, "content": r#"{"ws://127.0.0.1:8003":{}}"#}]),
            );
            follow(server, &ada, "bob").ok();
            ada.shell
                .run(&["connections", "skip-relay", relay, "--undo"])
                .ok();
            for _ in 0..2 {
                has_all(follow(server, &ada, "cy").refused(1), &["lacks 40"]);
            }
            let state = ada.shell.json(&["connections", "versions"]);
            ada.shell
                .run(&["connections", "restore", text(&state["versions"][1]["id"])])
                .ok();
            put(
                server,
                &json!([{"port": 8003, "age": -50, "kind": 3, "follows": 70}]),
            );
            follow(server, &ada, "cy").ok();
            assert_eq!(follows(server), 71);
        });
    }
}
