//! Searches for posts published after the backup, when the data directory was restored
//! [and is behind](crate::identity::restore_guard), or is a copy.

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use ourspace_platform::task::spawn_blocking;
use ourspace_protocol::account::Account;
use ourspace_store::{CarrierState, StoreError};

use super::adapters::Adapters;
use crate::home::catch_up::{CatchUp, Reason, transitions};
use crate::{
    HomeError,
    home::Home,
    identity::{device_key_of, device_trust, restore_guard, restore_guard::Behind},
    publishing::publish::PublishError,
    sync::{mirror, replication_status},
};

/// Interval between lookups.
const LOOKUP_INTERVAL: Duration = Duration::from_secs(10);
/// How long to wait for the newest record, which a mirror of the user's feed sends on connecting.
const RECORD_TIMEOUT: Duration = Duration::from_secs(15);
/// How long to search for a mirror.
const MIRROR_TIMEOUT: Duration = Duration::from_mins(2);
/// How long to wait for a known tree that no peer serves.
const TREE_TIMEOUT: Duration = Duration::from_mins(10);

/// The time of the last lookup, and since when a peer and a mirror have been connected. Time
/// without peers does not count, since nothing can be learned then.
#[derive(Debug, Default)]
pub(super) struct RestoreSync {
    last: Option<Instant>,
    connected: Option<Instant>,
    met: Option<Instant>,
}

impl RestoreSync {
    /// Starts a search if one is needed.
    pub(super) fn begin(parts: &Adapters) -> Result<Option<Self>, HomeError> {
        let is_unsynced = CatchUp::of(parts.home.store().read()?.private()?).is_unsynced()?;
        Ok((is_unsynced || restore_guard::behind(&parts.home)?.is_some()).then(Self::default))
    }

    /// Whether the next lookup is due.
    pub(super) fn is_due(&mut self) -> bool {
        let is_long = self
            .connected
            .is_some_and(|since| since.elapsed() >= TREE_TIMEOUT);
        let due = self.last.is_none_or(|last| {
            last.elapsed()
                >= if is_long {
                    TREE_TIMEOUT
                } else {
                    LOOKUP_INTERVAL
                }
        });
        if due {
            self.last = Some(Instant::now());
        }
        due
    }

    /// Whether the search is over. Publishing resumes after a timeout, but the search goes on until a
    /// mirror has answered.
    pub(super) async fn is_over(&mut self, parts: &Adapters) -> bool {
        let home = Arc::clone(&parts.home);
        let mirrors = Arc::clone(&parts.mirrors);
        let peers = Arc::clone(&parts.peers);
        let since = |at: Option<Instant>, least| at.is_some_and(|at| at.elapsed() >= least);
        let heard = since(self.met, RECORD_TIMEOUT);
        let timed_out = since(self.connected, MIRROR_TIMEOUT);
        let enough = since(self.connected, TREE_TIMEOUT);
        let enough_if_urgent = since(self.connected, RECORD_TIMEOUT);
        let look = move || -> Result<_, mirror::MirrorError> {
            let own = home.account()?;
            let is_copy = home.pause()? == Some(Reason::Copied);
            let needed = if is_copy { required_mirrors(&home)? } else { 1 };
            let behind = restore_guard::behind(&home)?;
            // A fork of this device's key may be with any follower, so a copy waits for them too.
            let has_witness = home.changes().has_witness();
            let heard = heard || has_witness && !is_copy && behind != Some(Behind::Own);
            let is_urgent =
                (is_copy || behind == Some(Behind::Own)) && withholds_removal(&home, own)?;
            let waited = heard || timed_out && needed == 1 || is_urgent && has_witness;
            let enough = enough || is_urgent && enough_if_urgent;
            let mut is_behind = is_copy || behind.is_some();
            if is_behind && (enough || waited && !lacks(&home, own)? && is_decrypted(&home, own)?) {
                restore_guard::is_up_to_date(&home).map_err(PublishError::from)?;
                is_behind = false;
            }
            let is_whole =
                heard && !is_behind && !mirror::lacks_own_head(&home.store().read()?, own)?;
            let over = is_whole && is_decrypted(&home, own)?;
            if over {
                home.store()
                    .write(|writer| transitions::synced(writer, has_witness))?;
            }
            Ok((over, peers() > 0, mirrors(own) >= needed))
        };
        match spawn_blocking(look).await {
            Ok(Ok((over, connected, met))) => {
                let since = |before: Option<Instant>, there: bool| {
                    there.then(|| before.unwrap_or_else(Instant::now))
                };
                self.connected = since(self.connected, connected);
                self.met = since(self.met, met);
                over
            }
            Ok(Err(error)) => {
                tracing::warn!(%error, "could not check whether the restored data directory is up to date");
                false
            }
            Err(_) => false,
        }
    }
}

/// How many mirrors a copy waits for. A single one may be a removed friend, who has an old version.
fn required_mirrors(home: &Home) -> Result<u32, StoreError> {
    let friends = home.store().read()?.private()?.added_friends()?;
    Ok(if friends.len() > 1 { 2 } else { 1 })
}

/// Whether this device has made a removal that no peer has, so that other devices still encrypt for that friend.
fn withholds_removal(home: &Home, own: Account) -> Result<bool, mirror::MirrorError> {
    let device = device_key_of(home).map_err(PublishError::from)?.address();
    let reader = home.store().read()?;
    let private = reader.private()?;
    let reached = replication_status::reached(&reader)?;
    let is_withheld = private
        .memberships()?
        .iter()
        .any(|one| !one.active && one.devices.contains(&device) && Some(one.changed) > reached);
    let devices = device_trust::devices(private, own, device_trust::epoch(private, own)?)?;
    Ok(is_withheld && devices.keys().any(|other| *other != device))
}

/// Whether any known head is unfetched. With the old device key, only this device's head counts.
fn lacks(home: &Home, own: Account) -> Result<bool, mirror::MirrorError> {
    let late = home.store().read()?.private()?.late_forks()?;
    let mut wanted = mirror::wanted(home, own)?
        .into_iter()
        .filter(|head| !late.contains(head));
    if restore_guard::behind(home)? == Some(Behind::Others) {
        return Ok(wanted.next().is_some());
    }
    let device = device_key_of(home).map_err(PublishError::from)?.address();
    Ok(wanted.any(|head| head.signer() == device))
}

/// Whether the changes to friends and groups in the user's feed have been read.
fn is_decrypted(home: &Home, own: Account) -> Result<bool, StoreError> {
    let reader = home.store().read()?;
    let private = reader.private()?;
    Ok(!private.has_carrier(own, CarrierState::Due)?
        && !private.has_carrier(own, CarrierState::Chat)?)
}
