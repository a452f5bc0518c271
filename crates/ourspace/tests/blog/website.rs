//! The website: its folder, its replies and the node's server.

use std::fs;

use super::articles::write;
use crate::{
    feeds::everyday::{deliver, pair},
    nodes::until,
    observed::{befriend, containing},
    schema,
    served::{Guest, Program, Server, send},
    support::Shell,
};

fn read(shell: &Shell, path: &str) -> String {
    fs::read_to_string(shell.folder().join("site").join(path)).unwrap_or_default()
}

#[test]
fn urls_are_stable_and_only_its_own_files_change() {
    let shell = Shell::new();
    write(&shell, "other/index.html", "mine");
    assert!(
        shell
            .run(&["website", "publish", "other"])
            .refused(1)
            .contains("already contains")
    );
    write(&shell, "site/robots.txt", "mine");
    write(&shell, "a.md", "# Grüße\nText #news");
    shell.run(&["article", "a.md"]).ok();
    let second = shell.json(&["post", "--title", "Grüße", "DELETED"]);
    shell.run(&["post", "--title", "Feed", "Reserved"]).ok();
    schema::holds(
        "website",
        &shell.json(&["website", "--url", "https://example.org/blog"]),
    );
    let publish = || shell.json(&["website", "publish", "site"]);
    schema::holds("website-publish", &publish());
    let id = second["id"].as_str().unwrap();
    assert!(read(&shell, &format!("grüße-{id}/index.html")).contains("DELETED"));
    assert!(read(&shell, "feed-article/index.html").contains("Reserved"));
    assert!(
        read(&shell, "sitemap.xml")
            .contains("<loc>https://example.org/blog/gr%C3%BC%C3%9Fe/</loc>")
    );
    assert_eq!(publish()["written"], 0);

    shell.run(&["delete", "--yes", id]).ok();
    write(&shell, "a.md", "---\nslug: hello\n---\n# Grüße\nText #news");
    shell.run(&["article", "a.md"]).ok();
    shell.run(&["website", "--theme", "minimal"]).ok();
    publish();
    assert!(read(&shell, "grüße/index.html").contains("url=../hello/"));
    assert!(read(&shell, "feed-article/index.html").contains("class=\"minimal\""));
    assert_eq!(
        (
            read(&shell, &format!("grüße-{id}/index.html")).as_str(),
            read(&shell, "robots.txt").as_str()
        ),
        ("", "mine")
    );
    shell.run(&["verify", "site"]).ok();

    let server = Server::start(&shell, &["--port", "0", "--feed-port", "0"]);
    for (url, file) in [
        ("/", "index.html"),
        ("/tags/news/", "tags/news/index.html"),
        ("/index.html", "feed/index.html"),
        ("/feed/feed.xml", "feed/feed.xml"),
    ] {
        assert_eq!(server.get(url).ok().text(), read(&shell, file));
    }
}

#[test]
fn a_kept_folder_shows_only_public_posts_and_chosen_replies() {
    let (ada, bob) = pair();
    befriend(&ada, &bob);
    ada.shell
        .run(&["website", "publish", "site", "--keep-updated"])
        .ok();
    let secret = deliver(
        &ada,
        &bob,
        &["CANARY", "--title", "CANARY", "--audience", "friends"],
    );
    let hidden = deliver(&bob, &ada, &["CANARY", "--reply-to", &secret]);
    assert!(
        ada.shell
            .run(&["website", "reply", &hidden])
            .refused(1)
            .contains("only public replies")
    );
    let post = deliver(
        &ada,
        &bob,
        &["Thanks", &format!("@{}", bob.account), "--title", "Open"],
    );
    deliver(&bob, &ada, &["CANARY", "--reply-to", &post]);
    let reply = deliver(&bob, &ada, &["Nice <b>", "--reply-to", &post]);
    ada.shell.run(&["website", "reply", &reply]).ok();
    let page = || read(&ada.shell, "open/index.html");
    until("the reply", || page().contains("Nice &lt;b&gt;"));
    assert!(page().contains("Thanks @<bdi>Bob</bdi>"));
    bob.shell.run(&["edit", &reply, "CANARY"]).ok();
    until("the edited reply to go", || {
        !page().contains("class=\"reply\"")
    });
    let mut ada = ada;
    ada.stop();
    assert_eq!(
        containing(&ada.shell.folder().join("site"), b"CANARY"),
        [""; 0]
    );
}

#[test]
fn the_public_server_has_a_command_and_a_route() {
    let shell = Shell::new();
    shell.run(&["post", "For everyone"]).ok();
    let state = || shell.json(&["website", "server"]);
    assert_eq!(shell.json(&["website", "server", "on"])["enabled"], true);
    let server = Server::start(&shell, &["--port", "0", "--feed-port", "0"]);
    until("it starts with the node", || state()["port"].is_u64());
    schema::holds("website-server", &state());
    assert!(shell.json(&["website", "server", "off"])["port"].is_null());

    let guest = Guest::enter(&server.app);
    let line = "PUT /api/v1/website/server";
    let fields = [("name", "test"), ("writes", "1"), ("admin", "1")];
    assert_eq!(
        Program::new(&guest, &fields[..2]).call(line, "", "").status,
        403
    );
    let port = &Program::new(&guest, &fields).json(line, "", "")["port"];
    let feed = send(
        &format!("127.0.0.1:{port}"),
        b"GET /feed.json HTTP/1.1\r\nHost: example.org\r\nConnection: close\r\n\r\n",
    );
    assert!(feed.text().contains("For everyone"));
}
