//! Asks a community's holders before this device encrypts or shuts someone out (spec 19.12).

use std::time::{Duration, Instant};

use ourspace_e2ee::group::GroupId;
use ourspace_protocol::{
    account::Account,
    host::{
        Blob,
        community::{Access, Action, Response},
    },
};
use ourspace_store::Selection;

use super::{
    Result,
    exchange::{self, Exchange, Remote, Stored},
    peers::Holder,
};
use crate::{
    communities::{CommunityError, ledger, membership::Membership, progress::HolderState},
    handle::Communities,
    hosting::{HostCall, NodeAddresses},
    publishing::clearance::Heard,
};

/// How long a holder has to answer, including the dial.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(5);
/// How long a starting node waits for a holder that was out of reach last time, once another has answered.
const DIAL_TIMEOUT: Duration = Duration::from_secs(1);
const STARTUP: Duration = Duration::from_secs(30);
/// How long fetching may take. What is missing then comes in the background.
const FETCH_TIMEOUT: Duration = Duration::from_secs(20);

/// Whether a holder's word counts. That of someone who is being shut out does not.
fn is_source(holder: &Holder, targets: &[Account]) -> bool {
    holder.announcer.is_none_or(|one| !targets.contains(&one))
}

impl Exchange<'_> {
    /// Fetches what is `wanted` of the entries behind the holder's summary, and returns how far that has come.
    async fn hear(&mut self, wanted: Heard, deadline: Instant) -> exchange::Result<Heard> {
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
}

/// `targets` are the accounts that are being banned or dismissed.
impl Communities<'_> {
    /// What this device knows without asking anyone.
    pub(crate) fn known(self, id: GroupId, targets: &[Account]) -> Result<Heard> {
        if !(self.holders_of(id).iter()).any(|one| is_source(one, targets)) {
            return Ok(Heard::Everything);
        }
        let own = self.0.account();
        let is_only_device = matches!(self.0.own_feed().needs_witness(), Ok(false));
        let is_paused = self.0.home().pause()?.is_some();
        let reader = self.0.home().store().read()?;
        let private = reader.private()?;
        let found = private.community(id)?.zip(Membership::load(private, id)?);
        let (row, membership) = found.ok_or(CommunityError::NotFound)?;
        if is_paused || membership.backfill.is_some() {
            return Ok(Heard::Nothing);
        }
        let count = |selection| private.count_community_entries(&row, &selection);
        if row.delivered == 0 && count(Selection::Local(0))? == count(Selection::All(0))? {
            // It has yet to leave the device that founded it.
            return Ok(Heard::Everything);
        }
        let is_only_moderator = ledger::state(private, &row)?.is_some_and(|state| {
            (state.appointments.values()).all(|one| !one.is_active() || one.account == own)
        });
        Ok(match is_only_device && is_only_moderator {
            true => Heard::Removals,
            false => Heard::Nothing,
        })
    }

    pub(crate) fn has_holders(self, id: GroupId) -> bool {
        !self.holders_of(id).is_empty()
    }

    pub(crate) fn is_holder_connected(self, id: GroupId) -> bool {
        let connected = self.connected_peers();
        (self.holders_of(id).iter()).any(|one| connected.contains(&one.address.peer))
    }

    pub(super) fn connected_peers(self) -> Vec<String> {
        let node = self.0.host_call::<NodeAddresses>(HostCall::Addresses);
        node.unwrap_or_default().connected
    }

    /// Fetches what is `wanted` from every holder that answers. If nothing is new, that is one round trip.
    pub(crate) async fn hear(
        self,
        id: GroupId,
        wanted: Heard,
        targets: &[Account],
    ) -> Result<Heard> {
        let holders = self.holders_of(id);
        let replies = self.ask_for_summaries(id, &holders).await?;
        let deadline = Instant::now() + FETCH_TIMEOUT;
        let mut least = Heard::Everything;
        let mut has_source = false;
        for (holder, reply) in holders.iter().zip(replies) {
            let Some(mut reply) = reply else {
                continue;
            };
            let mut exchange = Exchange {
                node: self.0,
                holder,
                id,
                remote: &mut Remote::default(),
                wake: &mut None,
            };
            if exchange.note(&mut reply).is_err()
                || reply.access != Access::Granted
                || reply.summary.sum == 0
            {
                continue;
            }
            match Box::pin(exchange.hear(wanted, deadline)).await {
                Ok(heard) if is_source(holder, targets) => {
                    least = least.min(heard);
                    has_source = true;
                }
                Ok(_) => {}
                Err(error) => tracing::debug!(%error, "a community's holder stopped answering"),
            }
        }
        match has_source {
            true if least >= wanted => Ok(least),
            _ => self.known(id, targets),
        }
    }

    async fn ask_for_summaries(self, id: GroupId, all: &[Holder]) -> Result<Vec<Option<Response>>> {
        let connected = self.connected_peers();
        let is_starting = self.0.daemon().events().is_some() && self.0.home().uptime() < STARTUP;
        let mut holders = Vec::new();
        for holder @ Holder { address, .. } in all {
            let Ok(call) = self.call_for(holder, id, Action::Get(Blob::default())) else {
                return Ok(Vec::new());
            };
            let reader = self.0.home().store().read()?;
            let was_reached = HolderState::load(reader.private()?, &address.peer)?.is_reachable;
            let patience = match was_reached || connected.contains(&address.peer) {
                true => ANSWER_TIMEOUT,
                false if is_starting => DIAL_TIMEOUT,
                false => Duration::ZERO,
            };
            holders.push((address.clone(), call, patience));
        }
        let call = HostCall::CallHolders {
            holders,
            timeout: ANSWER_TIMEOUT,
        };
        Ok(self.0.host_request(call).await.unwrap_or_default())
    }
}
