//! Group chats with partitions and crashes, after a long absence, and in a browser.

use std::{collections::BTreeSet, fs, process::Command};

use ourspace_testkit::random::Random;
use serde_json::json;

use super::chats::{agree, chat, create, group, show};
use crate::{
    blog::peers_blog,
    nodes::{Node, until},
    owner::{self, set_clock},
    support::Shell,
    tox::{conversation, follow_each_other, saved, send},
};

fn signal(node: &Node, name: &str) {
    assert!(
        Command::new("kill")
            .args([name, &node.pid()])
            .status()
            .unwrap()
            .success()
    );
}

/// Starts nodes, and connects them to the first.
fn start(nodes: &mut [Node]) {
    nodes.iter_mut().for_each(Node::start);
    nodes[1..].iter().for_each(|node| node.dial(&nodes[0]));
}

#[test]
fn videos_lose_their_location() {
    let shell = Shell::new();
    let to = format!("0x{}", "1".repeat(40));
    let has_location = |bytes: &[u8]| memchr::memmem::find(bytes, b"+48.8577").is_some();
    for name in ["a.mp4", "a.mov", "a.webm", "a.m4a"] {
        let options = "-v error -f lavfi -i testsrc=d=0.2:s=64x48 -f lavfi -i sine=d=0.2 -pix_fmt yuv420p -movflags use_metadata_tags -metadata location=+48.8577+002.2950/";
        assert!(
            Command::new("ffmpeg")
                .args(options.split(' '))
                .args((name == "a.m4a").then_some("-vn"))
                .arg(shell.folder().join(name))
                .status()
                .unwrap()
                .success()
        );
        let sent = shell.json(&["message", "send-file", &to, name]);
        assert!(
            has_location(&fs::read(shell.folder().join(name)).unwrap())
                && !has_location(&saved(&shell, &to, &sent["id"])),
            "{name}"
        );
    }
}

mod slow {
    use super::*;

    #[test]
    fn eight_nodes_agree_after_partitions_pauses_and_kills() {
        let mut nodes = [(); 8].map(|()| owner::node());
        let mut random = Random::new(19);
        let id = &create(&nodes.each_ref());
        let guest = format!("0x{}", "1".repeat(40));
        let mut sent = BTreeSet::new();
        let mut write = |node: &Node| {
            let text = format!("message {}", sent.len());
            send(node, id, &text);
            sent.insert(text);
        };
        chat(&nodes[0], &["admin", id, &nodes[4].account]);
        until("the appointment", || {
            nodes[4].shell.run(&["chat", "rename", id, "Eight"]).code == 0
        });

        // The halves take turns, and neither sees the other.
        nodes[4..].iter_mut().for_each(Node::kill);
        chat(&nodes[0], &["add", id, &guest]);
        chat(&nodes[0], &["remove", id, &guest]);
        nodes[..4].iter().for_each(&mut write);
        nodes[..4].iter_mut().for_each(Node::kill);
        start(&mut nodes[4..]);
        chat(&nodes[4], &["add", id, &guest]);
        nodes[4..].iter().for_each(&mut write);
        start(&mut nodes[..4]);
        nodes[0].dial(&nodes[4]);
        for _ in 0..6 {
            let at = 1 + random.number() as usize % 6;
            signal(&nodes[at + 1], "-STOP");
            write(&nodes[at]);
            write(&nodes[0]);
            nodes[at].kill();
            nodes[at].start();
            signal(&nodes[at + 1], "-CONT");
            nodes[1..].iter().for_each(|node| node.dial(&nodes[0]));
        }
        until("all messages", || {
            conversation(&nodes[0], id, "text").len() == sent.len()
        });
        let order = conversation(&nodes[0], id, "text");
        assert_eq!(BTreeSet::from_iter(order.clone()), sent);
        show(
            &nodes.each_ref(),
            id,
            &Vec::from_iter(order.iter().map(String::as_str)),
        );
        agree(&nodes.each_ref());
    }

    #[test]
    fn a_member_away_for_60_days_catches_up_without_the_author_and_a_removed_one_does_not() {
        let [mut ada, mut bea, mut away, mut removed] = [(); 4].map(|()| owner::node());
        let id = &create(&[&ada, &bea, &away, &removed]);
        away.stop();
        removed.stop();
        chat(&ada, &["remove", id, &removed.account]);
        send(&ada, id, "Meanwhile");
        show(&[&bea], id, &["Meanwhile"]);
        for node in [&mut ada, &mut bea, &mut away, &mut removed] {
            node.stop();
            set_clock(&mut node.shell, "+60d");
        }
        bea.start();

        away.start();
        away.dial(&bea);
        show(&[&away], id, &["Meanwhile"]);
        assert_eq!(group(&away)["members"], group(&bea)["members"]);

        send(&removed, id, "Still here");
        removed.start();
        removed.dial(&bea);
        until("the removal", || group(&removed)["state"] == "removed");
        assert_eq!(
            [&removed, &bea].map(|node| conversation(node, id, "text")),
            [["Still here"], ["Meanwhile"]]
        );
    }

    #[test]
    fn a_browser_creates_a_group_and_records_a_voice_note() {
        let [ada, bea] = ["Ada", "Bea"].map(|name| {
            let node = owner::node();
            node.shell.run(&["profile", "--name", name]).ok();
            node
        });
        follow_each_other(&ada, &bea);
        peers_blog::run(
            include_str!("../peers/chats.mjs"),
            json!({ "ada": ada.app, "bea": bea.app }),
        );
    }
}
