//! Real nodes on loopback: follows, announcements, mirrors and offline authors.

use crate::nodes::{Node, until};
use crate::schema;
use crate::support::Shell;
use ourspace_testkit::web_host::WebHost;

/// Checks that `mirror` reports a complete copy and can change its settings.
fn all_is_kept(follower: &Node, whom: &str) {
    let kept = follower.shell.json(&["mirror", "--wait"]);
    schema::holds("mirror", &kept);
    let one = &kept["accounts"][0];
    assert_eq!(one["media_files_here"], one["media_files"]);
    let words = ["mirror", whom, "--pin", "--quota", "5000"];
    let pinned = follower.shell.json(&words);
    assert_eq!(pinned["accounts"][0]["pinned"], true);
    assert_eq!(pinned["accounts"][0]["quota"], 5000);
    follower.shell.run(&["mirror", whom, "--unpin"]).ok();
}

#[test]
fn follower_mirrors_and_serves_feed_while_author_is_offline() {
    let mut author = Node::new();
    author.post(&["before anybody followed"]);
    let mut follower = Node::new();
    follower.follow(&author.account, &author);
    let old = ["before anybody followed"];
    until("the old post", || follower.texts(&author.account) == old);
    // A new post and its image arrive automatically.
    let picture = author.shell.folder().join("dot.png");
    std::fs::write(&picture, DOT).unwrap();
    author.post(&[
        "news",
        "--media",
        picture.to_str().unwrap(),
        "--alt",
        "a dot",
    ]);
    let both = ["news", "before anybody followed"];
    until("the news", || follower.texts(&author.account) == both);
    until("the picture", || {
        let followed = follower.followed(&author.account);
        followed["media_bytes"].as_u64().unwrap() > 0 && followed["mirrored"] == true
    });
    all_is_kept(&follower, &author.account);
    let resolved = follower.shell.json(&["resolve", &author.account]);
    let root = resolved["root"].clone();
    let status = author.shell.json(&["status"]);
    assert_eq!(root, status["root"]);
    schema::holds("resolve", &resolved);
    schema::holds("status", &status);
    for subcommand in ["follows", "peers", "publish", "doctor"] {
        schema::holds(subcommand, &follower.shell.json(&[subcommand]));
    }
    // The author goes offline permanently, and the follower is killed and restarted.
    author.kill();
    follower.kill();
    follower.start();
    assert_eq!(follower.texts(&author.account), both);
    let late = Node::new();
    late.follow(&author.account, &follower);
    until("the feed from a mirror", || {
        late.texts(&author.account) == both
    });
    until("the picture from a mirror", || {
        late.followed(&author.account)["media_bytes"]
            == follower.followed(&author.account)["media_bytes"]
    });
    let found = late.shell.json(&["resolve", &author.account, "--trace"]);
    assert_eq!(found["root"], root);
    assert!(found["trace"].as_array().unwrap().len() >= 2, "{found}");
    schema::holds("resolve", &found);
    let purged = late.shell.json(&["purge", &author.account]);
    schema::holds("purge", &purged);
    assert!(late.texts(&author.account).is_empty());
}

#[test]
fn edits_and_deletions_propagate_and_unfollow_clears_feed() {
    let author = Node::in_process(Shell::new());
    let follower = Node::in_process(Shell::new());
    follower.follow(&author.account, &author);
    let first = author.post(&["a first thought"]);
    let second = author.post(&["a second thought"]);
    until("both", || follower.texts(&author.account).len() == 2);
    author.shell.run(&["edit", &first, "a better thought"]).ok();
    author.shell.run(&["delete", "--yes", &second]).ok();
    let left = ["a better thought"];
    until("the edit and the deletion", || {
        follower.texts(&author.account) == left
    });
    let found = follower.shell.json(&["search", "second"]);
    assert_eq!(
        found["items"].as_array().or(found.as_array()).map(Vec::len),
        Some(0),
        "{found}"
    );
    follower.shell.run(&["unfollow", &author.account]).ok();
    assert!(follower.texts(&author.account).is_empty());
    assert_eq!(
        follower.shell.json(&["follows"])["accounts"],
        serde_json::json!([])
    );
}

#[test]
fn feed_on_static_web_host_is_mirrored_and_served() {
    // The author never runs a node, and publishes on a plain web host.
    let author = Shell::new();
    let account = author.json(&["whoami"])["account"]
        .as_str()
        .unwrap()
        .to_owned();
    author.run(&["post", "from a plain web site"]).ok();
    author.run(&["export", "site"]).ok();
    let host = WebHost::start(&author.folder().join("site")).unwrap();
    let reader = Node::in_process(Shell::new());
    reader
        .shell
        .run(&["follow", &account, "--at", &host.url])
        .ok();
    let there = ["from a plain web site"];
    until("the feed of the site", || reader.texts(&account) == there);
    until("the whole feed", || {
        reader.followed(&account)["mirrored"] == true
    });
    // The feed is then available from the mirror alone.
    drop(host);
    let late = Node::in_process(Shell::new());
    late.follow(&account, &reader);
    until("the feed from a mirror", || late.texts(&account) == there);
    // A web feed appears in the same timeline.
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("feed.xml"), RSS).unwrap();
    let host = WebHost::start(folder.path()).unwrap();
    let url = format!("{}feed.xml", host.url);
    let followed = reader.shell.json(&["follow", &url, "--private"]);
    let feed = followed["account"].as_str().unwrap().to_owned();
    until("the ordinary feed", || reader.texts(&feed).len() == 1);
    assert!(reader.texts(&feed)[0].contains("An ordinary post"));
}

#[test]
fn partitioned_devices_merge_without_data_loss() {
    let mut laptop = Node::new();
    let account = laptop.account.clone();
    let first = laptop.post(&["edited here, deleted there"]);
    let phone = Shell::empty();
    let code = phone.json(&["device", "join"])["code"]
        .as_str()
        .unwrap()
        .to_owned();
    let added = laptop.shell.json(&["device", "add", &code, "--yes"]);
    let answer = added["answer"].as_str().unwrap();
    phone.run(&["device", "join", "--answer", answer]).ok();
    let mut phone = Node::of(phone);
    phone.dial(&laptop);
    until("the laptop's post on the phone", || {
        phone.texts(&account).len() == 1
    });
    let mut follower = Node::new();
    follower.follow(&account, &laptop);
    until("the post at a follower", || {
        follower.texts(&account).len() == 1
    });
    // Each publishes while the other is offline. The follower would carry the changes between them.
    follower.kill();
    laptop.kill();
    phone.post(&["from the phone"]);
    phone.shell.run(&["delete", "--yes", &first]).ok();
    phone.kill();
    laptop.start();
    laptop
        .shell
        .run(&["edit", &first, "an edit that comes to nothing"])
        .ok();
    laptop.post(&["from the laptop"]);
    // They reconnect, and a follower connects to both.
    phone.start();
    phone.dial(&laptop);
    follower.start();
    follower.dial(&laptop);
    follower.dial(&phone);
    let all = ["from the laptop", "from the phone"];
    for node in [&laptop, &phone, &follower] {
        until("the same feed everywhere", || node.texts(&account) == all);
    }
    until("one root", || {
        let root = |node: &Node| node.shell.json(&["status"])["root"].clone();
        root(&laptop) == root(&phone)
            && follower.shell.json(&["resolve", &account])["root"] == root(&laptop)
    });
}

const RSS: &str = r#"<?xml version="1.0"?><rss version="2.0"><channel><title>Ordinary</title>
<link>http://example.org/</link><description>d</description>
<item><title>One</title><description>An ordinary post</description><guid>1</guid>
<pubDate>Fri, 02 Jan 2026 03:04:05 GMT</pubDate></item></channel></rss>"#;

#[test]
fn invite_link_is_enough_to_follow() {
    let author = Node::in_process(Shell::new());
    author.post(&["found by a link"]);
    let code = author.shell.folder().join("link.svg");
    let whoami = ["whoami", "--link-qr", code.to_str().unwrap()];
    let whoami = author.shell.json(&whoami);
    schema::holds("whoami", &whoami);
    assert!(std::fs::metadata(&code).unwrap().len() > 500);
    let link = whoami["link"].as_str().unwrap();
    assert!(link.starts_with(&format!("ourspace:{}?peer=/ip4/127.0.0.1/", author.account)));
    let follower = Node::in_process(Shell::new());
    follower.shell.run(&["follow", link]).ok();
    let there = ["found by a link"];
    until("the post", || follower.texts(&author.account) == there);
    // A link followed before startup is dialed at startup, since the node is loopback-only too.
    let later = Shell::new();
    later.run(&["follow", link]).ok();
    let later = Node::in_process(later);
    until("the post", || later.texts(&author.account) == there);
    // A link with any unsupported parameter is rejected entirely.
    for more in ["&peer=/dns4/example.org/tcp/1", "&at=x", "&peer="] {
        let message = follower.shell.run(&["follow", &format!("{link}{more}")]);
        assert!(
            message.refused(2).contains("link"),
            "{more}: {}",
            message.err
        );
    }
}

#[test]
fn commands_without_running_node_explain_how_to_start_it() {
    let shell = Shell::new();
    for words in [&["peers"][..], &["publish"]] {
        let output = shell.run(words);
        assert!(
            output.refused(1).contains("start it with `ourspace`"),
            "{}",
            output.err
        );
    }
    // `resolve` does not need a running node.
    let author = Node::in_process(Shell::new());
    author.post(&["hello"]);
    author.shell.run(&["publish"]).ok();
    let words = [
        "resolve",
        &author.account,
        "--local",
        "--peer",
        &author.listen,
    ];
    let found = shell.json(&words);
    assert_eq!(found["account"], author.account);
    assert_eq!(found["root"], author.shell.json(&["status"])["root"]);
    let doctor = shell.run(&["doctor"]);
    assert_eq!(doctor.code, 1);
    assert!(
        doctor.out.contains("the node is not running"),
        "{}",
        doctor.out
    );
    let status = shell.json(&["status"]);
    assert_eq!(status["listen"].as_array().unwrap().len(), 0);
    assert!(
        shell
            .run(&["follow", "nobody"])
            .refused(2)
            .contains("address")
    );
    let own = shell.json(&["whoami"])["account"]
        .as_str()
        .unwrap()
        .to_owned();
    assert!(
        shell
            .run(&["follow", &own])
            .refused(1)
            .contains("your own account")
    );
}

/// A PNG of one red pixel.
const DOT: &[u8] = &[
    0x89, 0x50, 0x4e, 0x47, 0x0d, 0x0a, 0x1a, 0x0a, 0, 0, 0, 0x0d, 0x49, 0x48, 0x44, 0x52, 0, 0, 0,
    1, 0, 0, 0, 1, 8, 2, 0, 0, 0, 0x90, 0x77, 0x53, 0xde, 0, 0, 0, 0x0c, 0x49, 0x44, 0x41, 0x54,
    0x08, 0xd7, 0x63, 0xf8, 0xcf, 0xc0, 0, 0, 3, 1, 1, 0, 0x18, 0xdd, 0x8d, 0xb0, 0, 0, 0, 0, 0x49,
    0x45, 0x4e, 0x44, 0xae, 0x42, 0x60, 0x82,
];
