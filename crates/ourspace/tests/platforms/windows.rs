//! The Windows installer under Wine, in a closed network namespace. `cargo xtask platforms` provides it.

#![expect(clippy::print_stdout, reason = "it reports the time to the first page")]

use std::{
    fs,
    net::TcpListener,
    path::PathBuf,
    process::{Command, Stdio},
    time::Instant,
};

use ourspace_testkit::{internet::Internet, lab::Nat};
use serde_json::json;
use tempfile::TempDir;

use super::linux::{PHOTO, assert_has_browser_app, script, subject};
use crate::{
    mirrors::hosting,
    nodes::{Node, until},
    owner::{node, reads},
    served::Guest,
    support::{PASSWORD, Shell, browse, peers},
    tox,
};

const USER: &str = "Zoë Müller";
const RUN_KEY: &str = r"HKCU\Software\Microsoft\Windows\CurrentVersion\Run";
const PROGRAMS: &str = "Local/Programs/OurSpace";
const SHORTCUT: &str = "Roaming/Microsoft/Windows/Start Menu/Programs/OurSpace.lnk";

/// A Wine prefix, whose processes end with it.
struct Wine(TempDir);

impl Wine {
    fn new() -> Self {
        let wine = Self(TempDir::new().unwrap());
        let environment = format!(
            "unset OURSPACE_HOME\nexport HOME='{}' USER='{USER}' LC_ALL=C.UTF-8 WINEDEBUG=-all\n\
             export WINEPREFIX=\"$HOME/prefix\" WINEDLLOVERRIDES=mscoree,mshtml,winemenubuilder.exe=\nexec \"$@\"",
            wine.0.path().display()
        );
        script(&wine.0.path().join("env"), &environment);
        fs::create_dir(wine.0.path().join("prefix")).unwrap();
        wine.boot();
        let source = concat!(env!("CARGO_MANIFEST_DIR"), "/../../xtask/dist/wine-prng.c");
        let library = "prefix/drive_c/windows/system32/bcryptprimitives.dll";
        assert!(wine.run(&["x86_64-w64-mingw32-gcc", "-shared", source, "-o", library]));
        wine
    }

    /// Logs in, which starts the programs of the Run key.
    fn boot(&self) {
        assert!(self.run(&["wineserver", "-p300"]) && self.run(&["wineboot"]));
    }

    /// Kills every process, as a power cut does.
    fn kill(&self) {
        self.run(&["wineserver", "-k"]);
        self.run(&["wineserver", "-w"]);
    }

    fn run(&self, command: &[&str]) -> bool {
        let mut env = Command::new(self.0.path().join("env"));
        env.args(command)
            .current_dir(&self.0)
            .stdout(Stdio::null())
            .stderr(Stdio::null());
        env.status().unwrap().success()
    }

    fn app_data(&self, path: &str) -> PathBuf {
        self.0
            .path()
            .join(format!("prefix/drive_c/users/{USER}/AppData/{path}"))
    }

    fn install(&self) -> Shell {
        assert!(self.run(&["wine", subject().to_str().unwrap(), "/S"]));
        let env = self.0.path().join("env");
        let program = self.app_data(PROGRAMS).join("ourspace.exe");
        let wrapper = format!(
            "exec '{}' wine '{}' \"$@\"",
            env.display(),
            program.display()
        );
        Shell::with_program(script(&self.0.path().join("ourspace"), &wrapper))
    }

    fn starts_at_login(&self) -> bool {
        self.run(&[
            "sh",
            "-c",
            "wine reg query \"$0\" | grep -aq ourspacew",
            RUN_KEY,
        ])
    }
}

impl Drop for Wine {
    fn drop(&mut self) {
        self.kill();
    }
}

fn shows(shell: &Shell, command: &[&str], text: &str) {
    until(text, || shell.run(command).out.contains(text));
}

fn app_link(windows: &Shell) -> String {
    let opened = windows.run(&["open", "--no-browser"]);
    opened.ok().lines().last().unwrap().to_owned()
}

fn first_run(wine: &Wine) -> Shell {
    let start = Instant::now();
    let windows = wine.install();
    let link = app_link(&windows);
    Guest::enter(&link).page("/");
    println!("installer to first page: {:.1?}", start.elapsed());
    assert!(wine.starts_at_login() && wine.app_data(SHORTCUT).exists());
    let job = json!({ "modules": peers().join("node/node_modules"), "app": link, "password": PASSWORD, "photo": PHOTO });
    let report = browse(include_str!("../peers/windows.mjs"), &job);
    assert_eq!(report["complaints"], json!([]));
    assert!(
        report["messages"]
            .to_string()
            .contains("reach Tox contacts"),
        "{report}"
    );
    windows
}

fn exchange(windows: &Shell, account: &str, linux: &Node) {
    linux.post(&["From Linux", "--media", PHOTO]);
    windows
        .run(&["follow", &linux.account, "--peer", &linux.listen])
        .ok();
    linux.shell.run(&["follow", account]).ok();
    shows(windows, &["timeline"], "From Linux");
    until("the photo", || {
        reads(linux, account, "From Windows") && linux.followed(account)["media_bytes"] != 0
    });
    windows.run(&["friend", "add", &linux.account]).ok();
    linux.shell.run(&["friend", "add", account]).ok();
    for shell in [windows, &linux.shell] {
        until("the friendship", || {
            shell.json(&["friend", "list"])[0]["state"] == "friends"
        });
    }
    windows
        .run(&["post", "--audience", "friends", "Für Freunde"])
        .ok();
    linux.post(&["--audience", "friends", "Only for you"]);
    until("the friends-only post", || {
        reads(linux, account, "Für Freunde")
    });
    shows(windows, &["timeline"], "Only for you");
    windows
        .run(&["message", "send", &linux.account, "Grüße"])
        .ok();
    shows(&linux.shell, &["message", "list", account], "Grüße");
    for (name, saved) in [("CON", "_CON"), ("a:b.txt", "a_b.txt")] {
        let bytes = tox::noise(3 << 20);
        tox::send_file(linux, account, name, &bytes);
        let id = tox::last(linux, account)["id"].clone();
        until(name, || {
            windows
                .run(&["message", "save", &linux.account, id.as_str().unwrap()])
                .code
                == 0
        });
        assert!(
            fs::read(windows.folder().join(saved)).ok() == Some(bytes),
            "{:?}",
            windows.names()
        );
    }
}

/// The node's part of a call. The browser carries the media.
fn call(windows: &Shell, linux: &Node) {
    let mut at_windows = tox::CallSocket::of_app(&app_link(windows));
    let mut at_linux = tox::CallSocket::open(linux);
    assert_eq!(at_windows.plan(&linux.account)["webrtc"], true);
    at_windows.describe("call", &linux.account, "sdp-offer");
    at_linux.reports("sdp-offer");
    at_linux.describe("answer", "", "sdp-answer");
    at_windows.reports("sdp-answer");
    at_linux.act("hang_up", "");
    at_windows.reports("completed");
}

fn back_up_and_export(windows: &Shell, account: &str) {
    assert!(
        windows
            .run(&["backup", "at 12:30.backup"])
            .refused(1)
            .contains("does not allow this name")
    );
    windows.run(&["backup", "Sicherung ä.backup"]).ok();
    windows
        .run(&["--home", "wieder da", "restore", "Sicherung ä.backup"])
        .ok();
    windows.run(&["--home", "wieder da", "verify"]).ok();
    let linux = Shell::empty();
    let file = |name| windows.folder().join(name).display().to_string();
    linux.run(&["restore", &file("Sicherung ä.backup")]).ok();
    linux.run(&["verify"]).ok();
    assert!(
        linux
            .run(&["timeline", "--account", account])
            .ok()
            .contains("Für Freunde")
    );
    for text in ["exported", "exported again"] {
        windows.run(&["post", text]).ok();
        windows.run(&["export", "my site"]).ok();
        linux.run(&["verify", &file("my site")]).ok();
    }
    let taken = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = taken.local_addr().unwrap().port().to_string();
    let run = windows.run(&["--home", "wieder da", "run", "--local", "--port", &port]);
    assert!(run.refused(1).contains("in use"), "{}", run.err);
}

#[test]
fn windows_app_from_installation_to_removal() {
    let mut net = Internet::start(0, &[]).unwrap();
    let scenario = || {
        let wine = Wine::new();
        // Wine has no QUIC.
        let mut linux = node();
        let status = linux.shell.json(&["status"]);
        let mut listen = status["listen"]
            .as_array()
            .unwrap()
            .iter()
            .filter_map(|one| one.as_str());
        linux.listen = listen.find(|one| one.contains("/tcp/")).unwrap().to_owned();
        let windows = first_run(&wine);
        let account = windows.json(&["whoami"])["account"]
            .as_str()
            .unwrap()
            .to_owned();
        exchange(&windows, &account, &linux);
        call(&windows, &linux);
        back_up_and_export(&windows, &account);
        assert_has_browser_app(&windows);
        let mirror = hosting::mirror();
        windows
            .run(&["host", "add", &hosting::code(&mirror.shell)])
            .ok();
        windows.run(&["host", "wait"]).ok();

        windows.run(&["post", "before the power cut"]).ok();
        wine.kill();
        wine.boot();
        shows(&windows, &["service", "status"], "Running: yes");
        windows.run(&["verify"]).ok();
        until("the last post", || {
            reads(&linux, &account, "before the power cut")
        });

        // An upgrade, while the node runs.
        shows(&wine.install(), &["service", "status"], "Running: yes");
        let uninstaller = wine.app_data(PROGRAMS).join("uninstall.exe");
        assert!(wine.run(&["wine", uninstaller.to_str().unwrap(), "/S"]));
        until("the removal", || !wine.app_data(PROGRAMS).exists());
        assert!(!wine.starts_at_login() && !wine.app_data(SHORTCUT).exists());
        let data = wine.app_data("Local/ourspace");
        shows(
            &Shell::empty(),
            &["--home", data.to_str().unwrap(), "timeline"],
            "before the power cut",
        );
    };
    net.host(Nat::PortRestricted)
        .unwrap()
        .within(scenario)
        .unwrap();
}
