//! Backups of real data directories, and invalid backups.

use std::{
    fs,
    io::Cursor,
    path::{Path, PathBuf},
};

use crate::setup::Setup;
use ourspace_node::{
    Home,
    identity::{recover, recover::RecoverError, restore_guard},
    publishing::{
        compose,
        compose::{Draft, Posted},
        publish::PublishError,
    },
    recovery::backup::{BackupError, Options, backup, restore},
};
use ourspace_protocol::{account::Account, time::Millis};
use ourspace_testkit::signing::NOW;
use ourspace_wallet::{SecretKey, backup as sealed, mnemonic::Length};

const PASSWORD: &str = ourspace_wallet::TEST_PASSWORD;

fn post(home: &Home, now: Millis, draft: Draft) -> Result<Posted, PublishError> {
    compose::post(home, now, draft, None)
}

fn options(media: bool) -> Options<'static> {
    Options {
        password: PASSWORD,
        media,
        now: NOW,
    }
}

/// Stores a file as if it were attached to a post.
fn keep(home: &Home, bytes: &[u8]) -> ourspace_protocol::dag::Cid {
    let mut stage = home.store().stage().unwrap();
    let cid = stage.add(&mut Cursor::new(bytes)).unwrap().cid;
    home.store().write(|writer| writer.keep(stage)).unwrap();
    cid
}

fn entries(folder: &Path) -> Vec<PathBuf> {
    let found = fs::read_dir(folder).unwrap();
    let mut found: Vec<PathBuf> = found.map(|entry| entry.unwrap().path()).collect();
    found.sort();
    found
}

#[test]
fn backup_optionally_includes_media() {
    let setup = Setup::new();
    let small = vec![7; 5_000];
    let large = vec![9; 3 << 20];
    let cids = [keep(&setup.home, &small), keep(&setup.home, &large)];
    let draft = Draft {
        text: "kept".to_owned(),
        ..Draft::default()
    };
    let id = post(&setup.home, NOW + 1, draft).unwrap().id;
    let folder = tempfile::tempdir().unwrap();
    let before = entries(setup.home.path());
    for media in [true, false] {
        let file = folder.path().join(format!("media-{media}"));
        let mut last = (0, 1);
        let made = backup(&setup.home, &file, options(media), &mut |done, total| {
            assert!(done >= last.0);
            last = (done, total);
        })
        .unwrap();
        assert_eq!(last.0, last.1, "all is told");
        assert_eq!(made.account, setup.account());
        assert_eq!(made.bytes > large.len() as u64, media);
        let home = folder.path().join(format!("home-{media}"));
        let mut read = 0;
        let restored = restore(
            &home,
            &file,
            (PASSWORD, NOW),
            ourspace_node::recovery::backup::OldDevice::Kept,
            &mut |bytes| read += bytes,
        )
        .unwrap();
        assert_eq!(read, fs::metadata(&file).unwrap().len());
        assert_eq!(restored.media, media);
        let home = Home::open(&home).unwrap();
        let reader = home.store().read().unwrap();
        assert!(reader.item(restored.account, id).unwrap().is_some());
        for cid in cids {
            assert_eq!(reader.has_file(cid).unwrap(), media);
        }
        drop(reader);
        let draft = Draft {
            text: "and on".to_owned(),
            ..Draft::default()
        };
        restore_guard::is_up_to_date(&home).unwrap();
        post(&home, NOW + 2, draft).unwrap();
        keep(&home, &[3; 100]);
    }
    assert_eq!(entries(setup.home.path()), before, "no copy is left");
}

#[test]
fn restoring_invalid_archive_leaves_no_files() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("file");
    let mut sealed_file = Vec::new();
    sealed::seal(&mut &[0; 20_000][..], &mut sealed_file, PASSWORD).unwrap();
    fs::write(&file, sealed_file).unwrap();
    let home = folder.path().join("a/home");
    let error = restore(
        &home,
        &file,
        (PASSWORD, NOW),
        ourspace_node::recovery::backup::OldDevice::Kept,
        &mut |_| {},
    )
    .unwrap_err();
    assert!(matches!(error, BackupError::Archive(_)), "{error}");
    assert_eq!(entries(&folder.path().join("a")), Vec::<PathBuf>::new());
}

#[test]
fn truncated_media_file_fails_backup() {
    let setup = Setup::new();
    keep(&setup.home, &vec![9; 3 << 20]);
    let files = entries(&setup.home.path().join("files"));
    let large = files
        .iter()
        .find(|path| path.extension().unwrap() == "file");
    let large = large.unwrap();
    let shorter = fs::File::options().write(true).open(large).unwrap();
    shorter.set_len(1000).unwrap();
    let folder = tempfile::tempdir().unwrap();
    let target = folder.path().join("backup");
    let error = backup(&setup.home, &target, options(true), &mut |_, _| {}).unwrap_err();
    assert!(matches!(error, BackupError::Shortened(_)), "{error}");
    assert_eq!(entries(folder.path()), Vec::<PathBuf>::new());
    backup(&setup.home, &target, options(false), &mut |_, _| {}).unwrap();
}

#[test]
fn succession_statement_is_validated_against_record() {
    let setup = Setup::new();
    let draft = Draft {
        text: "a first post".to_owned(),
        ..Draft::default()
    };
    post(&setup.home, NOW, draft).unwrap();
    let reader = setup.home.store().read().unwrap();
    let heads = reader.heads(setup.account()).unwrap();
    let record = heads.newest().unwrap().get().to_bytes();
    let stranger = SecretKey::generate().unwrap();
    let claimed = recover::statement(&stranger, setup.account(), NOW).unwrap();
    let error = recover::check(&claimed, &record, NOW).unwrap_err();
    assert!(
        matches!(
            error,
            RecoverError::NotTheSuccessor(_) | RecoverError::NoSuccessor
        ),
        "{error}"
    );
    let other = recover::statement(&stranger, Account([4; 20]), NOW).unwrap();
    let error = recover::check(&other, &record, NOW).unwrap_err();
    assert!(
        matches!(error, RecoverError::OtherAccount { .. }),
        "{error}"
    );
    let error = recover::check(&claimed, b"", NOW).unwrap_err();
    assert!(matches!(error, RecoverError::Record(_)), "{error}");
    let own = recover::statement(&stranger, stranger.address(), NOW).unwrap_err();
    assert!(matches!(own, RecoverError::NotLost(_)), "{own}");
    // The phrase alone yields the same statement on every device.
    let list = ourspace_wallet::Mnemonic::generate(Length::Twelve, false).unwrap();
    let statement = || recover::statement(&list.account_key().unwrap(), setup.account(), NOW);
    assert_eq!(statement().unwrap(), statement().unwrap());
    recover::keep(&setup.home, &claimed).unwrap();
    assert_eq!(recover::kept(&setup.home).unwrap(), Some(claimed));
}
