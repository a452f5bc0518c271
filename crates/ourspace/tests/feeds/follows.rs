//! End-to-end tests of follow options, and of follow status while no node is running.

use crate::{
    nodes::{Node, sound, until},
    schema,
    support::Shell,
};
use ourspace_testkit::web_host::WebHost;

const WHOM: &str = "0x52908400098527886E0F7030069857D2E4169EE7";

#[test]
fn refollow_preserves_unspecified_options() {
    let shell = Shell::new();
    let follow = |more: &[&str]| shell.json(&[&["follow", WHOM], more].concat());
    let kept = || shell.json(&["mirror", WHOM])["accounts"][0].clone();
    assert_eq!(
        follow(&["--quiet", "--pin", "--quota", "5000"])["quiet"],
        true
    );
    assert_eq!(follow(&["--text-only"])["quiet"], true);
    let one = kept();
    assert_eq!(one["pinned"], true);
    assert_eq!(
        (&one["quota"], &one["text_only"]),
        (&5000.into(), &true.into())
    );
    assert_eq!(follow(&["--with-media", "--public"])["quiet"], false);
    assert_eq!(kept()["text_only"], false);
    // A feed on a private network is always followed quietly.
    let url = "http://127.0.0.1:9/feed.xml";
    assert_eq!(shell.json(&["follow", url, "--private"])["quiet"], true);
    assert_eq!(shell.json(&["follow", url])["quiet"], true);
    let status = shell.json(&["status"]);
    assert_eq!(
        (&status["follows"], &status["web_feeds"]),
        (&1.into(), &1.into())
    );
    for wrong in [
        &["--at", "garbage"][..],
        &["--at", "ftp://example.org/"],
        &["--peer", "garbage"],
        &["--peer", ""],
        &["--private"],
    ] {
        shell.run(&[&["follow", WHOM], wrong].concat()).refused(2);
    }
    for url in ["ftp://example.org/", "http://192.168.0.1/feed.xml"] {
        shell.run(&["follow", url]).refused(2);
    }
    let output = shell.run(&["follow", "Ada Lovelace"]);
    assert!(
        output.refused(2).contains("isn't an address"),
        "{}",
        output.err
    );
}

#[test]
fn configured_web_host_is_polled_on_every_start() {
    let author = Shell::new();
    let whoami = author.json(&["whoami"]);
    let account = whoami["account"].as_str().unwrap();
    author.run(&["post", "one"]).ok();
    author.run(&["export", "site"]).ok();
    let site = author.folder().join("site");
    let host = WebHost::start(&site).unwrap();
    // No node runs yet.
    let reader = Shell::new();
    reader.run(&["follow", account, "--at", &host.url]).ok();
    let mut reader = Node::of(reader);
    until("the first version", || reader.texts(account) == ["one"]);
    reader.kill();
    author.run(&["post", "two"]).ok();
    author.run(&["export", "site"]).ok();
    reader.start();
    until("the second version", || {
        reader.texts(account) == ["two", "one"]
    });
    // A host that lacks the feed is reported.
    reader.kill();
    let empty = tempfile::tempdir().unwrap();
    let nothing = WebHost::start(empty.path()).unwrap();
    let shell = Shell::new();
    shell.run(&["follow", account, "--at", &nothing.url]).ok();
    let lost = Node::of(shell);
    until("the reason", || {
        let kept = lost.shell.json(&["mirror"]);
        schema::holds("mirror", &kept);
        let said = kept["accounts"][0]["trouble"].as_str().unwrap_or_default();
        said.contains("404") && said.contains(&nothing.url)
    });
}

#[test]
fn altered_file_does_not_block_other_files() {
    let author = Shell::new();
    let whoami = author.json(&["whoami"]);
    let account = whoami["account"].as_str().unwrap();
    for (number, name) in (1..).zip(["one", "two", "three"]) {
        let file = author.folder().join(format!("{name}.wav"));
        std::fs::write(&file, sound(number)).unwrap();
        author
            .run(&["post", name, "--media", file.to_str().unwrap()])
            .ok();
    }
    author.run(&["export", "site"]).ok();
    let site = author.folder().join("site");
    let newest = author.json(&["timeline"])[0]["attachments"][0]["url"].clone();
    let newest = site.join(newest.as_str().unwrap());
    let mut bytes = std::fs::read(&newest).unwrap();
    bytes[1_000] ^= 1;
    std::fs::write(&newest, bytes).unwrap();
    let host = WebHost::start(&site).unwrap();
    let reader = Node::in_process(Shell::new());
    reader
        .shell
        .run(&["follow", account, "--at", &host.url])
        .ok();
    until("the other two", || {
        let kept = reader.shell.json(&["mirror"])["accounts"][0].clone();
        kept["media_files_here"] == 2 && kept["media_files"] == 3
    });
}

#[test]
fn followed_posts_resolve_by_ids_shown_in_timeline() {
    let author = Node::in_process(Shell::new());
    let id = author.post(&["--title", "A title", "to be found"]);
    let reader = Node::in_process(Shell::new());
    reader.follow(&author.account, &author);
    until("the post", || reader.texts(&author.account).len() == 1);
    let shown = reader.shell.run(&["timeline"]).ok().to_owned();
    assert!(
        shown.contains(&id) && shown.contains(&author.account),
        "{shown}"
    );
    for name in [&id[..], &id[..6]] {
        assert_eq!(
            reader.shell.json(&["show", name])[0]["account"],
            author.account
        );
        assert_eq!(reader.answers(name), [""; 0]);
        assert_eq!(
            reader.shell.json(&["timeline", "--before", name]),
            serde_json::json!([])
        );
    }
    reader
        .shell
        .run(&["post", "--reply-to", &id[..6], "an answer"])
        .ok();
    until("the answer at its author", || {
        author.answers(&id) == ["an answer"]
    });
    let edit = reader.shell.run(&["edit", &id, "not mine"]);
    assert!(edit.refused(1).contains("only its author"), "{}", edit.err);
    // The local store is queried first.
    let found = reader.shell.json(&["resolve", &author.account]);
    assert_eq!(found["source"], "local");
}

#[test]
fn follower_fetches_from_locations_in_record() {
    let mut author = Node::new();
    let file = author.shell.folder().join("a.wav");
    std::fs::write(&file, sound(3)).unwrap();
    author.post(&["a file", "--media", file.to_str().unwrap()]);
    let site = author.shell.folder().join("site");
    std::fs::create_dir(&site).unwrap();
    let host = WebHost::start(&site).unwrap();
    let profile = author.shell.json(&["profile", "--at", &host.url]);
    schema::holds("profile", &profile);
    assert_eq!(profile["places"][0], host.url.as_str());
    author.shell.run(&["export", "site"]).ok();
    let whom = author.account.clone();
    let first = Node::new();
    let words = ["follow", &whom, "--text-only", "--peer", &author.listen];
    first.shell.run(&words).ok();
    until("the words", || first.texts(&whom) == ["a file"]);
    first.wait_for_feed(&author);
    author.kill();
    // The text-only mirror lacks the file, but provides the record with its location.
    let second = Node::new();
    second.follow(&whom, &first);
    until("the file", || {
        second.shell.json(&["mirror"])["accounts"][0]["media_files_here"] == 1
    });
}

#[test]
fn local_mode_is_named_as_the_reason_for_not_connecting() {
    let check = ["name", "check", "bea.eth", "--rpc", "https://rpc.invalid"];
    let done = Shell::new().run(&check);
    assert!(done.refused(1).contains("--local mode"), "{}", done.err);
}

mod slow {
    use super::*;

    #[test]
    fn new_follower_gets_older_version_when_newest_is_unavailable() {
        let mut author = Node::new();
        let mut mirror = Node::new();
        let bystander = Node::new();
        let whom = author.account.clone();
        author.post(&["kept"]);
        mirror.follow(&whom, &author);
        mirror.dial(&bystander);
        author.dial(&bystander);
        mirror.shell.run(&["mirror", "--wait"]).ok();
        mirror.stop();
        author.post(&["only its record is left"]);
        author.shell.run(&["publish"]).ok();
        author.kill();
        let learn_newest_record = |node: &Node| {
            node.follow(&whom, &bystander);
            let home = ourspace_node::Home::open_reader(&node.shell.home()).unwrap();
            until("the record", || {
                !ourspace_node::sync::mirror::wanted(&home, whom.parse().unwrap())
                    .unwrap()
                    .is_empty()
            });
        };
        // Before the mirror is back, so that the newcomer never takes the older record for the newest.
        let mut newcomer = Node::new();
        learn_newest_record(&newcomer);
        newcomer.stop();
        mirror.start();
        learn_newest_record(&mirror);
        newcomer.start();
        newcomer.follow(&whom, &mirror);
        until("the older posts", || newcomer.texts(&whom) == ["kept"]);
        author.start();
        author.dial(&newcomer);
        until("all of them", || newcomer.texts(&whom).len() == 2);
    }
}
