//! Runs the commands of the how-to pages as they are written, in order, in a closed network namespace.

use std::{fs, path::Path};

use ourspace_testkit::lab::{Lab, Nat, Weather};

use self::How::*;
use crate::{
    chain::text,
    messages::files::photo,
    mirrors::{
        club::club,
        hosting::{code, user_of},
    },
    nodes::Node,
    observed::befriend,
    owner::{Phrases, device},
    support::{Done, PASSWORD, Shell},
};

/// How a command is run, if not by the reader and with success.
#[derive(Clone, Copy)]
enum How {
    /// In an empty data directory.
    Newcomer,
    /// By someone whose node is off.
    Offline,
    Friend,
    Operator,
    /// With these words in place of the answers to its prompts.
    Answered(&'static str),
    /// It gets as far as this error, because the test has no such account, service or file.
    Stops(&'static str),
    /// Only its arguments are checked, because it does not end by itself or changes the system.
    Parsed,
}

/// The rules, by the start of a command. All that match apply.
const RULES: &[(&str, How)] = &[
    ("init", Newcomer),
    ("restore", Newcomer),
    ("restore --mnemonic", Stops("no recovery phrase")),
    ("recover", Stops("cannot prompt")),
    ("device join", Newcomer),
    ("device join --answer", Stops("not waiting for")),
    ("device add", Stops("not a link code")),
    ("device link", Stops("--app-domain")),
    ("delete", Answered("--yes")),
    ("password", Answered("--new-password-file password.txt")),
    ("encryption", Offline),
    ("invite accept", Friend),
    ("guardians", Stops("nobody you follow has that")),
    ("phone alerts test", Stops("ntfy.example.org")),
    ("import instagram", Stops("could not open")),
    ("connect ", Stops("add --yes")),
    ("connections restore", Stops("no Nostr account")),
    ("connections skip-relay", Stops("no Nostr account")),
    ("post --also", Stops("no Bluesky account")),
    ("pay ", Stops("RPC endpoint")),
    ("balance", Stops("another endpoint")),
    ("payments --id", Stops("no such payment")),
    ("chain set ethereum", Stops("RPC endpoint")),
    ("host operator", Operator),
    ("host users", Operator),
    ("host total", Operator),
    ("host page", Operator),
    ("host pair", Operator),
    ("host quota", Operator),
    ("host allowance", Operator),
    ("host dismiss", Operator),
    ("host remove-file", Operator),
    ("host remove-file", Stops("URL")),
    ("host remove ADDRESS", Operator),
    ("host remove ADDRESS", Answered("--yes")),
    ("run", Parsed),
    ("open", Parsed),
    ("stop", Parsed),
    ("service", Parsed),
    ("contacts find", Parsed),
];

const FILES: [(&str, &str); 5] = [
    ("bench.md", "# Bench\n\nText\n"),
    ("topic.txt", "https://ntfy.example.org/topic\n"),
    ("password.txt", PASSWORD),
    (
        "contacts.vcf",
        "BEGIN:VCARD\nVERSION:3.0\nFN:Bea\nEMAIL:bea@example.org\nEND:VCARD\n",
    ),
    (
        "blog.xml",
        "<rss version='2.0'><channel><item><description>Text</description></item></channel></rss>",
    ),
];

/// The commands in a page's code blocks, without the program's name and comments.
fn commands(page: &str) -> Vec<&str> {
    let lines = page.split("```").skip(1).step_by(2).flat_map(str::lines);
    let lines = lines.filter_map(|line| line.strip_prefix("ourspace "));
    let commands = lines.map(|line| line.split("  # ").next().unwrap().trim());
    commands.filter(|one| !one.is_empty()).collect()
}

/// The reader of a page, and what its placeholders stand for.
struct Reader<'n> {
    node: Node,
    friend: &'n Node,
    mirror: &'n Node,
    post: String,
    other_device: String,
}

impl<'n> Reader<'n> {
    fn new(friend: &'n Node, mirror: &'n Node, page: &str) -> Self {
        let (phrases, shell) = Phrases::create();
        let folder = shell.folder();
        fs::write(folder.join("phrases.txt"), phrases.recovery).unwrap();
        fs::create_dir(folder.join("usb")).unwrap();
        for (name, content) in FILES {
            fs::write(folder.join(name), content).unwrap();
        }
        for name in ["me.jpg", "lake.jpg", "beach.jpg"] {
            fs::write(folder.join(name), photo("")).unwrap();
        }
        let node = crate::messages::direct::without_tox(shell);
        if page.contains("ADDRESS") {
            node.follow(&friend.account, friend);
            befriend(&node, friend);
        }
        if page.contains("host backup") {
            node.shell.run(&["host", "add", &code(&mirror.shell)]).ok();
        }
        let other_device = match page.contains("device revoke") {
            true => device(&node.shell.link_device()),
            false => String::new(),
        };
        Self {
            post: node.post(&["Hello"]),
            node,
            friend,
            mirror,
            other_device,
        }
    }

    fn fill_in(&self, command: &str, new_mirror: &mut Option<Node>) -> String {
        let friend = &self.friend.account;
        let stranger = format!("0x{}", "ab".repeat(20));
        let line = command
            .replace("k3qx", &self.post)
            .replace("/media/usb/ourspace", "usb")
            .replace("OLD_ADDRESS", friend);
        match Vec::from_iter(command.split(' '))[..] {
            ["purge", ..] => line.replace("ADDRESS", &format!("0x{}", "cd".repeat(20))),
            ["device", ..] => line.replace("ADDRESS", &self.other_device),
            ["host", "add", ..] => line.replace("CODE", &code(&self.mirror.shell)),
            ["host", "move", ..] => line.replace("CODE", &code(&new_mirror.insert(club()).shell)),
            ["host", "remove", "ID"] => {
                let hosts = self.node.shell.json(&["host"])["hosts"].clone();
                let last = hosts
                    .as_array()
                    .unwrap()
                    .iter()
                    .find(|one| one["moving"] != true);
                line.replace("ID", text(&last.unwrap()["id"]))
            }
            ["follow" | "message" | "chat" | "pay", ..] => line
                .replace("example.org", friend)
                .replace("example.net", &stranger)
                .replace("ADDRESS", friend),
            _ => line.replace("ADDRESS", friend),
        }
    }

    /// Runs a command in a shell, and returns what is wrong with the result.
    fn run(&self, command: &str, mut line: String) -> Option<String> {
        let mut home = self.node.shell.home();
        let mut other = None;
        let mut error = None;
        for (_, how) in RULES.iter().filter(|rule| command.starts_with(rule.0)) {
            match *how {
                Newcomer => home = other.insert(Shell::empty()).home(),
                Offline => home = other.insert(Shell::new()).home(),
                Friend => home = self.friend.shell.home(),
                Operator => home = self.mirror.shell.home(),
                Answered(words) => line = format!("{line} {words}"),
                Stops(text) => error = Some(text),
                Parsed => line.push_str(" --help"),
            }
        }
        if command == "init" {
            line.push_str(" --yes");
        }
        let mut sh = Shell::with_program("sh".into()).command(&["-c", &format!("\"$0\" {line}")]);
        sh.arg(&self.node.shell.program)
            .current_dir(self.node.shell.folder())
            .env("OURSPACE_HOME", home);
        let done = Done::of(&sh.output().unwrap());
        let is_expected = match error {
            Some(text) => done.code != 0 && done.err.contains(text),
            None => done.code == 0,
        };
        (!is_expected).then(|| format!("ourspace {command}: {done:?}"))
    }
}

#[test]
fn the_commands_of_the_how_to_pages_work() {
    let mut lab = Lab::new(Weather::FINE).unwrap();
    let host = lab.host(Nat::Open).unwrap();
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/how-to");
    let mut count = 0;
    let mut failures = Vec::new();
    let run_all = || {
        let mirror = club();
        let friend = user_of(&mirror);
        for entry in fs::read_dir(&folder).unwrap() {
            let page = fs::read_to_string(entry.unwrap().path()).unwrap();
            let commands = commands(&page);
            if commands.is_empty() {
                continue;
            }
            let reader = Reader::new(&friend, &mirror, &page);
            let mut new_mirror = None;
            for command in commands {
                count += 1;
                failures.extend(reader.run(command, reader.fill_in(command, &mut new_mirror)));
            }
        }
    };
    host.within(run_all).unwrap();
    assert!(failures.is_empty(), "{failures:#?}");
    assert!(count > 100, "{count}");
}
