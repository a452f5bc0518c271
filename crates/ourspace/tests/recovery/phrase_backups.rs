//! The backup file that the recovery phrase opens.

use std::fs;

use super::lost_keys::listed;
use crate::{
    account::app_accounts::beginning,
    chain::text,
    messages::direct::without_tox,
    mirrors::{
        backups::{join, restore},
        hosting::{close_laptop, code, mirror, user_of},
    },
    nodes::until,
    observed::befriend,
    owner::{Phrases, device, reads},
    served::Guest,
    support::{PASSWORD, Shell},
    tox::{conversation, send},
};

const PHOTO: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/demo/lake.jpg");

fn backed_up() -> (Phrases, Shell, Vec<u8>) {
    let (phrases, shell) = Phrases::create();
    shell.run(&["post", "A lake", "--media", PHOTO]).ok();
    shell.run(&["post", "A secret", "--audience=friends"]).ok();
    shell.run(&["backup", "a.backup", "--for-phrase"]).ok();
    let bytes = fs::read(shell.folder().join("a.backup")).unwrap();
    (phrases, shell, bytes)
}

#[test]
fn it_restores_posts_and_media_as_a_new_device() {
    let (phrases, old, bytes) = backed_up();
    assert!(!bytes.windows(8).any(|part| part == b"A secret"));
    let new = Shell::empty();
    fs::write(new.folder().join("a.backup"), &bytes).unwrap();
    assert_eq!(
        restore(&new, &phrases.recovery, &["a.backup"]).json()["media"],
        true
    );
    assert!(new.run(&["timeline"]).ok().contains("A secret"));
    assert_eq!(new.json(&["verify"]), old.json(&["verify"]));
    assert_ne!(device(&new), device(&old));

    let shell = Shell::empty();
    let (_child, mut said) = beginning(&shell);
    let app = Guest::enter(text(&said()["app"]));
    let fields = [
        ("file", &bytes[..]),
        ("list", phrases.recovery.as_bytes()),
        ("password", PASSWORD.as_bytes()),
        ("again", PASSWORD.as_bytes()),
    ];
    let refusal = app.upload("/return/backup", &fields).text();
    assert!(refusal.contains("Your recovery phrase opens this backup"));
    assert_eq!(app.upload("/return/file", &fields).status, 303);
    assert!(app.page("/").contains("A secret"));
}

#[test]
fn a_wrong_phrase_or_file_is_named_and_leaves_nothing() {
    let (phrases, old, bytes) = backed_up();
    let again = old.run(&["backup", "a.backup", "--for-phrase"]);
    assert!(again.refused(1).contains("already exists"));
    old.run(&["backup", "b.backup"]).ok();
    let altered = |at: usize| {
        let mut bytes = bytes.clone();
        bytes[at] ^= 1;
        bytes
    };
    let new = Shell::empty();
    for (file, phrase, cause) in [
        (Vec::new(), &phrases.recovery, "not an OurSpace backup"),
        (
            fs::read(old.folder().join("b.backup")).unwrap(),
            &phrases.recovery,
            "with a password",
        ),
        (
            bytes[..bytes.len() - 1].to_vec(),
            &phrases.recovery,
            "damaged",
        ),
        (altered(30), &phrases.recovery, "damaged"),
        (altered(5_000), &phrases.recovery, "damaged"),
        (bytes.clone(), &phrases.successor, "not the recovery phrase"),
    ] {
        fs::write(new.folder().join("a.backup"), file).unwrap();
        let done = restore(&new, phrase, &["a.backup"]);
        assert!(
            done.code == 1 && done.err.contains(cause),
            "{cause}: {done:?}"
        );
        assert!(!new.home().exists());
    }
    assert!(
        new.run(&["restore", "a.backup"])
            .refused(2)
            .contains("--mnemonic -")
    );
}

#[test]
fn a_backup_from_before_a_revocation_gives_a_device_that_works() {
    let mirror = mirror();
    let (words, shell) = Phrases::create();
    let mut first = join(shell, &code(&mirror.shell));
    let bea = user_of(&mirror);
    befriend(&first, &bea);
    first
        .shell
        .run(&["backup", "a.backup", "--for-phrase"])
        .ok();
    close_laptop(&mut first);
    let file = first.shell.folder().join("a.backup");
    let restored = || {
        let shell = Shell::empty();
        restore(&shell, &words.recovery, &[file.to_str().unwrap()]).ok();
        without_tox(shell)
    };
    let mut second = restored();
    until("the revocation", || {
        listed(&second, &first.shell)["state"] == "revoked"
    });
    close_laptop(&mut second);

    let third = restored();
    until("the renewal", || listed(&third, &third.shell)["epoch"] == 1);
    send(&bea, &third.account, "Still there?");
    until("the message", || {
        conversation(&third, &bea.account, "text") == ["Still there?"]
    });
    until("nothing to wait", || {
        third.shell.json(&["held"])["items"] == serde_json::json!([])
    });
    third.post(&["Back"]);
    until("the post", || reads(&bea, &third.account, "Back"));
}
