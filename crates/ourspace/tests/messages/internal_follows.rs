//! Exchanging messages with someone is not following them.

use super::{
    chats,
    direct::{catches_up, second_device, without_tox},
};
use crate::{
    nodes::{Node, until},
    served::Guest,
    support::Shell,
    tox::{conversation, send},
};

/// Whether the timeline and the list of follows both have an account, or `None` if only one has.
fn shows(node: &Node, other: &Node) -> Option<bool> {
    let [posts, follows] = ["timeline", "follows"].map(|command| {
        node.shell
            .json(&[command])
            .to_string()
            .contains(&other.account)
    });
    (posts == follows).then_some(posts)
}

#[test]
fn a_contact_stays_out_of_the_timeline_and_unfollowing_lasts_on_every_device() {
    let [ada, bea] = [(); 2].map(|()| without_tox(Shell::new()));
    let laptop = second_device(&ada);
    bea.shell.run(&["profile", "--name", "Beatrix"]).ok();
    ada.dial(&bea);
    laptop.dial(&bea);
    send(&ada, &bea.account, "hello");
    until("the request", || {
        bea.shell
            .json(&["message"])
            .to_string()
            .contains(&ada.account)
    });
    send(&bea, &ada.account, "hi");
    for (node, marker) in [(&ada, "one"), (&laptop, "two")] {
        catches_up(node, &bea, marker);
        assert_eq!(shows(node, &bea), Some(false));
    }
    assert!(!Guest::enter(&ada.app).page("/people").contains("Beatrix"));

    for options in [&[][..], &["--quiet"]] {
        ada.shell
            .run(&[&["follow", &bea.account], options].concat())
            .ok();
        assert_eq!(ada.followed(&bea.account)["quiet"], !options.is_empty());
        until("the follow", || shows(&laptop, &bea) == Some(true));
        ada.shell.run(&["unfollow", &bea.account]).ok();
        until("the unfollow", || shows(&laptop, &bea) == Some(false));
    }
    send(&bea, &ada.account, "still there?");
    until("the message", || {
        conversation(&ada, &bea.account, "text").len() == 3
    });
    send(&ada, &bea.account, "yes");
    catches_up(&ada, &bea, "three");
    assert_eq!(shows(&ada, &bea), Some(false));

    ada.shell.run(&["message", "remove", &bea.account]).ok();
    until("the feed is deleted", || ada.texts(&bea.account).is_empty());
    assert!(
        Guest::enter(&ada.app)
            .page(&format!("/messages/{}", bea.account))
            .contains("Beatrix")
    );
}

#[test]
fn a_member_who_leaves_keeps_their_name() {
    let [ada, bea] = [(); 2].map(|()| without_tox(Shell::new()));
    bea.shell.run(&["profile", "--name", "Beatrix"]).ok();
    ada.dial(&bea);
    let group = ada.shell.json(&["chat", "create", "Choir", &bea.account]);
    let id = group["id"].as_str().unwrap();
    until("the invitation", || {
        bea.shell.json(&["chat"]).to_string().contains(id)
    });
    bea.shell.run(&["chat", "join", id]).ok();
    chats::agree(&[&ada, &bea]);
    send(&bea, id, "Goodbye");
    chats::show(&[&ada], id, &["Goodbye"]);
    assert_eq!(shows(&ada, &bea), Some(false));
    bea.shell.run(&["chat", "leave", id]).ok();
    chats::agree(&[&ada]);
    assert!(
        Guest::enter(&ada.app)
            .page(&format!("/messages/{id}"))
            .contains("Beatrix")
    );
}

#[test]
fn an_address_shows_only_beside_a_name_that_could_mislead() {
    let [ada, bea] = [(); 2].map(|()| without_tox(Shell::new()));
    ada.shell.run(&["profile", "--name", "Alma"]).ok();
    ada.follow(&bea.account, &bea);
    let guest = Guest::enter(&ada.app);
    for (name, shows) in [
        ("Zoë 🌻", false),
        ("ALMA", true),
        ("AIrna", true),
        ("Jose\u{301}", true),
        ("\u{410}da", true),
        ("Ольга", false),
        ("Beatrix", false),
    ] {
        bea.shell.run(&["profile", "--name", name]).ok();
        catches_up(&ada, &bea, name);
        assert_eq!(
            guest.page("/").contains("class=\"short\">0x"),
            shows,
            "{name}"
        );
    }
    ada.shell.run(&["purge", &bea.account]).ok();
    assert!(guest.page("/settings?tab=preferences").contains("Beatrix"));
    assert!(
        ada.shell
            .run(&["resolve", &bea.account])
            .refused(1)
            .contains("is blocked")
    );
}
