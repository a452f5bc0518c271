//! Unmodified third-party programs, each in its own process: Kubo, Helia, anvil, dnsmasq and tox-bootstrapd.
//!
//! The IPFS nodes take commands as JSON lines and exit when their handle is dropped. They listen on loopback
//! or on a host of a [`Lab`](crate::lab::Lab), and know only the peers that a test gives them.

mod anvil;
mod dnsmasq;
mod libtorrent;
mod lines;
mod public_kubo;
mod tox;

use std::{
    collections::BTreeMap,
    env,
    net::Ipv4Addr,
    path::{Path, PathBuf},
    process::Command,
    time::Duration,
};

use anyhow::{Context as _, Result};
use serde_json::{Value, json};
use tempfile::TempDir;

pub use self::{
    anvil::Anvil,
    dnsmasq::Dnsmasq,
    libtorrent::MainlineNodes,
    lines::Lines,
    public_kubo::PublicKubo,
    tox::{BARE_TOX, CALL_PAGES, ToxBootstrap},
};
use crate::lab::Host;

/// Command timeout, far longer than any command needs.
const TIMEOUT: Duration = Duration::from_secs(300);

/// A node's resource usage so far.
#[derive(Clone, Copy, Debug, Default)]
pub struct Used {
    /// CPU time of all its threads.
    pub cpu: Duration,
    /// Peak memory in bytes.
    pub peak: u64,
}

/// A running node.
#[derive(Debug)]
pub struct IpfsNode {
    lines: Lines,
    /// Listen address, ending in the peer ID.
    pub address: String,
    /// Its peer id.
    pub id: String,
    _folder: TempDir,
}

impl IpfsNode {
    /// Starts Kubo 0.22 with default settings. `sync` flushes blocks to disk, as Kubo does by
    /// default.
    ///
    /// # Errors
    /// If Kubo is not found under `OURSPACE_PEERS` or fails to start.
    pub fn kubo(sync: bool) -> Result<Self> {
        let folder = tempfile::tempdir()?;
        Self::start(kubo(folder.path(), sync, Ipv4Addr::LOCALHOST)?, folder)
    }

    /// Starts Kubo on a lab host, without flushing.
    ///
    /// # Errors
    /// See [`kubo`](Self::kubo).
    pub fn kubo_on(host: &Host) -> Result<Self> {
        let folder = tempfile::tempdir()?;
        let kubo = kubo(folder.path(), false, host.address())?;
        Self::start(host.moved(&kubo), folder)
    }

    /// Starts Helia with an in-memory block store.
    ///
    /// # Errors
    /// If Helia is not found under `OURSPACE_PEERS` or fails to start.
    pub fn helia() -> Result<Self> {
        Self::start(helia()?, tempfile::tempdir()?)
    }

    /// Starts a dial-only Helia on a lab host.
    ///
    /// # Errors
    /// See [`helia`](Self::helia).
    pub fn helia_on(host: &Host) -> Result<Self> {
        Self::start(host.moved(&helia()?), tempfile::tempdir()?)
    }

    /// Starts any program that accepts the same commands. Its last argument is an empty directory
    /// that is removed on drop.
    ///
    /// # Errors
    /// If it fails to start.
    pub fn other(mut command: Command) -> Result<Self> {
        let folder = tempfile::tempdir()?;
        command.arg(folder.path());
        Self::start(command, folder)
    }

    fn start(command: Command, folder: TempDir) -> Result<Self> {
        let mut lines = Lines::start(command)?;
        let response = lines.next(TIMEOUT).context("the node did not start")?;
        Ok(Self {
            address: text(&response, "address")?,
            id: text(&response, "id")?,
            lines,
            _folder: folder,
        })
    }

    /// Sends a program-specific command and returns the response.
    ///
    /// # Errors
    /// If the command fails or times out.
    pub fn order(&mut self, order: &Value) -> Result<Value> {
        self.lines.order(order, TIMEOUT)
    }

    /// Connects to another node.
    ///
    /// # Errors
    /// If the connection fails.
    pub fn connect(&mut self, address: &str) -> Result<()> {
        let order = json!({ "do": "connect", "address": address });
        self.lines.order(&order, TIMEOUT).map(drop)
    }

    /// Adds a directory recursively and returns its CID as the node formats it.
    ///
    /// # Errors
    /// If the import fails.
    pub fn add(&mut self, folder: &Path) -> Result<String> {
        let order = json!({ "do": "add", "path": folder });
        text(&self.lines.order(&order, TIMEOUT)?, "cid")
    }

    /// Fetches a directory from connected peers to `into`, which must not exist. Returns the node's
    /// response.
    ///
    /// # Errors
    /// If the fetch fails or times out.
    pub fn fetch(&mut self, cid: &str, into: &Path) -> Result<Value> {
        let order = json!({ "do": "fetch", "cid": cid, "path": into });
        self.lines.order(&order, TIMEOUT)
    }

    /// Pins a tree and publishes a provider record (Kubo only).
    ///
    /// # Errors
    /// If the command fails or times out.
    pub fn pin(&mut self, cid: &str) -> Result<()> {
        let order = json!({ "do": "pin", "cid": cid });
        self.lines.order(&order, TIMEOUT).map(drop)
    }

    /// Finds a CID's providers and their addresses in the DHT (Helia only).
    ///
    /// # Errors
    /// If the query fails.
    pub fn providers(&mut self, cid: &str) -> Result<BTreeMap<String, Vec<String>>> {
        let order = json!({ "do": "providers", "cid": cid });
        let mut response = self.lines.order(&order, TIMEOUT)?;
        Ok(serde_json::from_value(response["found"].take())?)
    }

    /// The node's resource usage.
    ///
    /// # Errors
    /// If the node does not respond.
    pub fn used(&mut self) -> Result<Used> {
        let response = self.lines.order(&json!({ "do": "cost" }), TIMEOUT)?;
        let cpu = response["cpu"].as_f64().context("no CPU time")?;
        Ok(Used {
            cpu: Duration::from_secs_f64(cpu),
            peak: response["peak"].as_u64().context("no memory")?,
        })
    }
}

fn kubo(folder: &Path, sync: bool, host: Ipv4Addr) -> Result<Command> {
    let mut python = Command::new(peers()?.join("venv-kubo/bin/python"));
    python
        .args(["-c", include_str!("kubo.py")])
        .arg(folder)
        .arg(if sync { "sync" } else { "nosync" })
        .arg(host.to_string())
        // Kubo looks for a repository in `HOME` even when given another path.
        .env("HOME", folder);
    Ok(python)
}

fn helia() -> Result<Command> {
    let peers = peers()?;
    let mut node = Command::new(peers.join("node22/bin/node"));
    node.args(["--input-type=module", "--eval", include_str!("helia.mjs")])
        .current_dir(peers.join("node"));
    Ok(node)
}

fn text(value: &Value, name: &str) -> Result<String> {
    let text = value[name].as_str();
    Ok(text
        .with_context(|| format!("no {name} in {value}"))?
        .to_owned())
}

fn peers() -> Result<PathBuf> {
    let folder = env::var_os("OURSPACE_PEERS");
    let folder = folder.context("OURSPACE_PEERS is not set: `cargo xtask test` installs the peers");
    Ok(PathBuf::from(folder?))
}
