//! End-to-end tests of losing a device: the account is restored from a backup, or continues without
//! that device.

use crate::nodes::{Node, until};
use crate::support::Shell;

/// Whether a node has exactly these posts of an account, newest first.
fn has(node: &Node, whom: &str, texts: &[&str]) -> bool {
    node.texts(whom) == texts
}

/// Links another device to the account whose key `owner` holds.
fn device_of(owner: &Node) -> Node {
    let shell = Shell::empty();
    let code = shell.json(&["device", "join"])["code"].clone();
    let allowed = owner
        .shell
        .json(&["device", "add", code.as_str().unwrap(), "--yes"]);
    let answer = allowed["answer"].as_str().unwrap();
    shell.run(&["device", "join", "--answer", answer]).ok();
    let device = Node::of(shell);
    device.dial(owner);
    device
}

fn address(node: &Node) -> String {
    let device = node.shell.json(&["whoami"])["device"].clone();
    device.as_str().unwrap().to_owned()
}

#[test]
fn revoked_device_changes_are_undone_on_remaining_devices() {
    let mut phone = Node::new();
    let ada = phone.account.clone();
    let kept = phone.post(&["kept"]);
    let laptop = device_of(&phone);
    let stolen = device_of(&phone);
    for device in [&laptop, &stolen] {
        until("the feed", || has(device, &ada, &["kept"]));
    }
    stolen.dial(&laptop);
    // The phone is offline and misses what follows.
    phone.stop();
    stolen.shell.run(&["delete", &kept, "--yes"]).ok();
    stolen.post(&["by the thief"]);
    until("it at the laptop", || has(&laptop, &ada, &["by the thief"]));
    laptop.post(&["by the owner"]);
    let gone = address(&stolen);
    let revoked = phone.shell.json(&["device", "revoke", "--as-here", &gone]);
    let staying = revoked["staying"].as_array().unwrap();
    let other = address(&laptop);
    let answer = staying.iter().find(|one| one["device"] == other.as_str());
    let answer = answer.unwrap()["answer"].as_str().unwrap().to_owned();
    let join = ["device", "join", "--answer", &answer];
    laptop.shell.run(&join).ok();
    let early = laptop.shell.run(&["post", "too early"]);
    assert!(
        early.refused(1).contains("has not synced yet"),
        "{}",
        early.err
    );
    phone.start();
    laptop.dial(&phone);
    let all = ["by the owner", "kept"];
    until("what is kept", || has(&laptop, &ada, &all));
    until("the same at the phone", || has(&phone, &ada, &all));
    laptop.post(&["and on"]);
    until("the newest", || {
        has(&phone, &ada, &["and on", "by the owner", "kept"])
    });
}

mod slow {
    use super::*;

    #[test]
    fn posting_right_after_a_restore_loses_no_data() {
        let mut lost = Node::new();
        let ada = lost.account.clone();
        let ben = Node::new();
        ben.follow(&ada, &lost);
        lost.post(&["before"]);
        let typo = lost.post(&["a mistake"]);
        lost.shell.run(&["backup", "ada.backup"]).ok();
        lost.post(&["after"]);
        lost.shell.run(&["delete", &typo, "--yes"]).ok();
        until("all of it", || has(&ben, &ada, &["after", "before"]));
        ben.wait_for_feed(&lost);
        lost.kill();

        let shell = Shell::empty();
        let file = lost.shell.folder().join("ada.backup");
        std::fs::copy(file, shell.folder().join("ada.backup")).unwrap();
        shell.run(&["restore", "ada.backup"]).ok();
        shell.run(&["post", "at once"]).ok();
        assert_eq!(shell.json(&["held"])["items"][0]["kind"], "device");
        let restored = Node::of(shell);
        restored.dial(&ben);
        let all = ["at once", "after", "before"];
        until("them at a follower", || has(&ben, &ada, &all));
        until("them at home", || has(&restored, &ada, &all));
        // A new follower can get the posts from any mirror.
        let cleo = Node::new();
        cleo.follow(&ada, &ben);
        until("them at a new follower", || has(&cleo, &ada, &all));
        until("the revocation", || {
            restored
                .shell
                .run(&["device", "list"])
                .ok()
                .contains("revoked")
        });
        restored.post(&["and on"]);
        until("the newest", || {
            has(&cleo, &ada, &["and on", "at once", "after", "before"])
        });
    }
}
