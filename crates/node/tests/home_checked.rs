//! Verification of the local data directory. Nothing else would catch the damage that it misses.

use std::{fs::OpenOptions, os::unix::fs::FileExt as _, path::Path};

use crate::filled::filled;
use crate::setup::Setup;
use ourspace_node::{
    Home,
    publishing::{
        publish::publish,
        verify::{self, Report},
    },
};
use ourspace_protocol::{feed::set::Changes, limits, time::Millis};
use ourspace_testkit::signing::NOW;
use rusqlite::Connection;
use tempfile::TempDir;

fn check(home: &Home, now: Millis) -> Report {
    verify::home(home, now, &mut || {}).unwrap()
}

/// Closes a data directory, flushing the database, without deleting it.
fn closed(setup: Setup) -> (TempDir, std::path::PathBuf) {
    let path = setup.home.path().to_owned();
    let Setup { folder, home } = setup;
    drop(home);
    (folder, path)
}

/// Fills the last page of a table or index with zeros.
fn damage(home: &Path, name: &str) {
    let database = home.join("store.db");
    let conn = Connection::open(&database).unwrap();
    let number = |sql: &str| -> u32 { conn.query_row(sql, [], |row| row.get(0)).unwrap() };
    let size = number("PRAGMA page_size");
    let page = number(&format!(
        "SELECT max(pageno) FROM dbstat WHERE name = '{name}'"
    ));
    drop(conn);
    let file = OpenOptions::new().write(true).open(&database).unwrap();
    let zeros = vec![0; size as usize];
    let at = u64::from(page - 1) * u64::from(size);
    file.write_all_at(&zeros, at).unwrap();
}

#[test]
fn intact_data_directory_is_valid() {
    let setup = filled();
    let report = check(&setup.home, NOW + 100);
    assert!(report.valid, "{report:?}");
    assert_eq!(report.account, Some(setup.account()));
    assert!(report.root.is_some());
    // An account that has published nothing is valid.
    let report = check(&Setup::new().home, NOW);
    assert!(report.valid, "{report:?}");
}

#[test]
fn corruption_is_detected_in_tables_and_indexes() {
    for name in ["sqlite_autoindex_account_1", "search_data", "post_end"] {
        let (_folder, path) = closed(filled());
        damage(&path, name);
        let report = check(&Home::open_reader(&path).unwrap(), NOW + 100);
        assert!(!report.valid, "{name}: {report:?}");
        assert_eq!(report.errors[0].path, "store.db");
        let message = &report.errors[0].error;
        assert!(
            message.starts_with("the database is damaged: ")
                && message.ends_with("; run `ourspace repair`, or restore from a backup")
                && message.len() < 2_000,
            "{message}"
        );
    }
}

#[test]
fn a_feed_without_a_record_is_an_error() {
    for of_the_tree_too in [false, true] {
        let (_folder, path) = closed(filled());
        let conn = Connection::open(path.join("store.db")).unwrap();
        conn.execute_batch("DELETE FROM record; DELETE FROM outbox")
            .unwrap();
        if of_the_tree_too {
            conn.execute_batch("DELETE FROM node; UPDATE account SET root = NULL, tsize = NULL")
                .unwrap();
        }
        drop(conn);
        let report = check(&Home::open_reader(&path).unwrap(), NOW + 100);
        assert!(!report.valid, "{report:?}");
        let message = |path: &str| {
            let found = report.errors.iter().find(|fault| fault.path == path);
            found.map(|fault| fault.error.as_str()).unwrap_or_default()
        };
        assert!(
            message("records").contains("no signed record"),
            "{report:?}"
        );
    }
}

#[test]
fn a_record_from_the_future_is_an_error() {
    let setup = Setup::new();
    let later = NOW + limits::CLOCK_SKEW + 1;
    publish(&setup.home, later, |_| Ok(Changes::default())).unwrap();
    assert!(check(&setup.home, NOW + 1).valid);
    let report = check(&setup.home, NOW);
    assert!(!report.valid, "{report:?}");
    assert_eq!(report.errors.len(), 1, "{report:?}");
    let message = &report.errors[0].error;
    assert!(
        message.contains("ahead of this computer's clock") && message.contains("`ourspace post`"),
        "{message}"
    );
}
