//! A released node and a current one follow each other. `cargo xtask compat` runs these
//! tests, and names the released binary in `OURSPACE_RELEASED`.

mod since_0_3;

use std::{env, fs};

use crate::{
    contacts,
    nodes::{self, Node, until},
    observed,
    support::Shell,
};

fn released() -> Shell {
    let shell = Shell::with_program(env::var_os("OURSPACE_RELEASED").unwrap().into());
    shell.run(&["init", "--yes"]).ok();
    shell
}

/// Posts with media, edits, deletions and replies reach a follower, whose mirror then serves
/// a newcomer while the author is offline.
fn follow_and_mirror(mut author: Node, follower: &Node, newcomer: &Node) {
    fs::write(author.shell.folder().join("a.wav"), nodes::sound(1)).unwrap();
    let first = author.post(&["Before the follow", "--media", "a.wav"]);
    let account = author.account.clone();
    follower.follow(&account, &author);
    author.follow(&follower.account, follower);
    let has = |node: &Node, texts: &[&str]| {
        let has_media = || node.followed(&account)["media_bytes"].as_u64() > Some(0);
        until(texts[0], || node.texts(&account) == texts && has_media());
    };
    has(follower, &["Before the follow"]);

    let second = author.post(&["Pushed"]);
    has(follower, &["Pushed", "Before the follow"]);
    author.shell.run(&["edit", &first, "Edited"]).ok();
    author.shell.run(&["delete", "--yes", &second]).ok();
    has(follower, &["Edited"]);

    let target = format!("ourspace:{account}/{first}");
    follower.post(&["A reply", "--reply-to", &target]);
    until("the reply", || author.answers(&target) == ["A reply"]);
    until("the notification", || {
        author.unread().iter().any(|one| one["reason"] == "reply")
    });

    author.stop();
    newcomer.follow(&account, follower);
    has(newcomer, &["Edited"]);
    for node in [follower, newcomer] {
        node.shell.run(&["verify"]).ok();
    }
}

#[test]
fn a_released_node_follows_and_mirrors_a_current_one() {
    // Its records have a location that the release does not know.
    let author = crate::gittorrent::seeder(Shell::new());
    follow_and_mirror(author, &Node::of(released()), &Node::new());
}

#[test]
fn a_current_node_follows_and_mirrors_a_released_one() {
    follow_and_mirror(Node::of(released()), &Node::new(), &Node::of(released()));
}

#[test]
fn the_release_reads_polls_and_articles_and_verifies_a_websites_feed() {
    let ada = Node::new();
    let old = Node::of(released());
    old.follow(&ada.account, &ada);
    let poll = ada.post(&[
        "Lunch?",
        "--poll",
        "Pizza",
        "--poll",
        "Sushi",
        "--replies",
        "nobody",
    ]);
    ada.shell.run(&["vote", &poll, "1"]).ok();
    ada.shell.run(&["pin", &poll]).ok();
    crate::articles::bench(&ada.shell);
    until("both posts", || old.texts(&ada.account).len() == 2);
    let page = crate::served::Guest::enter(&old.app).page("/");
    // Since 0.3.0, releases show a poll and an article's card. Earlier ones show the text that stands in for them.
    let parts: &[&str] = match old.shell.run(&["article", "--help"]).code == 0 {
        true => &["Pizza", "A bench from"],
        false => &[
            "○ Pizza",
            "A bench from",
            "[^1]: Barely.",
            "Pines at the sawmill",
        ],
    };
    for part in parts {
        assert!(page.contains(part), "{part}");
    }
    ada.shell.run(&["website", "publish", "site"]).ok();
    old.shell
        .run(&[
            "verify",
            ada.shell.folder().join("site/feed").to_str().unwrap(),
        ])
        .ok();
}

#[test]
fn a_released_node_shows_an_event_and_its_cancellation_as_text() {
    let ada = Node::new();
    let old = Node::of(released());
    old.follow(&ada.account, &ada);
    let link = &crate::events::create(&ada.shell, &["--place", "Town hall", "--show-counts"]);
    let summary = "2041-05-01 19:00 (UTC+02:00)\n📍 Town hall";
    until("the event", || {
        old.texts(&ada.account) == [format!("📅 {summary}")]
    });
    crate::events::event(&ada.shell, &["cancel", link]);
    until("the cancellation", || {
        old.texts(&ada.account) == [format!("📅 CANCELED: {summary}")]
    });
}

#[test]
fn the_release_verifies_a_current_export() {
    let current = Shell::new();
    let old = released();
    current.run(&["post", "Exported today"]).ok();
    let site = current.folder().join("site");
    current.run(&["export", site.to_str().unwrap()]).ok();
    let verified = old.json(&["verify", site.to_str().unwrap()]);
    assert_eq!(verified["account"], current.json(&["whoami"])["account"]);
}

#[test]
fn a_released_node_mirrors_a_long_screenshot_and_a_large_file() {
    let author = Node::new();
    let old = Node::of(released());
    let image = image::RgbImage::new(400, 4_000);
    image.save(author.shell.folder().join("long.png")).unwrap();
    let large = crate::gittorrent::recording(&author.shell, 12_000_000);
    author.post(&[
        "Both",
        "--media",
        "long.png",
        "--media",
        large.to_str().unwrap(),
    ]);
    old.follow(&author.account, &author);
    until("the media", || {
        crate::gittorrent::has_media(&old, &author.account)
    });
    old.shell.run(&["verify"]).ok();
}

/// What only release 0.1.0 lacks.
mod only_0_1 {
    use super::*;

    #[test]
    fn an_upgraded_home_is_indexed_again_and_updates_its_old_export() {
        let old = released();
        let mut new = Shell::empty();
        let id = old.json(&["post", "我们去公园散步"])["id"].clone();
        assert_eq!(old.json(&["search", "公园"]), serde_json::json!([]));
        let site = old.folder().join("site").display().to_string();
        let export = ["export", &site, "--base-url", "https://a.example/"];
        old.run(&export).ok();
        new.env
            .push(("OURSPACE_HOME", old.home().display().to_string()));
        assert_eq!(new.json(&["search", "公园"])[0]["id"], id);
        new.run(&["verify", &site]).ok();
        new.run(&["post", "After the upgrade"]).ok();
        new.run(&export).ok();
        new.run(&["verify", &site]).ok();
    }

    #[test]
    fn a_released_node_carries_requests_and_encrypted_posts_and_learns_nothing() {
        let released = env::var_os("OURSPACE_RELEASED").unwrap();
        let current = env!("CARGO_BIN_EXE_ourspace");
        observed::friends_and_followers(&[released.as_ref(), current.as_ref()]);
    }

    #[test]
    fn an_upgraded_node_reads_the_request_and_the_posts_that_it_stored_before() {
        let ada = Node::new();
        let mut old = Node::of(released());
        let sound = crate::served::sound();
        fs::write(ada.shell.folder().join("a.wav"), &sound).unwrap();
        let id = ada.post(&["--audience", "friends", "Encrypted", "--media", "a.wav"]);
        ada.post(&["Public"]);
        old.follow(&ada.account, &ada);
        ada.shell
            .run(&["friend", "add", &old.account, "--history"])
            .ok();
        until("the hint to upgrade", || {
            let is_hint = |one: &serde_json::Value| one.to_string().contains("Update OurSpace");
            old.unread().iter().any(is_hint) && old.texts(&ada.account) == ["Public"]
        });

        // The new program reads a data directory that the released node is still using.
        let mut shell = Shell::empty();
        shell
            .env
            .push(("OURSPACE_HOME", old.shell.home().display().to_string()));
        assert_eq!(shell.json(&["timeline"])[0]["content_text"], "Public");
        old.stop();
        let new = Node::of(shell);
        new.dial(&ada);
        observed::reaches(&new, &ada, "incoming");
        new.shell.run(&["friend", "add", &ada.account]).ok();
        until("the post", || {
            new.texts(&ada.account) == ["Public", "Encrypted"]
        });
        observed::seeks(&new, &format!("{}/{id}", ada.account), &sound);
        until("its file", || {
            new.followed(&ada.account)["media_bytes"].as_u64() > Some(0)
        });
    }

    #[test]
    fn released_nodes_are_unaffected_by_contact_discovery_and_show_starter_packs() {
        let hub = Node::of(released());
        let holder = contacts::joined(&hub);
        let old = Node::of(released());
        hub.post(&["From the release"]);
        old.follow(&hub.account, &hub);
        let (ada, _) = contacts::find_each_other(&hub);

        let preview = ada.shell.json(&["preview", &hub.account]);
        assert_eq!(preview["items"][0]["content_text"], "From the release");
        ada.shell
            .run(&["pack", "share", "Pack", &holder.account])
            .ok();
        old.follow(&ada.account, &ada);
        hub.post(&["Afterwards"]);
        until("the posts", || {
            old.texts(&hub.account).len() == 2
                && old.texts(&ada.account).concat().contains(&holder.account)
        });
        for node in [&hub, &old] {
            let counts = node.shell.json(&["status"])["counts"].clone();
            for name in [
                "rows_forged",
                "rows_refused",
                "peers_silenced",
                "lines_faulty",
            ] {
                assert!(counts[name].is_null(), "{counts}");
            }
            assert_eq!(
                fs::read_to_string(node.shell.folder().join("node.log")).unwrap(),
                ""
            );
        }
    }
}

/// The checks of the random histories find the faults of release 0.4.0.
mod only_0_4 {
    use super::*;
    use crate::peers_histories::{
        COPY_AMONG_STALE_PEERS, LOST_WHEN_SAFE, SCHEDULED_POST, Step, play,
    };

    fn shows(steps: &[Step], violation: &str) {
        let program = env::var_os("OURSPACE_RELEASED").unwrap();
        let outcome = play(program.as_ref(), steps);
        let is_found = outcome.violations.iter().any(|one| one.contains(violation));
        assert!(is_found, "{outcome:?}");
    }

    #[test]
    fn a_scheduled_post_reaches_a_removed_friend() {
        shows(SCHEDULED_POST, "the removed friend 1 reads");
    }

    #[test]
    fn a_copy_undoes_a_removal() {
        shows(COPY_AMONG_STALE_PEERS, "the removed friend 1 reads");
    }

    #[test]
    fn what_was_called_safe_is_lost() {
        shows(LOST_WHEN_SAFE, "the restore lacks");
    }
}

/// What an upgrade from release 0.2.0 adds to its friends and messages.
mod only_0_2 {
    use super::*;
    use crate::{
        messages::without_tox,
        owner::{self, Phrases, beside, follow_of, reaches_reader, reads},
        tox::{conversation, send},
    };

    #[test]
    fn a_released_friend_reads_posts_and_messages_and_follows_a_move_after_its_upgrade() {
        let (phrases, shell) = Phrases::create();
        let mut ada = without_tox(shell);
        let mut old = without_tox(released());
        let other = owner::node();
        old.follow(&ada.account, &ada);
        observed::befriend(&ada, &old);
        observed::befriend(&ada, &other);
        let set = [
            "guardians",
            "set",
            &old.account,
            &other.account,
            "--threshold",
            "2",
            "--mnemonic",
            "-",
        ];
        ada.shell.run_with(&set, &phrases.successor).ok();
        ada.post(&["Public"]);
        ada.post(&["--audience", "friends", "Encrypted"]);
        send(&ada, &old.account, "Hello");
        until("the post and the message", || {
            reads(&old, &ada.account, "Encrypted")
                && conversation(&old, &ada.account, "text") == ["Hello"]
        });
        assert!(reaches_reader(&old, &ada, "From the release"));
        assert_eq!(old.shell.json(&["friend", "stats"])["invalid"], 0);
        ada.kill();

        // The release mirrors the old feed for the successor, and can follow it by hand.
        let heir = beside(phrases.recover().1, &old);
        until("the old posts", || heir.texts(&heir.account) == ["Public"]);
        let by_hand = Node::of(released());
        by_hand.follow(&heir.account, &heir);
        until("the successor's posts", || {
            reads(&by_hand, &heir.account, "Public")
        });

        old.stop();
        let mut shell = Shell::empty();
        shell
            .env
            .push(("OURSPACE_HOME", old.shell.home().display().to_string()));
        let new = beside(shell, &heir);
        until("the move", || !follow_of(&new, &heir.account).is_null());
        until("the share", || {
            new.shell.json(&["guardians"])["guarding"][0]["account"] == ada.account
        });
        assert_eq!(new.shell.json(&["vault"])["state"], "not_set_up");
        assert_eq!(new.shell.json(&["vault", "on"])["state"], "on");
    }

    #[test]
    fn an_upgraded_node_offers_the_vault_and_reports_a_friends_new_device() {
        let (phrases, shell) = Phrases::create();
        let mut ada = without_tox(shell);
        let mut old = without_tox(released());
        observed::befriend(&ada, &old);
        assert!(reaches_reader(&ada, &old, "Before the upgrade"));
        ada.kill();
        old.stop();
        let mut shell = Shell::empty();
        shell
            .env
            .push(("OURSPACE_HOME", old.shell.home().display().to_string()));
        let new = without_tox(shell);
        assert!(owner::has_banner(&new, "Turn the vault on"));
        let home = ourspace_node::Home::open_reader(&old.shell.home()).unwrap();
        let known = format!("friends.devices/{}", ada.account);
        until("the list of devices", || {
            home.store()
                .read()
                .unwrap()
                .setting::<serde_json::Value>(&known)
                .unwrap()
                .is_some()
        });
        let _second = beside(phrases.restore().1, &new);
        until("the alert", || owner::is_notified(&new, "friend_device"));
    }

    #[test]
    fn a_released_contact_keeps_direct_messages_and_joins_a_group_after_its_upgrade() {
        use crate::{
            chats,
            tox::{contact, follow_each_other, last},
        };
        let ada = owner::node();
        let mut old = without_tox(released());
        follow_each_other(&ada, &old);
        send(&old, &ada.account, "Question");
        chats::show(&[&ada], &old.account, &["Question"]);
        let id = conversation(&ada, &old.account, "id").remove(0);
        assert_eq!(contact(&ada, "old_devices")[0], old.account);
        assert!(
            crate::served::Guest::enter(&ada.app)
                .page(&format!("/messages/{}", old.account))
                .contains("No forward secrecy")
        );
        chats::refuses(
            &ada.shell,
            &["message", "react", &old.account, &id, "👍"],
            "0.3 or later",
        );
        chats::chat(&ada, &["create", "Family", &old.account]);
        ada.shell
            .run(&["message", "send", &old.account, "Answer", "--reply-to", &id])
            .ok();
        until("the receipts", || {
            last(&ada, &old.account)["status"] == "delivered"
                && conversation(&old, &ada.account, "status") == ["delivered"; 2]
        });
        assert_eq!(old.shell.json(&["friend", "stats"])["invalid"], 0);

        old.stop();
        let mut shell = Shell::empty();
        shell
            .env
            .push(("OURSPACE_HOME", old.shell.home().display().to_string()));
        let old = without_tox(shell);
        old.dial(&ada);
        chats::join(&old, "Family");
        chats::agree(&[&ada, &old]);
        assert!(
            [&ada, &old]
                .iter()
                .all(|node| contact(node, "old_devices").is_null())
        );
    }
}

/// Friends and messages, which release 0.2.0 added.
mod since_0_2 {
    use super::*;
    use crate::{
        messages::without_tox,
        owner::{self, reaches_reader, reads},
        tox::{conversation, send},
    };

    #[test]
    fn released_and_current_friends_exchange_posts_and_messages() {
        let ada = owner::node();
        let old = without_tox(released());
        observed::befriend(&ada, &old);
        assert!(reaches_reader(&ada, &old, "From the current one"));
        assert!(reaches_reader(&old, &ada, "From the release"));
        send(&ada, &old.account, "Question");
        crate::chats::show(&[&old], &ada.account, &["Question"]);
        send(&old, &ada.account, "Answer");
        crate::chats::show(&[&ada], &old.account, &["Question", "Answer"]);
        assert_eq!(old.shell.json(&["friend", "stats"])["invalid"], 0);
    }

    #[test]
    fn a_released_device_and_a_current_one_share_friends_and_messages() {
        let old = without_tox(released());
        let bea = owner::node();
        observed::befriend(&old, &bea);
        send(&old, &bea.account, "Earlier");
        let new = crate::messages::second_device(&old);
        observed::reaches(&new, &bea, "friends");
        until("the history", || {
            conversation(&new, &bea.account, "text") == ["Earlier"]
        });
        new.post(&["--audience", "friends", "From the new one"]);
        for reader in [&old, &bea] {
            until("the post", || {
                reads(reader, &old.account, "From the new one")
            });
        }
    }
}
