//! The peers that a device syncs its communities with (spec 19.7).

use std::collections::{BTreeMap, BTreeSet};

use ourspace_e2ee::group::GroupId;
use ourspace_platform::IN_BROWSER;
use ourspace_protocol::{
    account::Account,
    host::{
        Refusal,
        community::{Delivery, Rejection},
    },
};
use ourspace_store::{Reader, StoreError};

use crate::{
    communities::{
        holders::{self, Announced},
        ledger,
        membership::Membership,
        progress::HolderState,
    },
    community_sync::Result,
    handle::Communities,
    hosting::{
        HostCall, MirrorAddress, NodeAddresses,
        client::{self, Host},
    },
    identity::{Identity, device_trust},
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
    /// Whether this node is a mirror itself, which has no memberships.
    pub(crate) is_peer_of_mirror: bool,
    pub(crate) communities: BTreeSet<GroupId>,
    /// Those that the user reads as a member.
    pub(crate) private: BTreeSet<GroupId>,
    /// The epoch of the grant that this device shows it. A stream keeps the proof that it was opened with.
    pub(crate) epoch: u64,
    /// What it is to push. For its other communities it only stands by.
    pub(crate) deliveries: BTreeMap<GroupId, Delivery>,
}

/// How sure a device is that it has all entries of a log.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Freshness {
    Behind,
    /// It is a holder, and reaches no other. The members who reach it still need their keys.
    Alone,
    /// It has all that a holder has, or is the only one.
    Synced,
}

/// The most files of messages that are considered for download.
pub(super) const MAX_WANTED: usize = 1_000;
/// The most other mirrors that a mirror subscribes to.
const MAX_MIRRORS: usize = 128;

fn holder<'m>(all: &'m mut BTreeMap<String, Holder>, peer: &str) -> &'m mut Holder {
    all.entry(peer.to_owned())
        .or_insert_with(|| Holder::new(peer))
}

fn add_announced(all: &mut BTreeMap<String, Holder>, announced: &Announced<'_>, id: GroupId) {
    // The browser app reaches only mirrors.
    if !IN_BROWSER || !announced.addresses.is_empty() {
        let holder = holder(all, announced.peer);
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
        holder.communities.insert(id);
    }
}

/// If an announced mirror has stopped answering, adds those that its announcer's feed lists now. The entry that
/// announces a new one is only there.
fn add_replacements(
    reader: &Reader<'_>,
    all: &mut BTreeMap<String, Holder>,
    announced: &Announced<'_>,
    id: GroupId,
) -> Result<()> {
    let known = HolderState::load(reader.private()?, announced.peer)?;
    if announced.addresses.is_empty() || known.is_reachable || known.progress.is_empty() {
        return Ok(());
    }
    let heads = reader.heads(announced.account)?;
    let locations = heads.newest().map(|head| &head.record().locations);
    for host in locations
        .into_iter()
        .flatten()
        .filter_map(|location| Host::listed(location))
    {
        if host.peer != announced.peer {
            let MirrorAddress {
                trusted, reported, ..
            } = host.address();
            let holder = holder(all, &host.peer);
            holder
                .address
                .reported
                .extend(trusted.into_iter().chain(reported));
            holder.announcer = holder
                .address
                .trusted
                .is_empty()
                .then_some(announced.account);
            holder.communities.insert(id);
        }
    }
    Ok(())
}

impl Holder {
    pub(super) fn new(peer: &str) -> Self {
        Self {
            address: MirrorAddress {
                peer: peer.to_owned(),
                trusted: Vec::new(),
                reported: Vec::new(),
            },
            is_own: false,
            account: None,
            announcer: None,
            is_peer_of_mirror: false,
            communities: BTreeSet::new(),
            private: BTreeSet::new(),
            epoch: 0,
            deliveries: BTreeMap::new(),
        }
    }
}

impl Communities<'_> {
    /// The user's mirrors and other devices, the peers in their links, and the announced holders, by peer ID.
    /// With an ID, only those of that community.
    pub(crate) fn holders(self, only: Option<GroupId>) -> Result<BTreeMap<String, Holder>> {
        let reader = self.0.home().store().read()?;
        let private = reader.private()?;
        let mut memberships = match only {
            Some(id) => Vec::from_iter(private.document::<Membership>(&id.0)?),
            None => private.documents()?,
        };
        if let Some(parent) = only
            .and(memberships.first())
            .and_then(|chat| chat.shared.parent)
        {
            memberships.extend(private.document(&parent.0)?);
        }
        memberships.retain(|one| one.denial.is_none());
        let mut all = BTreeMap::new();
        for one in &memberships {
            for address in &one.shared.addresses {
                let holder = holder(&mut all, address.rsplit('/').next().unwrap_or_default());
                holder.address.trusted.push(address.clone());
                holder.communities.insert(one.id);
            }
            for (account, address) in &one.shared.offered {
                let is_node = address.starts_with("/p2p/");
                if !IN_BROWSER || !is_node {
                    let holder = holder(&mut all, address.rsplit('/').next().unwrap_or_default());
                    holder
                        .address
                        .reported
                        .extend((!is_node).then(|| address.clone()));
                    holder.announcer = holder.address.trusted.is_empty().then_some(*account);
                    holder.account = is_node.then_some(*account);
                    holder.communities.insert(one.id);
                }
            }
            let row = private.community(one.id)?;
            let state = row.map_or(Ok(None), |row| ledger::state(private, &row))?;
            for announced in state.as_deref().into_iter().flat_map(holders::announced) {
                add_announced(&mut all, &announced, one.id);
                add_replacements(&reader, &mut all, &announced, one.id)?;
            }
        }
        // A chat is at its community's mirrors. Its members' nodes are tried until it has named its own holders.
        for chat in &memberships {
            let Some(parent) = chat.shared.parent else {
                continue;
            };
            let is_new = private.community(chat.id)?.is_none_or(|row| row.sum == 0)
                || chat.backfill.is_some();
            for holder in all.values_mut() {
                if holder.communities.contains(&parent) && (is_new || holder.account.is_none()) {
                    holder.communities.insert(chat.id);
                }
            }
        }
        let joined = memberships.iter().filter(|one| one.is_kept());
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
        let private = BTreeSet::from_iter(
            memberships
                .iter()
                .filter(|one| one.shared.is_private)
                .map(|one| one.id),
        );
        all.values_mut()
            .for_each(|one| one.private = &one.communities & &private);
        Ok(self.without_self(all))
    }

    fn without_self(self, mut all: BTreeMap<String, Holder>) -> BTreeMap<String, Holder> {
        if !all.is_empty()
            && let Ok(own) = self.0.host_call::<NodeAddresses>(HostCall::Addresses)
        {
            all.remove(&own.peer);
        }
        all
    }

    /// The holders, each with what it is to push.
    ///
    /// Of those that have worked, the best pushes a log's entries and the second its summaries. The others stand by,
    /// unless this node is a holder too, which has to stay in step with all.
    pub(crate) fn subscriptions(self) -> Result<BTreeMap<String, Holder>> {
        if self.0.home().is_mirror_only()? {
            return self.other_mirrors();
        }
        let mut all = self.holders(None)?;
        if all.values().any(|one| !one.private.is_empty()) {
            let epoch = Identity::load(self.0.home())?.grant.get().grant.epoch;
            all.values_mut().for_each(|one| one.epoch = epoch);
        }
        let reader = self.0.home().store().read()?;
        let private = reader.private()?;
        let mut ranked = Vec::from_iter(all.values_mut());
        ranked.sort_by_key(|one| (!one.is_own, one.account.is_some()));
        // Only its sender's holders have a large file.
        let downloading = BTreeSet::from_iter(
            private
                .wanted_files(MAX_WANTED)?
                .into_iter()
                .map(|one| one.peer),
        );
        let mut working: BTreeMap<GroupId, usize> = BTreeMap::new();
        for holder in &mut ranked {
            let known = HolderState::load(private, &holder.address.peer)?;
            for &id in &holder.communities {
                let has_worked = known.is_reachable
                    && (known.progress.get(&id)).is_some_and(|one| {
                        one.has_state && one.rejection != Some(Rejection::Dropped)
                    });
                let rank = has_worked
                    .then(|| *working.entry(id).and_modify(|rank| *rank += 1).or_default());
                let delivery = match rank {
                    Some(0) => Delivery::Entries,
                    Some(2..)
                        if !holder.is_own
                            && !downloading.contains(&id.peer())
                            && private.community(id)?.is_none_or(|row| !row.is_served) =>
                    {
                        continue;
                    }
                    _ => Delivery::Summaries,
                };
                holder.deliveries.insert(id, delivery);
            }
        }
        Ok(all)
    }

    /// On a mirror: the other mirrors that its communities' members have announced. Each pushes all entries.
    fn other_mirrors(self) -> Result<BTreeMap<String, Holder>> {
        let reader = self.0.home().store().read()?;
        let private = reader.private()?;
        let mut all = BTreeMap::new();
        for row in private.communities()? {
            let state = ledger::state(private, &row)?;
            for one in state.as_deref().into_iter().flat_map(holders::announced) {
                if !one.addresses.is_empty()
                    && (all.len() < MAX_MIRRORS || all.contains_key(one.peer))
                {
                    let holder = holder(&mut all, one.peer);
                    holder.address.reported = one.addresses.to_vec();
                    holder.is_peer_of_mirror = true;
                    holder.communities.insert(row.id);
                    holder.deliveries.insert(row.id, Delivery::Entries);
                }
            }
        }
        drop(reader);
        Ok(self.without_self(all))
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
        let reader = self.0.home().store().read();
        let counter = reader.and_then(|reader| Membership::load(reader.private()?, id));
        let counter = counter
            .ok()
            .flatten()
            .and_then(|one| one.joining.and(one.counter));
        all.sort_by_cached_key(|one| {
            (
                counter.as_ref() != Some(&one.address.peer),
                !is_reachable(one).unwrap_or(false),
                !one.is_own,
                one.account.is_some(),
            )
        });
        all
    }

    /// The logs that this node serves while no other holder is within reach.
    pub(crate) fn freshness_as_holder(self) -> Result<BTreeMap<GroupId, Freshness>> {
        let holders = self.holders(None)?;
        let reader = self.0.home().store().read()?;
        let private = reader.private()?;
        let served = private
            .communities()?
            .into_iter()
            .filter(|row| row.is_served && !IN_BROWSER);
        let mut all = BTreeMap::from_iter(served.map(|row| (row.id, Freshness::Synced)));
        for (peer, holder) in holders {
            let is_reachable = HolderState::load(private, &peer)?.is_reachable;
            for id in holder.communities {
                if is_reachable {
                    all.remove(&id);
                } else if let Some(one) = all.get_mut(&id) {
                    *one = Freshness::Alone;
                }
            }
        }
        Ok(all)
    }

    /// Whether one of a holder's communities has no other within reach.
    pub(crate) fn depends_on(self, holder: &Holder) -> Result<bool> {
        let reader = self.0.home().store().read()?;
        let all = reader.private()?.documents::<HolderState>()?;
        let is_reached = |id| {
            all.iter()
                .any(|one| one.is_reachable && one.progress.contains_key(id))
        };
        Ok(!holder.is_peer_of_mirror && !holder.communities.iter().all(is_reached))
    }

    /// The best address of each announced mirror of a community that this device has reached.
    pub(crate) fn mirror_addresses(self, id: GroupId) -> Result<Vec<String>> {
        let reader = self.0.home().store().read()?;
        let private = reader.private()?;
        let row = private.community(id)?;
        let state = row.map_or(Ok(None), |row| ledger::state(private, &row))?;
        let mut all = Vec::new();
        for one in state.as_deref().into_iter().flat_map(holders::announced) {
            if HolderState::load(private, one.peer)?.is_reachable {
                all.extend(one.addresses.first().cloned());
            }
        }
        Ok(all)
    }
}
