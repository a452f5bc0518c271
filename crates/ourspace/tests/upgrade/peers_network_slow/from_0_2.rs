//! Upgrades from release 0.2.0, which had friends and direct messages, but no groups, vault or moves.

use super::Archive;
use crate::{
    messages::{chats, direct::without_tox},
    nodes::until,
    owner::{beside, follow_of, has_banner, is_notified},
    tox::conversation,
};

#[test]
fn a_guardian_follows_a_move_and_reads_the_share_that_it_stored_before() {
    let archive = Archive::open("0.2.0-move");
    let successor = without_tox(archive.resume("successor"));
    let upgraded = beside(archive.resume("home"), &successor);
    until("the move", || {
        !follow_of(&upgraded, &successor.account).is_null()
    });
    until("the share", || {
        upgraded.shell.json(&["guardians"])["guarding"][0]["account"] == archive.text("friend")
    });
    assert_eq!(upgraded.shell.json(&["vault"])["state"], "not_set_up");
    assert_eq!(upgraded.shell.json(&["vault", "on"])["state"], "on");
}

#[test]
fn a_node_offers_the_vault_and_reports_only_a_friends_new_device() {
    let archive = Archive::open("0.2.0-friends");
    let upgraded = without_tox(archive.resume("home"));
    assert!(has_banner(&upgraded, "Turn the vault on"));
    // This exchange also gives the node time to record the devices that Ada already has.
    let mut ada = beside(archive.resume("friend"), &upgraded);
    until("the receipt", || {
        conversation(&upgraded, &ada.account, "status") == ["delivered"; 3]
    });
    ada.kill();
    assert!(!is_notified(&upgraded, "friend_device"));

    let shell = archive.empty_shell();
    let init = ["init", "--yes", "--not-tor-only", "--mnemonic", "-"];
    shell.run_with(&init, archive.text("phrase")).ok();
    let _new_device = beside(shell, &upgraded);
    until("the alert", || is_notified(&upgraded, "friend_device"));
}

#[test]
fn a_contact_keeps_its_messages_delivers_the_queued_one_and_joins_a_group() {
    let archive = Archive::open("0.2.0-friends");
    let upgraded = without_tox(archive.resume("home"));
    let ada = beside(archive.resume("friend"), &upgraded);
    let texts = ["Question", "Answer", "Undelivered"];
    chats::show(&[&ada], &upgraded.account, &texts);
    chats::show(&[&upgraded], &ada.account, &texts);
    assert_eq!(upgraded.texts(&ada.account), ["Before the upgrade"]);
    chats::join(&upgraded, archive.text("group"));
    chats::agree(&[&ada, &upgraded]);

    // Release 0.2.0 could not receive reactions.
    let question = conversation(&ada, &upgraded.account, "id").remove(0);
    ada.shell
        .run(&["message", "react", &upgraded.account, &question, "👍"])
        .ok();
    until("the reaction", || {
        let messages = upgraded.shell.json(&["message", "list", &ada.account]);
        messages[0].to_string().contains('👍')
    });
}
