//! Tor's switches and errors, without a Tor network.

use std::{
    fs,
    io::{BufRead as _, BufReader},
    os::unix::fs::PermissionsExt as _,
    process::{Command, Stdio},
};

use serde_json::{Value, json};

use super::{NOBODY, link, locations, status};
use crate::{
    chain::{STRANGER, text},
    nodes::{Node, until},
    schema,
    served::{Guest, Program},
    support::{PASSWORD, Shell},
};

/// A network whose only relay is a closed port on this computer.
const DEAD_NETWORK: &str = "[tor_network]
authorities = { v3idents = ['0000000000000000000000000000000000000001'], uploads = [], downloads = [], votes = [] }
fallback_caches = [{ rsa_identity = '0000000000000000000000000000000000000002', ed_identity = 'AQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQE', orports = ['127.0.0.1:9'] }]
";

fn configured(mut shell: Shell, config: &str) -> Shell {
    let path = shell.folder().join("arti.toml");
    fs::write(&path, config).unwrap();
    shell
        .env
        .push(("OURSPACE_TOR_CONFIG", path.display().to_string()));
    shell
}

fn tor_only() -> Shell {
    let shell = Shell::empty();
    shell.run(&["init", "--yes", "--tor-only"]).ok();
    shell
}

fn problem(node: &Node, expected: &str) -> String {
    until(expected, || status(&node.shell)["problem"] == expected);
    node.shell.run(&["tor"]).ok().to_owned()
}

fn helpers(node: &Node) -> usize {
    let found = Command::new("pgrep")
        .args(["-P", &node.pid(), "-f", "tor-helper"])
        .output();
    found
        .unwrap()
        .stdout
        .iter()
        .filter(|byte| **byte == b'\n')
        .count()
}

#[test]
fn the_switch_starts_a_helper_and_adds_the_address_to_the_record() {
    let mut node = Node::of(configured(Shell::new(), DEAD_NETWORK));
    node.shell
        .run(&["profile", "--at", "https://ada.example/"])
        .ok();
    assert_eq!(
        (helpers(&node), &status(&node.shell)["state"]),
        (0, &json!("off"))
    );
    let guest = Guest::enter(&node.app);
    assert_eq!(guest.send("/network/tor", &[("on", "1")]).status, 303);
    let url = text(&status(&node.shell)["url"]).to_owned();
    until("the location", || {
        locations(&node) == json!(["https://ada.example/", url])
    });
    assert!(link(&node).ends_with(".onion"));
    assert!(problem(&node, "network").contains("The Tor network cannot be reached"));
    let page = guest.get("/network");
    assert!(page.text().contains(&url) && page.text().contains("cannot be reached"));
    assert_eq!(page.headers["x-dns-prefetch-control"], "off");
    assert_eq!(helpers(&node), 1);

    node.kill();
    node.start();
    let guest = Guest::enter(&node.app);
    let program = Program::new(&guest, &[("name", "test"), ("writes", "1")]);
    assert_eq!(program.json("GET /api/v1/tor", "", "")["url"], url);
    let json = "Content-Type: application/json\r\n";
    let off = program.json("PUT /api/v1/tor", json, r#"{"enabled":false}"#);
    schema::holds("tor", &off);
    assert_eq!((&off["state"], &off["url"]), (&json!("off"), &Value::Null));
    until("the removal", || {
        locations(&node) == json!(["https://ada.example/"])
    });
    until("the helper's exit", || helpers(&node) == 0);
}

#[test]
fn a_helper_that_cannot_start_says_why_and_recovers() {
    let shell = configured(tor_only(), "");
    let config = shell.folder().join("arti.toml");
    let state = shell.home().join("tor");
    let node = Node::of(shell);
    assert!(problem(&node, "local").contains("not started in local mode"));
    fs::write(&config, "[bridge]\n").unwrap();
    assert!(problem(&node, "config").contains("arti.toml: unknown setting `bridge`"));
    fs::create_dir_all(state.join("state")).unwrap();
    fs::set_permissions(state.join("state"), fs::Permissions::from_mode(0o777)).unwrap();
    fs::write(&config, DEAD_NETWORK).unwrap();
    let message = problem(&node, "permissions");
    assert!(
        message.contains("chmod") && message.contains(state.to_str().unwrap()),
        "{message}"
    );
    node.post(&["The node still works"]);
    fs::set_permissions(state.join("state"), fs::Permissions::from_mode(0o700)).unwrap();
    until("the restart", || {
        status(&node.shell)["state"] == "connecting"
    });
}

#[test]
fn both_tor_clients_read_the_data_directorys_configuration() {
    let shell = tor_only();
    let config = shell.home().join("tor.toml");
    fs::write(&config, "[bridge]\n").unwrap();
    let node = Node::of(shell);
    assert!(problem(&node, "config").contains("tor.toml: unknown setting `bridge`"));
    node.shell.run(&["phone", "on", "--tor"]).ok();
    until("the phone client's error", || {
        node.shell.json(&["phone"])["tor_status"]["problem"] == "config"
    });
}

#[test]
fn a_dangling_configuration_link_is_an_error_unless_the_variable_overrides_it() {
    for (shell, expected) in [
        (tor_only(), "config"),
        (configured(tor_only(), ""), "local"),
    ] {
        std::os::unix::fs::symlink("unmounted", shell.home().join("tor.toml")).unwrap();
        let message = problem(&Node::of(shell), expected);
        assert_eq!(
            message.contains("tor.toml: No such file"),
            expected == "config",
            "{message}"
        );
    }
}

#[test]
fn malformed_onion_addresses_are_refused_and_valid_ones_ask_for_tor() {
    let node = Node::new();
    let mistyped = NOBODY.replacen("pg6", "pg7", 1);
    let peer = format!("/onion3/{}:4011", mistyped.trim_end_matches(".onion"));
    for (arguments, why) in [
        (vec!["follow", "abcdefghijklmnop.onion"], "version 2"),
        (vec!["follow", "http://short.onion/feed.xml"], "56 letters"),
        (vec!["follow", &mistyped], "checksum"),
        (
            vec!["follow", &format!("ourspace:{STRANGER}?onion={mistyped}")],
            "onion address",
        ),
        (
            vec!["resolve", STRANGER, "--at", &format!("http://{mistyped}/")],
            "checksum",
        ),
        (vec!["peers", "--dial", &peer], "checksum"),
        (
            vec!["peers", "--dial", &format!("/dns/{NOBODY}/tcp/4011")],
            "/onion3/",
        ),
    ] {
        let done = node.shell.run(&arguments);
        assert!(done.refused(2).contains(why), "{arguments:?}: {}", done.err);
    }
    assert!(
        node.shell
            .run(&["follow", NOBODY])
            .ok()
            .contains("ourspace tor on")
    );
    until("the error", || {
        node.shell.run(&["follows"]).ok().contains("need Tor")
    });
}

#[test]
fn tor_only_mode_cannot_be_switched_off_or_lost() {
    let shell = tor_only();
    assert!(shell.run(&["tor", "off"]).refused(1).contains("Tor-only"));
    for option in ["--external-address=11.0.0.1", "--dht-node=127.0.0.1:1"] {
        assert!(
            shell
                .run(&["run", "--local", "--port=0", option])
                .refused(2)
                .contains("Tor-only")
        );
    }
    let located = shell.run(&["profile", "--at", "https://ada.example/"]);
    assert!(located.refused(1).contains("only onion addresses"));

    shell.run(&["backup", "backup"]).ok();
    let restored = Shell::empty();
    restored
        .run(&["restore", shell.folder().join("backup").to_str().unwrap()])
        .ok();
    assert_eq!(status(&restored)["only"], true);

    let linked = Shell::empty();
    let code = linked.json(&["device", "join"]);
    let added = shell.json(&["device", "add", text(&code["code"]), "--yes"]);
    schema::holds("device-add", &added);
    let answer = text(&added["answer"]);
    linked
        .run(&["device", "join", "--answer", &answer[..answer.len() - 4]])
        .refused(1);
    linked
        .run(&["device", "join", "--answer", text(&added["answer"])])
        .ok();
    assert_eq!(status(&linked)["only"], true);
    assert_eq!(status(&Shell::new())["only"], false);
}

#[test]
fn a_tor_only_home_backdates_in_utc_and_refuses_files_that_need_tox() {
    let mut shell = tor_only();
    shell.env.push(("TZ", "<+0545>-5:45".to_owned()));
    shell
        .run(&["post", "--date", "2024-11-24", "Backdated"])
        .ok();
    let timeline = shell.json(&["timeline"]);
    assert!(
        text(&timeline[0]["date"]).starts_with("2024-11-24T00:00:00"),
        "{timeline}"
    );
    fs::write(shell.folder().join("large"), vec![1; 17 << 20]).unwrap();
    let sent = shell.run(&["message", "send-file", STRANGER, "large"]);
    assert!(
        sent.refused(1).contains("too large for Tor-only mode"),
        "{}",
        sent.err
    );
}

#[test]
fn tor_only_is_a_choice_at_the_first_run() {
    let shell = Shell::empty();
    let mut run = shell.command(&["run", "--local", "--port", "0", "--json"]);
    let mut child = Ended(
        run.stdout(Stdio::piped())
            .stderr(Stdio::null())
            .spawn()
            .unwrap(),
    );
    let mut lines = BufReader::new(child.0.stdout.take().unwrap()).lines();
    let mut next = || serde_json::from_str::<Value>(&lines.next().unwrap().unwrap()).unwrap();
    let guest = Guest::enter(text(&next()["app"]));
    let again = guest.upload("/words", &[("tor_only", b"1"), ("password", b"")]);
    assert!(
        again
            .text()
            .contains(r#"name="tor_only" value="1" checked"#),
        "{}",
        again.text()
    );
    guest.upload(
        "/words",
        &[
            ("tor_only", b"1"),
            ("password", PASSWORD.as_bytes()),
            ("again", PASSWORD.as_bytes()),
        ],
    );
    let words = guest.page("/words");
    assert!(words.contains("Tor-only") && guest.page("/new").contains(r#"value="1" checked"#));
    assert_eq!(guest.confirm_phrases().status, 303);
    let started = next();
    schema::holds("serve", &started);
    assert!(text(&started["listen"][0]).starts_with("/onion3/") && started["listen"][1].is_null());
    let timeline = guest.page("/");
    assert!(timeline.contains("This account is Tor-only") && !timeline.contains("/look"));
    assert!(!guest.page("/network").contains("action=\"/network/"));
}

/// A process that ends with the test.
struct Ended(std::process::Child);

impl Drop for Ended {
    fn drop(&mut self) {
        self.0.kill().unwrap();
        self.0.wait().unwrap();
    }
}
