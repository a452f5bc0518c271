//! Fixture: real nodes on loopback, in child processes or in the test's own.

#![expect(clippy::print_stderr, reason = "test helpers fail by panicking")]

use std::{
    io::{BufRead as _, BufReader},
    process::{Child, Command, Stdio},
    thread,
    time::{Duration, Instant},
};

use ourspace_daemon::{Handle, Options};
use ourspace_node::{Home, api::AccountQuery};
use serde_json::{Value, json};

use crate::{schema, support::Shell};

/// A node that runs until it is killed.
pub(crate) struct Node {
    pub(crate) shell: Shell,
    child: Option<Child>,
    /// The node, while it runs in this process.
    daemon: Option<Handle>,
    is_in_process: bool,
    pub(crate) account: String,
    pub(crate) listen: String,
    /// The link to its app.
    pub(crate) app: String,
}

impl Node {
    pub(crate) fn new() -> Self {
        Self::of(Shell::new())
    }

    pub(crate) fn of(shell: Shell) -> Self {
        Self::launch(shell, false)
    }

    /// A node without Tox in this process, which is cheaper to start and to query. It cannot be
    /// killed. While it runs, the test must not open its database files, because closing one drops
    /// SQLite's locks.
    pub(crate) fn in_process(shell: Shell) -> Self {
        Self::launch(shell, true)
    }

    fn launch(shell: Shell, is_in_process: bool) -> Self {
        let mut node = Self {
            shell,
            child: None,
            daemon: None,
            is_in_process,
            account: String::new(),
            listen: String::new(),
            app: String::new(),
        };
        node.start();
        node
    }

    pub(crate) fn daemon(&self) -> &Handle {
        self.daemon.as_ref().unwrap()
    }

    pub(crate) fn start(&mut self) {
        if !self.is_in_process {
            return self.spawn();
        }
        let Shell {
            env,
            run_options,
            host,
            ..
        } = &self.shell;
        assert!(
            env.is_empty() && run_options.is_empty() && host.is_none(),
            "this needs a process"
        );
        let mut options = Options::local();
        options.program = env!("CARGO_BIN_EXE_ourspace").into();
        options.max_service_delay = Some(Duration::from_millis(500));
        let daemon = ourspace_daemon::start(self.shell.home(), options).unwrap();
        self.account = daemon.node().account().to_string();
        self.listen = daemon.listen_addresses().remove(0);
        self.app = daemon.app_link().to_owned();
        self.daemon = Some(daemon);
    }

    fn spawn(&mut self) {
        let mut command = self.shell.command(&["run", "--port", "0", "--json"]);
        if self.shell.host.is_none() {
            command.arg("--local");
            let mut options = self.shell.run_options.iter();
            if !options.any(|one| one.starts_with("--node-port")) {
                command.args(["--node-port", "0"]);
            }
        }
        command.args(&self.shell.run_options);
        let log = self.shell.folder().join("node.log");
        let log = std::fs::File::options().create(true).append(true).open(log);
        command.stderr(log.unwrap());
        // Forward the log level for debugging.
        if let Some(level) = std::env::var_os("OURSPACE_LOG") {
            command.env("OURSPACE_LOG", level);
        }
        let mut child = command.stdout(Stdio::piped()).spawn().unwrap();
        let mut line = String::new();
        let out = child.stdout.take().unwrap();
        BufReader::new(out).read_line(&mut line).unwrap();
        let output: Value = serde_json::from_str(&line).unwrap();
        self.account = output["account"].as_str().unwrap().to_owned();
        self.listen = output["listen"][0].as_str().unwrap().to_owned();
        self.app = output["app"].as_str().unwrap().to_owned();
        self.child = Some(child);
    }

    pub(crate) fn kill(&mut self) {
        assert!(self.daemon.is_none(), "this needs a process");
        if let Some(mut child) = self.child.take() {
            child.kill().unwrap();
            child.wait().unwrap();
        }
    }

    /// Stops it as Ctrl-C does.
    pub(crate) fn stop(&mut self) {
        self.daemon = None;
        if let Some(mut child) = self.child.take() {
            let pid = child.id().to_string();
            let sent = Command::new("kill").args(["-INT", &pid]).status().unwrap();
            assert!(sent.success() && child.wait().unwrap().success());
        }
    }

    /// Takes it offline without waiting for peers to get its last posts.
    pub(crate) fn go_offline(&mut self) {
        match self.daemon.take() {
            Some(daemon) => daemon.stop_by(async {}),
            None => self.kill(),
        }
    }

    /// Sends a signal to its helper process.
    pub(crate) fn signal_helper(&self, signal: &str) {
        let sent = Command::new("pkill")
            .args([signal, "-P", &self.pid()])
            .status();
        assert!(sent.unwrap().success());
    }

    pub(crate) fn pid(&self) -> String {
        self.child.as_ref().unwrap().id().to_string()
    }

    /// CPU seconds of the process so far.
    pub(crate) fn cpu(&self) -> f64 {
        let child = self.child.as_ref().unwrap();
        let stat = std::fs::read_to_string(format!("/proc/{}/stat", child.id())).unwrap();
        let fields: Vec<&str> = stat
            .rsplit_once(')')
            .unwrap()
            .1
            .split_whitespace()
            .collect();
        let ticks = |at: usize| fields[at].parse::<u32>().unwrap();
        // Ticks are 1/100 s, regardless of the kernel's timer rate (proc_pid_stat(5)).
        f64::from(ticks(11) + ticks(12)) / 100.0
    }

    pub(crate) fn post(&self, words: &[&str]) -> String {
        let posted = self.shell.json(&[&["post"], words].concat());
        posted["id"].as_str().unwrap().to_owned()
    }

    pub(crate) fn follow(&self, whom: &str, by: &Self) {
        self.shell.run(&["follow", whom, "--peer", &by.listen]).ok();
    }

    pub(crate) fn dial(&self, other: &Self) {
        self.shell.run(&["peers", "--dial", &other.listen]).ok();
    }

    /// The texts of an account's stored posts, newest first.
    pub(crate) fn texts(&self, of: &str) -> Vec<String> {
        let items = match &self.daemon {
            Some(daemon) => {
                let query = AccountQuery {
                    account: of.parse().unwrap(),
                    before: None,
                    until: None,
                    limit: 20,
                };
                let snapshot = daemon.node().snapshot().unwrap();
                let page = snapshot.account_timeline(query, |_| true).unwrap();
                let views = page
                    .hits
                    .iter()
                    .map(|hit| snapshot.view(hit.account, hit.item.id).unwrap());
                json!(Vec::from_iter(views))
            }
            None => self.shell.json(&["timeline", "--account", of]),
        };
        let items = items.as_array().unwrap().iter();
        items
            .map(|item| item["content_text"].as_str().unwrap_or_default().to_owned())
            .collect()
    }

    /// Waits until it can serve the author's current feed. A visible post does not prove that: new
    /// posts are shown before their tree is complete.
    pub(crate) fn wait_for_feed(&self, author: &Self) {
        let account = author.account.parse().unwrap();
        let root = |node: &Self| {
            let home = Home::open_reader(&node.shell.home()).unwrap();
            let root = home.store().read().unwrap().root(account).unwrap();
            root.map(|root| root.cid)
        };
        until("the complete feed", || {
            root(self).is_some_and(|cid| Some(cid) == root(author))
        });
    }

    /// The texts of an item's replies.
    pub(crate) fn answers(&self, target: &str) -> Vec<String> {
        let thread = self.shell.json(&["thread", target]);
        schema::holds("thread", &thread);
        let replies = thread["replies"].as_array().unwrap().iter();
        let texts = replies.map(|one| one["item"]["content_text"].as_str().unwrap().to_owned());
        texts.collect()
    }

    /// Unread notifications.
    pub(crate) fn unread(&self) -> Vec<Value> {
        let all = self.shell.json(&["notifications", "--unread"]);
        schema::holds("notifications", &all);
        all.as_array().unwrap().clone()
    }

    /// An account's entry in the output of `follows`.
    pub(crate) fn followed(&self, whom: &str) -> Value {
        let all = self.shell.json(&["follows"]);
        let mut all = all["accounts"].as_array().unwrap().iter();
        all.find(|one| one["account"] == whom).unwrap().clone()
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        let health = self
            .daemon
            .as_ref()
            .map(|daemon| daemon.node().daemon().health());
        self.go_offline();
        let log = std::fs::read_to_string(self.shell.folder().join("node.log"));
        let log = log.unwrap_or_default();
        if thread::panicking() {
            // Print the log next to the failure, for debugging.
            eprintln!("what the node of {} has said:\n{log}", self.account);
            return;
        }
        assert!(!log.contains("panicked"), "{log}");
        assert!(
            health.iter().flatten().all(|one| one.failures == 0),
            "{health:?}"
        );
    }
}

/// Polls until `holds` is true; panics on timeout.
pub(crate) fn until(what: &str, holds: impl FnMut() -> bool) {
    within(Duration::from_secs(60), what, holds);
}

/// The same with another timeout.
pub(crate) fn within(timeout: Duration, what: &str, mut holds: impl FnMut() -> bool) {
    let begin = Instant::now();
    while !holds() {
        assert!(begin.elapsed() < timeout, "timed out waiting for {what}");
        // Most checks start a process, so a long wait would take the CPU from the nodes.
        let pause = begin.elapsed() / 3;
        thread::sleep(pause.clamp(Duration::from_millis(60), Duration::from_millis(400)));
    }
}

/// A distinct WAV for each `number`: 0.25 s, 16-bit, 8 kHz.
pub(crate) fn sound(number: u8) -> Vec<u8> {
    let samples: Vec<u8> = (0..2_000_u32)
        .flat_map(|at| (((at * u32::from(number) * 37) % 4_001) as u16).to_le_bytes())
        .collect();
    let mut wav = b"RIFF".to_vec();
    let length = u32::try_from(samples.len()).unwrap();
    wav.extend((36 + length).to_le_bytes());
    wav.extend(b"WAVEfmt ");
    wav.extend(16_u32.to_le_bytes());
    wav.extend([1, 0, 1, 0]);
    wav.extend(8_000_u32.to_le_bytes());
    wav.extend(16_000_u32.to_le_bytes());
    wav.extend([2, 0, 16, 0]);
    wav.extend(b"data");
    wav.extend(length.to_le_bytes());
    wav.extend(samples);
    wav
}
