//! The nodes of a history.

use std::{
    collections::BTreeSet,
    fs,
    net::TcpListener,
    path::Path,
    process::Command,
    thread::sleep,
    time::{Duration, Instant},
};

use jiff::Timestamp;
use serde_json::Value;

use super::{
    checks::{Checks, Outcome, Removal, Texts},
    club::Club,
    community::Community,
    group::Groups,
};
use crate::{
    chain::{list, text},
    mirrors::{club::options, hosting::code},
    nodes::{Node, until},
    observed::befriend,
    owner::{Phrases, device, set_clock},
    support::Shell,
};

/// Polls for some seconds, and returns whether a condition has come true.
pub(super) fn wait_for(seconds: u64, mut holds: impl FnMut() -> bool) -> bool {
    let begin = Instant::now();
    while !holds() {
        if begin.elapsed().as_secs() >= seconds {
            return false;
        }
        // Most checks start a process, so a long wait would take the CPU from the nodes.
        sleep((begin.elapsed() / 4).clamp(Duration::from_millis(300), Duration::from_secs(2)));
    }
    true
}

/// Replaces a folder with a copy of another.
pub(super) fn copy_folder(from: &Path, to: &Path) {
    drop(fs::remove_dir_all(to));
    let status = Command::new("cp").arg("-a").args([from, to]).status();
    assert!(status.unwrap().success());
}

/// The texts in a command's output that this test has made up.
pub(super) fn texts(output: &Value) -> Texts {
    let output = output.to_string();
    let words = output.split(|c: char| !c.is_ascii_alphanumeric() && c != '_');
    words
        .filter(|one| one.contains("_no_"))
        .map(str::to_owned)
        .collect()
}

/// A node that keeps its port, as real ones do.
pub(super) struct Host {
    pub(super) node: Node,
    pub(super) is_on: bool,
}

impl Host {
    fn new(mut shell: Shell, port: u16) -> Self {
        shell.run_options = options(&format!("--no-tox --no-ipfs --no-relay --node-port={port}"));
        Self {
            node: Node::of(shell),
            is_on: true,
        }
    }

    pub(super) fn shell(&self) -> &Shell {
        &self.node.shell
    }

    pub(super) fn kill(&mut self) {
        self.node.kill();
        self.is_on = false;
    }

    /// Returns whether it was off.
    fn start(&mut self) -> bool {
        let was_off = !std::mem::replace(&mut self.is_on, true);
        if was_off {
            self.node.start();
        }
        was_off
    }

    pub(super) fn posts(&self, account: &str) -> Texts {
        let words = ["timeline", "--json", "--limit=200", "--account", account];
        texts(&self.shell().run(&words).out.into())
    }

    pub(super) fn has(&self, account: &str, post: &str) -> bool {
        self.posts(account).contains(post)
    }

    /// Whether it is a copy that keeps its new records to itself.
    fn is_paused(&self) -> bool {
        let status = self.shell().json(&["status"]);
        status["problems"].to_string().contains(r#""copied""#)
    }

    /// Puts files back without changing the inodes by which a copy is recognized.
    pub(super) fn put_back_image(&self, saved: &Path) {
        let home = self.shell().home();
        let script = r#"find "$2" -type f ! -name store.db ! -name device.json -delete
            cat "$1/store.db" > "$2/store.db"
            tar -C "$1" -c --exclude store.db --exclude device.json --exclude node.sock . | tar -C "$2" -x"#;
        let mut shell = Command::new("sh");
        let status = shell
            .args(["-ec", script, "sh"])
            .args([saved, &home])
            .status();
        assert!(status.unwrap().success());
    }
}

pub(super) struct Device {
    pub(super) host: Host,
    /// How many removals there had been when it last came back from a disk image.
    pub(super) removals_before_image: usize,
}

pub(super) struct World {
    pub(super) phrases: Phrases,
    pub(super) devices: [Device; 2],
    pub(super) friends: [Host; 3],
    pub(super) mirror: Host,
    pub(super) checks: Checks,
    pub(super) club: Club,
    pub(super) community: Community,
    pub(super) groups: Groups,
    texts: usize,
    pub(super) days: u64,
    /// Reserves the ports after its own, which are below those that the system hands out.
    _ports: TcpListener,
}

impl World {
    pub(super) fn new(program: &Path) -> Self {
        let mut bases = (12_000..30_000)
            .step_by(8)
            .skip(std::process::id() as usize % 2_000);
        let ports = bases.find_map(|port: u16| TcpListener::bind(("127.0.0.1", port)).ok());
        let ports = ports.unwrap();
        let base = ports.local_addr().unwrap().port();
        let shell = || Shell::with_program(program.to_owned());
        let host = |init: &str, offset: u16| {
            let shell = shell();
            shell.run(&["init", init]).ok();
            Host::new(shell, base + offset)
        };
        let first = shell();
        let phrases = Phrases::create_in(&first);
        let second = first.link(shell());
        let mirror = host("--mirror-only", 1);
        copy_folder(
            &mirror.shell().home(),
            &mirror.shell().folder().join("empty"),
        );
        let mut world = Self {
            phrases,
            devices: [(first, 2), (second, 3)].map(|(shell, offset)| Device {
                host: Host::new(shell, base + offset),
                removals_before_image: 0,
            }),
            friends: [4, 5, 6].map(|offset| host("--yes", offset)),
            mirror,
            checks: Checks::default(),
            club: Club::default(),
            community: Community::default(),
            groups: Groups::default(),
            texts: 0,
            days: 0,
            _ports: ports,
        };
        world.introduce();
        world
    }

    fn introduce(&mut self) {
        let [first, second] = self.devices.each_ref().map(|one| &one.host.node);
        second.dial(first);
        for friend in &self.friends {
            friend.node.follow(&first.account, first);
            befriend(first, &friend.node);
        }
        until("the friends on the second device", || {
            let all = second.shell.json(&["friend", "list"]);
            let is_friend = |one: &&Value| one["state"] == "friends" && one["unconfirmed"] != true;
            list(&all).iter().filter(is_friend).count() == self.friends.len()
        });
        let code = code(self.mirror.shell());
        for node in [first, second] {
            node.shell.run(&["host", "add", &code]).ok();
        }
        for node in [first, second] {
            node.shell.run(&["host", "wait"]).ok();
        }
        let home = self.mirror.shell().home();
        self.mirror.node.stop();
        copy_folder(&home, &home.with_file_name("saved"));
        self.mirror.node.start();
    }

    pub(super) fn new_text(&mut self, kind: &str) -> String {
        self.texts += 1;
        format!("{kind}_no_{}", self.texts)
    }

    pub(super) fn now(&self) -> Timestamp {
        Timestamp::now() + Duration::from_hours(24 * self.days)
    }

    fn hosts(&self) -> impl Iterator<Item = &Host> {
        let devices = self.devices.iter().map(|one| &one.host);
        devices.chain(&self.friends).chain([&self.mirror])
    }

    /// Connects a node to all that are on, as the DHT would.
    fn connect(&self, host: &Host) {
        for other in self.hosts() {
            if other.is_on && !std::ptr::eq(other, host) {
                host.node.dial(&other.node);
            }
        }
    }

    pub(super) fn start_mirror(&mut self) {
        if self.mirror.start() {
            self.connect(&self.mirror);
        }
    }

    pub(super) fn start_friend(&mut self, at: usize) {
        if self.friends[at].start() {
            self.connect(&self.friends[at]);
        }
    }

    pub(super) fn start_device(&mut self, at: usize) {
        if self.devices[at].host.is_on {
            return;
        }
        self.note_scheduled(at);
        self.devices[at].host.start();
        self.settle(at);
    }

    /// Notes who must not read the posts that a device may encrypt as it starts.
    fn note_scheduled(&mut self, at: usize) {
        let scheduled = self.scheduled(at);
        if !scheduled.is_empty() {
            let barred = self.barred(at, false);
            for post in scheduled {
                self.checks.may_be_encrypted(post, &barred);
            }
        }
    }

    /// Connects a device that has started, and lets it send what is due.
    fn settle(&self, at: usize) {
        self.connect(&self.devices[at].host);
        wait_for(4, || self.scheduled(at).is_empty());
        self.wait_for_removal(at);
    }

    pub(super) fn start_with_latency(&mut self, at: usize) {
        let others = self.hosts().filter(|one| one.is_on);
        let pids = Vec::from_iter(others.map(|one| one.node.pid()));
        let signal = |name: &str| {
            let status = Command::new("kill").arg(name).args(&pids).status();
            assert!(status.unwrap().success());
        };
        self.note_scheduled(at);
        signal("-STOP");
        self.devices[at].host.start();
        wait_for(15, || self.scheduled(at).is_empty());
        signal("-CONT");
        self.settle(at);
    }

    /// Gives a paused copy the 15 seconds within which it announces a removal that no other node has.
    pub(super) fn wait_for_removal(&self, at: usize) {
        let host = &self.devices[at].host;
        let is_only_here = |removal: &Removal| {
            let has = |one: &Host| one.has(&self.phrases.account, &removal.marker);
            has(host) && self.hosts().filter(|one| has(one)).count() == 1
        };
        if host.is_on && host.is_paused() && self.checks.removals.iter().any(is_only_here) {
            wait_for(25, || !host.is_paused());
        }
    }

    fn scheduled(&self, at: usize) -> Texts {
        let mut all = texts(&self.devices[at].host.shell().json(&["drafts"]));
        all.retain(|one| one.starts_with("secret"));
        all
    }

    pub(super) fn advance_clocks(&mut self, days: u64) {
        self.days += days;
        let were_on = Vec::from_iter(self.hosts().map(|one| one.is_on));
        let devices = self.devices.iter_mut().map(|one| &mut one.host);
        for host in devices.chain(&mut self.friends).chain([&mut self.mirror]) {
            host.kill();
            set_clock(&mut host.node.shell, &format!("+{}d", self.days));
        }
        if days > 365 {
            self.renew_devices();
        }
        for at in (0..were_on.len()).rev().filter(|at| were_on[*at]) {
            match at {
                0..2 => self.start_device(at),
                2..5 => self.start_friend(at - 2),
                _ => self.start_mirror(),
            }
        }
    }

    /// Whether a device is paired with the current mirror, as far as it knows.
    pub(super) fn knows_mirror(&self, at: usize) -> bool {
        let hosts = self.devices[at].host.shell().json(&["host"]);
        let mirror = self.mirror.node.listen.rsplit('/').next().unwrap();
        list(&hosts["hosts"])
            .iter()
            .any(|one| text(&one["id"]) == mirror && one["state"] != "removed")
    }

    /// The friends who must not read what a device encrypts next. Before it is connected, only its mirror is
    /// certain to be within reach.
    pub(super) fn barred(&self, at: usize, is_connected: bool) -> BTreeSet<usize> {
        let this = &self.devices[at];
        let address = device(this.host.shell());
        let knows_mirror = self.knows_mirror(at);
        let in_reach = self.hosts().filter(|one| {
            let is_mirror = std::ptr::eq(*one, &self.mirror);
            std::ptr::eq(*one, &this.host)
                || one.is_on && (is_connected || is_mirror && knows_mirror)
        });
        let seen = Texts::from_iter(in_reach.flat_map(|one| one.posts(&self.phrases.account)));
        let removals = self.checks.removals.iter().enumerate();
        let known = removals.filter(|(number, one)| {
            one.device == address && *number >= this.removals_before_image
                || seen.contains(&one.marker)
        });
        known.map(|(_, one)| one.friend).collect()
    }

    /// A device's posts, drafts and messages.
    pub(super) fn contents(&self, at: usize) -> Texts {
        let host = &self.devices[at].host;
        let mut all = host.posts(&self.phrases.account);
        all.extend(texts(&host.shell().json(&["drafts"])));
        for friend in &self.friends {
            let words = ["message", "list", &friend.node.account, "--json"];
            all.extend(texts(&host.shell().run(&words).out.into()));
        }
        all
    }

    /// Brings everyone online, waits until all have the same history, and looks at what each friend reads.
    pub(super) fn finish(mut self) -> Outcome {
        self.start_mirror();
        (0..self.friends.len()).for_each(|at| self.start_friend(at));
        (0..self.devices.len()).for_each(|at| self.start_device(at));
        let account = self.phrases.account.clone();
        for at in 0..self.devices.len() {
            self.resume(at);
            let last = self.new_text("last");
            self.devices[at].host.node.post(&[&last]);
        }
        let public = |host: &Host| {
            let mut all = host.posts(&account);
            all.retain(|one| !one.starts_with("secret"));
            all
        };
        let all = || Vec::from_iter(self.hosts().take(5).map(public));
        let mut violations = Vec::new();
        if !wait_for(60, || all().windows(2).all(|two| two[0] == two[1])) {
            violations.push(format!("the histories were not merged: {:?}", all()));
        }
        for (at, posts) in all().iter().enumerate() {
            for lost in self.checks.acknowledged.difference(posts) {
                violations.push(format!("node {at} has lost {lost}"));
            }
        }
        self.checks.outcome.violations.append(&mut violations);
        // Decryption follows the download.
        sleep(Duration::from_secs(2));
        for (at, friend) in self.friends.iter().enumerate() {
            self.checks.read(at, &friend.posts(&account));
        }
        self.check_club();
        self.check_community();
        self.check_groups();
        std::mem::take(&mut self.checks.outcome)
    }
}
