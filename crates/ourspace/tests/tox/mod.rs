//! A Tox network on loopback, the stock client toxic, and the conversations of nodes.

use std::{fs, net::TcpStream, process::Command, time::Duration};

use ourspace_testkit::{peers::ToxBootstrap, random::Random};
use serde_json::Value;
use tungstenite::{Message, WebSocket, client::IntoClientRequest as _};

use crate::{
    nodes::{Node, until, within},
    schema,
    served::{Guest, Program},
    support::Shell,
};

/// Waits for Tox, whose search for a friend usually takes 10 seconds and sometimes over a minute.
pub(crate) fn wait(what: &str, holds: impl FnMut() -> bool) {
    within(Duration::from_secs(200), what, holds);
}

pub(crate) struct Network(pub(crate) ToxBootstrap);

impl Network {
    pub(crate) fn start() -> Self {
        Self(ToxBootstrap::start().unwrap())
    }

    /// A node on this network, with a display name.
    pub(crate) fn node(&self, name: &str) -> Node {
        let shell = Shell::new();
        shell.run(&["profile", "--name", name]).ok();
        self.node_of(shell)
    }

    pub(crate) fn node_of(&self, mut shell: Shell) -> Node {
        shell.run_options = vec![format!("--tox-node={}", self.0.address())];
        Node::of(shell)
    }

    /// Starts toxic with a new profile. It uses the TCP relay only, so it broadcasts nothing,
    /// and it does not download a list of nodes.
    pub(crate) fn toxic(&self) -> Toxic<'_> {
        let folder = self.0.folder.path();
        let ToxBootstrap { port, key, .. } = &self.0;
        let nodes = format!(
            r#"{{"last_scan":2100000000,"nodes":[{{"ipv4":"127.0.0.1","ipv6":"-","port":{port},"public_key":"{key}","last_ping":2100000000}}]}}"#
        );
        fs::write(folder.join("nodes.json"), nodes + "\n").unwrap();
        fs::write(
            folder.join("toxic.conf"),
            "ui = { nodeslist_update_freq = 0; };\ntox = { download_path = \"./\"; };\n",
        )
        .unwrap();
        let toxic = Toxic(&self.0);
        let command = "toxic -4 -t -n nodes.json -c toxic.conf -f profile.tox";
        toxic.tmux(&["new-session", "-d", "-x", "200", "-y", "60", command]);
        toxic.shows("encrypt");
        toxic.enter("n");
        toxic.shows("Welcome to Toxic");
        toxic
    }
}

/// toxic in a tmux server of its own.
pub(crate) struct Toxic<'a>(&'a ToxBootstrap);

impl Toxic<'_> {
    pub(crate) fn tmux(&self, arguments: &[&str]) -> String {
        let mut tmux = Command::new("tmux");
        let folder = self.0.folder.path();
        tmux.env_clear()
            .env("PATH", std::env::var_os("PATH").unwrap());
        tmux.env("HOME", folder)
            .env("SHELL", "/bin/sh")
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
    schema::holds("message", &from.shell.json(&["message", "send", to, text]));
}

/// One field of each message of a conversation, oldest first.
pub(crate) fn conversation(node: &Node, with: &str, field: &str) -> Vec<String> {
    let all = node.shell.json(&["message", "list", with]);
    schema::holds("message-list", &all);
    let all = all.as_array().unwrap().iter();
    all.map(|one| one[field].as_str().unwrap().to_owned())
        .collect()
}

pub(crate) fn contacts(node: &Node) -> Vec<Value> {
    let all = node.shell.json(&["message", "contacts"]);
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

pub(crate) fn online(nodes: &[&Node]) {
    wait("presence", || {
        nodes.iter().all(|node| contact(node, "online") == true)
    });
}

/// The last message of a conversation, or null.
pub(crate) fn last(node: &Node, with: &str) -> Value {
    let all = node.shell.json(&["message", "list", with, "--limit", "1"]);
    schema::holds("message-list", &all);
    all[0].clone()
}

pub(crate) fn send_file(from: &Node, to: &str, name: &str, bytes: &[u8]) {
    fs::write(from.shell.folder().join(name), bytes).unwrap();
    schema::holds(
        "message",
        &from.shell.json(&["message", "send-file", to, name]),
    );
}

/// Waits until the last message is the complete file of this name, and returns its bytes.
pub(crate) fn received(node: &Node, with: &str, name: &str) -> Vec<u8> {
    wait(name, || {
        let last = last(node, with);
        last["text"] == name && last["file"]["state"] == "complete"
    });
    saved(&node.shell, with, &last(node, with)["id"])
}

pub(crate) fn saved(shell: &Shell, with: &str, id: &Value) -> Vec<u8> {
    let folder = tempfile::tempdir().unwrap();
    let saved = shell.json(&[
        "message",
        "save",
        with,
        id.as_str().unwrap(),
        folder.path().to_str().unwrap(),
    ]);
    fs::read(saved["path"].as_str().unwrap()).unwrap()
}

/// The call socket of a node, opened with an API token.
pub(crate) struct CallSocket(pub(crate) WebSocket<TcpStream>);

impl CallSocket {
    pub(crate) fn open(node: &Node) -> Self {
        Self::of_app(&node.app)
    }

    /// Opens it with a link that signs in to the app.
    pub(crate) fn of_app(link: &str) -> Self {
        let guest = Guest::enter(link);
        let program = Program::new(
            &guest,
            &[("name", "calls"), ("writes", "1"), ("messages", "1")],
        );
        let mut request = format!("ws://{}/api/v1/call/socket", guest.host)
            .into_client_request()
            .unwrap();
        let token = format!("Bearer {}", program.token).parse().unwrap();
        request.headers_mut().insert("authorization", token);
        let stream = TcpStream::connect(&guest.host).unwrap();
        stream
            .set_read_timeout(Some(Duration::from_secs(100)))
            .unwrap();
        Self(tungstenite::client(request, stream).unwrap().0)
    }

    /// Sends an action with the microphone on. Only an update turns the camera on.
    pub(crate) fn act(&mut self, action: &str, contact: &str) {
        let tracks = serde_json::json!({ "audio": true, "video": action == "update" });
        let action = serde_json::json!({ "action": action, "contact": contact, "tracks": tracks });
        self.0.send(Message::text(action.to_string())).unwrap();
    }

    /// The same with the session description of a WebRTC call.
    pub(crate) fn describe(&mut self, action: &str, contact: &str, sdp: &str) {
        let tracks = serde_json::json!({ "audio": true, "video": false });
        let action = serde_json::json!({ "action": action, "contact": contact, "tracks": tracks, "sdp": sdp });
        self.0.send(Message::text(action.to_string())).unwrap();
    }

    /// How the node would call a contact.
    pub(crate) fn plan(&mut self, contact: &str) -> Value {
        let request = serde_json::json!({ "plan": contact });
        self.0.send(Message::text(request.to_string())).unwrap();
        self.reports("ice_servers")["plan"].take()
    }

    /// Reads up to the first update that contains a text.
    pub(crate) fn reports(&mut self, text: &str) -> Value {
        loop {
            match self.0.read().unwrap() {
                Message::Text(update) if update.contains(text) => {
                    return serde_json::from_str(&update).unwrap();
                }
                _ => {}
            }
        }
    }
}

pub(crate) fn noise(bytes: usize) -> Vec<u8> {
    let mut random = Random::new(7);
    let block: Vec<u8> = (0..12_503)
        .flat_map(|_| random.number().to_be_bytes())
        .collect();
    let mut all = block.repeat(bytes / block.len() + 1);
    all.truncate(bytes);
    all
}
