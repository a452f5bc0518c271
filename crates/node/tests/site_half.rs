//! A site stays consistent if its export or upload stops at any step.

#![expect(clippy::panic, reason = "a test's helpers fail by panicking")]

use std::{collections::BTreeMap, fs, ops::ControlFlow, path::Path};

use crate::filled;
use crate::filled::{assert_complete, change, exported, files, filled, publish, verified};
use ourspace_node::publishing::{
    site::{BLOCKS, ExportError, RECORD, RECORD_JSON, Step, export},
    verify::State,
};
use ourspace_protocol::{
    dag::{
        BlockSource, Cid, Codec, Link, SourceError,
        entries::{Kind, kind, list},
        read::read_file,
    },
    record::SignedRecord,
};
use tempfile::TempDir;

/// Reads a site as a third party would, using only its files and starting from the record.
struct ByRecord<'f>(&'f Path);

impl BlockSource for ByRecord<'_> {
    fn get(&self, cid: &Cid) -> Result<Option<Vec<u8>>, SourceError> {
        Ok(fs::read(self.0.join(BLOCKS).join(cid.to_string())).ok())
    }
}

impl ByRecord<'_> {
    /// Reads every file of the record's tree; panics if one is unavailable.
    fn read(&self) -> BTreeMap<String, usize> {
        let bytes = fs::read(self.0.join(RECORD)).unwrap();
        let record = SignedRecord::from_bytes(&bytes).unwrap();
        let mut found = BTreeMap::new();
        self.directory(record.record.root, "", &mut found);
        found
    }

    fn directory(&self, cid: Cid, path: &str, found: &mut BTreeMap<String, usize>) {
        list(self, cid, &mut |name, link| {
            let path = if path.is_empty() {
                name.to_owned()
            } else {
                format!("{path}/{name}")
            };
            if link.cid.codec() == Codec::DagPb && kind(self, link.cid).unwrap() == Kind::Directory
            {
                self.directory(link.cid, &path, found);
            } else {
                found.insert(path.clone(), self.file(&path, link));
            }
            ControlFlow::Continue(())
        })
        .unwrap();
    }

    fn file(&self, path: &str, link: Link) -> usize {
        if let Ok(bytes) = fs::read(self.0.join(path))
            && ourspace_protocol::feed::tree::link_of(&bytes).cid == link.cid
        {
            return bytes.len();
        }
        let bytes = read_file(self, link.cid, 1 << 30);
        bytes
            .unwrap_or_else(|error| panic!("{path}: {error}"))
            .len()
    }
}

fn copy(from: &Path, to: &Path) {
    fs::create_dir_all(to).unwrap();
    for entry in fs::read_dir(from).unwrap() {
        let path = entry.unwrap().path();
        let target = to.join(path.file_name().unwrap());
        if path.is_dir() {
            copy(&path, &target);
        } else {
            fs::copy(&path, target).unwrap();
        }
    }
}

#[test]
fn interrupted_first_export_is_detected_and_resumes() {
    let setup = filled();
    let folder = TempDir::new().unwrap();
    for stop in [0, 1, 7, 100] {
        let mut steps = 0;
        let result = export(&setup.home, folder.path(), None, &mut |step| {
            steps += usize::from(matches!(step, Step::Write(_)));
            if steps > stop {
                ControlFlow::Break(())
            } else {
                ControlFlow::Continue(())
            }
        });
        assert!(result.is_err());
        let report = verified(folder.path());
        assert!(report.errors[0].error.contains("interrupted"), "{report:?}");
    }
    exported(&setup, folder.path());
    assert_complete(folder.path());
}

/// First upload step of spec 7.4: copies everything but the records, removing nothing.
fn copy_but_records(from: &Path, to: &Path) {
    for path in files(from).into_keys() {
        if path != RECORD && path != RECORD_JSON {
            let target = to.join(&path);
            fs::create_dir_all(target.parent().unwrap()).unwrap();
            fs::copy(from.join(path), target).unwrap();
        }
    }
}

fn copy_records(from: &Path, to: &Path) {
    for path in [RECORD_JSON, RECORD] {
        fs::copy(from.join(path), to.join(path)).unwrap();
    }
}

/// Last upload step: removes deleted files.
fn remove_others(from: &Path, at: &Path) -> usize {
    let there = files(from);
    let gone: Vec<String> = files(at)
        .into_keys()
        .filter(|path| !there.contains_key(path))
        .collect();
    for path in &gone {
        let path = at.join(path);
        fs::remove_file(&path).unwrap();
        // Remove the directory too if it is now empty.
        fs::remove_dir(path.parent().unwrap()).ok();
    }
    gone.len()
}

/// Asserts that updating only one of the two record files counts as an unfinished upload.
fn one_record_comes_first(site: &Path, host: &Path) {
    for name in [RECORD_JSON, RECORD] {
        let old = fs::read(host.join(name)).unwrap();
        fs::copy(site.join(name), host.join(name)).unwrap();
        let report = verified(host);
        assert_eq!(
            report.state,
            State::Unfinished,
            "{name} {:?}",
            report.errors
        );
        fs::write(host.join(name), old).unwrap();
    }
}

/// If an upload removes nothing before the records arrive, each intermediate state is unfinished,
/// never damaged.
#[test]
fn staged_upload_is_incomplete_until_last_step() {
    let setup = filled();
    let folder = TempDir::new().unwrap();
    let site = folder.path().join("site");
    let host = folder.path().join("host");
    exported(&setup, &site);
    copy(&site, &host);
    assert_complete(&host);
    // A new post with a file, an edit, two deletions, a name; then a reply.
    change(&setup);
    exported(&setup, &site);
    let mut reply = filled::item(320);
    reply.kind = ourspace_protocol::feed::model::Kind::Reply;
    reply.about = filled::like(&setup, 341).about;
    let changes = ourspace_protocol::feed::set::Changes {
        items: vec![reply],
        ..Default::default()
    };
    for second in [false, true] {
        if second {
            publish(
                &setup,
                ourspace_testkit::signing::NOW + 30,
                changes.clone(),
                &[],
            );
            exported(&setup, &site);
        }
        let before = ByRecord(&host).read();
        copy_but_records(&site, &host);
        let report = verified(&host);
        assert_eq!(report.state, State::Unfinished, "{:?}", report.errors);
        assert!(!report.valid && !report.errors.is_empty());
        assert_eq!(ByRecord(&host).read(), before);

        // An unknown or modified file counts as damage.
        for (path, bytes) in [("posts/stray.html", &b"x"[..]), ("index.html", b"x")] {
            let path = host.join(path);
            let old = fs::read(&path).ok();
            fs::write(&path, bytes).unwrap();
            assert_eq!(verified(&host).state, State::Damaged, "{}", path.display());
            match old {
                Some(old) => fs::write(&path, old).unwrap(),
                None => fs::remove_file(&path).unwrap(),
            }
        }
        // So does a known file under another name.
        fs::copy(host.join("index.html"), host.join("index-old.html")).unwrap();
        assert_eq!(verified(&host).state, State::Damaged);
        fs::remove_file(host.join("index-old.html")).unwrap();

        one_record_comes_first(&site, &host);
        // Empty directories are ignored.
        fs::create_dir_all(host.join("posts/empty/too")).unwrap();

        copy_records(&site, &host);
        let report = verified(&host);
        // The only leftovers are deleted files.
        let expected = if second {
            State::Complete
        } else {
            State::Unfinished
        };
        assert_eq!(report.state, expected, "{:?}", report.errors);
        assert!(remove_others(&site, &host) > 0);
        assert_complete(&host);
    }
}

mod slow {
    use super::*;

    #[test]
    fn interrupted_export_leaves_site_consistent() {
        let setup = filled();
        let folder = TempDir::new().unwrap();
        let old = folder.path().join("old");
        let site = folder.path().join("site");
        exported(&setup, &old);
        let before = ByRecord(&old).read();
        change(&setup);
        let mut stop = 0;
        let mut seen = [0, 0];
        loop {
            // Every third export starts from the old site; the others resume the interrupted one.
            if stop % 3 == 0 {
                fs::remove_dir_all(&site).ok();
                copy(&old, &site);
            }
            let mut steps = 0;
            let result = export(&setup.home, &site, None, &mut |step| {
                if matches!(step, Step::Write(_) | Step::Remove(_)) {
                    steps += 1;
                }
                if steps > stop {
                    ControlFlow::Break(())
                } else {
                    ControlFlow::Continue(())
                }
            });
            let found = ByRecord(&site).read();
            let report = verified(&site);
            if result.is_ok() {
                if stop % 3 == 0 {
                    break;
                }
                assert!(report.valid, "{:?}", report.errors);
            } else {
                assert!(matches!(result, Err(ExportError::Stopped)));
                assert_eq!(
                    report.state,
                    State::Unfinished,
                    "{stop}: {:?}",
                    report.errors
                );
                assert!(!report.valid);
                let is_old = found == before;
                seen[usize::from(is_old)] += 1;
            }
            stop += 1;
        }
        assert!(seen[0] > 2 && seen[1] > 15, "{seen:?}");
        assert_complete(&site);
    }
}
