//! What stays when a mirror removes a user, is rebuilt or is left, or a device is lost.

use std::{fs, thread::sleep, time::Duration};

use super::{
    backups::{folder, join, restore},
    club::{club, curl, member},
    hosting::{close_laptop, code, mirror, reaches, status, user_of},
};
use crate::{
    account::cli_init_terminal::terminal,
    messages::direct::without_tox,
    nodes::{Node, until, within},
    owner::{Phrases, device, has_banner, set_clock},
    served::Guest,
    support::Shell,
    tox::{conversation, follow_each_other, send},
};

fn restored(phrases: &Phrases, mirror: &Node) -> Shell {
    let shell = Shell::empty();
    restore(
        &shell,
        &phrases.recovery,
        &["--mirror", &code(&mirror.shell)],
    )
    .ok();
    shell
}

#[test]
fn removing_a_user_asks_first_and_keeps_the_backup_for_30_days() {
    let mut mirror = mirror();
    let (phrases, shell) = Phrases::create();
    let ada = join(shell, &code(&mirror.shell));
    ada.post(&["--at=2099-01-01T09:00", "A draft"]);
    ada.shell.run(&["host", "backup"]).ok();
    for (answer, users) in [("n", 1), ("y", 0)] {
        let mut prompt = terminal(&mirror.shell, &["host", "remove", &ada.account]);
        prompt.exp_string("30 more days").unwrap();
        prompt.send_line(answer).unwrap();
        prompt.exp_eof().unwrap();
        let left = status(&mirror)["mirror"]["users"].clone();
        assert_eq!(left.as_array().unwrap().len(), users);
    }
    ada.post(&["Hello?"]);
    reaches(&ada, "removed");
    let checklist = Guest::enter(&ada.app).page("/settings/recovery");
    assert!(checklist.contains("Not up to date") && checklist.contains("no longer hosts"));
    let backup = status(&ada)["hosts"][0]["backup"].clone();
    assert!(
        backup["created"].is_null() && backup["expires"].is_string(),
        "{backup}"
    );
    assert!(
        restored(&phrases, &mirror)
            .run(&["drafts"])
            .ok()
            .contains("A draft")
    );
    for (offset, is_kept) in [("+29d", true), ("+31d", false)] {
        mirror.kill();
        set_clock(&mut mirror.shell, offset);
        mirror.start();
        sleep(Duration::from_secs(2));
        until(offset, || folder(&mirror, &ada).exists() == is_kept);
    }
}

#[test]
fn pairing_with_a_rebuilt_mirror_keeps_the_handle() {
    let mut club = club();
    let (ada, website) = member(&club, "ada");
    let port = url::Url::parse(&website).unwrap().port().unwrap();
    club.kill();
    fs::remove_dir_all(club.shell.home()).unwrap();
    club.shell.run(&["init", "--mirror-only"]).ok();
    club.shell.run_options[3] = port.to_string();
    club.start();
    ada.shell.run(&["profile", "--name", "Another name"]).ok();
    ada.shell.run(&["host", "add", &code(&club.shell)]).ok();
    ada.post(&["Back"]);
    ada.shell.run(&["host", "backup"]).ok();
    assert_eq!(status(&ada)["hosts"].as_array().unwrap().len(), 1);
    until("the website", || {
        curl(&club.shell, &[&website]).contains("Back")
    });
}

#[test]
fn a_mirror_on_another_port_of_the_same_domain_is_a_second_mirror() {
    let [mut first, second, third] = [club(), club(), club()];
    let (ada, _) = member(&first, "ada");
    let mirrors = || status(&ada)["hosts"].as_array().unwrap().len();
    ada.shell.run(&["host", "add", &code(&second.shell)]).ok();
    assert_eq!(mirrors(), 2);
    first.kill();
    ada.post(&["Hello?"]);
    reaches(&ada, "unreachable");
    ada.shell.run(&["host", "add", &code(&third.shell)]).ok();
    assert_eq!(mirrors(), 3);
}

#[test]
fn a_restored_device_says_whose_messages_wait() {
    let mirror = mirror();
    let (phrases, shell) = Phrases::create();
    let mut ada = join(shell, &code(&mirror.shell));
    let mut bea = user_of(&mirror);
    bea.shell.run(&["profile", "--name", "Bea"]).ok();
    follow_each_other(&ada, &bea);
    close_laptop(&mut ada);
    send(&bea, &ada.account, "Waiting");
    close_laptop(&mut bea);
    let mut ada = without_tox(restored(&phrases, &mirror));
    let is_announced = || has_banner(&ada, "will arrive when the sender is next online");
    until("the banner", is_announced);
    assert!(ada.shell.run(&["status"]).ok().contains("Bea"));
    bea.start();
    until("the message", || {
        conversation(&ada, &bea.account, "text") == ["Waiting"] && !is_announced()
    });
    let former_key = ada.shell.home().join("keys/former-device.json");
    assert!(former_key.exists());
    bea.kill();
    drop(mirror);
    ada.kill();
    set_clock(&mut ada.shell, "+31d");
    ada.start();
    until("the deletion of the former key", || !former_key.exists());
}

#[test]
fn increments_leave_out_disappearing_messages_and_an_idle_device_uploads_nothing() {
    let mirror = mirror();
    let (phrases, shell) = Phrases::create();
    let mut ada = join(shell, &code(&mirror.shell));
    let mut bea = user_of(&mirror);
    follow_each_other(&ada, &bea);
    ada.shell.run(&["host", "backup"]).ok();
    let full = folder(&mirror, &ada).join(device(&ada.shell));
    let before = fs::read(&full).unwrap();
    send(&bea, &ada.account, "Lasting");
    let timer = ["message", "settings", &ada.account, "--timer", "7d"];
    bea.shell.run(&timer).ok();
    send(&bea, &ada.account, "Disappearing");
    until("the receipts", || {
        conversation(&bea, &ada.account, "status") == ["delivered"; 2]
    });
    close_laptop(&mut bea);
    reaches(&ada, "synced");
    sleep(Duration::from_secs(3));
    let date = || status(&ada)["hosts"][0]["backup"]["created"].clone();
    let last = date();
    sleep(Duration::from_secs(5));
    assert_eq!(date(), last);
    ada.kill();
    assert!(fs::read(&full).unwrap() == before, "no increment was used");
    let shell = restored(&phrases, &mirror);
    let list = shell.json(&["message", "list", &bea.account]).to_string();
    assert!(
        list.contains("Lasting") && !list.contains("Disappearing"),
        "{list}"
    );
}

#[test]
fn no_page_of_a_user_lacks_the_link_for_reports() {
    let club = club();
    let (ada, website) = member(&club, "ada");
    fs::write(
        ada.shell.folder().join("a.css"),
        "a { display: none !important }",
    )
    .unwrap();
    ada.shell.run(&["website", "--css", "a.css"]).ok();
    let post = ada.post(&["Hello"]);
    ada.shell.run(&["host", "wait"]).ok();
    let style = curl(&club.shell, &[&format!("{website}site.css")]);
    assert!(style.find("@layer").unwrap() < style.find("a { display: none").unwrap());
    let page = format!("{website}feed/posts/{post}/");
    let shown = curl(&club.shell, &["-H", "Sec-Fetch-Dest: document", &page]);
    let fetched = curl(&club.shell, &[&page]);
    assert!(
        shown.contains("/report?page=") && shown.contains("Hello"),
        "{shown}"
    );
    assert!(!fetched.contains("/report") && fetched.contains("Hello"));
}

mod slow {
    use super::*;

    #[test]
    fn a_move_names_the_devices_that_are_still_paired_and_can_take_them_along() {
        let [old, new] = [(); 2].map(|()| mirror());
        let (phrases, shell) = Phrases::create();
        let mut lost = join(shell, &code(&old.shell));
        close_laptop(&mut lost);
        let shell = Shell::empty();
        let options = ["--mirror", &code(&old.shell), "--keep-old-device"];
        restore(&shell, &phrases.recovery, &options).ok();
        let ada = without_tox(shell);
        ada.shell.run(&["host", "wait"]).ok();
        let device = device(&lost.shell);
        assert_eq!(status(&ada)["hosts"][0]["other_devices"][0], device);
        assert!(
            Guest::enter(&ada.app)
                .page("/settings/mirror")
                .contains("all_devices")
        );
        ada.shell
            .run(&["host", "move", "--all-devices", &code(&new.shell)])
            .ok();
        // The old mirror first gets 55 seconds to hand over what it holds.
        within(Duration::from_secs(115), "the end of the account", || {
            status(&old)["mirror"]["users"] == serde_json::json!([]) && !folder(&old, &ada).exists()
        });
    }
}
