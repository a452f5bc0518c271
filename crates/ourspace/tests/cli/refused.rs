//! Rejected commands leave the directory unchanged.

use std::fs;

use crate::{
    schema,
    support::{Done, Shell},
};
use serde_json::Value;

const LIST: &str = "legal winner thank year wave sausage worth useful legal winner thank yellow";
const ACCOUNT: &str = "0x58A57ed9d8d624cBD12e2C467D34787555bB1b25";
const OTHER: &str = "0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266";

fn refused(shell: &Shell, done: &Done, code: i32, part: &str) {
    assert!(done.refused(code).contains(part), "{}", done.err);
    assert!(done.out.is_empty(), "{}", done.out);
    assert!(!shell.home().exists(), "{part}: a home was made");
}

#[test]
fn recovery_and_successor_phrases_must_differ() {
    let shell = Shell::empty();
    let both = format!("{LIST}\n{LIST}\n");
    let done = shell.run_with(
        &["init", "--yes", "--not-tor-only", "--mnemonic", "-"],
        &both,
    );
    refused(&shell, &done, 1, "use a different one");
    let recover = ["recover", "--yes", "--account", ACCOUNT, "--mnemonic", "-"];
    let done = shell.run_with(&recover, LIST);
    refused(&shell, &done, 1, "not lost");
}

/// Runs a command with invalid UTF-8 on standard input.
fn with_bytes(shell: &Shell, arguments: &[&str]) -> Done {
    let path = shell.folder().join("bytes");
    fs::write(&path, [0xff, 0xfe, 0x80]).unwrap();
    let mut command = shell.command(arguments);
    let output = command.stdin(fs::File::open(&path).unwrap()).output();
    fs::remove_file(path).unwrap();
    Done::of(&output.unwrap())
}

#[test]
fn help_has_examples_and_no_stray_markup() {
    let shell = Shell::empty();
    for command in [
        "device list",
        "device add",
        "device renew",
        "device revoke",
        "device join",
        "search",
        "init",
        "recover",
        "whoami",
    ] {
        let words: Vec<&str> = command.split(' ').chain(["--help"]).collect();
        let help = shell.run(&words);
        let help = help.ok();
        let example = format!("ourspace {command}");
        let (_, examples) = help.split_once("Examples:").unwrap_or_default();
        assert!(
            examples.contains(&example) || command == "device join",
            "{help}"
        );
        assert!(examples.contains(command), "{help}");
        assert!(!help.contains('\\') && !help.contains("<->..."), "{help}");
    }
}

#[test]
fn rejected_commands_create_no_data_directory() {
    let shell = Shell::empty();
    let init = ["init", "--yes", "--not-tor-only", "--mnemonic", "-"];
    refused(&shell, &shell.run_with(&init, "legal winner"), 1, "2 words");
    refused(&shell, &shell.run_with(&init, ""), 2, "no recovery phrase");
    refused(&shell, &with_bytes(&shell, &init), 1, "not valid UTF-8");
    let spoken = ["init", "--yes", "--mnemonic", "legal", "winner"];
    refused(&shell, &shell.run(&spoken), 2, "treat it as compromised");
    assert!(!shell.run(&spoken).err.contains("winner"));
    let spoken = ["recover", "--account", OTHER, "legal", "winner"];
    refused(&shell, &shell.run(&spoken), 2, "treat it as compromised");
    fs::write(shell.folder().join("key.json"), "{}").unwrap();
    let import = [
        "init",
        "--yes",
        "--not-tor-only",
        "--import-keystore",
        "key.json",
    ];
    refused(&shell, &shell.run(&import), 1, "key.json");
    let import = [
        "init",
        "--yes",
        "--not-tor-only",
        "--import-keystore",
        "none.json",
    ];
    refused(&shell, &shell.run(&import), 1, "none.json");
    let sealed = Shell::new();
    let key = sealed.home().join("keys/account.json");
    let import = [
        "init",
        "--yes",
        "--not-tor-only",
        "--import-keystore",
        key.to_str().unwrap(),
    ];
    let mut wrong = shell.command(&import);
    let wrong = Done::of(&wrong.env("OURSPACE_PASSWORD", "another").output().unwrap());
    refused(&shell, &wrong, 1, "account.json");
    assert!(
        wrong.err.contains("--keystore-password-file"),
        "{}",
        wrong.err
    );
    let signed = ["init", "--wallet", OTHER, "--signature", "0x00"];
    refused(
        &shell,
        &shell.run(&signed),
        1,
        "no device authorization is waiting",
    );

    let recover = ["recover", "--yes", "--account", OTHER, "--mnemonic", "-"];
    refused(
        &shell,
        &shell.run_with(&recover, "legal winner"),
        1,
        "2 words",
    );
    let with_record = [&recover[..], &["--record", "none.cbor"]].concat();
    refused(&shell, &shell.run_with(&with_record, LIST), 1, "none.cbor");
    fs::write(shell.folder().join("succession.cbor"), "mine").unwrap();
    refused(&shell, &shell.run_with(&recover, LIST), 1, "already exists");

    let answer = ["device", "join", "--answer", "ourspace-grant:aaaa"];
    refused(
        &shell,
        &shell.run(&answer),
        1,
        "is not waiting for a confirmation code",
    );
    let picture = ["device", "join", "--qr", "code.gif"];
    refused(&shell, &shell.run(&picture), 2, ".svg or .png");
    // The failed attempts do not block a valid one.
    let made = shell.run_with(&[&init[..], &["--json"]].concat(), LIST);
    assert_eq!(made.json()["account"], ACCOUNT);
}

#[test]
fn directory_with_unrelated_files_is_not_initialized() {
    let shell = Shell::empty();
    fs::create_dir(shell.home()).unwrap();
    let novel = shell.home().join("novel.txt");
    fs::write(&novel, "Once").unwrap();
    let commands: [&[&str]; 4] = [
        &["init", "--yes"],
        &["init", "--yes", "--not-tor-only", "--wallet", OTHER],
        &["device", "join"],
        &["recover", "--yes", "--account", OTHER, "--mnemonic", "-"],
    ];
    for command in commands {
        let done = shell.run_with(command, LIST);
        let err = done.refused(1);
        let home = shell.home();
        assert!(err.contains(home.to_str().unwrap()), "{err}");
        assert!(
            err.contains("contains other files") && err.contains("--home"),
            "{err}"
        );
        assert_eq!(fs::read_dir(&home).unwrap().count(), 1);
    }
    fs::remove_file(novel).unwrap();
    fs::remove_dir(shell.home()).unwrap();
    fs::write(shell.home(), "a file").unwrap();
    let done = shell.run(&["init", "--yes"]);
    assert!(done.refused(1).contains("is not a folder"), "{}", done.err);
}

#[test]
fn usage_errors_honor_json_flag() {
    let shell = Shell::empty();
    let wrong: [(&[&str], &str); 7] = [
        (&["--json", "pst"], "pst"),
        (&["post", "--json", "--nothing"], "--nothing"),
        (&["timeline", "--json", "--limit", "many"], "many"),
        (&["post", "--json", "--alt", "x"], "--media"),
        (&["device", "--json"], "requires a subcommand"),
        (&["--json", "device"], "missing command"),
        (&["show", "--json"], "<POST>"),
    ];
    for (arguments, part) in wrong {
        let done = shell.run(arguments);
        let message: Value = serde_json::from_str(done.refused(2)).unwrap();
        schema::holds("error", &message);
        assert_eq!(message["code"], 2);
        let text = message["error"].as_str().unwrap();
        assert!(text.contains(part), "{text}");
        assert!(
            !text.contains("Usage") && !text.starts_with("error"),
            "{text}"
        );
        assert!(done.out.is_empty());
    }
    // Errors are plain text if `--json` is absent or follows `--`.
    for arguments in [&["pst"][..], &["post", "--nothing", "--", "--json"]] {
        let done = shell.run(arguments);
        assert!(done.refused(2).contains("Usage:"), "{}", done.err);
    }
    for arguments in [&["--help", "--json"][..], &["--version", "--json"]] {
        assert!(shell.run(arguments).ok().contains("ourspace"));
    }
}

#[test]
fn wallet_init_prints_only_typed_data_to_stdout() {
    let shell = Shell::empty();
    let unasked = shell.run(&["init", "--wallet", OTHER]);
    refused(&shell, &unasked, 2, "--yes");
    let output = shell.run(&["init", "--yes", "--not-tor-only", "--wallet", OTHER]);
    let typed: Value = serde_json::from_str(output.ok()).unwrap();
    assert_eq!(typed["primaryType"], "DeviceKey");
    assert!(
        output.err.contains("successor phrase (shown only once"),
        "{}",
        output.err
    );
    let words = output
        .err
        .lines()
        .find(|line| line.split(' ').count() == 12);
    assert!(words.is_some(), "{}", output.err);
    let again = shell.run(&["init", "--yes", "--not-tor-only", "--wallet", OTHER]);
    assert_eq!(again.ok(), output.out);
}

#[test]
fn device_without_account_key_explains_where_to_sign() {
    let first = Shell::new();
    let second = Shell::empty();
    let code = second.json(&["device", "join"]);
    let device = code["device"].as_str().unwrap();
    let code = code["code"].as_str().unwrap();
    let added = first.json(&["device", "add", code, "--yes"]);
    let answer = added["answer"].as_str().unwrap();
    second.run(&["device", "join", "--answer", answer]).ok();

    let said = second.run(&["device", "renew"]);
    let there = format!("run `ourspace device renew {device}` there");
    assert!(said.err.contains(&there), "{}", said.err);
    assert!(
        said.err.contains("device join --answer CODE"),
        "{}",
        said.err
    );
    let said = second.run(&["device", "add", code, "--yes"]);
    assert!(
        said.err.contains("run `ourspace device add CODE` there"),
        "{}",
        said.err
    );
    let renewed = first.json(&["device", "renew", device]);
    let answer = renewed["answer"].as_str().unwrap();
    second.run(&["device", "join", "--answer", answer]).ok();

    // Invalid requests fail before the password is needed.
    first.run(&["device", "revoke", device]).ok();
    let without = |arguments: &[&str]| {
        let mut command = first.command(arguments);
        let output = command.env_remove("OURSPACE_PASSWORD").output().unwrap();
        assert_eq!(output.status.code(), Some(1), "{output:?}");
        String::from_utf8(output.stderr).unwrap()
    };
    assert!(without(&["device", "revoke", device]).contains("already revoked"));
    assert!(without(&["device", "revoke", OTHER]).contains("not a known device of this account"));
    assert!(without(&["device", "renew", OTHER]).contains("not a known device of this account"));

    fs::remove_file(first.home().join("keys/account.json")).unwrap();
    let said = first.run(&["device", "renew"]);
    assert!(
        said.err.contains("account.json, is missing"),
        "{}",
        said.err
    );
    assert!(said.err.contains("ourspace restore"), "{}", said.err);
}

#[test]
fn the_phone_app_of_an_old_tarball_does_not_block_the_data_directory() {
    let shell = Shell::empty();
    fs::create_dir_all(shell.home().join("webapp")).unwrap();
    shell.run(&["init", "--yes"]).ok();
}
