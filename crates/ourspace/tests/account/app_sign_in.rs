//! Signing in with the password, changing it, and the API's admin scope.

use std::fs;

use crate::{
    nodes::{Node, until},
    schema,
    served::{Guest, Program, Reply},
    support::{PASSWORD, Shell},
};

const NEW: &str = "lantern gravel oyster";

/// A browser that has sent the password form, and the response.
fn sign_in(app: &str, password: &str) -> (Guest, Reply) {
    let mut browser = Guest::enter(app);
    browser.cookie = "none=1".to_owned();
    let reply = browser.send("/sign-in", &[("password", password), ("next", "/people")]);
    if let Some(cookie) = reply.headers.get("set-cookie") {
        browser.cookie = cookie.split(';').next().unwrap().to_owned();
    }
    (browser, reply)
}

#[test]
fn each_browser_has_a_login_that_survives_a_kill_but_not_a_new_link_or_a_restore() {
    let shell = Shell::new();
    let start = |more: &[&str]| crate::served::Server::start(&shell, more);
    let server = start(&["--port", "0"]);
    let port = Guest::enter(&server.app).host.replace("127.0.0.1:", "");
    let [(first, reply), (second, _)] =
        [PASSWORD; 2].map(|password| sign_in(&server.app, password));
    assert_eq!(reply.headers["location"], "/people");
    let status = shell.json(&["phone"]);
    schema::holds("phone", &status);
    shell.run(&["backup", "copy"]).ok();
    shell
        .run(&[
            "phone",
            "revoke",
            status["logins"][1]["id"].as_str().unwrap(),
        ])
        .ok();
    drop(server);
    let server = start(&["--port", &port]);
    assert_eq!([first.get("/").status, second.get("/").status], [401, 200]);
    assert!(first.get("/").text().contains("type=\"password\""));
    drop(server);
    let _server = start(&["--port", &port, "--new-link"]);
    assert_eq!(second.get("/").status, 401);
    shell.run(&["--home", "restored", "restore", "copy"]).ok();
    assert!(shell.json(&["--home", "restored", "phone"])["logins"][0].is_null());
}

#[test]
fn a_new_password_replaces_the_old_one_everywhere() {
    let node = Node::new();
    let (old, _) = sign_in(&node.app, PASSWORD);
    let change = |new: &str| {
        fs::write(
            node.shell.folder().join("new"),
            format!("\u{feff}{new}\r\n"),
        )
        .unwrap();
        node.shell
            .run(&["password", "--new-password-file", "new", "--json"])
    };
    assert!(change("password").refused(1).contains("too easy"));
    schema::holds("password", &change(NEW).json());
    assert!(change(NEW).refused(1).contains("wrong password"));
    assert_eq!(old.get("/").status, 401);

    let (browser, _) = sign_in(&node.app, NEW);
    let send = |again| {
        browser.send(
            "/settings/password",
            &[("current", NEW), ("password", PASSWORD), ("again", again)],
        )
    };
    assert!(send("typo").text().contains("do not match"));
    assert!(send(PASSWORD).headers.contains_key("set-cookie"));
    node.shell.run(&["device", "renew"]).ok();
}

#[test]
fn only_the_admin_scope_pairs_a_browser() {
    let node = Node::new();
    let guest = Guest::enter(&node.app);
    let ordinary = Program::new(
        &guest,
        &["name", "writes", "friends", "messages", "address_book"].map(|name| (name, "1")),
    );
    for line in [
        "GET /phone",
        "PATCH /phone",
        "POST /phone/pairings",
        "DELETE /logins/00000000",
        "PUT /password",
        "GET /service",
        "PUT /service",
        "DELETE /service",
        "POST /stop",
    ] {
        assert_eq!(
            ordinary
                .call(&line.replace(' ', " /api/v1"), "", "{}")
                .status,
            403,
            "{line}"
        );
    }
    let admin = Program::new(&guest, &["name", "writes", "admin"].map(|name| (name, "2")));
    assert!(
        admin
            .call("POST /api/v1/phone/pairings", "", "")
            .text()
            .contains("is off")
    );
    schema::holds(
        "phone",
        &admin.json("PATCH /api/v1/phone", "", r#"{"lan":true}"#),
    );
    schema::holds(
        "pairing",
        &admin.json("POST /api/v1/phone/pairings", "", ""),
    );
    schema::holds("service", &admin.json("GET /api/v1/service", "", ""));
    assert_eq!(admin.call("POST /api/v1/stop", "", "").status, 204);
    until("the stop", || {
        node.shell.json(&["service"])["running"] == false
    });
}
