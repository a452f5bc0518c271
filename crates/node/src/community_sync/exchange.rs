//! The exchange of a community's entries with one holder (spec 19.7).
//!
//! A device sends its own entries and reads the holder's log. Comparing checksums repairs all else: it fills a new
//! mirror, carries entries from one holder to another, and exposes one that withholds.

use std::{
    collections::BTreeSet,
    time::{Duration, Instant},
};

use ourspace_e2ee::{community::Entry, group::GroupId};
use ourspace_protocol::{
    backoff::Backoff,
    host::{
        Blob, Refusal,
        call::{AnonymousCall, Reply},
        community::{Action, EntryId, MAX_IDS, Rejection, Response, STATE_BUCKET, Summary},
        invitation::Denial,
    },
    time::Millis,
};
use ourspace_store::{ChangeScope, CommunityRow, Selection, StoreError, StoredEntry};

use super::{
    peers::Holder,
    retry::{Retry, Transfers},
};
use crate::{
    communities::{
        keys::Rotation,
        ledger::{Ledger, MAX_BYTES, Signed},
        membership::{Backfill, Membership},
        progress::{HolderState, Progress},
        serve::{PAGE_ENTRIES, page, payloads},
    },
    handle::Node,
    hosting::{HostError, client::link_client::CALL_TIMEOUT},
    publishing::clearance::Heard,
};

pub(super) type Result<T> = std::result::Result<T, HostError>;

/// The most calls about one community before the others get their turn.
const MAX_STEPS: usize = 20;
/// The wait before checksums that differ are compared. Most differences are entries on their way.
const COMPARE_DELAY: Backoff = Backoff::new(Duration::from_secs(2), Duration::from_mins(10));
/// The shortest time between two checks of what is to be signed without the user.
const MAINTENANCE_INTERVAL: Millis = 2_000;
/// How long the holder that supplies the history may pause before another takes over.
const BACKFILL_TIMEOUT: Millis = 15_000;

/// What a device knows of one community at one holder while it runs.
#[derive(Debug, Default)]
pub(super) struct Remote {
    pub(super) summary: Option<Summary>,
    /// Whether the holder has said that it does not have the community.
    pub(super) is_missing: bool,
    comparison: Retry,
    /// When the community was last maintained after an agreement.
    maintained: Millis,
    pub(super) transfers: Transfers,
}

impl Remote {
    /// Whether the holder has nothing yet, and this device has not tried to fill it.
    fn is_new_holder(&self, row: &CommunityRow) -> bool {
        row.sum != 0
            && self.comparison.failures == 0
            && self.summary.is_some_and(|one| one.sum == 0)
    }
}

/// One community's part of a session.
pub(super) struct Exchange<'s> {
    pub(super) node: &'s Node,
    pub(super) holder: &'s Holder,
    pub(super) id: GroupId,
    pub(super) remote: &'s mut Remote,
    pub(super) wake: &'s mut Option<Millis>,
}

/// What is stored about an exchange.
struct Stored {
    membership: Membership,
    row: CommunityRow,
    progress: Progress,
    unsent: Vec<StoredEntry>,
}

impl Exchange<'_> {
    pub(super) async fn call(&mut self, action: Action) -> Result<Response> {
        let is_join = matches!(action, Action::Join(_));
        let call = AnonymousCall::Community(self.id.0, action);
        match self
            .node
            .call_mirror(&self.holder.address, &call, CALL_TIMEOUT)
            .await?
        {
            Reply::Community(response) => {
                self.remote.summary = Some(response.summary);
                Ok(response)
            }
            Reply::Denied(denial) if is_join && denial != Denial::NotFound => {
                self.node.home().write(|writer| {
                    let deny =
                        |one: &mut Membership| one.denial = one.joining.is_some().then_some(denial);
                    Ok::<_, HostError>(Membership::update(writer.private(), self.id, deny)?)
                })?;
                self.node.refresh_clients();
                Ok(Response::default())
            }
            reply => {
                // A holder that lacks only the link has a summary, whose next change is worth another try.
                self.remote.is_missing = matches!(reply, Reply::Denied(_));
                self.remote.summary = self.remote.summary.filter(|_| is_join);
                Err(Refusal::Other.into())
            }
        }
    }

    fn load(&self) -> Result<Option<Stored>> {
        let reader = self.node.home().store().read()?;
        let private = reader.private()?;
        let membership = private
            .document::<Membership>(&self.id.0)?
            .filter(|one| one.denial.is_none());
        let Some((membership, row)) = membership.zip(private.community(self.id)?) else {
            return Ok(None);
        };
        let all = HolderState::load(private, &self.holder.address.peer)?.progress;
        // A holder that had dropped the community starts afresh.
        let known = all
            .get(&self.id)
            .filter(|one| one.rejection != Some(Rejection::Dropped));
        let progress = known.copied().unwrap_or(Progress {
            sent: row.delivered,
            ..Progress::default()
        });
        let unsent =
            private.community_entries(&row, &Selection::Local(progress.sent), PAGE_ENTRIES)?;
        Ok(Some(Stored {
            membership,
            row,
            progress,
            unsent: page(unsent),
        }))
    }

    /// Stores the entries of a response, and then runs a job in the same transaction.
    pub(super) fn commit(
        &self,
        response: Response,
        job: impl FnOnce(&Ledger<'_, '_>) -> std::result::Result<(), StoreError>,
    ) -> Result<()> {
        let home = self.node.home();
        let batch = {
            let reader = home.store().read()?;
            let private = reader.private()?;
            let Some(row) = private.community(self.id)? else {
                return Ok(());
            };
            Signed::verify_new(private, &row, response.entries)?.0
        };
        let has_entries = !batch.is_empty();
        let now = self.node.now();
        home.write(|writer| {
            if let Some(mut ledger) = Ledger::open(writer, self.node.account(), self.id, now)? {
                writer.set_scope(ChangeScope::People);
                ledger.holder_time = response.time;
                ledger.receive(batch)?;
                job(&ledger)?;
            }
            Ok::<_, HostError>(())
        })?;
        if has_entries {
            self.node.refresh_clients();
        }
        Ok(())
    }

    fn save(
        &self,
        ledger: &Ledger<'_, '_>,
        progress: Progress,
    ) -> std::result::Result<(), StoreError> {
        HolderState::update(ledger.writer.private(), &self.holder.address.peer, |one| {
            one.is_reachable = true;
            one.progress.insert(self.id, progress);
        })
    }

    pub(super) async fn run_until(&mut self, is_done: &impl Fn() -> bool) -> Result<()> {
        for _ in 0..MAX_STEPS {
            let Some(stored) = self.load()?.filter(|_| !self.remote.is_missing) else {
                return Ok(());
            };
            if !self.step(stored).await? || is_done() {
                return Ok(());
            }
        }
        *self.wake = Some(0);
        Ok(())
    }

    /// Makes the next call that is due. Returns false if there is none.
    async fn step(&mut self, stored: Stored) -> Result<bool> {
        let Stored {
            membership,
            row,
            progress,
            unsent,
        } = stored;
        let summary = self.remote.summary;
        if let Some(entry) = membership.joining {
            self.join(entry).await?;
        } else if membership.keys.owes_key && progress.has_state {
            self.node.communities().introduce(self.id)?;
        } else if summary.is_some_and(|one| one.sum == row.sum && row.sum != 0) {
            self.agree(&membership, &row, progress, !unsent.is_empty())?;
            return self.maintain();
        } else if self.remote.is_new_holder(&row) {
            self.compare(&row).await?;
        } else if !unsent.is_empty() && summary.is_some() {
            self.send(&row, progress, unsent).await?;
        } else if !progress.has_state || summary.is_none_or(|one| one.last != progress.read) {
            self.read_log(progress).await?;
        } else if let Some(backfill) = membership
            .backfill
            .filter(|_| summary.is_some_and(|one| one.sum != 0))
        {
            return self.read_history(&row, backfill).await;
        } else if self
            .remote
            .comparison
            .is_due(COMPARE_DELAY, self.node.now(), self.wake)
        {
            self.compare(&row).await?;
            // An entry that the holder refuses must not hold up new keys.
            self.maintain()?;
        } else {
            return Ok(false);
        }
        Ok(true)
    }

    /// Fetches what is `wanted` of the entries behind the holder's summary, and returns how far that has come.
    pub(super) async fn hear(&mut self, wanted: Heard, deadline: Instant) -> Result<Heard> {
        let mut has_compared = false;
        while let Some((stored, summary)) = self.load()?.zip(self.remote.summary) {
            let Stored {
                membership,
                row,
                progress,
                unsent,
            } = stored;
            if summary.sum == row.sum {
                self.agree(&membership, &row, progress, !unsent.is_empty())?;
                return Ok(Heard::Everything);
            } else if Instant::now() >= deadline {
                break;
            } else if !progress.has_state || summary.last != progress.read {
                self.read_log(progress).await?;
            } else if wanted < Heard::Everything {
                return Ok(Heard::Removals);
            } else if let Some(backfill) = membership.backfill {
                if !self.read_history(&row, backfill).await? {
                    return Ok(Heard::Removals);
                }
            } else if std::mem::replace(&mut has_compared, true) {
                return Ok(Heard::Everything);
            } else {
                self.compare(&row).await?;
            }
        }
        Ok(Heard::Nothing)
    }

    async fn join(&mut self, entry: Blob) -> Result<()> {
        if self.remote.summary.is_none() {
            self.call(Action::Get(Blob::default())).await?;
        }
        let response = self.call(Action::Join(entry)).await?;
        self.commit(response, |ledger| {
            ledger.writer.set_scope(ChangeScope::Any);
            let admit = |one: &mut Membership| drop(one.joining.take_if(|_| one.denial.is_none()));
            Membership::update(ledger.writer.private(), self.id, admit)
        })
    }

    /// Notes that both sides have the same entries.
    fn agree(
        &mut self,
        membership: &Membership,
        row: &CommunityRow,
        old: Progress,
        has_unsent: bool,
    ) -> Result<()> {
        self.remote.comparison = Retry::default();
        let progress = Progress {
            read: self.remote.summary.unwrap_or_default().last,
            has_state: true,
            sent: row.last,
            // Another holder may have passed on the entries, but not their files.
            owes_files: (old.owes_files || has_unsent)
                && self.remote.summary.is_some_and(|one| one.missing > 0),
            rejection: old
                .rejection
                .filter(|_| self.remote.summary.is_some_and(|one| one.missing > 0)),
        };
        if progress != old || membership.backfill.is_some() {
            self.commit(Response::default(), |ledger| {
                let private = ledger.writer.private();
                private.note_delivered(row, row.last)?;
                Membership::update(private, self.id, |one| one.backfill = None)?;
                self.save(ledger, progress)
            })?;
        }
        Ok(())
    }

    /// Signs what is due once this device has the holder's entries. Returns whether it has any to send.
    fn maintain(&mut self) -> Result<bool> {
        let now = self.node.now();
        if self.remote.maintained.abs_diff(now) < MAINTENANCE_INTERVAL {
            return Ok(false);
        }
        self.remote.maintained = now;
        if let Err(error) = self.node.communities().maintain(self.id, Rotation::WhenDue) {
            tracing::debug!(%error, "could not maintain a community");
        }
        Ok(self.load()?.is_some_and(|stored| !stored.unsent.is_empty()))
    }

    async fn send(
        &mut self,
        row: &CommunityRow,
        mut progress: Progress,
        unsent: Vec<StoredEntry>,
    ) -> Result<()> {
        let is_next = progress.sent <= row.delivered || progress.rejection.is_none();
        progress.sent = unsent.last().map_or(progress.sent, |one| one.position);
        let response = self.call(Action::Put(payloads(unsent))).await?;
        progress.owes_files = response.summary.missing > 0;
        progress.rejection = response
            .rejection
            .or(progress.rejection.filter(|_| !is_next));
        self.commit(response, |ledger| {
            if progress.rejection.is_none() {
                ledger.writer.private().note_delivered(row, progress.sent)?;
            }
            self.save(ledger, progress)
        })?;
        self.node.refresh_clients();
        Ok(())
    }

    async fn read_log(&mut self, mut progress: Progress) -> Result<()> {
        let action = Action::Log {
            after: progress.read,
            only_state: !progress.has_state,
        };
        let response = self.call(action).await?;
        if response.summary.last < progress.read {
            // The holder has come back from a copy, or has begun again.
            progress.read = 0;
            progress.has_state = false;
        } else {
            progress.read = response.next;
            progress.has_state |= response.next >= response.summary.last;
        }
        self.commit(response, |ledger| self.save(ledger, progress))
    }

    /// Fetches the next page of the history. Returns false if that is not this holder's part.
    async fn read_history(&mut self, row: &CommunityRow, backfill: Backfill) -> Result<bool> {
        let now = self.node.now();
        let peer = self.holder.address.peer.clone();
        let other = backfill
            .source
            .filter(|(other, at)| *other != peer && at.abs_diff(now) < BACKFILL_TIMEOUT);
        if other.is_some() {
            *self.wake = Some(self.wake.unwrap_or(Millis::MAX).min(now + BACKFILL_TIMEOUT));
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
            .and_then(|one| Entry::of_stored(&one.0).ok());
        let before = last.map(|one| (one.date, one.id.0));
        // A holder that does not move on has nothing more.
        let next = before
            .filter(|new| backfill.before.is_none_or(|old| *new < old))
            .map(|_| Backfill {
                before,
                source: Some((peer, now)),
            });
        self.commit(response, |ledger| {
            let advance = |one: &mut Membership| one.backfill = one.backfill.take().and(next);
            Membership::update(ledger.writer.private(), self.id, advance)
        })?;
        Ok(true)
    }

    /// Exchanges the entries that one side lacks, bucket by bucket. The state comes first, since it judges the rest.
    async fn compare(&mut self, row: &CommunityRow) -> Result<()> {
        let store = self.node.home().store();
        let before = (Some(row.sum), self.remote.summary);
        let theirs = self.call(Action::Buckets {}).await?.sums;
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
        let after = (
            self.load()?.map(|stored| stored.row.sum),
            self.remote.summary,
        );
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
