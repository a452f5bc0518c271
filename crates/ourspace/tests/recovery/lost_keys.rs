//! A lost device and a stolen phrase end, and take nothing of the owner's with them.

use serde_json::{Value, json};

use crate::{
    chain::{list, text},
    communities::sources::{held, waits},
    friends::sources::knows_other_device,
    messages::direct::{catches_up, second_device, without_tox},
    mirrors::{
        backups::{join, restore},
        hosting::{close_laptop, code, mirror, stable_mirror, user_of},
    },
    nodes::{Node, until},
    observed::befriend,
    owner::{self, Phrases, beside, device, has_banner, reaches_reader, reads},
    schema,
    served::{Guest, after},
    support::Shell,
    tox::{conversation, send},
};

/// The entry of a device in another one's list.
pub(super) fn listed(node: &Node, other: &Shell) -> Value {
    let all = node.shell.json(&["device", "list"]);
    let address = device(other);
    let found = list(&all).iter().find(|one| one["device"] == address);
    found.unwrap().clone()
}

#[test]
fn a_revocation_waits_for_a_source_and_then_keeps_what_the_lost_device_did() {
    let mut mirror = stable_mirror();
    let mut laptop = user_of(&mirror);
    let ada = &laptop.account.clone();
    let [bea, eve] = [(); 2].map(|()| user_of(&mirror));
    befriend(&laptop, &bea);
    eve.follow(ada, &laptop);
    befriend(&laptop, &eve);
    let regret = laptop.post(&["Regret"]);
    let mut lost = second_device(&laptop);
    catches_up(&lost, &laptop, "Linked");
    lost.shell.run(&["host", "add", &code(&mirror.shell)]).ok();
    until("the friends", || {
        list(&lost.shell.json(&["friend", "list"])).len() == 2
    });
    knows_other_device(&lost);
    let spare = laptop.shell.link_device();
    close_laptop(&mut laptop);
    lost.post(&["From the phone"]);
    lost.shell.run(&["delete", &regret, "--yes"]).ok();
    lost.shell.run(&["friend", "remove", &eve.account]).ok();
    close_laptop(&mut lost);
    mirror.stop();

    let revoked = laptop
        .shell
        .json(&["device", "revoke", &device(&lost.shell)]);
    schema::holds("device-revoke", &revoked);
    assert_eq!(revoked["complete"], false);
    assert!(text(&revoked["waiting"]["waiting"]).contains("yet to hear"));
    waits(
        &laptop,
        &["post", "--audience=friends", "--anyway", "Secret"],
    );
    laptop.shell.run(&["held", "discard", "--all"]).ok();
    laptop.post(&["--audience", "friends", "Waited"]);
    assert_eq!(held(&laptop), ["device", "post"]);

    mirror.start();
    laptop.start();
    until("the revocation", || held(&laptop).is_empty());
    assert_eq!(listed(&laptop, &lost.shell)["state"], "revoked");
    // A remaining device needs nothing from the user, and keeps what it has written meanwhile.
    spare.run(&["post", "From the spare"]).ok();
    let spare = beside(spare, &mirror);
    until("its post", || reads(&laptop, ada, "From the spare"));
    catches_up(&laptop, &spare, "And on");
    until("the post that has waited", || reads(&bea, ada, "Waited"));
    for node in [&laptop, &bea] {
        assert!(reads(node, ada, "From the phone") && !reads(node, ada, "Regret"));
    }
    assert!(!reaches_reader(&laptop, &eve, "Later") && !reads(&eve, ada, "Waited"));
}

/// The lost device posts and removes Eve while its mirror is off, and only Bea gets that. `returns` is who brings it back.
fn late_work_is_offered_for_review(returns: fn(&mut Node, &mut Node)) {
    let mut mirror = stable_mirror();
    let mut laptop = user_of(&mirror);
    let ada = &laptop.account.clone();
    let [mut bea, mut eve] = [(); 2].map(|()| user_of(&mirror));
    befriend(&laptop, &bea);
    befriend(&laptop, &eve);
    let mut lost = second_device(&laptop);
    lost.shell.run(&["host", "add", &code(&mirror.shell)]).ok();
    until("the friends", || {
        list(&lost.shell.json(&["friend", "list"])).len() == 2
    });
    knows_other_device(&lost);
    for node in [&mut laptop, &mut eve] {
        close_laptop(node);
    }
    mirror.stop();
    lost.dial(&bea);
    lost.shell.run(&["friend", "remove", &eve.account]).ok();
    catches_up(&bea, &lost, "Late");
    bea.wait_for_feed(&lost);
    lost.kill();
    bea.kill();

    mirror.start();
    laptop.start();
    eve.start();
    laptop
        .shell
        .run(&["device", "revoke", &device(&lost.shell)])
        .ok();
    until("the revocation", || held(&laptop).is_empty());
    close_laptop(&mut laptop);
    returns(&mut bea, &mut lost);
    until("the mirror's copy", || {
        let home = ourspace_node::Home::open_reader(&mirror.shell.home()).unwrap();
        let late = home
            .store()
            .read()
            .unwrap()
            .late_version(ada.parse().unwrap())
            .unwrap();
        late.is_some_and(|one| !one.blocks.is_empty())
    });
    bea.kill();
    lost.kill();
    laptop.start();
    until("the review", || has_banner(&laptop, "import them again"));
    until("the removal", || has_banner(&laptop, "added or removed"));
    assert!(!reads(&laptop, ada, "Late"));
    assert!(!reaches_reader(&laptop, &eve, "Secret"));
    let folder = ourspace_node::identity::orphaned_posts::left_out(
        &ourspace_node::Home::open_reader(&laptop.shell.home()).unwrap(),
    );
    laptop
        .shell
        .run(&["import", folder[0].to_str().unwrap()])
        .ok();
    assert!(reads(&laptop, ada, "Late"));
}

#[test]
fn a_friend_brings_back_the_late_work_of_a_revoked_device() {
    late_work_is_offered_for_review(|friend, _| friend.start());
}

#[test]
fn a_revoked_device_brings_back_its_late_work() {
    late_work_is_offered_for_review(|_, lost| lost.start());
}

#[test]
fn a_restore_revokes_the_device_that_it_replaces_unless_the_user_has_it() {
    let mirror = mirror();
    let (words, shell) = Phrases::create();
    let mut lost = join(shell, &code(&mirror.shell));
    let ada = &lost.account.clone();
    let bea = user_of(&mirror);
    befriend(&lost, &bea);
    lost.shell.run(&["host", "backup"]).ok();
    lost.post(&["After the backup"]);
    close_laptop(&mut lost);
    let restored = |options: &[&str]| {
        let shell = Shell::empty();
        let code = code(&mirror.shell);
        let done = restore(
            &shell,
            &words.recovery,
            &[&["--mirror", &code], options].concat(),
        );
        (done.json()["revokes"].take(), shell)
    };

    let (revokes, kept) = restored(&["--keep-old-device"]);
    assert_eq!(
        (revokes, kept.json(&["held"])["items"].take()),
        (Value::Null, json!([]))
    );

    let (revokes, shell) = restored(&[]);
    assert_eq!(revokes, device(&lost.shell));
    let early = shell.json(&["post", "--audience=friends", "Typed at once"]);
    schema::holds("held-item", &early);
    let new = without_tox(shell);
    until("the revocation", || {
        listed(&new, &lost.shell)["state"] == "revoked"
    });
    assert!(reads(&new, ada, "After the backup"));
    // The friends of the backup need no confirmation.
    until("the friend", || !has_banner(&new, "onfirm"));
    assert!(reaches_reader(&new, &bea, "Secret") && reads(&bea, ada, "After the backup"));
    until("the post that has waited", || {
        reads(&bea, ada, "Typed at once")
    });
    send(&bea, ada, "For the new device");
    until("the message", || {
        conversation(&new, &bea.account, "text") == ["For the new device"]
    });

    lost.start();
    new.post(&["Public"]);
    until("the revocation at the lost device", || {
        list(&lost.shell.json(&["status"])["problems"]).contains(&json!("revoked"))
    });
    assert!(!reads(&lost, ada, "Secret") && !reads(&lost, ada, "Typed at once"));
    assert!(conversation(&lost, &bea.account, "text").is_empty());
}

/// An account whose owner is off, and a follower who has the owner's post and a thief's.
fn robbed() -> (Phrases, Node, Node) {
    let (phrases, shell) = Phrases::create();
    let mut owner = without_tox(shell);
    let follower = owner::node();
    let old = &phrases.account;
    owner.post(&["Mine"]);
    follower.follow(old, &owner);
    follower.wait_for_feed(&owner);
    owner.stop();
    // A thief who names another successor would be noticed by that.
    let shell = Shell::empty();
    let init = ["init", "--yes", "--no-successor", "--mnemonic", "-"];
    shell.run_with(&init, &phrases.recovery).ok();
    let thief = beside(shell, &follower);
    until("the feed", || reads(&thief, old, "Mine"));
    thief.post(&["--audience=public", "Send me money"]);
    follower.wait_for_feed(&thief);
    (phrases, owner, follower)
}

#[test]
fn a_successor_holds_what_a_thief_could_have_signed() {
    let (phrases, mut owner, follower) = robbed();
    let under_review = |heir: &Node| {
        until("the import", || has_banner(heir, "waiting for your review"));
        let all = heir.shell.json(&["moves", "review"]);
        schema::holds("moves-review", &all);
        let posts = list(&all).iter().filter(|one| one["kind"] == "post");
        Vec::from_iter(
            posts.map(|one| (text(&one["text"]).to_owned(), text(&one["id"]).to_owned())),
        )
    };

    // The old data directory knows what it has signed.
    let replace = ["recover", "--yes", "--replace", "--mnemonic", "-"];
    owner.shell.run_with(&replace, &phrases.successor).ok();
    owner.account = text(&owner.shell.json(&["whoami"])["account"]).to_owned();
    owner.start();
    owner.dial(&follower);
    let [(forged, id)] = &under_review(&owner)[..] else {
        panic!("more than the thief's post is held");
    };
    assert_eq!(forged, "Send me money");
    assert_eq!(owner.texts(&owner.account), ["Mine"]);
    owner
        .shell
        .run(&["moves", "import", "--reviewed", "--except", id])
        .ok();
    assert_eq!(owner.texts(&owner.account), ["Mine"]);
    assert!(!has_banner(&owner, "waiting for your review"));
    owner.stop();
}

#[test]
fn a_successor_on_a_new_computer_reviews_a_feed_with_several_signers() {
    let (phrases, _, follower) = robbed();
    let heir = beside(phrases.recover().1, &follower);
    until("the import", || {
        has_banner(&heir, "waiting for your review")
    });
    assert_eq!(heir.texts(&heir.account), [""; 0]);
    let all = heir.shell.json(&["moves", "review"]);
    let mine = list(&all).iter().find(|one| one["text"] == "Mine").unwrap();
    let app = Guest::enter(&heir.app);
    let page = app.page("/moves");
    assert!(page.contains("Send me money"));
    let shown = after(&page, r#"name="shown" value=""#);
    app.send(
        "/moves/review",
        &[("shown", shown), ("accept", text(&mine["id"]))],
    );
    assert_eq!(heir.texts(&heir.account), ["Mine"]);
    assert_eq!(heir.shell.json(&["moves", "review"]), json!([]));
}

#[test]
fn tor_only_comes_back_with_a_phrase_and_an_older_phrase_needs_an_answer() {
    let is_tor_only = |shell: &Shell| shell.json(&["tor"])["only"] == true;
    let made = Shell::empty().json(&["init", "--yes", "--tor-only"]);
    let phrases = Phrases {
        account: text(&made["account"]).to_owned(),
        recovery: owner::words(&made["words"]),
        successor: owner::words(&made["successor_words"]),
    };
    let (heir, recovered) = phrases.recover();
    assert!(is_tor_only(&phrases.restore().1) && is_tor_only(&recovered));
    assert!(is_tor_only(&heir.recover().1));
    assert!(!is_tor_only(&Phrases::create().0.restore().1));

    let older = "legal winner thank year wave sausage worth useful legal winner thank yellow";
    let shell = Shell::empty();
    for command in [
        &["init", "--yes"][..],
        &["recover", "--yes", "--account", &phrases.account],
        &["restore", "--local"],
    ] {
        let refused = shell.run_with(&[command, &["--mnemonic", "-"]].concat(), older);
        assert!(refused.refused(2).contains("--not-tor-only") && shell.names().is_empty());
    }

    let (_running, mut said) = crate::account::app_accounts::beginning(&shell);
    let app = Guest::enter(text(&said()["app"]));
    let password = crate::support::PASSWORD.as_bytes();
    let fields = [
        ("list", older.as_bytes()),
        ("password", password),
        ("again", password),
    ];
    for path in ["/return/words", "/return/mirror"] {
        let asked = app.upload(path, &fields).text();
        assert!(
            asked.contains(r#"name="tor_only" value="0" required"#),
            "{asked}"
        );
    }
    let answered = [&fields[..], &[("tor_only", b"0")]].concat();
    assert_eq!(app.upload("/return/words", &answered).status, 303);
}
