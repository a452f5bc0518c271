//! The real program on a host of a lab, with no known OurSpace peer, UPnP or mDNS.

#![expect(
    clippy::print_stderr,
    reason = "a test's helpers fail by panicking, and print the node's log"
)]

use std::{
    fs,
    io::{BufRead as _, BufReader},
    process::{Child, Stdio},
    thread,
    time::{Duration, Instant},
};

use ourspace_testkit::{lab::Host, random::Random};
use serde_json::Value;

use crate::{
    schema,
    served::{self, Reply},
    support::Shell,
};

/// Long enough to detect a dead connection and then search for peers, even on a slow machine.
const TIMEOUT: Duration = Duration::from_secs(150);

/// A running node. It is killed with the value.
pub(crate) struct Home {
    pub(crate) shell: Shell,
    child: Child,
    pub(crate) host: Host,
    pub(crate) account: String,
    /// The link that signs a browser in.
    app: String,
}

impl Home {
    /// Starts a new account with some more options.
    pub(crate) fn start(host: Host, options: &[&str]) -> Self {
        Self::of(Shell::new(), host, options)
    }

    pub(crate) fn of(shell: Shell, host: Host, options: &[&str]) -> Self {
        let (child, said) = spawn(&shell, &host, options);
        Self {
            account: said["account"].as_str().unwrap().to_owned(),
            app: said["app"].as_str().unwrap().to_owned(),
            shell,
            child,
            host,
        }
    }

    /// Stops it as Ctrl-C does.
    pub(crate) fn stop(&mut self) {
        let pid = self.child.id().to_string();
        let mut kill = std::process::Command::new("kill");
        assert!(kill.args(["-INT", &pid]).status().unwrap().success());
        self.child.wait().unwrap();
    }

    /// Starts it again after [`stop`](Self::stop).
    pub(crate) fn restart(&mut self, options: &[&str]) {
        let (child, said) = spawn(&self.shell, &self.host, options);
        self.child = child;
        said["app"].as_str().unwrap().clone_into(&mut self.app);
    }

    pub(crate) fn kill(&mut self) {
        self.child.kill().unwrap();
        self.child.wait().unwrap();
    }

    pub(crate) fn post(&self, text: &str) {
        self.shell.run(&["post", text]).ok();
    }

    /// Posts a photo of noise, which is larger than what a stock relay's circuit carries.
    pub(crate) fn post_photo(&self, text: &str) {
        let mut random = Random::new(text.bytes().map(u64::from).sum());
        let pixel = |_, _| image::Rgb([0; 3].map(|_: u8| random.number().to_le_bytes()[3]));
        let photo = image::RgbImage::from_fn(900, 700, pixel);
        photo.save(self.shell.folder().join("photo.jpg")).unwrap();
        self.shell.run(&["post", text, "--media", "photo.jpg"]).ok();
    }

    pub(crate) fn follow(&self, other: &Self) {
        self.shell.run(&["follow", &other.account]).ok();
    }

    /// The posts of an account that are here, newest first.
    pub(crate) fn posts(&self, of: &Self) -> Vec<Value> {
        let arguments = ["timeline", "--account", &of.account, "--limit", "100"];
        self.shell.json(&arguments).as_array().unwrap().clone()
    }

    /// Waits until the newest post of an account has this text.
    pub(crate) fn receives(&self, from: &Self, text: &str) {
        until(text, || {
            let posts = self.posts(from);
            posts.first().is_some_and(|new| new["content_text"] == text)
        });
    }

    /// Whether the web app serves the photo of an account's newest post as its author's does.
    pub(crate) fn has_photo(&self, of: &Self) -> bool {
        let file = of.posts(of)[0]["attachments"][0]["url"].clone();
        let file = file.as_str().unwrap().strip_prefix("media/").unwrap();
        let path = format!("/media/{}/{file}", of.account);
        let original = of.get(&path).ok().body;
        assert!(original.len() > 256 << 10, "{} bytes", original.len());
        self.get(&path).body == original
    }

    /// The entry of an account in `follows`.
    pub(crate) fn followed(&self, other: &Self) -> Value {
        let follows = self.shell.json(&["follows"]);
        schema::holds("follows", &follows);
        let mut accounts = follows["accounts"].as_array().unwrap().iter();
        let found = accounts.find(|one| one["account"] == other.account.as_str());
        found.unwrap().clone()
    }

    /// What the latest search for an account by one method came to.
    pub(crate) fn search_outcome(&self, other: &Self, method: &str) -> Value {
        let followed = self.followed(other);
        let mut attempts = followed["search"]["attempts"]
            .as_array()
            .into_iter()
            .flatten();
        let found = attempts.find(|one| one["method"] == method);
        found.map_or(Value::Null, |one| one["outcome"].clone())
    }

    /// Its connected OurSpace peers.
    pub(crate) fn peers(&self) -> Vec<Value> {
        let peers = self.shell.json(&["peers"]);
        schema::holds("peers", &peers);
        let all = peers.as_array().unwrap().iter();
        all.filter(|one| one["ourspace"] == true).cloned().collect()
    }

    pub(crate) fn invite(&self) -> Value {
        let invite = self.shell.json(&["invite"]);
        schema::holds("invite", &invite);
        invite
    }

    /// What `doctor` says about one thing: whether it is fine, and the text.
    pub(crate) fn doctor(&self, what: &str) -> (bool, String) {
        let output = self.shell.run(&["doctor", "--json"]);
        let findings: Value = serde_json::from_str(&output.out).unwrap();
        schema::holds("doctor", &findings);
        let mut all = findings.as_array().unwrap().iter();
        let found = all.find(|one| one["what"] == what).unwrap();
        (found["ok"] == true, found["text"].as_str().unwrap().into())
    }

    /// Waits until its account can be found in the IPFS DHT.
    pub(crate) fn is_announced(&self) {
        until("the announcement in IPFS", || {
            self.doctor("ipfs").1.contains("is announced there, so")
        });
    }

    /// Requests a path from its web app, signed in.
    pub(crate) fn get(&self, path: &str) -> Reply {
        let link = url::Url::parse(&self.app).unwrap();
        let at = link.authority();
        let get = |path: &str, cookie: &str| {
            let request = format!(
                "GET {path} HTTP/1.0\r\nHost: {at}\r\nCookie: {cookie}\r\nConnection: close\r\n\r\n"
            );
            let reply = self.host.within(|| served::send(at, request.as_bytes()));
            reply.unwrap()
        };
        let entered = get(&link[url::Position::BeforePath..], "");
        get(
            path,
            entered.headers["set-cookie"].split(';').next().unwrap(),
        )
    }

    pub(crate) fn page(&self, path: &str) -> String {
        String::from_utf8(self.get(path).ok().body).unwrap()
    }
}

fn spawn(shell: &Shell, host: &Host, options: &[&str]) -> (Child, Value) {
    let run = ["run", "--no-mdns", "--no-upnp", "--json"];
    let mut command = shell.command(&[&run, options].concat());
    command.envs(std::env::var_os("OURSPACE_LOG").map(|level| ("OURSPACE_LOG", level)));
    let log = fs::File::create(shell.folder().join("node.log")).unwrap();
    let mut command = host.moved(&command);
    let mut child = command.stdout(Stdio::piped()).stderr(log).spawn().unwrap();
    let mut line = String::new();
    let out = child.stdout.take().unwrap();
    BufReader::new(out).read_line(&mut line).unwrap();
    (child, serde_json::from_str(&line).unwrap())
}

impl Drop for Home {
    fn drop(&mut self) {
        if thread::panicking() {
            let log = fs::read_to_string(self.shell.folder().join("node.log"));
            eprintln!("== {}\n{}", self.host.address(), log.unwrap_or_default());
            for command in ["doctor", "follows", "peers"] {
                eprintln!("{}", self.shell.run(&[command]).out);
            }
        }
        self.kill();
    }
}

/// Waits until `holds`, and prints how long that took.
pub(crate) fn until(what: &str, mut holds: impl FnMut() -> bool) {
    let start = Instant::now();
    while !holds() {
        assert!(start.elapsed() < TIMEOUT, "timeout: {what}");
        thread::sleep(Duration::from_millis(500));
    }
    eprintln!("{:5.1} s  {what}", start.elapsed().as_secs_f64());
}
