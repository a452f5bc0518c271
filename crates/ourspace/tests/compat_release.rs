//! A data directory, a backup and an exported site made by each release open whole.
//! `releases/make.py` made them, and recorded what that release answered.

use std::{fs, process::Command};

use data_encoding::HEXLOWER;
use ourspace_protocol::hash::sha256;
use serde_json::Value;

use crate::{
    nodes::Node,
    served::{self, Guest, Reply, after},
    support::Shell,
};

const ARCHIVES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/releases");
const RELEASES: [&str; 4] = ["0.1.0", "0.2.0", "0.3.0", "0.4.0"];

/// A shell with the password of the archives, whose keys cost the full scrypt run.
fn with_released_password() -> Shell {
    let mut shell = Shell::empty();
    shell
        .env
        .push(("OURSPACE_PASSWORD", "correct horse".into()));
    shell
}

/// Unpacks one artefact, and returns what the release answered.
fn unpack(shell: &Shell, release: &str, artefact: &str) -> Value {
    let mut tar = Command::new("tar");
    tar.args([
        "-xzf",
        &format!("{ARCHIVES}/{release}.tar.gz"),
        artefact,
        "expected.json",
    ]);
    assert!(tar.current_dir(shell.folder()).status().unwrap().success());
    let mut expected: Value =
        serde_json::from_slice(&fs::read(shell.folder().join("expected.json")).unwrap()).unwrap();
    // A node publishes by itself once it runs, and one with friends also did after these answers were recorded.
    let pointers = match release {
        "0.1.0" => &["/api/~1me"][..],
        _ => &["/api/~1me", "/cli/profile"],
    };
    for pointer in pointers {
        let profile = expected
            .pointer_mut(pointer)
            .unwrap()
            .as_object_mut()
            .unwrap();
        profile.retain(|name, _| name != "root" && name != "timestamp");
    }
    expected
}

/// Fields may be added, but each one of the release keeps its value.
fn assert_extends(now: &Value, released: &Value, path: &str) {
    match released {
        Value::Object(fields) => {
            // Whether a poll has ended depends on today's date.
            for (name, value) in fields.iter().filter(|(name, _)| *name != "ended") {
                assert_extends(&now[name], value, &format!("{path}.{name}"));
            }
        }
        Value::Array(all) => {
            assert_eq!(now.as_array().map(Vec::len), Some(all.len()), "{path}");
            for (at, value) in all.iter().enumerate() {
                assert_extends(&now[at], value, &format!("{path}[{at}]"));
            }
        }
        _ => assert_eq!(now, released, "{path}"),
    }
}

fn entries(object: &Value) -> impl Iterator<Item = (&String, &Value)> {
    let object = object.as_object().unwrap();
    assert!(!object.is_empty());
    object.iter()
}

/// Calls the API with the token that the release made.
fn get(node: &Node, expected: &Value, path: &str) -> Reply {
    let link = url::Url::parse(&node.app).unwrap();
    let host = link.authority();
    let token = expected["token"].as_str().unwrap();
    let request =
        format!("GET {path} HTTP/1.0\r\nHost: {host}\r\nAuthorization: Bearer {token}\r\n\r\n");
    served::send(host, request.as_bytes())
}

fn assert_media(node: &Node, expected: &Value, path: &str) {
    let digest = HEXLOWER.encode(&sha256(&get(node, expected, path).ok().body));
    assert_eq!(digest, expected["media"][path], "{path}");
}

fn assert_api(node: &Node, expected: &Value, path: &str) {
    let reply = get(node, expected, &format!("/api/v1{path}")).ok();
    let answer = serde_json::from_slice(&reply.body).unwrap();
    assert_extends(&answer, &expected["api"][path], path);
}

#[test]
fn a_released_home_answers_as_before_and_still_publishes() {
    RELEASES
        .into_iter()
        .for_each(|release| check_home(release, with_released_password(), "off"));
}

/// Checks every release's home after encrypting it, with a keyring that these variables name.
pub(crate) fn check_encrypted_homes(env: &[(&'static str, String)]) {
    for release in RELEASES {
        let mut shell = with_released_password();
        shell.env.extend_from_slice(env);
        check_home(release, shell, "on");
    }
}

fn check_home(release: &str, shell: Shell, encryption: &str) {
    let mut expected = unpack(&shell, release, "home");
    // An unpacked archive is a copy, so its friends wait for the user from the first write on.
    for pointer in ["/api/~1friends/0", "/cli/friend list/0"] {
        if let Some(Value::Object(friend)) = expected.pointer_mut(pointer) {
            friend.remove("unconfirmed");
        }
    }
    shell.run(&["encryption", encryption]).ok();
    for (command, released) in entries(&expected["cli"]) {
        let words: Vec<&str> = command.split(' ').collect();
        assert_extends(&shell.json(&words), released, command);
    }
    shell.run(&["verify"]).ok();
    let node = Node::of(shell);
    for (path, _) in entries(&expected["api"]) {
        assert_api(&node, &expected, path);
    }
    for (path, _) in entries(&expected["media"]) {
        assert_media(&node, &expected, path);
    }
    // The device's first authorization ends a year after the archive was made.
    node.shell.run(&["device", "renew"]).ok();
    node.post(&["After the upgrade"]);
    assert_eq!(node.texts(&node.account)[0], "After the upgrade");
    node.shell.run(&["verify"]).ok();
}

#[test]
fn a_released_backup_is_restored_whole() {
    RELEASES.into_iter().for_each(check_backup);
}

fn check_backup(release: &str) {
    let shell = with_released_password();
    let mut expected = unpack(&shell, release, "backup");
    // Restored friends wait for a mirror, in case they have been removed since.
    if let Some(unconfirmed) = expected.pointer_mut("/api/~1friends/0/unconfirmed") {
        *unconfirmed = true.into();
    }
    shell.run(&["restore", "backup"]).ok();
    shell.run(&["verify"]).ok();
    let node = Node::of(shell);
    assert_eq!(node.account, expected["account"]);
    // The token may have been revoked since. An older backup has it suspended, and a newer one not
    // at all.
    assert_eq!(get(&node, &expected, "/api/v1/me").status, 401);
    let app = Guest::enter(&node.app);
    let page = app.page("/settings/apps");
    if ["0.1.0", "0.2.0"].contains(&release) {
        let made = after(&page, "name=\"enable\" value=\"");
        app.send("/tokens", &[("revoke", made), ("enable", made)]);
    } else {
        assert!(!page.contains("name=\"revoke\""), "{page}");
        let scopes = ["friends", "messages", "address_book"].map(|scope| (scope, "1"));
        let form = [&[("name", "test")], &scopes[..]].concat();
        let page = app.send("/tokens", &form).text();
        let token = page.split("<code>").nth(1).unwrap().split('<').next();
        expected["token"] = token.unwrap().into();
    }
    for (path, _) in entries(&expected["api"]) {
        assert_api(&node, &expected, path);
    }
    for (path, _) in entries(&expected["media"]) {
        assert_media(&node, &expected, path);
    }
}

#[test]
fn a_released_site_is_valid_and_imports_whole() {
    RELEASES.into_iter().for_each(check_site);
}

fn check_site(release: &str) {
    let shell = Shell::new();
    let expected = unpack(&shell, release, "site");
    assert_eq!(
        shell.json(&["verify", "site"])["account"],
        expected["account"]
    );
    shell.run(&["import", "site"]).ok();
    let posts = |timeline: &Value, account: &Value| -> Vec<(Value, Value)> {
        let items = timeline.as_array().unwrap().iter();
        let own = items.filter(|item| item["account"] == *account && item["audience"].is_null());
        let parts = |item: &Value| (item["content_text"].clone(), item["attachments"].clone());
        own.map(parts).collect()
    };
    let released = posts(&expected["cli"]["timeline"], &expected["account"]);
    assert_eq!(released.len(), 2);
    let own = &shell.json(&["whoami"])["account"];
    assert_eq!(posts(&shell.json(&["timeline"]), own), released);
}
