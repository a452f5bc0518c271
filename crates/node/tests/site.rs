//! Exported sites: updates, copies and tampering.

use std::{
    collections::BTreeMap,
    fs,
    io::Read as _,
    ops::ControlFlow,
    os::unix::fs::symlink,
    path::{Path, PathBuf},
};

use crate::filled::{
    assert_complete, change, exported, files, filled, id, item, publish, verified,
};
use ourspace_node::publishing::{
    site::{BLOCKS, BaseUrl, ExportError, RECORD, RECORD_JSON, Step, export},
    verify::{self, State},
};
use ourspace_protocol::feed::set::Changes;
use ourspace_testkit::signing::NOW;
use tempfile::TempDir;

#[test]
fn export_verifies_and_writes_only_changes() {
    let setup = filled();
    let folder = TempDir::new().unwrap();
    let site = folder.path().join("new/site");
    let home = setup.state();
    let first = exported(&setup, &site);
    assert_eq!(setup.state(), home);
    assert_complete(&site);
    let report = verified(&site);
    assert_eq!(report.account, Some(setup.account()));
    assert_eq!(report.root, Some(first.root));
    assert_eq!(report.timestamp, Some(first.timestamp));
    assert_ne!(report.signer, report.account);
    let before = files(&site);
    let tree = before
        .keys()
        .filter(|path| !path.starts_with(".well-known") && *path != ".nojekyll");
    assert_eq!(first.files, tree.count() as u64);
    assert!(before.keys().any(|path| path.starts_with("archive/")));

    let again = exported(&setup, &site);
    assert_eq!((again.written, again.removed), (0, 0));
    let lists = |path: &String| path.ends_with("ourspace/files");
    let mut after = files(&site);
    after.retain(|path, _| !lists(path));
    let mut same = before.clone();
    same.retain(|path, _| !lists(path));
    assert_eq!(after, same, "an unchanged file was touched");

    change(&setup);
    let changed = exported(&setup, &site);
    assert!(changed.removed > 2, "{changed:?}");
    assert!(changed.written < 120, "{changed:?}");
    assert_complete(&site);
    assert!(!site.join(format!("posts/{}", id(30))).exists());

    // The next export drops the old content of changed files, after which the site matches a fresh
    // export.
    let again = exported(&setup, &site);
    assert!(again.written == 0 && again.removed > 2, "{again:?}");
    let fresh = folder.path().join("fresh");
    exported(&setup, &fresh);
    let names = |site: &Path| files(site).into_keys().collect::<Vec<_>>();
    assert_eq!(names(&site), names(&fresh));
    for name in names(&fresh).iter().filter(|name| !lists(name)) {
        assert_eq!(
            fs::read(site.join(name)).unwrap(),
            fs::read(fresh.join(name)).unwrap(),
            "{name}"
        );
    }
}

#[test]
fn export_rejects_directories_it_does_not_own() {
    let setup = filled();
    let folder = TempDir::new().unwrap();
    fs::write(folder.path().join("thesis.txt"), "x").unwrap();
    let to = |folder: &Path| {
        export(
            &setup.home,
            folder,
            None,
            &mut |_| ControlFlow::Continue(()),
        )
    };
    assert!(matches!(to(folder.path()), Err(ExportError::NotOurs(_))));
    assert_eq!(files(folder.path()).len(), 1);

    let site = TempDir::new().unwrap();
    exported(&setup, site.path());
    fs::write(site.path().join("CNAME"), "example.org").unwrap();
    let list = site.path().join(".well-known/ourspace/files");
    let text = fs::read_to_string(&list).unwrap();
    let other = "0x7E5F4552091A69125d5DfCb7b8C2659029395Bdf";
    fs::write(&list, text.replacen(&setup.account().to_string(), other, 1)).unwrap();
    assert!(matches!(
        to(site.path()),
        Err(ExportError::OtherAccount { .. })
    ));
    // A file list that names foreign files, inside or outside the site, does not harm them.
    let outside = folder.path().join("thesis.txt");
    let hostile = format!(
        "{text}../{}\n/etc/hosts\n{}\n",
        outside.display(),
        outside.display()
    );
    fs::write(&list, hostile).unwrap();
    assert!(to(site.path()).is_err());
    assert!(outside.exists());
    fs::write(&list, text).unwrap();
    to(site.path()).unwrap();
    assert!(site.path().join("CNAME").exists());
    // The web host's own files produce a note, not an error.
    let report = verified(site.path());
    assert!(
        report.valid && report.notes[0].ends_with(": CNAME"),
        "{report:?}"
    );
}

#[test]
fn verify_reports_first_modified_file() {
    let setup = filled();
    let site = TempDir::new().unwrap();
    exported(&setup, site.path());
    let names: Vec<String> = files(site.path()).into_keys().collect();
    let one = |prefix: &str, end: &str| {
        let found = names
            .iter()
            .find(|name| name.starts_with(prefix) && name.ends_with(end));
        found.unwrap_or_else(|| panic!("{prefix}…{end}")).clone()
    };
    let kinds = [
        one("archive/", ".json"),
        one("archive/", ".xml"),
        one("archive/", ".html"),
        one("posts/", "index.html"),
        one("posts/", "history.json"),
        one("media/", ".mp3"),
        one("reactions/", ".json"),
        one("tombstones/", ".json"),
        one(BLOCKS, ""),
        "feed.css".to_owned(),
        "feed.json".to_owned(),
        "feed.xml".to_owned(),
        "follows.opml".to_owned(),
        "index.html".to_owned(),
        "profile.json".to_owned(),
        RECORD_JSON.to_owned(),
        RECORD.to_owned(),
    ];
    for name in &kinds {
        let path = site.path().join(name);
        let bytes = fs::read(&path).unwrap();
        let mut wrong = bytes.clone();
        let at = wrong.len() / 2;
        wrong[at] ^= 1;
        fs::write(&path, &wrong).unwrap();
        let report = verified(site.path());
        assert!(!report.valid && report.state == State::Damaged, "{name}");
        assert_eq!(report.errors[0].path, *name, "changed: {:?}", report.errors);
        fs::remove_file(&path).unwrap();
        let report = verified(site.path());
        assert!(!report.valid, "{name}");
        assert_eq!(report.errors[0].path, *name, "missing: {:?}", report.errors);
        fs::write(&path, &bytes).unwrap();
    }
    extra_files_are_named(site.path());
}

fn extra_files_are_named(site: &Path) {
    for name in [
        "archive/zzz.json",
        "media/2027/01/x",
        "posts/evil/index.html",
        "zoo/a/b/c",
    ] {
        let path = site.join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(&path, "x").unwrap();
        let report = verified(site);
        assert_eq!(report.errors[0].path, *name);
        fs::remove_file(&path).unwrap();
        let mut empty = path.parent().unwrap();
        while fs::remove_dir(empty).is_ok() {
            empty = empty.parent().unwrap();
        }
    }
    // Multiple errors are sorted by path.
    for name in ["index.html", "archive/extra"] {
        fs::write(site.join(name), "x").unwrap();
    }
    let report = verified(site);
    let paths: Vec<&str> = report
        .errors
        .iter()
        .map(|fault| fault.path.as_str())
        .collect();
    assert_eq!(paths, ["archive/extra", "index.html"]);
}

#[test]
fn a_copy_without_blocks_is_checked_by_its_root() {
    let setup = filled();
    let folder = TempDir::new().unwrap();
    let site = folder.path().join("site");
    let beside = folder.path().join("my.record");
    exported(&setup, &site);
    fs::copy(site.join(RECORD), &beside).unwrap();
    fs::remove_dir_all(site.join(".well-known")).unwrap();
    let check = || verify::site(&site, Some(&beside), NOW + 100, &mut || {}).unwrap();
    let report = check();
    assert!(report.valid, "{report:?}");
    assert_eq!(report.notes.len(), 1);
    let page = site
        .join("posts")
        .join(id(8).to_string())
        .join("index.html");
    let text = fs::read_to_string(&page).unwrap();
    fs::write(&page, text.replace("number", "zumber")).unwrap();
    let report = check();
    assert!(!report.valid);
    let name = format!("posts/{}/index.html", id(8));
    assert!(
        report.errors.iter().any(|fault| fault.path == name),
        "{report:?}"
    );
}

#[test]
fn verify_handles_symlinks_fifos_and_huge_files() {
    let setup = filled();
    let site = TempDir::new().unwrap();
    exported(&setup, site.path());
    let at = |name: &str| site.path().join(name);
    // A link to the real file, a pipe in place of a page, a file too large to read.
    let original: PathBuf = at("profile.json");
    fs::rename(&original, at("zz")).unwrap();
    symlink(at("zz"), &original).unwrap();
    fs::remove_file(at("feed.js")).unwrap();
    rustix::fs::mknodat(
        rustix::fs::CWD,
        at("feed.js"),
        rustix::fs::FileType::Fifo,
        rustix::fs::Mode::from_raw_mode(0o600),
        0,
    )
    .unwrap();
    fs::File::create(at("index.html"))
        .unwrap()
        .set_len(1 << 40)
        .unwrap();
    fs::write(at("a\nb"), "").unwrap();
    let bad = std::ffi::OsStr::from_encoded(b"caf\xe9");
    fs::write(site.path().join(bad), "").unwrap();
    let report = verified(site.path());
    let message: BTreeMap<&str, &str> = report
        .errors
        .iter()
        .map(|fault| (fault.path.as_str(), fault.error.as_str()))
        .collect();
    assert_eq!(message["profile.json"], "it is a symbolic link");
    assert_eq!(message["feed.js"], "it is not a regular file");
    assert_eq!(message["index.html"], "it does not match the signed file");
    assert!(message.contains_key("a\nb") && message.contains_key("caf\u{fffd}"));
    assert!(message.contains_key("zz"));
    // The next export repairs the site without writing through the symlink.
    let mut kept = String::new();
    exported(&setup, site.path());
    fs::File::open(at("zz"))
        .unwrap()
        .read_to_string(&mut kept)
        .unwrap();
    assert!(kept.contains("_ourspace"));
    assert!(!fs::symlink_metadata(&original).unwrap().is_symlink());
}

trait Encoded {
    fn from_encoded(bytes: &[u8]) -> &std::ffi::OsStr;
}

impl Encoded for std::ffi::OsStr {
    fn from_encoded(bytes: &[u8]) -> &std::ffi::OsStr {
        std::os::unix::ffi::OsStrExt::from_bytes(bytes)
    }
}

#[test]
fn verify_detects_files_that_differ_from_rendered_sources() {
    // The tree matches the record, but podcast.xml must also match the sources.
    let setup = filled();
    let site = TempDir::new().unwrap();
    exported(&setup, site.path());
    let base = BaseUrl::new("https://example.org/blog").unwrap();
    export(&setup.home, site.path(), Some(&base), &mut |_| {
        ControlFlow::Continue(())
    })
    .unwrap();
    assert_complete(site.path());
    let podcast = site.path().join("podcast.xml");
    let text = fs::read_to_string(&podcast).unwrap();
    assert!(text.contains("https://example.org/blog/posts/"));
    fs::write(&podcast, text.replace("example.org", "example.com")).unwrap();
    assert_complete(site.path());
    fs::write(&podcast, text.replace("number", "cucumber")).unwrap();
    let report = verified(site.path());
    assert_eq!(report.errors[0].path, "podcast.xml");
    exported(&setup, site.path());
    assert!(!podcast.exists());
}

#[test]
fn base_url_must_be_a_plain_http_directory_url() {
    for (wrong, says) in [
        ("example.org", "start with https://"),
        ("ftp://x.example/", "start with https://"),
        ("file:///var/www", "start with https://"),
        ("https://x.example/?a=b", "a query or fragment"),
        ("https://x.example/#a", "a query or fragment"),
        (
            "https://ada:hunter2@x.example/",
            "contains a username or password",
        ),
        ("https://ada@x.example/", "contains a username or password"),
        ("https://bücher.example/", "xn--"),
        ("https://", "not a valid URL"),
        ("https://[::1/", "not a valid URL"),
        ("https://x .example/", "not a valid URL"),
    ] {
        let message = BaseUrl::new(wrong).unwrap_err().to_string();
        assert!(message.contains(says), "{wrong}: {message}");
        assert!(message.contains("https://example.org/blog/"), "{message}");
        assert!(!message.contains("hunter2"), "{message}");
    }
    let right = BaseUrl::new("http://localhost:8080/~ada").unwrap();
    assert_eq!(right.as_str(), "http://localhost:8080/~ada/");
}

#[test]
fn a_second_export_renders_only_what_changed_and_repairs_what_was_touched() {
    let setup = filled();
    let folder = TempDir::new().unwrap();
    let site = folder.path().join("site");
    // The posts that an export renders, and the files that it writes.
    let run = || {
        let mut rendered = 0;
        let mut watch = |step: Step<'_>| {
            rendered += u32::from(matches!(step, Step::Done));
            ControlFlow::Continue(())
        };
        let written = export(&setup.home, &site, None, &mut watch)
            .unwrap()
            .written;
        (rendered, written)
    };
    let all = run().0;
    let items = vec![item(330)];
    publish(
        &setup,
        NOW + 20,
        Changes {
            items,
            ..Changes::default()
        },
        &[],
    );
    let (rendered, written) = run();
    assert!(
        rendered < all / 3 && written < 30,
        "{rendered} of {all}, {written}"
    );
    assert_complete(&site);

    let page = site.join(format!("posts/{}/index.html", id(3)));
    let good = fs::read(&page).unwrap();
    fs::write(&page, vec![b'x'; good.len()]).unwrap();
    assert!(run().0 >= all);
    assert_eq!(fs::read(&page).unwrap(), good);
    fs::remove_file(&page).unwrap();
    assert_eq!(run().1, 1);
    assert_complete(&site);
}
