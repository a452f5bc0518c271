//! The exchange of a community's entries with one holder (spec 19.7).
//!
//! A device sends its own entries, and takes those that the holder pushes. It reads the log for any that it has missed.

use std::time::Duration;

use ourspace_e2ee::group::GroupId;
use ourspace_protocol::{
    backoff::Backoff,
    host::{
        Blob, Refusal,
        community::{Access, Action, Delivery, Rejection, Response, Summary, Update},
    },
    time::Millis,
};
use ourspace_store::{ChangeScope, CommunityRow, Selection, StoreError, StoredEntry};

use super::{
    peers::{Freshness, Holder},
    push::SUMMARY_DELAY,
    retry::{Retry, Transfers},
};
use crate::{
    communities::{
        ledger::{Ledger, Signed},
        membership::Membership,
        paging::{payloads, read_page},
        progress::{HolderState, Progress},
        readers::Caller,
    },
    handle::Node,
    hosting::{HostCall, HostError, client::link_client::CALL_TIMEOUT},
};

pub(super) type Result<T> = std::result::Result<T, HostError>;

/// The most calls about one community before the others get their turn.
const MAX_STEPS: usize = 20;
/// The wait before checksums that differ are compared. Most differences are entries on their way.
const COMPARE_DELAY: Backoff = Backoff::new(Duration::from_secs(2), Duration::from_mins(10));
/// The same at a holder that sends only summaries, and those late.
const LATE_COMPARE_DELAY: Backoff =
    Backoff::new(SUMMARY_DELAY.saturating_mul(2), Duration::from_mins(10));
/// The shortest time between two checks of what is to be signed without the user.
const MAINTENANCE_INTERVAL: Millis = 2_000;
const INTRODUCTION_RETRY: Millis = 10_000;

/// What a device knows of one community at one holder while it runs.
#[derive(Debug, Default)]
pub(super) struct Remote {
    pub(super) summary: Option<Summary>,
    pub(super) access: Access,
    /// Whether this device has answered a refusal with the user's keys.
    pub(super) has_introduced: bool,
    /// Whether the checksums have been equal.
    has_agreed: bool,
    /// The log on this device after the last exchange.
    pub(super) row: Option<CommunityRow>,
    pub(super) comparison: Retry,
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
pub(super) struct Stored {
    pub(super) membership: Membership,
    pub(super) row: CommunityRow,
    pub(super) progress: Progress,
    pub(super) unsent: Vec<StoredEntry>,
}

impl Exchange<'_> {
    /// Makes a call that needs access, unless it only adds an entry.
    pub(super) async fn call(&mut self, action: Action) -> Result<Response> {
        let only_adds = matches!(action, Action::Join(_) | Action::Put(_));
        let call = self
            .node
            .communities()
            .call_for(self.holder, self.id, action)?;
        let call = HostCall::CallHolders {
            holders: vec![(self.holder.address.clone(), call, CALL_TIMEOUT)],
            timeout: CALL_TIMEOUT,
        };
        let mut responses: Vec<Option<Response>> = self.node.host_request(call).await?;
        let mut response = responses.pop().flatten().ok_or(HostError::Unreachable)?;
        self.note(&mut response)?;
        match response.access {
            Access::Granted => Ok(response),
            Access::Pending | Access::Refused if only_adds => Ok(response),
            _ => Err(Refusal::Other.into()),
        }
    }

    /// Notes the holder's access and summary, and stores its grounds for a refusal.
    pub(super) fn note(&mut self, response: &mut Response) -> Result<()> {
        self.remote.access = response.access;
        self.remote.summary = (response.access == Access::Granted).then_some(response.summary);
        self.note_admission(response)?;
        if response.access != Access::Granted && !response.entries.is_empty() {
            let entries = std::mem::take(&mut response.entries);
            self.commit(
                Response {
                    entries,
                    ..Response::default()
                },
                |_| Ok(()),
            )?;
        }
        Ok(())
    }

    /// Takes in what the holder has pushed.
    pub(super) fn receive(
        &mut self,
        Update {
            after,
            mut response,
            ..
        }: Update,
    ) -> Result<()> {
        let last = response.summary.last;
        // A response may have overtaken it.
        if response.access != Access::Granted
            || self.remote.summary.is_none_or(|known| known.last <= last)
        {
            self.note(&mut response)?;
        }
        let Some((after, Stored { mut progress, .. })) = after.zip(self.load()?) else {
            return Ok(());
        };
        if !progress.has_state || progress.read < after || progress.read >= last {
            return Ok(());
        }
        progress.read = last;
        self.commit(response, |ledger| self.save(ledger, progress))
    }

    pub(super) fn wake_at(&mut self, time: Millis) {
        *self.wake = Some(self.wake.map_or(time, |other| other.min(time)));
    }

    pub(super) fn row(&self) -> Result<Option<CommunityRow>> {
        Ok(self
            .node
            .home()
            .store()
            .read()?
            .private()?
            .community(self.id)?)
    }

    pub(super) fn load(&self) -> Result<Option<Stored>> {
        let reader = self.node.home().store().read()?;
        let private = reader.private()?;
        let membership = match self.holder.is_peer_of_mirror {
            true => Some(Membership {
                backfill: None,
                ..Membership::new(self.id, "", 0)
            }),
            false => private
                .document::<Membership>(&self.id.0)?
                .filter(|one| one.denial.is_none()),
        };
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
        let (unsent, _) = read_page(private, &row, &Selection::Local(progress.sent))?;
        Ok(Some(Stored {
            membership,
            row,
            progress,
            unsent,
        }))
    }

    /// Stores the entries of a response, and then runs a job in the same transaction.
    pub(super) fn commit(
        &self,
        mut response: Response,
        job: impl FnOnce(&Ledger<'_, '_>) -> std::result::Result<(), StoreError>,
    ) -> Result<()> {
        let home = self.node.home();
        if self.holder.is_peer_of_mirror
            && let Some(row) = self.row()?
        {
            let caller = Caller {
                peer: self.holder.address.peer.clone(),
                grant: None,
            };
            let entries = std::mem::take(&mut response.entries);
            self.node
                .communities()
                .as_holder(&caller, |own| own.put(&row, entries, Access::Granted))?;
        }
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
            self.node.communities().changed();
        }
        Ok(())
    }

    pub(super) fn save(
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
            let Some(stored) = self
                .load()?
                .filter(|_| self.remote.access != Access::NotFound)
            else {
                return Ok(());
            };
            match self.step(stored).await {
                // The next step deals with a refusal.
                Err(HostError::Refused(_)) if self.remote.access != Access::Granted => {}
                Ok(true) if !is_done() => {}
                result => return result.map(drop),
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
            return self.join(entry, membership.counter).await;
        } else if self.remote.access != Access::Granted {
            match (
                self.remote.has_introduced || self.holder.is_peer_of_mirror,
                unsent.is_empty(),
            ) {
                (false, _) => self.introduce().await?,
                (true, false) => self.send(&row, progress, unsent).await?,
                (true, true) => {
                    // A chat's holder may not have seen the user join its community yet.
                    if membership.shared.parent.is_some() && membership.left.is_none() {
                        self.remote.has_introduced = false;
                        self.wake_at(self.node.now() + INTRODUCTION_RETRY);
                    }
                    return Ok(false);
                }
            }
        } else if let Some(code) = membership.guest_code.as_ref().filter(|_| summary.is_some()) {
            self.take_place(code).await?;
        } else if membership.keys.owes_key && progress.has_state {
            self.node.communities().introduce(self.id)?;
        } else if summary.is_none() && progress.has_state {
            self.call(Action::Get(Blob::default())).await?;
        } else if let Some(summary) = summary.filter(|one| one.sum == row.sum && row.sum != 0) {
            self.agree(&membership, &row, progress, !unsent.is_empty())?;
            if summary.wants_ack {
                self.call(Action::Ack(summary.last)).await?;
            }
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
        } else if self.is_comparison_due() {
            self.compare(&row).await?;
            // An entry that the holder refuses must not hold up new keys.
            self.maintain()?;
        } else {
            return Ok(false);
        }
        Ok(true)
    }

    fn is_comparison_due(&mut self) -> bool {
        let is_late = self.remote.has_agreed
            && self.holder.deliveries.get(&self.id) == Some(&Delivery::Summaries);
        let delay = if is_late {
            LATE_COMPARE_DELAY
        } else {
            COMPARE_DELAY
        };
        self.remote
            .comparison
            .is_due(delay, self.node.now(), self.wake)
    }

    /// Notes that both sides have the same entries.
    pub(super) fn agree(
        &mut self,
        membership: &Membership,
        row: &CommunityRow,
        old: Progress,
        has_unsent: bool,
    ) -> Result<()> {
        self.remote.comparison = Retry::default();
        self.remote.has_agreed = true;
        let progress = Progress {
            read: self.remote.summary.unwrap_or_default().last,
            has_state: true,
            is_over_quota: old.is_over_quota,
            sent: if has_unsent { row.last } else { old.sent },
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
                ledger.note_delivered(row.last)?;
                Membership::update(private, self.id, |one| one.backfill = None)?;
                self.save(ledger, progress)
            })?;
            if has_unsent {
                self.node.communities().changed();
            }
        }
        Ok(())
    }
    /// Signs what is due once this device has the holder's entries. Returns whether it has any to send.
    fn maintain(&mut self) -> Result<bool> {
        let now = self.node.now();
        if self.holder.is_peer_of_mirror {
            return Ok(false);
        } else if self.remote.maintained.abs_diff(now) < MAINTENANCE_INTERVAL {
            self.wake_at(now + MAINTENANCE_INTERVAL);
            return Ok(false);
        }
        self.remote.maintained = now;
        match self.node.communities().maintain(self.id, Freshness::Synced) {
            Ok(true) => self.wake_at(now + MAINTENANCE_INTERVAL),
            Ok(false) => {}
            Err(error) => tracing::debug!(%error, "could not maintain a community"),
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
                ledger.note_delivered(progress.sent)?;
            }
            self.save(ledger, progress)
        })?;
        self.node.communities().changed();
        Ok(())
    }
}
