//! The relay in nostr-sdk, read back by nostr-tools.

use serde_json::json;

use super::{
    scenarios,
    server::{is_sent, publishes, reads, refresh, shown, with},
};
use crate::{
    chain::{list, text},
    nodes::until,
    schema,
    served::{Guest, Program},
    support::Shell,
};

#[test]
fn a_conversation_crosses_both_ways() {
    with("nostr", scenarios::conversation);
}

#[test]
fn a_name_is_followed_anonymously_and_mutes_and_lists_apply() {
    with("nostr", |server| {
        let reader = scenarios::anonymous_follow(server, "bob@localhost:8002");
        let app = Guest::enter(&reader.app);
        let post = reads(&reader, "Harbor");
        let bob = text(&post["account"]);
        app.send("/lists", &[("account", bob), ("new", "sea")]);
        assert!(app.page("/?list=sea").contains("Harbor"));
        assert!(
            reader
                .shell
                .run(&["pay", bob, "1", "--link"])
                .refused(2)
                .contains("money sent to it is lost")
        );
        reader.post(&[
            "Seen on Nostr",
            "--quote",
            text(&post["id"]),
            "--mention",
            bob,
        ]);
        assert!(!publishes(&reader, &[bob]) && publishes(&reader, &[text(&post["external_url"])]));
        app.send("/do/mute", &[("account", bob)]);
        assert!(shown(&reader, "Harbor").is_empty());
    });
}

#[test]
fn linked_accounts_are_verified_both_ways_and_a_cross_post_shows_once() {
    with("nostr", |server| {
        let ada = server.ada();
        let cy = server.node();
        let state = ada.shell.json(&["connections", "link", "nostr"]);
        server.call("claim", format!("ourspace:{}", ada.account));
        server.call("post", json!({"text": "Hello both"}));
        ada.post(&["Hello *both*", "--also", "nostr"]);
        until("the post", || is_sent(&ada));
        cy.dial(&ada);
        cy.shell.run(&["connect", "nostr", "--yes"]).ok();
        for handle in [server.bob(), text(&state["connections"][0]["handle"])] {
            cy.shell.run(&["follow", handle]).ok();
        }
        until("the link", || {
            cy.shell.run(&["people"]).ok().contains(&ada.account)
        });
        assert!(
            Guest::enter(&cy.app)
                .page("/people")
                .contains("Also on OurSpace")
        );
        cy.follow(&ada.account, &ada);
        cy.wait_for_feed(&ada);
        let follows = cy.shell.json(&["follows"]);
        let linked: Vec<_> = list(&follows["elsewhere"])
            .iter()
            .map(|one| json!([one["display_name"], one["ourspace"]]))
            .collect();
        assert_eq!(json!(linked), json!([["Ada", ada.account], ["Bob", null]]));
        let authors: Vec<_> = shown(&cy, "Hello")
            .iter()
            .map(|post| post["account"].clone())
            .collect();
        assert_eq!(
            json!(authors),
            json!([ada.account, follows["elsewhere"][1]["account"]])
        );
    });
}

#[test]
fn no_key_or_follow_list_is_lost_or_revealed() {
    with("nostr", |server| {
        let mut ada = server.node();
        ada.kill();
        ada.shell.env.push(("OURSPACE_LOG", "trace".to_owned()));
        ada.start();
        ada.shell.env.pop();
        assert!(
            ada.shell
                .run(&["connect", "nostr"])
                .refused(2)
                .contains("IP address")
        );
        assert_eq!(server.call("requests", ()), json!([]));
        let app = Guest::enter(&ada.app);
        let imported = server.call("newKey", ());
        let admin = Program::new(&app, &[("name", "admin"), ("writes", "1"), ("admin", "1")]);
        let plain = Program::new(&app, &[("name", "plain"), ("writes", "1")]);
        assert_eq!(
            plain
                .call("POST /api/v1/connections/nostr", "", "{}")
                .status,
            403
        );
        let mut seen = admin
            .call("POST /api/v1/connections/nostr", "", "{}")
            .text();
        let item = r#"{"text":"By API","also":["nostr"]}"#;
        assert_eq!(plain.call("POST /api/v1/items", "", item).status, 201);
        server.receives("By API");
        let generated = ada.shell.json(&["connections", "nostr-key"]);
        schema::holds("connections-nostr-key", &generated);
        let import = || {
            ada.shell.run_with(
                &["connect", "nostr", "--import-key", "--yes"],
                text(&imported),
            )
        };
        assert!(import().refused(1).contains("disconnect it first"));
        ada.shell.run(&["disconnect", "nostr"]).ok();
        import().ok();
        assert_eq!(
            ada.shell.json(&["connections", "nostr-key"])[1],
            generated[0]
        );
        // The imported key's list may be on other relays.
        assert_eq!(ada.shell.json(&["follow", server.bob()])["quiet"], true);
        assert_eq!(server.call("lists", ()), 2);
        seen += &app.page("/settings/connections");
        seen += &std::fs::read_to_string(ada.shell.folder().join("node.log")).unwrap();
        assert!(seen.contains("npub1") && !seen.contains("nsec1") && !publishes(&ada, &["nsec1"]));
        assert!(
            !app.send("/settings/connections/change", &[("password", "wrong")])
                .text()
                .contains("nsec1")
        );
    });
}

#[test]
fn a_tor_only_home_connects_only_on_request_and_never_directly() {
    with("nostr", |server| {
        let shell = Shell::empty();
        shell.run(&["init", "--yes", "--tor-only"]).ok();
        let connect = [
            "connect",
            "nostr",
            "--yes",
            "--relay",
            "ws://localhost:8001",
            "--over-tor",
        ];
        assert!(shell.run(&connect[..5]).refused(1).contains("--over-tor"));
        assert!(shell.run(&connect).refused(1).contains("Tor"));
        assert_eq!(server.call("requests", ()), json!([]));
    });
}

mod slow {
    use super::*;

    #[test]
    fn a_crash_or_a_restore_leaves_one_copy() {
        with("nostr", scenarios::crashes);
    }

    #[test]
    fn forgeries_floods_and_dead_relays_are_dropped() {
        with("nostr", |server| {
            let ada = server.ada();
            server.call("post", json!({"text": "Genuine"}));
            ada.shell.run(&["follow", server.bob()]).ok();
            server.call("inject", "Genuine");
            server.connect(
                &ada.shell,
                &[
                    "--relay",
                    "ws://localhost:8003",
                    "--relay",
                    "ws://localhost:8004",
                    "--relay",
                    "ws://localhost:8005",
                ],
            );
            ada.shell
                .run(&["thread", text(&shown(&ada, "Genuine")[0]["id"])])
                .ok();
            ada.post(&["Still sent", "--also", "nostr"]);
            server.receives("Still sent");
            let texts: Vec<_> = shown(&ada, "")
                .iter()
                .map(|post| post["content_text"].clone())
                .collect();
            assert_eq!(texts, ["Still sent", "from the future", "Genuine"]);
            assert_eq!(
                list(&ada.shell.json(&["notifications", "--limit", "500"])).len(),
                50
            );
            server.connect(&ada.shell, &[]);
            server.call("delete", "Genuine");
            refresh(&ada);
            assert!(shown(&ada, "Genuine").is_empty());
        });
    }

    #[test]
    fn a_browser_connects_cross_posts_replies_and_imports() {
        with("nostr", |server| {
            let posts = json!([
                {"id": 1, "html": "Old article", "status": "published", "visibility": "public", "published_at": "2020-01-02"},
                {"id": 2, "html": "CANARY", "status": "published"},
            ]);
            std::fs::write(
                server.path("ghost.json"),
                json!({"db": [{"data": {"posts": posts}}]}).to_string(),
            )
            .unwrap();
            server.call("post", json!({"text": "Harbor at dawn", "photo": true}));
            let ada = server.node();
            server.browse(&ada.app);
            until("the outbox", || is_sent(&ada));
            assert!(text(&server.receives("Nice photo")["parent"]).contains("Harbor"));
            assert_eq!(
                (
                    server.copies("bob", "").len(),
                    server.call("reactions", "Harbor")
                ),
                (2, json!([1, 0]))
            );
            assert!(publishes(&ada, &["Old article"]) && !publishes(&ada, &["CANARY"]));
        });
    }
}
