//! Imports of exported feeds, which are verified against their record if they have one.

use std::{fs, io::Cursor, path::Path};

use crate::filled::{exported, filled};
use ourspace_node::publishing::{
    attach::Attacher,
    compose::{ProfileEdit, edit_profile},
    import::{ImportError, Options, Report, Source, import},
    site::RECORD,
};
use ourspace_protocol::feed::state::FeedState as _;
use ourspace_testkit::signing::NOW;
use tempfile::TempDir;

use crate::{setup, setup::Setup};

fn run(setup: &Setup, path: &Path) -> Result<Report, ImportError> {
    import(
        &setup.home,
        NOW + 100,
        Source::Path(path),
        Options::default(),
        &mut |_| {},
    )
}

#[test]
fn tampered_export_is_rejected() {
    let first = filled();
    let folder = TempDir::new().unwrap();
    exported(&first, folder.path());
    let second = Setup::new();
    assert_eq!(second.account(), first.account());
    let before = second.state();

    let page = folder.path().join("feed.json");
    let whole = fs::read(&page).unwrap();
    let text = String::from_utf8(whole.clone()).unwrap();
    fs::write(&page, text.replace("Post *number* 79", "Never said that")).unwrap();
    let message = run(&second, folder.path()).unwrap_err().to_string();
    assert!(
        message.contains("(feed.json: it does not match the signed file)"),
        "{message}"
    );
    assert!(message.contains("`ourspace verify`"), "{message}");
    assert_eq!(second.state(), before);
    fs::write(&page, &whole).unwrap();

    let record = folder.path().join(RECORD);
    let bytes = fs::read(&record).unwrap();
    fs::remove_file(&record).unwrap();
    let message = run(&second, folder.path()).unwrap_err().to_string();
    assert!(message.contains("record.cbor"), "{message}");
    fs::write(&record, bytes).unwrap();
    assert_eq!(second.state(), before);

    let report = run(&second, folder.path()).unwrap();
    assert_eq!((report.added, report.updated), (88, 0), "{report:?}");
    // The fixture's audio files are not valid audio.
    assert_eq!(
        report.warnings,
        ["4 posts had a missing or unusable attachment"]
    );
}

#[test]
fn export_without_record_imports_with_warning() {
    let first = filled();
    let folder = TempDir::new().unwrap();
    exported(&first, folder.path());
    fs::remove_dir_all(folder.path().join(".well-known")).unwrap();
    let report = run(&Setup::new(), folder.path()).unwrap();
    let message = &report.warnings[0];
    assert!(
        message.starts_with("this copy of the feed has no signed record"),
        "{message}"
    );
}

#[test]
fn profile_of_another_account_is_imported_only_on_request() {
    let first = filled();
    let folder = TempDir::new().unwrap();
    let mut attacher = Attacher::new(&first.home, NOW + 50).unwrap();
    let face = attacher.add_avatar(Cursor::new(setup::picture(3))).unwrap();
    let who = ProfileEdit {
        display_name: Some("Ada".to_owned()),
        avatar: Some(Some(face)),
        ..ProfileEdit::default()
    };
    edit_profile(&first.home, NOW + 50, who, Some(attacher.finish())).unwrap();
    exported(&first, folder.path());
    let second = Setup::of("somebody else");
    let profile = |setup: &Setup| {
        let reader = setup.home.store().read().unwrap();
        reader.feed(setup.account()).unwrap().profile().unwrap()
    };
    for (requested, at) in [(false, NOW + 100), (true, NOW + 200)] {
        let options = Options {
            profile: requested,
            ..Options::default()
        };
        let source = Source::Path(folder.path());
        import(&second.home, at, source, options, &mut |_| {}).unwrap();
        let is = profile(&second);
        assert_eq!(is.display_name.value == "Ada", requested);
        assert_eq!(is.avatar.value.is_some(), requested);
    }
}
