//! Bluesky's dev-env.

use serde_json::json;

use super::{
    scenarios,
    server::{publishes, shown, with},
};
use crate::{
    chain::{list, text},
    schema,
};

#[test]
fn a_conversation_crosses_both_ways() {
    with("bluesky", scenarios::conversation);
}

#[test]
fn a_crash_or_a_restore_leaves_one_copy() {
    with("bluesky", scenarios::crashes);
}

#[test]
fn a_login_is_found_by_handle_renewed_and_revoked() {
    with("bluesky", |server| {
        let ada = server.node();
        let connect = |password| {
            ada.shell
                .run_with(&["connect", "bluesky", "@Ada.test", "--yes"], password)
        };
        assert!(
            connect("main password")
                .refused(1)
                .contains("not an app password")
        );
        assert!(
            connect("aaaa-bbbb-cccc-dddd")
                .refused(1)
                .contains("wrong handle or app password")
        );
        connect(text(&server.about["secret"])).ok();
        ada.post(&[
            "Grüße @bob.test #see [here](https://a.example/x)",
            "--also",
            "bluesky",
        ]);
        let post = server.receives("Grüße");
        let marked = list(&post["facets"]).iter().map(|facet| {
            let [start, end] = ["byteStart", "byteEnd"]
                .map(|name| facet["index"][name].as_u64().unwrap() as usize);
            &text(&post["text"])[start..end]
        });
        assert_eq!(
            marked.collect::<Vec<_>>(),
            ["https://a.example/x", "#see", "@bob.test"]
        );
        server.connect(&ada.shell, &[]);
        let expire = || {
            server.call("requests", ());
            server.call("routes", json!({"getTimeline": {"status": 400, "body": {"error": "ExpiredToken"}, "once": true}}));
            ada.shell.run(&["connections", "refresh"])
        };
        expire().ok();
        assert!(
            server
                .call("requests", ())
                .to_string()
                .contains("refreshSession")
        );
        server.call("revoke", ());
        assert!(expire().refused(1).contains("expired or was revoked"));
    });
}

#[test]
fn an_account_is_read_anonymously_and_its_export_is_imported() {
    with("bluesky", |server| {
        scenarios::anonymous_follow(server, server.bob());
        server.call("post", json!({"text": "Second part", "reply": "Harbor"}));
        server.call("post", json!({"text": "CANARY"}));
        server.call("delete", "CANARY");
        let bob = server.node();
        let car = server.path("repo.car");
        server.call("export", &*car);
        assert!(
            bob.shell
                .run(&["import", &car])
                .err
                .contains("1 file will be downloaded")
                && shown(&bob, "").is_empty()
        );
        let report = bob.shell.json(&["import", &car, "--yes"]);
        schema::holds("import", &report);
        assert_eq!(
            json!([report["added"], report["media"]]),
            json!([4, 1]),
            "{report}"
        );
        assert_eq!(
            shown(&bob, "Second part")[0]["about"]["target"],
            shown(&bob, "Harbor")[0]["uri"]
        );
        assert!(!publishes(&bob, &["CANARY"]));
        server.call("hide", ());
        assert!(
            bob.shell
                .run(&["follow", "https://bsky.app/profile/bob.test"])
                .refused(1)
                .contains("signed in")
        );
        server.call("export", &*car);
        assert_eq!(
            bob.shell.json(&["import", &car, "--dry-run"])["review"]["held_back"],
            4
        );
    });
}
