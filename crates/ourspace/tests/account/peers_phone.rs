//! Phone access from another network namespace, with Chromium, curl and stock tor.

use std::{fs, sync::Arc};

use ourspace_testkit::lab::{Host, Lab, TorNetwork, Weather};
use serde_json::json;

use crate::{
    app::guards::APP,
    chain::text,
    nodes::{Node, until},
    served::{Guest, Program, Reply},
    support::{Done, PASSWORD, Shell, browse_on, peers},
    tor,
};

const LAN: &str = "https://192.168.7.2:7881";
const PHOTO: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/demo/lake.jpg");

/// A node, and a phone on its LAN.
fn on_a_lan() -> (Lab, Node, Host) {
    let mut lab = Lab::new(Weather::FINE).unwrap();
    let [computer, phone] = lab.lan().unwrap();
    let mut shell = Shell::new();
    shell.host = Some(Arc::new(computer));
    shell.run_options = ["--no-tox", "--no-well-known-hosts"]
        .map(str::to_owned)
        .into();
    (lab, Node::of(shell), phone)
}

fn pairing_link(node: &Node) -> String {
    text(&node.shell.json(&["phone", "pair"])["links"][0]["url"]).to_owned()
}

/// The response, if there is one.
fn curl(host: &Host, url: &str, options: &[&str]) -> Option<Reply> {
    let done = host
        .command("curl")
        .args(["-ski", "-m", "90", url])
        .args(options)
        .output()
        .unwrap();
    done.status.success().then(|| Reply::read(&done.stdout))
}

fn cookie(reply: &Reply) -> &str {
    reply.headers["set-cookie"].split(';').next().unwrap()
}

#[test]
fn a_phones_browser_pairs_posts_a_photo_and_is_revoked() {
    let (_lab, node, phone) = on_a_lan();
    let code = tor::host(&node.shell).within(|| {
        Guest::enter(&node.app)
            .send("/settings/phone", &[("lan", "true")])
            .ok()
            .text()
    });
    let job = json!({
        "modules": peers().join("node/node_modules"),
        "link": crate::served::after(&code.unwrap(), "data-copy=\""),
        "photo": PHOTO,
        "program": env!("CARGO_BIN_EXE_ourspace"),
        "home": node.shell.home(),
        "shots": std::env::var("OURSPACE_SHOTS").ok(),
    });
    let report = browse_on(Some(&phone), include_str!("../peers/phone.mjs"), &job);
    assert_eq!(report, json!([]));
    assert_eq!(
        node.shell.json(&["timeline"])[0]["attachments"][0]["alt"],
        "A lake"
    );
}

#[test]
fn the_guards_hold_on_the_lan() {
    let (_lab, node, phone) = on_a_lan();
    assert!(curl(&phone, LAN, &[]).is_none(), "off by default");
    node.shell.run(&["phone", "on"]).ok();
    let own = format!("Origin: {LAN}");
    let pair = |link: &str| curl(&phone, link, &["-H", &own, "-d", ""]).unwrap();
    let [replaced, link] = [(); 2].map(|()| pairing_link(&node));
    let paired = pair(&link);
    assert!(paired.headers["set-cookie"].ends_with("HttpOnly; SameSite=Strict; Secure"));
    assert!(
        APP.iter()
            .all(|rule| paired.headers["content-security-policy"].contains(rule))
    );
    for link in [replaced, link] {
        assert!(pair(&link).text().contains("expired or was already used"));
    }
    let status = |path: &str, options: &[&str]| {
        curl(&phone, &format!("{LAN}{path}"), options)
            .unwrap()
            .status
    };
    for path in ["/", "/api/v1/timeline"] {
        assert_eq!(status(path, &[]), 401);
        for (header, expected) in [
            (&*own, 200),
            ("Host: a.example:7881", 421),
            ("Host: 127.0.0.1:7881", 421),
            ("Origin: https://a.example", 403),
            ("Origin: http://192.168.7.2:7881", 403),
        ] {
            assert_eq!(
                status(path, &["-b", cookie(&paired), "-H", header]),
                expected,
                "{header}"
            );
        }
    }
    assert_eq!(status("/alerts", &["-b", cookie(&paired), "-d", ""]), 403);
}

#[test]
fn local_credentials_and_guessed_passwords_open_nothing_on_the_lan() {
    let (_lab, node, phone) = on_a_lan();
    node.shell.run(&["phone", "on"]).ok();
    let own = format!("Origin: {LAN}");
    let status = |path: &str, options: &[&str]| {
        curl(&phone, &format!("{LAN}{path}"), options)
            .unwrap()
            .status
    };
    let computer = tor::host(&node.shell);
    let local = computer.within(|| Guest::enter(&node.app)).unwrap();
    let token = computer
        .within(|| Program::new(&local, &[("name", "a")]).token)
        .unwrap();
    let shared = format!("ourspace-7881={}", local.cookie.split('=').nth(1).unwrap());
    assert_eq!(status("/", &["-b", &shared]), 401);
    assert_eq!(
        status(node.app.split(&local.host).nth(1).unwrap(), &[]),
        401
    );
    assert_eq!(
        status("/api/v1/timeline", &["--oauth2-bearer", &token]),
        403
    );

    let wrong = "incorrect zebra";
    let guess = |password| {
        status(
            "/sign-in",
            &["-H", &own, "-d", &format!("password={password}")],
        )
    };
    assert_eq!(
        [PASSWORD, wrong, wrong, wrong, wrong, wrong, PASSWORD].map(guess),
        [303, 401, 401, 401, 401, 401, 429]
    );
    // Pairing still works, but gives no further guesses, and no keys without a password.
    let paired = curl(&phone, &pairing_link(&node), &["-H", &own, "-d", ""]).unwrap();
    let backup = || {
        status(
            "/backup",
            &[
                "-H",
                &own,
                "-b",
                cookie(&paired),
                "-d",
                "password=a&again=a",
            ],
        )
    };
    assert_eq!(backup(), 429);
    fs::remove_file(node.shell.home().join("keys/account.json")).unwrap();
    assert_eq!(backup(), 422);
}

#[test]
fn the_listener_follows_the_lan_address_and_ignores_the_internet() {
    let (_lab, mut node, phone) = on_a_lan();
    let before = node.shell.json(&["phone", "on"])["endpoints"].clone();
    let paired = curl(
        &phone,
        &pairing_link(&node),
        &["-H", &format!("Origin: {LAN}"), "-d", ""],
    )
    .unwrap();
    node.kill();
    node.start();
    assert_eq!(node.shell.json(&["phone"])["endpoints"], before);
    assert_eq!(
        curl(&phone, LAN, &["-b", cookie(&paired)]).unwrap().status,
        200
    );

    let computer = tor::host(&node.shell);
    let ip = |words: &str| {
        Done::of(
            &computer
                .command("ip")
                .args(words.split(' '))
                .output()
                .unwrap(),
        )
        .ok()
        .len()
    };
    assert!(curl(&phone, &format!("https://{}:7881", computer.address()), &[]).is_none());
    ip(&format!("route add {} via 192.168.7.3", phone.address()));
    assert!(curl(&phone, LAN, &["--interface", &phone.address().to_string()]).is_none());

    ip("addr del 192.168.7.2/24 dev lan");
    assert!(
        node.shell
            .run(&["phone", "pair"])
            .refused(1)
            .contains("not on a local network")
    );
    ip("addr add 192.168.7.9/24 dev lan");
    let moved = || curl(&phone, "https://192.168.7.9:7881", &["-b", cookie(&paired)]);
    until("the new listener", || {
        moved().is_some_and(|reply| reply.status == 401)
    });
    assert!(
        node.shell
            .run(&["phone"])
            .ok()
            .contains("address has changed")
    );
    node.shell.run(&["phone", "off"]).ok();
    until("the listener's end", || moved().is_none());
}

mod slow {
    use super::*;

    #[test]
    fn the_private_onion_takes_an_upload_and_is_never_published() {
        let network = TorNetwork::start().unwrap();
        let node = Node::of(tor::tor_only(&network));
        let phone = network.host().unwrap();
        let _tor = network.stock_client(&phone, &[]).unwrap();
        assert!(
            node.shell
                .run(&["phone", "on"])
                .refused(1)
                .contains("Tor-only")
        );
        let origin =
            text(&node.shell.json(&["phone", "on", "--tor"])["endpoints"][0]["url"]).to_owned();
        tor::soon("the service", || {
            node.shell.json(&["phone"])["tor_status"]["state"] == "online"
        });
        let through_tor = [
            "--socks5-hostname",
            "127.0.0.1:9050",
            "-H",
            &format!("Origin: {origin}"),
        ];
        let send = |url: &str, options: &[&str]| {
            curl(&phone, url, &[&through_tor, options].concat()).unwrap()
        };
        assert_eq!(send(&origin, &[]).status, 401);
        let paired = send(&pairing_link(&node), &["-d", ""]);
        send(
            &format!("{origin}/write"),
            &[
                "-b",
                cookie(&paired),
                "-F",
                &format!("file=@{PHOTO}"),
                "-F",
                "alt=A lake",
            ],
        );
        assert_eq!(
            node.shell.json(&["timeline"])[0]["attachments"][0]["alt"],
            "A lake"
        );

        let public = tor::online(&node);
        tor::soon("the location", || tor::locations(&node) == json!([public]));
        let log = fs::read_to_string(node.shell.folder().join("node.log")).unwrap();
        let address = origin
            .trim_start_matches("http://")
            .trim_end_matches(".onion");
        assert!(!(public + &tor::link(&node) + &log).contains(address));
        assert_eq!(tor::host(&node.shell).leaked().unwrap(), 0);
    }
}
