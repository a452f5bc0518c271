//! The files of messages in the backup on a mirror.

use std::{
    fs,
    path::{Path, PathBuf},
};

use ourspace_protocol::host::attachment::{MAX_ATTACHMENTS, PAGE};
use ourspace_testkit::random::Random;

use super::{
    backups::{folder, join, restore},
    hosting::{close_laptop, code, mirror, status, user_of},
};
use crate::{
    chain::text,
    messages::{chats::refuses, direct::without_tox},
    nodes::{Node, until},
    observed::containing,
    owner::Phrases,
    support::Shell,
    tox::{conversation, follow_each_other, last, received, saved, send_file},
};

fn noise(size: usize) -> Vec<u8> {
    let mut random = Random::new(size as u64);
    (0..size).map(|_| b'a' + random.below(26) as u8).collect()
}

/// Backs up, and returns the attachments on the mirror, smallest first.
fn back_up(mirror: &Node, user: &Node) -> Vec<PathBuf> {
    user.shell.run(&["host", "backup"]).ok();
    let entries = folder(mirror, user).join("attachments").read_dir().unwrap();
    let mut all = Vec::from_iter(
        entries
            .map(|one| one.unwrap().path())
            .filter(|path| !path.ends_with("totals")),
    );
    all.sort_by_key(|path| path.metadata().unwrap().len());
    all
}

/// A file that no feed carries, because its recipient has no known device.
fn attach(user: &Node, to: &str, size: usize) -> serde_json::Value {
    send_file(user, to, "a.txt", &noise(size));
    last(user, to)["id"].clone()
}

/// Adds empty attachments beside one on a mirror. They come first in its list.
fn add_empty(beside: &Path, count: usize) {
    for name in 0..count {
        fs::write(beside.with_file_name(format!("{name:032x}00000000")), "").unwrap();
    }
}

#[test]
fn the_phrase_restores_files_also_after_a_move_but_not_altered_ones() {
    let old = mirror();
    let (words, shell) = Phrases::create();
    let mut ada = join(shell, &code(&old.shell));
    let to = &old.account;
    let [altered, intact] = [10, 1_500_000].map(|size| attach(&ada, to, size));
    send_file(&ada, to, "too-large.txt", &vec![1; (16 << 20) + 1]);
    let kept = back_up(&old, &ada);
    assert_eq!(kept.len(), 2);
    ada.kill();
    let mut bytes = fs::read(&kept[0]).unwrap();
    bytes[3] ^= 1;
    fs::write(&kept[0], bytes).unwrap();
    add_empty(&kept[0], PAGE);

    let shell = Shell::empty();
    restore(&shell, &words.recovery, &["--mirror", &code(&old.shell)]).ok();
    refuses(
        &shell,
        &["host", "remove", text(&status(&ada)["hosts"][0]["id"])],
        "this device lacks",
    );
    let second = without_tox(shell);
    back_up(&old, &second);
    let first = &second.shell.json(&["message", "list", to])[0];
    assert!(
        first["id"] == altered && first["file"]["state"] == "failed",
        "{first}"
    );

    let new = mirror();
    second.shell.run(&["host", "move", &code(&new.shell)]).ok();
    assert_eq!(back_up(&new, &second).len(), 1);
    let to = &to.clone();
    drop((second, old));
    let shell = Shell::empty();
    restore(&shell, &words.recovery, &["--mirror", &code(&new.shell)]).ok();
    let third = without_tox(shell);
    until("the file", || {
        third.shell.json(&["message", "list", to])[1]["file"]["state"] == "complete"
    });
    assert!(saved(&third.shell, to, &intact) == noise(1_500_000));
}

#[test]
fn only_deleting_its_message_removes_a_file_and_disappearing_ones_are_never_kept() {
    let mirror = mirror();
    let (words, shell) = Phrases::create();
    let mut ada = join(shell, &code(&mirror.shell));
    let bea = user_of(&mirror);
    follow_each_other(&ada, &bea);
    let id = attach(&bea, &ada.account, 50_000);
    received(&ada, &bea.account, "a.txt");
    bea.shell
        .run(&["message", "settings", &ada.account, "--timer", "1d"])
        .ok();
    send_file(&bea, &ada.account, "secret.txt", b"Gone tomorrow");
    received(&ada, &bea.account, "secret.txt");
    let [kept, senders] = [&ada, &bea].map(|user| back_up(&mirror, user));
    assert_eq!([kept.len(), senders.len()], [1, 1]);
    let start = &fs::read(&kept[0]).unwrap()[..32];
    assert_eq!(
        containing(&mirror.shell.home(), start).len(),
        1,
        "nothing links the copies"
    );
    close_laptop(&mut ada);

    let empty = join(words.restore().1, &code(&mirror.shell));
    assert!(conversation(&empty, &bea.account, "text").is_empty());
    assert_eq!(back_up(&mirror, &empty), kept);
    ada.start();
    ada.shell
        .run(&["message", "delete", &bea.account, text(&id)])
        .ok();
    assert!(back_up(&mirror, &ada).is_empty());
}

#[test]
fn files_take_at_most_half_of_the_quota_and_an_interrupted_upload_resumes() {
    let mirror = mirror();
    let ada = join(Shell::new(), &code(&mirror.shell));
    let set_quota = |size| {
        mirror
            .shell
            .run(&["host", "quota", &ada.account, size])
            .ok();
    };
    let skipped = || status(&ada)["hosts"][0]["backup"]["skipped_files"].clone();
    set_quota("2MB");
    for size in [400_000, 700_000, 800_000] {
        attach(&ada, &mirror.account, size);
    }
    let kept = back_up(&mirror, &ada);
    assert_eq!((kept.len(), skipped()), (1, 2.into()));
    assert!(ada.shell.run(&["host"]).ok().contains("no room to back up"));

    set_quota("5MB");
    let whole = fs::read(&kept[0]).unwrap();
    for length in [1_000, 200_001] {
        fs::write(&kept[0], &whole[..length]).unwrap();
        assert_eq!((back_up(&mirror, &ada).len(), skipped()), (3, 0.into()));
        assert!(fs::read(&kept[0]).unwrap() == whole);
    }
    assert!(status(&ada)["hosts"][0]["usage"]["backups"].as_u64() > Some(1_900_000));
}

mod slow {
    use super::*;

    #[test]
    fn a_mirror_keeps_100_000_files_and_restores_the_last_of_them() {
        let mirror = mirror();
        let (words, shell) = Phrases::create();
        let mut ada = join(shell, &code(&mirror.shell));
        let to = &mirror.account;
        attach(&ada, to, 100);
        add_empty(&back_up(&mirror, &ada)[0], MAX_ATTACHMENTS - 2);
        let [fitting, _] = [200, 30_000].map(|size| attach(&ada, to, size));
        assert_eq!(back_up(&mirror, &ada).len(), MAX_ATTACHMENTS);
        assert_eq!(status(&ada)["hosts"][0]["backup"]["skipped_files"], 1);
        ada.kill();

        let shell = Shell::empty();
        restore(&shell, &words.recovery, &["--mirror", &code(&mirror.shell)]).ok();
        let restored = without_tox(shell);
        until("the file", || {
            restored.shell.json(&["message", "list", to])[1]["file"]["state"] == "complete"
        });
        assert!(saved(&restored.shell, to, &fitting) == noise(200));
    }
}
