//! Starts a network's servers, and connects nodes to them.

use std::{
    cell::RefCell,
    env,
    io::{BufRead as _, BufReader, Write as _},
    process::{Command, Stdio},
    time::Duration,
};

use ourspace_testkit::peers::Lines;
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::{
    chain::{list, text},
    messages::direct::without_tox,
    nodes::{Node, until},
    support::{Shell, browse, peers},
};

const TIMEOUT: Duration = Duration::from_secs(150);

pub(super) struct Server {
    lines: RefCell<Lines>,
    pub(super) about: Value,
    folder: TempDir,
}

/// Runs the calling test again in network and PID namespaces of its own, with the servers.
pub(super) fn with(script: &str, test: impl FnOnce(&Server)) {
    if std::process::id() != 1 {
        let mut again = Command::new("unshare");
        again
            .args([
                "--map-root-user",
                "--net",
                "--pid",
                "--kill-child",
                "--mount-proc",
            ])
            .arg(env::current_exe().unwrap());
        let output = again
            .args(["--exact", std::thread::current().name().unwrap()])
            .output()
            .unwrap();
        let report =
            String::from_utf8_lossy(&output.stdout) + String::from_utf8_lossy(&output.stderr);
        return assert!(report.contains("ok. 1 passed"), "{report}");
    }
    assert!(
        Command::new("ip")
            .args(["link", "set", "lo", "up"])
            .status()
            .unwrap()
            .success()
    );
    test(&Server::start(script));
}

impl Server {
    /// Starts the servers in the calling thread's network namespace.
    pub(super) fn start(script: &str) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let servers = env::var_os("OURSPACE_SERVERS");
        assert!(
            servers.is_some() || ["nostr", "mock", "relays"].contains(&script),
            "run `cargo xtask test peers_networks`"
        );
        image::RgbImage::from_fn(240, 120, |x, y| [x as u8, y as u8, 160].into())
            .save(folder.path().join("photo.png"))
            .unwrap();
        let mut command = Command::new(peers().join("node22/bin/node"));
        command
            .arg(format!("tests/peers/networks/{script}.mjs"))
            .arg(folder.path())
            .arg(peers())
            .args(servers);
        let mut lines = Lines::start(command).unwrap();
        Self {
            about: lines.next(TIMEOUT).unwrap(),
            lines: lines.into(),
            folder,
        }
    }

    pub(super) fn call(&self, name: &str, argument: impl Into<Value>) -> Value {
        self.lines
            .borrow_mut()
            .order(&json!([name, argument.into()]), TIMEOUT)
            .unwrap()["value"]
            .take()
    }

    pub(super) fn network(&self) -> &str {
        text(&self.about["connect"][0])
    }

    pub(super) fn bob(&self) -> &str {
        text(&self.about["handle"])
    }

    pub(super) fn path(&self, name: &str) -> String {
        self.folder.path().join(name).display().to_string()
    }

    /// A node without a connected account.
    pub(super) fn node(&self) -> Node {
        let mut shell = Shell::new();
        for name in [
            "OURSPACE_NOSTR_RELAYS",
            "OURSPACE_BLUESKY_APPVIEW",
            "OURSPACE_BLUESKY_PLC",
        ] {
            shell
                .env
                .extend(self.about[name].as_str().map(|url| (name, url.to_owned())));
        }
        without_tox(shell)
    }

    pub(super) fn ada(&self) -> Node {
        let node = self.node();
        self.connect(&node.shell, &[]);
        node
    }

    pub(super) fn connect(&self, shell: &Shell, options: &[&str]) {
        let mut command = shell.command(&["connect", "--yes"]);
        command
            .args(list(&self.about["connect"]).iter().map(text))
            .args(options);
        let mut child = command
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .stderr(Stdio::piped())
            .spawn()
            .unwrap();
        let mut errors = BufReader::new(child.stderr.take().unwrap())
            .lines()
            .map(Result::unwrap);
        let secret = self.about.get("secret").cloned().unwrap_or_else(|| {
            self.call(
                "authorize",
                errors.find(|line| line.starts_with("http")).unwrap(),
            )
        });
        writeln!(child.stdin.take().unwrap(), "{}", text(&secret)).unwrap();
        let errors: Vec<_> = errors.collect();
        assert!(child.wait().unwrap().success(), "{errors:?}");
    }

    /// Ada's posts with these words, as `bob` or her `home` server has them.
    pub(super) fn copies(&self, place: &str, words: &str) -> Vec<Value> {
        list(&self.call("posts", place))
            .iter()
            .filter(|post| text(&post["text"]).contains(words))
            .cloned()
            .collect()
    }

    pub(super) fn receives(&self, words: &str) -> Value {
        until(words, || !self.copies("bob", words).is_empty());
        self.copies("bob", words).remove(0)
    }

    pub(super) fn browse(&self, app: &str) {
        let job = json!({
            "modules": peers().join("node/node_modules"), "app": app, "network": self.network(), "handle": self.bob(),
            "password": self.about["password"], "archive": self.path("ghost.json"), "shots": env::var("OURSPACE_SHOTS").ok(),
        });
        assert_eq!(
            browse(include_str!("../../peers/networks/app.mjs"), &job)["complaints"],
            json!([])
        );
    }
}

/// The posts of the timeline with these words.
pub(super) fn shown(node: &Node, words: &str) -> Vec<Value> {
    list(&node.shell.json(&["timeline", "--limit", "100"]))
        .iter()
        .filter(|post| text(&post["content_text"]).contains(words))
        .cloned()
        .collect()
}

pub(super) fn refresh(node: &Node) {
    node.shell.run(&["connections", "refresh"]).ok();
}

pub(super) fn reads(node: &Node, words: &str) -> Value {
    until(words, || {
        refresh(node);
        !shown(node, words).is_empty()
    });
    shown(node, words).remove(0)
}

pub(super) fn is_sent(node: &Node) -> bool {
    let outbox = node.shell.json(&["connections"])["outbox"].take();
    assert!(
        list(&outbox).iter().all(|copy| copy["state"] != "failed"),
        "{outbox}"
    );
    list(&outbox).iter().all(|copy| copy["state"] == "sent")
}

/// The app's URL of a post's first file.
pub(super) fn file_url(post: &Value) -> String {
    text(&post["attachments"][0]["url"])
        .replace("media/", &format!("/media/{}/", text(&post["account"])))
}

/// Whether any file of the exported feed has one of these texts.
pub(super) fn publishes(node: &Node, texts: &[&str]) -> bool {
    node.shell.run(&["export", "site"]).ok();
    let mut grep = Command::new("grep");
    grep.args(["-rqiF", &texts.join("\n")])
        .arg(node.shell.folder().join("site"))
        .status()
        .unwrap()
        .success()
}
