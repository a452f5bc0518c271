//! A Mastodon server that misbehaves.

use std::{
    net::TcpListener,
    time::{Duration, Instant},
};

use serde_json::{Value, json};

use super::server::{Server, file_url, is_sent, reads, refresh, shown, with};
use crate::{
    chain::{list, text},
    nodes::{Node, until},
    served::{Guest, Program},
};

pub(super) fn account(name: &str) -> Value {
    json!({"id": name, "acct": name, "url": format!("http://localhost:8001/@{name}"), "display_name": "<script>x</script>"})
}

pub(super) fn status(id: &str, content: &str) -> Value {
    json!({"id": id, "url": format!("http://localhost:8001/{id}"), "account": account("bob"), "content": content, "visibility": "public", "created_at": "2025-01-01T00:00:00Z"})
}

/// Sets the routes, with working defaults.
pub(super) fn respond(server: &Server, mut routes: Value) {
    for (path, body) in [
        (
            "apps",
            json!({"client_id": "id", "client_secret": "secret"}),
        ),
        ("token", json!({"access_token": "SECRET-TOKEN"})),
        ("verify_credentials", account("ada")),
        ("POST /api/v1/statuses", status("sentSERIAL", "sent")),
    ]
    .into_iter()
    .chain(
        [
            "instance",
            "home",
            "notifications",
            "following",
            "ada/statuses",
        ]
        .map(|path| (path, json!([]))),
    ) {
        routes
            .as_object_mut()
            .unwrap()
            .entry(path)
            .or_insert(json!({"body": body}));
    }
    server.call("requests", ());
    server.call("routes", routes);
}

pub(super) fn connected(server: &Server) -> Node {
    respond(server, json!({}));
    server.ada()
}

fn count(server: &Server, request: &str) -> usize {
    server
        .call("requests", ())
        .to_string()
        .matches(request)
        .count()
}

#[test]
fn hostile_html_stays_text_and_private_addresses_are_not_fetched() {
    with("mock", |server| {
        let ada = connected(server);
        let lan = TcpListener::bind("127.0.0.2:8080").unwrap();
        lan.set_nonblocking(true).unwrap();
        let html = "Hostile<script>alert(1)</script><a href='javascript:alert(1)'>x</a><img src=http://127.0.0.2:8080/ onerror=alert(1)>";
        let urls = [
            "http://127.0.0.2:8080/a.png",
            "http://localhost:8001/redirect",
            "http://localhost:8001/page",
            "file:///etc/passwd",
        ];
        let mut posts = vec![status("deep", &"<div>".repeat(50_000)), json!(7)];
        for (id, url) in urls.iter().enumerate() {
            let mut post = status(&id.to_string(), html);
            (post["media_attachments"], post["url"]) =
                (json!([{"url": url}]), json!("javascript:alert(1)"));
            post["card"] = json!({"url": "javascript:alert(1)", "title": "x"});
            posts.push(post);
        }
        respond(
            server,
            json!({"home": {"body": posts}, "/page": {"body": html}, "/redirect": {"status": 302, "headers": "Location: http://127.0.0.2:8080/\r\n"}}),
        );
        refresh(&ada);
        let app = Guest::enter(&ada.app);
        let page = app.page("/");
        assert!(
            ["<script>", "javascript:", "onerror", "src=\"http"]
                .iter()
                .all(|text| !page.contains(text)),
            "{page}"
        );
        let statuses: Vec<_> = shown(&ada, "Hostile")
            .iter()
            .map(|post| app.get(&file_url(post)).status)
            .collect();
        assert_eq!(statuses, [404; 4]);
        assert!(lan.accept().is_err());
    });
}

#[test]
fn a_private_mention_needs_the_friends_scope_and_cannot_be_shared() {
    with("mock", |server| {
        let ada = connected(server);
        let mut post = status("1", "CANARY");
        post["visibility"] = json!("direct");
        let mention = json!({"type": "mention", "created_at": post["created_at"], "account": post["account"], "status": post});
        respond(
            server,
            json!({"home": {"body": [post]}, "notifications": {"body": [mention]}}),
        );
        let post = reads(&ada, "CANARY");
        let app = Guest::enter(&ada.app);
        let author = text(&post["account"]);
        let id = text(&post["id"]);
        assert!(
            ada.shell
                .run(&["repost", id])
                .refused(1)
                .contains("not public")
        );
        assert!(
            ada.shell
                .run(&["post", "x", "--quote", id])
                .refused(1)
                .contains("not public")
        );
        ada.shell.run(&["reply", id, "CANARY too"]).ok();
        until("the reply", || is_sent(&ada));
        let sent = server.call("sent", ());
        assert!(
            text(&sent).contains(r#""visibility":"direct""#)
                && text(&sent).contains("@bob@localhost:8001 CANARY too")
        );
        let tokens = [
            Program::new(&app, &[("name", "plain")]),
            Program::new(&app, &[("name", "all"), ("friends", "1")]),
        ];
        for path in [
            "timeline",
            "notifications",
            "search?q=canary",
            &format!("accounts/{author}/items"),
            &format!("items/{author}/{id}"),
            &format!("items/{author}/{id}/thread"),
        ] {
            let sees = tokens.each_ref().map(|token| {
                token
                    .call(&format!("GET /api/v1/{path}"), "", "")
                    .text()
                    .contains("CANARY")
            });
            assert_eq!(sees, [false, true], "{path}");
        }
    });
}

#[test]
fn endless_pages_end_and_a_silent_server_delays_nothing() {
    with("mock", |server| {
        let mut ada = connected(server);
        ada.kill();
        let follows =
            json!({"body": [account("uSERIAL")], "headers": "Link: <x?max_id=1>; rel=next\r\n"});
        respond(
            server,
            json!({"home": {"body": [status("SERIAL", "Endless")]}, "following": follows}),
        );
        refresh(&ada);
        assert_eq!(
            (shown(&ada, "Endless").len(), count(server, "following")),
            (5, 70)
        );
        server.call("routes", json!({"": {"hang": true}}));
        ada.start();
        let start = Instant::now();
        ada.post(&["Not delayed", "--also", "mastodon"]);
        assert!(Guest::enter(&ada.app).visit("/").contains("Not delayed"));
        ada.stop();
        // A request would time out after 15 seconds.
        assert!(start.elapsed() < Duration::from_secs(13));
    });
}

mod slow {
    use super::*;

    #[test]
    fn rate_limits_refusals_and_revoked_logins_hold_the_queue() {
        with("mock", |server| {
            let ada = connected(server);
            let post = "POST /api/v1/statuses";
            let reports = |words: &str| {
                until(words, || {
                    ada.shell.run(&["connections"]).ok().contains(words)
                })
            };
            respond(
                server,
                json!({post: {"status": 429, "headers": "Retry-After: 6\r\n"}}),
            );
            let start = Instant::now();
            ada.post(&["Limited", "--also", "mastodon"]);
            reports("limiting requests");
            respond(server, json!({}));
            until("the retry", || is_sent(&ada));
            assert!(start.elapsed() >= Duration::from_secs(6));
            respond(
                server,
                json!({post: {"status": 422, "body": {"error": "Bad post by SECRET-TOKEN."}}}),
            );
            ada.post(&["Refused", "--also", "mastodon"]);
            reports("failed on Mastodon: localhost:8001 refused the request: Bad post by ….");
            respond(server, json!({post: {"status": 401}}));
            ada.shell.run(&["connections", "retry"]).ok();
            reports("expired or was revoked");
            assert!(Guest::enter(&ada.app).page("/").contains("Sign in again"));
            respond(server, json!({}));
            server.connect(&ada.shell, &[]);
            until("the queue", || is_sent(&ada));
            assert_eq!(count(server, post), 1);
        });
    }

    #[test]
    fn the_cache_stays_within_its_limit_and_keeps_bookmarks() {
        with("mock", |server| {
            let ada = connected(server);
            respond(
                server,
                json!({"home": {"body": [status("kept", "Bookmarked"), status("old", "Evicted")]}}),
            );
            let post = reads(&ada, "Bookmarked");
            let app = Guest::enter(&ada.app);
            app.send(
                "/do/bookmark",
                &[("item", &text(&post["uri"]).replace("ourspace:", ""))],
            );
            let page: Vec<_> = (0..30)
                .map(|at| status(&format!("SERIALx{at}"), &"x".repeat(120_000)))
                .collect();
            respond(server, json!({"home": {"body": page}}));
            (0..3).for_each(|_| refresh(&ada));
            assert!(
                (40_000_000..=48_000_000).contains(
                    &ada.shell.json(&["connections"])["cache_bytes"]
                        .as_u64()
                        .unwrap()
                )
            );
            let finds = |word| !list(&ada.shell.json(&["search", word])).is_empty();
            assert_eq!((finds("bookmarked"), finds("evicted")), (true, false));
        });
    }
}
