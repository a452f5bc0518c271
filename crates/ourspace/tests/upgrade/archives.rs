//! A data directory, a backup and an exported site made by each release open whole.
//! `releases/make.py` made them, and recorded what that release answered. Data of a newer release is
//! refused. `peers_network_slow` has the tests that must run at an archive's date.

use std::{
    collections::BTreeMap,
    fs,
    path::{Path, PathBuf},
    process::Command,
};

use data_encoding::HEXLOWER;
use ourspace_protocol::hash::sha256;
use serde_json::Value;

use crate::{
    chain::text,
    messages::chats::refuses,
    mirrors::backups::restore,
    nodes::Node,
    served::{self, Guest, Reply, after},
    support::{PASSWORD, Shell},
};

const ARCHIVES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/releases");
const RELEASES: [&str; 5] = ["0.1.0", "0.2.0", "0.3.0", "0.4.0", "0.5.0"];
/// The offset of `PRAGMA user_version` in a database file (<https://sqlite.org/fileformat.html>, 1.3).
const USER_VERSION_OFFSET: usize = 60;
/// The offset of the format number in a backup file.
const BACKUP_FORMAT_OFFSET: usize = 16;

/// A shell with the password of the archives, whose keys cost the full scrypt run.
pub(crate) fn with_released_password() -> Shell {
    let mut shell = Shell::empty();
    shell
        .env
        .push(("OURSPACE_PASSWORD", "correct horse".into()));
    shell
}

/// Extracts one entry of an archive, such as `0.5.0`, into the shell's folder.
pub(crate) fn extract(shell: &Shell, archive: &str, entry: &str) {
    let mut tar = Command::new("tar");
    // With `-m`, files are as new to a shifted clock as they were to the release.
    tar.args(["-xmzf", &format!("{ARCHIVES}/{archive}.tar.gz"), entry]);
    assert!(tar.current_dir(shell.folder()).status().unwrap().success());
}

/// The `expected.json` of an archive.
pub(crate) fn read_expected(archive: &str) -> Value {
    let shell = Shell::empty();
    extract(&shell, archive, "expected.json");
    serde_json::from_slice(&fs::read(shell.folder().join("expected.json")).unwrap()).unwrap()
}

/// Unpacks one artefact, and returns what the release answered.
fn unpack(shell: &Shell, release: &str, artefact: &str) -> Value {
    extract(shell, release, artefact);
    let mut expected = read_expected(release);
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
            // Whether a poll has ended depends on today's date, and a group's other members now have to upgrade.
            let is_fixed = |name: &str| !["ended", "needs_update"].contains(&name);
            for (name, value) in fields.iter().filter(|(name, _)| is_fixed(name)) {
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

/// Checks each file in `expected["media"]`.
fn assert_media(node: &Node, expected: &Value) {
    for (path, released) in entries(&expected["media"]) {
        let digest = HEXLOWER.encode(&sha256(&get(node, expected, path).ok().body));
        assert_eq!(*released, digest, "{path}");
    }
}

/// Checks each answer in `expected["api"]`.
pub(crate) fn assert_api(node: &Node, expected: &Value) {
    for (path, released) in entries(&expected["api"]) {
        let reply = get(node, expected, &format!("/api/v1{path}")).ok();
        let answer: Value = serde_json::from_slice(&reply.body).unwrap();
        assert_extends(&answer, released, path);
    }
}

/// Checks each answer in `expected["cli"]`.
pub(crate) fn assert_cli(shell: &Shell, expected: &Value) {
    for (command, released) in entries(&expected["cli"]) {
        let words: Vec<&str> = command.split(' ').collect();
        assert_extends(&shell.json(&words), released, command);
    }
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
    assert_cli(&shell, &expected);
    shell.run(&["verify"]).ok();
    let node = Node::of(shell);
    assert_api(&node, &expected);
    assert_media(&node, &expected);
    // The device's first authorization ends a year after the archive was made.
    node.shell.run(&["device", "renew"]).ok();
    node.post(&["After the upgrade"]);
    assert_eq!(node.texts(&node.account)[0], "After the upgrade");
    node.shell.run(&["verify"]).ok();
}

#[test]
fn a_released_backup_for_the_phrase_is_restored_whole() {
    let shell = Shell::empty();
    let expected = unpack(&shell, "0.5.0", "phrase-backup");
    restore(&shell, text(&expected["phrase"]), &["phrase-backup"]).ok();
    check_restored("0.5.0", shell, expected);
}

fn check_restored(release: &str, shell: Shell, mut expected: Value) {
    // Restored friends wait for a mirror, in case they have been removed since.
    if let Some(unconfirmed) = expected.pointer_mut("/api/~1friends/0/unconfirmed") {
        *unconfirmed = true.into();
    }
    // A restored community is compared with its holders again, and none of them runs.
    if let Some(Value::Array(communities)) = expected.pointer_mut("/api/~1communities") {
        for community in communities {
            community["has_history"] = false.into();
        }
    }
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
    assert_api(&node, &expected);
    assert_media(&node, &expected);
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

#[test]
fn a_mirror_that_is_too_old_is_named_and_gets_no_request() {
    for archive in ["0.3.0-mirror", "0.4.0-mirror"] {
        let shell = with_released_password();
        extract(&shell, archive, "home");
        let node = Node::of(shell);
        for command in ["host invite", "host handle ada", "host backup"] {
            let words = Vec::from_iter(command.split(' '));
            refuses(&node.shell, &words, "ask its operator to upgrade it");
        }
        let host = &node.shell.json(&["host"])["hosts"][0];
        assert_eq!(host["backup"]["pending"], false, "{archive}");
    }
}

/// The content of the files below a folder, without the locks and the empty log that opening a
/// database touches.
pub(super) fn stored_files(folder: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let mut files = BTreeMap::new();
    for entry in fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            files.append(&mut stored_files(&path));
        } else if !path.ends_with("lock") && !path.ends_with("store.db-shm") {
            let bytes = fs::read(&path).unwrap();
            if !bytes.is_empty() {
                files.insert(path, bytes);
            }
        }
    }
    files
}

/// Gives the first database in these bytes a schema version that no release has.
fn raise_schema_version(bytes: &mut [u8]) {
    let start = memchr::memmem::find(bytes, b"SQLite format 3\0").unwrap();
    bytes[start + USER_VERSION_OFFSET..][..4].copy_from_slice(&1_000_000_u32.to_be_bytes());
}

#[test]
fn a_home_of_a_newer_release_is_refused_and_left_untouched() {
    let shell = with_released_password();
    extract(&shell, "0.5.0", "home");
    extract(&shell, "0.5.0", "backup");
    let path = shell.home().join("store.db");
    let mut database = fs::read(&path).unwrap();
    raise_schema_version(&mut database);
    fs::write(&path, database).unwrap();
    let before = stored_files(shell.folder());

    let newer = "written by a newer version of OurSpace";
    for (command, reason) in [
        ("timeline", newer),
        ("status", newer),
        ("export site", newer),
        ("backup another", newer),
        ("post Hello", newer),
        ("encryption on", newer),
        ("repair", newer),
        ("init --yes", newer),
        ("run --local --no-tox --port 0 --node-port 0", newer),
        ("restore backup", "is not empty"),
    ] {
        refuses(&shell, &Vec::from_iter(command.split(' ')), reason);
        assert!(stored_files(shell.folder()) == before, "{command}");
    }
}

#[test]
fn a_backup_of_a_newer_release_is_refused_and_leaves_nothing() {
    let source = Shell::new();
    source.run(&["backup", "backup"]).ok();
    let current = fs::read(source.folder().join("backup")).unwrap();
    let phrase = unpack(&source, "0.5.0", "phrase-backup")["phrase"].take();
    let for_phrase = fs::read(source.folder().join("phrase-backup")).unwrap();

    let mut content = Vec::new();
    ourspace_wallet::backup::open(&mut current.as_slice(), &mut content, PASSWORD).unwrap();
    raise_schema_version(&mut content);
    let mut newer_schema = Vec::new();
    ourspace_wallet::backup::seal(&mut content.as_slice(), &mut newer_schema, PASSWORD).unwrap();
    let with_newer_format = |mut file: Vec<u8>| {
        file[BACKUP_FORMAT_OFFSET] = u8::MAX;
        file
    };

    for (file, command, reason) in [
        (newer_schema, "restore backup", "newer version of OurSpace"),
        (
            with_newer_format(current),
            "restore backup",
            "format version 255",
        ),
        (
            with_newer_format(for_phrase),
            "restore backup --mnemonic -",
            "newer version of OurSpace",
        ),
    ] {
        let shell = Shell::empty();
        let path = shell.folder().join("backup");
        fs::write(&path, &file).unwrap();
        let done = shell.run_with(&Vec::from_iter(command.split(' ')), text(&phrase));
        let error = done.refused(1);
        assert!(
            error.contains(reason) && error.contains("update OurSpace"),
            "{error}"
        );
        assert_eq!(shell.names(), ["backup"], "{error}");
        assert!(fs::read(&path).unwrap() == file, "{error}");
    }
}

mod slow {
    use super::*;

    #[test]
    fn a_released_backup_is_restored_whole() {
        for release in RELEASES {
            let shell = with_released_password();
            let expected = unpack(&shell, release, "backup");
            shell.run(&["restore", "backup"]).ok();
            check_restored(release, shell, expected);
        }
    }
}
