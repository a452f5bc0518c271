//! Albums, forwarding, and pinned and archived conversations.

use serde_json::{Value, json};

use super::{
    direct::{second_device, without_tox},
    files::photo,
};
use crate::{
    chain::{list, text},
    nodes::{Node, until},
    schema,
    served::Guest,
    support::Shell,
    tox::{follow_each_other, last, received, send},
};

#[test]
fn an_album_is_one_bubble_and_a_forwarded_photo_loses_its_metadata() {
    let [ada, bea] = [(); 2].map(|()| without_tox(Shell::new()));
    follow_each_other(&ada, &bea);
    let to = bea.account.as_str();
    for name in ["a.jpg", "b.jpg"] {
        std::fs::write(ada.shell.folder().join(name), photo("Elm Street")).unwrap();
    }
    ada.shell
        .run(&[
            "message",
            "send-file",
            to,
            "a.jpg",
            "b.jpg",
            "--original",
            "--caption",
            "Home",
        ])
        .ok();
    let guest = Guest::enter(&bea.app);
    until("the album", || {
        let page = guest.page(&format!("/messages/{}", ada.account));
        ["class=\"bubble", "data-zoom", ">Home</p>"].map(|part| page.matches(part).count())
            == [1, 2, 1]
    });
    let files = bea
        .shell
        .json(&["message", "list", &ada.account, "--files"]);
    schema::holds("message-list", &files);
    assert_eq!(list(&files).len(), 2);

    let third = &format!("0x{}", "1".repeat(40));
    bea.shell
        .run(&["message", "settings", third, "--draft", "later"])
        .ok();
    let forward = |one: &Value| {
        bea.shell
            .json(&["message", "forward", &ada.account, text(&one["id"]), third])
    };
    assert_eq!(forward(&last(&bea, &ada.account))["forwarded"], true);
    forward(&files[0]);
    assert!(memchr::memmem::find(&received(&bea, third, "a.jpg"), b"Elm Street").is_none());
    assert_eq!(
        bea.shell.json(&["message", "settings", third])["draft"],
        "later"
    );
}

#[test]
fn pins_the_archive_and_hashtags_reach_the_other_device() {
    let [ada, bea] = [(); 2].map(|()| without_tox(Shell::new()));
    let laptop = second_device(&ada);
    follow_each_other(&ada, &bea);
    let settings = |node: &Node, options: &[&str]| {
        let one = node
            .shell
            .json(&[&["message", "settings", &bea.account], options].concat());
        ["pinned", "archived"].map(|key| one[key] == true)
    };
    for (option, expected) in [("--pin", [true, false]), ("--archive", [false, true])] {
        settings(&ada, &[option]);
        until(option, || settings(&laptop, &[]) == expected);
    }
    for (options, stays) in [(&[][..], false), (&["--archive", "--mute"], true)] {
        settings(&ada, options);
        send(&bea, &ada.account, &stays.to_string());
        until("the message", || {
            last(&ada, &bea.account)["text"] == stays.to_string().as_str()
        });
        assert_eq!(settings(&ada, &[])[1], stays);
    }
    ada.shell.run(&["hashtags", "--follow", "garden"]).ok();
    until("the hashtag", || {
        laptop.shell.json(&["hashtags"])["hashtags"] == json!(["garden"])
    });
}
