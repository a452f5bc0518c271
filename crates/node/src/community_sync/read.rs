//! Reads a holder's log and its history, page by page (spec 19.7).

use ourspace_e2ee::community::Entry;
use ourspace_protocol::{
    host::community::{Action, Response},
    time::Millis,
};
use ourspace_store::CommunityRow;

use super::exchange::{Exchange, Result};
use crate::communities::{
    ledger::MAX_BYTES,
    membership::{Backfill, Membership},
    progress::Progress,
};

/// How long the holder that supplies the history may pause before another takes over.
const BACKFILL_TIMEOUT: Millis = 15_000;
/// The most pages of a log in one transaction. Each transaction computes the state again.
const PAGES_PER_COMMIT: usize = 16;

impl Exchange<'_> {
    /// Fetches the entries that the holder has stored since the last read.
    pub(super) async fn read_log(&mut self, mut progress: Progress) -> Result<()> {
        // A mirror accepts one page at a time, from its peers too.
        let pages = match self.holder.is_peer_of_mirror {
            true => 1,
            false => PAGES_PER_COMMIT,
        };
        let mut all = Response::default();
        let mut result = Ok(true);
        for _ in 0..pages {
            result = self.read_page(&mut progress, &mut all).await;
            if !matches!(result, Ok(true)) {
                break;
            }
        }
        if result.is_ok() || !all.entries.is_empty() {
            self.commit(all, |ledger| self.save(ledger, progress))?;
        }
        result.map(drop)
    }

    /// Appends the next page of the log to `all`. Returns whether there is more.
    async fn read_page(&mut self, progress: &mut Progress, all: &mut Response) -> Result<bool> {
        let action = Action::Log {
            after: progress.read,
            only_state: !progress.has_state,
        };
        let response = self.call(action).await?;
        all.time = response.time;
        all.entries.extend(response.entries);
        if response.summary.last < progress.read {
            // The holder has come back from a copy, or has begun again.
            progress.read = 0;
            progress.has_state = false;
            return Ok(false);
        }
        let has_more = response.next < response.summary.last;
        progress.read = response.next;
        progress.has_state |= !has_more;
        Ok(has_more)
    }

    /// Fetches the next page of the history. Returns false if that is not this holder's part.
    pub(super) async fn read_history(
        &mut self,
        row: &CommunityRow,
        backfill: Backfill,
    ) -> Result<bool> {
        let now = self.node.now();
        let peer = self.holder.address.peer.clone();
        let other = backfill
            .source
            .filter(|(other, at)| *other != peer && at.abs_diff(now) < BACKFILL_TIMEOUT);
        if other.is_some() {
            self.wake_at(now + BACKFILL_TIMEOUT);
        }
        if other.is_some() || row.bytes > MAX_BYTES / 2 {
            return Ok(false);
        }
        let response = self
            .call(Action::History {
                before: backfill.before,
            })
            .await?;
        let last = response
            .entries
            .last()
            .and_then(|payload| Entry::of_stored(&payload.0).ok());
        let before = last.map(|entry| (entry.date, entry.id.0));
        // A holder that does not move on has nothing more.
        let next = before
            .filter(|new| backfill.before.is_none_or(|old| *new < old))
            .map(|_| Backfill {
                before,
                source: Some((peer, now)),
            });
        self.commit(response, |ledger| {
            let advance = |membership: &mut Membership| {
                membership.backfill = membership.backfill.take().and(next)
            };
            Membership::update(ledger.writer.private(), self.id, advance)
        })?;
        Ok(true)
    }
}
