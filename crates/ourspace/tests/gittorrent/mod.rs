//! Nodes with GitTorrent on, and stock git.

pub(crate) mod forge;

use std::{
    env, fs,
    io::Cursor,
    path::{Path, PathBuf},
    process::Command,
};

use ourspace_testkit::random::Random;
use serde_json::{Value, json};

use crate::{
    chain::text,
    nodes::{Node, until},
    schema,
    support::{Done, Shell, peers},
};

/// A node that seeds, at any free port unless the place names one.
pub(crate) fn seeder(mut shell: Shell) -> Node {
    shell
        .run_options
        .extend(["--gittorrent", "--no-tox"].map(str::to_owned));
    if shell.host.is_none() {
        shell.run_options.push("--gittorrent-port=0".to_owned());
    }
    Node::of(shell)
}

pub(crate) fn status(node: &Node) -> Value {
    let status = node.shell.json(&["gittorrent"]);
    schema::holds("gittorrent", &status);
    status
}

/// What a node keeps of an account's history; null for nothing.
pub(crate) fn history(node: &Node, account: &str) -> Value {
    let status = status(node);
    let mut all = status["histories"].as_array().unwrap().iter();
    all.find(|it| it["account"] == account)
        .cloned()
        .unwrap_or_default()
}

/// Waits until a follower has the author's newest commit.
pub(crate) fn catches_up(follower: &Node, author: &Node) {
    // Making a magnet link commits first.
    author.shell.run(&["gittorrent", "magnet"]).ok();
    let packs = |node| history(node, &author.account)["packs"].clone();
    until("the same infohashes", || packs(follower) == packs(author));
}

/// Another program with the environment, folder and host of a place, and the helper on its `PATH`.
pub(crate) fn command(shell: &Shell, program: impl AsRef<std::ffi::OsStr>) -> Command {
    let helper = Path::new(env!("CARGO_BIN_EXE_git-remote-gittorrent"));
    let path = format!(
        "{}:{}",
        helper.parent().unwrap().display(),
        env::var("PATH").unwrap()
    );
    let mut command = Command::new(program);
    command
        .current_dir(shell.folder())
        .env_clear()
        .env("PATH", path)
        .env("HOME", shell.folder())
        .env("OURSPACE_HOME", shell.home())
        .envs(shell.env.clone());
    match &shell.host {
        Some(host) => host.moved(&command),
        None => {
            command.env("OURSPACE_LOCAL", "1");
            command
        }
    }
}

pub(crate) fn git(shell: &Shell, arguments: &str) -> Done {
    Done::of(
        &command(shell, "git")
            .args(arguments.split(' '))
            .output()
            .unwrap(),
    )
}

/// Clones into `folder`, checks the clone, and returns the text of all objects in it.
pub(crate) fn clone(shell: &Shell, account: &str, folder: &str) -> String {
    git(shell, &format!("clone gittorrent://{account} {folder}")).ok();
    checked(shell, folder)
}

/// Checks a clone with git and against its record, and returns the text of all objects in it.
pub(crate) fn checked(shell: &Shell, folder: &str) -> String {
    git(shell, &format!("-C {folder} fsck --strict --full")).ok();
    assert_eq!(shell.json(&["verify", folder])["valid"], true);
    let mut all = command(shell, "git");
    all.args(["-C", folder, "cat-file", "--batch-all-objects", "--batch"]);
    String::from_utf8_lossy(&all.output().unwrap().stdout).into_owned()
}

/// Writes a WAV file of noise with exactly `size` bytes, which is even.
pub(crate) fn recording(shell: &Shell, size: usize) -> PathBuf {
    let length = |less: usize| u32::try_from(size - less).unwrap().to_le_bytes();
    let format = b"WAVEfmt \x10\0\0\0\x01\0\x01\0\x40\x1f\0\0\x80\x3e\0\0\x02\0\x10\0data";
    let mut bytes = [&b"RIFF"[..], &length(8), format, &length(44)].concat();
    let mut random = Random::new(size as u64);
    let noise: Vec<u8> = (0..1_000_003).map(|_| random.number() as u8).collect();
    while bytes.len() < size {
        bytes.extend_from_slice(&noise[..noise.len().min(size - bytes.len())]);
    }
    let path = shell.folder().join(format!("{size}.wav"));
    fs::write(&path, bytes).unwrap();
    path
}

/// Posts a photo that is too large to be sent without a torrent.
pub(crate) fn post_photo(node: &Node, words: &str) -> String {
    let mut random = Random::new(words.bytes().map(u64::from).sum());
    let pixel = |_, _| image::Rgb([(); 3].map(|()| random.number() as u8));
    let mut jpeg = Cursor::new(Vec::new());
    let image = image::RgbImage::from_fn(400, 300, pixel);
    image.write_to(&mut jpeg, image::ImageFormat::Jpeg).unwrap();
    fs::write(node.shell.folder().join("photo.jpg"), jpeg.get_ref()).unwrap();
    node.post(&[words, "--media", "photo.jpg"])
}

/// Imports posts of noise, in one command.
pub(crate) fn import(shell: &Shell, posts: usize) {
    let mut random = Random::new(7);
    let item = |number| {
        let noise: Vec<String> = (0..20).map(|_| format!("{:x}", random.number())).collect();
        json!({
            "id": format!("post-{number}"),
            "content_text": format!("Imported {number}: {}", noise.join(" ")),
            "date_published": format!("2020-01-01T{:02}:{:02}:00Z", number / 60, number % 60),
        })
    };
    let items: Vec<Value> = (0..posts).map(item).collect();
    let feed =
        json!({"version": "https://jsonfeed.org/version/1.1", "title": "Old", "items": items});
    fs::write(shell.folder().join("old.json"), feed.to_string()).unwrap();
    shell.run(&["import", "old.json"]).ok();
}

/// Whether a node has all media of the one account that it follows, and some.
pub(crate) fn has_media(node: &Node, account: &str) -> bool {
    let all = node.shell.json(&["mirror"]);
    let mut all = all["accounts"].as_array().unwrap().iter();
    all.any(|it| {
        it["account"] == account
            && it["media_files"] != 0
            && it["media_files_here"] == it["media_files"]
    })
}

/// The first magnet link of a post, or of the node's feed.
pub(crate) fn magnet(node: &Node, post: &[&str]) -> Value {
    let magnets = node.shell.json(&[&["gittorrent", "magnet"], post].concat());
    schema::holds("magnets", &magnets);
    magnets[0].clone()
}

/// Downloads magnet links into a place's folder with libtorrent.
pub(crate) fn libtorrent(shell: &Shell, magnets: &[Value]) {
    let mut python = command(shell, peers().join("venv/bin/python"));
    python.args(["-W", "ignore", "-c", include_str!("../peers/magnet.py")]);
    python.args(magnets.iter().map(|magnet| text(&magnet["link"])));
    Done::of(&python.output().unwrap()).ok();
}

/// Restarts a node with its clock ahead.
pub(crate) fn restart_later(node: &mut Node, minutes: u32) {
    node.stop();
    crate::owner::set_clock(&mut node.shell, &format!("+{minutes}m"));
    node.start();
}
