//! The queued entries of each group, which need not be read again after a message was appended.

use std::{cmp::Reverse, collections::BTreeMap};

use ourspace_e2ee::group::GroupId;
use ourspace_protocol::time::Millis;
use ourspace_store::{Private, QueuedEntry, StoreError};

use crate::messages::groups::{exchange::MAX_QUEUED, manage::TRIM_INTERVAL};

/// The cached queue of each group. It is valid while `Changes::edits` stays the same.
#[derive(Default)]
pub(in crate::messages) struct QueueCache(BTreeMap<GroupId, Vec<QueuedEntry>>);

impl QueueCache {
    /// A group's queue, latest first.
    pub(super) fn get(
        &mut self,
        private: Private<'_>,
        group: GroupId,
        now: Millis,
    ) -> Result<Vec<QueuedEntry>, StoreError> {
        let read = |after| private.queued_entries(group, (after, now), MAX_QUEUED);
        let known = self.0.remove(&group).unwrap_or_default();
        let mut queue = read(known.iter().map(|one| one.entry.number).max().unwrap_or(0))?;
        let is_trimmed = queue.len() + known.len() > MAX_QUEUED
            || queue.iter().any(|one| one.origin.1 % TRIM_INTERVAL == 0);
        if is_trimmed && !known.is_empty() {
            queue = read(0)?;
        } else {
            queue.extend(known);
            queue.sort_by_key(|one| Reverse((one.queued, one.entry.number)));
        }
        self.0.insert(group, queue.clone());
        Ok(queue)
    }
}
