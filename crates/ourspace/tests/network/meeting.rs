//! Bootstrap through a local Mainline DHT, with no known peers and no other discovery.

use std::{
    io::{BufRead as _, BufReader},
    process::{Child, Command, Stdio},
    thread,
    time::{Duration, Instant},
};

use crate::{nodes::until, support::Shell};
use ourspace_testkit::{client::Client, mainline::MainlineNet};
use serde_json::Value;

/// A node that runs until it is dropped.
struct Node {
    child: Child,
    /// The link that signs in to its web app.
    app: String,
}

impl Node {
    /// Starts a node that knows at most one DHT node.
    fn start(shell: &Shell, dht: Option<&str>) -> Self {
        let mut words = vec![
            "run",
            "--local",
            "--port",
            "0",
            "--node-port",
            "0",
            "--json",
        ];
        words.push("--no-well-known-hosts");
        words.extend(dht.iter().flat_map(|dht| ["--dht-node", dht]));
        let mut command = shell.command(&words);
        let mut child = command.stdout(Stdio::piped()).spawn().unwrap();
        let out = child.stdout.take().unwrap();
        let line = BufReader::new(out).lines().next().unwrap().unwrap();
        let started: Value = serde_json::from_str(&line).unwrap();
        let app = started["app"].as_str().unwrap().to_owned();
        Self { child, app }
    }

    /// Waits until its account is announced on the DHT.
    fn wait_for_announcement(&self) {
        let client = Client::sign_in(&self.app).unwrap();
        until("the announcement", || {
            let body = client.get("/api/v1/network").unwrap();
            let network: Value = serde_json::from_str(&body).unwrap();
            network["connectivity"]["mainline"]["announced"].is_number()
        });
    }

    /// Stops the node as Ctrl-C does.
    fn stop(&mut self) {
        let id = self.child.id().to_string();
        let output = Command::new("kill").args(["-INT", &id]).status().unwrap();
        assert!(output.success());
        assert!(self.child.wait().unwrap().success());
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        self.child.kill().unwrap();
        self.child.wait().unwrap();
    }
}

fn account(shell: &Shell) -> String {
    shell.json(&["whoami"])["account"]
        .as_str()
        .unwrap()
        .to_owned()
}

/// Whether `text` is the account's only post.
fn has(shell: &Shell, account: &str, text: &str) -> bool {
    let items = shell.json(&["timeline", "--account", account]);
    let items = items.as_array().unwrap();
    items.len() == 1 && items[0]["content_text"] == text
}

/// Follows an account, searches for it at once, and waits for its post; panics on timeout.
fn follow(shell: &Shell, account: &str, text: &str) {
    shell.run(&["follow", account]).ok();
    shell.run(&["follows", "--retry", account]).ok();
    let begin = Instant::now();
    while !has(shell, account, text) {
        assert!(
            begin.elapsed() < Duration::from_secs(60),
            "{text:?} did not come: {}",
            shell.run(&["doctor"]).out
        );
        thread::sleep(Duration::from_millis(100));
    }
}

#[test]
fn nodes_meet_by_rendezvous_and_restart_without_bootstrap_node() {
    let mut net = MainlineNet::new(20).unwrap();
    net.stop_nodes(2);
    let [author, other, reader] = [Shell::new(), Shell::new(), Shell::new()];
    author
        .run(&["post", "found by nothing but an address"])
        .ok();
    other.run(&["post", "and another one"]).ok();
    let running = Node::start(&author, Some(net.address()));
    running.wait_for_announcement();
    // The reader finds the author at once, and is stopped before its first lookup has ended.
    let mut reading = Node::start(&reader, Some(net.address()));
    follow(
        &reader,
        &account(&author),
        "found by nothing but an address",
    );
    // Restart the reader with no configured DHT node, and its only peer offline.
    reading.stop();
    drop(running);
    let _other = Node::start(&other, Some(net.address()));
    let _reading = Node::start(&reader, None);
    follow(&reader, &account(&other), "and another one");
}
