//! Handles and guests of a mirror.

use serde_json::json;

use super::hosting::{code, mirror, user_of};
use crate::{chain::text, messages::chats::refuses, nodes::Node, owner::node, schema};

fn invite(user: &Node) -> String {
    let invite = user.shell.json(&["host", "invite"]);
    schema::holds("host-pair", &invite);
    text(&invite["code"]).to_owned()
}

#[test]
fn guests_share_their_sponsors_allowance_and_a_code_admits_one() {
    let mirror = mirror();
    let ada = user_of(&mirror);
    let [bea, cy] = [(); 2].map(|()| node());
    let first = &invite(&ada);
    // Trying one's own code costs nothing.
    assert_eq!(
        ada.shell.json(&["host", "add", first])["hosts"][0]["quota"],
        5_000_000_000_u64
    );
    assert_eq!(
        bea.shell.json(&["host", "add", first])["hosts"][0]["quota"],
        1_000_000_000
    );
    refuses(&cy.shell, &["host", "add", first], "already used");
    let more = [(); 4].map(|()| invite(&bea));
    for user in [&ada, &bea] {
        refuses(&user.shell, &["host", "invite"], "no guest codes left");
    }
    mirror.shell.run(&["host", "allowance", "6"]).ok();
    let last = &invite(&ada);
    mirror.shell.run(&["host", "remove", &bea.account]).ok();
    refuses(&bea.shell, &["host", "add", &more[0]], "already used");
    cy.shell.run(&["host", "add", last]).ok();
    let status = mirror.shell.json(&["host", "remove", &ada.account]);
    assert_eq!(status["mirror"]["users"][0]["sponsor"], ada.account);
    refuses(&cy.shell, &["host", "invite"], "no guest codes left");
}

#[test]
fn a_taken_or_look_alike_handle_is_refused_and_the_code_stays() {
    let mirror = mirror();
    let mila = user_of(&mirror);
    assert_eq!(
        mila.shell.json(&["host", "handle", "@Mila"])["hosts"][0]["handle"],
        "mila"
    );
    assert_eq!(
        mirror.shell.json(&["host", "remove", "@mila"])["mirror"]["users"],
        json!([])
    );
    let other = node();
    let code = &code(&mirror.shell);
    for handle in ["MILA", "rni1a", "mi-la", "adm1n"] {
        refuses(
            &other.shell,
            &["host", "add", code, "--handle", handle],
            "taken",
        );
    }
    for handle in ["mil\u{430}", "a", "../a", "0xab", &"a".repeat(31)] {
        refuses(
            &other.shell,
            &["host", "add", code, "--handle", handle],
            "2 to 30",
        );
    }
    other
        .shell
        .run(&["host", "add", code, "--handle", &"a".repeat(30)])
        .ok();
    mirror.shell.run(&["host", "remove", "@mila"]).ok();
    other.shell.run(&["host", "handle", "mila"]).ok();
}
