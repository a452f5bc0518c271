//! Checks the system calls of durable writes with Debian's strace: bytes are synced before the
//! commit that references them, and deleted after the one that releases them.

#![expect(clippy::panic, reason = "a test fails by panicking")]
#![expect(clippy::print_stdout, reason = "it marks places in the trace")]

use std::{env, path::Path, process::Command};

use ourspace_store::{Store, StoreError};

/// The traced process's data directory; set only in that process.
const HOME: &str = "OURSPACE_STRACE_HOME";
const CALLS: &str = "trace=openat,write,pwrite64,fsync,fdatasync,rename,renameat,renameat2,\
                     unlink,unlinkat,ftruncate";

/// Stores a small and a large file, then another small one, then releases the large one. Prints "==
/// NAME" before each transaction.
fn work(home: &Path) {
    let store = Store::open(home).unwrap();
    let keep = |name: &str, files: &[&[u8]]| {
        println!("== {name}");
        let mut stage = store.stage().unwrap();
        let cids: Vec<_> = files
            .iter()
            .map(|file| stage.add(&mut { *file }).unwrap().cid)
            .collect();
        store.write(|w| w.keep(stage)).unwrap();
        cids
    };
    let large = vec![1; 3 << 20];
    let cids = keep("both", &[b"a small file", &large]);
    keep("more", &[b"another small file"]);
    println!("== drop");
    store.write(|w| w.release(cids[1])).unwrap();
    println!("== nothing");
    let refused = store.write(|w| {
        w.put_setting("test", &1)?;
        Err::<(), _>(StoreError::Full)
    });
    assert!(refused.is_err());
    println!("== end");
}

/// A system call's name and the file it acted on.
type Call = (String, String);

/// Groups the calls by their preceding "== NAME" marker.
fn calls(trace: &str) -> Vec<(String, Vec<Call>)> {
    let mut parts: Vec<(String, Vec<Call>)> = vec![(String::new(), Vec::new())];
    for line in trace.lines() {
        if let Some((_, rest)) = line.split_once("\"== ") {
            let name = rest.split_once("\\n").unwrap().0;
            parts.push((name.to_owned(), Vec::new()));
            continue;
        }
        // 1234 fdatasync(5</home/store.db-wal>) = 0
        let call = line.trim_start_matches(|c: char| c.is_ascii_digit() || c == ' ');
        let Some((name, rest)) = call.split_once('(') else {
            continue;
        };
        if rest.contains("ENOENT") {
            continue;
        }
        // Both make writes durable.
        let name = match name {
            "fsync" | "fdatasync" => "sync",
            name => name,
        };
        let path = match name {
            "unlink" | "unlinkat" | "openat" => rest.split('"').nth(1),
            _ => rest.split(['<', '>']).nth(1),
        };
        let file = path.unwrap_or_default().rsplit('/').next().unwrap();
        parts
            .last_mut()
            .unwrap()
            .1
            .push((name.to_owned(), file.to_owned()));
    }
    parts
}

fn first(calls: &[Call], name: &str, file: &str) -> usize {
    let found = calls
        .iter()
        .position(|(n, f)| n == name && f.ends_with(file));
    found.unwrap_or_else(|| panic!("no {name} of {file} in {calls:#?}"))
}

fn last(calls: &[Call], name: &str, file: &str) -> usize {
    let found = calls
        .iter()
        .rposition(|(n, f)| n == name && f.ends_with(file));
    found.unwrap_or_else(|| panic!("no {name} of {file} in {calls:#?}"))
}

#[test]
fn file_data_is_synced_before_the_database_references_it() {
    if let Some(home) = env::var_os(HOME) {
        return work(Path::new(&home));
    }
    let folder = tempfile::tempdir().unwrap();
    let home = folder.path().join("home");
    let log = folder.path().join("log");
    let test = "peers_strace::file_data_is_synced_before_the_database_references_it";
    let traced = Command::new("strace")
        .args(["-f", "-y", "-s", "64", "-e", CALLS, "-o"])
        .arg(&log)
        .arg(env::current_exe().unwrap())
        .args([test, "--exact", "--nocapture"])
        .env(HOME, &home)
        .output()
        .expect("strace must be installed: `apt-get install strace`");
    assert!(traced.status.success(), "{traced:?}");
    let parts = calls(&std::fs::read_to_string(&log).unwrap());
    let part = |name: &str| {
        let part = parts.iter().find(|(found, _)| found == name);
        part.unwrap().1.as_slice()
    };

    // Order: write the files, sync them, sync the directory, write the WAL, and sync the WAL before
    // returning.
    let both = part("both");
    let commit = first(both, "sync", "-wal");
    let rows = first(both, "pwrite64", "-wal");
    for ending in [".pack", ".file"] {
        let synced = last(both, "sync", ending);
        assert!(last(both, "pwrite64", ending) < synced);
        assert!(synced < first(both, "sync", "files"));
    }
    assert!(first(both, "sync", "files") < rows);
    assert!(last(both, "pwrite64", "-wal") < commit);

    // Appending to an existing pack needs no directory sync.
    let more = part("more");
    assert!(last(more, "pwrite64", ".pack") < first(more, "sync", ".pack"));
    assert!(first(more, "sync", ".pack") < first(more, "pwrite64", "-wal"));
    assert!(last(more, "pwrite64", "-wal") < last(more, "sync", "-wal"));
    assert!(!more.contains(&("sync".to_owned(), "files".to_owned())));

    // Removed after the commit is durable.
    let drop = part("drop");
    assert!(last(drop, "sync", "-wal") < first(drop, "unlink", ".file"));

    // A rollback writes nothing, and nothing is ever renamed.
    assert_eq!(part("nothing"), []);
    let renames = parts.iter().flat_map(|(_, calls)| calls);
    assert!(!renames.clone().any(|(name, _)| name.starts_with("rename")));
}
