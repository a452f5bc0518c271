//! The address book and the user's identifiers: storage, deletion and mistakes.

use std::fs;

use serde_json::json;

use crate::{
    contacts::{import, refuses, status},
    messages::direct::without_tox,
    nodes::until,
    observed::containing,
    schema,
    support::Shell,
};

#[test]
fn a_deleted_address_book_leaves_nothing_on_disk() {
    let node = without_tox(Shell::new());
    let shell = &node.shell;
    let secrets = ["Grace Brewster Hopper", "grace.hopper@example.org"];
    shell.run(&["contacts", "me", "+44 20 7946 0958"]).ok();
    import(
        shell,
        &["Old Name,grace.hopper@example.org", "Bo,020 7946 0000"],
    );
    import(shell, &[&secrets.join(",")]);
    let book = shell.json(&["contacts", "list"]);
    schema::holds("address-book", &book);
    assert_eq!(
        book,
        json!([{"name": "Bo", "identifiers": ["+442079460000"]}, {"name": secrets[0], "identifiers": [secrets[1]]}])
    );
    assert!(
        shell
            .run(&["contacts", "find", secrets[1]])
            .refused(1)
            .contains("not connected")
    );
    assert!(!containing(&shell.home(), secrets[0].as_bytes()).is_empty());

    // A follower makes the node keep a snapshot of its database.
    node.post(&["Hello"]);
    let follower = without_tox(Shell::new());
    follower.follow(&node.account, &node);
    until("the post", || follower.texts(&node.account) == ["Hello"]);
    shell
        .run(&["contacts", "remove", "020", "7946", "0000"])
        .ok();
    assert_eq!(status(shell)["contacts"], 1);
    shell.run(&["contacts", "delete"]).ok();
    assert_eq!(status(shell)["total"], 0);
    for secret in secrets {
        assert_eq!(containing(&shell.home(), secret.as_bytes()), [""; 0]);
    }
}

#[test]
fn mistakes_name_their_cause_and_change_nothing() {
    let shell = Shell::new();
    let book = |from: usize| {
        (from..from + 10_001)
            .map(|n| format!("P{n},p{n}@example.org\n"))
            .collect::<String>()
    };
    for (name, text) in [
        ("a.csv", book(0)),
        ("b.csv", book(20_000)),
        ("c.csv", "Name,Phone\nA,202 555 0143".to_owned()),
        ("d.txt", "Hello".to_owned()),
    ] {
        fs::write(shell.folder().join(name), text).unwrap();
    }
    shell.run(&["contacts", "import", "a.csv"]).ok();
    for number in 0..5 {
        shell
            .run(&["contacts", "me", &format!("me{number}@example.org")])
            .ok();
    }
    let before = status(&shell);
    for (arguments, code, cause) in [
        ("import b.csv", 1, "at most 20,000"),
        (
            "import c.csv",
            1,
            "line 2: the phone number has no country code",
        ),
        ("import c.csv --region XX", 2, "two-letter country code"),
        ("import d.txt", 1, "not an address book"),
        ("import missing.vcf", 1, "could not read missing.vcf"),
        ("me 2025550143", 2, "--region"),
        (
            "me a@example.org b@example.org",
            2,
            "one email address or phone number at a time",
        ),
        ("me Ada", 2, "not an email address or a phone number"),
        ("me sixth@example.org", 1, "at most 5"),
        ("me other@example.org --withdraw", 1, "not findable by that"),
        ("remove other@example.org", 1, "not in your address book"),
        ("find ada@example.org", 1, "the node is not running"),
    ] {
        refuses(&shell, &format!("contacts {arguments}"), code, cause);
    }
    assert_eq!(status(&shell), before);
    refuses(&shell, "contacts find", 1, "the node is not running");
    refuses(&shell, "follow ada@example.org", 2, "contacts find");
}
