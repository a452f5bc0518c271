//! Invalid export destinations and invalid sites.

use std::{fs, ops::ControlFlow, os::unix::fs::symlink, path::Path};

use crate::filled;
use crate::filled::{exported, files, filled, verified};
use crate::setup::Setup;
use ourspace_node::publishing::{
    site::{BLOCKS, ExportError, Exported, RECORD, RECORD_JSON, export},
    verify,
};
use ourspace_protocol::{dag::Cid, record::Record};
use ourspace_testkit::signing::{NOW, TestKey, sign_record};
use tempfile::TempDir;

fn to(setup: &Setup, folder: &Path) -> Result<Exported, ExportError> {
    let mut watch = |_: ourspace_node::publishing::site::Step<'_>| ControlFlow::Continue(());
    export(&setup.home, folder, None, &mut watch)
}

fn errors(site: &Path) -> Vec<(String, String)> {
    let found = verified(site).errors.into_iter();
    found.map(|fault| (fault.path, fault.error)).collect()
}

#[test]
fn export_rejects_data_directory_or_file_as_target() {
    let setup = filled();
    let folder = TempDir::new().unwrap();
    let home = setup.home.path();
    symlink(home, folder.path().join("way")).unwrap();
    let before = files(home);
    for inside in [
        home.to_owned(),
        home.join("site"),
        home.join("a/b/../c"),
        folder.path().join("way/site"),
        folder.path().join("new/../way/site"),
    ] {
        let message = to(&setup, &inside).unwrap_err().to_string();
        assert!(
            message.contains("could expose your keys"),
            "{inside:?}: {message}"
        );
    }
    assert_eq!(files(home), before);
    let file = folder.path().join("notes.txt");
    fs::write(&file, "mine").unwrap();
    let message = to(&setup, &file).unwrap_err().to_string();
    assert!(message.contains("notes.txt: it is a file"), "{message}");
    assert_eq!(fs::read(&file).unwrap(), b"mine");
}

#[test]
fn export_reports_symlinks_without_following_them() {
    let setup = filled();
    let folder = TempDir::new().unwrap();
    let elsewhere = TempDir::new().unwrap();
    for name in ["posts", ".well-known", ".well-known/ourspace", "media/2026"] {
        let site = folder.path().join(name.replace('/', "-"));
        exported(&setup, &site);
        let links = site.join(name);
        fs::remove_dir_all(&links).unwrap();
        symlink(elsewhere.path(), &links).unwrap();
        let message = to(&setup, &site).unwrap_err().to_string();
        // Without its file list, the directory is not recognized as an earlier export.
        let known = !name.starts_with(".well-known");
        let names = message.contains(&format!("{name}: it is a symbolic link"));
        assert!(
            names || !known && message.contains("is not empty"),
            "{message}"
        );
        assert_eq!(fs::read_dir(elsewhere.path()).unwrap().count(), 0, "{name}");
    }
    // A symlink to a file is replaced, leaving its target untouched.
    let site = folder.path().join("file");
    exported(&setup, &site);
    let outside = elsewhere.path().join("mine");
    fs::write(&outside, "mine").unwrap();
    fs::remove_file(site.join("index.html")).unwrap();
    symlink(&outside, site.join("index.html")).unwrap();
    to(&setup, &site).unwrap();
    assert!(verified(&site).valid);
    assert_eq!(fs::read(&outside).unwrap(), b"mine");
}

#[test]
fn web_host_files_are_noted_but_pass_verification() {
    let setup = filled();
    let site = TempDir::new().unwrap();
    exported(&setup, site.path());
    fs::create_dir_all(site.path().join(".git/objects")).unwrap();
    for name in [
        ".htaccess",
        ".nojekyll",
        "CNAME",
        "robots.txt",
        "favicon.ico",
        ".DS_Store",
    ] {
        fs::write(site.path().join(name), "x").unwrap();
    }
    fs::create_dir_all(site.path().join(".well-known/acme-challenge")).unwrap();
    fs::write(site.path().join(".well-known/acme-challenge/x"), "x").unwrap();
    let report = verified(site.path());
    assert!(report.valid, "{report:?}");
    assert_eq!(
        report.notes,
        [
            "not part of the signed feed, but may belong to the web host: \
             .DS_Store, .git, .htaccess, CNAME, favicon.ico, robots.txt"
        ]
    );
    // Host files are allowed only at the top level, and must not be pages.
    for name in [
        "posts/CNAME",
        "posts/.htaccess",
        "media/index.html",
        "about.html",
    ] {
        fs::write(site.path().join(name), "x").unwrap();
        let wrong = "it is not part of the signed feed";
        assert_eq!(errors(site.path()), [(name.to_owned(), wrong.to_owned())]);
        fs::remove_file(site.path().join(name)).unwrap();
    }
    // The same applies to a copy without blocks.
    let beside = TempDir::new().unwrap();
    let record = beside.path().join("record");
    fs::copy(site.path().join(RECORD), &record).unwrap();
    fs::remove_dir_all(site.path().join(".well-known")).unwrap();
    let report = verify::site(site.path(), Some(&record), NOW + 100, &mut || {}).unwrap();
    assert!(report.valid && report.notes.len() == 2, "{report:?}");
}

#[test]
fn json_record_must_exist_and_match_cbor_record() {
    let setup = filled();
    let site = TempDir::new().unwrap();
    exported(&setup, site.path());
    let path = site.path().join(RECORD_JSON);
    let text = fs::read_to_string(&path).unwrap();
    fs::remove_file(&path).unwrap();
    let missing = errors(site.path());
    assert_eq!((missing.len(), missing[0].0.as_str()), (1, RECORD_JSON));
    assert!(missing[0].1.starts_with("it is missing"), "{missing:?}");
    for wrong in ["", "{}", "null", &text.replacen("0x", "0x0", 1)] {
        fs::write(&path, wrong).unwrap();
        let says = "it does not match record.cbor".to_owned();
        assert_eq!(errors(site.path()), [(RECORD_JSON.to_owned(), says)]);
    }
    fs::remove_file(&path).unwrap();
    fs::create_dir(&path).unwrap();
    assert_eq!(errors(site.path())[0].0, RECORD_JSON);
}

#[test]
fn modified_block_is_not_reported_as_missing() {
    let setup = filled();
    let site = TempDir::new().unwrap();
    exported(&setup, site.path());
    let names: Vec<String> = files(site.path()).into_keys().collect();
    let blocks = names.iter().filter(|name| name.starts_with(BLOCKS));
    for name in blocks.step_by(7) {
        let path = site.path().join(name);
        let bytes = fs::read(&path).unwrap();
        let longer = [&bytes[..], b"x"].concat();
        for wrong in [&bytes[1..], &longer, &vec![7; 3 << 20], b""] {
            fs::write(&path, wrong).unwrap();
            let found = errors(site.path());
            let of_it = found.iter().find(|(path, _)| path == name).unwrap();
            assert!(of_it.1.starts_with("the block was modified"), "{found:?}");
        }
        fs::remove_file(&path).unwrap();
        assert!(errors(site.path()).contains(&(name.clone(), "the block is missing".to_owned())));
        fs::write(&path, &bytes).unwrap();
    }
}

#[test]
fn verify_reports_items_dated_after_record() {
    let setup = filled();
    let site = TempDir::new().unwrap();
    let root: Cid = exported(&setup, site.path()).root;
    let wallet = TestKey::named("compose");
    // Records dated before an edit, and before the newest post.
    for timestamp in [NOW + 5, filled::date(79) - 1] {
        let record = Record {
            timestamp,
            root,
            ..ourspace_testkit::signing::record(&wallet)
        };
        let signed = sign_record(record, None, &wallet);
        fs::write(site.path().join(RECORD), signed.to_bytes()).unwrap();
        let verified = ourspace_protocol::verify::verify(
            &signed.to_bytes(),
            ourspace_protocol::verify::Context {
                now: NOW + 100,
                highest_epoch: 0,
            },
            &mut ourspace_protocol::verify::KnownGrants::new(),
        )
        .unwrap();
        let json = ourspace_node::publishing::site::record::record_json(&verified);
        fs::write(site.path().join(RECORD_JSON), json).unwrap();
        let found = errors(site.path());
        assert_eq!(found.len(), 1, "{found:?}");
        assert_eq!(found[0].0, "feed.json", "{found:?}");
        assert!(
            found[0].1.contains("is dated later than its signed record"),
            "{found:?}"
        );
    }
}

#[test]
fn verify_explains_why_path_is_not_a_site() {
    let setup = filled();
    let folder = TempDir::new().unwrap();
    let found = errors(folder.path());
    assert!(
        found[0].0 == "." && found[0].1.contains("the folder is empty"),
        "{found:?}"
    );
    let found = errors(setup.home.path());
    assert!(
        found[0].0 == "." && found[0].1.contains("this is a data directory"),
        "{found:?}"
    );
    let file = folder.path().join("file");
    fs::write(&file, "x").unwrap();
    let found = errors(folder.path());
    assert!(
        found[0].0 == RECORD && found[0].1.contains("--record FILE"),
        "{found:?}"
    );
    for (path, says) in [
        (file, "it is a file, not a folder"),
        (folder.path().join("nowhere"), "no such folder"),
    ] {
        let message = verify::site(&path, None, NOW, &mut || {}).unwrap_err();
        assert!(message.to_string().contains(says), "{message}");
    }
}

#[test]
fn verify_reports_oversized_record_and_missing_post() {
    let setup = filled();
    let site = TempDir::new().unwrap();
    exported(&setup, site.path());
    let post = format!("posts/{}", filled::id(7));
    fs::remove_dir_all(site.path().join(&post)).unwrap();
    let found = errors(site.path());
    assert_eq!(
        found,
        [(format!("{post}/index.html"), "it is missing".to_owned())]
    );

    let large = fs::OpenOptions::new()
        .write(true)
        .open(site.path().join(RECORD))
        .unwrap();
    large.set_len(5 << 30).unwrap();
    let found = errors(site.path());
    assert!(
        found[0].0 == RECORD && found[0].1.contains("too large to be a signed record"),
        "{found:?}"
    );
    let record = site.path().join(RECORD);
    let report = verify::site(site.path(), Some(&record), NOW + 100, &mut || {}).unwrap();
    assert!(
        report.errors[0]
            .error
            .contains("too large to be a signed record"),
        "{report:?}"
    );
}
