//! Upgrades from releases 0.3.0 and 0.4.0: mirrors, groups, scheduled articles and website settings.

use std::fs;

use super::{Archive, draft_titles};
use crate::{
    messages::{
        chats::{self, agree, chat, group},
        direct::without_tox,
    },
    nodes::until,
    owner::beside,
    tox::send,
};

const MINUTE: i64 = 60;
const DAY: i64 = 24 * 60 * MINUTE;

fn check_mirror(name: &str) {
    let archive = Archive::open(name);
    let mirror = archive.start_mirror();
    // The other user still follows this one, so the feed stays.
    let followed = archive.text("followed");
    mirror.shell.run(&["host", "remove", followed]).ok();
    assert_eq!(mirror.texts(followed), ["Styled"]);

    let user = beside(archive.resume("home"), &mirror);
    user.post(&["Still hosted"]);
    user.shell.run(&["host", "wait"]).ok();
    assert_eq!(
        mirror.texts(&user.account),
        ["Still hosted", "Before the upgrade"]
    );
    assert_eq!(mirror.texts(followed), ["Styled"]);
}

#[test]
fn a_0_3_mirror_keeps_every_users_feeds() {
    check_mirror("0.3.0-mirror");
}

#[test]
fn a_0_4_mirror_keeps_every_users_feeds() {
    check_mirror("0.4.0-mirror");
}

#[test]
fn a_0_4_mirror_restores_the_backup_of_a_0_4_device() {
    let archive = Archive::open("0.4.0-mirror");
    let restored = archive.restore_from(&archive.start_mirror());
    assert_eq!(
        restored.json(&["whoami"])["account"],
        archive.text("account")
    );
    assert_eq!(draft_titles(&restored), ["Only in the backup"]);
}

/// The member has stored a handover and a join by link, which its release did not fully parse.
fn check_member(name: &str) {
    let archive = Archive::open(name);
    let id = archive.text("group");
    let upgraded = without_tox(archive.resume("home"));
    let owner = beside(archive.resume("owner"), &upgraded);
    let newcomer = beside(archive.resume("newcomer"), &upgraded);
    let all = [&upgraded, &owner, &newcomer];
    agree(&all);
    assert_eq!(group(&upgraded)["name"], "Cousins");

    chat(&owner, &["owner", id, &upgraded.account]);
    for node in all {
        until("the handover", || group(node)["owner"] == upgraded.account);
    }
    send(&upgraded, id, "After the upgrade");
    chats::show(&all, id, &["Before the upgrade", "After the upgrade"]);
}

#[test]
fn a_0_3_member_keeps_its_group_and_gets_a_handover() {
    check_member("0.3.0-member");
}

#[test]
fn a_0_4_member_keeps_its_group_and_gets_a_handover() {
    check_member("0.4.0-member");
}

#[test]
fn a_0_4_group_with_an_open_link_stays_whole() {
    let archive = Archive::open("0.4.0-link");
    let id = archive.text("group");
    let ada = without_tox(archive.resume("home"));
    let bob = beside(archive.resume("friend"), &ada);
    agree(&[&ada, &bob]);
    assert_eq!(group(&bob)["owner"], ada.account);
    send(&ada, id, "After the upgrade");
    chats::show(
        &[&ada, &bob],
        id,
        &["Before the upgrade", "After the upgrade"],
    );
}

#[test]
fn a_0_4_group_link_admits_nobody() {
    let archive = Archive::open("0.4.0-ticket");
    let shell = archive.resume("home");
    // A copy forgets its invitations, but a data directory that is upgraded in place does not.
    let home = ourspace_node::Home::open(&shell.home()).unwrap();
    home.store()
        .write(|writer| writer.remove_setting("invitation.salt"))
        .unwrap();
    drop(home);
    let ada = without_tox(shell);
    let newcomer = archive.empty_shell();
    newcomer.run(&["init", "--yes"]).ok();
    let cy = beside(newcomer, &ada);
    let link = archive.text("link");
    assert_eq!(
        cy.shell.json(&["invite", "accept", link])["state"],
        "waiting"
    );
    assert_eq!(group(&ada)["members"].as_array().unwrap().len(), 1);
    assert_eq!(ada.shell.json(&["invite", "list"]), serde_json::json!([]));
}

/// Release 0.3.0 stored no confirmed time, so a node without peers counts from when the draft was saved.
#[test]
fn a_0_3_scheduled_article_is_published_unless_the_clock_has_jumped() {
    let archive = Archive::open("0.3.0-blog");
    let mut shell = archive.unpack("home");
    archive.set_clock(&mut shell, 45 * MINUTE);
    let mut node = without_tox(shell);
    until("the first article", || {
        draft_titles(&node.shell) == ["Later"]
    });
    assert_eq!(node.shell.json(&["timeline"])[0]["title"], "Soon");

    node.kill();
    archive.set_clock(&mut node.shell, 3 * DAY);
    node.start();
    until("the wait for a peer", || {
        let problem = node.shell.json(&["drafts"])[0]["problem"].to_string();
        problem.contains("confirm the time")
    });
    assert_eq!(node.texts(&node.account).len(), 1);
}

#[test]
fn the_website_settings_of_0_3_survive_a_change() {
    let shell = Archive::open("0.3.0-blog").unpack("home");
    assert_eq!(shell.json(&["website"])["title"], "Owl notes");
    shell.run(&["website", "--title", "Night notes"]).ok();
    let settings = shell.json(&["website"]);
    assert_eq!(settings["title"], "Night notes");
    assert_eq!(settings["theme"], "magazine");
    shell.run(&["website", "publish", "site"]).ok();
    let style = fs::read_to_string(shell.folder().join("site/site.css")).unwrap();
    assert!(style.contains("p { color: red }"), "{style}");
}
