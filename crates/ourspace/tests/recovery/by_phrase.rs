//! An account that comes back from its phrase alone, with no backup.

use serde_json::{Value, json};

use super::lost_keys::listed;
use crate::{
    account::app_accounts::beginning,
    chain::{list, text},
    communities::{public::photo, sources::held},
    messages::{direct::without_tox, files},
    nodes::{Node, until},
    observed::befriend,
    owner::{self, Phrases, beside, device, has_banner, reaches_reader, reads},
    schema,
    served::Guest,
    support::{PASSWORD, Shell},
    tox::{conversation, send},
};

/// An account with a post, and its friend.
fn with_friend() -> (Phrases, Node, Node) {
    let (phrases, shell) = Phrases::create();
    let old = without_tox(shell);
    let bea = owner::node();
    befriend(&old, &bea);
    assert!(reaches_reader(&old, &bea, "Before"));
    (phrases, old, bea)
}

fn lose(old: &mut Node, friend: &Node) {
    old.post(&["--audience=public", "Last"]);
    until("the last post", || reads(friend, &old.account, "Last"));
    friend.wait_for_feed(old);
    old.kill();
}

fn state_of(old: &Node, new: &Node) -> String {
    let all = new.shell.json(&["device", "list"]);
    let found = list(&all)
        .iter()
        .find(|one| one["device"] == device(&old.shell));
    found.map_or("", |one| text(&one["state"])).to_owned()
}

#[test]
fn the_app_renews_this_device_and_revokes_the_lost_one() {
    let (phrases, mut old, bea) = with_friend();
    let ada = &phrases.account;
    let earlier = device(&old.shell.link_device());
    old.shell
        .run(&["device", "revoke", "--as-here", &earlier])
        .ok();
    assert!(reaches_reader(&old, &bea, "In the second epoch"));
    lose(&mut old, &bea);

    let shell = Shell::empty();
    let (_running, mut said) = beginning(&shell);
    let fields = [
        ("list", &*phrases.recovery),
        ("password", PASSWORD),
        ("again", PASSWORD),
    ];
    let app = Guest::enter(text(&said()["app"]));
    app.upload(
        "/return/words",
        &fields.map(|(name, value)| (name, value.as_bytes())),
    );
    shell.run(&["peers", "--dial", &bea.listen]).ok();
    until("the revocation", || {
        let all = shell.json(&["device", "list"]);
        let states = list(&all)
            .iter()
            .map(|one| (one["this"] == true, text(&one["state"])));
        states
            .filter(|(_, state)| *state == "valid")
            .eq([(true, "valid")])
            && all[0]["epoch"] == 2
    });
    shell.run(&["post", "--audience=friends", "Secret"]).ok();
    until("the post", || reads(&bea, ada, "Secret"));
    assert!(reads(&bea, ada, "Last") && reads(&bea, ada, "Before"));

    old.start();
    old.dial(&bea);
    until("the revocation at the lost device", || {
        list(&old.shell.json(&["status"])["problems"]).contains(&json!("revoked"))
    });
    assert!(!reads(&old, ada, "Secret"));
}

#[test]
fn a_script_that_says_nothing_revokes_a_device_that_stays_silent() {
    let (phrases, mut old, bea) = with_friend();
    let ada = &phrases.account;
    lose(&mut old, &bea);
    let new = beside(phrases.restore().1, &bea);
    until("the feed", || reads(&new, ada, "Before"));
    let item = new.shell.json(&["post", "--audience=friends", "Secret"]);
    assert!(text(&item["waiting"]).contains("earlier device"), "{item}");
    until("the revocation", || state_of(&old, &new) == "revoked");
    until("the post", || reads(&bea, ada, "Secret"));
    send(&bea, ada, "For the new device");
    until("the message", || {
        conversation(&new, &bea.account, "text") == ["For the new device"]
    });

    old.start();
    old.dial(&bea);
    until("the revocation at the lost device", || {
        has_banner(&old, "was revoked")
    });
    assert!(!reads(&old, ada, "Secret") && conversation(&old, &bea.account, "text").is_empty());
}

#[test]
fn a_device_in_use_is_asked_about_unless_the_user_has_kept_it() {
    let (phrases, old, _bea) = with_friend();
    let ada = &phrases.account;
    let new = beside(phrases.restore().1, &old);
    new.post(&["--audience=public", "From the new one"]);
    until("the post", || reads(&old, ada, "From the new one"));
    assert!(reaches_reader(&old, &new, "From the old one"));
    assert!(has_banner(&new, "Do you still have it?"));
    assert_eq!(listed(&new, &old.shell)["may_be_lost"], true);
    new.shell
        .run(&["device", "approve", &device(&old.shell)])
        .ok();
    assert!(!has_banner(&new, "Do you still have it?"));

    let shell = Shell::empty();
    let init = ["init", "--yes", "--keep-old-device", "--mnemonic", "-"];
    shell.run_with(&init, &phrases.recovery).ok();
    let third = beside(shell, &old);
    until("the feed", || reads(&third, ada, "Before"));
    assert!(!has_banner(&third, "Do you still have it?"));
}

/// Posts a thread with a photo before the first sync, and returns whether it turns out to be encrypted.
fn an_early_post_is_encrypted(default: &str) -> bool {
    let (phrases, mut old, bea) = with_friend();
    let ada = &phrases.account;
    old.shell.run(&["settings", "--audience", default]).ok();
    let home = ourspace_node::Home::open_reader(&old.shell.home()).unwrap();
    until("the choice in the vault", || {
        let all = home
            .store()
            .read()
            .unwrap()
            .settings_under::<Value>("preferences/")
            .unwrap();
        (all.iter()).any(|one| one["newest"]["value"] == default && one["unsent"] == false)
    });
    lose(&mut old, &bea);
    let shell = Shell::empty();
    let init = ["init", "--yes", "--keep-old-device", "--mnemonic", "-"];
    shell.run_with(&init, &phrases.recovery).ok();
    std::fs::write(shell.folder().join("a.jpg"), files::photo("x")).unwrap();
    let item = shell.json(&["post", "Early", "--then", "More", "--media", "a.jpg"]);
    let new = beside(shell, &bea);
    until("the post", || reads(&bea, ada, "Early"));
    let id = text(&item["id"]);
    let shown = bea.shell.json(&["show", id])[0].take();
    assert_eq!(shown["audience"].is_null(), default == "public");

    schema::holds("held-item", &item);
    assert!(text(&item["waiting"]).contains("default audience"));
    until("the thread", || {
        bea.answers(id) == ["More"] && held(&new).is_empty()
    });
    let path = text(&shown["attachments"][0]["url"]).replace("media/", "");
    until("the photo", || {
        Guest::enter(&bea.app)
            .get(&format!("/media/{ada}/{path}"))
            .status
            == 200
    });
    assert_eq!(photo(&bea, &shown), photo(&new, &shown));
    !shown["audience"].is_null()
}

#[test]
fn a_post_before_the_first_sync_goes_to_friends_if_that_is_the_default() {
    assert!(an_early_post_is_encrypted("friends"));
}

#[test]
fn a_post_before_the_first_sync_becomes_public_if_that_is_the_default() {
    assert!(!an_early_post_is_encrypted("public"));
}
