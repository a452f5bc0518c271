//! End-to-end tests of purges, quotas and saved peers.

use std::path::PathBuf;

use crate::nodes::{Node, sound, until};

/// Returns an author with an audio file, a follower that mirrors it, its CID and some of its bytes.
fn author_and_reader() -> (Node, Node, String, Vec<u8>) {
    let author = Node::new();
    let file = author.shell.folder().join("secret.wav");
    std::fs::write(&file, sound(9)).unwrap();
    author.post(&["a file", "--media", file.to_str().unwrap()]);
    let reader = Node::new();
    reader.follow(&author.account, &author);
    until("the file", || files_here(&reader) == 1);
    let path = author.shell.json(&["timeline"])[0]["attachments"][0]["url"].clone();
    let name = path.as_str().unwrap().rsplit_once('/').unwrap().1;
    let cid = name.split_once('.').map_or(name, |(cid, _)| cid);
    (author, reader, cid.to_owned(), sound(9)[44..].to_vec())
}

fn files_here(node: &Node) -> u64 {
    let kept = node.shell.json(&["mirror"])["accounts"][0].clone();
    kept["media_files_here"].as_u64().unwrap_or(0)
}

fn holds(node: &Node, secret: &[u8]) -> bool {
    holding(node, secret).is_some()
}

/// Finds a file in the data directory that contains `secret`.
fn holding(node: &Node, secret: &[u8]) -> Option<PathBuf> {
    let home = node.shell.home();
    let folders = [home.join("files"), home.to_owned()];
    let files = folders.iter().flat_map(|at| std::fs::read_dir(at).unwrap());
    let paths = files.map(|file| file.unwrap().path());
    paths.filter(|path| path.is_file()).find(|path| {
        let bytes = std::fs::read(path).unwrap();
        bytes.windows(secret.len()).any(|some| some == secret)
    })
}

#[test]
fn purge_on_running_node_erases_content_from_disk() {
    let (author, reader, cid, secret) = author_and_reader();
    assert!(holds(&reader, &secret));
    let output = reader.shell.run(&["purge", &cid]).ok().to_owned();
    assert!(output.contains("blocked and deleted"), "{output}");
    assert!(!holds(&reader, &secret));
    // `--wait` does not hang on the purged file.
    reader.shell.run(&["mirror", "--wait"]).ok();
    // Once unblocked, it is downloaded again automatically.
    reader.shell.run(&["purge", &cid, "--undo"]).ok();
    until("the file again", || files_here(&reader) == 1);
    // Purging an account also erases its text and removes it from the public follow list.
    let needle = b"NEEDLE1789";
    let texts = |node: &Node| node.texts(&author.account).len();
    author.post(&["a NEEDLE1789 in the hay"]);
    until("the needle", || texts(&reader) == 2);
    assert!(holds(&reader, needle));
    let output = reader
        .shell
        .run(&["purge", &author.account])
        .ok()
        .to_owned();
    assert!(output.contains("blocked and deleted"), "{output}");
    assert!(!holds(&reader, &secret));
    for needle in [&needle[..], b"needle1789"] {
        assert!(
            !holds(&reader, needle),
            "{}",
            String::from_utf8_lossy(needle)
        );
    }
    reader.shell.run(&["purge", &author.account, "--undo"]).ok();
    reader.post(&["something else"]);
    let follows = reader.shell.json(&["follows"]);
    assert_eq!(
        follows["accounts"].as_array().unwrap().len(),
        0,
        "{follows}"
    );
    let refused = reader.shell.run(&["unfollow", &author.account]);
    refused.refused(1);
}

#[test]
fn deleted_posts_are_absent_from_disk_after_shutdown() {
    let mut author = Node::new();
    let mut reader = Node::new();
    reader.follow(&author.account, &author);
    let id = author.post(&["a SECRET1789 for a moment"]);
    author.post(&["and something else"]);
    until("both posts", || reader.texts(&author.account).len() == 2);
    author.shell.run(&["delete", &id, "--yes"]).ok();
    until("the end of one", || {
        reader.texts(&author.account).len() == 1
    });
    for node in [&mut reader, &mut author] {
        node.stop();
        assert!(!holds(node, b"SECRET1789"));
    }
}

#[test]
fn corrupt_file_is_detected_and_refetched() {
    let (_author, reader, cid, secret) = author_and_reader();
    let files = || {
        let output: serde_json::Value =
            serde_json::from_str(&reader.shell.run(&["doctor", "--json"]).out).unwrap();
        let all = output.as_array().unwrap().iter();
        let files: Vec<_> = all.filter(|one| one["what"] == "files").collect();
        (files[0]["ok"] == true, files[0]["text"].to_string())
    };
    assert!(files().0, "{}", files().1);
    let path = holding(&reader, &secret).unwrap();
    let mut bytes = std::fs::read(&path).unwrap();
    let middle = bytes.len() / 2;
    bytes[middle] ^= 1;
    std::fs::write(&path, bytes).unwrap();
    let (ok, text) = files();
    assert!(!ok && text.contains("1 stored file is corrupted"), "{text}");
    // Purge and unblock the corrupted file to download it again.
    reader.shell.run(&["purge", &cid]).ok();
    reader.shell.run(&["purge", &cid, "--undo"]).ok();
    until("the file again", || files_here(&reader) == 1);
    assert!(files().0, "{}", files().1);
}

#[test]
fn own_content_cannot_be_purged() {
    let (author, .., cid, secret) = author_and_reader();
    for own in [&author.account, &cid] {
        let output = author.shell.run(&["purge", own]);
        assert!(output.refused(1).contains("your own"), "{}", output.err);
    }
    assert!(holds(&author, &secret));
    assert_eq!(author.shell.json(&["verify"])["valid"], true);
}

#[test]
fn raising_quota_refetches_media() {
    let (_author, reader, ..) = author_and_reader();
    let kept = reader.shell.json(&["mirror", "--total", "1kB"]);
    assert_eq!(
        (&kept["quota"], &kept["media_bytes"]),
        (&1000.into(), &0.into())
    );
    reader
        .shell
        .run(&["mirror", "--total", "1GB", "--wait"])
        .ok();
    assert_eq!(files_here(&reader), 1);
}

/// The nodes reconnect without configured peers, mDNS or a clean shutdown.
#[test]
fn inbound_and_outbound_peers_persist_across_crashes() {
    let (mut author, mut reader, ..) = author_and_reader();
    let account = author.account.clone();
    let reads = |reader: &Node, words: &str| reader.texts(&account).contains(&words.to_owned());
    until("both remember", || {
        !remembered(&author).is_empty() && !remembered(&reader).is_empty()
    });
    let before = remembered(&author);
    // Kill the follower.
    reader.kill();
    author.post(&["one"]);
    reader.start();
    until("the first", || reads(&reader, "one"));
    until("the new place", || remembered(&author) != before);
    // The author, which only accepted connections, restarts at a new address.
    author.kill();
    author.start();
    author.post(&["two"]);
    until("the second", || reads(&reader, "two"));
}

fn remembered(node: &Node) -> Vec<String> {
    let known = ourspace_store::NetworkStore::open(&node.shell.home()).unwrap();
    let mut known = known.nodes(8).unwrap();
    known.sort();
    known
}

#[test]
fn quiet_follow_fetches_missing_media_after_restart() {
    let author = Node::new();
    let file = author.shell.folder().join("a.wav");
    std::fs::write(&file, sound(5)).unwrap();
    author.post(&["a file", "--media", file.to_str().unwrap()]);
    let mut reader = Node::new();
    reader.shell.run(&["mirror", "--pause"]).ok();
    reader.dial(&author);
    let whom = &author.account;
    reader.shell.run(&["follow", whom, "--quiet"]).ok();
    until("the words", || reader.texts(whom) == ["a file"]);
    reader.kill();
    reader.shell.run(&["mirror", "--resume"]).ok();
    assert_eq!(files_here(&reader), 0);
    reader.start();
    reader.dial(&author);
    until("the file", || files_here(&reader) == 1);
}
