//! Non-interactive use of `backup`, `restore` and `recover`.

use std::{fs, os::unix::fs::PermissionsExt as _};

use crate::{
    schema,
    support::{Done, PASSWORD, Shell},
};
use ourspace_store::Store;
use serde_json::Value;

/// The timeline as JSON.
fn posts(shell: &Shell) -> Value {
    shell.json(&["timeline"])
}

#[test]
fn backup_and_restore_are_all_or_nothing() {
    let shell = Shell::new();
    shell.run(&["post", "kept for ever"]).ok();
    // A mistyped password would make the backup impossible to decrypt.
    fs::write(shell.folder().join("wrong"), "correct hosre\n").unwrap();
    let wrong = shell.run(&["backup", "wrong.backup", "--password-file", "wrong"]);
    assert!(
        wrong.refused(1).contains("wrong password for this account"),
        "{}",
        wrong.err
    );
    let key = shell.home().join("keys/account.json");
    let sealed = fs::read(&key).unwrap();
    fs::write(&key, &sealed[..sealed.len() / 2]).unwrap();
    let damaged = shell.run(&["backup", "wrong.backup"]);
    let key_named = damaged.refused(1).contains("keys/account.json");
    assert!(key_named, "{}", damaged.err);
    assert!(!shell.folder().join("wrong.backup").exists());
    fs::write(&key, &sealed).unwrap();
    let made = shell.json(&["backup", "home.backup"]);
    schema::holds("backup", &made);
    let file = shell.folder().join("home.backup");
    assert_eq!(
        fs::metadata(&file).unwrap().permissions().mode() & 0o777,
        0o600
    );
    let again = shell.run(&["backup", "home.backup"]);
    assert!(
        again.refused(1).contains("not overwritten"),
        "{}",
        again.err
    );
    let over = shell.run(&["restore", "home.backup"]);
    assert!(over.refused(1).contains("not empty"), "{}", over.err);

    let whole = fs::read(&file).unwrap();
    let words = b"kept for ever";
    assert!(!whole.windows(words.len()).any(|part| part == words));
    let other = Shell::empty();
    fs::write(other.folder().join("copy"), &whole).unwrap();
    let restored = other.json(&["restore", "copy"]);
    schema::holds("restore", &restored);
    assert_eq!(posts(&other), posts(&shell));
    let [here, there] = [&other, &shell].map(|at| at.json(&["whoami"]));
    assert_eq!(here["account"], there["account"]);
    assert_eq!(here["root"], there["root"]);
    // Both devices stay usable, because each has its own key.
    assert_ne!(here["device"], there["device"]);
    let keys = fs::metadata(other.home().join("keys/device.json")).unwrap();
    assert_eq!(keys.permissions().mode() & 0o777, 0o600);
    // The restored device can publish and unlock its wallet.
    other.run(&["post", "and on"]).ok();
    other.run(&["device", "renew"]).ok();
}

#[test]
fn corrupt_or_truncated_backup_restores_nothing() {
    let shell = Shell::new();
    shell.run(&["backup", "home.backup"]).ok();
    let whole = fs::read(shell.folder().join("home.backup")).unwrap();
    let other = Shell::empty();
    let copy = other.folder().join("copy");
    let refused = |bytes: &[u8]| -> Done {
        fs::write(&copy, bytes).unwrap();
        let output = other.run(&["restore", "copy"]);
        output.refused(1);
        let left: Vec<_> = fs::read_dir(other.folder())
            .unwrap()
            .map(|entry| entry.unwrap().file_name())
            .collect();
        assert_eq!(left, ["copy"], "nothing is left behind");
        output
    };
    let mut damaged = whole.clone();
    damaged[whole.len() / 2] ^= 1;
    assert!(refused(&damaged).err.contains("damaged"));
    assert!(
        refused(&whole[..whole.len() - 1])
            .err
            .contains("damaged or truncated")
    );
    assert!(refused(&whole[..40]).err.contains("incomplete"));
    assert!(
        refused(b"something else")
            .err
            .contains("not an OurSpace backup")
    );
    fs::write(&copy, &whole).unwrap();
    let mut wrong = other.command(&["restore", "copy"]);
    let wrong = wrong
        .env("OURSPACE_PASSWORD", "incorrect horse")
        .output()
        .unwrap();
    assert_eq!(wrong.status.code(), Some(1));
    assert!(
        String::from_utf8(wrong.stderr)
            .unwrap()
            .contains("wrong password")
    );
}

#[test]
fn lost_account_is_recovered_with_successor_phrase() {
    let lost = Shell::empty();
    let made = lost.json(&["init", "--yes"]);
    let phrase = |list: &Value| -> String {
        let words = list.as_array().unwrap().iter();
        words
            .map(|word| word.as_str().unwrap())
            .collect::<Vec<_>>()
            .join(" ")
    };
    let first = phrase(&made["words"]);
    let second = phrase(&made["successor_words"]);
    let account = made["account"].as_str().unwrap();
    let record = lost.folder().join("record.cbor");
    let store = Store::open_reader(&lost.home()).unwrap();
    let heads = store
        .read()
        .unwrap()
        .heads(account.parse().unwrap())
        .unwrap();
    fs::write(&record, heads.newest().unwrap().get().to_bytes()).unwrap();
    let record = record.to_str().unwrap();

    let shell = Shell::empty();
    let recover = |list: &str, record: &[&str]| {
        let base = [
            "recover",
            "--account",
            account,
            "--mnemonic",
            "-",
            "--yes",
            "--json",
        ];
        shell.run_with(&[&base, record].concat(), list)
    };
    let done = recover(&first, &[]);
    assert!(done.refused(1).contains("not lost"), "{}", done.err);
    let other = "legal winner thank year wave sausage worth useful legal winner thank yellow";
    let done = recover(other, &["--record", record]);
    assert!(
        done.refused(1).contains("not the successor phrase"),
        "{}",
        done.err
    );
    let done = recover(&second, &["--record", "/dev/null"]);
    assert!(done.refused(1).contains("not valid"), "{}", done.err);
    assert!(!shell.folder().join("succession.cbor").exists());
    assert!(!shell.home().exists());

    let done = recover(&second, &["--statement", "nowhere/succession.cbor"]);
    assert!(done.refused(1).contains("does not exist"), "{}", done.err);
    assert!(!shell.home().exists(), "the path is checked before");

    let done = recover(&second, &["--record", record]).json();
    schema::holds("recover", &done);
    assert_eq!(done["continues"], account);
    assert_eq!(done["checked"], true);
    assert_eq!(shell.json(&["whoami"])["account"], done["account"]);
    assert_ne!(phrase(&done["successor_words"]), second);
    let statement = fs::read(shell.folder().join("succession.cbor")).unwrap();
    // An array of seven, version 1 (spec/06).
    assert_eq!(statement[..2], [0x87, 1]);
    shell.run(&["post", "I lost my words; I go on here."]).ok();

    keeps_its_statement(&shell, &lost, account, &statement);
}

/// Asserts that a successor can write its statement again and includes it in exports.
fn keeps_its_statement(shell: &Shell, lost: &Shell, account: &str, statement: &[u8]) {
    let once_more = shell.folder().join("again.cbor");
    let again = ["whoami", "--statement", once_more.to_str().unwrap()];
    shell.run(&again).ok();
    assert_eq!(fs::read(&once_more).unwrap(), *statement);
    assert!(shell.run(&again).refused(1).contains("already exists"));
    let output = lost.run(&["whoami", "--statement", "x"]);
    assert!(output.refused(1).contains("has no succession statement"));
    shell.run(&["export", "site"]).ok();
    let beside = shell
        .folder()
        .join("site/.well-known/ourspace/succession.cbor");
    assert_eq!(fs::read(&beside).unwrap(), *statement);
    let verified = shell.json(&["verify", "site"]);
    assert_eq!(verified["valid"], true);
    let notes = verified["notes"].to_string();
    assert!(
        notes.contains(&format!("successor of {account}")),
        "{notes}"
    );
    // Forged statements, and one from another account.
    let mut forged = statement.to_vec();
    *forged.last_mut().unwrap() ^= 1;
    for wrong in [&forged[..], &statement[..50], b""] {
        fs::write(&beside, wrong).unwrap();
        let done = shell.run(&["verify", "site"]);
        assert_eq!(done.code, 1, "{}", done.out);
        assert!(done.out.contains("succession.cbor"), "{}", done.out);
    }
    lost.run(&["export", "site"]).ok();
    let there = lost
        .folder()
        .join("site/.well-known/ourspace/succession.cbor");
    assert!(!there.exists());
    fs::write(&there, statement).unwrap();
    let done = lost.run(&["verify", "site"]);
    assert!(done.out.contains("not for this feed's"), "{}", done.out);
    assert_eq!(done.code, 1);
}

#[test]
fn errors_never_print_secrets() {
    let shell = Shell::empty();
    let list = "legal winner thank year wave sausage worth useful legal winner thank yellow";
    let swapped = "winner legal thank year wave sausage worth useful legal winner thank yellow";
    let unknown = "legal winner thank yearr wave sausage worth useful legal winner thank yellow";
    let mut output = String::new();
    let mut hear = |done: Done, code: i32, part: &str| {
        assert!(done.refused(code).contains(part), "{}", done.err);
        output += &(done.out + &done.err);
    };
    let on_argv: Vec<&str> = ["init", "--yes", "--json", "--mnemonic"]
        .into_iter()
        .chain(list.split(' '))
        .collect();
    hear(shell.run(&on_argv), 2, "--mnemonic -");
    hear(
        shell.run(&["init", "--yes", "--mnemonic", list]),
        2,
        "--mnemonic -",
    );
    for json in [&[][..], &["--json"]] {
        let base = [&["init", "--yes", "--mnemonic", "-"], json].concat();
        hear(shell.run_with(&base, swapped), 1, "checksum");
        hear(shell.run_with(&base, unknown), 1, "word 4 is not in");
        hear(shell.run_with(&base, "legal winner"), 1, "2 words");
        hear(shell.run_with(&base, ""), 2, "no recovery phrase");
    }
    let made = shell.run_with(
        &[
            "init",
            "--yes",
            "--json",
            "--not-tor-only",
            "--mnemonic",
            "-",
        ],
        list,
    );
    assert_eq!(
        made.json()["account"],
        "0x58A57ed9d8d624cBD12e2C467D34787555bB1b25"
    );
    let device = fs::read_to_string(shell.home().join("keys/device.json")).unwrap();
    let device: Value = serde_json::from_str(&device).unwrap();
    let secret = device["secret"].as_str().unwrap().to_owned();
    let mut wrong = shell.command(&["device", "renew", "--json"]);
    let wrong = wrong
        .env("OURSPACE_PASSWORD", "incorrect horse")
        .output()
        .unwrap();
    output += &String::from_utf8(wrong.stderr).unwrap();
    assert_eq!(wrong.status.code(), Some(1));
    let mut hear = |done: Done, code: i32, part: &str| {
        assert!(done.refused(code).contains(part), "{}", done.err);
        output += &(done.out + &done.err);
    };
    let keystore = shell.home().join("keys/account.json");
    let whole = fs::read(&keystore).unwrap();
    fs::write(&keystore, &whole[..whole.len() / 2]).unwrap();
    hear(shell.run(&["device", "renew"]), 1, "keystore");
    let path = shell.home().join("keys/device.json");
    fs::set_permissions(&path, fs::Permissions::from_mode(0o644)).unwrap();
    hear(shell.run(&["whoami"]), 1, "chmod 600");
    output += &made.err;
    for secret in [PASSWORD, "incorrect", "sausage", "yearr", "thank", &secret] {
        assert!(!output.contains(secret), "{secret}: {output}");
    }
}
