//! Migration of data directories from older versions.

use std::{collections::BTreeSet, fs, path::Path};

use ourspace_protocol::{
    dag::{BlockSource as _, Cid, entries},
    feed::{model::ItemId, state::FeedState as _},
    host::attachment::AttachmentId,
};
use ourspace_store::{Place, Store, StoreError};
use ourspace_testkit::signing::TestKey;
use rusqlite::Connection;
use serde_json::{Value, json};

/// A schema 1 database with a like and 150 posts a minute apart: one edited, one deleted and one
/// with an image.
const LAYOUT_1: &[u8] = include_bytes!("fixtures/layout1.db.zst");
/// The feed's root.
const ROOT: &str = "bafybeig63q4yip4hwmaj7yyfx5ipxpjv4wc5xnnr5fe5sruvn5iyt5iqu4";
/// The only file in its pack.
const PICTURE: &[u8] = b"a picture of those days";

fn old_home() -> tempfile::TempDir {
    let home = tempfile::tempdir().unwrap();
    let database = zstd::decode_all(LAYOUT_1).unwrap();
    fs::write(home.path().join("store.db"), database).unwrap();
    fs::create_dir(home.path().join("files")).unwrap();
    fs::write(home.path().join("files/1.pack"), PICTURE).unwrap();
    home
}

fn layout(home: &Path) -> i64 {
    let conn = Connection::open(home.join("store.db")).unwrap();
    conn.query_row("PRAGMA user_version", [], |row| row.get(0))
        .unwrap()
}

fn id(n: u32) -> ItemId {
    ItemId::of_import(&n.to_string())
}

#[test]
fn schema_v1_is_migrated_to_the_current_version() {
    let home = old_home();
    assert_eq!(layout(home.path()), 1);
    let store = Store::open(home.path()).unwrap();
    assert_eq!(layout(home.path()), 44);
    let us = TestKey::named("alice").address();
    let reader = store.read().unwrap();
    assert_eq!(reader.integrity().unwrap(), [""; 0]);
    let root = reader.root(us).unwrap().unwrap();
    assert_eq!(root.cid.to_string(), ROOT);
    assert_eq!(reader.counts(us).unwrap().posts, 149);
    assert_eq!(reader.feed(us).unwrap().versions(id(3)).unwrap().len(), 2);
    assert!(reader.follows().unwrap().is_empty());
    // Every directory entry is indexed.
    for (folder, count) in [
        ("posts", 149),
        ("archive", 6),
        ("reactions", 1),
        ("tombstones", 1),
    ] {
        let link = entries::find(&reader, root.cid, folder).unwrap().unwrap();
        let mut found = 0;
        entries::list(&reader, link.cid, &mut |name, link| {
            let named = named(&reader, &link.cid);
            assert!(
                named.contains(&format!("{folder}/{name}")),
                "{folder}/{name}: {named:?}"
            );
            found += 1;
            std::ops::ControlFlow::Continue(())
        })
        .unwrap();
        assert!(found >= count, "{found} in {folder}");
    }
    let picture = Cid::of(ourspace_protocol::dag::Codec::Raw, PICTURE);
    assert_eq!(reader.get(&picture).unwrap().unwrap(), PICTURE);
    assert!(reader.is_open_file(us, &picture).unwrap());
}

fn named(reader: &ourspace_store::Reader<'_>, cid: &Cid) -> BTreeSet<String> {
    let found = reader.candidates(cid).unwrap();
    found.iter().map(|(_, place)| Place::path(place)).collect()
}

#[test]
fn read_only_open_migrates_an_older_schema_first() {
    let home = old_home();
    let store = Store::open_reader(home.path()).unwrap();
    assert_eq!(layout(home.path()), 44);
    let us = TestKey::named("alice").address();
    assert_eq!(store.read().unwrap().counts(us).unwrap().posts, 149);
    // A locked data directory is reported as in use.
    let home = old_home();
    let lock = fs::File::create(home.path().join("lock")).unwrap();
    rustix::fs::flock(&lock, rustix::fs::FlockOperation::NonBlockingLockExclusive).unwrap();
    let opened = Store::open(home.path());
    assert!(
        matches!(opened, Err(StoreError::InUse { .. })),
        "{opened:?}"
    );
    assert_eq!(layout(home.path()), 1);
}

#[test]
fn queued_alerts_and_known_attachments_move_out_of_the_settings() {
    let home = old_home();
    let user = TestKey::named("alice").address();
    let url = "https://push.example/a";
    let alert = json!({ "user": user, "url": url, "attempts_left": 2 });
    let ids = BTreeSet::from([1, 255].map(|byte| AttachmentId {
        name: [byte; 16],
        size: 7,
    }));
    let conn = Connection::open(home.path().join("store.db")).unwrap();
    for row in [
        [format!("host.alert/{user}/a"), alert.to_string()],
        [format!("host.alert/{user}/damaged"), "{".to_owned()],
        ["backup.attachments/one".to_owned(), json!(ids).to_string()],
        ["backup.attachments/damaged".to_owned(), "[".to_owned()],
    ] {
        conn.execute("INSERT INTO setting VALUES (?, ?)", row)
            .unwrap();
    }
    drop(conn);

    let store = Store::open(home.path()).unwrap();
    let reader = store.read().unwrap();
    let private = reader.private().unwrap();
    assert_eq!(private.queued_alert(user, url).unwrap(), Some(alert));
    assert_eq!(private.queued_alerts::<Value>().unwrap().len(), 1);
    assert_eq!(private.known_attachments("one").unwrap(), ids);
    assert!(private.known_attachments("another").unwrap().is_empty());
    for prefix in ["host.", "backup."] {
        assert!(private.settings_under::<Value>(prefix).unwrap().is_empty());
    }
}
