//! Fuzz target for the directories of mirrored feeds.

use ourspace_protocol::{
    dag::{Cid, Codec},
    limits,
};
use ourspace_store::Branch;

/// One directory block, traversed as in a tree download: as the root, and as every directory that
/// it links to.
pub fn branch(bytes: &[u8]) {
    let cid = Cid::of(Codec::DagPb, bytes);
    let mut level = vec![Branch::top(&cid)];
    // An attacker can link the same block repeatedly, but no deeper than a feed's tree allows.
    for depth in 0.. {
        let mut next = Vec::new();
        for branch in &level {
            let Ok(below) = branch.below(bytes) else {
                continue;
            };
            assert!(
                below.len() <= limits::BLOCK_LINKS,
                "more branches than links"
            );
            assert!(below.iter().all(|b| b.cid().codec() == Codec::DagPb));
            next.extend(below.into_iter().take(4));
        }
        if next.is_empty() {
            return;
        }
        assert!(depth < 40, "a feed's tree without an end");
        next.truncate(16);
        level = next;
    }
}
