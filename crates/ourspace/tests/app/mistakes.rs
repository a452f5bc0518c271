//! Duplicate, stale and concurrent actions in the web app, and posts whose target is missing.

use crate::nodes::{Node, until};
use crate::served::{Guest, Program, Server, after, sound};
use crate::support::Shell;

/// A feed with one old post.
const OLD: &str = "<rss version='2.0'><channel><title>Old</title><item><guid>1</guid>\
    <pubDate>Mon, 01 Sep 2025 10:00:00 GMT</pubDate><description>From long ago</description></item></channel></rss>";

fn served() -> (Shell, Server, Guest) {
    let shell = Shell::new();
    let server = Server::start(&shell, &["--port", "0", "--feed-port", "0"]);
    let guest = Guest::enter(&server.app);
    (shell, server, guest)
}

fn write(guest: &Guest, fields: &[(&str, &[u8])]) -> String {
    assert_eq!(guest.upload("/write", fields).status, 303);
    after(&guest.page("/"), "data-post=\"").to_owned()
}

#[test]
fn duplicate_form_submission_publishes_once() {
    let (_shell, _server, guest) = served();
    let once = after(&guest.page("/"), "name=\"once\" value=\"").to_owned();
    let words = [("once", once.as_bytes()), ("text", &b"Only once"[..])];
    let post = write(&guest, &words);
    assert_eq!(write(&guest, &words), post);
    assert_eq!(guest.page("/").matches("Only once").count(), 1);
    // Going back and submitting different text creates a new post.
    let others = [("once", once.as_bytes()), ("text", &b"Something else"[..])];
    assert_ne!(write(&guest, &others), post);
    // A rejected form keeps its input.
    let wrong = [
        ("text", &b"See this"[..]),
        ("warning", b"Spiders"),
        ("file", b"no picture"),
    ];
    let again = guest.upload("/write", &wrong);
    assert_eq!(again.status, 422);
    let page = again.text();
    assert!(
        page.contains("See this") && page.contains("value=\"Spiders\""),
        "{page}"
    );
}

#[test]
fn undo_is_offered_only_for_recent_posts() {
    let (shell, _server, guest) = served();
    let new = write(&guest, &[("text", b"Just now")]);
    std::fs::write(shell.folder().join("old.xml"), OLD).unwrap();
    shell.run(&["import", "old.xml"]).ok();
    until("the old post", || guest.page("/").contains("From long ago"));
    let posts = guest.page("/");
    let old = posts.split("data-post=\"").nth(2).unwrap();
    let old = old.split('"').next().unwrap();
    for (post, offered) in [(new.as_str(), true), (old, false)] {
        let (_, id) = post.split_once('/').unwrap();
        let page = guest.page(&format!("/?posted={id}"));
        assert_eq!(page.contains("data-undo"), offered, "{post}");
    }
}

#[test]
fn stale_edit_does_not_overwrite_concurrent_change() {
    let (shell, _server, guest) = served();
    let post = write(&guest, &[("text", b"First")]);
    let (_, id) = post.split_once('/').unwrap();
    let path = format!("/edit/{id}");
    let seen = after(&guest.page(&path), "name=\"written\" value=\"").to_owned();
    shell.run(&["edit", id, "Second"]).ok();
    let save = |seen: &str| guest.send(&path, &[("written", seen), ("text", "Third")]);
    assert_eq!(save(&seen).status, 422);
    assert!(guest.page("/").contains("Second"));
    let now = after(&guest.page(&path), "name=\"written\" value=\"").to_owned();
    assert_eq!(save(&now).status, 303);
    assert!(guest.page("/").contains("Third"));
}

#[test]
fn repost_of_external_page_shows_its_url() {
    let (shell, server, guest) = served();
    let page = "https://example.org/a-page";
    shell.run(&["post", "--repost", page]).ok();
    let shown = guest.page(&format!("/at/{}", server.account));
    assert!(
        shown.contains("Reposted from") && shown.contains(page),
        "{shown}"
    );
    let post = after(&shown, "data-post=\"").to_owned();
    assert!(guest.page(&format!("/at/{post}")).contains(page));
}

#[test]
fn late_arriving_posts_appear_in_catch_up() {
    let mut late = Node::new();
    let friend = Node::new();
    let reader = Node::new();
    let guest = Guest::enter(&reader.app);
    late.post(&["Good morning"]);
    for author in [&late, &friend] {
        guest.follow(&author.shell);
    }
    until("the first post", || {
        guest.page("/").contains("Good morning")
    });
    late.stop();
    late.shell.run(&["post", "Written on a mountain"]).ok();
    friend.post(&["Later, in town"]);
    until("the friend's", || {
        guest.page("/").contains("Later, in town")
    });
    let newest = after(&guest.page("/"), "data-post=\"").to_owned();
    assert_eq!(guest.send("/read", &[("newest", &newest)]).status, 204);
    guest.catch_up();
    assert!(!guest.page("/catch-up").contains("Later, in town"));
    late.start();
    until("what was late", || {
        guest.page("/catch-up").contains("Written on a mountain")
    });
    assert!(!guest.page("/catch-up").contains("Good morning"));
}

#[test]
fn api_serves_listed_attachments() {
    let (_shell, _server, guest) = served();
    let sound = sound();
    write(
        &guest,
        &[("text", b"Listen"), ("file", &sound), ("alt", b"A tone")],
    );
    let program = Program::new(&guest, &[("name", "player")]);
    let item = &program.json("GET /api/v1/timeline", "", "")["items"][0];
    let account = &item["account"];
    let path = &item["attachments"][0]["url"];
    let path = path.as_str().unwrap();
    let url = format!("GET /api/v1/accounts/{}/{path}", account.as_str().unwrap());
    assert_eq!(program.call(&url, "", "").ok().body, sound);
    let part = program.call(&url, "Range: bytes=0-3\r\n", "");
    assert_eq!((part.status, &part.body[..]), (206, &b"RIFF"[..]));
    let none = program.call(&url.replace(".wav", ".mp3"), "", "");
    assert_eq!(none.status, 404);
    assert_eq!(none.headers["content-type"], "application/problem+json");
}

#[test]
fn stale_urls_redirect_or_show_deletion_notice() {
    let (_shell, _server, guest) = served();
    for (path, form) in [
        ("/devices/ask", "/devices"),
        ("/tokens", "/settings"),
        ("/do/like", "/"),
    ] {
        let reply = guest.get(path);
        assert_eq!(
            (reply.status, reply.headers["location"].as_str()),
            (303, form)
        );
    }
    let post = write(&guest, &[("text", b"Soon gone")]);
    let thread = format!("/at/{post}");
    guest.send("/do/delete", &[("item", &post), ("sure", "1")]);
    let page = guest.page(&thread);
    assert!(
        page.contains("was deleted") && !page.contains("Soon gone"),
        "{page}"
    );
}
