//! A mirror's operator, who administers it from their own account, and its directory.

use serde_json::json;

use super::hosting::{mirror, status};
use crate::{
    chain::{list, text},
    invitations::links::{choir, create, member_of, open, person},
    messages::chats::refuses,
    nodes::{Node, until},
    schema,
    served::{Guest, send},
    support::Shell,
};

pub(crate) fn operator_link(mirror: &Node, options: &[&str]) -> String {
    let link = mirror
        .shell
        .json(&[&["host", "operator"], options].concat());
    schema::holds("host-operator", &link);
    text(&link["url"]).to_owned()
}

#[test]
fn one_account_claims_a_mirror_and_administers_it_without_a_shell() {
    let mut shell = Shell::empty();
    shell.run_options.push("--mirror-only".to_owned());
    let mirror = Node::of(shell);
    let [ada, bea] = ["Ada", "Bea"].map(person);
    let [replaced, link] = [(); 2].map(|()| operator_link(&mirror, &[]));
    refuses(
        &bea.shell,
        &["invite", "accept", &replaced],
        "does not know",
    );
    // Looking at it claims nothing.
    refuses(
        &bea.shell,
        &["invite", "show", &link],
        "makes you the operator",
    );
    assert_eq!(
        ada.shell.json(&["invite", "accept", &link])["hosts"][0]["operator"],
        0
    );
    refuses(&bea.shell, &["invite", "accept", &link], "does not know");
    refuses(&mirror.shell, &["host", "operator"], &ada.account);

    // The operator's own link is not bound by the allowance.
    assert_eq!(ada.shell.json(&["host", "allowance", "0"])["allowance"], 0);
    let new = create(&ada, &["--group", &choir(&ada), "--uses", "249"]);
    assert_eq!(new["places"], 249);
    open(&bea, "accept", &new["url"]);
    refuses(&bea.shell, &["host", "allowance", "9"], "not a mirror");
    refuses(&bea.shell, &["host", "invite"], "no guest codes left");
    ada.shell.run(&["host", "quota", &bea.account, "2GB"]).ok();
    ada.shell.run(&["host", "total", "9GB"]).ok();
    let users = ada.shell.json(&["host", "users"]);
    schema::holds("host-users", &users);
    assert_eq!(users["limit"], 9_000_000_000_u64);
    assert!(
        list(&users["users"])
            .iter()
            .any(|one| one["quota"] == 2_000_000_000)
    );
    refuses(&ada.shell, &["host", "quota", "@nobody", "1GB"], "no such");
    let page = Guest::enter(&ada.app).get("/operator").ok().text();
    assert!(
        page.contains("Bea") && page.contains("Invite to Choir"),
        "{page}"
    );

    let link = operator_link(&mirror, &["--replace"]);
    refuses(
        &ada.shell,
        &["host", "quota", &bea.account, "1GB"],
        "not a mirror",
    );
    bea.shell.run(&["invite", "accept", &link]).ok();
    bea.shell.run(&["host", "remove", &ada.account]).ok();
    assert_eq!(list(&status(&mirror)["mirror"]["users"]).len(), 1);
}

#[test]
fn only_those_who_ask_are_listed_and_a_handle_can_be_followed() {
    let mirror = mirror();
    let [ada, tom, una] = ["Ada", "Tom <Ökafor>", "Una"].map(|name| member_of(&mirror, name));
    tom.shell.run(&["host", "handle", "tom"]).ok();
    una.shell.run(&["host", "handle", "una"]).ok();
    assert_eq!(
        tom.shell.json(&["host", "listed", "on"])["hosts"][0]["listed"],
        true
    );
    let listed = |name| ada.shell.json(&["people", "--listed", name]);
    until("the name", || listed("okafor")[0]["account"] == tom.account);
    schema::holds("people-directory", &listed(""));
    assert_eq!(listed("una"), json!([]));
    assert_eq!(ada.shell.json(&["follow", "@Una"])["account"], una.account);
    refuses(&ada.shell, &["follow", "@nobody"], "nobody has the handle");

    let page = [
        "host",
        "page",
        "--name",
        "Choir <i>",
        "--rules",
        "Be kind.\r\nBe on time.",
    ];
    assert_eq!(
        mirror.shell.json(&page)["mirror"]["front_page"]["ask_to_join"],
        false
    );
    refuses(
        &mirror.shell,
        &["host", "page", "--rules", &"a".repeat(8_001)],
        "8,000",
    );
    let url = status(&ada)["hosts"][0]["page"].take();
    let host = text(&url).split('/').nth(2).unwrap();
    let front = || {
        let request = format!("GET / HTTP/1.1\r\nHost: {host}\r\nConnection: close\r\n\r\n");
        send(host, request.as_bytes()).ok().text()
    };
    let page = front();
    assert!(
        page.contains("Be kind.\nBe on time.") && page.contains("@tom"),
        "{page}"
    );
    assert!(
        !page.contains("<i>") && !page.contains("<Ö") && !page.contains("Una"),
        "{page}"
    );
    tom.shell.run(&["host", "listed", "off"]).ok();
    assert!(!front().contains("Tom"));
}
