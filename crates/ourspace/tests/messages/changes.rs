//! Requests, replies, reactions, edits, deletions and disappearing messages, without Tox.

use std::fs;

use ourspace_e2ee::{
    chat::MessageId,
    details::{Details, Event},
};
use ourspace_node::{Home, messages::parse_id};
use serde_json::json;

use super::chats::{create, refuses, restore, show};
use crate::{
    chain::text,
    nodes::{Node, until},
    observed::containing,
    owner,
    support::Shell,
    tox::{contact, conversation, follow_each_other, last, send},
};

fn message(node: &Node, arguments: &[&str]) {
    node.shell.run(&[&["message"], arguments].concat()).ok();
}

#[test]
fn a_first_message_reaches_an_offline_stranger_as_a_request() {
    let [mut ada, mut bea, mirror] = [(); 3].map(|()| owner::node());
    mirror.follow(&bea.account, &bea);
    mirror.wait_for_feed(&bea);
    bea.stop();
    ada.dial(&mirror);
    send(&ada, &bea.account, "Hello");
    send(&ada, &bea.account, "More");
    until("the mailbox", || {
        let home = Home::open_reader(&mirror.shell.home()).unwrap();
        let reader = home.store().read().unwrap();
        !reader
            .private()
            .unwrap()
            .requests(bea.account.parse().unwrap(), 0, 1)
            .unwrap()
            .is_empty()
    });
    assert_eq!(contact(&ada, "requested"), true);
    ada.kill();
    bea.start();
    bea.dial(&mirror);
    show(&[&bea], &ada.account, &["Hello"]);
    assert_eq!(contact(&bea, "state"), "incoming");
    message(&bea, &["accept", &ada.account]);
    ada.start();
    ada.dial(&bea);
    show(&[&bea], &ada.account, &["Hello", "More"]);
    until("the acceptance", || contact(&ada, "requested").is_null());
}

/// Each side with its name for the conversation.
fn changes_reach_the_other_side(ada: &Node, hers: &str, bea: &Node, theirs: &str) {
    send(ada, hers, "zqwithatypo");
    show(&[bea], theirs, &["zqwithatypo"]);
    let id = &conversation(ada, hers, "id").remove(0);
    refuses(
        &bea.shell,
        &["message", "edit", theirs, id, "x"],
        "only your own",
    );
    refuses(
        &bea.shell,
        &["message", "react", theirs, id, "👍👍"],
        "single emoji",
    );
    message(bea, &["react", theirs, id, "👍"]);
    message(bea, &["react", theirs, id, "❤"]);
    message(ada, &["edit", hers, id, "zqcorrected"]);
    let reactions = json!([{ "emoji": "❤️", "from": [bea.account] }]);
    until("the changes", || {
        last(ada, hers)["reactions"] == reactions && last(bea, theirs)["edited"] == true
    });
    message(bea, &["send", theirs, "Answer", "--reply-to", id]);
    until("the reply", || {
        last(ada, hers)["reply_to"]["text"] == "zqcorrected"
    });
    message(ada, &["delete", hers, id, "--everyone"]);
    show(&[bea], theirs, &["Answer"]);

    message(ada, &["settings", hers, "--timer", "3s"]);
    send(ada, hers, "zqdisappearing");
    show(&[bea], theirs, &["Answer", "zqdisappearing"]);
    show(&[ada], hers, &["Answer"]);
    let restored = restore(bea);
    for word in ["zqwithatypo", "zqcorrected", "zqdisappearing"] {
        assert_eq!(
            containing(restored.folder(), word.as_bytes()),
            [""; 0],
            "{word}"
        );
    }
    assert_eq!(last(bea, theirs)["timer"], 3, "it stays until it is read");
    message(bea, &["list", theirs, "--mark-read"]);
    until("the erasure", || last(bea, theirs)["text"] == "Answer");
}

#[test]
fn a_deleted_first_message_leaves_the_request_and_the_disk() {
    let [ada, bea] = [(); 2].map(|()| owner::node());
    ada.dial(&bea);
    send(&ada, &bea.account, "zqwrongperson");
    show(&[&bea], &ada.account, &["zqwrongperson"]);
    message(
        &ada,
        &[
            "delete",
            &bea.account,
            text(&last(&ada, &bea.account)["id"]),
            "--everyone",
        ],
    );
    show(&[&bea], &ada.account, &[]);
    // In a process of its own, because closing a database file here would drop the nodes' locks.
    let mut grep = std::process::Command::new("grep");
    grep.args(["-rq", "zqwrongperson"])
        .args([ada.shell.home(), bea.shell.home()]);
    until("the erasure", || grep.status().unwrap().code() == Some(1));
    send(&ada, &bea.account, "Hello");
    show(&[&bea], &ada.account, &["Hello"]);
}

#[test]
fn changes_reach_a_contact() {
    let [ada, bea] = [(); 2].map(|()| owner::node());
    follow_each_other(&ada, &bea);
    changes_reach_the_other_side(&ada, &bea.account, &bea, &ada.account);
}

#[test]
fn forged_changes_are_dropped() {
    let [ada, mut bea] = [(); 2].map(|()| owner::node());
    follow_each_other(&ada, &bea);
    send(&ada, &bea.account, "Mine");
    show(&[&bea], &ada.account, &["Mine"]);
    bea.stop();
    let target = parse_id(text(&last(&ada, &bea.account)["id"])).unwrap();
    let peer = ada.account.parse().unwrap();
    let events = [
        Event::Edit {
            target,
            text: "Forged".to_owned(),
        },
        Event::Delete { target },
        Event::React {
            target,
            emoji: "<b>".to_owned(),
        },
    ];
    for (event, byte) in events.into_iter().zip(1..) {
        let queued = Home::open(&bea.shell.home())
            .unwrap()
            .store()
            .write(|writer| {
                let private = writer.private();
                let mut row = writer.private().message(peer, target)?.unwrap();
                (row.id, row.outgoing, row.text) = (MessageId([byte; 16]), true, String::new());
                let number = private.put_message(&row)?.unwrap();
                private.put_details(
                    number,
                    bea.account.parse().unwrap(),
                    &Details {
                        event: Some(event),
                        ..Details::default()
                    },
                )?;
                private.queue_message(peer, number, row.date)
            });
        queued.unwrap();
    }
    send(&bea, &ada.account, "After");
    bea.start();
    bea.dial(&ada);
    show(&[&ada], &bea.account, &["Mine", "After"]);
    let first = &ada.shell.json(&["message", "list", &bea.account])[0];
    assert!(
        first["reactions"].is_null() && first["edited"].is_null(),
        "{first}"
    );
}

#[test]
fn a_file_that_may_keep_its_location_is_refused_and_so_is_an_endless_recording() {
    let shell = Shell::new();
    let to = format!("0x{}", "1".repeat(40));
    let send = ["message", "send-file", &to, "file"];
    let path = shell.folder().join("file");
    for start in [
        &b"II*\0\x08\0\0\0"[..],
        b"FUJIFILMCCD-RAW 0201",
        b"RIFF\0\0\0\0AVI LIST",
        b"\0\0\0\x10ftypcrx \0\0\0\0",
    ] {
        fs::write(&path, start).unwrap();
        refuses(&shell, &send, "--original");
        shell.run(&[&send[..], &["--original"]].concat()).ok();
    }
    fs::write(&path, "The free text that is no QuickTime movie").unwrap();
    shell.run(&send).ok();
    let voice = [&send[..], &["--voice"]].concat();
    refuses(&shell, &voice, "voice note");
    fs::write(&path, crate::nodes::sound(1)).unwrap();
    assert_eq!(shell.json(&voice)["voice"], true);
    fs::File::options()
        .write(true)
        .open(&path)
        .unwrap()
        .set_len(17 << 20)
        .unwrap();
    refuses(&shell, &voice, "16 MiB");
}

mod slow {
    use super::*;

    #[test]
    fn changes_reach_a_group() {
        let [ada, mut bea] = [(); 2].map(|()| owner::node());
        let id = create(&[&ada, &bea]);
        changes_reach_the_other_side(&ada, &id, &bea, &id);

        bea.stop();
        send(&ada, &id, "While offline");
        message(&ada, &["settings", &id, "--timer", "off"]);
        send(&ada, &id, "Later");
        // No other holder has them, so the timer has not started.
        show(&[&ada], &id, &["Answer", "While offline", "Later"]);
        assert_eq!(last(&ada, &id)["status"], "waiting");
        bea.start();
        bea.dial(&ada);
        show(&[&bea], &id, &["Answer", "While offline", "Later"]);
        show(&[&ada], &id, &["Answer", "Later"]);
    }
}
