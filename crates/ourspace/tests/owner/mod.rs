//! An account whose phrases the test knows, and the ways to come back to it.

use serde_json::Value;

use crate::{
    chain::{list, text},
    messages::direct::without_tox,
    nodes::{Node, until},
    schema,
    served::Guest,
    support::Shell,
};

/// The phrases of an account.
pub(crate) struct Phrases {
    pub(crate) account: String,
    pub(crate) recovery: String,
    pub(crate) successor: String,
}

pub(crate) fn words(value: &Value) -> String {
    list(value).iter().map(text).collect::<Vec<_>>().join(" ")
}

impl Phrases {
    /// A new account.
    pub(crate) fn create() -> (Self, Shell) {
        let shell = Shell::empty();
        (Self::create_in(&shell), shell)
    }

    pub(crate) fn create_in(shell: &Shell) -> Self {
        let made = shell.json(&["init", "--yes"]);
        Self {
            account: text(&made["account"]).to_owned(),
            recovery: words(&made["words"]),
            successor: words(&made["successor_words"]),
        }
    }

    /// A device from the recovery phrase alone, and the phrases with the successor that it makes up.
    pub(crate) fn restore(&self) -> (Self, Shell) {
        let shell = Shell::empty();
        let made = shell
            .run_with(
                &["init", "--yes", "--json", "--mnemonic", "-"],
                &self.recovery,
            )
            .json();
        (
            Self {
                account: self.account.clone(),
                recovery: self.recovery.clone(),
                successor: words(&made["successor_words"]),
            },
            shell,
        )
    }

    /// The successor's account, and its phrases.
    pub(crate) fn recover(&self) -> (Self, Shell) {
        let shell = Shell::empty();
        let arguments = [
            "recover",
            "--account",
            &self.account,
            "--yes",
            "--json",
            "--mnemonic",
            "-",
        ];
        let made = shell.run_with(&arguments, &self.successor).json();
        schema::holds("recover", &made);
        let account = text(&made["account"]).to_owned();
        (
            Self {
                account,
                recovery: self.successor.clone(),
                successor: words(&made["successor_words"]),
            },
            shell,
        )
    }
}

/// A node without Tox, with a new account.
pub(crate) fn node() -> Node {
    without_tox(Shell::new())
}

/// Starts a node without Tox, and connects it to another.
pub(crate) fn beside(shell: Shell, peer: &Node) -> Node {
    let node = without_tox(shell);
    node.dial(peer);
    node
}

pub(crate) fn device(shell: &Shell) -> String {
    text(&shell.json(&["whoami"])["device"]).to_owned()
}

/// Shifts the clock of later commands and nodes, such as by `+1d`.
pub(crate) fn set_clock(shell: &mut Shell, offset: &str) {
    // Not through the `faketime` wrapper, which fails when a killed process has left a semaphore
    // under the same process ID. The dynamic linker expands `$LIB`.
    let library = "/usr/$LIB/faketime/libfaketimeMT.so.1".to_owned();
    shell.env.extend([
        ("LD_PRELOAD", library),
        ("FAKETIME", offset.to_owned()),
        ("FAKETIME_DONT_FAKE_MONOTONIC", "1".to_owned()),
    ]);
}

/// The entry of an old account in `moves`, or null.
pub(crate) fn moved(node: &Node, old: &str) -> Value {
    let all = node.shell.json(&["moves"]);
    schema::holds("moves", &all);
    list(&all)
        .iter()
        .find(|one| one["account"] == old)
        .cloned()
        .unwrap_or_default()
}

/// The entry of an account in `follows`, or null.
pub(crate) fn follow_of(node: &Node, account: &str) -> Value {
    let all = node.shell.json(&["follows"]);
    list(&all["accounts"])
        .iter()
        .find(|one| one["account"] == account)
        .cloned()
        .unwrap_or_default()
}

pub(crate) fn is_notified(node: &Node, reason: &str) -> bool {
    node.unread().iter().any(|one| one["reason"] == reason)
}

pub(crate) fn has_banner(node: &Node, text: &str) -> bool {
    Guest::enter(&node.app).page("/").contains(text)
}

pub(crate) fn reads(node: &Node, author: &str, post: &str) -> bool {
    node.texts(author).iter().any(|one| one == post)
}

/// Posts for friends, then in public, and returns whether a reader who has both can read the first.
pub(crate) fn reaches_reader(author: &Node, reader: &Node, post: &str) -> bool {
    author.post(&["--audience", "friends", post]);
    author.post(&[&format!("after {post}")]);
    until(post, || {
        reads(reader, &author.account, &format!("after {post}"))
    });
    reader.wait_for_feed(author);
    let home = ourspace_node::Home::open_reader(&reader.shell.home()).unwrap();
    until("decryption", || {
        let reader = home.store().read().unwrap();
        reader
            .private()
            .unwrap()
            .count_carriers(ourspace_store::CarrierState::Due)
            .unwrap()
            == 0
    });
    reads(reader, &author.account, post)
}

/// Whether a node has published a preference with some text in it.
pub(crate) fn vault_has(node: &Node, part: &str) -> bool {
    let home = ourspace_node::Home::open_reader(&node.shell.home()).unwrap();
    let reader = home.store().read().unwrap();
    let all: Vec<Value> = reader.settings_under("preferences/").unwrap();
    all.iter()
        .any(|entry| entry["unsent"] == false && entry.to_string().contains(part))
}
