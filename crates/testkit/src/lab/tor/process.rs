//! One process of Debian's `tor`.

use std::{
    fs,
    os::unix::fs::PermissionsExt as _,
    path::Path,
    process::{Child, Stdio},
    thread,
    time::{Duration, Instant},
};

use anyhow::{Context as _, Result, ensure};
use rustix::process::{Pid, Signal, kill_process};
use tempfile::TempDir;

use crate::lab::space::Space;

/// How long a consensus, a bootstrap or a descriptor upload may take.
const TIMEOUT: Duration = Duration::from_secs(150);

/// A running `tor`. It ends when dropped.
#[derive(Debug)]
pub struct StockTor {
    child: Child,
    folder: TempDir,
}

/// A data directory, which tor wants private.
pub(super) fn data_folder() -> Result<TempDir> {
    let private = fs::Permissions::from_mode(0o700);
    Ok(tempfile::Builder::new().permissions(private).tempdir()?)
}

/// Polls until `done`.
pub(super) fn wait(what: &str, mut done: impl FnMut() -> bool) -> Result<()> {
    let deadline = Instant::now() + TIMEOUT;
    while !done() {
        ensure!(Instant::now() < deadline, "timed out waiting for {what}");
        thread::sleep(Duration::from_millis(50));
    }
    Ok(())
}

impl StockTor {
    pub(super) fn start(space: &Space, folder: TempDir, torrc: &str) -> Result<Self> {
        let path = folder.path();
        let own = format!(
            "DataDirectory {0}\nLog notice file {0}/log\n",
            path.display()
        );
        fs::write(path.join("torrc"), own + torrc)?;
        let mut tor = space.command("tor".as_ref());
        tor.args(["--quiet", "-f"]).arg(path.join("torrc"));
        let child = tor
            .stdin(Stdio::null())
            .spawn()
            .context("cannot start tor")?;
        Ok(Self { child, folder })
    }

    pub(super) fn client(space: &Space, network: &str, service: &[&str]) -> Result<Self> {
        let folder = data_folder()?;
        let mut torrc = format!("{network}SocksPort 127.0.0.1:9050\n");
        if !service.is_empty() {
            let path = folder.path().display();
            let service = service.join("\n");
            torrc += &format!("Log [rend]info file {path}/service.log\n");
            torrc += &format!("HiddenServiceDir {path}/service\n{service}\n");
        }
        let tor = Self::start(space, folder, &torrc)?;
        let started = wait("tor's bootstrap", || {
            tor.read("log").contains("Bootstrapped 100%")
        });
        started.with_context(|| tor.read("log"))?;
        Ok(tor)
    }

    /// Waits until its onion service is published, and returns its host name.
    ///
    /// # Errors
    /// If that takes too long.
    pub fn onion(&self) -> Result<String> {
        // Each of the two descriptors goes to at least four directories.
        let uploads = || {
            self.read("service.log")
                .matches("finished with status 200")
                .count()
        };
        wait("tor's onion service", || uploads() >= 8)?;
        Ok(self.read("service/hostname").trim().to_owned())
    }

    /// Its process ID.
    #[must_use]
    pub fn pid(&self) -> u32 {
        self.child.id()
    }

    fn read(&self, name: impl AsRef<Path>) -> String {
        fs::read_to_string(self.folder.path().join(name)).unwrap_or_default()
    }

    /// Adds options, which replace earlier ones of the same name.
    pub(super) fn reconfigure(&self, more: &str) -> Result<()> {
        fs::write(self.folder.path().join("torrc"), self.read("torrc") + more)?;
        Ok(kill_process(Pid::from_child(&self.child), Signal::HUP)?)
    }

    pub(super) fn consensus(&self) -> String {
        self.read("cached-microdesc-consensus")
    }
}

impl Drop for StockTor {
    fn drop(&mut self) {
        // It may already have exited.
        drop(self.child.kill());
        drop(self.child.wait());
    }
}
