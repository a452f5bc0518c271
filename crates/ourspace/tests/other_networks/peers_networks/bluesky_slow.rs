//! Bluesky's dev-env.

use std::process::Command;

use serde_json::{Value, json};

use super::{
    native::animation,
    scenarios,
    server::{Server, is_sent, publishes, reads, refresh, shown, with},
};
use crate::{
    chain::{list, text},
    import::cli_content::has_all,
    nodes::{Node, until},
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

/// Posts, and returns the copy that has these words.
fn cross_post(server: &Server, ada: &Node, words: &str, post: &[&str]) -> Value {
    ada.post(&[post, &["--also", "bluesky"]].concat());
    until("the outbox", || is_sent(ada));
    server.receives(words)
}

#[test]
fn copies_have_cards_whole_links_and_reply_limits() {
    with("bluesky", |server| {
        let ada = server.ada();
        let send = |words: &str, post: &[&str]| cross_post(server, &ada, words, post);
        let url = format!(
            "http://127.0.0.1:8002/route?stops={}",
            "51.05_3.72,".repeat(40) + "0"
        );
        let route = send(
            "Route",
            &[
                &format!("Route {} {url}", "a ".repeat(120)),
                "--replies",
                "nobody",
            ],
        );
        assert_eq!(
            json!([route["facets"][0]["features"][0]["uri"], route["closed"]]),
            json!([url, true])
        );
        has_all(&route["embed"].to_string(), &["The route", "thumb"]);
        let url = "https://a.example/articles/2024/garden-bench";
        let cut = send(
            "見て",
            &[&format!("{}{url} を見て", "庭".repeat(275)), "--no-card"],
        );
        assert_eq!(
            json!([
                cut["parent"],
                cut["facets"][0]["features"][0]["uri"],
                cut["embed"]
            ]),
            json!(["庭".repeat(275), url, null])
        );
        let marked = send(
            "写真",
            &["写真は https://a.example/a。図面は（example.org/b）です ＃木工"],
        );
        has_all(
            &marked["facets"].to_string(),
            &[
                "\"https://a.example/a\"",
                "\"https://example.org/b\"",
                "\"木工\"",
            ],
        );
        let typed = "3. Juni ^_^\n28. Juni *_*\n\n[Update]: 好~明天见~ 2*3*4";
        assert_eq!(send("Juni", &[typed])["text"], typed);
        has_all(
            ada.shell.run(&["connections"]).ok(),
            &["page could not be read"],
        );
    });
}

#[test]
fn copies_have_quotes_and_warnings_or_a_note() {
    with("bluesky", |server| {
        let ada = server.ada();
        let send = |words: &str, post: &[&str]| cross_post(server, &ada, words, post);
        server.call("post", json!({"text": "Harbor"}));
        ada.shell.run(&["follow", server.bob()]).ok();
        let photo = animation(server);
        let quote = send(
            "True",
            &[
                "True",
                "--quote",
                text(&reads(&ada, "Harbor")["id"]),
                "--media",
                &photo,
                "--alt",
                "x",
                "--warning",
                "film spoilers",
            ],
        );
        assert_eq!(
            json!([quote["text"], quote["labels"]]),
            json!(["CW: film spoilers\n\nTrue", []])
        );
        has_all(&quote["embed"].to_string(), &["recordWithMedia", "Harbor"]);
        assert_eq!(
            send(
                "Ouch",
                &[
                    "Ouch",
                    "--media",
                    &photo,
                    "--alt",
                    "x",
                    "--warning",
                    "Blood"
                ]
            )["labels"][0]["val"],
            "graphic-media"
        );
        send(
            "Look",
            &["Look https://bsky.app/profile/bob.test/post/3kabc"],
        );
        let video = server.path("long.mp4");
        assert!(
            Command::new("ffmpeg")
                .args([
                    "-v",
                    "error",
                    "-f",
                    "lavfi",
                    "-i",
                    "color=s=32x32:r=1:d=181",
                    &video
                ])
                .status()
                .unwrap()
                .success()
        );
        assert!(send("Talk", &["Talk", "--media", &video, "--alt", "x"])["embed"].is_null());
        has_all(
            ada.shell.run(&["connections"]).ok(),
            &[
                "at most 3 minutes",
                "still image",
                "nothing is hidden",
                "also quotes it",
            ],
        );
    });
}

#[test]
fn closed_threads_muted_words_and_a_pds_without_a_default_appview() {
    with("bluesky", |server| {
        let mut ada = server.ada();
        ada.kill();
        for words in ["Harbor", "The Election", "Spiders"] {
            server.call("post", json!({"text": words}));
        }
        ada.shell.run(&["follow", server.bob()]).ok();
        let harbor = reads(&ada, "Harbor");
        // The AppView lists a new follow late.
        server.call("routes", json!({"getFollows": {"body": {"follows": []}}}));
        refresh(&ada);
        has_all(ada.shell.run(&["follows"]).ok(), &["bob.test"]);
        server.call("routes", json!({}));
        ada.shell
            .run(&["reply", text(&harbor["id"]), "Too late"])
            .ok();
        server.call("close", "Harbor");
        server.call("mute", json!({"value": "election"}));
        server.call(
            "mute",
            json!({"value": "spiders", "actorTarget": "exclude-following"}),
        );
        server.call(
            "mute",
            json!({"value": "harbor", "expiresAt": "2020-01-01T00:00:00Z"}),
        );
        refresh(&ada);
        assert_eq!(
            ["Harbor", "Election", "Spiders"].map(|words| shown(&ada, words).len()),
            [1, 0, 1]
        );
        has_all(
            ada.shell
                .run(&["reply", text(&harbor["id"]), "Again"])
                .refused(1),
            &["limited who can reply"],
        );
        ada.start();
        until("the refusal", || {
            ada.shell
                .run(&["connections"])
                .ok()
                .contains("limited who can reply")
        });
        assert!(server.copies("bob", "").is_empty());
        server.call("routes", json!({"getTimeline": {"status": 501}}));
        ada.shell.run(&["connections", "refresh"]).refused(1);
        has_all(
            &text(&server.call("sent", ())).to_lowercase(),
            &["atproto-proxy: did:web:api.bsky.app#bsky_appview"],
        );
    });
}
