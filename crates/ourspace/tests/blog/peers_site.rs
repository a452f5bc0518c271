//! Third-party programs find the same root, signers and posts in an exported site and in the served
//! feed.
//!
//! Needs viem, ethers and Helia's importer for Node.js, eth-account and jsonschema for Python, and
//! the system's newsboat, gPodder and xsltproc: `cargo xtask test` installs them and sets
//! `OURSPACE_PEERS`.

#![expect(
    clippy::expect_used,
    clippy::panic,
    reason = "a peer that is absent or fails ends the test"
)]

use std::{
    fs,
    io::{BufRead as _, BufReader, Write as _},
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
};

use crate::support::Shell;
use ourspace_node::publishing::site::record::record_json;
use ourspace_protocol::{
    signature::Scheme,
    verify::{Context, KnownGrants, verify},
};
use ourspace_testkit::signing::{NOW, TestKey, grant, record, sign_grant_as, sign_record_as};
use serde_json::{Value, json};

fn peers() -> PathBuf {
    let folder = std::env::var_os("OURSPACE_PEERS")
        .expect("OURSPACE_PEERS must name the folder with the peers; cargo xtask test sets it");
    PathBuf::from(folder)
}

fn python() -> Command {
    Command::new(peers().join("venv/bin/python"))
}

/// Runs a peer to completion with `input` on stdin.
fn run(command: &mut Command, input: &str) -> String {
    let mut child = command
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .unwrap_or_else(|error| panic!("{}: {error}", command.get_program().display()));
    let mut pipe = child.stdin.take().unwrap();
    pipe.write_all(input.as_bytes()).unwrap();
    drop(pipe);
    let output = child.wait_with_output().unwrap();
    assert!(
        output.status.success(),
        "{}",
        command.get_program().display()
    );
    String::from_utf8(output.stdout).unwrap()
}

fn python_says(arguments: &[&str], input: &str) -> String {
    let script = include_str!("../peers/site.py");
    run(python().args(["-c", script]).args(arguments), input)
}

fn node_says(arguments: &[&str]) -> Value {
    let own = peers().join("node22/bin/node");
    let mut node = Command::new(if own.exists() { own } else { "node".into() });
    let script = include_str!("../peers/site.mjs");
    node.args(["--input-type=module", "--eval", script, "--"])
        .arg(peers().join("node"))
        .args(arguments);
    serde_json::from_str(&run(&mut node, "")).unwrap()
}

/// A server process that prints its address on its first line.
struct Server {
    child: Child,
    url: String,
}

impl Server {
    fn start(command: &mut Command) -> Self {
        let mut child = command
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            .spawn()
            .unwrap();
        let mut line = String::new();
        let out = child.stdout.take().unwrap();
        BufReader::new(out).read_line(&mut line).unwrap();
        let from = line.find("http://").unwrap_or_else(|| panic!("{line}"));
        let rest = &line[from..];
        let end = rest.find(['"', ')']).unwrap();
        Self {
            child,
            url: rest[..end].to_owned(),
        }
    }

    /// Serves `folder` with Python.
    fn of(folder: &Path) -> Self {
        let arguments = ["-u", "-m", "http.server", "--bind", "127.0.0.1", "0"];
        Self::start(python().args(arguments).current_dir(folder))
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        self.child.kill().ok();
        self.child.wait().ok();
    }
}

/// An account with posts and an audio file, and its exported site.
fn shell() -> (Shell, PathBuf) {
    let shell = Shell::new();
    let media = include_str!("../../../protocol/tests/peers/media.py");
    run(python().args(["-c", media]).arg(shell.folder()), "");
    shell.json(&[
        "profile",
        "--name",
        "Ada Lindqvist",
        "--bio",
        "Writes *things* down.",
    ]);
    shell.json(&[
        "post",
        "Listen",
        "--media",
        "sound.mp3",
        "--alt",
        "A recording",
    ]);
    for n in 0..5 {
        shell.json(&["post", &format!("Post **{n}** & <more>")]);
    }
    shell.json(&[
        "post",
        "Look",
        "--media",
        "picture-0.webp",
        "--alt",
        "Bands",
    ]);
    let first = shell.json(&["timeline"]);
    let id = first[1]["id"].as_str().unwrap();
    shell.json(&["edit", id, "Better words"]);
    shell.json(&["export", "site"]);
    let site = shell.folder().join("site");
    (shell, site)
}

fn posts(shell: &Shell) -> usize {
    shell.json(&["timeline"]).as_array().unwrap().len()
}

#[test]
fn exported_directory_hashes_to_the_record_root() {
    let (shell, site) = shell();
    let root = node_says(&["root", site.to_str().unwrap()]);
    assert_eq!(root, shell.json(&["whoami"])["root"]);
}

#[test]
fn ethereum_tools_recover_the_signers() {
    let shell = Shell::new();
    shell.json(&["post", "Hello"]);
    shell.json(&["export", "site"]);
    let who = shell.json(&["whoami"]);
    let wallet = TestKey::named("wallet");
    let device = TestKey::named("device");
    let granted = sign_grant_as(grant(&wallet, &device), Scheme::PersonalText, &wallet);
    let signed = sign_record_as(
        record(&wallet),
        Some(granted),
        Scheme::PersonalText,
        &device,
    );
    let context = Context {
        now: NOW,
        highest_epoch: 0,
    };
    let signed = verify(&signed.to_bytes(), context, &mut KnownGrants::new()).unwrap();
    let text = shell.folder().join("text.json");
    fs::write(&text, record_json(&signed)).unwrap();
    let typed = shell.folder().join("site/.well-known/ourspace/record.json");
    let files = [typed.to_str().unwrap(), text.to_str().unwrap()];
    let expected = [
        who["device"].clone(),
        who["account"].clone(),
        json!(device.address()),
        json!(wallet.address()),
    ];
    let output = node_says(&[&["signers"], &files[..]].concat());
    for (found, expected) in output.as_array().unwrap().iter().zip(&expected) {
        assert_eq!(found, &json!([expected, expected]));
    }
    let output = python_says(&[&["signers"], &files[..]].concat(), "");
    let output: Value = serde_json::from_str(&output).unwrap();
    assert_eq!(output, json!(expected));
}

/// Validates the command outputs against their schemas.
fn judge(shell: &Shell, verified: &Value) {
    let exported = shell.json(&["export", "site"]);
    let schemas = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../spec/schemas");
    let served = json!({
        "url": "http://127.0.0.1:7878/",
        "account": exported["account"],
        "listen": ["/ip4/127.0.0.1/tcp/4011"],
        "app": "http://127.0.0.1:7878/enter/00112233445566778899aabbccddeeff",
    });
    let answers = json!([
        ["verify", verified],
        ["export", exported],
        ["serve", served]
    ]);
    let request = json!({ "schemas": schemas, "answers": answers });
    let script = include_str!("../peers/schemas.py");
    let wrong = run(python().args(["-c", script]), &request.to_string());
    assert_eq!(wrong, "[]");
}

#[test]
fn xsltproc_renders_the_exported_feed() {
    let (shell, site) = shell();
    let mut xsltproc = Command::new("xsltproc");
    let page = run(
        xsltproc.current_dir(&site).args(["feed.xsl", "feed.xml"]),
        "",
    );
    assert_eq!(
        page.matches("<article class=\"post\">").count(),
        posts(&shell)
    );
    assert!(page.contains("Ada Lindqvist"));
}

#[test]
fn newsboat_reads_the_served_feed() {
    let (shell, _) = shell();
    let server = Server::start(&mut shell.command(&["--json", "--local", "--port", "0"]));
    let at = |name: &str| shell.folder().join(name);
    fs::write(at("urls"), format!("{}feed.xml\n", server.url)).unwrap();
    fs::write(at("config"), "").unwrap();
    let mut newsboat = Command::new("newsboat");
    newsboat
        .env("HOME", shell.folder())
        .args(["-x", "reload"])
        .args(["-u".as_ref(), at("urls").as_os_str()])
        .args(["-c".as_ref(), at("cache.db").as_os_str()])
        .args(["-C".as_ref(), at("config").as_os_str()]);
    run(&mut newsboat, "");
    let script = include_str!("../../../protocol/tests/peers/newsboat_items.py");
    let rows = run(python().args(["-c", script]).arg(at("cache.db")), "");
    let rows: Value = serde_json::from_str(&rows).unwrap();
    assert_eq!(rows.as_array().unwrap().len(), posts(&shell));
    assert!(rows.to_string().contains("Better words"));
}

fn collect(folder: &Path, files: &mut Vec<Vec<u8>>) {
    for entry in fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            collect(&path, files);
        } else {
            files.push(fs::read(path).unwrap());
        }
    }
}

mod slow {
    use super::*;

    #[test]
    fn served_files_match_exported_files() {
        let (shell, site) = shell();
        let server = Server::start(&mut shell.command(&["--json", "--local", "--port", "0"]));
        let list = fs::read_to_string(site.join(".well-known/ourspace/files")).unwrap();
        // The first line is the account.
        let paths: Vec<&str> = list.lines().skip(1).collect();
        assert!(paths.len() > 30, "{list}");
        let copy = shell.folder().join("copy");
        python_says(
            &["copy", &server.url, copy.to_str().unwrap()],
            &paths.join("\n"),
        );
        for path in paths {
            assert_eq!(
                fs::read(copy.join(path)).unwrap(),
                fs::read(site.join(path)).unwrap(),
                "{path}"
            );
        }
        let verified = shell.json(&["verify", "copy"]);
        assert_eq!(verified["valid"], true);
        assert_eq!(verified, shell.json(&["verify", "site"]));
        judge(&shell, &verified);
    }

    #[test]
    fn gpodder_downloads_a_recording() {
        let (shell, site) = shell();
        let server = Server::of(&site);
        shell.json(&["export", "site", "--base-url", &server.url]);
        let feed = format!("{}podcast.xml", server.url);
        let downloads = shell.folder().join("downloads");
        let gpo = |arguments: &[&str]| {
            let mut gpo = Command::new("gpo");
            gpo.env("GPODDER_HOME", shell.folder().join("gpodder"))
                .env("GPODDER_DOWNLOAD_DIR", &downloads)
                .env("HOME", shell.folder())
                .args(arguments);
            run(&mut gpo, "")
        };
        gpo(&["subscribe", &feed, "Ada"]);
        gpo(&["download", &feed]);
        let mut files = Vec::new();
        collect(&downloads, &mut files);
        let mut sounds = Vec::new();
        collect(&site.join("media"), &mut sounds);
        let sound = sounds
            .iter()
            .find(|file| file.starts_with(b"ID3") || file.starts_with(b"\xff"));
        assert!(
            files.contains(sound.unwrap()),
            "the recording was not downloaded"
        );
    }
}
