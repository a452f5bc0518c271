//! A Tox network on loopback, the stock client toxic, and the conversations of nodes.

use std::{
    fs,
    net::TcpListener,
    process::{Child, Command, Stdio},
    time::Duration,
};

use data_encoding::HEXUPPER;
use serde_json::Value;
use tempfile::TempDir;

use crate::{
    nodes::{Node, until, within},
    schema,
    support::Place,
};

/// Waits for Tox, whose search for a friend usually takes 10 seconds and sometimes over a minute.
pub(crate) fn wait(what: &str, holds: impl FnMut() -> bool) {
    within(Duration::from_secs(200), what, holds);
}

/// A `tox-bootstrapd`.
pub(crate) struct Network {
    child: Child,
    port: u16,
    key: String,
    folder: TempDir,
}

impl Network {
    pub(crate) fn start() -> Self {
        let folder = TempDir::new().unwrap();
        let port = TcpListener::bind("127.0.0.1:0")
            .unwrap()
            .local_addr()
            .unwrap()
            .port();
        let config = format!(
            "port = {port}\nkeys_file_path = \"keys\"\npid_file_path = \"pid\"\nenable_ipv6 = false\n\
             enable_lan_discovery = false\nenable_tcp_relay = true\ntcp_relay_ports = [{port}]\nbootstrap_nodes = ()\n"
        );
        fs::write(folder.path().join("config"), config).unwrap();
        let mut command = Command::new("tox-bootstrapd");
        command.args([
            "--config",
            "config",
            "--foreground",
            "--log-backend",
            "stdout",
        ]);
        let child = command
            .current_dir(folder.path())
            .stdout(Stdio::null())
            .spawn()
            .unwrap();
        let keys = || fs::read(folder.path().join("keys")).unwrap_or_default();
        until("the bootstrap node's keys", || keys().len() == 64);
        let key = HEXUPPER.encode(&keys()[..32]);
        Self {
            child,
            port,
            key,
            folder,
        }
    }

    /// A node on this network, with a display name.
    pub(crate) fn node(&self, name: &str) -> Node {
        let mut place = Place::new();
        place.run(&["profile", "--name", name]).ok();
        place.run_options = vec![format!("--tox-node=127.0.0.1:{}:{}", self.port, self.key)];
        Node::of(place)
    }

    /// Starts toxic with a new profile. It uses the TCP relay only, so it broadcasts nothing,
    /// and it does not download a list of nodes.
    pub(crate) fn toxic(&self) -> Toxic<'_> {
        let (folder, Self { port, key, .. }) = (self.folder.path(), self);
        let nodes = format!(
            r#"{{"last_scan":2100000000,"nodes":[{{"ipv4":"127.0.0.1","ipv6":"-","port":{port},"public_key":"{key}","last_ping":2100000000}}]}}"#
        );
        fs::write(folder.join("nodes.json"), nodes + "\n").unwrap();
        fs::write(
            folder.join("toxic.conf"),
            "ui = { nodeslist_update_freq = 0; };\n",
        )
        .unwrap();
        let toxic = Toxic(self);
        let command = "toxic -4 -t -n nodes.json -c toxic.conf -f profile.tox";
        toxic.tmux(&["new-session", "-d", "-x", "200", "-y", "60", command]);
        toxic.shows("encrypt");
        toxic.enter("n");
        toxic.shows("Welcome to Toxic");
        toxic
    }
}

impl Drop for Network {
    fn drop(&mut self) {
        self.child.kill().unwrap();
        self.child.wait().unwrap();
    }
}

/// toxic in a tmux server of its own.
pub(crate) struct Toxic<'a>(&'a Network);

impl Toxic<'_> {
    pub(crate) fn tmux(&self, arguments: &[&str]) -> String {
        let (mut tmux, folder) = (Command::new("tmux"), self.0.folder.path());
        tmux.env_clear()
            .env("PATH", std::env::var_os("PATH").unwrap());
        tmux.env("HOME", folder)
            .env("LANG", "C.UTF-8")
            .current_dir(folder);
        let output = tmux
            .args(["-u", "-S", "tmux.sock"])
            .args(arguments)
            .output();
        String::from_utf8_lossy(&output.unwrap().stdout).into_owned()
    }

    pub(crate) fn screen(&self) -> String {
        self.tmux(&["capture-pane", "-p"])
    }

    pub(crate) fn enter(&self, line: &str) {
        self.tmux(&["send-keys", "-l", line]);
        self.tmux(&["send-keys", "Enter"]);
    }

    pub(crate) fn shows(&self, text: &str) {
        wait(text, || self.screen().contains(text));
    }
}

impl Drop for Toxic<'_> {
    fn drop(&mut self) {
        self.tmux(&["kill-server"]);
    }
}

pub(crate) fn send(from: &Node, to: &str, text: &str) {
    schema::holds("message", &from.place.json(&["message", "send", to, text]));
}

/// One field of each message of a conversation, oldest first.
pub(crate) fn conversation(node: &Node, with: &str, field: &str) -> Vec<String> {
    let all = node.place.json(&["message", "list", with]);
    schema::holds("message-list", &all);
    let all = all.as_array().unwrap().iter();
    all.map(|one| one[field].as_str().unwrap().to_owned())
        .collect()
}

pub(crate) fn contacts(node: &Node) -> Vec<Value> {
    let all = node.place.json(&["message", "contacts"]);
    schema::holds("message-contacts", &all);
    all.as_array().unwrap().clone()
}

/// One field of a node's first contact, or null.
pub(crate) fn contact(node: &Node, field: &str) -> Value {
    contacts(node)
        .first()
        .map(|one| one[field].clone())
        .unwrap_or_default()
}

pub(crate) fn follow_each_other(one: &Node, other: &Node) {
    one.follow(&other.account, other);
    other.follow(&one.account, one);
    until("the contacts", || {
        [one, other]
            .iter()
            .all(|node| contact(node, "state") == "mutual")
    });
}
