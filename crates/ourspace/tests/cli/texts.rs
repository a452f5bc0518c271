//! Error messages, and the files that commands leave behind.

use std::{
    fs,
    os::unix::fs::{MetadataExt as _, PermissionsExt as _},
    path::Path,
    process::Stdio,
    time::{SystemTime, UNIX_EPOCH},
};

use crate::support::{Done, PASSWORD, Shell};
use ourspace_node::account::{
    self,
    devices::{self, Consent},
};
use ourspace_protocol::{account::Account, eip712::TypedData as _, signature::Scheme};
use ourspace_testkit::signing::DAY;
use ourspace_wallet::{SecretKey, join};

const OTHER: &str = "0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266";

/// Paths and modes of everything under `folder`.
fn permissions(folder: &Path) -> Vec<(String, u32)> {
    let mut all = vec![(
        folder.display().to_string(),
        fs::metadata(folder).unwrap().permissions().mode() & 0o777,
    )];
    for entry in fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            all.extend(permissions(&path));
        } else {
            let mode = fs::metadata(&path).unwrap().mode() & 0o777;
            all.push((path.display().to_string(), mode));
        }
    }
    all
}

#[test]
fn data_directory_has_owner_only_permissions() {
    let shell = Shell::empty();
    fs::create_dir(shell.home()).unwrap();
    fs::set_permissions(shell.home(), fs::Permissions::from_mode(0o755)).unwrap();
    shell.run(&["init", "--yes"]).ok();
    shell.run(&["post", "hello"]).ok();
    for (name, mode) in permissions(&shell.home()) {
        assert_eq!(mode & 0o077, 0, "{name}: {mode:o}");
    }
}

#[test]
fn missing_or_corrupt_key_errors_name_file_and_fix() {
    let shell = Shell::new();
    let keys = shell.home().join("keys");
    let whole = fs::read(keys.join("account.json")).unwrap();
    fs::write(keys.join("account.json"), &whole[..40]).unwrap();
    let done = shell.run(&["device", "renew"]);
    assert!(
        done.refused(1).contains("keys/account.json: "),
        "{}",
        done.err
    );
    fs::rename(keys.join("device.json"), keys.join("moved")).unwrap();
    for command in [&["post", "x"][..], &["whoami"]] {
        let done = shell.run(command);
        let err = done.refused(1);
        assert!(err.contains("keys/device.json is missing"), "{err}");
        assert!(
            err.contains("restore") && err.contains("--mnemonic -"),
            "{err}"
        );
    }
    let status = shell.json(&["status"]);
    let warning = status["warnings"][0].as_str().unwrap();
    assert!(warning.contains("is missing"), "{warning}");
}

#[test]
fn lost_database_is_not_replaced_with_empty_feed() {
    let shell = Shell::new();
    shell.run(&["post", "not to be written over"]).ok();
    let home = shell.home();
    let keys = shell.home().join("keys");
    let database = home.join("store.db");
    let before = permissions(&keys);
    let sealed = shell.folder().join("home.backup");
    shell.run(&["backup", sealed.to_str().unwrap()]).ok();
    let restore = ["restore", sealed.to_str().unwrap()];
    for log in ["store.db-wal", "store.db-shm"] {
        fs::remove_file(home.join(log)).ok();
    }
    for lost in ["emptied", "removed", "without its wallet"] {
        match lost {
            "emptied" => fs::write(&database, "").unwrap(),
            "removed" => fs::remove_file(&database).unwrap(),
            _ => {
                fs::write(&database, "").unwrap();
                fs::remove_file(keys.join("account.json")).unwrap();
            }
        }
        let joins = ["device", "join", "--account", OTHER];
        let commands = [
            &["whoami"][..],
            &["init", "--yes"],
            &["init", "--yes", "--not-tor-only", "--wallet", OTHER],
            &joins,
            &["post", "x"],
            &["verify"],
            &["export", "site"],
            &[],
        ];
        for command in commands {
            let done = shell.run(command);
            let err = done.refused(1);
            assert!(
                err.contains("damaged or missing"),
                "{lost} {command:?}: {err}"
            );
            assert!(err.contains("restore FILE"), "{lost} {command:?}: {err}");
        }
        // It is not mistaken for an unfinished setup, which a restore would replace.
        assert!(shell.run(&restore).refused(1).contains("not empty"));
        let size = fs::metadata(&database).map_or(0, |file| file.len());
        assert_eq!((size, keys.join("device.json").exists()), (0, true));
    }
    assert_eq!(permissions(&keys).len() + 1, before.len());
    let other = Shell::empty();
    other.run(&restore).ok();
    assert_eq!(
        other.json(&["timeline"])[0]["content_text"],
        "not to be written over"
    );
}

#[test]
fn invalid_arguments_are_rejected() {
    let shell = Shell::new();
    let refused = |arguments: &[&str], code: i32, part: &str| {
        let done = shell.run(arguments);
        let err = done.refused(code);
        assert!(err.contains(part), "{err}");
        assert!(!err.contains("--home"), "{err}");
    };
    refused(
        &["post", "--like", "any text at all"],
        2,
        "does not identify a post",
    );
    refused(
        &["post", "--like", "https:// no address"],
        2,
        "does not identify a post",
    );
    refused(
        &["post", "--reply-to", "https:// no address", "x"],
        2,
        "does not identify a post",
    );
    refused(
        &["post", "--like", "https://example.org", "lovely"],
        2,
        "an emoji",
    );
    refused(
        &["post", "x", "--alt", "a cat"],
        2,
        "--media FILE --alt TEXT",
    );
    refused(&["post", "x", "--date", "1969-07-20"], 2, "before 1970");
    refused(&["timeline", "--limit", "0"], 2, "1 or more");
    refused(&["search", "x", "--limit", "0"], 2, "1 or more");
    refused(&["search", " "], 2, "the search query is empty");
    refused(&["device", "join", "--answer"], 2, "--answer");
    refused(&["edit", "abcd"], 1, "post abcd was not found");
    assert_eq!(shell.json(&["timeline"]), serde_json::json!([]));
    // An empty result prints a message.
    let done = shell.run(&["timeline", "--account", OTHER]);
    assert!(
        done.ok().contains("no posts from that account"),
        "{}",
        done.out
    );
    let done = shell.run(&["whoami", "--qr", "card.svg"]);
    done.ok();
    assert!(done.err.contains("card.svg"), "{}", done.err);
    // The help documents the exit codes.
    assert!(
        shell
            .run(&["help", "--all"])
            .ok()
            .contains("Exit codes:\n  0  Success\n  1  The command failed or was refused")
    );
}

#[test]
fn debug_log_shows_activity_without_secrets() {
    let shell = Shell::new();
    let log = |level: &str| {
        let mut command = shell.command(&["post", "a private thought"]);
        let output = command.env("OURSPACE_LOG", level).output().unwrap();
        String::from_utf8(output.stderr).unwrap()
    };
    let said = log("debug");
    for part in [
        "opened the data directory for writing",
        "rendered the changes",
        "signed a new version",
    ] {
        assert!(said.contains(part), "{said}");
    }
    assert!(
        !said.contains("private thought") && !said.contains(PASSWORD),
        "{said}"
    );
    assert_eq!(log("warn"), "");
}

#[test]
fn timeline_shows_reply_and_repost_targets() {
    let shell = Shell::new();
    let first = shell.json(&["post", "one"]);
    let id = first["id"].as_str().unwrap();
    shell.run(&["post", "--reply-to", id, "two"]).ok();
    shell.run(&["post", "--repost", id]).ok();
    let done = shell.run(&["timeline"]);
    let target = format!("ourspace:{}/{id}", first["account"].as_str().unwrap());
    let output = done.ok();
    assert!(output.contains(&format!("reply to {target}")), "{output}");
    assert!(output.contains(&format!("repost of {target}")), "{output}");
}

#[test]
fn pending_setup_errors_show_next_step() {
    let shell = Shell::empty();
    shell
        .run(&["init", "--yes", "--not-tor-only", "--wallet", OTHER])
        .ok();
    for command in [&["whoami"][..], &["post", "x"], &["status"]] {
        let done = shell.run(command);
        let err = done.refused(1);
        assert!(err.contains(&format!("init --wallet {OTHER}")), "{err}");
        assert!(err.contains("--signature"), "{err}");
    }
    let shell = Shell::empty();
    shell.run(&["device", "join"]).ok();
    let done = shell.run(&["whoami"]);
    assert!(done.refused(1).contains("device join"), "{}", done.err);
}

#[test]
fn byte_order_mark_is_stripped_from_input() {
    let shell = Shell::empty();
    let list = "legal winner thank year wave sausage worth useful legal winner thank yellow";
    let password = shell.folder().join("password");
    fs::write(&password, format!("\u{feff}{PASSWORD}\r\n")).unwrap();
    let init = [
        "init",
        "--yes",
        "--not-tor-only",
        "--mnemonic",
        "-",
        "--password-file",
        "password",
    ];
    shell.run_with(&init, &format!("\u{feff}{list}\r\n")).ok();
    // The environment has the same password, without the BOM.
    shell.run(&["device", "renew"]).ok();
    shell.run_with(&["post"], "\u{feff}Hello").ok();
    assert_eq!(shell.json(&["timeline"])[0]["content_text"], "Hello");
}

#[test]
fn success_is_reported_on_stderr_when_stdout_fails() {
    let shell = Shell::new();
    for arguments in [&["post", "into the void"][..], &["post", "again", "--json"]] {
        let full = fs::OpenOptions::new()
            .write(true)
            .open("/dev/full")
            .unwrap();
        let mut command = shell.command(arguments);
        let output = command
            .stdout(full)
            .stderr(Stdio::piped())
            .output()
            .unwrap();
        let done = Done::of(&output);
        let err = done.refused(1);
        assert!(err.contains("the command succeeded (published "), "{err}");
        assert!(err.contains("could not write to standard output"), "{err}");
    }
    assert_eq!(shell.json(&["timeline"]).as_array().unwrap().len(), 2);
}

#[test]
fn no_media_backup_warns_and_failed_backup_leaves_no_files() {
    let shell = Shell::new();
    shell.run(&["backup", "--no-media", "small.backup"]).ok();
    let other = Shell::empty();
    let from = shell.folder().join("small.backup");
    let done = other.run(&["restore", from.to_str().unwrap()]);
    done.ok();
    assert!(done.err.contains("--no-media"), "{}", done.err);

    // The next backup removes a killed attempt's partial file.
    fs::write(shell.folder().join(".home.backup.x1.partial"), "half").unwrap();
    fs::write(shell.folder().join(".other.partial"), "not ours").unwrap();
    shell.run(&["backup", "home.backup"]).ok();
    assert_eq!(
        shell.names(),
        [".other.partial", "home", "home.backup", "small.backup"]
    );
    // Replace a key file with a directory, so that the backup fails midway.
    let shell_of = |name: &str| shell.home().join(name);
    fs::create_dir(shell_of("keys/successor.new")).unwrap();
    fs::remove_file(shell_of("keys/successor.json")).unwrap();
    fs::rename(
        shell_of("keys/successor.new"),
        shell_of("keys/successor.json"),
    )
    .unwrap();
    let done = shell.run(&["backup", "third.backup"]);
    done.refused(1);
    assert_eq!(
        shell.names(),
        [".other.partial", "home", "home.backup", "small.backup"]
    );
}

/// Creates two devices whose grants expire in ten days: one with an external wallet, and one linked
/// to it.
fn ending(first: &Path, second: &Path) -> Account {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap();
    let begun = u64::try_from(now.as_millis()).unwrap() - account::GRANT_LIFE + 10 * DAY;
    let wallet = SecretKey::generate().unwrap();
    let home = account::begin(first).unwrap();
    let grant = account::draft_elsewhere(&home, wallet.address(), None, begun).unwrap();
    account::wait_elsewhere(&home, &grant, None).unwrap();
    let signature = wallet.sign_digest(&grant.signing_hash(Scheme::TypedData));
    account::finish_elsewhere(&home, &signature.to_string(), begun).unwrap();

    let other = account::begin(second).unwrap();
    let device = devices::ask_to_join(&other).unwrap().device();
    let draft = devices::draft(&home, device, false, begun).unwrap();
    let grant = devices::grant(&home, draft, Consent::Key(&wallet)).unwrap();
    devices::join(&other, &join::encode_answer(grant.get()), None, begun).unwrap();
    device
}

#[test]
fn grant_expiry_warning_appears_once_with_renewal_steps() {
    let first = Shell::empty();
    let second = Shell::empty();
    let device = ending(&first.home(), &second.home());
    for command in [
        &["post", "x"][..],
        &["edit", "ID", "y"],
        &["profile", "--name", "N"],
    ] {
        let id = first.json(&["timeline"])[0]["id"].clone();
        let id = id.as_str().unwrap_or_default().to_owned();
        let command: Vec<&str> = command
            .iter()
            .map(|word| if *word == "ID" { &id } else { *word })
            .collect();
        let done = first.run(&command);
        done.ok();
        assert_eq!(
            done.err.matches("authorization expires").count(),
            1,
            "{}",
            done.err
        );
        assert!(
            done.err
                .contains("prints the message for your wallet to sign"),
            "{}",
            done.err
        );
    }
    let done = first.run(&["status"]);
    let both = done.ok().to_owned() + &done.err;
    assert_eq!(both.matches("authorization expires").count(), 1, "{both}");
    // The warning would be mistaken for part of another feed's report.
    first.run(&["export", "site"]).ok();
    let done = first.run(&["verify", "site"]);
    done.ok();
    assert!(
        !done.err.contains("this device's authorization"),
        "{}",
        done.err
    );
    let done = second.run(&["post", "x"]);
    done.ok();
    let there = format!("`ourspace device renew {device}` on the device that has the account key");
    assert!(done.err.contains(&there), "{}", done.err);
}
