//! Creating, moving and restoring accounts in the web app, tested with browser-like requests.

use std::{
    io::{BufRead as _, BufReader},
    process::{Child, Stdio},
};

use crate::nodes::{Node, until};
use crate::served::{Guest, Server, after};
use crate::support;
use crate::support::Shell;

/// A child process that is killed when the test ends, even on failure.
pub(crate) struct Running(Child);

impl Drop for Running {
    fn drop(&mut self) {
        self.0.kill().unwrap();
        self.0.wait().unwrap();
    }
}

/// Starts a node that awaits setup. Also returns a reader of its JSON output.
pub(crate) fn beginning(shell: &Shell) -> (Running, impl FnMut() -> serde_json::Value + use<>) {
    let words = "run --local --json --port 0 --feed-port 0".split(' ');
    let mut command = shell.command(&words.collect::<Vec<_>>());
    let mut child = Running(command.stdout(Stdio::piped()).spawn().unwrap());
    let mut lines = BufReader::new(child.0.stdout.take().unwrap()).lines();
    let said = move || serde_json::from_str(&lines.next().unwrap().unwrap()).unwrap();
    (child, said)
}

#[test]
fn account_is_created_in_browser() {
    let shell = Shell::empty();
    let (child, mut said) = beginning(&shell);
    let first = said();
    assert!(first.get("account").is_none(), "{first}");
    let guest = Guest::enter(first["app"].as_str().unwrap());
    assert!(guest.page("/").contains("action=\"/words\""));
    assert_eq!(guest.get("/settings").status, 303, "nothing else is there");
    let typed = |password| {
        [
            ("name", &b"Ada"[..]),
            ("password", password),
            ("again", password),
        ]
    };
    assert_eq!(guest.upload("/words", &typed(b"")).status, 422);
    let once = [("password", support::PASSWORD.as_bytes())];
    assert_eq!(guest.upload("/words", &once).status, 422);
    // With setup open in two tabs, neither can create an account other than the one whose phrase it
    // shows.
    let begin = |password| {
        assert_eq!(guest.upload("/words", &typed(password)).status, 303);
        let page = guest.page("/words");
        assert_eq!(page, guest.page("/words"), "loaded anew");
        (after(&page, "name=\"account\" value=\"").to_owned(), page)
    };
    let (old, _) = begin(b"another long password");
    let (shown, words) = begin(support::PASSWORD.as_bytes());
    assert_eq!(guest.send("/made", &[("account", &old)]).status, 422);
    assert_eq!(words.matches("<li>").count(), 24, "two lists of twelve");
    assert_eq!(
        guest.get("/").headers["location"],
        "/words",
        "it goes on there"
    );
    assert!(!shell.home().exists(), "written before they were seen");
    assert_eq!(
        guest.send("/made", &[("account", &shown)]).status,
        422,
        "no answers"
    );
    let made = guest.confirm_phrases();
    assert_eq!(made.status, 303, "{}", made.text());
    // The browser stays signed in, and the account is the one shown.
    assert!(guest.page("/").contains("id=\"composer\""));
    let second = said();
    let account = second["account"].as_str().unwrap().to_owned();
    assert_eq!(account, shown);
    assert!(guest.page("/people").contains(&account));
    assert_eq!(first["app"], second["app"]);
    drop(child);

    // The phrase restores the same account on another device.
    let list = words.split("<ol").nth(1).unwrap().split("<li>").skip(1);
    let list: Vec<&str> = list.map(|rest| rest.split('<').next().unwrap()).collect();
    let other = Shell::empty();
    let (_child, mut said) = beginning(&other);
    let guest = Guest::enter(said()["app"].as_str().unwrap());
    let password = support::PASSWORD.as_bytes();
    let typed = |list| [("password", password), ("again", password), ("list", list)];
    let send = |list| guest.upload("/return/words", &typed(list)).status;
    assert_eq!(send(b"no such words"), 422);
    assert_eq!(send(list.join(" ").as_bytes()), 303);
    assert!(guest.page("/people").contains(&account));
}

#[test]
fn backup_downloads_in_browser() {
    let shell = Shell::new();
    let server = Server::start(&shell, &["--port", "0", "--feed-port", "0"]);
    let guest = Guest::enter(&server.app);
    assert_eq!(guest.send("/backup", &[("password", "wrong")]).status, 422);
    let saved = guest
        .send("/backup", &[("password", support::PASSWORD)])
        .ok();
    assert_eq!(
        saved.headers["content-length"],
        saved.body.len().to_string()
    );
    let file = shell.folder().join("saved");
    std::fs::write(&file, &saved.body).unwrap();
    let other = Shell::empty();
    other.run(&["restore", file.to_str().unwrap()]).ok();
    assert_eq!(other.json(&["whoami"])["account"], server.account);
}

#[test]
fn account_is_restored_from_uploaded_files() {
    let first = Node::new();
    first.post(&["Before the move"]);
    let guest = Guest::enter(&first.app);
    let backup = guest
        .send("/backup", &[("password", support::PASSWORD)])
        .ok()
        .body;
    let shell = Shell::empty();
    let (_child, mut said) = beginning(&shell);
    let other = Guest::enter(said()["app"].as_str().unwrap());
    assert!(other.page("/return").contains("action=\"/return/backup\""));
    let restore = |password: &str| {
        let fields = [("file", &backup[..]), ("password", password.as_bytes())];
        other.upload("/return/backup", &fields).status
    };
    assert_eq!((restore("wrong"), restore(support::PASSWORD)), (422, 303));
    assert!(other.page("/").contains("Before the move"));

    let shell = Shell::empty();
    let (_child, mut said) = beginning(&shell);
    let other = Guest::enter(said()["app"].as_str().unwrap());
    let key = std::fs::read(first.shell.home().join("keys/account.json")).unwrap();
    let fields = [
        ("file", &key[..]),
        ("tor_only", b"0"),
        ("password", support::PASSWORD.as_bytes()),
    ];
    assert_eq!(other.upload("/return/key", &fields).status, 303);
    assert!(other.page("/people").contains(&first.account));
}

#[test]
fn additional_device_joins() {
    let first = Node::new();
    let guest = Guest::enter(&first.app);
    let shell = Shell::empty();
    let (child, mut said) = beginning(&shell);
    let other = Guest::enter(said()["app"].as_str().unwrap());
    let code = after(&other.page("/join"), "data-copy=\"").to_owned();
    // Linking resumes after a restart.
    drop(child);
    let (_child, mut said) = beginning(&shell);
    let other = Guest::enter(said()["app"].as_str().unwrap());
    assert!(other.page("/").contains("href=\"/join\""));
    assert!(other.page("/join").contains(&code));
    let ask = [("what", "add"), ("device", code.as_str())];
    let words = guest.send("/devices/ask", &ask).ok().text();
    let shown = after(&words, "translate=\"no\">")
        .split('<')
        .next()
        .unwrap()
        .to_owned();
    assert!(other.page("/join").contains(&shown));
    let consent = |password| [ask[0], ask[1], ("password", password)];
    assert_eq!(guest.send("/devices", &consent("wrong")).status, 422);
    let answer = guest
        .send("/devices", &consent(support::PASSWORD))
        .ok()
        .text();
    let answer = after(&answer, "data-copy=\"").to_owned();
    assert!(other.page("/join?answer=read+off").contains(">read off<"));
    assert_eq!(other.send("/join", &[("answer", "nothing")]).status, 422);
    assert_eq!(other.send("/join", &[("answer", &answer)]).status, 303);
    assert!(other.page("/people").contains(&first.account));
    assert_eq!(
        guest
            .page("/devices")
            .matches("name=\"what\" value=\"revoke\"")
            .count(),
        1
    );
}

#[test]
fn exported_zip_imports_into_another_account() {
    let shell = Shell::new();
    let server = Server::start(&shell, &["--port", "0", "--feed-port", "0"]);
    let guest = Guest::enter(&server.app);
    guest.upload("/write", &[("text", &b"Listen *closely*"[..])]);
    assert_eq!(guest.send("/moving/pack", &[]).status, 303);
    until("the packed feed", || {
        guest.page("/moving").contains("ourspace.zip")
    });
    let packed = guest.get("/moving/ourspace.zip").ok().body;
    assert!(packed.starts_with(b"PK"));
    let other = Shell::new();
    let server = Server::start(&other, &["--port", "0", "--feed-port", "0"]);
    let guest = Guest::enter(&server.app);
    assert_eq!(guest.upload("/moving", &[("file", &packed)]).status, 303);
    until("the posts", || {
        guest.page("/moving").contains("Imported 1 post")
    });
    assert!(guest.page("/").contains("<em>closely</em>"));
    assert_eq!(guest.upload("/moving", &[("file", b"nothing")]).status, 303);
    until("the reason", || {
        guest.page("/moving").contains("role=\"alert\"")
    });
}
