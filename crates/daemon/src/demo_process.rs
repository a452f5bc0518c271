//! Runs `ourspace demo` as a child process to provide demo accounts for the web app.
//!
//! The child exits when its standard input closes, however the parent drops it or terminates, and
//! leaves no files behind.

use std::{
    io::{self, BufRead as _, BufReader, Write as _},
    path::Path,
    process::{Child, Command, Stdio},
};

use ourspace_protocol::{account::Account, feed::model::Target};
use serde::Deserialize;

/// Handle to the demo child process. Dropping it closes the child's standard input, which stops it.
pub(crate) struct DemoAccounts {
    process: Option<Child>,
    pub(crate) people: Vec<Account>,
    /// The sign-in link of the first one.
    pub(crate) app: Option<String>,
}

ourspace_store::redacted_debug!(DemoAccounts);

impl DemoAccounts {
    /// Asks one of them to reply to a post.
    pub(crate) fn request_reply(&mut self, post: &Target) {
        let input = self.process.as_mut().and_then(|child| child.stdin.as_mut());
        if let Some(Err(error)) = input.map(|input| writeln!(input, "{post}")) {
            tracing::debug!(%error, "the demo has stopped");
        }
    }

    /// The demo accounts, if the process is still running.
    pub(crate) fn who(&mut self) -> Option<Vec<Account>> {
        let runs = matches!(self.process.as_mut()?.try_wait(), Ok(None));
        runs.then(|| self.people.clone())
    }
}

impl Drop for DemoAccounts {
    fn drop(&mut self) {
        let Some(mut child) = self.process.take() else {
            return;
        };
        drop(child.stdin.take());
        // The child cleans up before exiting; its exit status does not matter.
        std::thread::spawn(move || drop(child.wait()));
    }
}

/// A demo account.
#[derive(Deserialize)]
struct Person {
    account: Account,
    app: String,
    /// Its node's listen addresses.
    listen: Vec<String>,
}

#[derive(Deserialize)]
struct Startup {
    people: Vec<Person>,
}

/// Starts the demo accounts, which takes a few seconds. Also returns their listen addresses.
pub(crate) fn start(program: &Path) -> io::Result<(DemoAccounts, Vec<String>)> {
    let mut child = Command::new(program)
        .args(["demo", "--attached", "--json"])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .spawn()?;
    let out = child.stdout.take();
    let mut demo_accounts = DemoAccounts {
        process: Some(child),
        people: Vec::new(),
        app: None,
    };
    let mut line = String::new();
    if let Some(out) = out {
        BufReader::new(out).read_line(&mut line)?;
    }
    let said: Startup = serde_json::from_str(&line)?;
    demo_accounts.people = said.people.iter().map(|one| one.account).collect();
    demo_accounts.app = said.people.first().map(|one| one.app.clone());
    let addresses = said.people.into_iter().map(|one| one.listen);
    let addresses = addresses.filter_map(|listen| listen.into_iter().next());
    Ok((demo_accounts, addresses.collect()))
}
