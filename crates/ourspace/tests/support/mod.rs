//! Runs the binary as a shell user would, with its own data directory.

#![expect(clippy::panic, reason = "test helpers fail by panicking")]

use std::{
    fs,
    io::Write as _,
    path::{Path, PathBuf},
    process::{Command, Output, Stdio},
    sync::Arc,
    thread,
};

use ourspace_testkit::{lab::Host, prepared};
use serde_json::Value;
use tempfile::TempDir;

/// The password of every test data directory. Its keys are cheap to derive.
pub(crate) const PASSWORD: &str = ourspace_wallet::TEST_PASSWORD;

/// A command's exit code and output.
#[derive(Debug)]
pub(crate) struct Done {
    pub(crate) code: i32,
    pub(crate) out: String,
    pub(crate) err: String,
}

impl Done {
    pub(crate) fn of(output: &Output) -> Self {
        Self {
            code: output.status.code().unwrap_or(-1),
            out: String::from_utf8(output.stdout.clone()).unwrap(),
            err: String::from_utf8(output.stderr.clone()).unwrap(),
        }
    }

    /// Asserts success and returns stdout.
    pub(crate) fn ok(&self) -> &str {
        assert_eq!(self.code, 0, "{}{}", self.out, self.err);
        &self.out
    }

    /// Asserts success and parses stdout as JSON.
    pub(crate) fn json(&self) -> Value {
        serde_json::from_str(self.ok()).unwrap_or_else(|error| panic!("{error}: {}", self.out))
    }

    /// Asserts the exit code and returns stderr.
    pub(crate) fn refused(&self, code: i32) -> &str {
        assert_eq!(self.code, code, "{}{}", self.out, self.err);
        &self.err
    }
}

/// A test environment whose data directory may not exist yet.
pub(crate) struct Shell {
    folder: TempDir,
    pub(crate) program: PathBuf,
    /// Further environment variables of every command.
    pub(crate) env: Vec<(&'static str, String)>,
    /// Further options of its node.
    pub(crate) run_options: Vec<String>,
    /// The lab host that it runs on, without `--local`.
    pub(crate) host: Option<Arc<Host>>,
}

impl Shell {
    /// An environment with no data directory yet.
    pub(crate) fn empty() -> Self {
        Self::with_program(env!("CARGO_BIN_EXE_ourspace").into())
    }

    /// Like `empty`, for another build of the program.
    pub(crate) fn with_program(program: PathBuf) -> Self {
        let folder = TempDir::new().unwrap();
        Self {
            folder,
            program,
            env: Vec::new(),
            run_options: Vec::new(),
            host: None,
        }
    }

    /// A data directory with an account, copied from an earlier `init --yes` in this test run.
    pub(crate) fn new() -> Self {
        let shell = Self::empty();
        let pool = Path::new(env!("CARGO_TARGET_TMPDIR")).join("homes");
        prepared::copy(&pool, &shell.home(), |slot| {
            let mut init = shell.command(&["init", "--yes"]);
            Done::of(&init.env("OURSPACE_HOME", slot).output().unwrap()).ok();
        })
        .unwrap();
        shell
    }

    /// A second device of its account.
    pub(crate) fn link_device(&self) -> Self {
        self.link(Self::empty())
    }

    /// Makes an empty data directory a device of its account.
    pub(crate) fn link(&self, shell: Self) -> Self {
        self.authorize(&shell);
        shell
    }

    pub(crate) fn authorize(&self, shell: &Self) {
        let code = shell.json(&["device", "join"]);
        let added = self.json(&["device", "add", code["code"].as_str().unwrap(), "--yes"]);
        shell
            .run(&[
                "device",
                "join",
                "--answer",
                added["answer"].as_str().unwrap(),
            ])
            .ok();
    }

    /// The working directory.
    pub(crate) fn folder(&self) -> &Path {
        self.folder.path()
    }

    /// Sorted file names in the working directory.
    pub(crate) fn names(&self) -> Vec<String> {
        let entries = fs::read_dir(self.folder()).unwrap();
        let mut names: Vec<String> = entries
            .map(|entry| entry.unwrap().file_name().into_string().unwrap())
            .collect();
        names.sort();
        names
    }

    /// The data directory.
    pub(crate) fn home(&self) -> PathBuf {
        self.folder.path().join("home")
    }

    /// Builds a command with no terminal and the password in the environment.
    pub(crate) fn command(&self, arguments: &[&str]) -> Command {
        let mut command = Command::new(&self.program);
        command
            .args(arguments)
            .current_dir(self.folder.path())
            .env_clear()
            .env("PATH", std::env::var_os("PATH").unwrap_or_default())
            .env("OURSPACE_HOME", self.home())
            .env("OURSPACE_PASSWORD", PASSWORD)
            .env("OURSPACE_LOCAL", "1")
            .env("OURSPACE_KEYRING", "off")
            .env("OURSPACE_ENCRYPTION", "off")
            .envs(self.env.clone());
        if let Some(host) = &self.host {
            command = host.moved(command.env_remove("OURSPACE_LOCAL"));
        }
        command.stdin(Stdio::null());
        command
    }

    /// Runs a command to completion.
    pub(crate) fn run(&self, arguments: &[&str]) -> Done {
        Done::of(&self.command(arguments).output().unwrap())
    }

    /// Runs a command to completion with `--json`.
    pub(crate) fn json(&self, arguments: &[&str]) -> Value {
        self.run(&[arguments, &["--json"]].concat()).json()
    }

    /// Runs a command to completion with `input` on stdin.
    pub(crate) fn run_with(&self, arguments: &[&str], input: &str) -> Done {
        let mut child = self
            .command(arguments)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .unwrap();
        let mut pipe = child.stdin.take().unwrap();
        let input = input.to_owned();
        // Ignore write errors: a command that reads nothing closes the pipe.
        let writer = thread::spawn(move || pipe.write_all(input.as_bytes()));
        let output = child.wait_with_output().unwrap();
        drop(writer.join().unwrap());
        Done::of(&output)
    }
}

/// The folder with the third-party programs.
pub(crate) fn peers() -> PathBuf {
    std::env::var_os("OURSPACE_PEERS").unwrap().into()
}

/// Runs a Node.js script with `job` as its argument and returns its output.
pub(crate) fn browse(script: &str, job: &Value) -> Value {
    browse_on(None, script, job)
}

/// Moves each sign-in link in a text to the name at which a browser ends up, so that scripts can use its origin.
fn at_secret_names(text: &str) -> String {
    let mut parts = text.split("http://127.0.0.1:");
    let first = parts.next().unwrap().to_owned();
    parts.fold(first, |all, part| {
        let path = part.trim_start_matches(|one: char| one.is_ascii_digit());
        let name = match path.strip_prefix("/enter/").and_then(|code| code.get(..32)) {
            Some(code) => {
                let hash = ourspace_protocol::hash::sha256(code.as_bytes());
                format!("{}.localhost", data_encoding::HEXLOWER.encode(&hash[..8]))
            }
            None => "127.0.0.1".to_owned(),
        };
        format!("{all}http://{name}:{part}")
    })
}

/// The same on a lab host.
pub(crate) fn browse_on(host: Option<&Host>, script: &str, job: &Value) -> Value {
    let node = peers().join("node22/bin/node");
    let done = host
        .map_or_else(|| Command::new(&node), |host| host.command(&node))
        .args(["--input-type=module", "--eval"])
        .args([script, "--", &at_secret_names(&job.to_string())])
        .output()
        .unwrap();
    let wrong = String::from_utf8_lossy(&done.stderr);
    assert!(done.status.success(), "{wrong}");
    serde_json::from_slice(&done.stdout).unwrap()
}
