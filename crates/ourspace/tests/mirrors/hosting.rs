//! Always-on mirrors.

use std::fs;

use ourspace_node::{Home, identity::Identity};
use ourspace_protocol::host::{PairingCode, Request};
use serde_json::{Value, json};

use crate::{
    feeds::peers_disk::wav,
    messages::direct::second_device,
    nodes::{Node, until},
    owner::{device, has_banner, is_notified, node, reads, set_clock},
    schema,
    served::{Guest, Program, Reply, send},
    support::Shell,
    tox,
};

pub(crate) fn mirror_with(shell: Shell) -> Node {
    schema::holds("host", &shell.json(&["init", "--mirror-only"]));
    Node::of(shell)
}

pub(crate) fn mirror() -> Node {
    mirror_with(Shell::empty())
}

/// A mirror that has the same address after a restart.
pub(crate) fn stable_mirror() -> Node {
    let mut mirror = mirror();
    let port = mirror.listen.split('/').nth(4).unwrap();
    mirror.shell.run_options.push(format!("--node-port={port}"));
    mirror
}

pub(crate) fn code(mirror: &Shell) -> String {
    let pairing = mirror.json(&["host", "pair"]);
    schema::holds("host-pair", &pairing);
    pairing["code"].as_str().unwrap().to_owned()
}

pub(crate) fn user_of(mirror: &Node) -> Node {
    let user = node();
    user.shell.run(&["host", "add", &code(&mirror.shell)]).ok();
    user
}

pub(crate) fn status(node: &Node) -> Value {
    let status = node.shell.json(&["host"]);
    schema::holds("host", &status);
    status
}

pub(crate) fn reaches(user: &Node, state: &str) {
    // Mirrors are listed in the order of their random peer IDs.
    until(state, || {
        let hosts = status(user)["hosts"].take();
        let mut hosts = hosts.as_array().unwrap().iter();
        hosts.any(|host| host["state"] == state)
    });
}

/// Kills the node as soon as it says that this is safe.
pub(crate) fn close_laptop(user: &mut Node) {
    assert_eq!(user.shell.json(&["host", "wait"])["safe_to_close"], true);
    user.kill();
}

/// Requests a file of the user's public page on the mirror.
pub(crate) fn public_file(user: &Node, path: &str) -> Reply {
    let page = status(user)["hosts"][0]["page"]
        .as_str()
        .unwrap()
        .to_owned();
    let (host, base) = page["http://".len()..].split_once('/').unwrap();
    send(
        host,
        format!("GET /{base}{path} HTTP/1.1\r\nHost: {host}\r\nConnection: close\r\n\r\n")
            .as_bytes(),
    )
}

fn post_sound(user: &Node, number: u8) {
    fs::write(
        user.shell.folder().join("a.wav"),
        wav(&vec![number; 400_000]),
    )
    .unwrap();
    user.post(&[&format!("sound {number}"), "--media", "a.wav"]);
}

#[test]
fn two_people_who_are_never_online_together_become_friends() {
    let mirror = mirror();
    let mut ann = user_of(&mirror);
    let post = ann.post(&["anyone there?"]);
    close_laptop(&mut ann);
    assert!(public_file(&ann, "").ok().text().contains("anyone there?"));
    let target = format!("ourspace:{}/{post}", ann.account);

    let mut bob = user_of(&mirror);
    bob.shell.run(&["follow", &ann.account]).ok();
    until("the post", || reads(&bob, &ann.account, "anyone there?"));
    bob.shell.run(&["reply", &target, "me"]).ok();
    bob.shell.run(&["friend", "add", &ann.account]).ok();
    close_laptop(&mut bob);

    ann.start();
    until("the reply", || ann.answers(&target) == ["me"]);
    until("the request", || is_notified(&ann, "friend_request"));
    ann.shell.run(&["friend", "add", &bob.account]).ok();
    ann.post(&["--audience", "friends", "between friends"]);
    tox::send(&ann, &bob.account, "a private word");
    close_laptop(&mut ann);

    bob.start();
    until("the friends-only post", || {
        reads(&bob, &ann.account, "between friends")
    });
    until("the message", || {
        tox::conversation(&bob, &ann.account, "text") == ["a private word"]
    });
    assert_eq!(mirror.texts(&ann.account), ["anyone there?"]);
    assert_eq!(
        fs::read_dir(mirror.shell.home().join("keys"))
            .unwrap()
            .count(),
        0
    );
    assert!(
        mirror
            .shell
            .run(&["post", "hello"])
            .refused(1)
            .contains("is a mirror")
    );
    mirror.shell.run(&["doctor"]).ok();
}

#[test]
fn a_code_admits_one_account_and_a_quota_holds_back_only_media() {
    let mut mirror = mirror();
    let ann = node();
    let bob = node();
    let code = mirror.shell.json(&["host", "pair", "--quota", "600kB"])["code"].clone();
    let code = code.as_str().unwrap();
    assert!(
        ann.shell
            .run(&["host", "add", &code[..90]])
            .refused(1)
            .contains("part of it is missing")
    );
    ann.shell
        .run_with(&["host", "add", "-"], &format!("\u{feff}{code}\r\n"))
        .ok();
    for user in [&ann, &bob] {
        assert!(
            user.shell
                .run(&["host", "add", code])
                .refused(1)
                .contains("already used")
        );
    }
    post_sound(&ann, 1);
    reaches(&ann, "synced");
    post_sound(&ann, 2);
    reaches(&ann, "over_quota");
    assert!(has_banner(&ann, "over your quota") && reads(&mirror, &ann.account, "sound 2"));
    let user = status(&mirror)["mirror"]["users"][0].clone();
    assert!(
        user["over_quota"] == true && user["used"].as_u64().unwrap() <= 600_000,
        "{user}"
    );
    mirror
        .shell
        .run(&["host", "quota", &ann.account, "1MB"])
        .ok();
    reaches(&ann, "synced");

    mirror.kill();
    ann.post(&["while it is down"]);
    assert_eq!(status(&ann)["safe_to_close"], false);
    reaches(&ann, "unreachable");
    // It returns on another port, and finds its user.
    mirror.start();
    mirror.dial(&ann);
    reaches(&ann, "synced");
    mirror.shell.run(&["host", "remove", &ann.account]).ok();
    assert_eq!(public_file(&ann, "feed.json").status, 404);
    assert!(
        ann.shell
            .run(&["host", "wait"])
            .refused(1)
            .contains("no longer hosts")
    );
    assert_eq!(ann.texts(&ann.account).len(), 3);
}

#[test]
fn a_request_is_bound_to_its_sender_and_to_the_device_key() {
    let shell = Shell::empty();
    let user = Shell::new();
    let other = Shell::new();
    shell.run(&["init", "--mirror-only"]).ok();
    let mirror = Node::in_process(shell);
    let code: PairingCode = code(&mirror.shell).parse().unwrap();
    let [user, other] =
        [user, other].map(|one| Identity::load(&Home::open_reader(&one.home()).unwrap()).unwrap());
    let refusal = |pair, signer: &Identity, sender| {
        let request = Request {
            pair,
            ..Request::default()
        };
        let signed = request.sign(user.grant.get(), ("device", &code.peer), |digest| {
            signer.device.sign_digest(digest)
        });
        let response = mirror.daemon().node().mirror().serve(sender, &signed);
        serde_json::from_slice::<Value>(&response).unwrap()["refused"].clone()
    };
    assert_eq!(refusal(None, &user, "device"), "not_paired");
    assert_eq!(refusal(Some(code.secret), &other, "device"), "other");
    assert_eq!(refusal(Some(code.secret), &user, "another peer"), "other");
    assert_eq!(refusal(Some(code.secret), &user, "device"), Value::Null);
}

#[test]
fn the_api_pairs_and_a_restored_backup_keeps_the_mirror() {
    let mirror = mirror();
    let mut ann = node();
    let browser = Guest::enter(&ann.app);
    let status_page = Guest::enter(&mirror.app);
    let pairing = Program::new(&status_page, &[("name", "script")]).call(
        "POST /api/v1/hosting/pairings",
        "",
        r#"{"quota":1000000}"#,
    );
    let pairing: Value = serde_json::from_str(&pairing.text()).unwrap();
    let body = json!({ "code": pairing["code"], "contacts": true }).to_string();
    let plain = Program::new(&browser, &[("name", "plain"), ("writes", "1")]);
    assert_eq!(plain.call("POST /api/v1/hosts", "", &body).status, 403);
    let admin = Program::new(
        &browser,
        &[("name", "admin"), ("writes", "1"), ("admin", "1")],
    );
    assert_eq!(admin.call("POST /api/v1/hosts", "", &body).status, 201);
    let backup = ann.shell.folder().join("backup");
    ann.shell.run(&["backup", backup.to_str().unwrap()]).ok();
    ann.post(&["after the backup"]);
    close_laptop(&mut ann);
    let mut shell = Shell::empty();
    shell.run_options.clone_from(&ann.shell.run_options);
    shell.run(&["restore", backup.to_str().unwrap()]).ok();
    let restored = Node::of(shell);
    until("the later post", || {
        reads(&restored, &ann.account, "after the backup")
    });
    reaches(&restored, "synced");
}

#[test]
fn a_wrong_clock_and_a_full_mirror_are_named() {
    let mut shell = Shell::empty();
    set_clock(&mut shell, "-3d");
    let mut mirror = mirror_with(shell);
    let ann = user_of(&mirror);
    post_sound(&ann, 1);
    reaches(&ann, "wrong_clock");
    mirror.stop();
    mirror.shell.env.clear();
    mirror.shell.run(&["mirror", "--total", "1kB"]).ok();
    mirror.start();
    mirror.dial(&ann);
    reaches(&ann, "full");
    assert!(mirror.shell.run(&["doctor"]).out.contains("--total"));
}

mod slow {
    use super::*;

    #[test]
    fn a_friend_without_a_mirror_leaves_a_file_at_the_users_mirror() {
        let mirror = mirror();
        let mut ann = user_of(&mirror);
        let mut bob = node();
        let secret = node();
        ann.post(&["by invitation"]);
        ann.shell.run(&["follow", "--quiet", &secret.account]).ok();
        ann.shell.run(&["friend", "add", &bob.account]).ok();
        reaches(&ann, "undelivered");
        ann.kill();
        bob.shell
            .run(&[
                "follow",
                ann.shell.json(&["invite"])["link"].as_str().unwrap(),
            ])
            .ok();
        until("the post", || reads(&bob, &ann.account, "by invitation"));
        tox::send_file(&bob, &ann.account, "note.bin", b"left for later");
        until("the file at the mirror", || {
            mirror.followed(&bob.account)["media_bytes"] != 0
        });
        bob.shell.run(&["friend", "add", &ann.account]).ok();
        mirror.wait_for_feed(&bob);
        bob.stop();
        ann.start();
        assert_eq!(
            tox::received(&ann, &bob.account, "note.bin"),
            b"left for later"
        );
        assert_eq!(
            status(&mirror)["mirror"]["feeds"],
            2,
            "the quiet follow stays secret"
        );

        let id = status(&ann)["hosts"][0]["id"].as_str().unwrap().to_owned();
        ann.shell.run(&["host", "contacts", &id, "off"]).ok();
        until("only the user's feed", || {
            status(&mirror)["mirror"]["feeds"] == 1
        });
        assert_eq!(ann.shell.json(&["host", "remove", &id])["hosts"], json!([]));
        until("an empty mirror", || {
            status(&mirror)["mirror"]["feeds"] == 0
        });
    }

    #[test]
    fn a_revoked_device_is_refused_and_its_requests_are_void() {
        let mirror = mirror();
        let mut ann = node();
        let other = node();
        let stolen = second_device(&ann);
        let code = code(&mirror.shell);
        stolen.shell.run(&["message", "add", &other.account]).ok();
        for device in [&ann, &stolen] {
            device.shell.run(&["host", "add", &code]).ok();
        }
        until("its contact", || status(&mirror)["mirror"]["feeds"] == 2);
        close_laptop(&mut ann);
        ann.shell
            .run(&["device", "revoke", &device(&stolen.shell)])
            .ok();
        assert_eq!(status(&ann)["hosts"][0]["state"], "syncing");
        ann.start();
        reaches(&ann, "synced");
        assert_eq!(status(&mirror)["mirror"]["feeds"], 1);
        let fresh = self::code(&mirror.shell);
        assert!(
            stolen
                .shell
                .run(&["host", "add", &fresh])
                .refused(1)
                .contains("revoked")
        );
        other.shell.run(&["host", "add", &fresh]).ok();
    }

    #[test]
    fn it_is_not_safe_while_a_message_needs_this_computer() {
        let mirror = mirror();
        let ann = user_of(&mirror);
        let mut bob = user_of(&mirror);
        bob.post(&["--audience", "friends", "this publishes the device key"]);
        close_laptop(&mut bob);
        tox::send(&ann, &bob.account, "hello, stranger");
        until("the outbox", || {
            tox::last(&ann, &bob.account)["status"] == "sent"
        });
        reaches(&ann, "undelivered");
        bob.start();
        bob.shell.run(&["message", "add", &ann.account]).ok();
        reaches(&ann, "synced");
        close_laptop(&mut bob);
        tox::send_file(&ann, &bob.account, "large.bin", &vec![1; 17 << 20]);
        until("the outbox", || {
            tox::last(&ann, &bob.account)["status"] == "sent"
        });
        reaches(&ann, "undelivered");
        bob.start();
        until("the receipt", || {
            tox::last(&ann, &bob.account)["status"] == "delivered"
        });
        reaches(&ann, "undelivered");
    }

    #[test]
    fn the_file_of_a_message_is_kept_although_posts_fill_the_quota() {
        let mirror = mirror();
        let ann = user_of(&mirror);
        let mut bob = node();
        mirror
            .shell
            .run(&["host", "quota", &ann.account, "600kB"])
            .ok();
        post_sound(&ann, 1);
        crate::observed::befriend(&ann, &bob);
        ann.wait_for_feed(&bob);
        bob.kill();
        reaches(&ann, "synced");
        tox::send_file(&ann, &bob.account, "note.bin", &vec![1; 400_000]);
        until("the file", || {
            status(&ann)["hosts"][0]["used"].as_u64() > Some(800_000)
        });
        reaches(&ann, "synced");
    }
}
