//! Data directories that released programs wrote carry on with their peers after the upgrade.
//!
//! `releases/make.py` and `releases/make_upgrade.py` made the archives. Grants, links and queued
//! messages expire, so every program runs at its archive's date, through libfaketime.

mod from_0_1;
mod from_0_2;
mod from_0_3_and_0_4;
mod from_0_5;

use std::{
    fs,
    time::{SystemTime, UNIX_EPOCH},
};

use serde_json::Value;

use super::archives::{extract, read_expected, with_released_password};
use crate::{
    chain::text,
    messages::direct::without_tox,
    mirrors::{backups::restore, hosting::code},
    nodes::Node,
    owner::set_clock,
    support::Shell,
};

/// How long after the archive was made a test begins, in seconds.
const DOWNTIME: i64 = 60;

/// An archive in `releases/`, and the clock that its data directories share.
struct Archive {
    name: String,
    expected: Value,
    /// Seconds from the real clock to the archive's.
    clock_offset: i64,
}

impl Archive {
    fn open(name: &str) -> Self {
        let expected = read_expected(name);
        let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap();
        let now = i64::try_from(now.as_secs()).unwrap();
        Self {
            name: name.to_owned(),
            clock_offset: expected["made"].as_i64().unwrap() + DOWNTIME - now,
            expected,
        }
    }

    /// A string of `expected.json`.
    fn text(&self, field: &str) -> &str {
        text(&self.expected[field])
    }

    /// Sets a shell's clock to this many seconds after the archive's.
    fn set_clock(&self, shell: &mut Shell, seconds_later: i64) {
        set_clock(shell, &format!("{:+}", self.clock_offset + seconds_later));
    }

    /// An environment with no data directory yet.
    fn empty_shell(&self) -> Shell {
        let mut shell = Shell::empty();
        self.set_clock(&mut shell, 0);
        shell
    }

    /// Unpacks a data directory, which today's program has not opened yet.
    fn unpack(&self, entry: &str) -> Shell {
        let mut shell = with_released_password();
        self.set_clock(&mut shell, 0);
        extract(&shell, &self.name, entry);
        if entry != "home" {
            fs::rename(shell.folder().join(entry), shell.home()).unwrap();
        }
        shell
    }

    /// Unpacks a user's data directory. That makes it a copy, so the user confirms that it lacks
    /// nothing. Direct messages without a receipt stay held.
    fn resume(&self, entry: &str) -> Shell {
        let shell = self.unpack(entry);
        shell.run(&["held", "resume"]).ok();
        shell.run(&["friend", "confirm"]).ok();
        shell
    }

    /// Starts the archive's mirror.
    fn start_mirror(&self) -> Node {
        without_tox(self.unpack("mirror"))
    }

    /// Restores the backup that a mirror has for the archive's recovery phrase.
    fn restore_from(&self, mirror: &Node) -> Shell {
        let shell = self.empty_shell();
        let options = ["--mirror", &code(&mirror.shell)];
        restore(
            &shell,
            self.text("phrase"),
            &[&options[..], &["--not-tor-only"]].concat(),
        )
        .ok();
        shell
    }
}

/// The titles of the drafts, sorted.
fn draft_titles(shell: &Shell) -> Vec<String> {
    let drafts = shell.json(&["drafts"]);
    let drafts = drafts.as_array().unwrap().iter();
    let mut titles = Vec::from_iter(drafts.map(|draft| text(&draft["title"]).to_owned()));
    titles.sort();
    titles
}
