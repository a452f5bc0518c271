//! Encryption at rest, with GNOME Keyring and KeePassXC.

use std::{fs, net::TcpStream, process::Command};

use ourspace_testkit::keyring::Keyring;
use serde_json::{Value, json};

use super::cli_init_terminal::terminal;
use crate::{
    chain::{STRANGER, text},
    nodes::{Node, until},
    owner::{Phrases, has_banner},
    recovery::{copies::copy, data::overwrite},
    schema,
    served::{Guest, Program, sound},
    support::{Done, PASSWORD, Shell},
};

const SECRET: &str = "Meet at the lighthouse";

fn write_secrets(shell: &Shell) {
    shell.run(&["message", "send", STRANGER, SECRET]).ok();
    shell.run(&["post", "--audience", "friends", SECRET]).ok();
}

/// The files with private text, a readable key or a readable database.
fn leaks(shell: &Shell) -> String {
    let pattern = r#"lighthouse|"secrets?"|onion_secret|PRIVATE KEY|SQLite format|WAVEfmt"#;
    let grep = Command::new("grep")
        .args(["-rlE", pattern])
        .arg(shell.home())
        .output();
    Done::of(&grep.unwrap()).out
}

/// Runs a command with this password, or none.
fn run_with(shell: &Shell, password: Option<&str>, words: &[&str]) -> Done {
    let mut command = shell.command(words);
    command
        .env_remove("OURSPACE_PASSWORD")
        .envs(password.map(|text| ("OURSPACE_PASSWORD", text)));
    Done::of(&command.output().unwrap())
}

fn read(shell: &Shell, password: Option<&str>) -> Done {
    run_with(shell, password, &["message", "list", STRANGER])
}

#[track_caller]
fn assert_opens(shell: &Shell, password: Option<&str>) {
    assert!(read(shell, password).ok().contains(SECRET));
}

#[track_caller]
fn assert_locked(shell: &Shell, cause: &str) {
    let done = read(shell, None);
    assert!(done.refused(1).contains(cause), "{}", done.err);
}

fn encrypted(keyring: &Keyring) -> Shell {
    let mut shell = Shell::empty();
    shell.env = keyring.env();
    shell.run(&["init", "--yes"]).ok();
    write_secrets(&shell);
    shell
}

#[test]
fn a_new_account_is_encrypted_without_a_keyring_too() {
    let mut shell = Shell::empty();
    shell.env.push(("OURSPACE_ENCRYPTION", String::new()));
    assert!(
        shell
            .run(&["init", "--yes"])
            .err
            .contains("no system keyring")
    );
    write_secrets(&shell);
    assert_eq!(leaks(&shell), "");
    assert_locked(&shell, "OURSPACE_PASSWORD");
    assert_opens(&shell, Some(PASSWORD));
}

#[test]
fn the_restore_of_an_unencrypted_backup_is_encrypted() {
    let old = Shell::new();
    write_secrets(&old);
    old.run(&["backup", "a.backup"]).ok();
    let mut shell = Shell::empty();
    shell.env.push(("OURSPACE_ENCRYPTION", String::new()));
    let file = old.folder().join("a.backup");
    shell.run(&["restore", file.to_str().unwrap()]).ok();
    assert_eq!(leaks(&shell), "");
    assert_locked(&shell, "OURSPACE_PASSWORD");
    assert_opens(&shell, Some(PASSWORD));
}

#[test]
fn a_new_account_is_encrypted_and_a_lost_keyring_costs_one_prompt() {
    let keyring = Keyring::start().unwrap();
    let mut node = Node::of(encrypted(&keyring));
    fs::write(node.shell.folder().join("a.wav"), sound()).unwrap();
    node.post(&["--audience", "friends", SECRET, "--media", "a.wav"]);
    node.shell.run(&["phone", "off"]).ok();
    until("the prekeys", || {
        node.shell.home().join("keys/chat.json").exists()
    });
    node.kill();
    assert_eq!(leaks(&node.shell), "");
    let state = node.shell.json(&["encryption"]);
    schema::holds("encryption", &state);
    assert_eq!(
        state,
        json!({"on": true, "pending": false, "keyring": true, "unencrypted": []})
    );
    assert_opens(&node.shell, None);

    let mut stolen = copy(&node.shell);
    assert_locked(&stolen, "no system keyring");
    for words in [&["vault", "off"][..], &["repair"], &["init", "--yes"]] {
        assert!(
            run_with(&stolen, Some("a guess"), words)
                .refused(1)
                .contains("wrong password")
        );
    }
    let other = Keyring::start().unwrap();
    stolen.env = other.env();
    assert_locked(&stolen, "does not have the key");
    let mut prompt = terminal(&stolen, &["vault", "off"]);
    prompt.exp_string("Password or recovery phrase: ").unwrap();
    prompt.send_line(PASSWORD).unwrap();
    assert!(prompt.exp_eof().unwrap().contains("off: only a backup"));
    assert_opens(&stolen, None);
}

/// Kills a conversion at each sync in turn, and returns how many there are.
fn kill_at_every_sync(shell: &Shell, switch: &str, back: &str) -> usize {
    let interrupt = |nth: &usize| {
        let program = shell.command(&["encryption", switch]);
        let status = Command::new("strace")
            .args([
                "-o/dev/null",
                "-etrace=fsync",
                &format!("-einject=fsync:signal=KILL:when={nth}"),
            ])
            .arg(program.get_program())
            .args(program.get_args())
            .envs(
                program
                    .get_envs()
                    .filter_map(|(name, value)| Some((name, value?))),
            )
            .output()
            .unwrap()
            .status;
        assert_opens(shell, None);
        shell.run(&["encryption", switch]).ok();
        assert_eq!(
            leaks(shell).is_empty(),
            switch == "on",
            "{nth}: {}",
            leaks(shell)
        );
        assert!(
            !shell.run(&["post", "More"]).refused(0).contains("cop"),
            "{nth}"
        );
        shell.run(&["encryption", back]).ok();
        !status.success()
    };
    (1..100).take_while(interrupt).count()
}

/// Stops a node that `open` has started.
struct Background<'s>(&'s Shell);

impl Drop for Background<'_> {
    fn drop(&mut self) {
        self.0.run(&["stop"]);
    }
}

#[test]
fn the_app_offers_encryption_restarts_for_it_and_asks_for_the_password() {
    let keyring = Keyring::start().unwrap();
    let mut shell = Shell::new();
    shell.env = keyring.env();
    write_secrets(&shell);
    let mut node = Node::of(shell);
    assert!(has_banner(&node, "not encrypted"));
    assert!(
        node.shell
            .run(&["encryption", "on"])
            .refused(1)
            .contains("ourspace stop")
    );
    let app = Guest::enter(&node.app);
    let api = Program::new(&app, &[("name", "test"), ("writes", "1"), ("admin", "1")]);
    let switch = |password| {
        app.send(
            "/settings/encryption",
            &[("on", "true"), ("password", password)],
        )
        .text()
    };
    let restarted = |shell: &Shell, on: bool| {
        until("the restart", || {
            let state = ourspace_node::account::encryption::state(&shell.home()).unwrap();
            state.on == on
                && !state.pending
                && TcpStream::connect(&app.host).is_ok()
                && app.get("/").status == 200
        });
    };
    assert!(switch("a guess").contains("Incorrect password"));
    assert!(switch(PASSWORD).contains("is restarting"));
    restarted(&node.shell, true);
    assert!(
        app.page("/settings?tab=account")
            .contains("Turn off encryption")
    );
    assert!(!has_banner(&node, "not encrypted") && !has_banner(&node, "was copied"));
    assert_eq!(leaks(&node.shell), "");
    node.kill();

    keyring.lock().unwrap();
    let _node = Background(&node.shell);
    let port = app.host.rsplit(':').next().unwrap();
    node.shell
        .run(&["open", "--no-browser", "--", "--local", "--port", port])
        .ok();
    let stranger = Guest {
        host: app.host.clone(),
        cookie: String::new(),
    };
    assert!(stranger.page("/").contains("keyring is locked"));
    assert_eq!(api.call("GET /api/v1/encryption", "", "").status, 503);
    assert_eq!(
        stranger
            .ask("POST /", &["Origin: http://elsewhere.example"], b"")
            .status,
        403
    );
    assert!(
        stranger
            .send("/", &[("password", "a guess")])
            .text()
            .contains("Incorrect password")
    );
    let link = &stranger.send("/", &[("password", PASSWORD)]).headers["location"];
    assert_eq!(format!("http://{}{link}", app.host), node.app);
    assert!(app.page("/").contains(SECRET));

    let off = json!({"on": false, "password": PASSWORD}).to_string();
    assert_eq!(
        api.json(
            "PUT /api/v1/encryption",
            "Content-Type: application/json\r\n",
            &off
        )["pending"],
        true
    );
    restarted(&node.shell, false);
    assert_eq!(api.json("GET /api/v1/encryption", "", "")["on"], false);
}

mod slow {
    use super::*;

    #[test]
    fn a_wrong_locked_or_hanging_keyring_is_named_and_loses_nothing() {
        let keyring = Keyring::start().unwrap();
        let shell = encrypted(&keyring);
        let header: Value =
            serde_json::from_slice(&fs::read(shell.home().join("keys/storage.json")).unwrap())
                .unwrap();
        let store = format!(
            "secret-tool store --label=wrong service ourspace username {}",
            text(&header["id"])
        );
        keyring.run(&store, &"0".repeat(64)).unwrap();
        assert_locked(&shell, "does not have the key");
        assert_opens(&shell, Some(PASSWORD));
        assert_opens(&shell, None);

        let mut node = Node::of(shell);
        keyring.lock().unwrap();
        assert_opens(&node.shell, None);
        node.kill();
        assert_locked(&node.shell, "is locked");
        assert_opens(&node.shell, Some(PASSWORD));
        keyring.freeze().unwrap();
        assert_locked(&node.shell, "does not answer");
        for name in ["keys/storage.json", "keys/storage-copy.json"] {
            fs::remove_file(node.shell.home().join(name)).unwrap();
        }
        assert!(
            node.shell
                .run(&["repair"])
                .refused(1)
                .contains("storage.json is missing")
        );
    }

    #[test]
    fn without_a_keyring_the_current_password_or_the_phrase_opens_it() {
        let (phrases, shell) = Phrases::create();
        write_secrets(&shell);
        assert!(
            shell
                .run(&["doctor"])
                .out
                .contains("not encrypted, and no system keyring")
        );
        let mut prompt = terminal(&shell, &["vault", "off"]);
        prompt.exp_string("Account password: ").unwrap();
        prompt.send_line("a guess").unwrap();
        prompt.exp_eof().unwrap();
        assert_eq!(shell.json(&["vault"])["state"], "on");

        let linked = shell.link_device();
        write_secrets(&linked);
        assert!(
            run_with(&linked, Some("1234"), &["encryption", "on"])
                .refused(1)
                .contains("too easy")
        );
        run_with(&shell, Some("a guess"), &["encryption", "on"]).refused(1);
        for one in [&shell, &linked] {
            assert_ne!(leaks(one), "");
            one.run(&["encryption", "on"]).ok();
            assert_eq!(leaks(one), "");
            assert_locked(one, "OURSPACE_PASSWORD");
            assert_opens(one, Some(PASSWORD));
            assert_opens(one, Some(&phrases.recovery));
            read(one, Some(&phrases.successor)).refused(1);
        }
        let new = "seven unrelated words";
        for one in [&shell, &linked] {
            fs::write(one.folder().join("new"), new).unwrap();
            one.run(&["password", "--new-password-file", "new"]).ok();
            read(one, Some(PASSWORD)).refused(1);
            run_with(one, None, &["encryption", "off", "--password-file", "new"]).ok();
            assert_opens(one, None);
        }
    }

    #[test]
    fn an_unencrypted_copy_that_is_put_back_is_encrypted_again_even_behind_a_symlink() {
        let shell = Shell::new();
        write_secrets(&shell);
        let old = copy(&shell);
        shell.run(&["encryption", "on"]).ok();
        fs::copy(
            old.home().join("keys/device.json"),
            shell.home().join("keys/device.json"),
        )
        .unwrap();
        fs::remove_file(shell.home().join("store.db")).unwrap();
        std::os::unix::fs::symlink(old.home().join("store.db"), shell.home().join("store.db"))
            .unwrap();
        assert_eq!(shell.json(&["encryption"])["on"], false);
        let node = Node::of(shell);
        assert_eq!(leaks(&node.shell), "");
        assert!(!leaks(&old).contains("store.db"));
        assert_opens(&node.shell, None);
    }

    #[test]
    fn kill_9_during_a_conversion_loses_nothing() {
        let keyring = Keyring::start().unwrap();
        let mut node = Node::of(encrypted(&keyring));
        node.kill();
        let shell = &node.shell;
        assert!((15..99).contains(&kill_at_every_sync(shell, "off", "on")));
        shell.run(&["encryption", "off"]).ok();
        assert!((15..99).contains(&kill_at_every_sync(shell, "on", "off")));
        shell.run(&["verify"]).ok();
    }

    #[test]
    fn a_conversion_refuses_readers_and_wipes_old_files_but_not_hard_links() {
        let shell = Shell::new();
        write_secrets(&shell);
        let reader = ourspace_node::Home::open_reader(&shell.home()).unwrap();
        assert!(
            shell
                .run(&["encryption", "on"])
                .refused(1)
                .contains("in use")
        );
        drop(reader);
        assert_opens(&shell, None);
        let link = shell.folder().join("snapshot.db");
        fs::hard_link(shell.home().join("store.db"), &link).unwrap();
        let key = fs::File::open(shell.home().join("keys/device.json")).unwrap();
        shell.run(&["encryption", "on"]).ok();
        assert!(fs::read(link).unwrap().starts_with(b"SQLite format"));
        assert_eq!(std::io::read_to_string(key).unwrap().trim_matches('\0'), "");
    }

    #[test]
    fn backups_and_repairs_stay_encrypted() {
        let keyring = Keyring::start().unwrap();
        let other = Keyring::start().unwrap();
        let shell = encrypted(&keyring);
        let file = shell.folder().join("a.backup");
        shell.run(&["backup", file.to_str().unwrap()]).ok();
        let mut restored = Shell::empty();
        restored.env = other.env();
        restored.run(&["restore", file.to_str().unwrap()]).ok();
        assert_opens(&restored, None);
        for (one, page) in [(&shell, 0), (&restored, 0), (&shell, 1), (&restored, 9)] {
            one.run(&["post", "More"]).ok();
            overwrite(&one.home().join("store.db"), page * 4096, 4096);
            assert_ne!(one.json(&["repair"])["database"], "intact", "{page}");
            assert_opens(one, None);
            assert_eq!(leaks(one), "");
        }
    }

    #[test]
    fn the_homes_of_all_releases_are_whole_after_encryption() {
        let keyring = Keyring::start().unwrap();
        crate::upgrade::archives::check_encrypted_homes(&keyring.env());
    }

    #[test]
    fn keepassxc_asks_the_user_and_no_password_is_needed() {
        let keyring = Keyring::keepassxc().unwrap();
        let shell = encrypted(&keyring);
        let state = shell.json(&["encryption"]);
        assert!(state["on"] == true && state["keyring"] == true, "{state}");
        let answered = |key| {
            std::thread::scope(|scope| {
                scope.spawn(|| keyring.answer(key).unwrap());
                read(&shell, None)
            })
        };
        assert!(answered("Escape").refused(1).contains("is locked"));
        assert!(answered("Return").ok().contains(SECRET));
    }
}
