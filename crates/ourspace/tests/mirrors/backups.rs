//! The backup on a mirror.

use std::{fs, path::PathBuf, sync::Mutex, thread::sleep, time::Duration};

use ourspace_daemon::{Options, clock::now, runner};
use ourspace_node::{Home, account::phrases, api::MirrorRestore, recovery::backup::OldDevice};
use ourspace_platform::task::block_on;
use ourspace_testkit::random::Random;
use ourspace_wallet::Mnemonic;

use super::{
    club::club,
    hosting::{close_laptop, code, mirror, status, user_of},
    quotas::long_text,
};
use crate::{
    account::app_accounts::beginning,
    chain::text,
    messages::{chats::refuses, direct::without_tox},
    nodes::{Node, sound, until},
    owner::{Phrases, device, reads},
    schema,
    served::Guest,
    support::{Done, PASSWORD, Shell},
    tox::{conversation, follow_each_other, send},
};

pub(crate) fn join(shell: Shell, code: &str) -> Node {
    let user = without_tox(shell);
    user.shell.run(&["host", "add", code]).ok();
    user
}

pub(crate) fn restore(shell: &Shell, phrase: &str, options: &[&str]) -> Done {
    shell.run_with(
        &[&["restore", "--json", "--mnemonic", "-"], options].concat(),
        phrase,
    )
}

pub(crate) fn folder(mirror: &Node, user: &Node) -> PathBuf {
    mirror.shell.home().join("backups").join(&user.account)
}

#[test]
fn the_phrase_alone_finds_the_backup_with_messages_but_not_the_successor_phrase() {
    let mirror = mirror();
    let (words, shell) = Phrases::create();
    let both = [&words.recovery, &words.successor].map(|text| Mnemonic::parse(text).unwrap());
    phrases::keep(
        &Home::open(&shell.home()).unwrap(),
        &both[0].account_key().unwrap(),
        both.each_ref(),
    )
    .unwrap();
    let mut ada = join(shell, &code(&mirror.shell));
    let bea = user_of(&mirror);
    follow_each_other(&ada, &bea);
    fs::write(ada.shell.folder().join("a.wav"), sound(1)).unwrap();
    ada.post(&["Listen", "--media", "a.wav"]);
    send(&bea, &ada.account, "Before");
    until("the receipt", || {
        conversation(&bea, &ada.account, "status") == ["delivered"]
    });
    close_laptop(&mut ada);
    send(&bea, &ada.account, "After");

    let mut shell = Shell::empty();
    let file = folder(&mirror, &ada).join(device(&ada.shell));
    refuses(
        &shell,
        &["restore", file.to_str().unwrap()],
        "not an OurSpace backup",
    );
    shell
        .env
        .push(("OURSPACE_PASSWORD", "another password".to_owned()));
    let pasted = format!("\u{feff}{}\r\n", words.recovery.to_uppercase());
    let bystander = crate::owner::node();
    bystander.dial(&mirror);
    schema::holds(
        "restore",
        &restore(&shell, &pasted, &["--peer", &bystander.listen]).json(),
    );
    let has_phrases = |shell: &Shell| shell.run(&["phrases"]).ok().contains(&words.successor);
    assert!(has_phrases(&ada.shell) && !has_phrases(&shell));
    assert_ne!(device(&shell), device(&ada.shell));
    let restored = without_tox(shell);
    until("both messages", || {
        conversation(&restored, &bea.account, "text") == ["Before", "After"]
    });
    until("the sound", || {
        !crate::observed::containing(&restored.shell.home().join("files"), &sound(1)[44..])
            .is_empty()
    });
    restored.post(&["Back"]);
    until("the post", || reads(&bea, &ada.account, "Back"));
}

#[test]
fn an_empty_device_replaces_no_backup_and_an_altered_one_is_refused() {
    let club = club();
    let code = &code(&club.shell);
    let (words, shell) = Phrases::create();
    let mut ada = join(shell, code);
    let bea = user_of(&club);
    for seed in 0..4 {
        // Drafts reach no other device.
        ada.shell
            .run(&["post", "--at=2099-01-01T09:00", &long_text(seed)])
            .ok();
    }
    ada.shell.run(&["host", "backup"]).ok();
    let website = text(&status(&ada)["hosts"][0]["website"]).to_owned();
    ada.kill();
    let empty = join(words.restore().1, code);
    until("its backup", || {
        status(&empty)["hosts"][0]["backup"]["created"].is_string()
    });

    let mut shell = Shell::empty();
    shell.env.clone_from(&club.shell.env);
    let first = &device(&ada.shell);
    assert!(
        restore(&shell, &words.recovery, &["--mirror", &website])
            .refused(1)
            .contains(first)
    );
    assert!(
        restore(&shell, &words.successor, &["--mirror", code])
            .refused(1)
            .contains("found no backup")
    );
    let file = folder(&club, &ada).join(first);
    let intact = fs::read(&file).unwrap();
    let chosen = || {
        restore(
            &shell,
            &words.recovery,
            &["--mirror", code, "--device", first],
        )
    };
    fs::write(&file, &intact[..intact.len() - 1]).unwrap();
    assert!(chosen().refused(1).contains("not what your device signed"));
    bea.shell.run(&["host", "backup"]).ok();
    fs::copy(folder(&club, &bea).join(device(&bea.shell)), &file).unwrap();
    assert!(!chosen().refused(1).contains(&device(&bea.shell)) && !shell.home().exists());
    fs::write(&file, intact).unwrap();

    let (_app, mut said) = beginning(&shell);
    let browser = Guest::enter(text(&said()["app"]));
    let submit = |device: &str| {
        browser.upload(
            "/return/mirror",
            &[
                ("list", words.recovery.as_bytes()),
                ("password", PASSWORD.as_bytes()),
                ("again", PASSWORD.as_bytes()),
                ("mirror", code.as_bytes()),
                ("device", device.as_bytes()),
            ],
        )
    };
    assert!(submit("").text().contains(&format!("value=\"{first}\"")));
    assert_eq!(submit(first).status, 303);
    assert!(browser.page("/articles").contains(&long_text(0)));
}

#[test]
fn turning_backups_or_the_vault_off_holds_for_all_devices() {
    let mirror = mirror();
    let code = &code(&mirror.shell);
    let shell = Shell::new();
    let [second, ada] = [shell.link_device(), shell].map(|shell| join(shell, code));
    ada.shell.run(&["host", "wait"]).ok();
    assert!(folder(&mirror, &ada).exists());
    second.shell.run(&["host", "backup", "off"]).ok();
    ada.post(&["A change"]);
    assert_eq!(
        ada.shell.json(&["host", "wait"])["hosts"][0]["backup"]["enabled"],
        false
    );
    assert!(!folder(&mirror, &ada).exists());
    second.shell.run(&["host", "backup", "on"]).ok();
    drop(second);
    assert!(folder(&mirror, &ada).exists());
    ada.shell.run(&["vault", "off"]).ok();
    until("the deletion", || !folder(&mirror, &ada).exists());
    refuses(&ada.shell, &["host", "backup"], "vault on");
}

#[test]
fn an_old_copy_of_a_device_keeps_its_newer_backup_until_the_user_replaces_it() {
    let mirror = mirror();
    let mut ada = join(Shell::new().link_device(), &code(&mirror.shell));
    ada.shell.run(&["host", "wait"]).ok();
    ada.post(&["Hello"]);
    close_laptop(&mut ada);
    ada.shell.run(&["backup", "old"]).ok();
    ada.start();
    ada.shell.run(&["mute", "--word", "election"]).ok();
    ada.shell.run(&["host", "backup"]).ok();
    ada.kill();
    let file = folder(&mirror, &ada).join(device(&ada.shell));
    let newer = fs::read(&file).unwrap();

    let shell = Shell::empty();
    shell
        .run(&["restore", ada.shell.folder().join("old").to_str().unwrap()])
        .ok();
    assert_eq!(device(&shell), device(&ada.shell));
    let copy = without_tox(shell);
    until("the right to post", || {
        copy.shell.run(&["post", "Back"]).code == 0
    });
    refuses(&copy.shell, &["host", "wait"], "newer than the data here");
    refuses(
        &copy.shell,
        &["host", "remove", text(&status(&copy)["hosts"][0]["id"])],
        "this device lacks",
    );
    assert!(fs::read(&file).unwrap() == newer);
    copy.shell.run(&["host", "backup"]).ok();
    copy.post(&["Another change"]);
    copy.shell.run(&["host", "wait"]).ok();
    assert!(fs::read(&file).unwrap() != newer);
}

#[test]
fn an_encrypted_directory_comes_back_encrypted() {
    let mirror = mirror();
    let code = &code(&mirror.shell);
    let (words, shell) = Phrases::create();
    shell.run(&["encryption", "on"]).ok();
    let ada = join(shell, code);
    ada.shell.run(&["mute", "--word", "election"]).ok();
    ada.shell.run(&["host", "backup"]).ok();
    let shell = Shell::empty();
    restore(&shell, &words.recovery, &["--mirror", code]).ok();
    assert_eq!(shell.json(&["encryption"])["on"], true);
    assert!(shell.run(&["mute"]).ok().contains("election"));
}

/// `OURSPACE_SOAK_KILLS` sets the number of kills.
#[test]
fn a_restore_starts_again_when_the_device_replaces_its_backup() {
    let mirror = mirror();
    let (words, shell) = Phrases::create();
    let ada = join(shell, &code(&mirror.shell));
    ada.shell.run(&["host", "backup"]).ok();
    let request = MirrorRestore {
        key: Mnemonic::parse(&words.recovery)
            .unwrap()
            .account_key()
            .unwrap(),
        password: PASSWORD.to_owned().into(),
        mirror: Some(code(&mirror.shell)),
        device: None,
        tor_only: false,
        old_device: OldDevice::Lost,
    };
    let mut options = Options::default();
    options.local = true;
    options.well_known_hosts = false;
    let after_first_part = [["post", "Meanwhile"], ["host", "backup"]];
    let commands = Mutex::new(Vec::from(
        after_first_part.map(|words| ada.shell.command(&words)),
    ));
    let replace = move |_, _| {
        for mut command in commands.lock().unwrap().drain(..) {
            assert!(command.output().unwrap().status.success());
        }
    };
    let copy = Shell::empty();
    block_on(request.run(&copy.home(), runner(&options), now(), replace)).unwrap();
    assert!(copy.run(&["timeline"]).ok().contains("Meanwhile"));
}

mod slow {
    use super::*;

    #[test]
    fn three_devices_keep_their_backups_and_leaving_does_not_drop_the_one_with_messages() {
        let mirror = mirror();
        let code = &code(&mirror.shell);
        let elsewhere = self::code(&self::mirror().shell);
        let (words, shell) = Phrases::create();
        let mut ada = join(shell, code);
        send(&ada, &mirror.account, "Only here");
        ada.shell.run(&["host", "backup"]).ok();
        ada.kill();
        let [.., last] = [(); 3].map(|()| {
            let other = join(words.restore().1, code);
            other.shell.run(&["host", "backup"]).ok();
            other
        });
        let entries = folder(&mirror, &ada).read_dir().unwrap();
        let names = entries.map(|entry| entry.unwrap().file_name().into_string().unwrap());
        assert_eq!(names.filter(|name| name.starts_with("0x")).count(), 3);
        assert!(folder(&mirror, &ada).join(device(&ada.shell)).exists());
        ada.shell
            .run(&["host", "remove", text(&status(&ada)["hosts"][0]["id"])])
            .ok();
        ada.start();
        until("the refusal", || {
            last.shell.run(&["host", "backup"]).ok();
            last.shell
                .run(&["host", "move", &elsewhere])
                .err
                .contains("this device lacks")
        });
        let id = status(&last)["hosts"][0]["id"].clone();
        let remove = ["host", "remove", text(&id)];
        refuses(&last.shell, &remove, "this device lacks");
        last.shell.run(&["host", "backup", "off"]).ok();
        last.shell.run(&remove).ok();
    }

    #[test]
    fn a_mirror_that_is_killed_at_random_and_then_replaced_loses_nothing() {
        let mut old = mirror();
        let (words, shell) = Phrases::create();
        let mut ada = join(shell, &code(&old.shell));
        let mut bea = user_of(&old);
        follow_each_other(&ada, &bea);
        close_laptop(&mut bea);
        let kills = std::env::var("OURSPACE_SOAK_KILLS").map_or(5, |text| text.parse().unwrap());
        let mut random = Random::new(kills as u64);
        for round in 0..kills {
            ada.shell.run(&["host", "wait"]).ok();
            ada.post(&[&long_text(round as u64)]);
            send(&ada, &bea.account, &round.to_string());
            std::thread::scope(|scope| {
                scope.spawn(|| ada.shell.run(&["host", "backup"]));
                sleep(Duration::from_millis(random.below(1_000) as u64));
                old.kill();
                assert!(old.texts(&ada.account).len() >= round);
                old.start();
                let copy = Shell::empty();
                restore(&copy, &words.recovery, &["--mirror", &code(&old.shell)]).ok();
                assert!(
                    copy.json(&["timeline", "--limit", "1000"])
                        .as_array()
                        .unwrap()
                        .len()
                        >= round
                );
                old.dial(&ada);
            });
        }
        old.kill();
        let new = mirror();
        let code = &code(&new.shell);
        ada.shell.run(&["host", "move", code]).ok();
        close_laptop(&mut ada);
        bea.start();
        bea.dial(&new);
        until("the messages", || {
            conversation(&bea, &ada.account, "text").len() == kills
        });
        let shell = Shell::empty();
        restore(&shell, &words.recovery, &["--mirror", code]).ok();
        let restored = without_tox(shell);
        assert_eq!(
            [
                new.texts(&ada.account).len(),
                conversation(&restored, &bea.account, "text").len()
            ],
            [kills; 2]
        );
    }
}
