//! An Ethereum chain on loopback: Foundry's anvil, driven and read back by viem.

use std::{
    fs::{self, File},
    path::Path,
    process::{Child, Command},
    thread,
    time::{Duration, Instant},
};

use anyhow::{Context as _, Result, ensure};
use serde_json::Value;
use tempfile::TempDir;

use super::{Lines, TIMEOUT, peers, text};

/// A running chain with an ERC-20 token of six decimals, `TUSD`. It ends when dropped.
#[derive(Debug)]
pub struct Anvil {
    viem: Lines,
    _anvil: Process,
    /// anvil's own endpoint.
    pub direct: String,
    /// The same through a proxy that counts requests and can hold or fail them.
    pub url: String,
    /// The token's contract.
    pub token: String,
}

#[derive(Debug)]
struct Process(Child, TempDir);

impl Drop for Process {
    fn drop(&mut self) {
        drop(self.0.kill());
        drop(self.0.wait());
    }
}

impl Anvil {
    /// Starts it with extra anvil options. Compiled contracts are kept in the folder `cache`.
    ///
    /// # Errors
    /// If the peers are not installed, or it does not start.
    pub fn start(cache: &Path, options: &[&str]) -> Result<Self> {
        let peers = peers()?;
        let folder = tempfile::tempdir()?;
        let arch = if cfg!(target_arch = "aarch64") {
            "arm64"
        } else {
            "amd64"
        };
        let program = format!("node/node_modules/@foundry-rs/anvil-linux-{arch}/bin/anvil");
        let mut command = Command::new(peers.join(program));
        command
            .args(["--port", "0"])
            .args(options)
            .env("HOME", folder.path());
        let log = File::create(folder.path().join("log"))?;
        let anvil = Process(
            command.stdout(log).spawn().context("cannot start anvil")?,
            folder,
        );
        let direct = listening(&anvil.1.path().join("log"))?;
        let mut node = Command::new(peers.join("node22/bin/node"));
        node.args([
            "--input-type=module",
            "--eval",
            include_str!("anvil.mjs"),
            "--",
        ])
        .args([&direct, include_str!("contracts.sol")])
        .arg(cache)
        .current_dir(peers.join("node"));
        let mut viem = Lines::start(node)?;
        let ready = viem.next(TIMEOUT)?;
        Ok(Self {
            viem,
            _anvil: anvil,
            direct,
            url: text(&ready, "url")?,
            token: text(&ready, "token")?,
        })
    }

    /// Calls a function of `anvil.mjs` with an array of arguments.
    ///
    /// # Errors
    /// If it throws.
    pub fn call(&mut self, function: &str, arguments: &Value) -> Result<Value> {
        let order = serde_json::json!([function, arguments]);
        Ok(self.viem.order(&order, TIMEOUT)?["result"].take())
    }
}

fn listening(log: &Path) -> Result<String> {
    let deadline = Instant::now() + Duration::from_secs(60);
    loop {
        let output = fs::read_to_string(log)?;
        let address = output
            .split_once("Listening on ")
            .and_then(|(_, rest)| rest.split_once('\n'));
        if let Some((address, _)) = address {
            return Ok(format!("http://{address}"));
        }
        ensure!(Instant::now() < deadline, "anvil did not start: {output}");
        thread::sleep(Duration::from_millis(10));
    }
}
