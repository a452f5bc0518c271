//! A DNS server for a lab: dnsmasq with fixed records and no upstream.

use std::{
    fs,
    process::{Child, Command, Stdio},
    thread,
    time::{Duration, Instant},
};

use anyhow::{Context as _, Result, ensure};
use tempfile::TempDir;

use super::Host;

/// dnsmasq on a host of its own. It ends with the value.
#[derive(Debug)]
pub struct Dns {
    server: Server,
    host: Host,
}

impl Dns {
    /// Starts it. `records` are dnsmasq options such as `txt-record=NAME,TEXT` and
    /// `host-record=NAME,IP`; all other names do not exist.
    ///
    /// # Errors
    /// When dnsmasq is missing or does not start.
    pub fn start(host: Host, records: &[String]) -> Result<Self> {
        let server = Server::start(host.command("dnsmasq"), records)?;
        Ok(Self { server, host })
    }

    /// Makes it the resolver of programs that start on a host from now on.
    ///
    /// # Errors
    /// When `/etc/netns` cannot be written.
    pub fn serve(&self, host: &Host) -> Result<()> {
        let text = format!("nameserver {}\n", self.host.address);
        host.own.set_resolv_conf(&text)
    }

    /// The names that a host has asked for, once per query.
    ///
    /// # Errors
    /// When the log cannot be read.
    pub fn queries(&self, from: &Host) -> Result<Vec<String>> {
        let end = format!(" from {}", from.address);
        let name = |line: &str| {
            let (_, query) = line.strip_suffix(&end)?.split_once("query[")?;
            Some(query.split_once("] ")?.1.to_owned())
        };
        Ok(self.server.log()?.lines().filter_map(name).collect())
    }
}

/// The dnsmasq process.
#[derive(Debug)]
pub(crate) struct Server {
    child: Child,
    folder: TempDir,
}

impl Server {
    pub(crate) fn start(mut command: Command, records: &[String]) -> Result<Self> {
        let folder = tempfile::tempdir()?;
        let log = fs::File::create(folder.path().join("log"))?;
        command
            .args(["--no-daemon", "--conf-file=/dev/null", "--no-resolv"])
            .args(["--no-hosts", "--local=/#/", "--log-queries"])
            .args(records.iter().map(|record| format!("--{record}")));
        let child = command.stdin(Stdio::null()).stderr(log).spawn();
        let child = child.context("cannot start dnsmasq")?;
        let server = Self { child, folder };
        let deadline = Instant::now() + Duration::from_secs(20);
        while !server.log()?.contains("started") {
            ensure!(Instant::now() < deadline, "dnsmasq: {}", server.log()?);
            thread::sleep(Duration::from_millis(20));
        }
        Ok(server)
    }

    pub(crate) fn log(&self) -> Result<String> {
        Ok(fs::read_to_string(self.folder.path().join("log"))?)
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        // It may already have exited.
        drop(self.child.kill());
        drop(self.child.wait());
    }
}
