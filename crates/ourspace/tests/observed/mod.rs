//! Friends whose posts pass through followers who are not friends. Everything that those followers
//! receive, send and write is recorded with strace, and searched for the plaintext.

use std::{
    fs,
    os::unix::fs::PermissionsExt as _,
    path::{Path, PathBuf},
};

use data_encoding::{BASE64_NOPAD, HEXLOWER};
use serde_json::Value;

use crate::{
    nodes::{Node, until},
    schema,
    served::{self, Guest, after},
    support::Shell,
};

const SECRET: &str = "zqsecretwordsforfriends";
const PUBLIC: &str = "xqpublicwordsforeveryone";
const CALLS: &str = "trace=%network,read,readv,write,writev,pwrite64,pwritev";

/// The entry of `friend list` for another node, or null.
pub(crate) fn friend(node: &Node, other: &Node) -> Value {
    let all = node.shell.json(&["friend", "list"]);
    schema::holds("friend-list", &all);
    let mut all = all.as_array().unwrap().iter();
    all.find(|one| one["account"] == other.account)
        .cloned()
        .unwrap_or_default()
}

pub(crate) fn reaches(node: &Node, other: &Node, state: &str) {
    until(state, || friend(node, other)["state"] == state);
}

/// Makes two running nodes friends. The second knows only the first one's invite link.
pub(crate) fn befriend(one: &Node, other: &Node) {
    let link = one.shell.json(&["whoami"])["link"].clone();
    let sent = other.shell.json(&["friend", "add", link.as_str().unwrap()]);
    schema::holds("friend", &sent);
    reaches(one, other, "incoming");
    one.shell.run(&["friend", "add", &other.account]).ok();
    reaches(other, one, "friends");
}

/// A node of a program, with its input and output recorded in the file `trace` of its folder.
pub(crate) fn traced(program: &Path, scripts: &Path) -> Node {
    let script = scripts.join(fs::read_dir(scripts).unwrap().count().to_string());
    let program = program.display();
    let trace = "strace -D -f -qq -xx -s 4000000 -o trace";
    let text = format!(
        "#!/bin/sh\n[ \"$1\" = run ] && exec {trace} -e {CALLS} '{program}' \"$@\"\nexec '{program}' \"$@\"\n"
    );
    fs::write(&script, text).unwrap();
    fs::set_permissions(&script, fs::Permissions::from_mode(0o755)).unwrap();
    let shell = Shell::with_program(script);
    shell.run(&["init", "--yes"]).ok();
    Node::of(shell)
}

fn files(folder: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder)
        .unwrap()
        .map(|entry| entry.unwrap().path());
    let all = entries.flat_map(|path| {
        if path.is_dir() {
            files(&path)
        } else {
            vec![path]
        }
    });
    all.filter(|path| path.is_file()).collect()
}

/// The files that contain some bytes: raw, in Base64 at any offset, or as strace escapes either.
/// Fewer than eight bytes can match ciphertext by chance.
pub(crate) fn containing(folder: &Path, bytes: &[u8]) -> Vec<String> {
    let part = (bytes.len() - 2).min(15) / 3 * 3;
    let base64 = (0..3).map(|skip| BASE64_NOPAD.encode(&bytes[skip..skip + part]).into_bytes());
    let mut forms: Vec<Vec<u8>> = base64.chain([bytes.to_vec()]).collect();
    let escape = |byte: &u8| format!("\\x{}", HEXLOWER.encode(&[*byte])).into_bytes();
    forms.extend(
        forms
            .clone()
            .iter()
            .map(|form| form.iter().flat_map(escape).collect()),
    );
    let has = |path: &PathBuf| {
        let content = fs::read(path).unwrap();
        forms
            .iter()
            .any(|form| memchr::memmem::find(&content, form).is_some())
    };
    let name = |path: PathBuf| path.strip_prefix(folder).unwrap().display().to_string();
    files(folder).into_iter().filter(has).map(name).collect()
}

/// Ada and Bea become friends without ever being online together.
pub(crate) fn befriend_through(holder: &Node, ada: &mut Node, bea: &mut Node) {
    ada.stop();
    bea.shell.run(&["friend", "add", &ada.account]).ok();
    let sent = friend(bea, ada);
    assert!(
        sent["state"] == "requested" && sent["waiting"] == true,
        "{sent}"
    );
    bea.dial(holder);
    until("the handover", || friend(bea, ada)["waiting"] == false);
    bea.stop();

    ada.start();
    ada.dial(holder);
    reaches(ada, bea, "incoming");
    assert!(
        ada.unread()
            .iter()
            .any(|one| one["reason"] == "friend_request")
    );
    ada.shell.run(&["friend", "add", &bea.account]).ok();
}

/// Runs the scenario with a follower of each program. The first holds the friend request, and the
/// last must be the current version.
pub(crate) fn friends_and_followers(programs: &[&Path]) {
    let scripts = tempfile::tempdir().unwrap();
    let mut ada = Node::new();
    let mut bea = Node::new();
    let cy = Node::new();
    let mut followers: Vec<Node> = programs
        .iter()
        .map(|one| traced(one, scripts.path()))
        .collect();
    let private = served::sound();
    let public = crate::nodes::sound(1);
    fs::write(ada.shell.folder().join("private.wav"), &private).unwrap();
    fs::write(ada.shell.folder().join("public.wav"), &public).unwrap();
    ada.post(&[PUBLIC, "--media", "public.wav"]);
    for follower in &followers {
        follower.follow(&ada.account, &ada);
        until("the public post", || {
            follower.texts(&ada.account) == [PUBLIC]
        });
    }
    befriend_through(&followers[0], &mut ada, &mut bea);
    befriend(&ada, &cy);
    followers.iter().for_each(|follower| ada.dial(follower));

    let id = ada.post(&["--audience", "friends", SECRET, "--media", "private.wav"]);
    ada.post(&["later"]);
    let all = ["later", SECRET, PUBLIC];
    until("the online friend's copy", || cy.texts(&ada.account) == all);
    for follower in &followers {
        until("the next public post", || {
            follower.texts(&ada.account) == ["later", PUBLIC]
        });
    }
    let mirrored = || followers.last().unwrap().followed(&ada.account)["media_bytes"].as_u64();
    until("the encrypted file", || {
        mirrored() > Some(private.len() as u64)
    });
    followers.last().unwrap().wait_for_feed(&ada);
    ada.stop();

    // Bea learns of the acceptance and gets the post while its author is offline.
    bea.start();
    followers.iter().for_each(|follower| bea.dial(follower));
    until("the offline friend's copy", || {
        bea.texts(&ada.account) == all
    });
    let post = format!("{}/{id}", ada.account);
    seeks(&bea, &post, &private);
    let target = format!("ourspace:{post}");
    bea.post(&["--reply-to", &target, &format!("re: {SECRET}")]);
    ada.start();
    [&bea, &cy].into_iter().for_each(|friend| ada.dial(friend));
    until("the relayed reply", || {
        cy.answers(&target) == [format!("re: {SECRET}")]
    });

    let secrets = [SECRET.as_bytes(), &private[1_000_000..1_000_032]];
    let controls = [PUBLIC.as_bytes(), &public[2_000..2_032]];
    exports_nothing(&ada, &id, secrets, controls);
    for follower in &mut followers {
        knows_nothing(follower, secrets, controls[1]);
    }
}

/// A player's requests, for a range across two chunks and for the whole file.
pub(crate) fn seeks(node: &Node, post: &str, file: &[u8]) {
    let guest = Guest::enter(&node.app);
    let page = guest.page(&format!("/at/{post}"));
    let url = format!("/media/{}", after(&page, "src=\"/media/"));
    let range = guest.ask(
        &format!("GET {url}"),
        &["Range: bytes=1048000-1120000"],
        b"",
    );
    assert_eq!(
        (range.status, range.headers["cache-control"].as_str()),
        (206, "no-store")
    );
    assert!(range.body == file[1_048_000..=1_120_000]);
    assert!(guest.get(&url).ok().body == file);
}

fn exports_nothing(author: &Node, id: &str, secrets: [&[u8]; 2], controls: [&[u8]; 2]) {
    author.shell.run(&["export", "site"]).ok();
    author.shell.run(&["verify", "site"]).ok();
    let site = author.shell.folder().join("site");
    assert!(
        controls
            .iter()
            .all(|bytes| !containing(&site, bytes).is_empty())
    );
    assert_eq!(secrets.map(|bytes| containing(&site, bytes)), [[""; 0]; 2]);
    for mark in [
        format!("\"id\":\"{id}\""),
        "ourspace.invalid/encrypted".to_owned(),
    ] {
        let found = containing(&site, mark.as_bytes());
        let is_data = |path: &String| path.starts_with("reactions/") || path.contains("/blocks/");
        assert!(!found.is_empty() && found.iter().all(is_data), "{found:?}");
    }
}

fn knows_nothing(follower: &mut Node, secrets: [&[u8]; 2], control: &[u8]) {
    assert_eq!(follower.shell.json(&["verify"])["valid"], true);
    follower.stop();
    follower.shell.run(&["export", "site"]).ok();
    let folder = follower.shell.folder();
    let found = containing(folder, control);
    assert!(
        found.len() > 1 && found.contains(&"trace".to_owned()),
        "{found:?}"
    );
    assert_eq!(secrets.map(|bytes| containing(folder, bytes)), [[""; 0]; 2]);
}
