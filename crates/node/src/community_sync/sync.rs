//! A device's session with one holder of its communities (spec 19.7).

use std::collections::{BTreeMap, BTreeSet};

use ourspace_e2ee::group::GroupId;
use ourspace_protocol::{
    host::{
        Blob,
        call::SignedCall,
        community::{self, Access, Action, Call, Proof, Rejection, Subscription, Update},
    },
    time::Millis,
};

use ourspace_store::Writer;

use super::{
    exchange::{Exchange, Remote, Result},
    peers::Holder,
};
use crate::{
    communities::{
        editor::Editor,
        membership::Membership,
        progress::{HolderState, Progress},
    },
    handle::Communities,
    hosting::{HostCall, HostError, NodeAddresses, client::link_client::CALL_TIMEOUT},
    identity::Identity,
};

/// A device's exchange with one holder.
#[derive(Debug)]
pub(crate) struct Session {
    pub(crate) holder: Holder,
    remotes: BTreeMap<GroupId, Remote>,
    /// What the holder has pushed since the last round.
    updates: Vec<Update>,
    /// When there is more to do, if nothing changes before.
    pub(crate) wake: Option<Millis>,
}

impl Session {
    pub(crate) fn new(holder: Holder) -> Self {
        Self {
            holder,
            remotes: BTreeMap::new(),
            updates: Vec::new(),
            wake: None,
        }
    }

    /// Takes in a frame of the holder's stream. Consecutive updates are joined, so that a device that lags catches up
    /// in one transaction.
    pub(crate) fn note(&mut self, frame: &[u8]) {
        for mut update in community::decode::<Vec<Update>>(frame).unwrap_or_default() {
            let previous = self.updates.iter_mut().rfind(|old| old.id == update.id);
            match previous {
                // A mirror accepts one page at a time.
                Some(old)
                    if !self.holder.is_peer_of_mirror
                        && old.after.is_some()
                        && update.after == Some(old.response.summary.last) =>
                {
                    old.response.entries.append(&mut update.response.entries);
                    update.response.entries = std::mem::take(&mut old.response.entries);
                    old.response = update.response;
                }
                _ => self.updates.push(update),
            }
        }
    }
}

impl Communities<'_> {
    /// Does what is due with a holder. Only a full round looks at the logs that have changed on neither side.
    pub(crate) async fn sync(self, session: &mut Session, is_full: bool) -> Result<()> {
        let result = self.try_sync(session, is_full).await;
        if result.is_ok() && !is_full {
            return result;
        }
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
            session.remotes.clear();
        }
        result
    }

    async fn try_sync(self, session: &mut Session, is_full: bool) -> Result<()> {
        let Session {
            holder,
            remotes,
            updates,
            wake,
        } = session;
        let mut updates = std::mem::take(updates);
        if is_full {
            *wake = None;
            remotes.retain(|id, _| holder.deliveries.contains_key(id));
            if holder.is_own && self.have_kept(holder, remotes).await? {
                remotes.clear();
                updates.clear();
            }
        }
        for &id in holder.deliveries.keys() {
            let mut exchange = Exchange {
                node: self.0,
                holder,
                id,
                remote: remotes.entry(id).or_default(),
                wake,
            };
            let pushed = Vec::from_iter(updates.extract_if(.., |one| one.id == id.0));
            if !is_full && pushed.is_empty() && exchange.row()? == exchange.remote.row {
                continue;
            }
            pushed
                .into_iter()
                .try_for_each(|one| exchange.receive(one))?;
            // An entry that is stored from here on causes another exchange.
            exchange.remote.row = exchange.row()?;
            exchange.run_until(&|| false).await?;
            match exchange.transfer_files().await {
                _ if exchange.remote.access == Access::NotFound => self.note_dropped(holder, id)?,
                Err(_) if exchange.remote.access != Access::Granted => {}
                result => result?,
            }
        }
        let refused = remotes
            .iter()
            .filter(|(_, remote)| remote.access == Access::Refused);
        refused
            .map(|(id, _)| *id)
            .try_for_each(|id| self.end_if_banned(id))
    }

    /// Ends a chat that a holder has refused, if the user is banned from its community.
    fn end_if_banned(self, id: GroupId) -> Result<()> {
        let membership = Membership::load(self.0.home().store().read()?.private()?, id)?;
        if membership.is_some_and(|membership| membership.shared.parent.is_some()) {
            let identity = Identity::load(self.0.home())?;
            let end = |writer: &Writer<'_>| {
                Editor::open(writer, &identity, id, self.0.now())?.end_with_parent()
            };
            match self.0.home().write(end) {
                Ok(true) => self.changed(),
                Ok(false) => {}
                Err(error) => tracing::debug!(%error, "could not end a chat"),
            }
        }
        Ok(())
    }

    /// The proof for a holder, if one of some logs is private. Nothing names someone who reads only public ones.
    fn proof_for(
        self,
        holder: &Holder,
        mut ids: impl Iterator<Item = GroupId>,
    ) -> Result<Option<Proof>> {
        if !ids.any(|id| holder.private.contains(&id)) {
            return Ok(None);
        }
        let own: NodeAddresses = self.0.host_call(HostCall::Addresses)?;
        let Identity { device, grant, .. } = Identity::load(self.0.home())?;
        let peers = (own.peer.as_str(), holder.address.peer.as_str());
        Ok(Some(Proof::sign(grant.get(), peers, |digest| {
            device.sign_digest(digest)
        })))
    }

    /// An encoded call.
    pub(super) fn call_for(self, holder: &Holder, id: GroupId, action: Action) -> Result<Blob> {
        let proof = self.proof_for(holder, [id].into_iter())?;
        Ok(Blob(
            Call {
                id: id.0,
                proof,
                action,
            }
            .encode(),
        ))
    }

    /// The encoded request for a holder's stream.
    pub(crate) fn subscription(self, holder: &Holder) -> Result<Vec<u8>> {
        Ok(community::encode(&Subscription::Logs {
            proof: self.proof_for(holder, holder.deliveries.keys().copied())?,
            logs: holder
                .deliveries
                .iter()
                .map(|(id, delivery)| (id.0, *delivery))
                .collect(),
        }))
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
        wanted.retain(Membership::is_kept);
        let wanted = BTreeSet::from_iter(wanted.into_iter().map(|one| one.id));
        // A restored or copied data directory may be another device by now, so each session says it once.
        let is_lost = |id| {
            remotes
                .get(id)
                .is_none_or(|one| one.access == Access::NotFound)
        };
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

#[cfg(test)]
mod tests {
    use ourspace_protocol::host::community::{Response, Summary};

    use super::*;

    /// A frame with the entry that follows a position.
    fn frame(after: u8) -> Vec<u8> {
        let response = Response {
            summary: Summary {
                last: u64::from(after) + 1,
                ..Summary::default()
            },
            entries: vec![Blob(vec![after])],
            ..Response::default()
        };
        community::encode(&vec![Update {
            id: [1; 32],
            after: Some(after.into()),
            response,
        }])
    }

    #[test]
    fn updates_are_joined_up_to_a_gap() {
        let mut session = Session::new(Holder::new("peer"));
        for after in [3, 4, 6] {
            session.note(&frame(after));
        }
        let [joined, apart] = &session.updates[..] else {
            panic!("{:?}", session.updates);
        };
        assert_eq!((joined.after, joined.response.summary.last), (Some(3), 5));
        assert_eq!(joined.response.entries, [Blob(vec![3]), Blob(vec![4])]);
        assert_eq!(apart.after, Some(6));
    }
}
