//! A device that has been off asks the holders before it encrypts for a community, or shuts someone out of one.

use std::time::Duration;

use serde_json::{Value, json};

use super::{
    private::found,
    public::{self, community, go_offline, join, link, photo, post, posts, reaches, show},
    stores::decryptable,
};
use crate::{
    chain::{list, text},
    invitations::links::{choir, create, links, member_of, open, person},
    messages::{chats::refuses, direct::second_device, files},
    mirrors::hosting::{self, close_laptop, stable_mirror},
    nodes::{Node, until},
    owner::{device, set_clock},
    schema,
    served::Guest,
};

/// Runs a command that has to wait, and returns what it says about that.
pub(crate) fn waits(node: &Node, arguments: &[&str]) -> Value {
    let item = node.shell.json(arguments);
    schema::holds("held-item", &item);
    assert!(text(&item["waiting"]).contains("has yet to hear"), "{item}");
    item
}

/// The kinds of what waits, in the order of sending.
pub(crate) fn held(node: &Node) -> Vec<String> {
    let view = node.shell.json(&["held"]);
    schema::holds("held", &view);
    let kind = |one: &Value| text(&one["kind"]).to_owned();
    list(&view["items"]).iter().map(kind).collect()
}

#[test]
fn a_banned_member_reads_neither_a_scheduled_post_nor_one_typed_before_the_start() {
    let mirror = stable_mirror();
    let [ada, mut bob, eve] = ["Ada", "Bob", "Eve"].map(|name| member_of(&mirror, name));
    let id = &found(&ada);
    let url = &link(&ada, id);
    join(&bob, url);
    join(&eve, url);
    post(&bob, id, "Before");
    show(&[&ada, &eve], id, &["Before"]);
    go_offline(&mut bob, id);
    let due = (jiff::Timestamp::now() + Duration::from_secs(3)).to_string();
    let later = ["post", "--community", id, "Scheduled", "--at", &due];
    bob.shell.run(&later).ok();
    community(&ada, &["ban", id, &eve.account]);
    reaches(&ada, id, "unsent", &json!(0));

    post(&bob, id, "Typed");
    bob.start();
    show(&[&ada], id, &["Before", "Typed", "Scheduled"]);
    assert_eq!(decryptable(&eve.shell, &ada.shell, id), ["Before"]);
}

#[test]
fn without_a_source_posts_and_bans_wait_and_then_go_by_themselves() {
    let mut mirror = stable_mirror();
    let [mut ada, mut bob, eve] = ["Ada", "Bob", "Eve"].map(|name| member_of(&mirror, name));
    let id = &found(&ada);
    let url = &link(&ada, id);
    join(&bob, url);
    join(&eve, url);
    let first = &post(&bob, id, "Before");
    show(&[&ada, &eve], id, &["Before"]);
    go_offline(&mut bob, id);
    go_offline(&mut ada, id);
    mirror.stop();

    std::fs::write(bob.shell.folder().join("a.jpg"), files::photo("x")).unwrap();
    let thread = ["post", "--community", id, "One", "--then", "Two"];
    let item = waits(&bob, &[&thread[..], &["--media", "a.jpg"]].concat());
    waits(&bob, &["edit", first, "Edited"]);
    let regret = waits(&bob, &["post", "--community", id, "Regret"]);
    bob.shell
        .run(&["held", "discard", text(&regret["id"])])
        .ok();
    let long = "x".repeat(30_000);
    refuses(&bob.shell, &["post", "--community", id, &long], "too long");
    assert_eq!(held(&bob), ["post", "post", "edit"]);
    assert_eq!(bob.shell.json(&["host"])["safe_to_close"], false);

    // Nothing is encrypted for a member whose ban waits, whatever the flags say.
    waits(&ada, &["community", "ban", id, &eve.account]);
    let after = waits(&ada, &["post", "--community", id, "After", "--anyway"]);
    refuses(&ada.shell, &["held", "send", text(&after["id"])], "a ban");
    assert_eq!(held(&ada), ["ban", "post"]);

    mirror.start();
    ada.start();
    reaches(&ada, id, "banned", &json!([eve.account]));
    reaches(&ada, id, "unsent", &json!(0));
    bob.start();
    show(&[&ada, &bob], id, &["Edited", "One", "After"]);
    until("the thread", || ada.answers(text(&item["id"])) == ["Two"]);
    let all = posts(&ada, id);
    let one = all.iter().find(|one| one["id"] == item["id"]).unwrap();
    assert_eq!(photo(&ada, one), photo(&bob, one));
    assert_eq!([held(&ada), held(&bob)], [[""; 0]; 2]);
    assert_eq!(decryptable(&eve.shell, &ada.shell, id), ["Before"]);

    go_offline(&mut bob, id);
    mirror.stop();
    let forced = ["reply", first, "Anyway", "--anyway"];
    assert_eq!(bob.shell.json(&forced)["changed"], true);
}

#[test]
fn a_ban_by_a_moderator_who_was_off_keeps_the_newcomers() {
    let mirror = stable_mirror();
    let [mut ada, eve] = ["Ada", "Eve"].map(|name| member_of(&mirror, name));
    let id = &found(&ada);
    let url = &link(&ada, id);
    join(&eve, url);
    close_laptop(&mut ada);
    let cy = person("Cy");
    join(&cy, url);
    post(&cy, id, "From a newcomer");
    post(&eve, id, "From before the ban");
    show(
        &[&cy, &eve],
        id,
        &["From a newcomer", "From before the ban"],
    );

    community(&ada, &["ban", id, &eve.account]);
    ada.start();
    reaches(&cy, id, "banned", &json!([eve.account]));
    post(&cy, id, "Still here");
    let all = ["From a newcomer", "From before the ban", "Still here"];
    show(&[&ada, &cy], id, &all);
}

#[test]
fn revoking_a_lost_device_keeps_what_it_did() {
    let mirror = stable_mirror();
    let [mut ada, bob, eve] = ["Ada", "Bob", "Eve"].map(|name| member_of(&mirror, name));
    let id = &public::found(&ada);
    let url = &link(&ada, id);
    join(&bob, url);
    join(&eve, url);
    let mut lost = second_device(&ada);
    reaches(&lost, id, "state", &json!("moderator"));
    close_laptop(&mut ada);
    post(&eve, id, "Spam");
    post(&lost, id, "From the phone");
    show(&[&lost], id, &["Spam", "From the phone"]);
    community(&lost, &["ban", id, &eve.account, "--erase"]);
    community(&lost, &["appoint", id, &bob.account]);
    reaches(&bob, id, "state", &json!("moderator"));
    go_offline(&mut lost, id);

    ada.shell
        .run(&["device", "revoke", &device(&lost.shell)])
        .ok();
    assert_eq!(held(&ada), ["revocation"]);
    ada.start();
    until("the revocation", || held(&ada).is_empty());
    post(&ada, id, "Later");
    show(&[&ada, &bob], id, &["From the phone", "Later"]);
    let view = community(&bob, &["show", id]);
    assert_eq!(view["state"], "moderator");
    assert_eq!(view["banned"], json!([eve.account]));
}

#[test]
fn a_waiting_ban_erases_on_this_device_until_it_is_discarded() {
    let mut mirror = stable_mirror();
    let [ada, mut eve] = ["Ada", "Eve"].map(|name| member_of(&mirror, name));
    let id = &public::found(&ada);
    join(&eve, &link(&ada, id));
    post(&eve, id, "Spam");
    show(&[&ada], id, &["Spam"]);
    go_offline(&mut eve, id);
    mirror.stop();
    let ban = waits(&ada, &["community", "ban", id, &eve.account, "--erase"]);
    assert!(posts(&ada, id).is_empty());
    ada.shell.run(&["held", "discard", text(&ban["id"])]).ok();
    show(&[&ada], id, &["Spam"]);
}

#[test]
fn an_unban_brings_back_no_erased_post() {
    let mirror = stable_mirror();
    let [ada, mut bob, mut eve] = ["Ada", "Bob", "Eve"].map(|name| member_of(&mirror, name));
    let id = &public::found(&ada);
    let url = &link(&ada, id);
    join(&bob, url);
    join(&eve, url);
    post(&eve, id, "Spam");
    show(&[&ada, &bob], id, &["Spam"]);
    go_offline(&mut bob, id);
    go_offline(&mut eve, id);
    community(&ada, &["ban", id, &eve.account, "--erase"]);
    community(&ada, &["unban", id, &eve.account]);
    post(&ada, id, "Later");
    reaches(&ada, id, "unsent", &json!(0));
    bob.start();
    show(&[&ada, &bob], id, &["Later"]);
}

#[test]
fn a_post_from_the_future_holds_up_no_revocation_and_is_not_called_safe() {
    let mirror = stable_mirror();
    let mut ada = member_of(&mirror, "Ada");
    let id = &found(&ada);
    let url = &link(&ada, id);
    close_laptop(&mut ada);
    set_clock(&mut ada.shell, "+30d");
    post(&ada, id, "From next month");
    ada.shell.env.clear();
    ada.start();
    reaches(&ada, id, "rejection", &json!("future"));
    hosting::reaches(&ada, "undelivered");

    ada.shell.run(&["invite", "revoke", "--community", id]).ok();
    let stranger = person("Eve");
    refuses(&stranger.shell, &["invite", "accept", text(url)], "revoked");
    assert_eq!(held(&ada), [""; 0]);
}

#[test]
fn a_start_with_a_wrong_clock_ends_no_link() {
    let mirror = stable_mirror();
    let mut ada = member_of(&mirror, "Ada");
    let id = &found(&ada);
    let to_community = link(&ada, id);
    let to_group = create(&ada, &["--group", &choir(&ada)])["url"].clone();
    close_laptop(&mut ada);
    set_clock(&mut ada.shell, "+60d");
    ada.start();
    // Nothing shows that a node has left something alone, so it gets the time for several rounds.
    std::thread::sleep(Duration::from_secs(8));
    ada.kill();
    ada.shell.env.clear();

    assert_eq!(links(&ada).len(), 2);
    for url in [&to_community, &to_group] {
        assert_eq!(open(&person("Bob"), "accept", url)["state"], "accepted");
    }
}

#[test]
fn a_huge_picture_is_refused_without_being_read() {
    let ada = person("Ada");
    let id = &found(&ada);
    let file = std::fs::File::create(ada.shell.folder().join("huge.png")).unwrap();
    file.set_len(200 << 30).unwrap();
    let done = ada
        .shell
        .run(&["community", "edit", id, "--picture", "huge.png"]);
    assert!(!done.refused(1).contains("memory"), "{}", done.err);
}

#[test]
fn members_are_told_that_their_mirror_has_dropped_the_community() {
    let mirror = stable_mirror();
    let ada = member_of(&mirror, "Ada");
    let id = &public::found(&ada);
    reaches(&ada, id, "unsent", &json!(0));
    mirror.shell.run(&["host", "remove-file", id]).ok();
    post(&ada, id, "Anyone there?");
    reaches(&ada, id, "rejection", &json!("dropped"));
    let view = community(&ada, &["show", id]);
    assert_eq!([&view["unsent"], &view["holders"]], [1, 0]);
    let page = Guest::enter(&ada.app).page(&format!("/communities/{id}"));
    assert!(page.contains("no longer keeps this community"));
    assert_eq!(ada.shell.json(&["host"])["safe_to_close"], false);
}
