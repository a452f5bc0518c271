//! The web app's forms and access control, tested with browser-like requests.

use std::{
    io::{Read as _, Write as _},
    net::TcpStream,
    time::{Duration, Instant},
};

use crate::{
    nodes::{Node, until},
    schema,
    served::{Guest, Program, Server, after, send, sound},
    support::Shell,
};
use image::{Rgb, RgbImage};
use ourspace_testkit::web_host::WebHost;

/// Signs in and posts audio with a content warning. Returns the client and the post.
fn posted(server: &Server) -> (Guest, String) {
    let guest = Guest::enter(&server.app);
    let sound = sound();
    let fields: [(&str, &[u8]); 6] = [
        (
            "text",
            b"Listen *closely* <script>alert(1)</script>\r\n\r\nto this",
        ),
        ("warning", b"Loud"),
        ("file", &sound),
        ("alt", b"A tone"),
        ("file", b""),
        ("alt", b"of nothing"),
    ];
    assert_eq!(guest.upload("/write", &fields).status, 303);
    let post = after(&guest.page("/"), "data-post=\"").to_owned();
    (guest, post)
}

#[test]
fn forms_create_posts_and_replies() {
    let shell = Shell::new();
    let server = Server::start(&shell, &["--port", "0", "--feed-port", "0"]);
    let (guest, post) = posted(&server);
    let page = guest.page("/");
    assert!(page.contains("<em>closely</em>") && !page.contains("<script>alert"));
    assert!(page.contains(">Loud</summary>") && page.contains("A tone"));
    let media = after(&page, "<audio controls preload=\"none\" src=\"");
    let part = guest.ask(&format!("GET {media}"), &["Range: bytes=0-3"], b"");
    assert_eq!((part.status, &part.body[..]), (206, &b"RIFF"[..]));
    let reply = [("reply", post.as_bytes()), ("text", &b"So loud"[..])];
    assert_eq!(guest.upload("/write", &reply).status, 303);
    assert!(guest.page(&format!("/at/{post}")).contains("So loud"));
    assert!(guest.page("/search?q=loud").contains("So loud"));
    // A quote starts a new thread.
    let quote = [("quote", post.as_bytes()), ("text", &b"Hear, hear"[..])];
    assert_eq!(guest.upload("/write", &quote).status, 303);
    let quote = after(&guest.page("/"), "data-post=\"").to_owned();
    let reply = [("reply", quote.as_bytes()), ("text", &b"Here, here"[..])];
    assert_eq!(guest.upload("/write", &reply).status, 303);
    assert!(guest.page(&format!("/at/{quote}")).contains("Here, here"));
    assert!(!guest.page(&format!("/at/{post}")).contains("Here, here"));
    for nothing in [
        ("text", &b" "[..]),
        ("file", b"no picture"),
        ("reply", b"x"),
    ] {
        let status = guest.upload("/write", &[nothing]).status;
        assert_eq!(status / 100, 4, "{}", nothing.0);
    }
    let missing = "/at/0x1 /at/x/y /nothing /?before=x /media/x/y";
    for path in missing.split(' ') {
        assert_eq!(guest.get(path).status / 100, 4, "{path}");
    }
}

#[test]
fn long_thread_is_paginated() {
    let shell = Shell::new();
    let server = Server::start(&shell, &["--port", "0", "--feed-port", "0"]);
    let (guest, post) = posted(&server);
    for n in 0..45 {
        let text = format!("Answer {n:02}.");
        let fields = [("reply", post.as_bytes()), ("text", text.as_bytes())];
        assert_eq!(guest.upload("/write", &fields).status, 303);
    }
    let thread = format!("/at/{post}");
    let mut part = guest.page(&thread);
    let mut seen = String::new();
    for left in [25, 5, 0] {
        let answers = part.split("<p>Answer ").skip(1);
        answers.for_each(|answer| seen.push_str(&answer[..3]));
        assert_eq!(seen.len(), 3 * (45 - left));
        if left > 0 {
            let more = after(&part, "data-next href=\"").to_owned();
            let response = guest.ask(&format!("GET {more}"), &["X-Part: 1"], b"");
            part = response.ok().text().to_owned();
        }
    }
    assert!(!part.contains("rel=\"next\""));
    let all: String = (0..45).map(|n| format!("{n:02}.")).collect();
    assert_eq!(seen, all);
    // The last reply appears on its own page.
    let last = part.rsplit("data-post=\"").next().unwrap();
    let page = guest.page(&format!("/at/{}", last.split('"').next().unwrap()));
    assert!(page.contains("Answer 44.") && !page.contains("Answer 43."));
    assert!(page.contains(&format!("href=\"{thread}\">Show all replies")));
    let all = guest.page(&format!("{thread}?shown=44"));
    assert!(all.contains("Answer 43.") && !all.contains("<p>Answer 44."));
    assert_eq!(guest.get(&format!("{thread}?from=x")).status, 404);
}

#[test]
fn post_action_buttons_update_state() {
    let shell = Shell::new();
    let server = Server::start(&shell, &["--port", "0", "--feed-port", "0"]);
    let (guest, post) = posted(&server);
    let button = |what: &str| guest.send(what, &[("item", &post), ("back", "https://a.example")]);
    for (what, pressed) in [("like", 1), ("repost", 2), ("unlike", 1), ("unrepost", 0)] {
        let done = button(&format!("/do/{what}"));
        assert_eq!((done.status, &done.headers["location"][..]), (303, "/"));
        let page = guest.page(&format!("/at/{post}"));
        assert_eq!(page.matches("aria-pressed=\"true\"").count(), pressed);
    }
    // A partial request returns only that fragment.
    let headers = [
        "X-Part: 1",
        "Sec-Fetch-Site: same-origin",
        "Content-Type: application/x-www-form-urlencoded",
    ];
    let body = format!("item={post}");
    let part = guest.ask("POST /do/like", &headers, body.as_bytes()).ok();
    assert!(part.text().starts_with("<article"), "{}", part.text());
    // Without JavaScript, a confirmation page comes first.
    assert!(button("/do/delete").ok().text().contains("name=\"sure\""));
    assert!(guest.page("/").contains("closely"));
    let sure = [("item", &post[..]), ("sure", "1")];
    assert_eq!(guest.send("/do/delete", &sure).status, 303);
    assert!(!guest.page("/").contains("closely"));
    let fields: [(&str, &[u8]); 3] = [
        ("name", b"Ada <b>"),
        ("bio", b"I *am*"),
        ("language", b"ar"),
    ];
    assert_eq!(guest.upload("/settings", &fields).status, 303);
    let page = guest.page(&format!("/at/{}", server.account));
    assert!(page.contains("dir=\"rtl\"") && page.contains("Ada &#60;b&#62;"));
}

#[test]
fn unauthenticated_and_cross_origin_requests_are_rejected() {
    let shell = Shell::new();
    let server = Server::start(&shell, &["--port", "0", "--feed-port", "0"]);
    let guest = Guest::enter(&server.app);
    let host = &guest.host;
    let line = |line: &str, headers: &str| {
        let request = format!("{line} HTTP/1.1\r\n{headers}Connection: close\r\n\r\n");
        send(host, request.as_bytes())
    };
    let own = format!("Host: {host}\r\n");
    for path in [
        "/",
        "/settings",
        "/alerts",
        "/live",
        "/newest",
        "/face/x",
        "/write",
    ] {
        assert_eq!(line(&format!("GET {path}"), &own).status, 401, "{path}");
        assert_eq!(
            line(&format!("GET {path}"), "Host: a.example\r\n").status,
            421
        );
    }
    assert_eq!(line("GET /enter/0123", &own).status, 401);
    assert!(!line("GET /", &own).text().contains(&server.account));
    // Cross-origin requests with a valid cookie.
    for headers in [
        &["Origin: https://a.example"][..],
        &["Origin: null"],
        &["Sec-Fetch-Site: cross-site"],
        &["Sec-Fetch-Site: same-site"],
        &[],
    ] {
        for path in [
            "/write",
            "/do/like",
            "/do/follow",
            "/settings",
            "/people",
            "/follows/retry",
            "/alerts",
        ] {
            let reply = guest.ask(&format!("POST {path}"), headers, b"");
            assert_eq!(reply.status, 403, "{path} {headers:?}");
        }
    }
    let page = guest.get("/").ok();
    assert!(page.headers["content-security-policy"].starts_with("default-src 'none'"));
    assert_eq!(page.headers["cache-control"], "no-store");
    for line in page.text().lines() {
        assert!(
            !line.contains(" style=") && !line.contains(" onclick="),
            "{line}"
        );
    }
    // The feed's origin serves no app pages, and vice versa.
    assert_eq!(server.get("/settings").status, 404);
    assert_eq!(guest.get("/feed.xml").status, 404);
}

#[test]
fn open_page_receives_live_updates() {
    let author = Node::new();
    let reader = Node::new();
    let guest = Guest::enter(&reader.app);
    guest.follow(&author.shell);
    author.post(&["the first"]);
    until("the first post", || guest.page("/").contains("the first"));
    let newest = after(&guest.page("/"), "data-post=\"").to_owned();
    let mut live = TcpStream::connect(&guest.host).unwrap();
    live.set_read_timeout(Some(Duration::from_secs(30)))
        .unwrap();
    live.write_all(guest.head("GET /live").as_bytes()).unwrap();
    let mut heard = String::new();
    let mut hears = |what: &str| {
        let begin = Instant::now();
        while !heard.contains(what) {
            assert!(begin.elapsed() < Duration::from_secs(30), "{heard}");
            let mut some = [0; 1024];
            let length = live.read(&mut some).unwrap();
            heard.push_str(std::str::from_utf8(&some[..length]).unwrap());
        }
    };
    hears("text/event-stream");
    author.post(&["the second"]);
    hears(&format!("event: feed\ndata: {}", author.account));
    // The event may have been for the first post.
    until("the second post", || {
        guest.page("/newest").contains("the second")
    });
    assert!(
        guest
            .page("/newest")
            .starts_with("<div class=\"part\"><article")
    );
    // A reply from the browser reaches the author's app.
    let fields = [("reply", newest.as_bytes()), ("text", &b"well said"[..])];
    assert_eq!(guest.upload("/write", &fields).status, 303);
    let other = Guest::enter(&author.app);
    until("the answer", || other.page("/alerts").contains("well said"));
    let count = || other.get("/alerts/count").ok().text();
    assert_eq!(count(), "2");
    // A muted account's notifications are neither shown nor counted.
    let whom = [("account", reader.account.as_str())];
    for (what, left) in [("/do/mute", "0"), ("/do/unmute", "2")] {
        assert_eq!(other.send(what, &whom).status, 303);
        assert_eq!(count(), left, "{what}");
    }
    assert_eq!(other.send("/alerts", &[]).status, 303);
    assert_eq!(count(), "0");
}

#[test]
fn pagination_survives_deletion_of_cursor_post() {
    let shell = Shell::new();
    let server = Server::start(&shell, &["--port", "0", "--feed-port", "0"]);
    let guest = Guest::enter(&server.app);
    let program = Program::new(&guest, &[("name", "w"), ("writes", "1")]);
    for number in 1..=23 {
        let draft = format!(r#"{{"text": "number {number}"}}"#);
        program.json("POST /api/v1/items", "", &draft);
    }
    let page = guest.page("/");
    let older = after(&page, "data-next href=\"/?before=").to_owned();
    let live = after(&page, "data-live=\"").to_owned();
    let first = program.json("GET /api/v1/timeline?limit=20", "", "");
    let last = first["items"][19]["id"].as_str().unwrap();
    assert_eq!(first["items"][19]["content_text"], "number 4");
    shell.run(&["delete", "--yes", last]).ok();
    let rest = guest.page(&format!("/?before={older}"));
    assert!(rest.contains("number 3") && !rest.contains("number 4"));
    let next = first["next"].as_str().unwrap();
    let next = program.json(&format!("GET /api/v1/timeline?before={next}"), "", "");
    assert_eq!(next["items"].as_array().unwrap().len(), 3);
    // Live updates cover the open page's posts, without duplicating those of the next page.
    let open = guest.page(&live);
    assert!(
        open.contains("number 5<") && !open.contains("number 3<"),
        "{open}"
    );
    assert!(!open.contains("rel=\"next\""));
}

const DRAFT: &str = r#"{"text": "By a program", "tags": ["api"]}"#;

#[test]
fn api_client_with_write_token_can_publish() {
    let shell = Shell::new();
    let server = Server::start(&shell, &["--port", "0", "--feed-port", "0"]);
    let guest = Guest::enter(&server.app);
    let program = Program::new(&guest, &[("name", "w"), ("writes", "1")]);
    let once = "Idempotency-Key: 1\r\n";
    let posted = program.json("POST /api/v1/items", once, DRAFT);
    schema::holds("item", &posted);
    // Repeating the call publishes nothing.
    assert_eq!(program.json("POST /api/v1/items", once, DRAFT), posted);
    let page = program.json("GET /api/v1/timeline", "", "");
    assert_eq!(page["items"], serde_json::json!([posted]));
    let uri = posted["uri"].as_str().unwrap();
    let at = uri.replace("ourspace:", "/api/v1/items/");
    // `If-Match` prevents lost updates between two clients.
    let tag = program.call(&format!("GET {at}"), "", "").ok().headers["etag"].clone();
    let patch = |tag: &str, text: &str| {
        let sent = format!(r#"{{"text": "{text}"}}"#);
        program.call(
            &format!("PATCH {at}"),
            &format!("If-Match: {tag}\r\n"),
            &sent,
        )
    };
    assert_eq!(patch("\"0\"", "Lost").status, 412);
    assert!(patch(&tag, "Changed").ok().text().contains("\"Changed\""));
    assert_eq!(patch(&tag, "Lost").status, 412);
    let thread = program.json(&format!("GET {at}/thread"), "", "");
    schema::holds("thread", &thread);
    assert_eq!(program.call(&format!("DELETE {at}"), "", "").status, 204);
    let gone = program.call(&format!("GET {at}"), "", "");
    assert_eq!(gone.status, 404);
    assert_eq!(gone.headers["content-type"], "application/problem+json");
}

#[test]
fn api_enforces_token_permissions() {
    let shell = Shell::new();
    let server = Server::start(&shell, &["--port", "0", "--feed-port", "0"]);
    let guest = Guest::enter(&server.app);
    let mut program = Program::new(&guest, &[("name", "r")]);
    let page = program.call("GET /api/v1/timeline?limit=5", "", "").ok();
    let tag = format!("If-None-Match: {}\r\n", page.headers["etag"]);
    let again = program.call("GET /api/v1/timeline?limit=5", &tag, "");
    assert_eq!(again.status, 304);
    for (line, status) in [
        ("POST /api/v1/items", 403),
        ("GET /api/v1/timeline?limit=0", 400),
        ("GET /api/v1/timeline?before=x", 400),
        ("GET /api/v1/nothing", 404),
        ("GET /settings", 401),
    ] {
        assert_eq!(program.call(line, "", DRAFT).status, status, "{line}");
    }
    let mut live = TcpStream::connect(&guest.host).unwrap();
    let timeout = Some(Duration::from_secs(60));
    live.set_read_timeout(timeout).unwrap();
    let head = program.request("GET /api/v1/events", "", "");
    live.write_all(head.as_bytes()).unwrap();
    let mut some = [0; 8];
    live.read_exact(&mut some).unwrap();
    let made = after(&guest.page("/settings/apps"), "name=\"revoke\" value=\"").to_owned();
    guest.send("/tokens", &[("revoke", &made)]);
    // The open event stream ends too.
    shell.run(&["post", "nothing for others"]).ok();
    let mut heard = String::new();
    live.read_to_string(&mut heard).unwrap();
    assert!(!heard.contains("event:"), "{heard}");
    for token in [program.token.clone(), String::new(), "x".to_owned()] {
        program.token = token;
        assert_eq!(program.call("GET /api/v1/timeline", "", "").status, 401);
    }
}

#[test]
fn uncached_media_streams_while_downloading() {
    let author = Node::new();
    let reader = Node::new();
    let guest = Guest::enter(&reader.app);
    guest.follow(&author.shell);
    reader.shell.run(&["mirror", "--pause"]).ok();
    let file = author.shell.folder().join("long.wav");
    let mut long = sound();
    long.extend(std::iter::repeat_n(&sound()[44..], 4).flatten());
    // Update the RIFF and data chunk sizes.
    let length = u32::try_from(long.len()).unwrap();
    long[4..8].copy_from_slice(&(length - 8).to_le_bytes());
    long[40..44].copy_from_slice(&(length - 44).to_le_bytes());
    std::fs::write(&file, long).unwrap();
    author.post(&["Listen at 0:30", "--media", file.to_str().unwrap()]);
    until("the post", || guest.page("/").contains("Listen at"));
    let page = guest.page("/");
    assert!(page.contains("Press play to stream it"), "{page}");
    let media = after(&page, "<audio controls preload=\"none\" src=\"").to_owned();
    let other = Guest::enter(&author.app);
    let part = |guest: &Guest| {
        guest.ask(
            &format!("GET {media}"),
            &["Range: bytes=2500000-4200000"],
            b"",
        )
    };
    let there = part(&other);
    let here = part(&guest);
    assert_eq!((there.status, here.status), (206, 206));
    assert_eq!(here.body.len(), 1_700_001);
    assert!(here.body == there.body);
    assert_eq!(
        here.headers["content-range"],
        there.headers["content-range"]
    );
}

#[test]
fn settings_persist() {
    let shell = Shell::new();
    let server = Server::start(&shell, &["--port", "0", "--feed-port", "0"]);
    let guest = Guest::enter(&server.app);
    let fields: [(&str, &[u8]); 3] = [("name", b"Ada"), ("bio", b""), ("look", b"dark")];
    assert_eq!(guest.upload("/settings", &fields).status, 303);
    assert!(guest.page("/").contains("data-look=\"dark\""));
    guest.send("/settings/alerts", &[("reply", "1")]);
    let page = guest.page("/settings?tab=preferences");
    assert!(page.contains("name=\"reply\" value=\"1\" checked"));
    assert!(page.contains("name=\"like\" value=\"1\">"));
    // Scan an account's QR code from a photo.
    let whom = "0x52908400098527886E0F7030069857D2E4169EE7";
    let code = shell.folder().join("code.png");
    let other = Shell::new();
    other.run(&["whoami", "--qr", code.to_str().unwrap()]).ok();
    let photo = std::fs::read(&code).unwrap();
    let found = guest.upload("/scan", &[("file", &photo)]);
    let account = other.json(&["whoami"])["account"]
        .as_str()
        .unwrap()
        .to_owned();
    assert_eq!(found.headers["location"], format!("/at/{account}"));
    // Change the follow options.
    guest.send("/do/follow", &[("account", whom)]);
    let how = [("account", whom), ("text_only", "1"), ("quota", "3")];
    assert_eq!(guest.send("/follows/how", &how).status, 303);
    let follows = shell.json(&["follows"]);
    let follow = follows["accounts"]
        .as_array()
        .unwrap()
        .iter()
        .find(|one| one["account"] == whom);
    assert_eq!(follow.unwrap()["quota"], 3_000_000_000_u64);
    guest.send("/do/block", &[("account", whom)]);
    assert!(guest.page("/settings?tab=preferences").contains(whom));
    guest.send("/do/unblock", &[("account", whom)]);
    assert!(!guest.page("/settings?tab=preferences").contains(whom));
}

#[test]
fn post_shows_link_preview() {
    let folder = tempfile::tempdir().unwrap();
    let host = WebHost::start(folder.path()).unwrap();
    let page = "<title>Snails</title><meta name=description content='All of them'>\
                <meta property=og:image content=snail.png>";
    std::fs::write(folder.path().join("snails.html"), page).unwrap();
    let picture = RgbImage::from_pixel(64, 48, Rgb([20, 120, 40]));
    picture.save(folder.path().join("snail.png")).unwrap();
    let url = format!("{}snails.html", host.url);
    let shell = Shell::new();
    let server = Server::start(&shell, &["--port", "0", "--feed-port", "0"]);
    let guest = Guest::enter(&server.app);
    let part = guest.send("/card", &[("url", &url)]).ok().text();
    assert!(
        part.contains("Snails") && part.contains("All of them"),
        "{part}"
    );
    let card = after(&part, "name=\"card\" value=\"").replace("&#34;", "\"");
    let picture = after(&part, "name=\"card-picture\" value=\"");
    let fields = [
        ("text", &b"Look"[..]),
        ("card", card.as_bytes()),
        ("card-picture", picture.as_bytes()),
    ];
    assert_eq!(guest.upload("/write", &fields).status, 303);
    let page = guest.page("/");
    let link = format!("class=\"linked\" href=\"{url}\" rel=\"noreferrer\"><img src=\"");
    assert_eq!(guest.get(after(&page, &link)).status, 200);
    assert!(!page.contains("class=\"pictures"));
}
