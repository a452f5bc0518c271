//! A DNS server for a lab: dnsmasq with fixed records and no upstream.

use std::{
    fs,
    process::{Child, Stdio},
    thread,
    time::{Duration, Instant},
};

use anyhow::{Context as _, Result, ensure};
use tempfile::TempDir;

use super::Host;

/// dnsmasq on a host of its own. It ends with the value.
#[derive(Debug)]
pub struct Dns {
    child: Child,
    host: Host,
    folder: TempDir,
}

impl Dns {
    /// Starts it. `records` are dnsmasq options such as `txt-record=NAME,TEXT` and
    /// `host-record=NAME,IP`; all other names do not exist.
    ///
    /// # Errors
    /// When dnsmasq is missing or does not start.
    pub fn start(host: Host, records: &[String]) -> Result<Self> {
        let folder = tempfile::tempdir()?;
        let log = fs::File::create(folder.path().join("log"))?;
        let mut command = host.command("dnsmasq");
        command
            .args(["--no-daemon", "--conf-file=/dev/null", "--no-resolv"])
            .args(["--no-hosts", "--local=/#/", "--log-queries"])
            .args(records.iter().map(|record| format!("--{record}")));
        let child = command.stdin(Stdio::null()).stderr(log).spawn();
        let child = child.context("cannot start dnsmasq")?;
        let dns = Self {
            child,
            host,
            folder,
        };
        let deadline = Instant::now() + Duration::from_secs(20);
        while !dns.log()?.contains("started") {
            ensure!(Instant::now() < deadline, "dnsmasq: {}", dns.log()?);
            thread::sleep(Duration::from_millis(20));
        }
        Ok(dns)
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
        Ok(self.log()?.lines().filter_map(name).collect())
    }

    fn log(&self) -> Result<String> {
        Ok(fs::read_to_string(self.folder.path().join("log"))?)
    }
}

impl Drop for Dns {
    fn drop(&mut self) {
        // It may have ended by itself.
        drop(self.child.kill());
        drop(self.child.wait());
    }
}
