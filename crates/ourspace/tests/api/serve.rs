//! HTTP tests of `ourspace` run without a subcommand.

use std::{
    io::{Read as _, Write as _},
    net::TcpStream,
    time::{Duration, Instant},
};

use crate::served::{Server, sound};
use crate::support::Shell;
use ourspace_node::{Home, identity::recover};
use ourspace_protocol::{account::Account, dag::Cid};
use ourspace_testkit::signing::NOW;
use ourspace_wallet::SecretKey;

#[test]
fn feed_is_served_to_localhost_only() {
    let shell = Shell::new();
    let server = Server::start(&shell, &[]);
    let page = server.get("/").ok();
    assert_eq!(page.headers["content-type"], "text/html; charset=utf-8");
    assert_eq!(page.headers["x-content-type-options"], "nosniff");
    assert!(
        page.headers["content-security-policy"]
            .starts_with("default-src 'none'; script-src 'self'")
    );
    assert!(page.text().contains(&server.account));

    // A post written by another process is served immediately.
    let posted = shell.json(&["post", "Hello *there*", "--title", "A beginning"]);
    let id = posted["id"].as_str().unwrap();
    assert!(server.get("/").ok().text().contains("A beginning"));
    let feed = server.get("/feed.xml").ok();
    assert_eq!(
        feed.headers["content-type"],
        "application/xml; charset=utf-8"
    );
    assert!(feed.text().contains("A beginning"));
    let moved = server.get(&format!("/posts/{id}"));
    assert_eq!(moved.status, 308);
    assert_eq!(moved.headers["location"], format!("/posts/{id}/"));
    assert!(
        server
            .get(&moved.headers["location"])
            .ok()
            .text()
            .contains("<em>there</em>")
    );
    for (path, kind) in [
        ("/feed.json", "application/feed+json; charset=utf-8"),
        ("/favicon.ico", "image/x-icon"),
        ("/feed.css", "text/css; charset=utf-8"),
        ("/feed.js", "text/javascript; charset=utf-8"),
        ("/follows.opml", "text/x-opml; charset=utf-8"),
        ("/profile.json", "application/json"),
        ("/.well-known/ourspace/record.json", "application/json"),
    ] {
        assert_eq!(
            server.get(path).ok().headers["content-type"],
            kind,
            "{path}"
        );
    }

    // A conditional request for unchanged content gets no body.
    let tag = &feed.headers["etag"];
    let again = server.ask(
        "GET",
        "/feed.xml",
        &[&format!("If-None-Match: W/\"x\", {tag}")],
    );
    assert_eq!((again.status, again.body.len()), (304, 0));
    let head = server.ask("HEAD", "/feed.xml", &[]).ok();
    assert_eq!(head.headers["content-length"], feed.body.len().to_string());
    assert!(head.body.is_empty());

    refuses(&server);
    blocks(&server, id);

    // A second node fails and prints the first one's link.
    let second = shell.run(&[]);
    assert!(second.refused(1).contains(&server.app), "{}", second.err);
    assert_eq!(server.stop(), 0);
    assert_eq!(std::fs::read(shell.home().join("node.lock")).unwrap(), b"");
}

fn refuses(server: &Server) {
    let port = server.host.rsplit(':').next().unwrap();
    let with_host = |host: &str| {
        server.raw(&format!(
            "GET / HTTP/1.1\r\nHost: {host}\r\nConnection: close\r\n\r\n"
        ))
    };
    for host in [
        "evil.example",
        "127.0.0.1",
        "127.0.0.1:1",
        "0.0.0.0:7878",
        &format!("127.0.0.1.evil.example:{port}"),
        &format!("user@127.0.0.1:{port}"),
        "",
    ] {
        assert_eq!(with_host(host).status, 421, "{host}");
    }
    for name in ["localhost", "LOCALHOST", "[::1]", "127.0.0.1"] {
        assert_eq!(with_host(&format!("{name}:{port}")).status, 200, "{name}");
    }
    assert_eq!(server.raw("GET / HTTP/1.0\r\n\r\n").status, 421);
    let twice = format!(
        "GET / HTTP/1.1\r\nHost: {0}\r\nHost: evil.example\r\nConnection: close\r\n\r\n",
        server.host
    );
    assert_ne!(server.raw(&twice).status, 200);
    let whole = format!(
        "GET http://evil.example/ HTTP/1.1\r\nHost: {}\r\nConnection: close\r\n\r\n",
        server.host
    );
    assert_eq!(server.raw(&whole).status, 421);
    for method in ["POST", "PUT", "DELETE", "OPTIONS", "PATCH"] {
        let reply = server.ask(method, "/", &[]);
        assert_eq!(reply.status, 405, "{method}");
        assert_eq!(reply.headers["allow"], "GET, HEAD");
    }
    for path in [
        "/nothing",
        "/../store.db",
        "/..%2fstore.db",
        "/media/../../store.db",
        "/media/2026/11/../../../../store.db",
        "/keys/device.json",
        "/%2e%2e/keys/device.json",
        "/.well-known/ourspace/blocks/../record.cbor",
        "/.well-known/ourspace/files",
        "//etc/passwd",
        "/posts/",
        "/archive",
        "/posts/aaaaaaaaaaaaaaaa/",
    ] {
        let reply = server.get(path);
        assert_eq!(reply.status, 404, "{path}");
        assert!(reply.text().contains("Page not found"));
    }
    let many = "X: y\r\n".repeat(200);
    let reply = server.ask("GET", "/", &[many.trim_end()]);
    assert_eq!(reply.status, 431);
    let long = format!("X: {}", "y".repeat(100_000));
    assert_eq!(server.ask("GET", "/", &[&long]).status, 431);
}

/// Walks from the record to a post using only blocks, verifying each.
fn blocks(server: &Server, id: &str) {
    let record = server.get("/.well-known/ourspace/record.cbor").ok();
    let signed = ourspace_protocol::record::SignedRecord::from_bytes(&record.body).unwrap();
    let block = |cid: Cid| {
        let reply = server
            .get(&format!("/.well-known/ourspace/blocks/{cid}"))
            .ok();
        assert!(cid.matches(&reply.body));
        assert!(reply.headers["cache-control"].contains("immutable"));
        reply.body
    };
    let link = |bytes: &[u8], name: &str| {
        let node = ourspace_protocol::dag::pb::PbNode::decode(bytes).unwrap();
        node.links
            .iter()
            .find(|link| link.name == name)
            .unwrap()
            .cid
    };
    let root = block(signed.record.root);
    let posts = block(link(&root, "posts"));
    let post = block(link(&posts, id));
    let page = link(&post, "index.html");
    let file = server.get(&format!("/posts/{id}/")).ok();
    assert!(page.matches(&file.body));
    assert_eq!(file.headers["etag"], format!("\"{page}\""));
    let live = block(link(&root, "feed.json"));
    assert_eq!(live, server.get("/feed.json").ok().body);
    let unknown = Cid::of(ourspace_protocol::dag::Codec::DagPb, b"unknown");
    assert_eq!(
        server
            .get(&format!("/.well-known/ourspace/blocks/{unknown}"))
            .status,
        404
    );
}

#[test]
fn media_supports_range_requests() {
    let shell = Shell::new();
    let sound = sound();
    std::fs::write(shell.folder().join("a.wav"), &sound).unwrap();
    let posted = shell.json(&["post", "Listen", "--media", "a.wav", "--alt", "A tone"]);
    let shown = shell.json(&["show", posted["id"].as_str().unwrap()]);
    let path = shown[0]["attachments"][0]["url"].as_str().unwrap();
    let path = format!("/{}", path.trim_start_matches('/'));
    let server = Server::start(&shell, &["--port", "0"]);
    let whole = server.get(&path).ok();
    assert_eq!(whole.headers["accept-ranges"], "bytes");
    assert_eq!(
        whole.headers["cache-control"],
        "public, max-age=31536000, immutable"
    );
    let size = whole.body.len();
    assert!(size > 2_000_000, "{size}");
    let tag = whole.headers["etag"].clone();
    for (range, expected) in [
        ("bytes=0-0", 0..1),
        ("bytes=1048570-1048585", 1_048_570..1_048_586),
        ("bytes=-7", size - 7..size),
        ("bytes=1500000-", 1_500_000..size),
    ] {
        let part = server.ask("GET", &path, &[&format!("Range: {range}")]);
        assert_eq!(part.status, 206, "{range}");
        assert_eq!(part.body, &whole.body[expected.clone()], "{range}");
        let message = format!("bytes {}-{}/{size}", expected.start, expected.end - 1);
        assert_eq!(part.headers["content-range"], message);
    }
    let beyond = server.ask("GET", &path, &[&format!("Range: bytes={size}-")]);
    assert_eq!(beyond.status, 416);
    assert_eq!(beyond.headers["content-range"], format!("bytes */{size}"));
    let same = server.ask(
        "GET",
        &path,
        &["Range: bytes=0-9", &format!("If-Range: {tag}")],
    );
    assert_eq!(same.status, 206);
    let other = server.ask("GET", &path, &["Range: bytes=0-9", "If-Range: \"other\""]);
    assert_eq!((other.status, other.body.len()), (200, size));
    let several = server.ask("GET", &path, &["Range: bytes=0-1,4-5"]);
    assert_eq!(several.status, 200);
    let head = server.ask("HEAD", &path, &["Range: bytes=0-9"]);
    assert_eq!((head.status, head.body.len()), (206, 0));
    assert_eq!(head.headers["content-length"], "10");

    // Clients that disconnect mid-response do no harm.
    for _ in 0..20 {
        let mut stream = TcpStream::connect(&server.host).unwrap();
        let request = format!("GET {path} HTTP/1.1\r\nHost: {}\r\n\r\n", server.host);
        stream.write_all(request.as_bytes()).unwrap();
    }
    let begun = Instant::now();
    server.get(&path).ok();
    assert!(begun.elapsed() < Duration::from_secs(20));
}

/// Log messages from library crates reach the terminal.
#[test]
fn media_serving_errors_are_logged() {
    let shell = Shell::new();
    std::fs::write(shell.folder().join("a.wav"), sound()).unwrap();
    let posted = shell.json(&["post", "Listen", "--media", "a.wav"]);
    let shown = shell.json(&["show", posted["id"].as_str().unwrap()]);
    let path = shown[0]["attachments"][0]["url"].as_str().unwrap();
    let mut server = Server::start(&shell, &["--port", "0"]);
    let mut message = server.child.stderr.take().unwrap();
    for file in std::fs::read_dir(shell.home().join("files")).unwrap() {
        let file = std::fs::File::options()
            .write(true)
            .open(file.unwrap().path());
        file.unwrap().set_len(0).unwrap();
    }
    let mut stream = TcpStream::connect(&server.host).unwrap();
    let request = format!(
        "GET /{path} HTTP/1.1\r\nHost: {}\r\nConnection: close\r\n\r\n",
        server.host
    );
    stream.write_all(request.as_bytes()).unwrap();
    // How the connection ends is irrelevant here.
    drop(stream.read_to_end(&mut Vec::new()));
    assert_eq!(server.stop(), 0);
    let mut log = String::new();
    message.read_to_string(&mut log).unwrap();
    assert!(
        log.contains("ERROR") && log.contains("could not read a stored file"),
        "{log}"
    );
}

#[test]
fn succession_statement_is_served() {
    const PATH: &str = "/.well-known/ourspace/succession.cbor";
    let shell = Shell::new();
    let key = SecretKey::generate().unwrap();
    let statement = recover::statement(&key, Account([7; 20]), NOW).unwrap();
    let server = Server::start(&shell, &[]);
    assert_eq!(server.get(PATH).status, 404);
    assert_eq!(server.stop(), 0);
    recover::keep(&Home::open(&shell.home()).unwrap(), &statement).unwrap();
    let server = Server::start(&shell, &[]);
    assert_eq!(server.get(PATH).ok().body, statement.to_bytes());
}
