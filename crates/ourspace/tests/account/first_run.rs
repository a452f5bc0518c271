//! An account whose phrases are put off, and opening links.

use serde_json::json;

use crate::{
    chain::text,
    observed::containing,
    owner, schema,
    served::{Guest, Server},
    support::{PASSWORD, Shell},
};

/// They are the account's, in no file as they are, and in a backup.
fn check_stored(shell: &Shell, phrases: &serde_json::Value) {
    let restored = Shell::empty();
    schema::holds("phrases", phrases);
    let recovery = ourspace_wallet::Mnemonic::parse(text(&phrases["recovery"])).unwrap();
    assert_eq!(
        shell.json(&["whoami"])["account"],
        recovery.account_key().unwrap().address().to_string()
    );
    for secret in [
        recovery.entropy(),
        recovery.phrase().as_bytes(),
        json!(recovery.entropy())
            .to_string()
            .trim_matches(['[', ']'])
            .as_bytes(),
    ] {
        assert_eq!(containing(&shell.home(), secret), [""; 0]);
    }
    shell.run(&["backup", "backup"]).ok();
    restored
        .run(&["restore", shell.folder().join("backup").to_str().unwrap()])
        .ok();
    // A thief who opens a backup must not get the account's rescue too.
    let only_recovery = json!({ "pending": true, "recovery": phrases["recovery"] });
    assert_eq!(restored.json(&["phrases"]), only_recovery);
    restored.run(&["phrases", "--written"]).ok();
    assert_eq!(restored.json(&["phrases"]), json!({ "pending": false }));
}

#[test]
fn phrases_wait_encrypted_and_hold_back_the_receive_code() {
    let shell = Shell::empty();
    let server = Server::start(&shell, &["--port", "0", "--feed-port", "0"]);
    let guest = Guest::enter(&server.app);
    assert_eq!(
        guest
            .upload(
                "/words",
                &[
                    ("name", b"Ada"),
                    ("password", PASSWORD.as_bytes()),
                    ("again", PASSWORD.as_bytes()),
                    ("later", b"1")
                ]
            )
            .status,
        303
    );
    let state = || {
        (
            guest.page("/").contains("href=\"/phrases\""),
            guest.page("/payments").contains("small-qr"),
            guest.page("/website/preview/").contains("tip/"),
        )
    };
    assert_eq!(state(), (true, false, false));
    assert!(
        shell
            .run(&["balance", "--qr", "a.svg"])
            .refused(1)
            .contains("ourspace phrases")
    );
    assert_eq!(guest.send("/phrases", &[("password", "wrong")]).status, 422);

    let phrases = shell.json(&["phrases"]);
    check_stored(&shell, &phrases);
    assert_eq!(
        guest.send("/phrases", &[("password", PASSWORD)]).status,
        200
    );
    guest.send("/phrases/check", &[]);
    assert_eq!(
        guest.send("/phrases/check", &[("recovery-1", "no")]).status,
        422
    );
    assert_eq!(
        shell.json(&["phrases", "--written"])["successor"],
        phrases["successor"]
    );
    assert_eq!(
        (state(), shell.json(&["phrases"])),
        ((false, true, true), json!({"pending": false}))
    );
}

#[test]
fn a_link_adds_no_options_and_an_invitation_is_no_payee() {
    let ada = owner::node();
    let bob = owner::node();
    let invite = ada.shell.json(&["invite"]);
    bob.shell
        .run(&[
            "open",
            "--no-browser",
            "--handle",
            text(&invite["link"]),
            "--home",
            "elsewhere",
        ])
        .refused(2);
    assert!(
        text(&invite["text"])
            .parse::<ourspace_node::api::Who>()
            .is_err()
    );
    let pasted = Guest::enter(&bob.app).send(
        "/people",
        &[("whom", &text(&invite["text"]).replace('\n', ""))],
    );
    assert!(pasted.headers["location"].starts_with(&format!("/at/{}?invite=", ada.account)));
    assert_eq!(
        bob.shell.json(&["follow", text(&invite["text"])])["account"],
        ada.account
    );
}
