//! Direct messages without Tox: through feeds, on several devices, and through the API.

use std::io::Write as _;

use tungstenite::Message;

use crate::{
    nodes::{Node, until},
    observed::containing,
    schema,
    served::{Guest, Program},
    support::Shell,
    tox::{CallSocket, contact, conversation, follow_each_other, send},
};

pub(crate) fn without_tox(mut shell: Shell) -> Node {
    shell.run_options.push("--no-tox".to_owned());
    Node::of(shell)
}

pub(crate) fn second_device(first: &Node) -> Node {
    let mut shell = first.shell.link_device();
    shell.run_options.clone_from(&first.shell.run_options);
    let node = Node::of(shell);
    node.dial(first);
    node
}

/// Publishes a post, and waits until another node shows it.
pub(crate) fn catches_up(node: &Node, with: &Node, marker: &str) {
    with.post(&[marker]);
    until(marker, || {
        node.texts(&with.account)
            .first()
            .is_some_and(|text| text == marker)
    });
}

#[test]
fn a_follower_carries_messages_between_people_who_are_never_online_together() {
    let [mut ada, mut bea, mirror] = [(); 3].map(|()| without_tox(Shell::new()));
    follow_each_other(&ada, &bea);
    mirror.follow(&ada.account, &ada);
    send(&ada, &bea.account, "hello");
    until("the receipt", || {
        conversation(&ada, &bea.account, "status") == ["delivered"]
    });
    bea.kill();

    // More than one envelope and one carrier hold.
    let mut texts = vec!["hello".to_owned()];
    texts
        .extend((0..8).map(|number| format!("zqsecretwordsforbea {number} {}", "ü".repeat(3_900))));
    texts[1..]
        .iter()
        .for_each(|text| send(&ada, &bea.account, text));
    until("the outbox", || {
        conversation(&ada, &bea.account, "status")[1..] == ["sent"; 8]
    });
    mirror.wait_for_feed(&ada);
    ada.kill();
    bea.start();
    bea.dial(&mirror);
    until("the messages", || {
        conversation(&bea, &ada.account, "text") == texts
    });
    assert_eq!(conversation(&bea, &ada.account, "via"), ["feed"; 9]);
    assert_eq!(contact(&bea, "unread"), 9);
    assert_eq!(
        containing(mirror.shell.folder(), b"zqsecretwordsforbea"),
        [""; 0]
    );

    // A deleted message does not return with the sender's next outbox.
    let id = conversation(&bea, &ada.account, "id").remove(1);
    bea.shell
        .run(&["message", "delete", &ada.account, &id])
        .ok();
    bea.kill();
    ada.start();
    send(&ada, &bea.account, "last");
    until("the outbox", || {
        conversation(&ada, &bea.account, "status")[9] == "sent"
    });
    bea.start();
    bea.dial(&ada);
    until("the receipts", || {
        conversation(&ada, &bea.account, "status") == ["delivered"; 10]
    });
    texts.remove(1);
    texts.push("last".to_owned());
    assert!(conversation(&bea, &ada.account, "text") == texts);
    ada.shell.run(&["export", "site"]).ok();
    assert!(!ada.shell.folder().join("site/tombstones").exists());
}

#[test]
fn a_missing_library_and_bad_input_are_explained() {
    let mut shell = Shell::new();
    shell.env.push((
        "OURSPACE_TOX_LIBRARY",
        "/nonexistent/libtoxcore.so".to_owned(),
    ));
    assert!(shell.run(&["doctor"]).out.contains("install libtoxcore2"));
    let node = Node::of(shell);
    let guest = Guest::enter(&node.app);
    until("the hint", || {
        guest.page("/messages").contains("install libtoxcore2")
    });
    let status = node.shell.json(&["message", "status"]);
    schema::holds("message-status", &status);
    assert_eq!(status["state"], "missing");

    let other = "0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266";
    let id = "AB".repeat(36);
    for (who, text, error) in [
        (other, " \n", "empty"),
        (other, &"x".repeat(8_001), "too long"),
        (&node.account, "hi", "another account"),
        (&format!("{id}0001"), "hi", "typo"),
        (&id, "hi", "76 hexadecimal digits"),
        (&id[..64], "hi", "no such contact"),
    ] {
        let refused = node.shell.run(&["message", "send", who, text]);
        assert!(refused.refused(1).contains(error), "{}", refused.err);
    }
    let first = node.shell.run(&[
        "message",
        "send",
        &format!("tox:{}0000", id.to_lowercase()),
        "hi",
    ]);
    assert!(
        first.code == 0 && first.err.contains("IP address"),
        "{first:?}"
    );
    node.shell.run(&["purge", other]).ok();
    assert!(
        node.shell
            .run(&["message", "send", other, "hi"])
            .refused(1)
            .contains("blocked")
    );
    assert_eq!(contact(&node, "id"), id[..64]);
    let remote = format!("--tox-node=192.0.2.1:33445:{}", &id[..64]);
    node.shell.run(&["run", "--local", &remote]).refused(2);
}

#[test]
fn a_token_needs_the_messages_scope() {
    let node = without_tox(Shell::new());
    let other = "0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266";
    send(&node, other, "Lemon pie");
    let guest = Guest::enter(&node.app);
    let token = |scope| Program::new(&guest, &[("name", scope), ("writes", "1"), (scope, "1")]);
    let without = token("friends");
    let with = token("messages");
    let id = conversation(&node, other, "id").remove(0);
    for (method, path, expected) in [
        ("GET", "/contacts", "Lemon pie"),
        ("GET", "/messages?words=PIE+lemon", "Lemon pie"),
        ("GET", "/tox", "off"),
        ("POST", "/contacts/WHO/messages", "second"),
        ("DELETE", &format!("/contacts/WHO/messages/{id}"), ""),
        ("GET", "/contacts/WHO/messages", "second"),
        ("POST", "/contacts/WHO/files?name=a.txt", "a.txt"),
        ("GET", "/call", "null"),
        ("POST", "/contacts/WHO/read", ""),
        ("POST", "/contacts/WHO/typing", ""),
        ("DELETE", "/contacts/WHO", ""),
        ("PUT", "/contacts/WHO", "added"),
        ("DELETE", "/contacts/WHO/messages", ""),
    ] {
        let line = format!("{method} /api/v1{}", path.replace("WHO", other));
        let call = |program: &Program<'_>| program.call(&line, "", r#"{"text":"second"}"#);
        assert_eq!(call(&without).status, 403, "{line}");
        let answer = call(&with);
        assert!(
            answer.status < 300 && answer.text().contains(expected),
            "{line}: {}",
            answer.text()
        );
    }
    assert!(conversation(&node, other, "text").is_empty());
}

#[test]
fn the_call_socket_refuses_other_origins_and_malformed_messages() {
    let node = without_tox(Shell::new());
    let guest = Guest::enter(&node.app);
    let line = "GET /api/v1/call/socket";
    let own = format!("Origin: http://{}", guest.host);
    // A request that is let in gets as far as the check of its WebSocket headers.
    for (origin, status) in [
        ("Origin: http://example.org", 403),
        ("Origin: null", 403),
        (&own, 400),
    ] {
        assert_eq!(
            guest.ask(line, &[origin, "Upgrade: websocket"], b"").status,
            status,
            "{origin}"
        );
    }
    for scope in ["writes", "messages"] {
        let program = Program::new(&guest, &[("name", scope), (scope, "1")]);
        assert_eq!(
            program.call(line, "Upgrade: websocket\r\n", "").status,
            403,
            "{scope}"
        );
    }

    let mut socket = CallSocket::open(&node);
    socket.act("answer", "");
    socket.reports("no_call");
    socket.act("call", &"AB".repeat(32));
    socket.reports("not online");
    assert!(
        node.shell
            .run(&["message", "call", "--hang-up"])
            .refused(1)
            .contains("no such call")
    );
    let closes = |send: &dyn Fn(&mut CallSocket), reason: &str| {
        let mut socket = CallSocket::open(&node);
        send(&mut socket);
        let close = std::iter::repeat_with(|| socket.0.read().unwrap()).find(Message::is_close);
        assert_eq!(close.unwrap().to_text().unwrap(), reason);
    };
    closes(&|socket| socket.act("dance", ""), "malformed action");
    let short = Message::binary(vec![2, 0, 0, 0, 128, 2, 224, 1, 0]);
    closes(
        &|socket| socket.0.send(short.clone()).unwrap(),
        "malformed audio or video frame",
    );
    // The header of a masked frame of 4 GiB.
    let huge = [0x82, 0xff, 0, 0, 0, 1, 0, 0, 0, 0, 1, 2, 3, 4];
    closes(
        &|socket| socket.0.get_mut().write_all(&huge).unwrap(),
        "malformed or oversized message",
    );
}

mod slow {
    use super::*;

    #[test]
    fn all_devices_and_a_restored_backup_show_the_same_conversation() {
        let [ada, bea] = [(); 2].map(|()| without_tox(Shell::new()));
        follow_each_other(&ada, &bea);
        let agree = |nodes: &[&Node], texts: &[&str]| {
            for node in nodes {
                let other = if node.account == ada.account {
                    &bea
                } else {
                    &ada
                };
                until(texts[texts.len() - 1], || {
                    conversation(node, &other.account, "text") == texts
                });
            }
        };
        send(&ada, &bea.account, "one");
        agree(&[&bea], &["one"]);
        send(&bea, &ada.account, "two");
        agree(&[&ada], &["one", "two"]);

        let laptop = second_device(&ada);
        laptop.dial(&bea);
        agree(&[&laptop], &["one", "two"]);
        send(&laptop, &bea.account, "three");
        agree(&[&ada, &bea], &["one", "two", "three"]);
        send(&bea, &ada.account, "four");
        agree(&[&ada, &laptop], &["one", "two", "three", "four"]);

        bea.shell.run(&["backup", "backup"]).ok();
        let restored = Shell::empty();
        let backup = bea.shell.folder().join("backup");
        restored.run(&["restore", backup.to_str().unwrap()]).ok();
        let list = ["message", "list", &ada.account];
        assert_eq!(restored.json(&list).as_array().unwrap().len(), 4);
    }
}
