//! Upgrades from release 0.1.0, which had no friends and no search for Chinese text.

use std::fs;

use super::Archive;
use crate::{
    communities::public::photo, messages::direct::without_tox, nodes::until, observed::reaches,
    owner::beside, upgrade::archives::extract,
};

const ARCHIVE: &str = "0.1.0-follower";

#[test]
fn a_home_is_indexed_again_and_updates_its_old_export() {
    let archive = Archive::open(ARCHIVE);
    let shell = archive.unpack("home");
    extract(&shell, ARCHIVE, "site");
    assert_eq!(
        shell.json(&["search", "公园"])[0]["id"],
        archive.text("post")
    );
    shell.run(&["verify", "site"]).ok();

    shell.run(&["post", "After the upgrade"]).ok();
    shell
        .run(&["export", "site", "--base-url", "https://a.example/"])
        .ok();
    shell.run(&["verify", "site"]).ok();
    let feed = fs::read_to_string(shell.folder().join("site/feed.json")).unwrap();
    assert!(feed.contains("After the upgrade"), "{feed}");
}

#[test]
fn a_node_reads_the_friend_request_and_the_encrypted_post_that_it_stored_before() {
    let archive = Archive::open(ARCHIVE);
    let shell = archive.unpack("home");
    assert_eq!(shell.json(&["timeline"])[0]["content_text"], "Public");
    let upgraded = without_tox(shell);
    until("the request, while its sender is offline", || {
        upgraded.shell.json(&["friend", "list"])[0]["state"] == "incoming"
    });

    let ada = beside(archive.resume("friend"), &upgraded);
    upgraded.shell.run(&["friend", "add", &ada.account]).ok();
    reaches(&ada, &upgraded, "friends");
    until("the post", || {
        upgraded.texts(&ada.account) == ["Public", "Encrypted"]
    });
    until("its file", || {
        upgraded.followed(&ada.account)["media_bytes"].as_u64() > Some(0)
    });
    let posts = upgraded
        .shell
        .json(&["timeline", "--account", &ada.account]);
    extract(&upgraded.shell, ARCHIVE, "tone.wav");
    let tone = fs::read(upgraded.shell.folder().join("tone.wav")).unwrap();
    assert!(photo(&upgraded, &posts[1]) == tone);
}
