//! The Linux packages, and the ntfy server. `cargo xtask platforms` provides them.

use std::{
    fs,
    net::{TcpListener, TcpStream},
    os::unix::fs::PermissionsExt as _,
    path::{Path, PathBuf},
    process::Command,
};

use crate::{
    messages::chats::refuses,
    mirrors::hosting::{close_laptop, mirror_with, public_file, user_of},
    nodes::until,
    owner::{node, reads},
    support::{Done, Shell},
};

pub(crate) const PHOTO: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/demo/lake.jpg");

/// The package or program under test.
pub(crate) fn subject() -> PathBuf {
    std::env::var_os("OURSPACE_SUBJECT").unwrap().into()
}

/// Writes an executable shell script.
pub(crate) fn script(path: &Path, text: &str) -> PathBuf {
    fs::write(path, format!("#!/bin/sh\n{text}\n")).unwrap();
    fs::set_permissions(path, fs::Permissions::from_mode(0o755)).unwrap();
    path.to_owned()
}

fn output(command: &mut Command) -> String {
    Done::of(&command.output().unwrap()).ok().to_owned()
}

/// `verify` finds and checks the installed browser app before it downloads anything.
pub(crate) fn assert_has_browser_app(shell: &Shell) {
    refuses(
        shell,
        &["verify", "https://127.0.0.1:1/"],
        "could not download https://127.0.0.1:1/",
    );
}

fn mirrors_a_feed(emulator: &str) {
    let folder = tempfile::tempdir().unwrap();
    output(
        Command::new("tar")
            .args(["--strip-components=1", "-xf"])
            .arg(subject())
            .current_dir(&folder),
    );
    let program = folder.path().join("bin/ourspace");
    let versions = output(Command::new("readelf").arg("-V").arg(&program));
    let minor = |rest: &str| {
        rest.split(|c: char| !c.is_ascii_digit())
            .next()?
            .parse::<u32>()
            .ok()
    };
    assert_eq!(
        versions.split("GLIBC_2.").skip(1).filter_map(minor).max(),
        Some(17)
    );

    let wrapper = format!("exec {emulator} '{}' \"$@\"", program.display());
    let wrapper = script(&folder.path().join("run"), &wrapper);
    if emulator.is_empty() {
        // The release workflow's check. Under qemu, the program cannot start itself in the background.
        output(
            Command::new("sh")
                .arg("../../xtask/dist/smoke.sh")
                .arg(&program)
                .env("HOME", folder.path()),
        );
    }
    let mirror = mirror_with(Shell::with_program(wrapper));
    assert_has_browser_app(&mirror.shell);
    let mut ann = user_of(&mirror);
    ann.post(&["a lake", "--media", PHOTO]);
    close_laptop(&mut ann);
    assert!(public_file(&ann, "").ok().text().contains("a lake"));
    let bob = node();
    bob.follow(&ann.account, &mirror);
    until("the photo", || {
        reads(&bob, &ann.account, "a lake") && bob.followed(&ann.account)["media_bytes"] != 0
    });
}

#[test]
fn arm64_package_mirrors_a_feed() {
    mirrors_a_feed("qemu-aarch64 -L /usr/aarch64-linux-gnu");
}

#[test]
fn x86_64_package_mirrors_a_feed() {
    mirrors_a_feed("");
}

#[test]
fn ntfy_accepts_an_alert() {
    let address = TcpListener::bind("127.0.0.1:0")
        .unwrap()
        .local_addr()
        .unwrap()
        .to_string();
    let mut server = Command::new("timeout");
    server
        .arg("120")
        .arg(subject())
        .args(["serve", "--listen-http", &address]);
    let folder = tempfile::tempdir().unwrap();
    let auth = [
        ("NTFY_AUTH_FILE", folder.path().join("users.db")),
        ("NTFY_AUTH_DEFAULT_ACCESS", "deny-all".into()),
    ];
    let mut server = server.envs(auth.clone()).spawn().unwrap();
    until("ntfy", || TcpStream::connect(&address).is_ok());
    let ann = node();
    output(
        Command::new(subject())
            .envs(auth)
            .env("NTFY_PASSWORD", "a@b???")
            .args(["user", "add", "--role=admin", "ann"]),
    );
    let topic = format!("http://ann:a%40b%3F%3F%3F@{address}/topic");
    ann.shell.run(&["phone", "alerts", "on", &topic]).ok();
    ann.shell.run(&["phone", "alerts", "test"]).ok();
    let stored = output(Command::new("curl").args([
        "-s",
        "--noproxy",
        "*",
        &format!("{topic}/json?poll=1"),
    ]));
    output(Command::new("kill").arg(server.id().to_string()));
    server.wait().unwrap();
    assert!(
        stored.contains(r#""message":"Something new in OurSpace""#),
        "{stored}"
    );
}
