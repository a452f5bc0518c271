//! The web app in a real browser, on real nodes: onboarding, and every page on phone and desktop,
//! light and dark, LTR and RTL.
//!
//! Needs Chromium and Playwright, which `cargo xtask test` installs under `OURSPACE_PEERS`. Set
//! `OURSPACE_SHOTS` to a directory to save a screenshot of every page.

use std::{
    io::{BufRead as _, BufReader},
    path::Path,
    process::{Child, ChildStdout, Stdio},
};

use crate::{
    nodes::{Node, until},
    served,
    served::Guest,
    support::{Shell, browse, peers},
};
use serde_json::{Value, json};

/// A child process and its output pipe, which stays open. Killed when the test ends, even on
/// failure.
struct App(Child, BufReader<ChildStdout>);

impl Drop for App {
    fn drop(&mut self) {
        self.0.kill().unwrap();
        self.0.wait().unwrap();
    }
}

/// Starts a node that awaits setup. Also returns its sign-in link.
fn beginning(shell: &Shell) -> (App, Value) {
    let words = "run --local --json --port 0 --feed-port 0 --node-port 0".split(' ');
    let mut command = shell.command(&words.collect::<Vec<_>>());
    let mut child = command.stdout(Stdio::piped()).spawn().unwrap();
    let out = BufReader::new(child.stdout.take().unwrap());
    let mut app = App(child, out);
    let mut line = String::new();
    app.1.read_line(&mut line).unwrap();
    let output: Value = serde_json::from_str(&line).unwrap();
    (app, output["app"].clone())
}

fn sign_in_the_browser(text_only: bool) {
    let shell = Shell::empty();
    let further = Shell::empty();
    let (_app, app) = beginning(&shell);
    let (_further, joining) = beginning(&further);
    let modules = peers().join("node/node_modules");
    let job = json!({ "modules": modules, "app": app, "further": joining, "textOnly": text_only });
    let report = browse(include_str!("../peers/wallet.mjs"), &job);
    assert_eq!(report["complaints"], json!([]), "{report:#}");
    let whoami = shell.json(&["whoami"]);
    assert_eq!(whoami["account"], report["account"]);
    let said = report["said"].as_array().unwrap();
    assert!(said[0].as_str().unwrap().contains("nothing was signed"));
    assert!(said[1].as_str().unwrap().contains("0x"), "{said:?}");
    assert!(report["asleep"].as_str().unwrap().contains("is locked"));
    assert_eq!(further.json(&["whoami"])["account"], report["account"]);
    let devices = shell.json(&["device", "list"]);
    let devices = devices.as_array().unwrap();
    let mut states: Vec<_> = devices.iter().map(|one| &one["state"]).collect();
    states.sort_by_key(|state| state.to_string());
    assert_eq!(states, ["revoked", "valid"]);
}

#[test]
fn visitor_browser_verifies_public_feed() {
    let author = Node::new();
    author.shell.run(&["profile", "--name", "Ada"]).ok();
    std::fs::write(author.shell.folder().join("tone.wav"), served::sound()).unwrap();
    author.post(&["A tone", "--media", "tone.wav"]);
    let [public, quiet, former] = ["1", "2", "3"].map(|digit| format!("0x{}", digit.repeat(40)));
    author.shell.run(&["follow", &public]).ok();
    author.shell.run(&["follow", &quiet, "--quiet"]).ok();
    author.shell.run(&["follow", &former]).ok();
    author.shell.run(&["unfollow", &former]).ok();
    let own = Path::new(env!("CARGO_MANIFEST_DIR"));
    let picture = own.join("demo/lake.jpg");
    author.post(&[
        "The lake <b>today</b>",
        "--media",
        picture.to_str().unwrap(),
    ]);
    let guest = Guest::enter(&author.app);
    assert_eq!(guest.send("/network/public", &[("on", "1")]).status, 303);
    let site = served::after(&guest.page("/website"), "<li><a href=\"").to_owned();
    let job = json!({
        "modules": peers().join("node/node_modules"),
        "site": site,
        "scripts": own.join("../web/assets/reader"),
        "vectors": own.join("../../spec/vectors/records.json"),
    });
    let report = browse(include_str!("../peers/reader.mjs"), &job);
    assert_eq!(report["vectors"], json!([]), "{report:#}");
    assert_eq!(report["barriers"], json!([]), "{report:#}");
    let genuine = &report["genuine"];
    assert_eq!((&genuine[0], &genuine[1]), (&json!("genuine"), &json!(1)));
    assert!(
        genuine[2][0]
            .as_str()
            .unwrap()
            .contains("The lake <b>today</b>")
    );
    assert_eq!(genuine[3], "Posts: 2 · Following: 1");
    let altered = &report["altered"];
    assert_eq!(altered["record"], json!(["altered"]), "{report:#}");
    assert_eq!(altered["feed"], json!(["altered"]));
    assert_eq!(altered["picture"][1], 0, "{report:#}");
    assert_eq!(altered["sound"], "altered");
    // Blocks are served by CID, as by a gateway, until the public server is disabled.
    let root = author.shell.json(&["status"])["root"].clone();
    let host = site.split('/').nth(2).unwrap();
    let block = || {
        format!(
            "GET /ipfs/{} HTTP/1.1\r\nHost: a.example\r\nConnection: close\r\n\r\n",
            root.as_str().unwrap()
        )
    };
    let headers = served::send(host, block().as_bytes()).ok().headers;
    assert_eq!(headers["access-control-allow-origin"], "*");
    assert!(headers["content-disposition"].starts_with("attachment"));
    guest.send("/network/public", &[]);
    // The request only cancels the task that owns the listener.
    until("the listener to close", || {
        std::net::TcpStream::connect(host).is_err()
    });
}

#[test]
fn conversations_happen_in_place() {
    let [ada, bob, cy] = ["Ada", "Bob Stone", "Cy"].map(|name| {
        let node = Node::new();
        node.shell.run(&["profile", "--name", name]).ok();
        node
    });
    let post = format!("ourspace:{}/{}", ada.account, ada.post(&["Owls tonight"]));
    for number in 1..=5 {
        bob.post(&[&format!("Note {number}")]);
    }
    for fan in [&bob, &cy] {
        fan.follow(&ada.account, &ada);
        fan.shell.run(&["like", &post]).ok();
    }
    until("the notifications", || {
        Guest::enter(&ada.app).page("/alerts/count") == "4"
    });
    let job = json!({
        "modules": peers().join("node/node_modules"),
        "ada": ada.app,
        "bob": bob.app,
        "shots": std::env::var("OURSPACE_SHOTS").ok(),
    });
    assert_eq!(
        browse(include_str!("../peers/conversations.mjs"), &job),
        json!([])
    );
}

#[test]
fn pages_are_swapped_in_the_browser() {
    let [ada, bea] = ["Ada", "Bea"].map(|name| {
        let node = Node::new();
        node.shell.run(&["profile", "--name", name]).ok();
        node
    });
    for number in 1..=30 {
        bea.post(&[&format!("Note {number}.")]);
    }
    bea.post(&["Lunch?", "--poll", "Pizza", "--poll", "Sushi"]);
    crate::events::answers::create(&bea.shell, &["--audience", "public"]);
    crate::tox::follow_each_other(&ada, &bea);
    crate::tox::send(&bea, &ada.account, "Are you coming?");
    until("the message", || {
        Guest::enter(&ada.app)
            .page("/messages")
            .contains("Are you coming?")
    });
    let job = json!({
        "modules": peers().join("node/node_modules"),
        "ada": ada.app,
        "bea": bea.account,
    });
    let report = browse(include_str!("../peers/swaps.mjs"), &job);
    assert_eq!(report["complaints"], json!([]));
}

mod slow {
    use super::*;

    #[test]
    fn new_user_completes_walkthrough_in_browser() {
        let neighbour = Node::new();
        neighbour.shell.run(&["profile", "--name", "Bea"]).ok();
        neighbour.post(&["Bread from the oven, still warm."]);
        let link = neighbour.shell.json(&["whoami"])["link"].clone();
        let shell = Shell::empty();
        let (_app, app) = beginning(&shell);
        let job = json!({
            "modules": peers().join("node/node_modules"),
            "app": app,
            "link": link,
            "picture": Path::new(env!("CARGO_MANIFEST_DIR")).join("demo/lake.jpg"),
            "shots": std::env::var("OURSPACE_SHOTS").ok(),
        });
        let report = browse(include_str!("../peers/app.mjs"), &job);
        assert_eq!(report["complaints"], json!([]), "{report:#}");
        assert_eq!(report["pages"], 135);
    }

    #[test]
    fn keyboard_navigation_and_video_playback_work() {
        let reader = Node::new();
        let shell = Shell::empty();
        let (_app, app) = beginning(&shell);
        let job = json!({
            "modules": peers().join("node/node_modules"),
            "app": app,
            "reader": reader.app,
            "link": reader.shell.json(&["whoami"])["link"],
            "scratch": shell.folder(),
        });
        let report = browse(include_str!("../peers/keys.mjs"), &job);
        assert_eq!(report["complaints"], json!([]), "{report:#}");
    }

    #[test]
    fn browser_wallet_signs_initial_and_device_grants() {
        sign_in_the_browser(false);
    }

    #[test]
    fn a_wallet_that_refuses_typed_data_signs_text() {
        sign_in_the_browser(true);
    }

    /// Each line becomes a post; some also serve as names, titles, warnings and alt text.
    #[test]
    fn untrusted_content_renders_as_inert_text() {
        let stranger = Node::new();
        let reader = Node::new();
        let lines: Vec<&str> = include_str!("../peers/strangers.txt").lines().collect();
        let sound = stranger.shell.folder().join("sound.wav");
        std::fs::write(&sound, served::sound()).unwrap();
        for (at, line) in lines.iter().enumerate() {
            let mut words = vec![*line];
            // Some rules do not treat a lone tag as text.
            if at % 4 == 0 {
                words.extend(["--title", line, "--warning", line, "--media"]);
                words.extend([sound.to_str().unwrap(), "--alt", line]);
            }
            stranger.post(&words);
        }
        let marks = lines[1];
        stranger
            .shell
            .run(&["profile", "--name", marks, "--bio", &lines.join("\n\n")])
            .ok();
        let guest = Guest::enter(&reader.app);
        guest.follow(&stranger.shell);
        let last = lines.last().unwrap();
        until("the last post", || {
            reader
                .texts(&stranger.account)
                .iter()
                .any(|text| text == last)
        });
        let profile = format!("/at/{}", stranger.account);
        let post = served::after(&guest.page("/"), "data-post=\"").to_owned();
        let pages = [
            "/",
            "/catch-up",
            "/people",
            "/network",
            "/search?q=hit",
            &profile,
            &format!("{profile}?tab=media"),
            &format!("/at/{post}"),
            &format!("/write?quote={post}"),
        ];
        let modules = peers().join("node/node_modules");
        let job = json!({ "modules": modules, "app": reader.app, "pages": pages });
        let report = browse(include_str!("../peers/safety.mjs"), &job);
        assert_eq!(report["complaints"], json!([]), "{report:#}");
        assert!(report["looked"].as_u64().unwrap() > 60, "{report:#}");
        assert_eq!(report["firefox"], "Timeline");
    }

    #[test]
    fn open_pages_stay_in_sync() {
        let author = Node::new();
        let reader = Node::new();
        author
            .shell
            .run(&["profile", "--name", "Ada Lindqvist"])
            .ok();
        let demo = Path::new(env!("CARGO_MANIFEST_DIR")).join("demo");
        let pictures = ["lake.jpg", "dusk.jpg", "forest.jpg"].map(|name| demo.join(name));
        let job = json!({
            "modules": peers().join("node/node_modules"),
            "author": author.app,
            "reader": reader.app,
            "link": format!("ourspace:{}?peer={}", author.account, author.listen),
            "pictures": pictures,
        });
        let report = browse(include_str!("../peers/open.mjs"), &job);
        assert_eq!(report["complaints"], json!([]), "{report:#}");
    }

    #[test]
    fn thread_receives_replies_while_author_is_offline() {
        let mut author = Node::new();
        let follower = Node::new();
        let newcomer = Node::new();
        let picture = Path::new(env!("CARGO_MANIFEST_DIR")).join("demo/lake.jpg");
        author.post(&["Gone fishing", "--media", picture.to_str().unwrap()]);
        let friend = Guest::enter(&follower.app);
        friend.follow(&author.shell);
        until("the picture", || friend.page("/").contains("data-zoom"));
        follower.wait_for_feed(&author);
        author.stop();
        let modules = peers().join("node/node_modules");
        let link = format!("ourspace:{}?peer={}", author.account, follower.listen);
        let job = json!({ "modules": modules, "app": newcomer.app, "link": link });
        let report = browse(include_str!("../peers/away.mjs"), &job);
        assert_eq!(report["complaints"], json!([]), "{report:#}");
        // The follower sees the reply, as does the author once back online.
        let post = served::after(&friend.page("/"), "data-post=\"").to_owned();
        until("the answer", || {
            friend
                .page(&format!("/at/{post}"))
                .contains("Bring one for me")
        });
        author.start();
        let returned = Guest::enter(&author.app);
        until("the alert", || {
            returned.page("/alerts").contains("Bring one for me")
        });
    }
}
