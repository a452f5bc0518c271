//! Communities under bad input: links that are spent, floods, wrong clocks, revoked devices and mirrors that forget.

use std::{fs, thread};

use serde_json::json;

use super::{
    public::{community, found, go_offline, join, link, post, posts, reaches, show},
    sources::held,
};
use crate::{
    chain::text,
    feeds::peers_disk::wav,
    invitations::links::{choir, create, links, member_of, person},
    messages::{
        chats::refuses,
        direct::{second_device, without_tox},
    },
    mirrors::hosting::mirror,
    nodes::until,
    owner::{device, set_clock},
    served::{Guest, Program},
    support::Shell,
};

#[test]
fn a_link_admits_no_more_than_its_uses_and_its_revocation_keeps_those_who_only_read() {
    let mirror = mirror();
    let mut ada = member_of(&mirror, "Ada");
    let id = &found(&ada);
    refuses(
        &ada.shell,
        &["invite", "create", "--community", id, "--approve"],
        "--posting approved",
    );
    let limited = create(&ada, &["--community", id, "--uses", "2"]);
    let open = create(&ada, &["--community", id]);
    go_offline(&mut ada, id);
    let all = ["Bob", "Cy", "Dee", "Eve"].map(person);
    let results = thread::scope(|scope| {
        let url = text(&limited["url"]);
        let shells = all.each_ref().map(|node| &node.shell);
        let tries = shells.map(|shell| scope.spawn(move || shell.run(&["invite", "accept", url])));
        tries.map(|one| one.join().unwrap())
    });
    let (refused, admitted): (Vec<_>, Vec<_>) = all
        .iter()
        .zip(&results)
        .partition(|(_, done)| done.err.contains("used as often"));
    assert_eq!([refused.len(), admitted.len()], [2, 2]);
    let [reader, late] = [0, 1].map(|at| refused[at].0);
    assert_eq!(late.shell.json(&["community", "list"]), json!([]));
    join(reader, &open["url"]);

    // The moderator revokes before her node has heard of any of them.
    ada.shell.run(&["invite", "revoke", "--community", id]).ok();
    ada.start();
    until("the revocation", || {
        let done = late.shell.run(&["invite", "show", text(&open["url"])]);
        done.err.contains("revoked") && community(&ada, &["show", id])["holders"] == 1
    });
    post(&ada, id, "After the revocation");
    show(&[reader], id, &["After the revocation"]);
    refuses(
        &late.shell,
        &["invite", "accept", text(&open["link"])],
        "revoked",
    );
    assert!(links(&ada).is_empty());
    post(reader, id, "Still a member");
    post(admitted[0].0, id, "Me too");
    show(
        &[&ada],
        id,
        &["After the revocation", "Still a member", "Me too"],
    );
}

#[test]
fn a_flood_ends_at_the_hourly_limit_and_others_keep_posting() {
    let mirror = mirror();
    let [ada, mut bob] = ["Ada", "Bob"].map(|name| member_of(&mirror, name));
    let id = &found(&ada);
    join(&bob, &link(&ada, id));
    // The flood must not straddle two hours.
    let second = jiff::Timestamp::now().as_second() % 3_600;
    bob.stop();
    set_clock(&mut bob.shell, &format!("-{}", second + 3_000));
    bob.start();
    let app = Guest::enter(&bob.app);
    let program = Program::new(
        &app,
        &[("name", "flood"), ("writes", "1"), ("friends", "1")],
    );
    let send = |number: usize| {
        let draft =
            json!({ "text": format!("Flood {number}"), "audience": format!("community:{id}") });
        program.call("POST /api/v1/items", "", &draft.to_string())
    };
    assert!((0..300).all(|number| send(number).status == 201));
    let refusal = String::from_utf8(send(300).body).unwrap();
    assert!(refusal.contains("at most 300"), "{refusal}");
    post(&ada, id, "Unaffected");

    // A newcomer gets several pages of history, and a new mirror is filled.
    let second = crate::mirrors::hosting::mirror();
    let cy = member_of(&second, "Cy");
    join(&cy, &link(&ada, id));
    until("the history", || posts(&cy, id).len() == 301);
}

#[test]
fn a_mirror_keeps_a_community_within_its_members_quota() {
    let mirror = mirror();
    let mut ada = member_of(&mirror, "Ada");
    ada.shell.run(&["host", "backup", "off"]).ok();
    let id = &found(&ada);
    reaches(&ada, id, "unsent", &json!(0));
    let set_quota = |quota| {
        mirror
            .shell
            .run(&["host", "quota", &ada.account, quota])
            .ok();
    };
    set_quota("200kB");
    for number in 0..12 {
        post(&ada, id, &format!("{number} {}", "x".repeat(30_000)));
    }
    reaches(&ada, id, "rejection", &json!("full"));
    set_quota("10MB");
    post(&ada, id, "With space again");
    let url = link(&ada, id);
    go_offline(&mut ada, id);
    let bob = person("Bob");
    join(&bob, &url);
    until("all posts", || posts(&bob, id).len() == 13);
}

#[test]
fn a_post_from_the_future_waits_and_its_author_is_told() {
    let mirror = mirror();
    let [ada, mut bob] = ["Ada", "Bob"].map(|name| member_of(&mirror, name));
    let id = &found(&ada);
    join(&bob, &link(&ada, id));
    bob.stop();
    set_clock(&mut bob.shell, "+86400");
    post(&bob, id, "From tomorrow");
    bob.shell.env.clear();
    bob.start();
    reaches(&bob, id, "rejection", &json!("future"));
    post(&bob, id, "From today");
    show(&[&ada], id, &["From today"]);

    // A clock that is behind hides nothing.
    let mut shell = Shell::empty();
    set_clock(&mut shell, "-86400");
    shell.run(&["init", "--yes"]).ok();
    let cy = without_tox(shell);
    join(&cy, &link(&ada, id));
    show(&[&cy], id, &["From today"]);
}

#[test]
fn a_mirror_that_comes_back_from_an_old_copy_is_filled_again() {
    let mut mirror = mirror();
    let port = mirror.listen.split('/').nth(4).unwrap();
    mirror.shell.run_options.push(format!("--node-port={port}"));
    let mut ada = member_of(&mirror, "Ada");
    let id = &found(&ada);
    // A short link names the port of the mirror's web server, which changes with a restart.
    let url = &create(&ada, &["--community", id])["link"];
    let mut bob = person("Bob");
    join(&bob, url);
    post(&ada, id, "Before the copy");
    show(&[&bob], id, &["Before the copy"]);
    mirror.stop();
    let database = mirror.shell.home().join("store.db");
    let copy = fs::read(&database).unwrap();
    mirror.start();
    post(&ada, id, "Lost by the mirror");
    show(&[&bob], id, &["Before the copy", "Lost by the mirror"]);
    go_offline(&mut ada, id);
    bob.stop();
    mirror.stop();
    fs::write(database, copy).unwrap();
    mirror.start();
    let cy = person("Cy");
    join(&cy, url);
    post(&cy, id, "After the loss");
    bob.start();
    show(
        &[&bob, &cy],
        id,
        &["Before the copy", "Lost by the mirror", "After the loss"],
    );
}

#[test]
fn a_revoked_device_posts_no_more_and_its_earlier_posts_stay() {
    let mirror = mirror();
    let [ada, bob] = ["Ada", "Bob"].map(|name| member_of(&mirror, name));
    let id = &found(&ada);
    join(&bob, &link(&ada, id));
    let mut stolen = second_device(&bob);
    reaches(&stolen, id, "state", &json!("member"));
    post(&stolen, id, "Before the theft");
    show(&[&ada, &bob], id, &["Before the theft"]);
    stolen.stop();
    post(&stolen, id, "By the thief");
    bob.shell
        .run(&["device", "revoke", &device(&stolen.shell)])
        .ok();
    until("the revocation", || held(&bob).is_empty());
    post(&bob, id, "After the revocation");
    show(&[&ada], id, &["Before the theft", "After the revocation"]);
    stolen.start();
    post(&ada, id, "Later");
    show(
        &[&stolen, &ada, &bob],
        id,
        &["Before the theft", "After the revocation", "Later"],
    );
}

#[test]
fn what_exceeds_a_limit_is_refused_with_its_cause() {
    let ada = person("Ada");
    let id = &found(&ada);
    let name = "é".repeat(80);
    let rules = "x".repeat(8_000);
    community(&ada, &["edit", id, "--name", &name, "--rules", &rules]);
    for (options, cause) in [
        (&["--name", &format!("{name}x")][..], "1 to 80 characters"),
        (&["--name", "\u{202e} "], "1 to 80 characters"),
        (&["--rules", &format!("{rules}x")], "8,000 bytes"),
        (
            &["--add-chat", "Tenors", "https://example.org/"],
            "invitation link",
        ),
    ] {
        refuses(
            &ada.shell,
            &[&["community", "edit", id], options].concat(),
            cause,
        );
    }
    post(&ada, id, &"x ".repeat(19_000));
    refuses(
        &ada.shell,
        &["post", "--community", id, &"x ".repeat(20_000)],
        "too long for a community",
    );
    refuses(
        &ada.shell,
        &["post", "--community", "Band", "Hello"],
        "no such community",
    );
    let pins = Vec::from_iter((0..11).map(|number| post(&ada, id, &format!("Pin {number}"))));
    pins[..10]
        .iter()
        .for_each(|one| drop(community(&ada, &["pin", id, one])));
    refuses(
        &ada.shell,
        &["community", "pin", id, &pins[10]],
        "at most 10",
    );

    for (size, code) in [(25_000_000, 1), (24_999_000, 0)] {
        fs::write(ada.shell.folder().join("a.wav"), wav(&vec![1; size])).unwrap();
        let done = ada.shell.run(&[
            "post",
            "--community",
            id,
            "--media",
            "a.wav",
            "--alt",
            "A tone",
        ]);
        assert!(
            done.code == code && done.err.contains("at most 25 MB") == (code == 1),
            "{}",
            done.err
        );
    }

    let group = choir(&ada);
    let chat = create(&ada, &["--group", &group]);
    let add = |number: usize| {
        ada.shell.run(&[
            "community",
            "edit",
            id,
            "--add-chat",
            &format!("Chat {number}"),
            text(&chat["url"]),
        ])
    };
    for number in 0..20 {
        add(number).ok();
    }
    assert!(add(20).refused(1).contains("at most 20"));
    (1..100).for_each(|_| drop(found(&ada)));
    refuses(
        &ada.shell,
        &["community", "create", "One more"],
        "at most 100",
    );
    refuses(
        &ada.shell,
        &["community", "show", "Choir <b>"],
        "several communities",
    );
}
