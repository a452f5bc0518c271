//! Theft, device approval and automatic backups, on real nodes. The clocks are set with libfaketime.

use std::fs;

use serde_json::json;

use crate::{
    chain::{list, text},
    messages::direct::without_tox,
    nodes::{self, Node, until},
    observed::{befriend, reaches},
    owner::{
        self, Phrases, beside, follow_of, has_banner, is_notified, moved, reaches_reader, reads,
        set_clock,
    },
    served::Guest,
    tox::{conversation, send},
};

fn shows_venmo(node: &Node, account: &str) -> bool {
    Guest::enter(&node.app)
        .page(&format!("/at/{account}"))
        .contains("venmo.com")
}

/// Joins with the recovery phrase and another successor, revokes the owner's device, and posts.
fn steal(phrases: &Phrases, owner: &mut Node, friend: &Node) -> (Phrases, Node) {
    let stolen = Phrases {
        account: phrases.account.clone(),
        ..Phrases::create().0
    };
    let shell = crate::support::Shell::empty();
    let both = format!("{}\n{}", phrases.recovery, stolen.successor);
    shell
        .run_with(&["init", "--yes", "--mnemonic", "-"], &both)
        .ok();
    // A device that is there when a new friend first looks raises no alert.
    until("the friend's first look at the devices", || {
        let store = ourspace_store::Store::open_reader(&friend.shell.home()).unwrap();
        let known = store
            .read()
            .unwrap()
            .setting::<serde_json::Value>(&format!("friends.devices/{}", phrases.account));
        known.unwrap().is_some()
    });
    let thief = beside(shell, friend);
    until("the owner's alert", || is_notified(owner, "new_device"));
    assert!(has_banner(owner, "A new device has joined"));
    until("the friend's alert", || {
        is_notified(friend, "friend_device")
    });
    until("the feed", || reads(&thief, &phrases.account, "Second"));
    owner.kill();
    let revoke = ["device", "revoke", &owner::device(&owner.shell)];
    until("the revocation", || thief.shell.run(&revoke).code == 0);
    thief.shell.run(&["friend", "confirm"]).ok();
    thief.shell.run(&["profile", "--pay", "venmo=thief"]).ok();
    thief.post(&["Send me money"]);
    until("the thief's post", || {
        reads(friend, &phrases.account, "Send me money")
    });
    friend.wait_for_feed(&thief);
    assert!(shows_venmo(friend, &phrases.account));
    assert!(reaches_reader(friend, &thief, "Before the recovery"));
    (stolen, thief)
}

/// A friend stops encrypting at once, and gets everything back with one confirmation.
fn friend_confirms(friend: &Node, heir: &Node, thief: &Node) {
    let old = &thief.account;
    assert!(is_notified(friend, "moved") && !shows_venmo(friend, old));
    assert!(!reaches_reader(friend, thief, "After the recovery"));
    let refused = friend.shell.run(&["message", "send", old, "Hello?"]);
    assert!(
        refused.refused(1).contains(&heir.account),
        "{}",
        refused.err
    );
    let app = Guest::enter(&friend.app);
    for page in ["/friends".to_owned(), format!("/messages/{old}")] {
        assert!(app.page(&page).contains("This account has moved"), "{page}");
    }
    assert!(app.page("/moves").contains("Confirm new account"));
    assert_eq!(
        app.send("/moves", &[("account", old), ("action", "accept")])
            .status,
        303
    );
    reaches(heir, friend, "incoming");
    heir.shell.run(&["friend", "add", &friend.account]).ok();
    until("the friend's posts", || {
        reads(heir, &friend.account, "After the recovery")
    });
    assert_eq!(
        conversation(friend, &heir.account, "text"),
        ["An old message"]
    );
    assert!(!reads(thief, &friend.account, "After the recovery"));
}

/// The account before the theft: posts, a follow, a friend, a message and two more followers.
fn befriend_and_follow(owner: &Node, [friend, quiet, away]: [&Node; 3]) {
    let old = &owner.account;
    fs::write(owner.shell.folder().join("a.wav"), nodes::sound(1)).unwrap();
    owner.shell.run(&["profile", "--name", "Ada"]).ok();
    owner.post(&["First", "--media", "a.wav"]);
    owner.follow(&away.account, away);
    friend.follow(old, owner);
    away.follow(old, owner);
    quiet
        .shell
        .run(&["follow", old, "--quiet", "--peer", &friend.listen])
        .ok();
    befriend(owner, friend);
    send(owner, &friend.account, "An old message");
    owner.post(&["Second"]);
    for node in [friend, away, quiet] {
        until("the posts", || {
            reads(node, old, "First") && follow_of(node, old)["mirrored"] == true
        });
    }
    until("the message", || {
        conversation(owner, &friend.account, "status") == ["delivered"]
    });
}

/// A newcomer sees the thief's grants first, and so has to ask.
fn newcomer_asks(friend: &Node, old: &str, [new, rival]: [&str; 2]) {
    let newcomer = owner::node();
    newcomer.follow(old, friend);
    until("both claims", || {
        moved(&newcomer, old)["candidates"]
            .as_array()
            .is_some_and(|all| all.len() == 2)
    });
    until("the conflict", || {
        moved(&newcomer, old)["state"] == "undecided" && follow_of(&newcomer, rival).is_null()
    });
    assert!(
        newcomer
            .shell
            .run(&["moves", "accept", old])
            .refused(1)
            .contains("--to")
    );
    newcomer
        .shell
        .run(&["moves", "accept", old, "--to", &friend.account])
        .refused(1);
    newcomer
        .shell
        .run(&["moves", "accept", old, "--to", new])
        .ok();
    assert!(!follow_of(&newcomer, new).is_null());
}

fn sorted_names(folder: &std::path::Path) -> Vec<String> {
    let entries = fs::read_dir(folder).unwrap();
    let mut all: Vec<_> = entries
        .map(|entry| entry.unwrap().file_name().into_string().unwrap())
        .collect();
    all.sort();
    all
}

fn restores(newest: &std::path::Path, password: &std::path::Path) {
    let shell = crate::support::Shell::empty();
    shell
        .run(&[
            "restore",
            newest.to_str().unwrap(),
            "--password-file",
            password.to_str().unwrap(),
        ])
        .ok();
    assert_eq!(shell.json(&["timeline"])[0]["content_text"], "Backed up");
    assert_eq!(shell.json(&["backups"])["automatic"], json!(null));
}

fn restart(node: &mut Node, offset: &str) {
    node.stop();
    set_clock(&mut node.shell, offset);
    node.start();
}

#[test]
fn backups_are_made_daily_and_rotated_and_a_missing_folder_is_reported() {
    let mut ada = owner::node();
    let folder = ada.shell.folder().join("backups");
    let names = || sorted_names(&folder);
    assert!(
        ada.shell
            .run(&["backups", "on", "backups"])
            .refused(1)
            .contains("does not exist")
    );
    assert!(
        ada.shell
            .run(&["backups", "on", "home/keys"])
            .refused(1)
            .contains("outside")
    );
    fs::create_dir(&folder).unwrap();
    fs::write(folder.join("z.backup"), "Not ours").unwrap();
    crate::schema::holds(
        "backups",
        &ada.shell.json(&["backups", "on", "backups", "--keep", "2"]),
    );
    fs::write(ada.shell.folder().join("new.txt"), "a much better password").unwrap();
    ada.shell
        .run(&["password", "--new-password-file", "new.txt"])
        .ok();
    ada.post(&["Backed up"]);
    for (offset, number) in [("+2d", "-0002-"), ("+0", "-0003-")] {
        restart(&mut ada, offset);
        until(number, || names().len() == 3 && names()[1].contains(number));
    }
    restores(
        &folder.join(&names()[1]),
        &ada.shell.folder().join("new.txt"),
    );
    assert!(
        Guest::enter(&ada.app)
            .page("/settings/recovery")
            .contains("Last backup:")
    );

    fs::rename(&folder, folder.with_extension("away")).unwrap();
    restart(&mut ada, "+3d");
    until("the problem", || {
        ada.shell.json(&["backups"])["problem"].is_string()
    });
    let problem = ada.shell.json(&["backups"])["problem"].take();
    assert!(text(&problem).contains("does not exist") && !folder.exists());
    assert!(has_banner(&ada, "automatic backup failed"));
    assert!(
        ada.shell
            .run(&["doctor"])
            .out
            .contains("the last automatic one failed")
    );
}

mod slow {
    use super::*;

    #[test]
    fn everyone_moves_to_the_owners_successor_and_not_to_the_thiefs() {
        let (phrases, shell) = Phrases::create();
        let old = &phrases.account;
        let mut owner = without_tox(shell);
        let mut friend = owner::node();
        let mut quiet = owner::node();
        let mut away = owner::node();
        befriend_and_follow(&owner, [&friend, &quiet, &away]);
        away.stop();

        let (stolen, mut thief) = steal(&phrases, &mut owner, &friend);
        assert!(conversation(&thief, &friend.account, "text").is_empty());
        let (rival, shell) = stolen.recover();
        let impostor = beside(shell, &friend);
        until("the thief's claim", || {
            moved(&friend, old)["state"] == "undecided"
        });
        assert!(
            follow_of(&friend, &rival.account).is_null() && is_notified(&friend, "move_conflict")
        );
        drop(impostor);

        let (new, shell) = phrases.recover();
        let mut heir = beside(shell, &friend);
        for (node, is_quiet) in [(&friend, false), (&quiet, true)] {
            until("the move", || {
                follow_of(node, &new.account)["quiet"] == is_quiet
            });
            assert!(follow_of(node, &rival.account).is_null());
        }
        until("the review", || {
            has_banner(&heir, "waiting for your review")
        });
        let held = heir.shell.json(&["moves", "review"]);
        let is_forged = |one: &&serde_json::Value| {
            ["money", "thief"]
                .iter()
                .any(|word| one.to_string().contains(word))
        };
        let forged = held.as_array().unwrap().iter().filter(is_forged);
        let except =
            Vec::from_iter(forged.flat_map(|one| ["--except", one["id"].as_str().unwrap()]));
        heir.shell
            .run(&[&["moves", "import", "--reviewed"], &except[..]].concat())
            .ok();
        until("the old posts", || {
            heir.texts(&new.account) == ["Second", "First"]
        });
        until("the old follows", || {
            !follow_of(&heir, &away.account).is_null()
        });
        until("the old media", || heir.shell.run(&["verify"]).code == 0);
        assert_eq!(heir.shell.json(&["profile"])["display_name"], "Ada");
        friend_confirms(&friend, &heir, &thief);
        assert!(
            !friend
                .shell
                .run(&["timeline"])
                .ok()
                .contains("Send me money")
        );

        newcomer_asks(&friend, old, [&new.account, &rival.account]);

        // Mailboxes have dropped the notice by now, and the successor is offline.
        for node in [&mut heir, &mut thief, &mut quiet, &mut friend] {
            node.stop();
        }
        for node in [&mut friend, &mut away] {
            set_clock(&mut node.shell, "+60d");
            node.start();
        }
        away.dial(&friend);
        until("the late move", || reads(&away, &new.account, "Second"));
        assert_eq!(moved(&away, old)["successor"], new.account);
    }

    #[test]
    fn a_device_gets_history_after_the_delay_and_a_message_says_why_it_waits() {
        let (phrases, shell) = Phrases::create();
        let mut ada = without_tox(shell);
        let mut bea = owner::node();
        befriend(&ada, &bea);
        send(&ada, &bea.account, "Earlier");
        until("the delivery", || {
            conversation(&ada, &bea.account, "status") == ["delivered"]
        });
        let mut second = beside(phrases.restore().1, &ada);
        until("the alert", || is_notified(&ada, "new_device"));
        for node in [&mut bea, &mut second, &mut ada] {
            node.stop();
            set_clock(&mut node.shell, "+73h");
        }
        ada.start();
        second.start();
        second.dial(&ada);
        until("the history", || {
            conversation(&second, &bea.account, "text") == ["Earlier"]
        });
        assert!(
            list(&ada.shell.json(&["device", "list"]))
                .iter()
                .all(|one| one["approval"] == "approved")
        );

        set_clock(&mut bea.shell, "+400d");
        bea.shell.run(&["device", "renew"]).ok();
        let waiting = bea
            .shell
            .json(&["message", "send", &ada.account, "A year later"]);
        assert_eq!(
            [&waiting["status"], &waiting["waiting"]],
            ["waiting", "expired"]
        );
    }
}
