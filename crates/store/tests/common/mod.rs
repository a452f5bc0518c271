//! Shared helpers for file storage tests.

use std::{collections::BTreeMap, fs, io::Read, path::Path};

use ourspace_protocol::dag::{Block, BlockSink, Cid, FileBuilder, FileDag, Leaf};
use ourspace_store::{Kept, Stage, Store};
use ourspace_testkit::random::Random;

pub(crate) const MIB: usize = 1 << 20;

/// Pseudorandom bytes, distinct for each seed.
pub(crate) fn bytes(seed: u64, length: usize) -> Vec<u8> {
    let mut random = Random::new(seed);
    let words = std::iter::repeat_with(|| random.number().to_le_bytes());
    words.flatten().take(length).collect()
}

/// The reference DAG, built sequentially by the protocol crate.
pub(crate) fn dag(bytes: &[u8]) -> (FileDag, BTreeMap<Cid, Vec<u8>>) {
    struct Blocks(BTreeMap<Cid, Vec<u8>>);
    impl BlockSink for Blocks {
        type Error = std::convert::Infallible;
        fn leaf(&mut self, leaf: Leaf<'_>) -> Result<(), Self::Error> {
            self.0.insert(leaf.cid, leaf.bytes.to_vec());
            Ok(())
        }
        fn node(&mut self, block: Block) -> Result<(), Self::Error> {
            self.0.insert(block.cid(), block.into_bytes());
            Ok(())
        }
    }
    let mut blocks = Blocks(BTreeMap::new());
    let mut builder = FileBuilder::new();
    let Ok(()) = builder.push(bytes, &mut blocks);
    let Ok(dag) = builder.finish(&mut blocks);
    (dag, blocks.0)
}

/// A new store in a temporary directory.
pub(crate) fn store() -> (tempfile::TempDir, Store) {
    let home = tempfile::tempdir().unwrap();
    let store = Store::open(home.path()).unwrap();
    (home, store)
}

/// Stores files in one transaction.
pub(crate) fn add(store: &Store, files: &[&[u8]]) -> Vec<Cid> {
    let mut stage = store.stage().unwrap();
    let cids = files.iter().map(|file| add_to(&mut stage, file)).collect();
    store.write(|w| w.keep(stage)).unwrap();
    cids
}

/// Stages a file.
pub(crate) fn add_to(stage: &mut Stage<'_>, mut file: &[u8]) -> Cid {
    stage.add(&mut file).unwrap().cid
}

/// Reads a whole stored file.
pub(crate) fn read(store: &Store, cid: Cid) -> Option<Vec<u8>> {
    let mut file = store.read().unwrap().file(cid).unwrap()?;
    let mut bytes = Vec::new();
    file.read_to_end(&mut bytes).unwrap();
    assert_eq!(bytes.len() as u64, file.size());
    Some(bytes)
}

/// Disk usage of stored files.
pub(crate) fn kept(store: &Store) -> Kept {
    store.read().unwrap().kept().unwrap()
}

/// Volume file names and sizes.
pub(crate) fn volumes(home: &Path) -> BTreeMap<String, u64> {
    let listing = fs::read_dir(home.join("files")).unwrap();
    let name_and_size = |entry: std::io::Result<fs::DirEntry>| {
        let entry = entry.unwrap();
        let name = entry.file_name().into_string().unwrap();
        (name, entry.metadata().unwrap().len())
    };
    listing.map(name_and_size).collect()
}

/// Opens a store's database and undoes the migrations after 13, for tests that build an older layout.
pub(crate) fn layout_13(home: &Path) -> rusqlite::Connection {
    let conn = rusqlite::Connection::open(home.join("store.db")).unwrap();
    let migrations = concat!(
        include_str!("../../migrations/0014_friends.sql"),
        include_str!("../../migrations/0015_messages.sql"),
        include_str!("../../migrations/0016_address_book.sql"),
        include_str!("../../migrations/0017_recovery.sql"),
        include_str!("../../migrations/0018_other_networks.sql"),
        include_str!("../../migrations/0019_drafts.sql"),
        include_str!("../../migrations/0020_chats.sql"),
        include_str!("../../migrations/0021_numeric_ids.sql"),
        include_str!("../../migrations/0022_copies.sql"),
        include_str!("../../migrations/0023_nostr_versions.sql"),
        include_str!("../../migrations/0024_indexes.sql"),
        include_str!("../../migrations/0025_members.sql"),
        include_str!("../../migrations/0026_follow_changes.sql"),
        include_str!("../../migrations/0027_message_authors.sql"),
        include_str!("../../migrations/0028_internal_follows.sql"),
        include_str!("../../migrations/0029_files_and_names.sql"),
        include_str!("../../migrations/0030_hosting.sql"),
        include_str!("../../migrations/0031_quotas.sql"),
        include_str!("../../migrations/0032_catch_up.sql"),
        include_str!("../../migrations/0034_queues.sql"),
        include_str!("../../migrations/0035_links.sql"),
        include_str!("../../migrations/0036_events.sql"),
        include_str!("../../migrations/0037_communities.sql"),
        include_str!("../../migrations/0038_threads.sql"),
        include_str!("../../migrations/0039_repairs.sql"),
        include_str!("../../migrations/0040_waiting.sql"),
        include_str!("../../migrations/0041_open_feeds.sql"),
        include_str!("../../migrations/0042_late_versions.sql"),
        include_str!("../../migrations/0043_avatars.sql"),
        include_str!("../../migrations/0044_group_logs.sql")
    );
    for kind in ["TRIGGER", "INDEX", "TABLE"] {
        for rest in migrations.split(&format!("CREATE {kind} ")).skip(1) {
            let name = rest.split(' ').next().unwrap();
            conn.execute_batch(&format!("DROP {kind} IF EXISTS {name}"))
                .unwrap();
        }
    }
    conn.execute_batch("DROP TRIGGER edge_gone; DROP TABLE followed; PRAGMA user_version = 13")
        .unwrap();
    conn.execute_batch(include_str!("../../migrations/0008_followed.sql"))
        .unwrap();
    conn
}
