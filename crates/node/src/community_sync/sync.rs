//! A device's session with one holder of its communities (spec 19.7).

use std::collections::{BTreeMap, BTreeSet};

use ourspace_e2ee::group::GroupId;
use ourspace_protocol::{
    host::{
        Refusal,
        call::{AnonymousCall, Reply, SignedCall},
        community::{Rejection, Summary, Watch},
    },
    time::Millis,
};

use super::{
    exchange::{Exchange, Remote, Result},
    peers::Holder,
};
use crate::{
    communities::{
        membership::Membership,
        progress::{HolderState, Progress},
    },
    handle::Communities,
    hosting::{HostError, client::link_client::CALL_TIMEOUT},
};

/// A device's exchange with one holder.
#[derive(Debug)]
pub(crate) struct Session {
    pub(crate) holder: Holder,
    remotes: BTreeMap<GroupId, Remote>,
    /// When there is more to do, if nothing changes before.
    pub(crate) wake: Option<Millis>,
}

impl Session {
    pub(crate) fn new(holder: Holder) -> Self {
        Self {
            holder,
            remotes: BTreeMap::new(),
            wake: None,
        }
    }

    /// Takes in the answer to a watch.
    pub(crate) fn note(&mut self, changed: Vec<([u8; 32], Summary)>) {
        for (id, summary) in changed {
            if let Some(remote) = self.remotes.get_mut(&GroupId(id)) {
                remote.summary = Some(summary);
                remote.is_missing = false;
            }
        }
    }
}

impl Communities<'_> {
    /// Does all that is due with a holder, and returns what to watch there.
    pub(crate) async fn sync(self, session: &mut Session) -> Result<Vec<Watch>> {
        let result = self.try_sync(session).await;
        let store = self.0.home().store();
        let peer = &session.holder.address.peer;
        let is_reachable = !matches!(result, Err(HostError::Unreachable));
        let known = HolderState::load(store.read()?.private()?, peer)?;
        if known.is_reachable != is_reachable && !known.progress.is_empty() {
            store.write(|writer| {
                HolderState::update(writer.private(), peer, |one| {
                    one.is_reachable = is_reachable
                })
            })?;
            self.0.refresh_clients();
        }
        if result.is_err() {
            session
                .remotes
                .values_mut()
                .for_each(|one| one.summary = None);
        }
        result
    }

    async fn try_sync(self, session: &mut Session) -> Result<Vec<Watch>> {
        let Session {
            holder,
            remotes,
            wake,
        } = session;
        *wake = None;
        remotes.retain(|id, _| holder.communities.contains(id));
        if holder.is_own && self.have_kept(holder, remotes).await? {
            remotes
                .values_mut()
                .for_each(|one| *one = Remote::default());
        }
        let mut watches = Vec::new();
        for &id in &holder.communities {
            let mut exchange = Exchange {
                node: self.0,
                holder,
                id,
                remote: remotes.entry(id).or_default(),
                wake,
            };
            let result = match exchange.run_until(&|| false).await {
                Ok(()) if !exchange.remote.is_missing => exchange.transfer_files().await,
                result => result,
            };
            match result {
                Err(_) if exchange.remote.is_missing => self.note_dropped(holder, id)?,
                result => result?,
            }
            let row = self.0.home().store().read()?.private()?.community(id)?;
            watches.extend(row.map(|row| Watch {
                id: id.0,
                known: exchange.remote.summary.unwrap_or_default(),
                sum: row.sum,
            }));
        }
        Ok(watches)
    }

    /// Notes that a holder no longer has a community that this device has synced with it.
    fn note_dropped(self, holder: &Holder, id: GroupId) -> Result<()> {
        let peer = &holder.address.peer;
        let known = HolderState::load(self.0.home().store().read()?.private()?, peer)?;
        let rejection = Some(Rejection::Dropped);
        let Some(old) = (known.progress.get(&id)).filter(|old| old.rejection != rejection) else {
            return Ok(());
        };
        let progress = Progress { rejection, ..*old };
        self.0.home().write(|writer| {
            Ok::<_, HostError>(HolderState::update(writer.private(), peer, |one| {
                one.progress.insert(id, progress);
            })?)
        })?;
        self.0.refresh_clients();
        Ok(())
    }

    /// Tells one of the user's mirrors which communities to keep, unless it knows. Returns whether it was told.
    async fn have_kept(self, holder: &Holder, remotes: &BTreeMap<GroupId, Remote>) -> Result<bool> {
        let store = self.0.home().store();
        let peer = &holder.address.peer;
        let (kept, mut wanted) = {
            let reader = store.read()?;
            let private = reader.private()?;
            (
                HolderState::load(private, peer)?.kept,
                private.documents::<Membership>()?,
            )
        };
        wanted.retain(|one| one.joining.is_none() && one.denial.is_none());
        let wanted = BTreeSet::from_iter(wanted.into_iter().map(|one| one.id));
        // A restored or copied data directory may be another device by now, so each session says it once.
        let is_lost = |id| remotes.get(id).is_none_or(|one| one.is_missing);
        if kept == wanted && !wanted.iter().any(is_lost) {
            return Ok(false);
        }
        let call = SignedCall::Keep(wanted.iter().map(|id| id.0).collect());
        self.0
            .call_as_user(&holder.address, &call, CALL_TIMEOUT)
            .await?;
        if kept != wanted {
            self.0.home().write(|writer| {
                Ok::<_, HostError>(HolderState::update(writer.private(), peer, |one| {
                    one.kept = wanted
                })?)
            })?;
        }
        Ok(true)
    }

    /// Waits until a watched community changes, or the holder ends the wait.
    pub(crate) async fn watch(
        self,
        holder: &Holder,
        watches: Vec<Watch>,
    ) -> Result<Vec<([u8; 32], Summary)>> {
        let call = AnonymousCall::WatchCommunities(watches);
        match self
            .0
            .call_mirror(&holder.address, &call, 3 * CALL_TIMEOUT)
            .await?
        {
            Reply::Summaries(all) => Ok(all),
            _ => Err(Refusal::Other.into()),
        }
    }

    /// Has the user's mirrors keep a community, and sends them what this device has written in it.
    pub(crate) async fn deliver(self, id: GroupId) {
        for holder in self.holders_of(id).iter().filter(|one| one.is_own) {
            let mut exchange = Exchange {
                node: self.0,
                holder,
                id,
                remote: &mut Remote::default(),
                wake: &mut None,
            };
            let sent = match self.have_kept(holder, &BTreeMap::new()).await {
                Ok(_) => exchange.run_until(&|| false).await,
                Err(error) => Err(error),
            };
            if let Err(error) = sent {
                tracing::debug!(%error, "could not give a community to the mirror");
            }
        }
    }

    /// Syncs one community now, with one holder after another until `is_done`. Returns whether it came to that.
    pub(crate) async fn sync_now(self, id: GroupId, is_done: impl Fn() -> bool) -> bool {
        for holder in &self.holders_of(id) {
            let mut exchange = Exchange {
                node: self.0,
                holder,
                id,
                remote: &mut Remote::default(),
                wake: &mut None,
            };
            if let Err(error) = exchange.run_until(&is_done).await {
                tracing::debug!(%error, "could not sync a community");
            }
            if is_done() {
                return true;
            }
        }
        false
    }
}
