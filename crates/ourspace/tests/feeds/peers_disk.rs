//! Real full and read-only disks, using tmpfs mounts private to this test.
//!
//! Needs `unshare` from util-linux, and user namespaces.

use std::{fs, process::Output};

use crate::{
    gittorrent::recording,
    nodes::Node,
    support::{self, Shell},
};

/// Runs a script as root in a new namespace, where `disk` is a file system of `kib` KiB with a copy
/// of the data directory.
fn on_a_disk(shell: &Shell, kib: u32, script: &str) -> Output {
    fs::create_dir_all(shell.folder().join("disk")).unwrap();
    let mount = format!(
        "set -e; mount -t tmpfs -o size={kib}k,mode=700 none disk; rm -f home/reserve; cp -a home disk/home; \
         export OURSPACE_HOME=$PWD/disk/home; {script}"
    );
    let mut command = std::process::Command::new("unshare");
    command
        .args(["--user", "--map-root-user", "--mount", "sh", "-c", &mount])
        .current_dir(shell.folder())
        .env("OURSPACE_PASSWORD", support::PASSWORD)
        .env("OURSPACE", env!("CARGO_BIN_EXE_ourspace"));
    command.output().unwrap()
}

fn text(bytes: &[u8]) -> String {
    String::from_utf8(bytes.to_vec()).unwrap()
}

#[test]
fn full_disk_is_reported_without_changing_state() {
    let shell = Shell::new();
    shell.run(&["post", "before"]).ok();
    let bytes = |seed: u32| -> Vec<u8> {
        (0..1_200_000u32)
            .map(|n| (n.wrapping_mul(2_654_435_761) >> 13 ^ seed) as u8)
            .collect()
    };
    let wav = wav(&bytes(7));
    fs::write(shell.folder().join("long.wav"), &wav).unwrap();
    let database = fs::metadata(shell.home().join("store.db")).unwrap().len();
    let output = on_a_disk(
        &shell,
        u32::try_from(database / 1_024).unwrap() + 300,
        "set +e; $OURSPACE status --json > status.before; find disk/home -type f | sort > files.before; \
         $OURSPACE post x --media long.wav < /dev/null; echo code $?; \
         dd if=/dev/zero of=disk/rest bs=1k 2>/dev/null; \
         head -c 60000 /dev/urandom | base64 | $OURSPACE post; echo code $?; \
         $OURSPACE whoami --qr disk/card.svg; echo code $?; ls -A disk > names.full; \
         $OURSPACE status --json > status.after; find disk/home -type f | sort > files.after; \
         rm disk/rest; $OURSPACE post after; $OURSPACE timeline --json",
    );
    let out = text(&output.stdout);
    let err = text(&output.stderr);
    assert_eq!(out.matches("code 1").count(), 3, "{out}{err}");
    assert_eq!(
        err.matches("full; free up disk space").count(),
        2,
        "{out}{err}"
    );
    let read = |name: &str| fs::read_to_string(shell.folder().join(name)).unwrap();
    // An image that does not fit leaves nothing behind.
    assert_eq!(read("names.full"), "home\nrest\n");
    let without_size = |name: &str| {
        let mut status: serde_json::Value = serde_json::from_str(&read(name)).unwrap();
        status["database_bytes"] = serde_json::Value::Null;
        status["warnings"] = serde_json::Value::Null;
        status
    };
    assert_eq!(without_size("status.before"), without_size("status.after"));
    assert!(read("status.after").contains("the disk is full"));
    assert_eq!(read("files.before"), read("files.after"));
    assert!(
        out.contains("\"after\"") && out.contains("\"before\""),
        "{out}{err}"
    );
}

#[test]
fn full_disk_during_import_is_reported() {
    let shell = Shell::new();
    let post = |n: u32| {
        let text = "word ".repeat(2_000);
        serde_json::json!({"id": format!("https://b.example/{n}"), "content_text": text})
    };
    let feed = serde_json::json!({
        "version": "https://jsonfeed.org/version/1.1", "title": "t",
        "items": (0..300).map(post).collect::<Vec<_>>(),
    });
    fs::write(shell.folder().join("feed.json"), feed.to_string()).unwrap();
    let output = on_a_disk(
        &shell,
        1_500,
        "set +e; find disk -type f ! -name 'store.db-*' | sort > files.before; \
         cat feed.json | $OURSPACE import -; echo code $?; \
         find disk -type f ! -name 'store.db-*' | sort > files.after; \
         $OURSPACE import - < /dev/zero; echo code $?",
    );
    let out = text(&output.stdout);
    let err = text(&output.stderr);
    assert_eq!(out.matches("code 1").count(), 2, "{out}{err}");
    assert!(
        err.contains("disk/home is full, and piped input") && err.contains("free up disk space"),
        "{out}{err}"
    );
    assert!(
        err.contains("this is not a recognized feed format"),
        "{out}{err}"
    );
    assert!(!err.contains("os error"), "{out}{err}");
    let read = |name: &str| fs::read_to_string(shell.folder().join(name)).unwrap();
    assert_eq!(read("files.before"), read("files.after"));
}

/// Wraps `samples` in a WAV file.
pub(crate) fn wav(samples: &[u8]) -> Vec<u8> {
    let length = u32::try_from(samples.len()).unwrap();
    let mut wav = b"RIFF".to_vec();
    wav.extend((36 + length).to_le_bytes());
    wav.extend(b"WAVEfmt \x10\0\0\0\x01\0\x01\0");
    wav.extend(8_000u32.to_le_bytes());
    wav.extend(8_000u32.to_le_bytes());
    wav.extend(b"\x01\0\x08\0data");
    wav.extend(length.to_le_bytes());
    wav.extend(samples);
    wav
}

#[test]
fn read_only_data_directory_allows_reads_and_rejects_writes() {
    let shell = Shell::new();
    shell.run(&["post", "before"]).ok();
    let output = on_a_disk(
        &shell,
        20_000,
        "mount -o remount,bind,ro disk; set +e; $OURSPACE post x < /dev/null; echo code $?; \
         $OURSPACE profile --name x; echo code $?; \
         $OURSPACE --home disk/new init --yes; echo code $?; ls disk; \
         $OURSPACE status; $OURSPACE timeline --json; $OURSPACE search bef; \
         $OURSPACE --port 0 --json > served & pid=$!; \
         while kill -0 $pid && ! grep -q url served; do sleep 0.05; done; \
         kill -INT $pid; wait $pid; echo served $?",
    );
    let out = text(&output.stdout);
    let err = text(&output.stderr);
    assert_eq!(out.matches("code 1").count(), 3, "{out}{err}");
    assert_eq!(err.matches("read-only").count(), 3, "{out}{err}");
    assert!(
        out.contains("code 1\nhome\naccount "),
        "no words, no home: {out}{err}"
    );
    assert!(out.contains("served 0"), "{out}{err}");
    assert!(out.contains("1 post,"), "{out}{err}");
    assert!(out.contains("\"content_text\": \"before\""), "{out}{err}");
    assert!(output.status.success(), "{out}{err}");
}

/// Shell functions: `start` and `stop` a node, and `await` a command's success for a minute.
const NODE: &str = "export OURSPACE_LOCAL=1; trap 'kill $pid 2>/dev/null || true' EXIT; \
    await() { for n in $(seq 300); do if \"$@\"; then return; fi; sleep 0.2; done; \
              echo \"timed out: $*\"; exit 1; }; \
    start() { : > served; $OURSPACE run --local --no-tox --port 0 --feed-port 0 --node-port 0 --json > served & \
              pid=$!; await grep -q url served; }; \
    stop() { kill -TERM $pid; wait $pid; }; \
    says() { $OURSPACE $1 | grep -q \"$2\"; }; \
    app() { curl -sLb /dev/null \"$(sed 's/.*\"app\": *\"\\([^\"]*\\)\".*/\\1/' served)\"; }; ";

fn assert_succeeds(output: &Output) -> String {
    let out = text(&output.stdout);
    let err = text(&output.stderr);
    assert!(output.status.success(), "{out}{err}");
    out
}

#[test]
fn a_file_that_does_not_fit_is_not_started_and_comes_once_there_is_room() {
    let author = Node::new();
    let reader = Shell::new();
    let file = recording(&author.shell, 20_000_000);
    author.post(&["A long recording", "--media", file.to_str().unwrap()]);
    reader
        .run(&["follow", &author.account, "--peer", &author.listen])
        .ok();
    // 21 MB are free: enough for the file, but not for the reserve too.
    let script = "head -c 38M /dev/zero > disk/rest; start; await says timeline 'A long recording'; \
        await says status 'does not fit on the disk'; \
        shows() { app | grep -q 'role=\"alert\">[^<]*disk'; }; await shows; \
        stop; test ! -e disk/home/partial; test $(du -sk disk/home | cut -f1) -lt 5000; \
        rm disk/rest; start; await says 'mirror --json' '\"media_files_here\": 1'; \
        $OURSPACE status; stop";
    let out = assert_succeeds(&on_a_disk(&reader, 61_440, &[NODE, script].concat()));
    assert!(!out.contains("the disk"), "{out}");
}

#[test]
fn a_full_backup_folder_is_reported_and_keeps_the_last_backup() {
    let shell = Shell::new();
    shell.run(&["post", "Backed up"]).ok();
    let output = on_a_disk(
        &shell,
        4_000,
        "rm -r disk/home; export OURSPACE_HOME=$PWD/home; $OURSPACE backups on disk --keep 1; \
         dd if=/dev/zero of=disk/rest bs=1k 2>/dev/null || ls -A disk > before; \
         $OURSPACE backups on disk --keep 1 || ls -A disk > after; cmp before after; \
         $OURSPACE --home restored restore disk/*.backup; $OURSPACE --home restored timeline",
    );
    assert!(assert_succeeds(&output).contains("Backed up"));
    let error = text(&output.stderr);
    assert!(
        error.contains("is full") || error.contains("No space left"),
        "{error}"
    );
}

#[test]
fn another_sqlite_program_that_reads_the_store_leaves_a_running_nodes_log() {
    let node = crate::owner::node();
    let script = "import sqlite3; db = sqlite3.connect('store.db'); db.execute('PRAGMA user_version').fetchall(); db.close()";
    assert_succeeds(
        &std::process::Command::new("python3")
            .args(["-c", script])
            .current_dir(node.shell.home())
            .output()
            .unwrap(),
    );
    assert!(node.shell.home().join("store.db-wal").exists());
}

mod slow {
    use super::*;

    #[test]
    fn backup_run_and_unfollow_work_on_a_full_disk() {
        let author = Node::new();
        let reader = Shell::new();
        let file = recording(&author.shell, 8_000_000);
        author.post(&["A recording", "--media", file.to_str().unwrap()]);
        reader.run(&["post", "mine"]).ok();
        reader
            .run(&["follow", &author.account, "--peer", &author.listen])
            .ok();
        let script = format!(
            "fill() {{ cat /dev/zero >> disk/rest 2>/dev/null || true; }}; \
         start; await says 'mirror --json' '\"media_files_here\": 1'; \
         await test -s disk/home/reserve; stop; \
         fill; says status 'the disk is full'; $OURSPACE backup saved; \
         fill; start; fill; app | grep -q 'role=\"alert\">[^<]*disk is full'; stop; \
         fill; $OURSPACE unfollow {}; $OURSPACE post 'There is room again'; $OURSPACE verify",
            author.account
        );
        assert_succeeds(&on_a_disk(&reader, 61_440, &[NODE, &script].concat()));
        // Also when the reserve is used up.
        let script = "cat /dev/zero > disk/rest 2>/dev/null || true; $OURSPACE backup again";
        assert_succeeds(&on_a_disk(&reader, 4_000, script));
        Shell::empty()
            .run(&["restore", reader.folder().join("again").to_str().unwrap()])
            .ok();
        let restored = Shell::empty();
        restored
            .run(&["restore", reader.folder().join("saved").to_str().unwrap()])
            .ok();
        assert_eq!(
            restored.json(&["search", "mine"])[0]["content_text"],
            "mine"
        );
    }

    #[test]
    fn a_mirror_with_a_full_disk_says_so_to_its_users_and_its_operator() {
        let mirror = Shell::empty();
        let user = crate::owner::node();
        mirror.run(&["init", "--mirror-only"]).ok();
        let script = format!(
            r#"user='--home {}'; start; await says 'host pair --json' code;
        $OURSPACE $user host add "$($OURSPACE host pair --json | grep '"code"' | cut -d'"' -f4)";
        $OURSPACE $user post before; $OURSPACE $user host wait;
        dd if=/dev/zero of=disk/rest bs=1k 2>/dev/null || true; $OURSPACE $user post after;
        await says "$user host --json" '"state": "full"'; says 'host --json' '"full": true';
        $OURSPACE $user host backup 2>&1 | grep "disk is full";
        rm disk/rest; await says "$user host --json" '"state": "synced"'; $OURSPACE $user host backup; stop"#,
            user.shell.home().display()
        );
        assert_succeeds(&on_a_disk(&mirror, 20_480, &[NODE, &script].concat()));
    }
}
