//! Starts, queries, measures and stops the `ourspace` binary.

use std::{
    env,
    io::{BufRead as _, BufReader},
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
    time::Instant,
};

use anyhow::{Context as _, Result, ensure};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;

/// Builds the binary with this benchmark's profile, unless `OURSPACE_PROGRAM` names one.
///
/// # Errors
/// If the build fails.
pub fn build() -> Result<PathBuf> {
    if let Some(named) = env::var_os("OURSPACE_PROGRAM") {
        return Ok(named.into());
    }
    let cargo = env::var_os("CARGO").unwrap_or_else(|| "cargo".into());
    let mut cargo = Command::new(cargo);
    cargo.args(["build", "--quiet", "-p", "ourspace"]);
    let own = env::current_exe()?;
    if own
        .parent()
        .is_some_and(|folder| folder.ends_with("release"))
    {
        cargo.arg("--release");
    }
    if cfg!(feature = "jemalloc") {
        cargo.args(["--features", "jemalloc"]);
    }
    let built = cargo
        .current_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join(".."))
        .status()?;
    ensure!(built.success(), "the program is not built");
    Ok(own.with_file_name("ourspace"))
}

/// The value after a flag on the command line.
#[must_use]
pub fn option(flag: &str) -> Option<String> {
    env::args().skip_while(|one| one != flag).nth(1)
}

/// The current program, and the one that `--released` names, each with its label.
///
/// # Errors
/// If the build fails.
pub fn with_released() -> Result<Vec<(&'static str, PathBuf)>> {
    let released = option("--released").map(|path| ("released", path.into()));
    Ok([("current", build()?)]
        .into_iter()
        .chain(released)
        .collect())
}

/// Creates an account, and returns its address.
///
/// # Errors
/// The command's stderr, if it fails.
pub fn init(program: &Path, home: &Path) -> Result<String> {
    let created = json(program, home, &["init", "--yes"])?;
    Ok(created["account"]
        .as_str()
        .context("no account")?
        .to_owned())
}

/// Flags that keep `run` local, on any free ports.
pub const ALONE: [&str; 5] = ["--local", "--feed-port", "0", "--node-port", "0"];

/// What makes `run` contact only the peers that it is given.
pub const NAMED_PEERS_ONLY: [&str; 4] = [
    "--no-mdns",
    "--no-upnp",
    "--no-rendezvous",
    "--no-well-known-hosts",
];

/// Runs a subcommand on a data directory.
///
/// # Errors
/// The command's stderr, if it fails.
pub fn subcommand(program: &Path, home: &Path, words: &[&str]) -> Result<()> {
    let mut command = Command::new(program);
    let done = command.env("OURSPACE_HOME", home).args(words).output()?;
    let complaint = String::from_utf8_lossy(&done.stderr);
    ensure!(done.status.success(), "{complaint}");
    Ok(())
}

/// Runs a subcommand with `--json`, on this computer only.
///
/// # Errors
/// The command's stderr, if it fails.
pub fn json(program: &Path, home: &Path, arguments: &[&str]) -> Result<Value> {
    let mut command = Command::new(program);
    command
        .env("OURSPACE_HOME", home)
        .env("OURSPACE_LOCAL", "1")
        .env("OURSPACE_PASSWORD", ourspace_wallet::TEST_PASSWORD);
    let output = command.args(arguments).arg("--json").output()?;
    ensure!(
        output.status.success(),
        "{}",
        String::from_utf8_lossy(&output.stderr)
    );
    Ok(serde_json::from_slice(&output.stdout)?)
}

/// The CPU seconds of a process so far.
///
/// # Errors
/// If its clock cannot be read.
pub fn cpu_of(pid: u32) -> Result<f64> {
    total_cpu(&[pid])
}

/// The same for several processes together.
///
/// # Errors
/// If a clock cannot be read.
pub fn total_cpu(pids: &[u32]) -> Result<f64> {
    // A process's CPU clock ID derives from its PID (clock_getcpuclockid(3)). Reading it from Rust
    // would need unsafe code.
    let ask =
        format!("import time; print(sum(time.clock_gettime(~pid << 3 | 2) for pid in {pids:?}))");
    let output = Command::new("python3").args(["-c", &ask]).output()?;
    let said = String::from_utf8(output.stdout)?;
    said.trim().parse().context("its CPU clock is not read")
}

/// A running node process, killed on drop.
#[derive(Debug)]
pub struct Running {
    child: Child,
    home: PathBuf,
    /// Start time.
    pub began: Instant,
    /// Listen multiaddrs, including the peer ID.
    pub listen: Vec<String>,
    /// The web app's sign-in link.
    pub app: String,
}

impl Running {
    /// Starts a node in `home`. `command` runs the binary on its host; `more` is passed to `run`.
    ///
    /// # Errors
    /// If it fails to start or has no listen address.
    pub fn start(mut command: Command, home: &Path, more: &[&str]) -> Result<Self> {
        command
            .args(["run", "--json", "--port", "0"])
            .args(more)
            .env("OURSPACE_HOME", home)
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(Stdio::inherit());
        let began = Instant::now();
        let mut child = command.spawn().context("the program does not start")?;
        let out = child.stdout.take().context("no output")?;
        let mut line = String::new();
        BufReader::new(out).read_line(&mut line)?;
        let output: Value = serde_json::from_str(&line).context("the program has ended")?;
        let listen = output["listen"].as_array().context("it listens nowhere")?;
        let listen = listen.iter().filter_map(Value::as_str).map(str::to_owned);
        Ok(Self {
            child,
            home: home.to_owned(),
            began,
            listen: listen.collect(),
            app: output["app"].as_str().unwrap_or_default().to_owned(),
        })
    }

    /// The process ID.
    #[must_use]
    pub fn pid(&self) -> u32 {
        self.child.id()
    }

    /// The process ID of its one helper, for Tox or Tor.
    ///
    /// # Errors
    /// If it has none.
    pub fn helper(&self) -> Result<u32> {
        let found = Command::new("pgrep")
            .args(["-P", &self.child.id().to_string()])
            .output()?;
        String::from_utf8(found.stdout)?
            .trim()
            .parse()
            .context("it has no helper")
    }

    /// CPU seconds of all threads so far, from the process clock because ticks are too coarse.
    ///
    /// # Errors
    /// If the clock cannot be read.
    pub fn cpu(&self) -> Result<f64> {
        cpu_of(self.child.id())
    }

    /// Resident, anonymous resident and peak resident memory, in bytes.
    ///
    /// # Errors
    /// If the process has exited.
    pub fn memory(&self) -> Result<(f64, f64, f64)> {
        let status = std::fs::read_to_string(format!("/proc/{}/status", self.child.id()))?;
        let line = |name: &str| -> Result<f64> {
            let line = status.lines().find_map(|line| line.strip_prefix(name));
            let number = line.and_then(|line| line.split_whitespace().next());
            let number: f64 = number.context("no such line in its status")?.parse()?;
            Ok(number * 1024.0)
        };
        Ok((line("VmRSS:")?, line("RssAnon:")?, line("VmHWM:")?))
    }

    /// Queries the node's network status.
    ///
    /// # Errors
    /// If the node does not respond.
    pub fn network(&self) -> Result<Value> {
        let ask = "import socket, sys; node = socket.socket(socket.AF_UNIX); \
                   node.settimeout(30); node.connect(sys.argv[1]); \
                   node.sendall(b'{\"do\":\"network\"}\\n'); print(node.makefile().readline())";
        let socket = self.home.join("node.sock");
        let output = Command::new("python3")
            .args(["-c", ask])
            .arg(socket)
            .output()?;
        let line = String::from_utf8(output.stdout)?;
        let said: Value = serde_json::from_str(&line)?;
        Ok(said["part"].clone())
    }

    /// Shuts the node down gracefully with SIGTERM.
    ///
    /// # Errors
    /// If it exits with a failure status.
    pub fn stop(mut self) -> Result<()> {
        let pid = Pid::from_child(&self.child);
        kill_process(pid, Signal::TERM)?;
        let ended = self.child.wait()?;
        ensure!(ended.success(), "the program ended with {ended}");
        Ok(())
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        if self.child.kill().is_ok() {
            drop(self.child.wait());
        }
    }
}
