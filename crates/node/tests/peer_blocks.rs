//! What peers get of a large file that is damaged on disk.

use std::{fs, os::unix::fs::FileExt as _, path::Path, sync::Arc};

use ourspace_node::sync::mirror::PeerBlocks;
use ourspace_protocol::{
    dag::{BlockSource as _, Cid, Codec},
    feed::set::Changes,
};
use ourspace_testkit::signing::NOW;

use crate::{
    filled::{files, item, publish},
    peer::served,
    setup::Setup,
};

fn damage_the_large_file(home: &Path) {
    let mut paths = files(home).into_keys().map(|path| home.join(path));
    let path = paths.find(|path| fs::metadata(path).unwrap().len() == 3 << 20);
    let file = fs::File::options().write(true).open(path.unwrap()).unwrap();
    file.write_all_at(b"damage", 100).unwrap();
}

#[test]
fn a_damaged_piece_is_sent_at_most_once() {
    let author = Setup::new();
    let pieces = [1, 2, 3].map(|salt| vec![salt; 1 << 20]);
    let items = vec![item(1), item(2)];
    publish(
        &author,
        NOW,
        Changes {
            items,
            ..Changes::default()
        },
        &[pieces.concat()],
    );
    damage_the_large_file(author.home.path());
    let blocks = PeerBlocks::new(Arc::new(served(&author.home)));
    let [damaged, intact, _] = pieces.each_ref().map(|piece| Cid::of(Codec::Raw, piece));
    assert!(blocks.get(&damaged).unwrap().is_some());
    for _ in 0..3 {
        assert!(!matches!(blocks.get(&damaged), Ok(Some(_))));
        assert!(blocks.get(&intact).unwrap().unwrap() == pieces[1]);
    }
}
