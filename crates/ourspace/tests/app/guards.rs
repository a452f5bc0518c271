//! Security headers and access control. Each assertion covers a guard from
//! docs/development/WEB-SAFETY.md and fails if that guard is removed.

use std::{collections::BTreeSet, fs};

use crate::served::{Guest, Program, Reply, Server, send, sound};
use crate::support::Shell;

/// A response's CSP directives, as a set.
fn rules(reply: &Reply) -> BTreeSet<&str> {
    let policy = &reply.headers["content-security-policy"];
    policy.split(';').map(str::trim).collect()
}

fn has(reply: &Reply, headers: &[(&str, &str)]) {
    for (name, value) in headers {
        assert_eq!(
            reply.headers.get(*name).map(String::as_str),
            Some(*value),
            "{name}"
        );
    }
}

const ALONE: [(&str, &str); 3] = [
    ("x-content-type-options", "nosniff"),
    ("cross-origin-opener-policy", "same-origin"),
    ("cross-origin-resource-policy", "same-origin"),
];

/// The app's Content Security Policy.
pub(crate) const APP: [&str; 10] = [
    "default-src 'none'",
    "script-src 'self'",
    "style-src 'self'",
    "img-src 'self' blob: data:",
    "media-src 'self' blob:",
    "connect-src 'self'",
    "manifest-src 'self'",
    "form-action 'self'",
    "base-uri 'none'",
    "frame-ancestors 'none'",
];
/// The policy of feed pages, which cannot send data elsewhere.
const FEED: [&str; 9] = [
    "default-src 'none'",
    "script-src 'self'",
    "style-src 'self'",
    "img-src 'self' blob: data:",
    "media-src 'self' blob:",
    "connect-src 'self'",
    "form-action 'none'",
    "base-uri 'none'",
    "frame-ancestors 'none'",
];

#[test]
fn every_response_has_security_headers() {
    let shell = Shell::new();
    fs::write(shell.folder().join("tone.wav"), sound()).unwrap();
    shell.run(&["post", "a tone", "--media", "tone.wav"]).ok();
    let server = Server::start(&shell, &["--port", "0", "--feed-port", "0"]);
    let guest = Guest::enter(&server.app);
    let page = guest.get("/").ok();
    // The headers are also set on 404 and 401 responses.
    let stranger = format!(
        "GET / HTTP/1.1\r\nHost: {}\r\nConnection: close\r\n\r\n",
        guest.host
    );
    let locked = send(&guest.host, stranger.as_bytes());
    assert_eq!(locked.status, 401);
    for reply in [
        &page,
        &guest.get("/nothing"),
        &guest.get("/api/v1/timeline"),
        &locked,
    ] {
        assert_eq!(rules(reply), APP.into());
        has(reply, &ALONE);
        has(reply, &[("referrer-policy", "same-origin")]);
    }
    has(&page, &[("cache-control", "no-store")]);

    let feed = server.get("/").ok();
    assert_eq!(rules(&feed), FEED.into());
    has(&feed, &ALONE);
    has(&feed, &[("referrer-policy", "no-referrer")]);

    // User media is sandboxed when opened directly, on every route.
    let timeline: serde_json::Value =
        serde_json::from_slice(&guest.get("/api/v1/timeline").ok().body).unwrap();
    let path = timeline["items"][0]["attachments"][0]["url"]
        .as_str()
        .unwrap();
    let path = &path[path.find("media/").unwrap()..];
    let by_api = format!("/api/v1/accounts/{}/{path}", server.account);
    for reply in [server.get(&format!("/{path}")), guest.get(&by_api)] {
        let reply = reply.ok();
        assert_eq!(rules(&reply), ["default-src 'none'", "sandbox"].into());
        has(&reply, &ALONE);
    }
}

#[test]
fn valid_token_with_wrong_host_header_is_rejected() {
    let shell = Shell::new();
    let server = Server::start(&shell, &["--port", "0", "--feed-port", "0"]);
    let guest = Guest::enter(&server.app);
    let program = Program::new(&guest, &[("name", "w"), ("writes", "1")]);
    for line in [
        "GET /api/v1/timeline",
        "GET /api/v1/events",
        "GET /api/v1/openapi.json",
        "POST /api/v1/items",
        "POST /api/v1/uploads",
        "PATCH /api/v1/profile",
    ] {
        let request = program.request(line, "", "");
        let other = request.replace(&format!("Host: {}", guest.host), "Host: a.example");
        assert_ne!(request, other);
        assert_eq!(send(&guest.host, other.as_bytes()).status, 421, "{line}");
    }
}

#[test]
fn cross_origin_pages_cannot_open_event_streams() {
    let shell = Shell::new();
    let server = Server::start(&shell, &["--port", "0", "--feed-port", "0"]);
    let guest = Guest::enter(&server.app);
    for line in ["GET /", "GET /live", "GET /api/v1/events"] {
        let reply = guest.ask(line, &["Origin: http://127.0.0.1:1"], b"");
        assert_eq!(reply.status, 403, "{line}");
    }
}

#[test]
fn undecodable_path_returns_problem_json() {
    let shell = Shell::new();
    let server = Server::start(&shell, &["--port", "0", "--feed-port", "0"]);
    let reply = Guest::enter(&server.app).get("/api/v1/items/%ff/x");
    has(&reply, &[("content-type", "application/problem+json")]);
}

#[test]
fn new_link_flag_rotates_login_code() {
    let shell = Shell::new();
    // The cookie is derived from the same key as the link's code.
    let code = |more: &[&str]| {
        let server = Server::start(
            &shell,
            &[&["--port", "0", "--feed-port", "0"], more].concat(),
        );
        let code = server.app.rsplit('/').next().map(str::to_owned);
        server.stop();
        code
    };
    let codes = [code(&[]), code(&["--new-link"]), code(&[])];
    assert!(codes[0] != codes[1] && codes[1] == codes[2]);
}

#[test]
fn a_refusal_that_leaves_the_body_unread_announces_the_end_of_the_connection() {
    let node = crate::nodes::Node::in_process(Shell::new());
    let link = url::Url::parse(&node.app).unwrap();
    let host = link.authority();
    let head = format!("POST /tokens HTTP/1.1\r\nHost: {host}\r\nContent-Length: 6\r\n\r\n");
    let reply = send(host, head.as_bytes());
    assert!((400..500).contains(&reply.status), "{}", reply.status);
    has(&reply, &[("connection", "close")]);
}
