//! GNOME Keyring, on a session bus of its own.

use std::{
    fs,
    io::{BufRead as _, BufReader},
    process::{Child, Command, Stdio},
    thread,
    time::Duration,
};

use anyhow::{Context as _, Result, bail, ensure};
use tempfile::TempDir;

/// A bus that starts no services.
const BUS: &str = r#"<busconfig><type>session</type><listen>ADDRESS</listen><policy context="default">
<allow send_destination="*"/><allow receive_sender="*"/><allow own="*"/></policy></busconfig>"#;
const LOGIN: &str = "/org/freedesktop/secrets/collection/login";

/// An empty, unlocked keyring. Dropping it ends its processes.
#[derive(Debug)]
pub struct Keyring {
    folder: TempDir,
    children: Vec<Child>,
}

/// Methods fail if a program is missing, or fails.
impl Keyring {
    /// Starts the bus and the daemon.
    pub fn start() -> Result<Self> {
        let mut keyring = Self {
            folder: TempDir::new()?,
            children: Vec::new(),
        };
        fs::write(
            keyring.folder.path().join("bus.conf"),
            BUS.replace("ADDRESS", &keyring.address()),
        )?;
        let mut bus = keyring
            .command("dbus-daemon --config-file=bus.conf --print-address", "")?
            .stdout(Stdio::piped())
            .spawn()?;
        let output = bus.stdout.take();
        keyring.children.push(bus);
        BufReader::new(output.context("no output")?).read_line(&mut String::new())?;
        let daemon = "gnome-keyring-daemon --foreground --unlock --components=secrets";
        keyring
            .children
            .push(keyring.command(daemon, "login password")?.spawn()?);
        for _ in 0..1_000 {
            if keyring
                .call("ReadAlias string:default")
                .is_ok_and(|reply| reply.contains(LOGIN))
            {
                return Ok(keyring);
            }
            thread::sleep(Duration::from_millis(20));
        }
        bail!("gnome-keyring-daemon did not start")
    }

    /// The variables that make OurSpace use it.
    #[must_use]
    pub fn env(&self) -> Vec<(&'static str, String)> {
        vec![
            ("DBUS_SESSION_BUS_ADDRESS", self.address()),
            ("OURSPACE_KEYRING", "on".to_owned()),
        ]
    }

    /// Locks it.
    pub fn lock(&self) -> Result<()> {
        self.call(&format!("Lock array:objpath:{LOGIN}")).map(drop)
    }

    /// Makes it stop answering.
    pub fn freeze(&self) -> Result<()> {
        let daemon = self.children.last().context("no daemon")?;
        self.run(&format!("kill -STOP {}", daemon.id()), "")
            .map(drop)
    }

    /// Runs a command line on its bus, and returns the output.
    pub fn run(&self, line: &str, input: &str) -> Result<String> {
        let output = self.command(line, input)?.stdout(Stdio::piped()).output()?;
        ensure!(output.status.success(), "{line} failed");
        Ok(String::from_utf8(output.stdout)?)
    }

    fn call(&self, method: &str) -> Result<String> {
        let send =
            "dbus-send --print-reply --dest=org.freedesktop.secrets /org/freedesktop/secrets";
        self.run(
            &format!("{send} org.freedesktop.Secret.Service.{method}"),
            "",
        )
    }

    fn address(&self) -> String {
        format!("unix:path={}/bus", self.folder.path().display())
    }

    fn command(&self, line: &str, input: &str) -> Result<Command> {
        let folder = self.folder.path();
        let file = tempfile::NamedTempFile::new_in(folder)?;
        fs::write(&file, input)?;
        let mut words = line.split(' ');
        let mut command = Command::new(words.next().context("no program")?);
        command
            .args(words)
            .current_dir(folder)
            .env_clear()
            .envs(self.env())
            .envs([("HOME", folder), ("XDG_RUNTIME_DIR", folder)])
            .stdin(file.reopen()?)
            .stdout(Stdio::null())
            .stderr(Stdio::null());
        Ok(command)
    }
}

impl Drop for Keyring {
    fn drop(&mut self) {
        for child in self.children.iter_mut().rev() {
            drop(child.kill().and_then(|()| child.wait()));
        }
    }
}
