//! A small Mainline DHT of libtorrent nodes on one host of a lab.

use std::{
    fs,
    io::{BufRead as _, BufReader},
    process::{Child, Stdio},
};

use anyhow::{Context as _, Result, ensure};

use super::peers;
use crate::lab::Host;

/// It starts nodes on ports from 7000, and gives up after 20 s.
const SCRIPT: &str = include_str!("../../../torrent/tests/peers/dht.py");

/// The nodes. They end with the value.
#[derive(Debug)]
pub struct MainlineNodes {
    child: Child,
    host: Host,
}

impl MainlineNodes {
    /// Starts eight nodes that know each other.
    ///
    /// # Errors
    /// When libtorrent is missing or the nodes do not find each other.
    pub fn start(host: Host) -> Result<Self> {
        Self::start_with(host, 8)
    }

    /// Starts `count` nodes that know each other.
    ///
    /// # Errors
    /// As for [`Self::start`].
    pub fn start_with(host: Host, count: u16) -> Result<Self> {
        // libtorrent binds to the device, so packets between its nodes go out and come back.
        host.within(|| fs::write("/proc/sys/net/ipv4/conf/all/accept_local", "1"))??;
        let mut python = host.command(peers()?.join("venv/bin/python"));
        python.args([
            "-W",
            "ignore",
            "-c",
            SCRIPT,
            &host.address().to_string(),
            &count.to_string(),
        ]);
        let child = python.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn();
        let child = child.context("cannot start libtorrent")?;
        let mut nodes = Self { child, host };
        let out = nodes.child.stdout.take().context("no output")?;
        let mut line = String::new();
        BufReader::new(out).read_line(&mut line)?;
        ensure!(line.trim() == "ready", "libtorrent did not start");
        Ok(nodes)
    }

    /// `IP:PORT` of the first node.
    #[must_use]
    pub fn bootstrap(&self) -> String {
        format!("{}:7000", self.host.address())
    }
}

impl Drop for MainlineNodes {
    fn drop(&mut self) {
        // It may already have exited.
        drop(self.child.kill());
        drop(self.child.wait());
    }
}
