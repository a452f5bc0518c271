//! The peers that a device syncs its communities with (spec 19.7).

use std::collections::{BTreeMap, BTreeSet};

use ourspace_e2ee::group::GroupId;
use ourspace_platform::IN_BROWSER;
use ourspace_protocol::{account::Account, host::Refusal};
use ourspace_store::StoreError;

use crate::{
    communities::{holders, ledger, membership::Membership, progress::HolderState},
    community_sync::Result,
    handle::Communities,
    hosting::{HostCall, MirrorAddress, NodeAddresses, client},
    identity::device_trust,
};

/// A peer that may keep some of the user's communities.
#[derive(Clone, Debug)]
pub(crate) struct Holder {
    pub(crate) address: MirrorAddress,
    /// Whether it is one of the user's mirrors, which keeps what it is asked to.
    pub(crate) is_own: bool,
    /// For a member's node: the account by which it can be found.
    pub(crate) account: Option<Account>,
    /// The member who has announced it, if it is neither in the user's link nor their own.
    pub(crate) announcer: Option<Account>,
    pub(crate) communities: BTreeSet<GroupId>,
}

fn holder<'m>(all: &'m mut BTreeMap<String, Holder>, peer: &str) -> &'m mut Holder {
    all.entry(peer.to_owned()).or_insert_with(|| Holder {
        address: MirrorAddress {
            peer: peer.to_owned(),
            trusted: Vec::new(),
            reported: Vec::new(),
        },
        is_own: false,
        account: None,
        announcer: None,
        communities: BTreeSet::new(),
    })
}

impl Communities<'_> {
    /// The user's mirrors and other devices, the peers in their links, and the announced holders, by peer ID.
    /// With an ID, only those of that community.
    pub(crate) fn holders(self, only: Option<GroupId>) -> Result<BTreeMap<String, Holder>> {
        let reader = self.0.home().store().read()?;
        let private = reader.private()?;
        let mut memberships = private.documents::<Membership>()?;
        memberships.retain(|one| one.denial.is_none() && only.is_none_or(|id| id == one.id));
        let mut all = BTreeMap::new();
        for one in &memberships {
            for address in &one.shared.addresses {
                let holder = holder(&mut all, address.rsplit('/').next().unwrap_or_default());
                holder.address.trusted.push(address.clone());
                holder.communities.insert(one.id);
            }
            let row = private.community(one.id)?;
            let state = row.map_or(Ok(None), |row| ledger::state(private, &row))?;
            for announced in state.iter().flat_map(holders::announced) {
                // The browser app reaches only mirrors.
                if !IN_BROWSER || !announced.addresses.is_empty() {
                    let holder = holder(&mut all, announced.peer);
                    holder
                        .address
                        .reported
                        .extend_from_slice(announced.addresses);
                    holder.announcer = holder
                        .address
                        .trusted
                        .is_empty()
                        .then_some(announced.account);
                    holder.account = announced.addresses.is_empty().then_some(announced.account);
                    holder.communities.insert(one.id);
                }
            }
        }
        let joined = memberships.iter().filter(|one| one.joining.is_none());
        let joined = BTreeSet::from_iter(joined.map(|one| one.id));
        let mut hosts = client::hosts(&reader)?;
        // A device that its mirror refuses reads like any member.
        hosts.retain(|host| host.is_usable() && host.failure != Some(Refusal::Revoked));
        let own = self.0.account();
        let devices = device_trust::devices(private, own, device_trust::epoch(private, own)?)?;
        let (current, revoked): (Vec<_>, Vec<_>) =
            (private.device_peers()?.into_iter()).partition(|(one, _)| devices.contains_key(one));
        for (_, peer) in revoked {
            if current.iter().all(|(_, other)| *other != peer) {
                all.remove(&peer);
            }
        }
        if !IN_BROWSER && !joined.is_empty() && hosts.is_empty() {
            for (_, peer) in current {
                holder(&mut all, &peer).communities.extend(&joined);
            }
        }
        for host in hosts {
            if !joined.is_empty() || !HolderState::load(private, &host.peer)?.kept.is_empty() {
                let holder = holder(&mut all, &host.peer);
                holder.address = host.address();
                (holder.is_own, holder.announcer) = (true, None);
                holder.communities.extend(&joined);
            }
        }
        drop(reader);
        if !all.is_empty()
            && let Ok(own) = self.0.host_call::<NodeAddresses>(HostCall::Addresses)
        {
            all.remove(&own.peer);
        }
        Ok(all)
    }

    /// The holders of one community, the most promising first.
    pub(super) fn holders_of(self, id: GroupId) -> Vec<Holder> {
        let mut all = Vec::from_iter(self.holders(Some(id)).unwrap_or_default().into_values());
        all.retain(|holder| holder.communities.contains(&id));
        let is_reachable = |holder: &Holder| {
            let reader = self.0.home().store().read()?;
            Ok::<_, StoreError>(
                HolderState::load(reader.private()?, &holder.address.peer)?.is_reachable,
            )
        };
        all.sort_by_cached_key(|one| {
            (
                !is_reachable(one).unwrap_or(false),
                !one.is_own,
                one.account.is_some(),
            )
        });
        all
    }

    /// Whether one of a holder's communities has no other within reach.
    pub(crate) fn depends_on(self, holder: &Holder) -> Result<bool> {
        let reader = self.0.home().store().read()?;
        let all = reader.private()?.documents::<HolderState>()?;
        let is_reached = |id| {
            all.iter()
                .any(|one| one.is_reachable && one.progress.contains_key(id))
        };
        Ok(!holder.communities.iter().all(is_reached))
    }

    /// The best address of each announced mirror of a community that this device has reached.
    pub(crate) fn mirror_addresses(self, id: GroupId) -> Result<Vec<String>> {
        let reader = self.0.home().store().read()?;
        let private = reader.private()?;
        let row = private.community(id)?;
        let state = row.map_or(Ok(None), |row| ledger::state(private, &row))?;
        let mut all = Vec::new();
        for one in state.iter().flat_map(holders::announced) {
            if HolderState::load(private, one.peer)?.is_reachable {
                all.extend(one.addresses.first().cloned());
            }
        }
        Ok(all)
    }
}
