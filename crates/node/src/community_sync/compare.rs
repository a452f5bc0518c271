//! Finds and exchanges the entries that a device or a holder lacks (spec 19.7).
//!
//! This fills a new mirror, carries entries between holders that cannot reach each other, and repairs what one withholds.

use std::collections::BTreeSet;

use ourspace_protocol::host::{
    Blob,
    community::{Action, EntryId, MAX_IDS, STATE_BUCKET},
};
use ourspace_store::{CommunityRow, Selection};

use super::exchange::{Exchange, Result};
use crate::communities::paging::{PAGE_ENTRIES, page, payloads};

impl Exchange<'_> {
    /// Exchanges the entries that one side lacks, bucket by bucket. The state comes first, since it judges the rest.
    pub(super) async fn compare(&mut self, row: &CommunityRow) -> Result<()> {
        let store = self.node.home().store();
        let before = (Some(row.sum), self.remote.summary);
        let mut response = self.call(Action::Buckets {}).await?;
        let theirs = std::mem::take(&mut response.sums);
        // With the holder's time, expired messages go on this side too.
        self.commit(response, |_| Ok(()))?;
        let ours = store.read()?.private()?.community_sums(row)?;
        for (bucket, (theirs, ours)) in (0..=STATE_BUCKET).rev().zip(theirs.iter().zip(&ours).rev())
        {
            if theirs == ours {
                continue;
            }
            let listed = match theirs {
                0 => Blob::default(),
                _ => self
                    .call(Action::Ids(bucket))
                    .await?
                    .data
                    .unwrap_or_default(),
            };
            let mut wanted: Vec<EntryId> = listed
                .0
                .as_chunks()
                .0
                .iter()
                .take(MAX_IDS)
                .copied()
                .collect();
            let mut offered = store
                .read()?
                .private()?
                .community_ids(row, bucket, MAX_IDS)?;
            let listed = BTreeSet::from_iter(wanted.iter().copied());
            let stored = BTreeSet::from_iter(offered.iter().copied());
            wanted.retain(|id| !stored.contains(id));
            offered.retain(|id| !listed.contains(id));
            self.fetch(&wanted).await?;
            self.offer(row, &offered).await?;
        }
        let after = (self.row()?.map(|row| row.sum), self.remote.summary);
        self.remote.comparison.finish(after != before);
        Ok(())
    }

    async fn fetch(&mut self, mut ids: &[EntryId]) -> Result<()> {
        while !ids.is_empty() {
            let some = ids.iter().take(PAGE_ENTRIES).flatten().copied();
            let response = self.call(Action::Get(Blob(some.collect()))).await?;
            let done = usize::try_from(response.next).unwrap_or(usize::MAX);
            ids = ids.get(done..).filter(|_| done > 0).unwrap_or_default();
            self.commit(response, |_| Ok(()))?;
        }
        Ok(())
    }

    async fn offer(&mut self, row: &CommunityRow, ids: &[EntryId]) -> Result<()> {
        for some in ids.chunks(PAGE_ENTRIES) {
            let mut all = Vec::new();
            {
                let reader = self.node.home().store().read()?;
                for id in some {
                    all.extend(
                        reader
                            .private()?
                            .community_entries(row, &Selection::Id(*id), 1)?,
                    );
                }
            }
            while !all.is_empty() {
                let first = page(all.clone());
                all.drain(..first.len().max(1));
                self.call(Action::Put(payloads(first))).await?;
                self.remote.transfers.has_sent = true;
            }
        }
        Ok(())
    }
}
