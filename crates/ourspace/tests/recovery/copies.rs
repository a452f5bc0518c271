//! Data directories that come back from a copy, a disk image or a backup, on real nodes.

use std::{fs, process::Command};

use serde_json::json;

use crate::{
    chain::{list, text},
    messages::{
        chats,
        direct::{catches_up, second_device, without_tox},
    },
    nodes::{Node, until},
    observed::befriend,
    owner::{self, Phrases, beside, has_banner, reaches_reader, reads},
    schema,
    served::{Guest, Program},
    support::Shell,
    tox::{conversation, follow_each_other, last, send},
};

/// Copies a data directory with its times and permissions.
pub(crate) fn copy(from: &Shell) -> Shell {
    let to = Shell::empty();
    let status = Command::new("cp")
        .arg("-a")
        .args([from.home(), to.home()])
        .status();
    assert!(status.unwrap().success());
    to
}

/// Waits for the lost history with its removal, and then confirms the friends that are left.
fn merge_and_confirm(ada: &Node, kept: &Node) {
    until("the lost history", || {
        reads(ada, &ada.account, "Between") && ada.shell.json(&["held"])["paused"] == false
    });
    ada.shell.run(&["friend", "confirm"]).ok();
    until("the new post", || reads(kept, &ada.account, "Early"));
}

fn comes_back(is_image: bool) {
    let [mut lost, mut kept, removed] = [(); 3].map(|()| owner::node());
    removed.follow(&lost.account, &lost);
    befriend(&lost, &kept);
    befriend(&lost, &removed);
    assert!(reaches_reader(&lost, &removed, "Before"));
    lost.stop();
    let shell = copy(&lost.shell);
    lost.shell.run(&["friend", "remove", &removed.account]).ok();
    lost.post(&["Between"]);
    lost.start();
    for one in [&kept, &removed] {
        lost.dial(one);
        one.wait_for_feed(&lost);
    }
    lost.kill();
    if is_image {
        let store = ourspace_store::Store::open(&shell.home()).unwrap();
        store
            .write(|writer| writer.remove_setting("node.fingerprint"))
            .unwrap();
    }
    assert_eq!(
        shell.run(&["status"]).ok().contains("was copied"),
        !is_image
    );
    let posted = shell.run(&["post", "--audience", "friends", "Early"]);
    assert_eq!(posted.err.contains("was copied"), !is_image);

    let ada = beside(shell, &kept);
    ada.dial(&removed);
    until("the warning", || has_banner(&ada, "copied or restored"));
    merge_and_confirm(&ada, &kept);
    assert!(!reaches_reader(&ada, &removed, "Late"));
    assert!(is_image || !reads(&removed, &ada.account, "Early"));
    until("the end of the warnings", || {
        ada.shell.json(&["status"])["warnings"] == json!([])
    });
    kept.kill();
    let newcomer = owner::node();
    newcomer.follow(&ada.account, &ada);
    until("the old post", || reads(&newcomer, &ada.account, "Between"));
}

#[test]
fn a_copy_keeps_both_histories_and_a_removed_friend_reads_nothing() {
    comes_back(false);
}

fn held(shell: &Shell) -> Vec<String> {
    let view = shell.json(&["held"]);
    schema::holds("held", &view);
    list(&view["items"])
        .iter()
        .map(|one| text(&one["id"]).to_owned())
        .collect()
}

#[test]
fn held_items_are_reviewed_in_the_app_the_api_and_the_cli() {
    let original = Shell::new();
    let to = format!("0x{}", "1".repeat(40));
    for text in ["<b>one</b>", "two"] {
        original.run(&["message", "send", &to, text]).ok();
    }
    fs::write(original.folder().join("a.md"), "# Later").unwrap();
    original
        .run(&["article", "a.md", "--at", "2099-01-01T00:00:00Z"])
        .ok();
    let node: Node = without_tox(copy(&original));
    let ids = held(&node.shell);
    let guest = Guest::enter(&node.app);
    let page = guest.page("/held");
    assert!(page.contains("Stop waiting") && page.contains("Later") && !page.contains("<b>one"));
    assert_eq!(node.shell.json(&["drafts"])[0]["scheduled"], false);

    guest.send("/held", &[("action", "discard"), ("id", &ids[0])]);
    let token = |scope| {
        Program::new(
            &guest,
            &[
                ("name", scope),
                ("writes", "1"),
                ("admin", "1"),
                (scope, "1"),
            ],
        )
    };
    let line = format!("PUT /api/v1/held/{}", ids[1]);
    assert_eq!(token("friends").call(&line, "", "").status, 403);
    let program = token("messages");
    assert_eq!(
        [(); 2].map(|()| program.call(&line, "", "").status),
        [200, 404]
    );
    node.shell.run(&["held", "send", "--all"]).ok();
    assert_eq!(
        node.shell.json(&["held", "resume"]),
        json!({"paused": false, "items": []})
    );
    assert_eq!(conversation(&node, &to, "text"), ["two"]);
    assert_eq!(node.shell.json(&["drafts"])[0]["scheduled"], true);
}

mod slow {
    use super::*;

    #[test]
    fn a_disk_image_asks_its_peers_before_it_announces_a_post() {
        comes_back(true);
    }

    #[test]
    fn a_copy_does_not_take_the_word_of_a_removed_friend_alone() {
        let [mut lost, mut kept, mut removed] = [(); 3].map(|()| owner::node());
        removed.follow(&lost.account, &lost);
        befriend(&lost, &kept);
        befriend(&lost, &removed);
        assert!(reaches_reader(&lost, &removed, "Before"));
        lost.stop();
        removed.kill();
        let shell = copy(&lost.shell);
        lost.shell.run(&["friend", "remove", &removed.account]).ok();
        lost.post(&["Between"]);
        lost.start();
        lost.dial(&kept);
        kept.wait_for_feed(&lost);
        lost.kill();
        kept.kill();
        removed.start();

        let ada = beside(shell, &removed);
        ada.post(&["--audience", "friends", "Early"]);
        // Longer than a copy waits after enough mirrors have connected.
        std::thread::sleep(std::time::Duration::from_secs(25));
        assert!(has_banner(&ada, "copied or restored"));
        kept.start();
        ada.dial(&kept);
        merge_and_confirm(&ada, &kept);
        assert!(!reaches_reader(&ada, &removed, "Late") && !reads(&removed, &ada.account, "Early"));
    }

    #[test]
    fn another_device_cannot_share_the_post_of_a_copy_before_its_friends_are_confirmed() {
        let [mut lost, bea] = [(); 2].map(|()| owner::node());
        bea.follow(&lost.account, &lost);
        let laptop = second_device(&lost);
        befriend(&lost, &bea);
        assert!(reaches_reader(&lost, &laptop, "Before"));
        laptop.dial(&bea);
        lost.stop();

        let ada = beside(copy(&lost.shell), &laptop);
        ada.dial(&bea);
        // A paused copy is no source, so this post waits for the end of the pause.
        laptop.post(&["--audience", "friends", "Meanwhile"]);
        until("the post", || reads(&ada, &ada.account, "Meanwhile"));
        until("the end of the pause", || {
            ada.shell.json(&["held"])["paused"] == false
        });
        let laptop_reads = reaches_reader(&ada, &laptop, "Early");
        // This makes the laptop send every key that it has, as it does after a restore.
        let share = ["friend", "add", &bea.account, "--history"];
        laptop.shell.run(&share).ok();
        assert!(reaches_reader(&laptop, &bea, "From the laptop"));
        assert!(!reads(&bea, &ada.account, "Early") && !laptop_reads);
        ada.shell.run(&["friend", "confirm"]).ok();
        for reader in [&laptop, &bea] {
            until("the post", || reads(reader, &ada.account, "Early"));
        }
    }

    #[test]
    fn a_repair_neither_makes_nor_hides_a_copy() {
        let original = Shell::new();
        original.run(&["post", "Hello"]).ok();
        for (shell, is_copy) in [(&copy(&original), true), (&original, false)] {
            crate::recovery::data::overwrite(&shell.home().join("store.db"), 0, 40);
            assert_eq!(shell.json(&["repair"])["database"], "copied");
            assert_eq!(shell.run(&["status"]).ok().contains("was copied"), is_copy);
        }
    }

    #[test]
    fn two_running_copies_lose_no_post() {
        let [mut first, bea] = [(); 2].map(|()| owner::node());
        bea.follow(&first.account, &first);
        catches_up(&bea, &first, "Before");
        first.stop();
        let shell = copy(&first.shell);
        first.start();
        first.dial(&bea);
        let second = beside(shell, &bea);
        first.post(&["First"]);
        second.post(&["Second"]);
        for node in [&bea, &first, &second] {
            until("both posts", || node.texts(&first.account).len() == 3);
        }
    }

    #[test]
    fn a_restored_backup_sends_no_message_before_its_review() {
        let [mut lost, mut bea] = [(); 2].map(|()| owner::node());
        follow_each_other(&lost, &bea);
        send(&lost, &bea.account, "hello");
        until("the receipt", || {
            last(&lost, &bea.account)["status"] == "delivered"
        });
        bea.stop();
        send(&lost, &bea.account, "canceled");
        send(&lost, &bea.account, "wanted");
        until("the outbox", || {
            last(&lost, &bea.account)["status"] == "sent"
        });
        let shell = chats::restore(&lost);
        lost.kill();
        bea.start();
        let ada = beside(shell, &bea);
        catches_up(&bea, &ada, "Back");
        ada.shell.run(&["held", "send", &held(&ada.shell)[1]]).ok();
        chats::show(&[&bea], &ada.account, &["hello", "wanted"]);
    }

    #[test]
    fn a_group_comes_back_from_the_phrase_and_passes_to_a_successor() {
        let (phrases, shell) = Phrases::create();
        let mut lost = without_tox(shell);
        let bea = owner::node();
        lost.post(&["Hello"]);
        let id = &chats::create(&[&lost, &bea]);
        // Her feed has the list of her groups, and later her move.
        bea.follow(&lost.account, &lost);
        send(&bea, id, "Before");
        chats::show(&[&lost], id, &["Before"]);
        until("the holder in her vault", || {
            owner::vault_has(&lost, "offered")
        });
        catches_up(&bea, &lost, "Last");
        lost.kill();
        send(&bea, id, "Meanwhile");
        let mut ada = beside(phrases.restore().1, &bea);
        until("the group", || chats::group(&ada)["state"] == "joined");
        chats::show(&[&ada], id, &["Before", "Meanwhile"]);
        ada.kill();

        let successor = beside(phrases.recover().1, &bea);
        chats::agree(&[&bea, &successor]);
        until("the handover", || {
            chats::group(&successor)["owner"] == successor.account
        });
        chats::chat(&successor, &["owner", id, &bea.account]);
        until("the next handover", || {
            chats::group(&bea)["owner"] == bea.account
        });
        let guest = Guest::enter(&bea.app);
        let program = Program::new(&guest, &[("name", "a"), ("writes", "1"), ("messages", "1")]);
        let line = format!("PUT /api/v1/chats/{id}/owner/{}", successor.account);
        assert_eq!(program.json(&line, "", "")["owner"], successor.account);
    }
}
