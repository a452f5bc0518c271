//! Catches up with the user's other devices before this one encrypts for friends (decision 0073).
//!
//! Another device may have removed a friend while this one was off. So it first asks the peers within reach for
//! the account's records, and merges them. Only a *witness* shows that nothing is missing: one of the user's
//! mirrors or devices. A follower may be the removed friend, who has an old version.

use std::time::{Duration, Instant};

use ourspace_platform::task::sleep;
use ourspace_protocol::{account::Account, time::Millis};
use ourspace_store::{Reader, StoreError};

use super::Wake;
use crate::{
    handle::{OwnFeed, offload::offload},
    home::catch_up::CatchUp,
    hosting::{Answered, HostCall, HostError, NodeAddresses, Witnesses, client},
    identity::{
        device_key_of,
        device_trust::{self, OwnDevices},
    },
    people::friends::{FriendError, own_state, session},
    sync::mirror,
};

/// How long a post waits for a merge before it is queued.
const MERGE_TIMEOUT: Duration = Duration::from_secs(5);
const POLL_INTERVAL: Duration = Duration::from_millis(20);
const MIRROR_POLL_INTERVAL: Duration = Duration::from_millis(200);
const DEVICE_FETCH_TIME: Duration = Duration::from_secs(1);

/// The peers to query, and whether a post has to wait for their response.
struct Plan {
    witnesses: Witnesses,
    needs_witness: bool,
    /// Whether a follower will do, because a revocation has no witness to wait for.
    takes_follower: bool,
}

/// Whether a friend or a follower may have a copy of the user's feed.
fn may_be_followed(reader: &Reader<'_>, own: Account) -> Result<bool, StoreError> {
    Ok(!reader.private()?.added_friends()?.is_empty() || !reader.followers(own, 1)?.is_empty())
}

/// Its `async` methods block too, so [offload](ourspace_platform::task::offload) them. A command must not hold the write lock.
impl OwnFeed<'_> {
    fn plan(self, reader: &Reader<'_>) -> Result<Plan, HostError> {
        self.plan_without(reader, None)
    }

    /// A device that is being revoked is no witness.
    fn plan_without(self, reader: &Reader<'_>, lost: Option<Account>) -> Result<Plan, HostError> {
        let own = self.0.account();
        let this = device_key_of(self.0.home())?.address();
        let private = reader.private()?;
        let mut hosts = client::hosts(reader)?;
        hosts.retain(client::Host::is_active);
        let mut others = device_trust::devices(private, own, device_trust::epoch(private, own)?)?;
        let authorized = others.remove(&this).flatten().map(|one| one.issued_at);
        // An unapproved device may be a thief's, and its removals do not count here.
        let devices = OwnDevices::load(private, own)?;
        others.retain(|device, grant| {
            let is_current = grant
                .as_ref()
                .is_none_or(|one| one.expires_at >= self.0.now());
            is_current && devices.is_approved(*device)
        });
        // Without a mirror, the device that this one has replaced would hold up every post.
        let heads = reader.heads(own)?;
        let last_seen = |device: Account| -> Option<Millis> {
            let head = heads.iter().find(|head| head.signer() == device);
            let granted = others[&device].as_ref().map(|one| one.issued_at);
            head.map(|head| head.record().timestamp).max(granted)
        };
        let is_in_use = |device: &Account| !hosts.is_empty() || last_seen(*device) >= authorized;
        let is_leaving =
            |device: &Account| Some(*device) == lost || devices.leaving().contains(device);
        let (leaving, staying) = others
            .keys()
            .copied()
            .partition::<Vec<Account>, _>(is_leaving);
        let has_witness = !hosts.is_empty() || staying.iter().any(is_in_use);
        let needs_witness = match lost {
            None => others.keys().any(is_in_use),
            Some(_) => has_witness || may_be_followed(reader, own)?,
        };
        let peers = |devices: Vec<Account>| -> Result<Vec<String>, StoreError> {
            let peers = devices
                .into_iter()
                .map(|device| private.device_peer(device));
            peers.filter_map(Result::transpose).collect()
        };
        let address = |host: client::Host| host.address();
        Ok(Plan {
            witnesses: Witnesses {
                devices: peers(staying)?,
                excluded: peers(leaving)?,
                mirrors: hosts.into_iter().map(address).collect(),
                only_at_startup: others.is_empty() && lost.is_none(),
            },
            needs_witness,
            takes_follower: lost.is_some() && !has_witness,
        })
    }

    /// Whether a source may have posts of a lost device that this one lacks.
    pub(super) fn may_lack_work_of(self, lost: Account) -> Result<bool, HostError> {
        let plan = self.plan_without(&self.0.home().store().read()?, Some(lost))?;
        Ok(plan.needs_witness || self.is_catching_up()?)
    }

    /// Whether a restore, a copy or another revocation has left the feed behind.
    fn is_catching_up(self) -> Result<bool, HostError> {
        let reader = self.0.home().store().read()?;
        let state = CatchUp::of(reader.private()?);
        Ok(!state.may_revoke()?
            || state.is_unsynced()?
            || reader.outdated(self.0.account())?.is_some())
    }

    /// Whether a check could change who reads the next friends-only post.
    pub(super) fn matters(self) -> Result<bool, HostError> {
        let reader = self.0.home().store().read()?;
        let private = reader.private()?;
        Ok(CatchUp::of(private).may_encrypt()? && !private.added_friends()?.is_empty())
    }

    /// Whether there is a mirror or a device to ask, and a reason to. `lost` is a device that is being revoked.
    pub(super) fn has_source(self, lost: Option<Account>) -> Result<bool, HostError> {
        let witnesses = self
            .plan_without(&self.0.home().store().read()?, lost)?
            .witnesses;
        let has_witness = !witnesses.mirrors.is_empty() || !witnesses.devices.is_empty();
        Ok(has_witness && (lost.is_some() || self.matters()?))
    }

    /// Whether another device of the user's may have done something that this one lacks.
    pub(crate) fn needs_witness(self) -> Result<bool, HostError> {
        Ok(self.plan(&self.0.home().store().read()?)?.needs_witness)
    }

    /// Whether one of the user's mirrors or devices is connected.
    pub(crate) fn is_witness_connected(self) -> Result<bool, HostError> {
        let witnesses = self.plan(&self.0.home().store().read()?)?.witnesses;
        let node: NodeAddresses = self.0.host_call(HostCall::Addresses)?;
        let mirrors = witnesses.mirrors.iter().map(|one| &one.peer);
        Ok(mirrors
            .chain(&witnesses.devices)
            .any(|peer| node.connected.contains(peer)))
    }

    /// Fetches and merges what the user's other devices have published. Returns false if the account has several
    /// devices, and this one cannot tell whether it lacks a removal.
    pub(crate) async fn fetch(self, lost: Option<Account>) -> Result<bool, HostError> {
        if lost.is_some() && self.is_catching_up()? {
            return Ok(false);
        }
        let home = self.0.home();
        let mut plan = self.plan_without(&home.store().read()?, lost)?;
        plan.witnesses.only_at_startup &=
            !CatchUp::of(home.store().read()?.private()?).is_unsynced()?;
        let call = HostCall::OwnRecords(plan.witnesses);
        let answered = match self.0.host_request::<Option<Answered>>(call).await {
            Ok(None) => return Ok(true),
            Ok(Some(answered)) => answered,
            Err(HostError::NotRunning) => return Ok(!plan.needs_witness),
            Err(error) => return Err(error),
        };
        if answered == Answered::Witness {
            home.changes().note_witness();
        }
        let deadline = Instant::now() + MERGE_TIMEOUT;
        while self.is_merging()? {
            if Instant::now() >= deadline {
                return Ok(lost.is_none() && !self.needs_witness()?);
            }
            sleep(POLL_INTERVAL).await;
        }
        // The merge may have revealed another device.
        let plan = self.plan_without(&home.store().read()?, lost)?;
        Ok(match answered {
            Answered::Witness => true,
            Answered::Follower if plan.takes_follower => true,
            Answered::Follower | Answered::Nobody => !plan.needs_witness,
        })
    }

    /// Whether a known version of the feed has yet to be merged: another device's, or one that a copy has lost.
    fn is_merging(self) -> Result<bool, HostError> {
        let reader = self.0.home().store().read()?;
        let private = reader.private()?;
        // A fork that no peer serves stays unmerged, so it counts only until the copy stops waiting.
        let has_fork = !CatchUp::of(private).may_announce()? && private.unmerged_fork()?.is_some();
        Ok(has_fork || mirror::lacks_own_head(&reader, self.0.account())?)
    }

    /// Waits until the connected mirrors and devices have had the chance to fetch the feed's newest tree. A record
    /// whose tree is on no running node would hold up the posts of the user's other devices.
    pub async fn hand_over(self, timeout: Duration) -> Result<(), HostError> {
        offload!(self.0, [], |node| node.own_feed().hand_over(timeout));
        let deadline = Instant::now() + timeout;
        let store = self.0.home().store();
        if !CatchUp::of(store.read()?.private()?).may_announce()? {
            return Ok(());
        }
        let node: NodeAddresses = self.0.host_call(HostCall::Addresses)?;
        let mut hosts = client::hosts(&store.read()?)?;
        hosts.retain(|one| one.is_active() && node.connected.contains(&one.peer));
        let devices = self.plan(&store.read()?)?.witnesses.devices;
        if hosts.is_empty() && devices.iter().any(|one| node.connected.contains(one)) {
            // A device does not say when it has the tree.
            sleep(DEVICE_FETCH_TIME).await;
        }
        for host in hosts {
            while Instant::now() < deadline && self.is_fetching(&host).await? {
                sleep(MIRROR_POLL_INTERVAL).await;
            }
        }
        Ok(())
    }

    /// Whether a mirror lacks the newest tree, and has room for it.
    async fn is_fetching(self, host: &client::Host) -> Result<bool, HostError> {
        let (request, _) = host.request(&self.0.home().store().read()?, self.0.account())?;
        let response = self.0.send_to_host(host, &request).await?;
        Ok(!(response.has_root || response.full || response.over_quota))
    }

    /// Whether the account has another device.
    pub(crate) fn has_other_devices(self) -> Result<bool, HostError> {
        let plan = self.plan(&self.0.home().store().read()?)?;
        Ok(!plan.witnesses.only_at_startup)
    }

    /// Tells the user's other devices this one's peer ID, unless they know it.
    pub(crate) fn announce_peer(self, peer: &str) -> Result<(), FriendError> {
        let home = self.0.home();
        let this = device_key_of(home)?.address();
        if home
            .store()
            .read()?
            .private()?
            .device_peer(this)?
            .as_deref()
            == Some(peer)
        {
            return Ok(());
        }
        session::run(home, self.0.safe_time(), None, |session| {
            own_state::set_peer(session, peer.to_owned())
        })?;
        self.0.daemon().wake(Wake::Changed);
        Ok(())
    }
}
