//! A successor, or a restored device, gets an account's communities and groups back.

use serde_json::json;

use super::{
    private,
    public::{self, community, join, link, post, reaches, show},
};
use crate::{
    chain::{list, text},
    invitations::links::{self, open, person},
    messages::{chats, direct::without_tox},
    mirrors::hosting::{code, mirror},
    nodes::{Node, until},
    owner::{Phrases, beside, vault_has},
    tox::{last, send},
};

fn founder() -> (Phrases, Node) {
    let (phrases, shell) = Phrases::create();
    (phrases, without_tox(shell))
}

#[test]
fn a_successor_keeps_memberships_and_rank_and_the_old_key_loses_them() {
    let mirror = mirror();
    let (phrases, stolen) = founder();
    stolen
        .shell
        .run(&["host", "add", &code(&mirror.shell)])
        .ok();
    let bea = person("Bea");
    let all = [private::found(&stolen), public::found(&stolen)];
    for id in &all {
        join(&bea, &link(&stolen, id));
        post(&stolen, id, "Before");
        show(&[&bea], id, &["Before"]);
    }
    let group = &links::choir(&stolen);
    open(
        &bea,
        "accept",
        &links::create(&stolen, &["--group", group])["url"],
    );
    chats::agree(&[&stolen, &bea]);

    // Bea does not follow the old account.
    let ada = beside(phrases.recover().1, &mirror);
    for id in &all {
        reaches(&bea, id, "moderators", &json!([ada.account]));
        reaches(&stolen, id, "state", &json!("banned"));
        show(&[&ada], id, &["Before"]);
        post(&ada, id, "After");
        show(&[&ada, &bea], id, &["Before", "After"]);
        stolen
            .shell
            .run(&["community", "ban", id, &bea.account])
            .refused(1);
    }
    chats::agree(&[&ada, &bea]);
    assert_eq!(chats::group(&bea)["owner"], ada.account);
    send(&ada, group, "It's me again");
    until("the message", || {
        last(&bea, group)["text"] == "It's me again"
    });
    until("the removal", || {
        chats::group(&stolen)["state"] == "removed"
    });
    until("the name", || {
        chats::group(&ada)["name"] == chats::group(&bea)["name"]
    });
    show(&[&stolen], &all[0], &["Before"]);
}

#[test]
fn a_thiefs_successor_inherits_nothing() {
    let (phrases, ada) = founder();
    let id = &public::found(&ada);
    // A device that joins with the phrase alone has a successor phrase of its own.
    let (thiefs, shell) = phrases.restore();
    let thief = beside(shell, &ada);
    let bea = person("Bea");
    join(&bea, &link(&ada, id));
    post(&bea, id, "Before");
    until("the holder", || {
        community(&ada, &["show", id])["holders"] == 1
    });
    drop(thief);
    let rival = beside(thiefs.recover().1, &ada);
    let successor = beside(phrases.recover().1, &ada);
    reaches(&bea, id, "moderators", &json!([successor.account]));
    assert_eq!(rival.shell.json(&["community", "list"]), json!([]));
}

#[test]
fn a_recovery_on_the_same_computer_finds_members_without_a_mirror() {
    let (phrases, mut ada) = founder();
    let bea = person("Bea");
    let id = &private::found(&ada);
    join(&bea, &link(&ada, id));
    post(&bea, id, "Before");
    show(&[&ada], id, &["Before"]);
    until("the holder", || {
        community(&ada, &["show", id])["holders"] == 1
    });
    ada.stop();
    let replace = ["recover", "--yes", "--replace", "--mnemonic", "-"];
    ada.shell.run_with(&replace, &phrases.successor).ok();
    ada.account = text(&ada.shell.json(&["whoami"])["account"]).to_owned();
    ada.start();
    reaches(&ada, id, "name", &json!("Quixotic"));
    assert_eq!(list(&ada.shell.json(&["community", "list"])).len(), 1);
    ada.dial(&bea);
    reaches(&bea, id, "moderators", &json!([ada.account]));
    show(&[&ada], id, &["Before"]);
}

#[test]
fn a_founder_without_a_mirror_gets_her_community_back_from_her_phrase() {
    let (phrases, mut lost) = founder();
    let bea = person("Bea");
    lost.post(&["Hello"]);
    bea.follow(&lost.account, &lost);
    let id = &private::found(&lost);
    join(&bea, &link(&lost, id));
    post(&bea, id, "Before");
    show(&[&lost], id, &["Before"]);
    until("the holder in her vault", || vault_has(&lost, "offered"));
    crate::messages::direct::catches_up(&bea, &lost, "Last");
    lost.kill();
    let ada = beside(phrases.restore().1, &bea);
    reaches(&ada, id, "state", &json!("moderator"));
    show(&[&ada], id, &["Before"]);
}
