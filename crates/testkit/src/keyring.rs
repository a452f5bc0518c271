//! GNOME Keyring or KeePassXC, on a session bus of its own.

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
/// An empty KeePassXC database that offers its root group through the Secret Service.
const DATABASE: &str = "<KeePassFile><Meta><CustomData><Item><Key>FDO_SECRETS_EXPOSED_GROUP</Key>\
<Value>{01010101-0101-0101-0101-010101010101}</Value></Item></CustomData></Meta>\
<Root><Group><UUID>AQEBAQEBAQEBAQEBAQEBAQ==</UUID><Name>Root</Name></Group></Root></KeePassFile>";

/// An empty, unlocked keyring. Dropping it ends its processes.
#[derive(Debug)]
pub struct Keyring {
    folder: TempDir,
    children: Vec<Child>,
    /// The X display of its prompts, if it has one.
    display: String,
}

/// Methods fail if a program is missing, or fails.
impl Keyring {
    /// Starts GNOME Keyring.
    pub fn start() -> Result<Self> {
        let daemon = "gnome-keyring-daemon --foreground --unlock --components=secrets";
        Self::with_bus()?.serve(daemon, "login password", LOGIN)
    }

    /// Starts KeePassXC with its default settings, but for the Secret Service, which is on.
    pub fn keepassxc() -> Result<Self> {
        let mut keyring = Self::with_bus()?;
        let number = keyring.first_line("Xvfb -displayfd 1 -nolisten tcp -nolock")?;
        keyring.display = format!(":{}", number.trim());
        let folder = keyring.folder.path();
        fs::write(folder.join("db.xml"), DATABASE)?;
        fs::write(folder.join("settings"), "[FdoSecrets]\nEnabled=true\n")?;
        keyring.run("keepassxc-cli import -p -t 100 db.xml db.kdbx", "pw\npw\n")?;
        let daemon = "keepassxc --config settings --pw-stdin db.kdbx";
        keyring.serve(daemon, "pw\n", "/org/freedesktop/secrets/collection/db")
    }

    /// Waits for KeePassXC's question whether a program may read an entry, and presses a key.
    pub fn answer(&self, key: &str) -> Result<()> {
        let find = "timeout 60 xdotool search --sync --onlyvisible --name Access.Request";
        self.run(&format!("{find} windowfocus --sync"), "")?;
        // In the same command, the key would stay down once the window has closed.
        self.run(&format!("xdotool key {key}"), "").map(drop)
    }

    fn with_bus() -> Result<Self> {
        let mut keyring = Self {
            folder: TempDir::new()?,
            children: Vec::new(),
            display: String::new(),
        };
        fs::write(
            keyring.folder.path().join("bus.conf"),
            BUS.replace("ADDRESS", &keyring.address()),
        )?;
        keyring.first_line("dbus-daemon --config-file=bus.conf --print-address")?;
        Ok(keyring)
    }

    /// Starts a server, and returns what it prints when it is ready.
    fn first_line(&mut self, line: &str) -> Result<String> {
        let mut server = self.command(line, "")?.stdout(Stdio::piped()).spawn()?;
        let output = server.stdout.take();
        self.children.push(server);
        let mut first = String::new();
        BufReader::new(output.context("no output")?).read_line(&mut first)?;
        Ok(first)
    }

    /// Starts a daemon, and waits until its default collection is open.
    fn serve(mut self, daemon: &str, password: &str, collection: &str) -> Result<Self> {
        self.children.push(self.command(daemon, password)?.spawn()?);
        // KeePassXC names its database before it has unlocked it.
        let locked = format!(
            "dbus-send --print-reply --dest=org.freedesktop.secrets {collection} \
             org.freedesktop.DBus.Properties.Get string:org.freedesktop.Secret.Collection string:Locked"
        );
        for _ in 0..1_000 {
            if self
                .call("ReadAlias string:default")
                .is_ok_and(|reply| reply.contains(collection))
                && self
                    .run(&locked, "")
                    .is_ok_and(|reply| reply.contains("false"))
            {
                return Ok(self);
            }
            thread::sleep(Duration::from_millis(20));
        }
        bail!("{daemon} did not start")
    }

    /// The variables that make OurSpace use it.
    #[must_use]
    pub fn env(&self) -> Vec<(&'static str, String)> {
        vec![
            ("DBUS_SESSION_BUS_ADDRESS", self.address()),
            ("OURSPACE_KEYRING", "on".to_owned()),
            ("OURSPACE_ENCRYPTION", "on".to_owned()),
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
            .env("DISPLAY", &self.display)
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
