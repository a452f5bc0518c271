//! Recovery from one mirror on loopback: 10,000 posts and 100 friends by the recovery phrase, then the
//! posts and a follower's move by the successor phrase.

#![expect(clippy::print_stdout, reason = "its output is its purpose")]

use std::{
    fs,
    path::{Path, PathBuf},
    process::Command,
    sync::Arc,
    thread,
    time::{Duration, Instant},
};

use anyhow::{Context as _, Result, ensure};
use ourspace_bench::place::Clock;
use ourspace_bench::{
    Goal, TABLE, line,
    place::Posts,
    program::{self, ALONE, Running},
};
use ourspace_e2ee::{
    Rng,
    device::{DeviceKey, public_key},
    message::Status,
};
use ourspace_node::{
    Home,
    api::{Daemon, Node, Snapshot},
};
use ourspace_protocol::account::Account;
use ourspace_wallet::{Mnemonic, mnemonic::Length};

const POSTS: u64 = 10_000;
const FRIENDS: usize = 100;
const TIMEOUT: Duration = Duration::from_secs(300);

struct Lab {
    program: PathBuf,
    folder: PathBuf,
}

impl Lab {
    /// Runs `init` or `recover` with phrases on standard input.
    fn create(&self, name: &str, arguments: &[&str], phrases: &str) -> Result<Account> {
        let home = self.folder.join(name);
        let input = self.folder.join("input");
        fs::write(&input, phrases)?;
        let mut command = Command::new(&self.program);
        command
            .args(arguments)
            .args(["--yes", "--mnemonic", "-"])
            .current_dir(&self.folder);
        let done = command
            .env("OURSPACE_HOME", &home)
            .env("OURSPACE_PASSWORD", "bench")
            .stdin(fs::File::open(input)?)
            .output()?;
        ensure!(
            done.status.success(),
            "{}",
            String::from_utf8_lossy(&done.stderr)
        );
        Ok(Home::open_reader(&home)?.account()?)
    }

    fn start(&self, name: &str, peer: Option<&Running>) -> Result<Running> {
        let home = self.folder.join(name);
        let node = Running::start(
            Command::new(&self.program),
            &home,
            &[&ALONE[..], &["--no-tox"]].concat(),
        )?;
        if let Some(peer) = peer {
            program::subcommand(
                &self.program,
                &home,
                &[
                    "peers",
                    "--dial",
                    peer.listen.first().context("no address")?,
                ],
            )?;
        }
        Ok(node)
    }

    /// The seconds from `since` until a data directory passes a test.
    fn wait(
        &self,
        name: &str,
        since: Instant,
        holds: impl Fn(&Snapshot<'_>) -> Result<bool>,
    ) -> Result<f64> {
        let node = Node::new(
            Arc::new(Home::open_reader(&self.folder.join(name))?),
            Arc::new(Clock),
        )?;
        while !holds(&node.snapshot()?)? {
            ensure!(since.elapsed() < TIMEOUT, "{name} timed out");
            thread::sleep(Duration::from_millis(50));
        }
        Ok(since.elapsed().as_secs_f64())
    }
}

fn fill(home: &Path) -> Result<()> {
    let node = Node::new(Arc::new(Home::open(home)?), Arc::new(Clock))?;
    let mut rng = Rng::new([1; 32]);
    let now = Clock.now();
    let mut posts = Posts::new()?;
    let items = (0..POSTS).map(|_| posts.next_post()).collect();
    ourspace_node::publishing::publish::publish(node.home(), now, |_| {
        Ok(ourspace_protocol::feed::set::Changes {
            items,
            ..Default::default()
        })
    })?;
    for _ in 0..FRIENDS {
        let account = Account(rng.bytes());
        let device = Account(rng.bytes());
        let public = public_key(&rng.key())?;
        node.home().store().write(|writer| {
            writer.private().put_device_key(&DeviceKey {
                account,
                device,
                epoch: 0,
                expires: 2 * now,
                created: now,
                public,
            })?;
            writer.private().put_status(&Status {
                account,
                since: now,
                ack: 0,
                active: true,
            })
        })?;
        node.add_friends(&[account], false)?;
    }
    Ok(())
}

fn report(what: &str, seconds: f64, node: Running) -> Result<()> {
    line(what, seconds, "s", Some(Goal::AtMost(30.0)));
    line(
        "its peak memory",
        node.memory()?.2 / 1e6,
        "MB",
        Some(Goal::AtMost(200.0)),
    );
    node.stop()
}

fn main() -> Result<()> {
    let folder = tempfile::tempdir()?;
    let lab = Lab {
        program: program::build()?,
        folder: folder.path().to_owned(),
    };
    let phrase = || anyhow::Ok(Mnemonic::generate(Length::Twelve)?.phrase());
    let recovery = phrase()?;
    let successor = phrase()?;
    let old = lab.create("lost", &["init"], &format!("{}\n{}", *recovery, *successor))?;
    lab.create("mirror", &["init"], &phrase()?)?;
    fill(&lab.folder.join("lost"))?;
    program::subcommand(
        &lab.program,
        &lab.folder.join("mirror"),
        &["follow", &old.to_string()],
    )?;
    let lost = lab.start("lost", None)?;
    let mirror = lab.start("mirror", Some(&lost))?;
    lab.wait("mirror", Instant::now(), |stored| {
        Ok(stored.has_feed(old)? && stored.post_count(old)? == POSTS)
    })?;
    lost.stop()?;
    println!("{TABLE}");

    lab.create("restored", &["init"], &recovery)?;
    let node = lab.start("restored", Some(&mirror))?;
    let seconds = lab.wait("restored", node.began, |stored| {
        Ok(stored.post_count(old)? == POSTS && stored.friends()?.len() == FRIENDS)
    })?;
    report("posts and friends from the recovery phrase", seconds, node)?;

    let new = lab.create(
        "heir",
        &["recover", "--account", &old.to_string()],
        &successor,
    )?;
    let node = lab.start("heir", Some(&mirror))?;
    let seconds = lab.wait("mirror", node.began, |stored| {
        Ok(stored.follow(new)?.is_some())
    })?;
    line(
        "a connected follower moves",
        seconds,
        "s",
        Some(Goal::AtMost(5.0)),
    );
    let seconds = lab.wait("heir", node.began, |stored| {
        Ok(stored.post_count(new)? == POSTS)
    })?;
    report("posts from the successor phrase", seconds, node)?;
    mirror.stop()
}
