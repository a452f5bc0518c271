//! Mastodon and Bluesky handles, with dnsmasq and an HTTPS server in place of their hosts.

use std::{fs, path::Path, process::Command, time::Duration};

use ourspace_testkit::peers::{Dnsmasq, Lines};
use serde_json::json;

use crate::{
    chain::{list, text},
    messages::direct::without_tox,
    nodes::until,
    support::{Shell, peers},
};

const HOSTS: [&str; 4] = [
    "toot.example",
    "split.example",
    "social.split.example",
    "bsky.app",
];

fn rss(post: &str) -> String {
    format!(
        "<rss version='2.0'><channel><title>Nina</title><item><guid>{post}</guid>\
         <pubDate>Tue, 01 Dec 2026 10:00:00 +0000</pubDate><description>{post}</description></item></channel></rss>"
    )
}

fn serve(root: &Path, ip: &str) -> Lines {
    let profile = json!({"rel": "http://webfinger.net/rel/profile-page", "href": "https://social.split.example/@nina"});
    for (path, body) in [
        ("toot.example/@nina.rss", rss("Mastodon")),
        (
            "split.example/.well-known/webfinger?resource=acct%3Anina%40split.example",
            json!({"links": [{"rel": "self"}, profile]}).to_string(),
        ),
        (
            "social.split.example/@nina",
            "<html><link rel=alternate type=application/rss+xml href=/feed>".to_owned(),
        ),
        ("social.split.example/feed", rss("WebFinger")),
        ("bsky.app/profile/nina.bsky.social/rss", rss("Bluesky")),
        ("bsky.app/profile/nina.example/rss", rss("Domain")),
    ] {
        fs::create_dir_all(root.join(path).parent().unwrap()).unwrap();
        fs::write(root.join(path), body).unwrap();
    }
    let certified = rcgen::generate_simple_self_signed(HOSTS.map(str::to_owned)).unwrap();
    fs::write(root.join("cert.pem"), certified.cert.pem()).unwrap();
    fs::write(root.join("key.pem"), certified.key_pair.serialize_pem()).unwrap();
    let mut server = Command::new(peers().join("node22/bin/node"));
    server
        .args([
            "--input-type=module",
            "--eval",
            include_str!("../peers/https.mjs"),
            "--",
            ip,
        ])
        .current_dir(root);
    let mut server = Lines::start(server).unwrap();
    server.next(Duration::from_secs(60)).unwrap();
    server
}

#[test]
fn a_handle_is_followed_through_its_rss_feed() {
    // Port 443 of a loopback address that no other test run uses.
    let [.., high, low] = std::process::id().to_be_bytes();
    let ip = format!("127.78.{high}.{low}");
    let mut shell = Shell::new();
    let mut records = HOSTS
        .map(|host| format!("host-record={host},{ip}"))
        .to_vec();
    records.push("txt-record=_atproto.nina.example,did=did:plc:nina".to_owned());
    let dns = Dnsmasq::start(&records).unwrap();
    let _server = serve(shell.folder(), &ip);
    shell.env.push(("OURSPACE_DNS", dns.address.to_string()));
    shell.env.push((
        "SSL_CERT_FILE",
        shell.folder().join("cert.pem").display().to_string(),
    ));
    let node = without_tox(shell);
    let handles = [
        "@nina.bsky.social",
        "@nina.example",
        "@Nina@toot.example",
        "@nina@split.example",
    ];
    for handle in handles {
        node.shell.run(&["follow", handle, "--private"]).ok();
    }
    let posts = || {
        let timeline = node.shell.json(&["timeline"]);
        let mut all: Vec<String> = list(&timeline)
            .iter()
            .map(|one| text(&one["content_text"]).to_owned())
            .collect();
        all.sort();
        all
    };
    until("the posts", || {
        posts() == ["Bluesky", "Domain", "Mastodon", "WebFinger"]
    });
    for handle in handles {
        node.shell.run(&["unfollow", handle]).ok();
    }
    assert_eq!(posts(), [""; 0]);
}
