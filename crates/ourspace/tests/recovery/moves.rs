//! Moves, new devices, the vault and guardians, on real nodes.

use serde_json::json;

use crate::{
    chain::{list, text},
    messages::direct::without_tox,
    nodes::{Node, until},
    observed::{befriend, reaches},
    owner::{self, Phrases, beside, follow_of, is_notified, moved, reaches_reader, reads},
    schema,
    served::{Guest, Program, after},
    support::{PASSWORD, Shell},
    tox::{conversation, send},
};

#[test]
fn followers_pass_through_a_chain_of_successors_and_undo_ends_the_follow() {
    let (first, shell) = Phrases::create();
    let (mut owner, follower) = (without_tox(shell), owner::node());
    follower.follow(&first.account, &owner);
    follower.wait_for_feed(&owner);
    owner.kill();
    let (second, shell) = first.recover();
    let heir = beside(shell, &follower);
    follower.wait_for_feed(&heir);
    let (third, shell) = second.recover();
    let _heir = beside(shell, &follower);
    until("the second move", || {
        !follow_of(&follower, &third.account).is_null()
    });
    follower.shell.run(&["moves", "undo", &second.account]).ok();
    assert!(follow_of(&follower, &third.account).is_null());
}

#[test]
fn the_recovery_phrase_alone_brings_back_friends_and_preferences_but_no_messages() {
    let (phrases, shell) = Phrases::create();
    let mut lost = Node::in_process(shell);
    let bea = Node::in_process(Shell::new());
    let [quiet, muted, blocked] = ["11", "22", "33"].map(|byte| format!("0x{}", byte.repeat(20)));
    befriend(&lost, &bea);
    lost.post(&["--audience", "friends", "Mine"]);
    bea.post(&["--audience", "friends", "Theirs"]);
    send(&lost, &bea.account, "A message");
    lost.shell
        .run(&["follow", &quiet, "--quiet", "--text-only"])
        .ok();
    lost.shell.run(&["purge", &blocked]).ok();
    Guest::enter(&lost.app).send("/do/mute", &[("account", &muted), ("back", "/")]);
    let mut second = beside(phrases.restore().1, &bea);
    let has_all = |node: &Node| {
        let page = Guest::enter(&node.app).page("/settings?tab=preferences");
        follow_of(node, &quiet)["text_only"] == true
            && page.contains(&muted)
            && page.contains(&blocked)
    };
    until("the preferences", || has_all(&second));
    until("the alert", || is_notified(&lost, "new_device"));
    assert!(conversation(&second, &bea.account, "text").is_empty());
    let app = Guest::enter(&lost.app);
    assert!(
        app.page("/devices")
            .contains("joined with your recovery phrase")
    );
    app.send(
        "/devices/approval",
        &[
            ("device", &owner::device(&second.shell)),
            ("approved", "true"),
        ],
    );
    until("the history", || {
        conversation(&second, &bea.account, "text") == ["A message"]
    });
    schema::holds("device-list", &lost.shell.json(&["device", "list"]));
    second.go_offline();
    lost.go_offline();

    let found = beside(phrases.restore().1, &bea);
    reaches(&found, &bea, "friends");
    until("the preferences", || has_all(&found));
    until("the posts", || {
        reads(&found, &found.account, "Mine") && reads(&found, &bea.account, "Theirs")
    });
    found.post(&["--audience=friends", "Back again"]);
    until("the post", || reads(&bea, &found.account, "Back again"));
    assert!(!is_notified(&found, "new_device"));
    inherits_the_commitment(&found);
}

/// A device from the phrase makes up a successor, but its next grant repeats the account's first.
fn inherits_the_commitment(found: &Node) {
    assert!(
        found
            .shell
            .run(&["status"])
            .ok()
            .contains("already had a successor phrase")
    );
    found.shell.run(&["device", "renew"]).ok();
    assert!(
        !found
            .shell
            .run(&["status"])
            .ok()
            .contains("successor phrase")
    );
}

/// Three guardians, of whom two are needed, and their codes.
fn guarded(phrases: &Phrases, ada: &Node) -> ([Node; 3], Vec<String>) {
    let guardians = [(); 3].map(|()| owner::node());
    guardians.iter().for_each(|one| befriend(one, ada));
    let set = |threshold, phrase| {
        let who = guardians.iter().map(|one| one.account.as_str());
        let arguments: Vec<&str> = [
            "guardians",
            "set",
            "--mnemonic",
            "-",
            "--threshold",
            threshold,
        ]
        .into_iter()
        .chain(who)
        .collect();
        ada.shell.run_with(&arguments, phrase)
    };
    assert!(
        set("4", &phrases.successor)
            .refused(1)
            .contains("threshold")
    );
    assert!(
        set("2", &phrases.recovery)
            .refused(1)
            .contains("not the successor phrase")
    );
    set("2", &phrases.successor).ok();
    until("the acknowledgements", || {
        list(&ada.shell.json(&["guardians"])["guardians"])
            .iter()
            .all(|one| one["stored"] == true)
    });
    schema::holds("guardians", &ada.shell.json(&["guardians"]));

    let codes = release(&guardians, ada);
    (guardians, codes)
}

/// The codes of all guardians. The owner learns of a release before any code is shown.
fn release(guardians: &[Node], ada: &Node) -> Vec<String> {
    let unasked = guardians[0]
        .shell
        .json(&["guardians", "release", &ada.account]);
    schema::holds("guardians-release", &unasked);
    assert_eq!(unasked["codes"], json!([]));
    until("the owner's alert", || is_notified(ada, "guardian_release"));
    assert!(
        Guest::enter(&ada.app)
            .page("/settings/recovery")
            .contains("Is releasing")
    );
    let code = |one: &Node| {
        let fields = [
            ("account", ada.account.as_str()),
            ("on", "1"),
            ("in_person", "1"),
            ("password", PASSWORD),
        ];
        let guest = Guest::enter(&one.app);
        assert!(
            !guest
                .send("/settings/release", &fields[..3])
                .text()
                .contains("data-copy")
        );
        after(
            &guest.send("/settings/release", &fields).ok().text(),
            "data-copy=\"",
        )
        .to_owned()
    };
    guardians.iter().map(code).collect()
}

#[test]
fn codes_from_enough_guardians_recover_an_account_in_the_cli_and_the_app() {
    let (phrases, shell) = Phrases::create();
    let mut ada = Node::in_process(shell);
    let (guardians, codes) = guarded(&phrases, &ada);
    ada.go_offline();
    let shell = Shell::empty();
    let arguments = ["recover", "--yes", "--json", "--mnemonic", "-"];
    let mistyped = format!("{}a", codes[1].replacen("share:", "share:a", 1));
    for (input, error) in [
        (codes[0].clone(), "2 codes"),
        (format!("{0}\n{0}", codes[0]), "only 1"),
        (format!("{}\n{mistyped}", codes[0]), "mistyped"),
        (
            format!("{}\n{}", codes[0], &codes[1][..60]),
            "code 2 is incomplete",
        ),
    ] {
        let refused = shell.run_with(&arguments, &input);
        assert!(
            refused.refused(1).contains(error) && shell.names().is_empty(),
            "{}",
            refused.err
        );
    }
    let saved = format!(
        "\u{feff}From Bea: {}\r\n\r\nFrom Cy: {} (by phone)\r\n",
        codes[2].to_uppercase(),
        codes[1]
    );
    let made = shell.run_with(&arguments, &saved).json();
    schema::holds("recover", &made);
    assert_eq!(
        (owner::words(&made["words"]), text(&made["continues"])),
        (phrases.successor, ada.account.as_str())
    );

    let shell = Shell::empty();
    let (_running, mut said) = crate::account::app_accounts::beginning(&shell);
    let app = Guest::enter(text(&said()["app"]));
    let list = codes[..2].join("\n");
    let fields = |list: &str| {
        app.upload(
            "/return/recover",
            &[
                ("list", list.as_bytes()),
                ("password", PASSWORD.as_bytes()),
                ("again", PASSWORD.as_bytes()),
            ],
        )
    };
    assert!(fields(&codes[0]).text().contains("More codes are needed"));
    assert_eq!(fields(&list).status, 303);
    assert_eq!(app.confirm_phrases().status, 303);
    shell.run(&["peers", "--dial", &guardians[0].listen]).ok();
    until("the move", || {
        moved(&guardians[0], &ada.account)["successor"] == made["account"]
    });
}

#[test]
fn tokens_need_the_right_scope_and_stay_out_of_backups() {
    let ada = Node::in_process(Shell::new());
    let bea = Node::in_process(Shell::new());
    befriend(&ada, &bea);
    let app = Guest::enter(&ada.app);
    let plain = Program::new(&app, &[("name", "plain"), ("writes", "1")]);
    let admin = Program::new(&app, &[("name", "admin"), ("writes", "1"), ("admin", "1")]);
    let json = "Content-Type: application/json\r\n";
    assert_eq!(
        plain
            .call(
                &format!("PATCH /api/v1/moderation/{}", bea.account),
                json,
                r#"{"blocked":true}"#
            )
            .status,
        403
    );
    for name in ["vault", "guardians", "backups"] {
        assert_eq!(
            plain.call(&format!("GET /api/v1/{name}"), "", "").status,
            403
        );
        schema::holds(name, &admin.json(&format!("GET /api/v1/{name}"), "", ""));
    }
    assert_eq!(
        admin.json("PUT /api/v1/vault", json, r#"{"enabled":false}"#)["state"],
        "off"
    );
    schema::holds("repair", &admin.json("POST /api/v1/repair", json, "{}"));
    reaches(&ada, &bea, "friends");

    ada.shell.run(&["backup", "ada.backup"]).ok();
    let shell = Shell::empty();
    shell
        .run(&[
            "restore",
            ada.shell.folder().join("ada.backup").to_str().unwrap(),
        ])
        .ok();
    let restored = Node::in_process(shell);
    let host = Guest::enter(&restored.app).host;
    assert_eq!(
        Program {
            host: &host,
            token: plain.token
        }
        .call("GET /api/v1/moves", "", "")
        .status,
        401
    );
}

mod slow {
    use super::*;

    #[test]
    fn a_move_can_be_undone_and_a_loop_or_a_forged_claim_moves_nothing() {
        let (ada, shell) = Phrases::create();
        let owner = Node::in_process(shell);
        let follower = Node::in_process(Shell::new());
        owner.post(&["Hello"]);
        follower.follow(&ada.account, &owner);
        follower.wait_for_feed(&owner);
        // Anyone can sign a statement with some phrase.
        let forged = Phrases {
            account: ada.account.clone(),
            ..Phrases::create().0
        };
        let forger = beside(forged.recover().1, &follower);
        until("the forger's warning", || {
            forger
                .shell
                .run(&["status"])
                .ok()
                .contains("no known record")
        });
        assert!(
            moved(&follower, &ada.account).is_null() && forger.texts(&forger.account).is_empty()
        );

        // The successor commits to the old account in turn.
        let shell = Shell::empty();
        shell
            .run_with(
                &["init", "--yes", "--mnemonic", "-"],
                &format!("{}\n{}", ada.successor, ada.recovery),
            )
            .ok();
        let bea = beside(shell, &follower);
        follower.follow(&bea.account, &bea);
        follower.wait_for_feed(&bea);
        let (heir, shell) = ada.recover();
        let announcer = beside(shell, &follower);
        until("the move", || {
            moved(&follower, &ada.account)["successor"] == heir.account
        });
        until("the owner's alert", || is_notified(&owner, "recovered"));
        drop(announcer);
        let back = Phrases {
            successor: ada.recovery.clone(),
            ..heir
        };
        let _looper = beside(back.recover().1, &follower);
        until("the loop", || {
            moved(&follower, &bea.account)["state"] == "undecided"
        });

        for (action, state) in [("undo", "undone"), ("trust", "trusted")] {
            follower.shell.run(&["moves", action, &ada.account]).ok();
            assert_eq!(moved(&follower, &ada.account)["state"], state);
            let sent = follower.shell.run(&["message", "send", &ada.account, "Hi"]);
            assert_eq!(sent.code == 0, action == "trust", "{}", sent.err);
        }
        assert!(follower.shell.run(&["timeline"]).ok().contains("Hello"));
    }

    #[test]
    fn without_the_vault_a_denied_device_reads_nothing_and_can_delete_what_it_cannot_read() {
        let (phrases, shell) = Phrases::create();
        let ada = Node::in_process(shell);
        let bea = Node::in_process(Shell::new());
        for (password, state) in [("wrong", "on"), (PASSWORD, "off")] {
            Guest::enter(&ada.app).send("/settings/vault", &[("password", password)]);
            assert_eq!(ada.shell.json(&["vault"])["state"], state);
        }
        schema::holds("vault", &ada.shell.json(&["vault", "off"]));
        befriend(&ada, &bea);
        let secret = ada.post(&["--audience", "friends", "Secret"]);
        let second = beside(phrases.restore().1, &ada);
        until("the alert", || is_notified(&ada, "new_device"));
        ada.shell
            .run(&["device", "deny", &owner::device(&second.shell)])
            .ok();
        until("the switch", || {
            second.shell.json(&["vault"])["state"] == "off"
        });
        second.shell.run(&["vault", "on"]).ok();
        until("the alert", || is_notified(&ada, "vault_on"));
        assert!(!reaches_reader(&ada, &second, "Later"));
        assert_eq!(second.shell.json(&["friend", "list"]), json!([]));

        let unreadable = second.shell.json(&["friend", "unreadable"]);
        schema::holds("friend-unreadable", &unreadable);
        assert_eq!(
            (list(&unreadable).len(), text(&unreadable[1]["id"])),
            (2, secret.as_str())
        );
        assert!(reads(&bea, &ada.account, "Secret"));
        second.shell.run(&["delete", "--yes", &secret]).ok();
        until("the deletion", || !reads(&bea, &ada.account, "Secret"));
    }
}
