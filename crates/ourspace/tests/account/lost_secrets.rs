//! The ways out of a forgotten password, an emptied key file and a stolen account, on the same computer.

use std::{fs, net::TcpStream};

use crate::{
    chain::text,
    messages::direct::without_tox,
    nodes::until,
    owner::Phrases,
    served::Guest,
    support::{PASSWORD, Shell},
};

fn set_password(shell: &Shell, secret: &str) -> crate::support::Done {
    fs::write(shell.folder().join("old"), format!("\u{feff}{secret}\r\n")).unwrap();
    fs::write(shell.folder().join("new"), PASSWORD).unwrap();
    shell.run(&["password", "--password-file=old", "--new-password-file=new"])
}

#[test]
fn the_recovery_phrase_sets_a_new_password_and_replaces_an_emptied_key_file() {
    let (phrases, shell) = Phrases::create();
    shell
        .run(&["post", "--at=2099-01-01T09:00", "A draft"])
        .ok();
    shell.run(&["encryption", "on"]).ok();
    fs::write(shell.home().join("keys/storage.json"), "").unwrap();
    assert!(shell.run(&["drafts"]).ok().contains("A draft"));
    fs::write(shell.home().join("keys/account.json"), "").unwrap();
    let done = shell.run(&["device", "renew"]);
    assert!(done.refused(1).contains("recovery phrase"), "{done:?}");
    set_password(&shell, &phrases.successor).refused(1);
    set_password(&shell, &phrases.recovery.to_uppercase()).ok();
    shell.run(&["device", "renew"]).ok();
    assert!(shell.run(&["drafts"]).ok().contains("A draft"));
}

#[test]
fn a_recovery_on_the_same_computer_keeps_the_old_data_beside_the_new() {
    let (phrases, shell) = Phrases::create();
    shell
        .run(&["post", "--at=2099-01-01T09:00", "A draft"])
        .ok();
    let recover = ["recover", "--yes", "--json", "--mnemonic", "-", "--replace"];
    let done = shell.run_with(&recover[..5], &phrases.successor);
    assert!(done.refused(1).contains("add --replace"));
    let done = shell.run_with(&recover, &Phrases::create().0.successor);
    assert!(done.refused(1).contains("not the successor phrase"));
    assert_eq!(shell.names(), ["home"]);
    let made = shell.run_with(&recover, &phrases.successor).json();
    assert_eq!(shell.json(&["whoami"])["account"], made["account"]);
    let old = format!("--home=home-{}", &phrases.account[..10]);
    assert!(shell.run(&["drafts", &old]).ok().contains("A draft"));
}

#[test]
fn the_app_starts_a_recovery_on_the_same_computer() {
    let (phrases, shell) = Phrases::create();
    let node = without_tox(shell);
    let app = Guest::enter(&node.app);
    let kept = format!("home-{}", &phrases.account[..10]);
    assert!(app.page("/settings/recovery").contains(&kept));
    let next = format!("/return?account={}", phrases.account);
    assert!(app.send("/settings/recover", &[]).text().contains(&next));
    let address = url::Url::parse(&node.app).unwrap().authority().to_owned();
    until("the restart", || {
        // The port answers with 503 until the new server is ready.
        node.shell.names().contains(&kept)
            && TcpStream::connect(&address).is_ok()
            && app.get(&next).status != 503
    });
    assert!(
        app.page(&next)
            .contains(&format!("value=\"{}\"", phrases.account))
    );
}

#[test]
fn automatic_backups_suggest_a_folder_that_is_synced() {
    let mut shell = Shell::new();
    shell
        .env
        .push(("HOME", shell.folder().display().to_string()));
    for name in ["Documents", "Nextcloud"] {
        fs::create_dir(shell.folder().join(name)).unwrap();
    }
    let node = without_tox(shell);
    let folder = text(&node.shell.json(&["backups"])["suggested_folder"]).to_owned();
    assert!(folder.ends_with("Nextcloud/OurSpace backups"));
    assert!(
        Guest::enter(&node.app)
            .page("/settings/recovery")
            .contains(&folder)
    );
    node.shell.run(&["backups", "on"]).ok();
    assert_eq!(fs::read_dir(folder).unwrap().count(), 1);
}
