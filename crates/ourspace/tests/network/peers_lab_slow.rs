//! Runs the binary on eight hosts of a simulated internet, with every NAT type, latency, packet
//! loss, reordering and a network partition.

use std::{
    io::{BufRead as _, BufReader},
    process::{Child, Stdio},
    thread,
    time::{Duration, Instant},
};

use crate::schema;
use crate::support::Shell;
use ourspace_testkit::lab::{Host, Lab, Nat, Weather};
use serde_json::Value;

/// One-way conditions of a poor intercontinental link.
const WEATHER: Weather = Weather {
    delay: Duration::from_millis(50),
    lost: 10,
    late: 20,
    lateness: Duration::from_millis(15),
};

/// Longer than any step, including the detection of a dead connection.
const LIMIT: Duration = Duration::from_secs(70);

/// A node that runs on a host until it is killed.
struct Node {
    shell: Shell,
    child: Child,
    host: Host,
    account: String,
    listen: Vec<String>,
}

impl Node {
    fn start(shell: Shell, host: Host, known: Option<&str>) -> Self {
        let account = shell.json(&["whoami"])["account"]
            .as_str()
            .unwrap()
            .to_owned();
        let mut words = vec!["run", "--no-mdns", "--no-upnp", "--no-rendezvous", "--json"];
        words.push("--no-well-known-hosts");
        words.extend(known.iter().flat_map(|known| ["--peer", known]));
        let mut command = host.moved(&shell.command(&words));
        let mut child = command.stdout(Stdio::piped()).spawn().unwrap();
        let mut line = String::new();
        let out = child.stdout.take().unwrap();
        BufReader::new(out).read_line(&mut line).unwrap();
        let output: Value = serde_json::from_str(&line).unwrap();
        let listen = output["listen"].as_array().unwrap().iter();
        let listen = listen.map(|one| one.as_str().unwrap().to_owned()).collect();
        Self {
            shell,
            child,
            host,
            account,
            listen,
        }
    }

    fn post(&self, text: &str) {
        self.shell.run(&["post", text]).ok();
    }

    fn follow(&self, whom: &Self) {
        self.shell.run(&["follow", &whom.account]).ok();
    }

    /// The texts of an account's locally stored posts, newest first.
    fn texts(&self, of: &Self) -> Vec<String> {
        let items = self.shell.json(&["timeline", "--account", &of.account]);
        let items = items.as_array().unwrap().iter();
        items
            .map(|item| item["content_text"].as_str().unwrap_or_default().to_owned())
            .collect()
    }

    /// The type of its connection to `other`.
    fn way(&self, other: &Self) -> &'static str {
        let id = other.listen[0].rsplit('/').next().unwrap();
        let peers = self.shell.json(&["peers"]);
        schema::holds("peers", &peers);
        let mut peers = peers.as_array().unwrap().iter();
        match peers.find(|peer| peer["peer"] == id) {
            None => "not connected",
            Some(peer) if peer["relayed"] == true => "relayed",
            Some(peer) if peer["punched"] == true => "punched",
            Some(_) => "direct",
        }
    }

    /// Relayed bytes, in and out.
    fn relayed(&self) -> (u64, u64) {
        let status = self.shell.json(&["status"]);
        schema::holds("status", &status);
        let bytes = |name: &str| status["relayed"][name].as_u64().unwrap();
        (bytes("bytes_in"), bytes("bytes_out"))
    }

    /// Whether `doctor` reports it as publicly reachable.
    fn is_reached(&self) -> bool {
        self.shell
            .run(&["doctor"])
            .out
            .contains("reach this node directly")
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        self.child.kill().unwrap();
        self.child.wait().unwrap();
    }
}

/// Waits until `holds` returns true; panics on timeout.
fn until(what: &str, mut holds: impl FnMut() -> bool) {
    let begin = Instant::now();
    while !holds() {
        let waited = begin.elapsed();
        assert!(waited < LIMIT, "{what} did not come about");
        thread::sleep(Duration::from_millis(200));
    }
}

/// All hosts of the test, with a node on each.
struct Net {
    /// Publicly reachable; the only bootstrap peer of the others.
    meeting: Node,
    open: Node,
    /// An author behind a symmetric NAT, and a follower.
    author: Node,
    symmetric: Node,
    /// An author behind a port-restricted NAT, and a follower.
    second: Node,
    restricted: Node,
    cone: Node,
    /// The first author's second device, behind a port-restricted NAT.
    device: Node,
    lab: Lab,
}

impl Net {
    fn start() -> Self {
        let mut lab = Lab::new(WEATHER).unwrap();
        let one = lab.host(Nat::Open).unwrap();
        let other = lab.host(Nat::Open).unwrap();
        let pinged = other.ping(&one, 20).unwrap();
        let late = pinged.least;
        assert!((100.0..120.0).contains(&late), "not 50 ms: {pinged:?}");
        let mut behind = |nat: Nat| {
            let host = lab.host(nat).unwrap();
            assert_eq!(host.probe(&one, &other).unwrap(), nat.expected());
            host
        };
        let author = behind(Nat::Symmetric);
        let symmetric = behind(Nat::Symmetric);
        let second = behind(Nat::PortRestricted);
        let restricted = behind(Nat::PortRestricted);
        let cone = behind(Nat::Cone);
        let device = behind(Nat::PortRestricted);
        let meeting = Node::start(Shell::new(), one, None);
        let outside = |address: &&String| address.contains("/11.") && address.contains("/quic");
        let known = meeting.listen.iter().find(outside).unwrap().clone();
        let start = |shell, host| Node::start(shell, host, Some(&known));
        let home = Shell::new();
        let more = home.link_device();
        Self {
            open: start(Shell::new(), other),
            author: start(home, author),
            symmetric: start(Shell::new(), symmetric),
            second: start(Shell::new(), second),
            restricted: start(Shell::new(), restricted),
            cone: start(Shell::new(), cone),
            device: start(more, device),
            meeting,
            lab,
        }
    }

    fn followers(&self) -> [&Node; 4] {
        [&self.symmetric, &self.restricted, &self.cone, &self.open]
    }
}

#[test]
fn announcements_cross_all_nat_types_and_survive_a_partition() {
    let net = Net::start();
    first_contact(&net);
    news(&net);
    cut(&net);
}

/// Followers start with only the account address and a bootstrap node that follows no one.
fn first_contact(net: &Net) {
    let author = &net.author;
    let second = &net.second;
    author.post("from a symmetric one");
    second.post("from a restricted one");
    // Both NATs pick a new port per destination, so hole punching fails.
    net.symmetric.follow(author);
    until("a post through a relay", || {
        net.symmetric.texts(author) == ["from a symmetric one"]
    });
    let ways = [author, &net.device].map(|mirror| net.symmetric.way(mirror));
    assert!(ways.contains(&"relayed"), "{ways:?}");
    assert!(
        ways.iter()
            .all(|way| ["relayed", "not connected"].contains(way)),
        "{ways:?}"
    );
    let (bytes_in, bytes_out) = net.symmetric.relayed();
    assert!(
        bytes_in > 1_000 && bytes_out > 1_000,
        "{bytes_in} {bytes_out}"
    );
    // Both NATs keep their port mappings: relayed at first, then hole-punched.
    net.restricted.follow(second);
    until("a post through a hole", || {
        net.restricted.texts(second) == ["from a restricted one"]
            && net.restricted.way(second) == "punched"
    });
    until("nothing relayed any more", || {
        let before = net.restricted.relayed();
        second.post("unrelayed");
        until("news through the hole", || {
            net.restricted.texts(second).len() >= 2
        });
        net.restricted.relayed() == before
    });
    // With no NAT or a full-cone NAT, connections do not stay relayed for long.
    for follower in [&net.cone, &net.open] {
        follower.follow(author);
        until("a post by a direct way", || {
            follower.texts(author) == ["from a symmetric one"]
                && !matches!(follower.way(author), "relayed")
        });
    }
    for node in [&net.meeting, &net.open, &net.cone] {
        until("being reached in the open", || node.is_reached());
    }
    for node in [author, second, &net.symmetric, &net.restricted] {
        assert!(!node.is_reached(), "a router is in the way");
    }
}

fn news(net: &Net) {
    net.restricted.follow(&net.author);
    for node in [&net.symmetric, &net.cone, &net.open] {
        node.follow(&net.second);
    }
    net.author.post("news");
    net.second.post("more news");
    for follower in net.followers() {
        until("news at everybody", || {
            follower.texts(&net.author) == ["news", "from a symmetric one"]
                && follower.texts(&net.second).first().map(String::as_str) == Some("more news")
        });
    }
    until("the other device", || {
        net.device.texts(&net.author).len() == 2
    });
}

/// Partitions the author and half the followers from the second device and the rest.
fn cut(net: &Net) {
    let here = [&net.symmetric, &net.restricted];
    let there = [&net.cone, &net.open];
    net.lab
        .cut(&[&net.author.host, &net.cone.host, &net.open.host]);
    net.author.post("from one side");
    net.device.post("from the other side");
    until("the cut to be noticed", || {
        net.device.way(&net.open) == "not connected"
            && there
                .iter()
                .all(|node| node.way(&net.meeting) == "not connected")
    });
    for node in there {
        until("news on one side", || {
            node.texts(&net.author)[0] == "from one side"
        });
        assert_eq!(node.texts(&net.author).len(), 3);
    }
    net.lab.heal();
    let root = |node: &Node| node.shell.json(&["resolve", &net.author.account])["root"].clone();
    for node in here.iter().chain(&there) {
        until("the newest at everybody", || {
            let texts = node.texts(&net.author);
            texts.len() == 4 && root(node) == root(&net.device)
        });
    }
}

/// ISPs reassign addresses overnight, and laptops change networks.
#[test]
fn announcements_arrive_after_either_peer_changes_address() {
    let mut lab = Lab::new(WEATHER).unwrap();
    let mut start = |known: Option<&str>| {
        let host = lab.host(Nat::Open).unwrap();
        Node::start(Shell::new(), host, known)
    };
    let mut author = start(None);
    let outside = author.listen.iter().find(|one| one.contains("/11."));
    let known = outside.unwrap().clone();
    let mut follower = start(Some(&known));
    follower.follow(&author);
    let comes = |author: &Node, follower: &Node, text: &str| {
        author.post(text);
        until("the newest post", || {
            follower.texts(author).first().map(String::as_str) == Some(text)
        });
    };
    comes(&author, &follower, "at home");
    lab.readdress(&mut follower.host).unwrap();
    comes(&author, &follower, "she is elsewhere");
    lab.readdress(&mut author.host).unwrap();
    comes(&author, &follower, "so am I");
}

/// Some networks allow only TCP, which by default takes 15 minutes to detect a dead peer.
#[test]
fn dead_peer_is_detected_on_a_tcp_only_network() {
    let mut lab = Lab::new(WEATHER).unwrap();
    let home = lab.host(Nat::Open).unwrap();
    let strict = lab.host(Nat::Open).unwrap();
    let rules = "add table ip strict; \
        add chain ip strict in { type filter hook input priority 0; }; \
        add rule ip strict in meta l4proto udp drop";
    assert!(strict.command("nft").arg(rules).status().unwrap().success());
    let author = Node::start(Shell::new(), home, None);
    let outside = |address: &&String| address.contains("/11.") && address.contains("/tcp");
    let known = author.listen.iter().find(outside).unwrap().clone();
    let follower = Node::start(Shell::new(), strict, Some(&known));
    author.post("by TCP");
    follower.follow(&author);
    until("a post by TCP", || follower.texts(&author) == ["by TCP"]);
    lab.cut(&[&author.host]);
    for (one, other) in [(&follower, &author), (&author, &follower)] {
        until("the cut to be noticed", || {
            one.way(other) == "not connected"
        });
    }
}
