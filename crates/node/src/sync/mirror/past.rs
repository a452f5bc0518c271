//! Serves recent versions of the user's feed from snapshots.
//!
//! A peer fetching a large feed keeps using the root it started with, and the IPFS DHT advertises a
//! root for minutes after it is replaced. Requesting a root therefore retains a snapshot from which
//! its blocks are served. Versions that predate a deletion and other accounts' feeds are never
//! served this way. Snapshots block WAL checkpoints, so they are few, short-lived, and dropped as
//! soon as the WAL grows large.

use std::{
    fs,
    time::{Duration, Instant},
};

use ourspace_protocol::{account::Account, dag::Cid};
use ourspace_store::{Aside, Reader, StoreError};

use crate::home::Home;

/// Maximum number of snapshots.
const MAX_SNAPSHOTS: usize = 6;
/// Lifetime of a snapshot.
const MAX_AGE: Duration = Duration::from_secs(30 * 60);
/// WAL size in bytes above which all snapshots are dropped.
const MAX_WAL_BYTES: u64 = 64 << 20;

/// A snapshot.
#[derive(Debug)]
struct Before {
    root: Cid,
    /// The tombstone count at the time.
    deleted: u64,
    since: Instant,
    aside: Option<Aside>,
}

/// The retained snapshots, oldest first.
#[derive(Debug, Default)]
pub(super) struct Past {
    all: Vec<Before>,
    /// The last root that was checked for deletions.
    seen: Option<Cid>,
}

impl Past {
    /// Retains a snapshot if the block just served is the root of the user's feed.
    pub(super) fn note(
        &mut self,
        home: &Home,
        own: Account,
        reader: Reader<'_>,
        cid: &Cid,
    ) -> Result<(), StoreError> {
        let known = self.all.iter().any(|one| one.root == *cid);
        if known || reader.root(own)?.is_none_or(|root| root.cid != *cid) {
            return Ok(());
        }
        self.tidy(home);
        self.all.push(Before {
            root: *cid,
            deleted: reader.counts(own)?.tombstones,
            since: Instant::now(),
            aside: Some(reader.put_aside()?),
        });
        if self.all.len() > MAX_SNAPSHOTS {
            self.thin();
        }
        Ok(())
    }

    /// Drops the least useful snapshot: the one closest in time to its neighbors.
    fn thin(&mut self) {
        let gaps = self.all.windows(3).map(|three| match three {
            [before, _, after] => after.since.duration_since(before.since),
            _ => Duration::MAX,
        });
        let closest = gaps.enumerate().min_by_key(|(_, gap)| *gap);
        self.all.remove(closest.map_or(0, |(at, _)| at + 1));
    }

    /// Searches the snapshots, newest first.
    pub(super) fn find<T, E: From<StoreError>>(
        &mut self,
        home: &Home,
        own: Account,
        now: &Reader<'_>,
        find: impl Fn(&Reader<'_>) -> Result<Option<T>, E>,
    ) -> Result<Option<T>, E> {
        if self.all.is_empty() {
            return Ok(None);
        }
        let root = now.root(own)?.map(|root| root.cid);
        if self.seen != root {
            let deleted = now.counts(own)?.tombstones;
            self.all.retain(|one| one.deleted == deleted);
            self.seen = root;
        }
        for one in self.all.iter_mut().rev() {
            if Some(one.root) == root {
                continue;
            }
            let Some(aside) = one.aside.take() else {
                continue;
            };
            let before = home.store().take_up(aside);
            let found = find(&before);
            one.aside = Some(before.put_aside()?);
            if let Some(found) = found? {
                return Ok(Some(found));
            }
        }
        Ok(None)
    }

    pub(super) fn clear(&mut self) {
        self.all.clear();
    }

    /// Drops expired snapshots, or all of them if the WAL is too large.
    pub(super) fn tidy(&mut self, home: &Home) {
        self.all.retain(|one| one.since.elapsed() < MAX_AGE);
        let log = fs::metadata(home.path().join("store.db-wal"));
        if log.is_ok_and(|log| log.len() > MAX_WAL_BYTES) {
            self.all.clear();
        }
    }
}
