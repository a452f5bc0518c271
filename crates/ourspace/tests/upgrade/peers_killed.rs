//! A migration keeps every row and file of every archive, also when strace kills it at a write or a sync.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    os::unix::process::ExitStatusExt,
    path::Path,
    process::Command,
};

use serde_json::Value;

use super::archives::{extract, stored_files, with_released_password};
use crate::support::{Done, Shell};

/// Upgrades the data directory, and changes nothing else.
const OPEN: [&str; 1] = ["status"];
const SIGKILL: i32 = 9;

/// Each data directory, as `archive/entry`. The first five are the accounts with the most features.
const HOMES: [&str; 27] = [
    "0.1.0/home",
    "0.2.0/home",
    "0.3.0/home",
    "0.4.0/home",
    "0.5.0/home",
    "0.1.0-follower/home",
    "0.1.0-follower/friend",
    "0.2.0-friends/home",
    "0.2.0-friends/friend",
    "0.2.0-move/home",
    "0.2.0-move/successor",
    "0.3.0-blog/home",
    "0.3.0-member/home",
    "0.3.0-member/owner",
    "0.3.0-member/newcomer",
    "0.3.0-mirror/home",
    "0.3.0-mirror/mirror",
    "0.4.0-link/home",
    "0.4.0-link/friend",
    "0.4.0-member/home",
    "0.4.0-member/owner",
    "0.4.0-member/newcomer",
    "0.4.0-mirror/home",
    "0.4.0-mirror/mirror",
    "0.4.0-ticket/home",
    "0.5.0/friend",
    "0.5.0/mirror",
];

/// Prefixes of the tables that start again: the search index, counters of caches, and the chain of increments.
const RESET_TABLES: [&str; 6] = [
    "search_",
    "follow_revision",
    "name_revision",
    "backup_chain",
    "chat_",
    "hosted_link_record",
];
/// Columns that a repair changes on purpose.
const CHANGED_COLUMNS: [(&str, &str); 1] = [("carrier", "state")];
/// Prefixes of the settings whose values are rewritten.
const CHANGED_SETTINGS: [&str; 4] = [
    "store.search",
    "store.recipients",
    "store.roots",
    "chat.outbox/",
];
/// The settings that `pending_repair` and the groups' logs replace. The tests in `archives` check the groups.
const REMOVED_SETTINGS: [&str; 2] = ["chat.upgraded", "chat.group/"];

type Row = BTreeMap<String, Value>;

/// The rows of each table, as Python's SQLite reads them.
fn tables(shell: &Shell) -> BTreeMap<String, Vec<Row>> {
    let mut python = Command::new("python3");
    python.args(["-c", include_str!("../peers/tables.py")]);
    let output = python.arg(shell.home().join("store.db")).output().unwrap();
    let mut tables: BTreeMap<String, Vec<Row>> =
        serde_json::from_str(Done::of(&output).ok()).unwrap();
    // The directory blocks of friends' feeds move between these two, and each counts its own uses.
    let quiet = tables.remove("node_quiet").unwrap_or_default();
    let blocks = tables.entry("node".to_owned()).or_default();
    blocks.extend(quiet);
    for row in blocks {
        row.remove("uses");
    }
    tables
}

fn unpack(home: &str) -> Shell {
    let (archive, entry) = home.split_once('/').unwrap();
    let shell = with_released_password();
    extract(&shell, archive, entry);
    fs::rename(shell.folder().join(entry), shell.home()).unwrap();
    shell
}

/// The content of the files that hold blocks and keys.
fn blocks_and_keys(home: &Path) -> BTreeSet<Vec<u8>> {
    let files = stored_files(home).into_iter();
    let is_database = |path: &Path| path.to_string_lossy().contains("store.db");
    let others = files.filter(|(path, _)| !is_database(path));
    others.map(|(_, bytes)| bytes).collect()
}

/// What a release stored in a data directory.
struct Released {
    tables: BTreeMap<String, Vec<Row>>,
    files: BTreeSet<Vec<u8>>,
}

impl Released {
    fn read(home: &str) -> Self {
        let shell = unpack(home);
        let mut tables = tables(&shell);
        tables.retain(|name, _| !RESET_TABLES.iter().any(|start| name.starts_with(start)));
        for (table, column) in CHANGED_COLUMNS {
            for row in tables.get_mut(table).into_iter().flatten() {
                row.remove(column);
            }
        }
        let settings = tables.get_mut("setting").unwrap();
        settings.retain(|row| {
            !REMOVED_SETTINGS
                .iter()
                .any(|start| row["name"].as_str().unwrap().starts_with(start))
        });
        for row in settings {
            let name = row["name"].as_str().unwrap();
            if CHANGED_SETTINGS.iter().any(|start| name.starts_with(start)) {
                row.remove("value");
            }
        }
        let files = blocks_and_keys(&shell.home());
        Self { tables, files }
    }

    /// Completes the upgrade, and returns what it has lost.
    fn lost_in(&self, shell: &Shell) -> Vec<String> {
        shell.run(&OPEN).ok();
        let now = tables(shell);
        assert!(
            now["pending_repair"]
                .iter()
                .all(|row| row["name"] != "local")
        );
        let mut lost = Vec::new();
        for (table, rows) in &self.tables {
            let kept = now.get(table).map_or(&[][..], Vec::as_slice);
            for row in rows {
                let is_same = |new: &Row| row.iter().all(|(name, old)| new.get(name) == Some(old));
                if !kept.iter().any(is_same) {
                    lost.push(format!("{table}: {row:?}"));
                }
            }
        }
        let files = blocks_and_keys(&shell.home());
        let missing = self.files.difference(&files);
        lost.extend(missing.map(|file| format!("a file of {} bytes", file.len())));
        lost
    }
}

/// Starts the upgrade, and kills it before its `nth` call of a system call. Returns whether it got that far.
fn is_killed_at(shell: &Shell, call: &str, nth: u32) -> bool {
    let open = shell.command(&OPEN);
    let mut strace = Command::new("strace");
    strace.args(["-f", "-qq", "-o", "/dev/null", "-e", call, "-e"]);
    strace.arg(format!("inject={call}:signal=KILL:when={nth}"));
    strace.arg(open.get_program()).args(open.get_args());
    let variables = open.get_envs();
    strace.env_clear();
    strace.envs(variables.filter_map(|(name, value)| Some((name, value?))));
    let output = strace.current_dir(shell.folder()).output().unwrap();
    let is_killed = output.status.signal() == Some(SIGKILL);
    assert!(is_killed || output.status.success(), "{output:?}");
    is_killed
}

/// Kills the upgrade at its first write or sync, at the one that `next` gives, and so on until it finishes.
fn check_kills(home: &str, next: fn(u32) -> u32) {
    let released = Released::read(home);
    for call in ["pwrite64", "fsync"] {
        let mut nth = 1;
        loop {
            let shell = unpack(home);
            let is_killed = is_killed_at(&shell, call, nth);
            assert_eq!(released.lost_in(&shell), [""; 0], "{home}, {call} {nth}");
            if !is_killed {
                break;
            }
            nth = next(nth);
        }
        assert!(nth > 1, "{home} was not killed at any {call}");
    }
}

#[test]
fn every_row_and_file_of_every_archive_is_kept() {
    let lost = HOMES.map(|home| (home, Released::read(home).lost_in(&unpack(home))));
    let lost = Vec::from_iter(lost.iter().filter(|(_, lost)| !lost.is_empty()));
    assert!(lost.is_empty(), "{lost:#?}");
}

#[test]
fn a_killed_migration_of_each_release_loses_nothing() {
    for home in &HOMES[..5] {
        check_kills(home, |nth| nth * 4);
    }
}

mod slow {
    use super::*;

    #[test]
    fn a_killed_migration_of_every_archive_loses_nothing() {
        for home in HOMES {
            check_kills(home, |nth| nth + nth / 2 + 1);
        }
    }
}
