//! Linking a device through the mirror. A native node stands in for the phone, which `webapp` tests.

use std::thread;

use ourspace_node::Home;
use serde_json::{Value, json};

use super::app_accounts::beginning;
use crate::{
    chain::text,
    messages::chats::refuses,
    mirrors::{
        club::{certified, member, options},
        hosting::{mirror_with, reaches},
    },
    nodes::{Node, until},
    owner::{device, node},
    schema,
    served::{Guest, Program},
    support::{PASSWORD, Shell},
};

pub(crate) fn club() -> (Node, Node) {
    let mut shell = certified("localhost");
    shell.run_options = options(
        "--domain localhost --https-port 0 --tls-cert cert.pem --tls-key key.pem --app-url https://app.localhost/",
    );
    let mirror = mirror_with(shell);
    let user = member(&mirror, "ada").0;
    (mirror, user)
}

pub(crate) fn authority(mirror: &Node) -> (&'static str, String) {
    (
        "SSL_CERT_FILE",
        mirror
            .shell
            .folder()
            .join("authority.pem")
            .display()
            .to_string(),
    )
}

fn newcomer(mirror: &Node) -> (impl Sized, Guest) {
    let mut shell = Shell::empty();
    shell.env.push(authority(mirror));
    let (app, mut said) = beginning(&shell);
    let browser = Guest::enter(text(&said()["app"]));
    ((app, said, shell), browser)
}

fn change_rendezvous(mirror: &Node, user: &Node, field: &str, value: impl FnOnce(&Value) -> Value) {
    let key = format!("host.link/{}", user.account);
    Home::open(&mirror.shell.home())
        .unwrap()
        .store()
        .write(|writer| {
            let mut stored: Value = writer.setting(&key)?.unwrap();
            stored[field] = value(&stored);
            writer.put_setting(&key, &stored)
        })
        .unwrap();
}

#[test]
fn a_link_admits_the_first_device_once_the_password_confirms_it() {
    let (mirror, ada) = club();
    ada.post(&["Before the link"]);
    reaches(&ada, "synced");
    let browser = Guest::enter(&ada.app);
    let script = Program::new(&browser, &[("name", "script"), ("writes", "1")]);
    assert_eq!(script.call("POST /api/v1/phone-link", "", "").status, 403);
    let admin = Program::new(
        &browser,
        &[("name", "admin"), ("writes", "1"), ("admin", "1")],
    );
    let created = ada.shell.json(&["device", "link"]);
    schema::holds("device-link", &created);
    let open = |browser: &Guest| browser.send("/join/link", &[("link", text(&created["link"]))]);
    let status = || admin.json("POST /api/v1/phone-link/check", "", "");
    let confirm = |device: &str, password: &str| {
        admin
            .call(
                "POST /api/v1/phone-link/confirmation",
                "",
                &json!({"device": device, "password": password}).to_string(),
            )
            .status
    };
    let (_first, phone) = newcomer(&mirror);
    let (_second, onlooker) = newcomer(&mirror);
    thread::scope(|scope| {
        let joined = scope.spawn(|| open(&phone));
        until("the phone", || status()["device"].is_string());
        assert!(open(&onlooker).text().contains("used or expired"));
        let scanned = status();
        assert_ne!(confirm(text(&scanned["device"]), "wrong"), 200);
        assert_ne!(confirm(&ada.account, PASSWORD), 200);
        assert_eq!(status()["linked"], false);
        assert_eq!(confirm(text(&scanned["device"]), PASSWORD), 200);
        assert_eq!(joined.join().unwrap().status, 303);
    });
    until("the post", || phone.page("/").contains("Before the link"));
}

#[test]
fn old_links_and_a_device_that_the_mirror_invents_are_refused() {
    let (mirror, ada) = club();
    let create = || text(&ada.shell.json(&["device", "link"])["link"]).to_owned();
    let (_running, phone) = newcomer(&mirror);
    let is_refused = |link: &str| {
        phone
            .send("/join/link", &[("link", link)])
            .text()
            .contains("used or expired")
    };
    let replaced = create();
    let link = create();
    assert!(is_refused(&replaced) && is_refused(&link[..link.len() - 9]));
    change_rendezvous(&mirror, &ada, "expires", |_| json!(1));
    assert!(is_refused(&link));

    let stranger = node();
    let invented = device(&stranger.shell);
    change_rendezvous(&mirror, &ada, "claim", |stored| {
        let id = &stored["offer"]["id"];
        json!({"account": ada.account, "id": id, "device": invented, "proof": id})
    });
    refuses(
        &ada.shell,
        &["device", "link", "--status"],
        "used or expired",
    );
    refuses(
        &ada.shell,
        &["device", "add", &invented, "--yes"],
        "not a link code",
    );
    refuses(&stranger.shell, &["device", "link"], "--app-domain");
}

#[test]
fn a_renewed_device_takes_its_confirmation_code_in_the_app() {
    let first = Shell::new();
    let second = Node::of(first.link_device());
    let renewed = first.json(&["device", "renew", &device(&second.shell)]);
    let browser = Guest::enter(&second.app);
    let enter = |code| browser.send("/devices/confirmation", &[("answer", code)]);
    assert!(
        enter(&text(&renewed["answer"])[..90])
            .text()
            .contains("incomplete")
    );
    assert_eq!(enter(text(&renewed["answer"])).status, 303);
    assert!(browser.page("/devices").contains(text(&renewed["expires"])));
}
