//! Stock Kubo on loopback, with 1 MiB blocks like ours.

use std::{
    env, fs,
    path::Path,
    process::{Child, Command, Stdio},
    time::Instant,
};

use anyhow::{Context as _, Result, ensure};
use ourspace_bench::program::cpu_of;
use tempfile::TempDir;

use super::{Figures, wait};

/// A daemon, which ends with the value.
pub(super) struct Kubo {
    child: Child,
    repo: TempDir,
}

fn ipfs(repo: &Path) -> Result<Command> {
    let program = env::var_os("OURSPACE_KUBO").context("OURSPACE_KUBO is not set")?;
    let mut command = Command::new(program);
    command.env("IPFS_PATH", repo).env("IPFS_TELEMETRY", "off");
    Ok(command)
}

fn ask(repo: &Path, words: &[&str]) -> Result<String> {
    let output = ipfs(repo)?.args(words).output()?;
    ensure!(
        output.status.success(),
        "{}",
        String::from_utf8_lossy(&output.stderr)
    );
    Ok(String::from_utf8(output.stdout)?.trim().to_owned())
}

impl Kubo {
    pub(super) fn start() -> Result<Self> {
        let repo = tempfile::tempdir()?;
        ask(
            repo.path(),
            &["init", "--empty-repo", "--profile", "test,unixfs-v1-2025"],
        )?;
        let log = repo.path().join("log");
        let mut daemon = ipfs(repo.path())?;
        daemon
            .arg("daemon")
            .stdout(fs::File::create(&log)?)
            .stderr(Stdio::null());
        let kubo = Self {
            child: daemon.spawn()?,
            repo,
        };
        wait(|| Ok(fs::read_to_string(&log)?.contains("Daemon is ready")))?;
        Ok(kubo)
    }

    pub(super) fn ask(&self, words: &[&str]) -> Result<String> {
        ask(self.repo.path(), words)
    }

    fn peak(&self) -> Result<f64> {
        let status = fs::read_to_string(format!("/proc/{}/status", self.child.id()))?;
        let line = status.lines().find_map(|line| line.strip_prefix("VmHWM:"));
        let kib = line.and_then(|line| line.split_whitespace().next());
        Ok(kib.context("no peak memory")?.parse::<f64>()? * 1024.0)
    }

    /// Has a new node pin a file. Connecting is not timed.
    pub(super) fn transfer(&self, cid: &str) -> Result<Figures> {
        let receiver = Self::start()?;
        let addresses = self.ask(&["id", "-f", "<addrs>"])?;
        let address = addresses.lines().find(|one| one.contains("/tcp/"));
        receiver.ask(&["swarm", "connect", address.context("no TCP address")?])?;
        let cpu = |node: &Self| cpu_of(node.child.id());
        let before = (cpu(self)?, cpu(&receiver)?);
        let start = Instant::now();
        receiver.ask(&["pin", "add", cid])?;
        let wall = start.elapsed().as_secs_f64();
        Ok([
            wall,
            cpu(self)? - before.0,
            cpu(&receiver)? - before.1,
            receiver.peak()?,
        ])
    }
}

impl Drop for Kubo {
    fn drop(&mut self) {
        if self.child.kill().is_ok() {
            drop(self.child.wait());
        }
    }
}
