//! What must work on every network.

use serde_json::{Value, json};

use super::server::{Server, file_url, is_sent, publishes, reads, refresh, shown};
use crate::{
    chain::{list, text},
    messages::direct::without_tox,
    nodes::{Node, until},
    schema,
    served::Guest,
    support::Shell,
};

pub(super) fn conversation(server: &Server) {
    let ada = server.ada();
    assert_eq!(ada.shell.json(&["follow", server.bob()])["quiet"], false);
    until("the follow", || server.call("followed", ()) == true);
    assert!(
        ada.shell
            .run(&["follow", "--quiet", server.bob()])
            .refused(1)
            .contains("unfollow them first")
    );
    read_and_react(server, &ada);
    cross_post(server, &ada);
    long_post(server, &ada);
    schema::holds("follows", &ada.shell.json(&["follows"]));
    assert!(!publishes(&ada, &["Harbor", "Thanks", "0x00000000657874"]));
    ada.shell
        .run(&["connections", "link", server.network()])
        .ok();
    assert_eq!(
        server.call("bio", ()),
        format!("My bio\nourspace:{}", ada.account)
    );
    ada.shell
        .run(&["connections", "unlink", server.network()])
        .ok();
    assert_eq!(server.call("bio", ()), "My bio");
    ada.shell.run(&["unfollow", server.bob()]).ok();
    until("the unfollow", || server.call("followed", ()) == false);
    assert!(shown(&ada, "Harbor").is_empty());
    assert_eq!(
        ada.shell.json(&["disconnect", server.network()])["cached_posts"],
        0
    );
}

fn read_and_react(server: &Server, ada: &Node) {
    server.call(
        "post",
        json!({"text": "Harbor at dawn", "photo": true, "warning": "Sensitive content"}),
    );
    let post = reads(ada, "Harbor at dawn");
    schema::holds("item", &post);
    assert_eq!(
        (text(&post["network"]), text(&post["warning"])),
        (server.network(), "Sensitive content")
    );
    let app = Guest::enter(&ada.app);
    until("the photo", || app.get(&file_url(&post)).status != 307);
    image::load_from_memory(&app.get(&file_url(&post)).ok().body).unwrap();
    assert!(
        ada.shell
            .run(&["search", "harbor"])
            .ok()
            .contains("at dawn")
    );
    let [like, repost] =
        ["like", "repost"].map(|command| ada.shell.json(&[command, text(&post["id"])]));
    schema::holds("post", &like);
    until("the reactions", || {
        server.call("reactions", "Harbor") == json!([1, 1])
    });
    refresh(ada);
    assert_eq!(
        ada.shell.json(&["like", text(&post["id"])])["changed"],
        false
    );
    ada.shell
        .run(&["delete", "--yes", text(&like["id"]), text(&repost["id"])])
        .ok();
    until("their removal", || {
        is_sent(ada) && server.call("reactions", "Harbor") == json!([0, 0])
    });
}

fn cross_post(server: &Server, ada: &Node) {
    let refused = ada.shell.run(&[
        "post",
        "CANARY",
        "--audience",
        "friends",
        "--also",
        server.network(),
    ]);
    assert!(refused.refused(1).contains("friends-only"));
    let post = ada.shell.json(&[
        "post",
        "**My** garden",
        "--media",
        &server.path("photo.png"),
        "--alt",
        "Roses",
        "--also",
        server.network(),
    ]);
    assert_eq!(server.receives("My garden")["photos"], 1);
    server.call("post", json!({"text": "Lovely", "reply": "My garden"}));
    server.call("like", "My garden");
    let notified = |reason: &str| {
        ada.unread()
            .into_iter()
            .find(|one| one["reason"] == reason && one["about"] == post["uri"])
    };
    until("the notifications", || {
        refresh(ada);
        notified("reply").and(notified("like")).is_some()
    });
    let reply = notified("reply").unwrap();
    let answer = ada.shell.json(&[
        "reply",
        text(&reply["item"]["id"]),
        "Thanks",
        "--media",
        &server.path("photo.png"),
        "--alt",
        "More",
    ]);
    assert!(text(&server.receives("Thanks")["parent"]).contains("Lovely"));
    until("the outbox", || is_sent(ada));
    refresh(ada);
    let thread = ada.shell.json(&["thread", text(&post["id"])]);
    let replies: Vec<_> = list(&thread["replies"])
        .iter()
        .map(|one| json!([one["depth"], one["item"]["content_text"]]))
        .collect();
    assert_eq!(json!(replies), json!([[1, "Lovely"], [2, "Thanks"]]));
    assert_eq!(
        (shown(ada, "garden").len(), shown(ada, "Thanks").len()),
        (1, 1)
    );
    ada.shell.run(&["verify"]).ok();
    edit_and_delete(server, ada, &post, &answer);
}

fn edit_and_delete(server: &Server, ada: &Node, post: &Value, answer: &Value) {
    ada.shell
        .run(&["edit", text(&post["id"]), "My rose garden"])
        .ok();
    until("the edit", || is_sent(ada));
    match server.network() {
        "mastodon" => drop(server.receives("rose garden")),
        _ => assert!(
            ada.shell
                .run(&["connections"])
                .ok()
                .contains("cannot be edited")
        ),
    }
    schema::holds("connections", &ada.shell.json(&["connections"]));
    ada.shell
        .run(&["delete", "--yes", text(&post["id"]), text(&answer["id"])])
        .ok();
    until("the deletions", || {
        is_sent(ada) && server.copies("bob", "").is_empty()
    });
}

fn long_post(server: &Server, ada: &Node) {
    let filler = "Twenty letters more. ".repeat(if server.network() == "bluesky" {
        18
    } else {
        500
    });
    let post = ada.shell.json(&[
        "post",
        &format!("Beginning. {filler}Ending."),
        "--also",
        server.network(),
    ]);
    assert!(text(&server.receives("Ending")["parent"]).contains("Beginning"));
    ada.post(&[
        "Quoting",
        "--quote",
        text(&post["id"]),
        "--also",
        server.network(),
    ]);
    let quote = server.receives("Quoting").to_string();
    let reference = match server.network() {
        "bluesky" => "embed.record",
        "nostr" => "nostr:note1",
        _ => "http",
    };
    assert!(
        quote.contains(reference) && !quote.contains("ourspace:"),
        "{quote}"
    );
}

/// Kills the node before the first request, before its response, before the second, and so on.
pub(super) fn crashes(server: &Server) {
    let mut ada = server.ada();
    let mut survives = |step: usize, command: &[&str]| {
        server.call("requests", ());
        server.call("kill", json!({"pid": ada.pid(), "step": step}));
        let result = ada.shell.json(command);
        until("the kill", || {
            server.call("killed", ()) == true || is_sent(&ada)
        });
        let was_killed = server.call("killed", ()) == true;
        server.call("kill", json!({"pid": 0}));
        if was_killed {
            ada.kill();
            ada.start();
        }
        until("the retry", || is_sent(&ada));
        (!was_killed, result)
    };
    let photo = server.path("photo.png");
    let mut posts = Vec::new();
    for step in 1..30 {
        // Equal posts must not be mistaken for each other either.
        let (is_done, post) = survives(
            step,
            &[
                "post",
                "Once",
                "--media",
                &photo,
                "--alt",
                "x",
                "--also",
                server.network(),
            ],
        );
        posts.push(post);
        assert_eq!(server.copies("home", "Once").len(), step);
        if is_done {
            break;
        }
    }
    assert!((5..29).contains(&posts.len()), "{}", posts.len());
    for (step, post) in (1..=5).zip(&posts) {
        survives(step, &["delete", "--yes", text(&post["id"])]);
        assert_eq!(server.copies("home", "Once").len(), posts.len() - step);
    }
    restored_queue(server, ada);
}

/// A backup has a queued post that was sent after it.
fn restored_queue(server: &Server, mut ada: Node) {
    ada.kill();
    ada.post(&["Backed up", "--also", server.network()]);
    ada.shell.run(&["backup", &server.path("backup")]).ok();
    ada.start();
    until("the post", || is_sent(&ada));
    let shell = Shell::empty();
    shell
        .run(&["restore", &server.path("backup"), "--keep-old-device"])
        .ok();
    let restored = without_tox(shell);
    restored.post(&["After the restore", "--also", server.network()]);
    until("the new post", || {
        server.copies("home", "After the restore").len() == 1
    });
    assert_eq!(
        restored.shell.json(&["held"])["items"][0]["text"],
        "Backed up"
    );
    restored.shell.run(&["held", "send", "--all"]).ok();
    until("the restored queue", || is_sent(&restored));
    assert_eq!(server.copies("home", "Backed up").len(), 1);
}

pub(super) fn anonymous_follow(server: &Server, handle: &str) -> Node {
    let reader = server.node();
    server.call("post", json!({"text": "Harbor", "photo": true}));
    server.call("post", json!({"text": "Look at this", "quote": "Harbor"}));
    assert_eq!(
        reader.shell.json(&["follow", handle, "--private"])["quiet"],
        true
    );
    let post = reads(&reader, "Harbor");
    let quote = reads(&reader, "Look at this");
    assert!(server.network() == "mastodon" || quote["about"]["target"] == post["uri"]);
    let app = Guest::enter(&reader.app);
    until("the photo", || app.get(&file_url(&post)).status == 200);
    assert!(
        reader
            .shell
            .run(&["like", text(&post["id"])])
            .refused(1)
            .contains("ourspace connect")
    );
    server.call("post", json!({"text": "Later"}));
    reads(&reader, "Later");
    reader
}
