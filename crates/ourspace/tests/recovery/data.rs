//! Restores and repairs, on real nodes.

use std::{fs, os::unix::fs::FileExt as _, path::Path};

use crate::{
    chain::list,
    messages::direct::{second_device, without_tox},
    nodes::{self, Node, until},
    observed::befriend,
    owner::{self, Phrases, beside, has_banner, reaches_reader, reads},
    schema,
    served::Guest,
    support::{PASSWORD, Shell},
    tox::{conversation, send},
};

fn unconfirmed(node: &Node) -> usize {
    list(&node.shell.json(&["friend", "list"]))
        .iter()
        .filter(|one| one["unconfirmed"] == true)
        .count()
}

pub(crate) fn overwrite(path: &Path, at: u64, length: usize) {
    fs::File::options()
        .write(true)
        .open(path)
        .unwrap()
        .write_all_at(&vec![0x55; length], at)
        .unwrap();
}

/// Damages the pages of a database that contain a text, in any letter case.
fn overwrite_pages(database: &Path, text: &str) {
    let bytes = fs::read(database).unwrap();
    let size = usize::from(u16::from_be_bytes([bytes[16], bytes[17]]));
    for (at, page) in bytes.chunks(size).enumerate() {
        if page
            .windows(text.len())
            .any(|word| word.eq_ignore_ascii_case(text.as_bytes()))
        {
            overwrite(database, (at * size) as u64, size);
        }
    }
}

/// An account with a sound, a friend who mirrors it, a friends-only post and a message.
fn mirrored() -> (Node, Node) {
    let ada = owner::node();
    let bea = owner::node();
    fs::write(ada.shell.folder().join("a.wav"), nodes::sound(1)).unwrap();
    ada.post(&["Public", "--media", "a.wav"]);
    befriend(&ada, &bea);
    ada.post(&["--audience", "friends", "Encrypted"]);
    bea.post(&["Theirs"]);
    send(&ada, &bea.account, "A message");
    until("the delivery", || {
        conversation(&ada, &bea.account, "status") == ["delivered"]
    });
    until("the sound", || {
        bea.followed(&ada.account)["media_bytes"].as_u64() > Some(0)
    });
    (ada, bea)
}

#[test]
fn a_damaged_file_is_fetched_again_by_its_author_and_by_a_follower() {
    let (ada, bea) = mirrored();
    for node in [&ada, &bea] {
        for entry in fs::read_dir(node.shell.home().join("files")).unwrap() {
            overwrite(&entry.unwrap().path(), 500, 100);
        }
        assert!(node.shell.run(&["doctor"]).out.contains("ourspace repair"));
        let saved = node.shell.run(&["backup", "a.backup"]);
        assert!(
            saved.code == 0
                && saved.err.contains("ourspace repair")
                && has_banner(node, "damaged data")
        );
        let report = node.shell.json(&["repair"]);
        schema::holds("repair", &report);
        assert_eq!(
            (&report["database"], list(&report["damaged_files"]).len()),
            (&"intact".into(), 1)
        );
        until("the file", || {
            node.shell.json(&["status"])["media_files"] == 1
        });
        node.shell.run(&["verify"]).ok();
        assert!(!has_banner(node, "damaged data"));
    }
}

#[test]
fn a_damaged_schema_loses_no_table_of_a_new_or_a_restored_database() {
    let new = Shell::new();
    let restored = Shell::empty();
    let other = crate::chain::STRANGER;
    new.run(&["message", "send", other, "Only here"]).ok();
    new.run(&["backup", "a.backup"]).ok();
    restored
        .run(&["restore", new.folder().join("a.backup").to_str().unwrap()])
        .ok();
    for (shell, marker) in [
        (&new, "CREATE TABLE message "),
        (&restored, "SQLite format 3"),
    ] {
        ourspace_store::Store::open(&shell.home())
            .unwrap()
            .empty_log()
            .unwrap();
        overwrite_pages(&shell.home().join("store.db"), marker);
        assert_eq!(shell.json(&["repair"])["database"], "copied", "{marker}");
        assert_eq!(
            shell.json(&["message", "list", other])[0]["text"],
            "Only here"
        );
    }
}

#[test]
fn the_app_renews_a_device_from_the_phrase_after_an_earlier_revocation() {
    let (phrases, shell) = Phrases::create();
    let ada = without_tox(shell);
    ada.post(&["Hello"]);
    let lost = owner::device(&second_device(&ada).shell);
    ada.shell.run(&["device", "revoke", &lost]).ok();
    let mut shell = phrases.restore().1;
    // With the password, the node would renew itself.
    shell
        .env
        .push(("OURSPACE_PASSWORD", "not the password".to_owned()));
    let new = beside(shell, &ada);
    until("the banner", || has_banner(&new, "until it is renewed"));
    let app = Guest::enter(&new.app);
    let device = owner::device(&new.shell);
    assert!(
        app.page("/devices")
            .contains(&format!("value=\"{device}\""))
    );
    let fields = [
        ("what", "renew"),
        ("device", &device),
        ("password", PASSWORD),
    ];
    assert_eq!(app.send("/devices", &fields).status, 303);
    until("the posts", || reads(&new, &ada.account, "Hello"));
    assert!(!has_banner(&new, "until it is renewed"));
}

#[test]
fn a_second_recovery_learns_that_the_first_successor_phrase_counts() {
    let phrases = Phrases::create().0;
    let first = without_tox(phrases.recover().1);
    until("the banner", || {
        has_banner(&first, "has not been found and verified")
    });
    let second = beside(phrases.recover().1, &first);
    until("the banner", || {
        has_banner(&second, "already had a successor phrase")
    });
    assert!(!has_banner(&first, "already had a successor phrase"));
}

mod slow {
    use super::*;

    #[test]
    fn restored_friends_get_no_keys_until_the_user_confirms_them() {
        let mut lost = owner::node();
        let mut kept = owner::node();
        let removed = owner::node();
        befriend(&lost, &kept);
        removed.follow(&lost.account, &lost);
        befriend(&lost, &removed);
        lost.shell.run(&["backup", "a.backup"]).ok();
        lost.shell.run(&["friend", "remove", &removed.account]).ok();
        kept.wait_for_feed(&lost);
        lost.kill();
        kept.stop();

        let shell = Shell::empty();
        shell
            .run(&[
                "restore",
                lost.shell.folder().join("a.backup").to_str().unwrap(),
            ])
            .ok();
        // This ends the wait for newer posts, as its timeout does.
        shell.run(&["publish", "--as-here"]);
        let posted = shell.run(&["post", "--audience", "friends", "Before the sync"]);
        assert!(
            posted.code == 0 && posted.err.contains("may lack recent removals"),
            "{}",
            posted.err
        );
        kept.start();
        let restored = beside(shell, &kept);
        // A follower supplies the removal, but cannot vouch for the rest of the list.
        until("the removal", || unconfirmed(&restored) == 1);
        assert!(!reads(&kept, &lost.account, "Before the sync"));
        restored.shell.run(&["friend", "confirm"]).ok();
        until("the post", || {
            reads(&kept, &lost.account, "Before the sync")
        });
        restored.dial(&removed);
        assert!(!reaches_reader(&restored, &removed, "After the sync"));
        assert!(!reads(&removed, &lost.account, "Before the sync"));
    }

    #[test]
    fn a_damaged_database_is_salvaged_and_filled_from_a_mirror() {
        let (mut ada, bea) = mirrored();
        let database = ada.shell.home().join("store.db");
        for (damage, outcome) in [
            ("header", "copied"),
            ("posts", "rebuilt"),
            ("all", "rebuilt"),
        ] {
            bea.wait_for_feed(&ada);
            ada.stop();
            ourspace_store::Store::open(&ada.shell.home())
                .unwrap()
                .empty_log()
                .unwrap();
            match damage {
                "header" => overwrite(&database, 0, 40),
                "posts" => overwrite_pages(&database, "Theirs"),
                _ => fs::remove_file(&database).unwrap(),
            }
            for command in [&["verify"][..], &["doctor"], &["backup", damage]] {
                let output = ada.shell.run(command);
                assert!(
                    output.code != 0 && (output.err + &output.out).contains("ourspace repair"),
                    "{damage}: {command:?}"
                );
            }
            assert_eq!(ada.shell.json(&["repair"])["database"], outcome, "{damage}");
            ada.start();
            ada.dial(&bea);
            until(damage, || {
                reads(&ada, &ada.account, "Encrypted")
                    && reads(&ada, &bea.account, "Theirs")
                    && ada.shell.json(&["held"])["paused"] == false
            });
            assert_eq!(unconfirmed(&ada) > 0, outcome == "rebuilt", "{damage}");
            ada.shell.run(&["friend", "confirm"]).ok();
            until("the sound", || ada.shell.run(&["verify"]).code == 0);
            assert_eq!(
                conversation(&ada, &bea.account, "text").len(),
                usize::from(damage != "all")
            );
            assert!(reaches_reader(&ada, &bea, damage));
        }
        assert!(ada.shell.home().join("damaged-1/store.db").exists());
    }
}
