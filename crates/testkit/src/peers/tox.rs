//! A Tox network of one `tox-bootstrapd`, and the scripts that use it.

use std::{
    fs,
    process::{Child, Command, Stdio},
    thread,
    time::Duration,
};

use anyhow::{Context as _, Result};
use data_encoding::HEXUPPER;
use tempfile::TempDir;

/// The folder of the Python module `bare_tox`, a client made of `libtoxcore` alone.
pub const BARE_TOX: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/src/peers");
/// A JavaScript module that opens the web app with fake devices, and measures its calls.
pub const CALL_PAGES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/src/peers/call_pages.mjs");

/// A bootstrap node and TCP relay that knows no other node. It ends when it is dropped.
#[derive(Debug)]
pub struct ToxBootstrap {
    /// Its UDP and TCP port.
    pub port: u16,
    /// Its DHT key.
    pub key: String,
    /// Its working directory.
    pub folder: TempDir,
    child: Child,
}

impl ToxBootstrap {
    /// Starts it.
    ///
    /// # Errors
    /// If it is not installed, or does not start within a minute.
    pub fn start() -> Result<Self> {
        let folder = TempDir::new()?;
        let port = crate::ports::free_port();
        let config = format!(
            "port = {port}\nkeys_file_path = \"keys\"\npid_file_path = \"pid\"\nenable_ipv6 = false\n\
             enable_lan_discovery = false\nenable_tcp_relay = true\ntcp_relay_ports = [{port}]\nbootstrap_nodes = ()\n"
        );
        fs::write(folder.path().join("config"), config)?;
        let mut command = Command::new("tox-bootstrapd");
        command.args([
            "--config",
            "config",
            "--foreground",
            "--log-backend",
            "stdout",
        ]);
        let child = command
            .current_dir(folder.path())
            .stdout(Stdio::null())
            .spawn()?;
        let mut started = Self {
            port,
            key: String::new(),
            folder,
            child,
        };
        let key = (0..6_000).find_map(|_| {
            thread::sleep(Duration::from_millis(10));
            let keys = fs::read(started.folder.path().join("keys")).ok()?;
            keys.first_chunk::<32>().map(|key| HEXUPPER.encode(key))
        });
        started.key = key.context("tox-bootstrapd wrote no keys")?;
        Ok(started)
    }

    /// Its address, as `HOST:PORT:KEY`.
    #[must_use]
    pub fn address(&self) -> String {
        format!("127.0.0.1:{}:{}", self.port, self.key)
    }
}

impl Drop for ToxBootstrap {
    fn drop(&mut self) {
        drop(self.child.kill().and_then(|()| self.child.wait()));
    }
}
