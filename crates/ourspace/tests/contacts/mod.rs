//! Helpers for the tests of contact discovery.

use serde_json::Value;

use crate::{
    chain::{list, text},
    messages::direct::without_tox,
    nodes::{Node, until},
    schema,
    support::Shell,
};

/// A node that is connected to `hub`.
pub(crate) fn joined(hub: &Node) -> Node {
    let node = without_tox(Shell::new());
    connect(&node, hub);
    node
}

pub(crate) fn connect(node: &Node, hub: &Node) {
    node.dial(hub);
    until("a peer", || {
        list(&node.shell.json(&["peers"]))
            .iter()
            .any(|peer| peer["ourspace"] == true)
    });
}

/// Imports contacts, each as `NAME,IDENTIFIER`.
pub(crate) fn import(shell: &Shell, contacts: &[&str]) {
    let cards = contacts.iter().map(|contact| {
        let (name, identifier) = contact.split_once(',').unwrap();
        let property = if identifier.contains('@') {
            "EMAIL"
        } else {
            "TEL"
        };
        format!(
            "BEGIN:VCARD\r\nVERSION:3.0\r\nFN:{name}\r\n{property}:{identifier}\r\nEND:VCARD\r\n"
        )
    });
    let report = shell.run_with(
        &["contacts", "import", "-", "--json"],
        &cards.collect::<String>(),
    );
    schema::holds("contact-import", &report.json());
    assert_eq!(report.json()["identifiers"], contacts.len());
}

pub(crate) fn status(shell: &Shell) -> Value {
    let status = shell.json(&["contacts"]);
    schema::holds("contact-status", &status);
    status
}

/// Waits until other nodes store all of a node's entries and withdrawals.
pub(crate) fn published(node: &Node) {
    until("the entries", || {
        let status = status(&node.shell);
        status["unpublished"] == 0 && status["withdrawing"] == 0
    });
}

/// Runs `contacts me` and waits for its entries.
pub(crate) fn me(node: &Node, arguments: &[&str]) {
    node.shell
        .run(&[&["contacts", "me"], arguments].concat())
        .ok();
    published(node);
}

/// The matches of `contacts find`, each as its contact, account and whether it is mutual.
pub(crate) fn find(node: &Node, arguments: &[&str]) -> Vec<(String, String, bool)> {
    let found = node
        .shell
        .json(&[&["contacts", "find"], arguments].concat());
    schema::holds("contact-matches", &found);
    let row = |one: &Value| {
        (
            text(&one["contact"]).to_owned(),
            text(&one["account"]).to_owned(),
            one["mutual"] == true,
        )
    };
    list(&found).iter().map(row).collect()
}

pub(crate) fn row(contact: &str, node: &Node, mutual: bool) -> (String, String, bool) {
    (contact.to_owned(), node.account.clone(), mutual)
}

/// Ada and Bea find each other without being online together, and nobody else.
pub(crate) fn find_each_other(hub: &Node) -> (Node, Node) {
    let mut ada = joined(hub);
    import(&ada.shell, &["Bea Brown,+1 (202) 555-0143"]);
    me(&ada, &["Ada.Lovelace@example.org"]);
    ada.stop();

    let mut bea = joined(hub);
    me(&bea, &["202", "555", "0143", "--region", "US"]);
    import(&bea.shell, &["Ada Lovelace,ada.lovelace@example.org"]);
    assert_eq!(find(&bea, &[]), [row("Ada Lovelace", &ada, true)]);
    bea.stop();

    ada.start();
    connect(&ada, hub);
    assert_eq!(find(&ada, &[]), [row("Bea Brown", &bea, true)]);
    (ada, bea)
}

/// Runs a command that must fail with this exit code and name this cause.
pub(crate) fn refuses(shell: &Shell, command: &str, code: i32, cause: &str) {
    let done = shell.run(&command.split(' ').collect::<Vec<_>>());
    assert!(
        done.refused(code).contains(cause),
        "{command}: {}",
        done.err
    );
}
