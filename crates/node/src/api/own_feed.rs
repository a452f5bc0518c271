//! Catches up with the user's other devices before this one encrypts for friends (decision 0057).
//!
//! Another device may have removed a friend while this one was off. So it first asks the peers within reach for
//! the account's records, and merges them. Only a *witness* shows that nothing is missing: one of the user's
//! mirrors or devices. A follower may be the removed friend, who has an old version.

use std::time::{Duration, Instant};

use ourspace_platform::task::{sleep, try_block_on};
use ourspace_protocol::{account::Account, time::Millis};
use ourspace_store::Reader;

use super::Wake;
use crate::handle::offload::offload;
use crate::{
    handle::OwnFeed,
    home::catch_up::CatchUp,
    hosting::{HostCall, HostError, NodeAddresses, Witnesses, client},
    identity::{
        device_key_of,
        device_trust::{self, OwnDevices},
    },
    people::friends::{FriendError, own_state, session},
    publishing::publish::PublishError,
    sync::mirror,
};

/// How long a merge may take: if the post can be held meanwhile, and if it would have to be sent.
const SHORT_WAIT: Duration = Duration::from_secs(3);
const LONG_WAIT: Duration = Duration::from_secs(30);
const POLL_INTERVAL: Duration = Duration::from_millis(20);
const MIRROR_POLL_INTERVAL: Duration = Duration::from_millis(200);
const DEVICE_FETCH_TIME: Duration = Duration::from_secs(1);

/// The warning for a friends-only post that is sent although this device has not caught up.
pub const NOT_CAUGHT_UP: &str = "this device could not check with your mirror or your other devices, so anyone \
    whom you have removed on another device since can read this";

/// What happens to a post if this device has not caught up.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Otherwise {
    /// It waits.
    Hold,
    /// It is sent, so the check waits longer.
    Send,
}

/// The peers to query, and whether a post has to wait for their response.
struct Plan {
    witnesses: Witnesses,
    needs_witness: bool,
}

/// Its `async` methods block too, so [offload](ourspace_platform::task::offload) them. A command must not hold the write lock.
impl OwnFeed<'_> {
    fn plan(self, reader: &Reader<'_>) -> Result<Plan, HostError> {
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
        let needs_witness = others.keys().any(is_in_use);
        let peers = others.keys().map(|device| private.device_peer(*device));
        let address = |host: client::Host| host.address();
        Ok(Plan {
            witnesses: Witnesses {
                devices: peers
                    .filter_map(Result::transpose)
                    .collect::<Result<_, _>>()?,
                mirrors: hosts.into_iter().map(address).collect(),
                only_at_startup: others.is_empty(),
            },
            needs_witness,
        })
    }

    /// Whether a check could change who reads the next friends-only post.
    fn matters(self) -> Result<bool, HostError> {
        let reader = self.0.home().store().read()?;
        let private = reader.private()?;
        Ok(CatchUp::of(private).may_encrypt()? && !private.added_friends()?.is_empty())
    }

    /// Whether a command should start a node for [`catch_up`](Self::catch_up), if none is running.
    pub fn has_source(self) -> Result<bool, HostError> {
        let witnesses = self.plan(&self.0.home().store().read()?)?.witnesses;
        let has_witness = !witnesses.mirrors.is_empty() || !witnesses.devices.is_empty();
        Ok(has_witness && self.matters()? && !self.0.home().is_tor_only()?)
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

    /// Whether another attempt to catch up could succeed.
    pub(crate) fn is_worth_asking(self) -> Result<bool, HostError> {
        let needs_witness = self.plan(&self.0.home().store().read()?)?.needs_witness;
        Ok(!needs_witness || self.is_witness_connected()?)
    }

    /// Fetches and merges what the user's other devices have published. Returns false if the account has several
    /// devices, and this one cannot tell whether it lacks a removal.
    ///
    /// # Errors
    /// With [`Otherwise::Send`], [`HostError::MissingChanges`] if peers are connected, but the merge has failed.
    pub async fn catch_up(self, otherwise: Otherwise) -> Result<bool, HostError> {
        offload!(self.0, [], |node| node.own_feed().catch_up(otherwise));
        match self.matters()? {
            true => self.fetch(otherwise).await,
            false => Ok(true),
        }
    }

    /// The same for a caller that sends in any case. In a command, which holds the write lock by now, and in the
    /// browser, which cannot block, the frontend has caught up beforehand.
    pub(crate) fn catch_up_blocking(self) -> Result<bool, PublishError> {
        if self.0.daemon().events().is_none() || ourspace_platform::IN_BROWSER {
            return Ok(true);
        }
        match try_block_on(self.catch_up(Otherwise::Send)) {
            Some(Err(error @ HostError::MissingChanges)) => {
                Err(PublishError::refused(error.to_string()))
            }
            result => Ok(matches!(result, Some(Ok(true)))),
        }
    }

    /// Like [`catch_up`](Self::catch_up), also for an account without friends.
    pub(crate) async fn fetch(self, otherwise: Otherwise) -> Result<bool, HostError> {
        let home = self.0.home();
        let mut plan = self.plan(&home.store().read()?)?;
        plan.witnesses.only_at_startup &=
            !CatchUp::of(home.store().read()?.private()?).is_unsynced()?;
        let call = HostCall::OwnRecords(plan.witnesses);
        let has_witness = match self.0.host_request::<Option<bool>>(call).await {
            Ok(None) => return Ok(true),
            Ok(Some(has_witness)) => has_witness,
            Err(HostError::NotRunning) => return Ok(!plan.needs_witness),
            Err(error) => return Err(error),
        };
        if has_witness {
            home.changes().note_witness();
        }
        // Any peer may have the missing tree, such as a copy of another device under a new peer ID.
        let is_worth_waiting = otherwise == Otherwise::Send && (has_witness || self.has_peers());
        let deadline = Instant::now()
            + if is_worth_waiting {
                LONG_WAIT
            } else {
                SHORT_WAIT
            };
        while self.is_merging()? {
            if Instant::now() >= deadline {
                return match self.plan(&home.store().read()?)?.needs_witness {
                    true if is_worth_waiting => Err(HostError::MissingChanges),
                    needs_witness => Ok(!needs_witness),
                };
            }
            sleep(POLL_INTERVAL).await;
        }
        // The merge may have revealed another device.
        Ok(has_witness || !self.plan(&home.store().read()?)?.needs_witness)
    }

    fn has_peers(self) -> bool {
        let node = self.0.host_call::<NodeAddresses>(HostCall::Addresses);
        node.is_ok_and(|node| !node.connected.is_empty())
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
