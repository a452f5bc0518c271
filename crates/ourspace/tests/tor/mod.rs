//! Nodes around a private Tor network.

mod peers_tor_limits_slow;
mod peers_tor_only;
mod peers_tor_slow;
mod settings;

use std::{fs, process::Command, sync::Arc, time::Duration};

use ourspace_testkit::{
    lab::{Host, TorNetwork},
    peers::Lines,
};
use serde_json::Value;
use tempfile::TempDir;

use crate::{
    chain::text,
    nodes::{Node, within},
    schema,
    support::{Done, Shell, peers},
};

/// A valid address that no service has.
pub(crate) const NOBODY: &str = "pg6mmjiyjmcrsslvykfwnntlaru7p5svn6y2ymmju6nubxndf4pscryd.onion";

/// A place on a host, with the network's configuration.
pub(crate) fn on(mut shell: Shell, network: &TorNetwork, host: &Arc<Host>) -> Shell {
    let config = network.arti_config().display().to_string();
    shell.env.push(("OURSPACE_TOR_CONFIG", config));
    shell.host = Some(Arc::clone(host));
    shell
}

/// An ordinary node on a public host of its own.
pub(crate) fn ordinary(network: &TorNetwork, options: &[&str]) -> Node {
    let mut shell = on(Shell::new(), network, &Arc::new(network.host().unwrap()));
    let options = ["--no-tox", "--no-well-known-hosts"].iter().chain(options);
    shell.run_options = options.map(ToString::to_string).collect();
    Node::of(shell)
}

/// A new Tor-only home on a host that reaches nothing but Tor. Its node has no options.
pub(crate) fn tor_only(network: &TorNetwork) -> Shell {
    let host = Arc::new(network.sealed_host().unwrap());
    let shell = on(Shell::empty(), network, &host);
    shell.run(&["init", "--yes", "--tor-only"]).ok();
    shell
}

pub(crate) fn host(shell: &Shell) -> &Host {
    shell.host.as_ref().unwrap()
}

pub(crate) fn status(shell: &Shell) -> Value {
    let status = shell.json(&["tor"]);
    schema::holds("tor", &status);
    status
}

/// Waits for something that takes circuits.
pub(crate) fn soon(what: &str, holds: impl FnMut() -> bool) {
    within(Duration::from_secs(120), what, holds);
}

/// Waits until the node's onion service is published, and returns its URL.
pub(crate) fn online(node: &Node) -> String {
    soon("the onion service", || {
        status(&node.shell)["state"] == "online"
    });
    text(&status(&node.shell)["url"]).to_owned()
}

pub(crate) fn link(node: &Node) -> String {
    let invite = node.shell.json(&["invite"]);
    schema::holds("invite", &invite);
    text(&invite["link"]).to_owned()
}

/// Waits until a node shows a post.
#[expect(clippy::print_stderr, reason = "shown when the test fails")]
pub(crate) fn arrives(at: &Node, author: &str, post: &str) {
    let mut last = String::new();
    soon(post, || {
        // A failure then shows the node's errors.
        let follows = at.shell.run(&["follows"]).ok().to_owned();
        if follows != last {
            eprintln!("{follows}");
            last = follows;
        }
        at.texts(author).iter().any(|text| text == post)
    });
}

/// The locations in the newest record of the node's own account.
pub(crate) fn locations(node: &Node) -> Value {
    node.shell.json(&["profile"])["places"].clone()
}

/// Fetches a URL with curl, through the stock tor on `host`.
pub(crate) fn curl(host: &Host, url: &str) -> Done {
    let mut curl = host.command("curl");
    curl.args([
        "-fsS",
        "-m",
        "60",
        "--socks5-hostname",
        "127.0.0.1:9050",
        url,
    ]);
    Done::of(&curl.output().unwrap())
}

/// `peers/tor_web.mjs` on a host: a blog, a DoH resolver and an RPC proxy.
pub(crate) struct Web {
    server: Lines,
    folder: TempDir,
}

impl Web {
    pub(crate) fn start(host: &Host, rpc: &str) -> Self {
        let folder = TempDir::new().unwrap();
        let names = ["blog.example", "doh.example", "rpc.example"].map(str::to_owned);
        let certified = rcgen::generate_simple_self_signed(names).unwrap();
        fs::write(folder.path().join("cert.pem"), certified.cert.pem()).unwrap();
        fs::write(
            folder.path().join("key.pem"),
            certified.key_pair.serialize_pem(),
        )
        .unwrap();
        let mut node = Command::new(peers().join("node22/bin/node"));
        node.args([
            "--input-type=module",
            "--eval",
            include_str!("../peers/tor_web.mjs"),
            "--",
            rpc,
        ])
        .env("PATH", std::env::var_os("PATH").unwrap())
        .current_dir(folder.path());
        let mut server = Lines::start(host.moved(&node)).unwrap();
        server.next(Duration::from_secs(60)).unwrap();
        Self { server, folder }
    }

    pub(crate) fn certificate(&self) -> String {
        self.folder.path().join("cert.pem").display().to_string()
    }

    /// Each request so far: its `host`, its `path`, and the address or circuit it came `from`.
    pub(crate) fn requests(&mut self) -> Vec<Value> {
        let requested = self
            .server
            .order(&serde_json::json!({}), Duration::from_secs(60));
        requested.unwrap()["requests"].as_array().unwrap().clone()
    }
}
