//! Completes a return by phrase once the feed has arrived: renews this device, and revokes the lost ones.

use std::{sync::Arc, time::Duration};

use ourspace_protocol::{account::Account, time::Millis};
use ourspace_store::{CarrierState, StoreError};
use ourspace_wallet::SecretKey;

use crate::{
    account::{
        devices::{self, Consent, DevicesError},
        problems,
        returning::{self, EarlierDevices, Return},
    },
    api::Node,
    home::catch_up::CatchUp,
    identity::{
        Identity,
        device_trust::{self, OwnDevices},
        vault,
    },
    people::friends::preferences,
    sync::mirror,
    waiting,
};

const INTERVAL: Duration = Duration::from_millis(250);
/// How long an earlier device has to show that it is in use. It does so by merging this one's feed.
const GRACE: Millis = 20_000;

/// When to look again.
enum Next {
    Never,
    OnChange,
    At(Millis),
}

impl Node {
    pub(super) async fn watch_return(self: &Arc<Self>) {
        let mut watcher = self
            .home()
            .changes()
            .watch_all(INTERVAL)
            .ignoring_messages();
        loop {
            match self.run_job(Self::advance_return).await {
                Some(Next::Never) => return returning::forget_key(self.home()),
                Some(Next::At(time)) => watcher.wake_at(Some(time), self.now()),
                next => watcher.retry_if(next.is_none()),
            }
            watcher.wait().await;
        }
    }

    fn save_return(&self, state: Return) -> Result<(), StoreError> {
        let store = self.home().store();
        self.notified(store.write(|writer| device_trust::update_return(writer, |_| Some(state))))
    }

    fn has_read_preferences(&self) -> bool {
        let inbox = || preferences::inbox(self.home().store().read()?.private()?);
        self.sync_preferences().is_ok() && inbox().is_ok_and(|all| all.is_empty())
    }

    /// Replaces the revocation that a restore has signed in an outdated epoch, or drops it if it has happened since.
    fn sign_revocation_again(&self, lost: &[Account], key: &SecretKey) -> Result<(), DevicesError> {
        if lost.is_empty() {
            return Ok(());
        }
        match self.devices().revoke_earlier(lost, key) {
            Err(DevicesError::RevokedAlready(_)) => Ok(self.notified(
                self.home()
                    .store()
                    .write(waiting::remove_device_revocations),
            )?),
            result => result,
        }
    }

    fn advance_return(&self) -> Result<Next, DevicesError> {
        let home = self.home();
        let own = self.account();
        let now = self.now();
        let reader = home.store().read()?;
        let private = reader.private()?;
        let state = device_trust::returning_since(private)?;
        let Some((state, joined)) = state.filter(|(one, _)| one.needs_key || one.awaits_default)
        else {
            return Ok(Next::Never);
        };
        if !returning::is_open(private, now)? {
            returning::forget_key(home);
        }
        let identity = Identity::load(home)?;
        let heads = reader.heads(own)?;
        let mut grants = reader.grants(own)?.into_iter();
        let has_met = grants.any(|one| one.get().grant.issued_at < joined);
        // A later epoch may have revoked this very device.
        let is_epoch_older = heads.iter().any(|head| {
            let grant = head.get().grant.as_ref();
            grant.map_or(head.record().timestamp, |one| one.grant.issued_at) < joined
        });
        let is_current = identity.grant.get().grant.epoch >= heads.epoch();
        let is_read = has_met
            && is_current
            && (state.restored.is_none() || CatchUp::of(private).behind()?.is_none())
            && !mirror::lacks_own_head(&reader, own)?
            && private.carriers(CarrierState::Due, 1)?.is_empty();
        let lacks_vault = vault::is_off(private)?;
        let has_void_successor =
            problems::has_void_successor(private, &identity.grant.get().grant)?;
        drop(reader);

        let key = returning::key(home);
        if let Some(key) = key.as_ref().filter(|_| !is_current && is_epoch_older) {
            let grant = devices::propose(home, identity.device.address(), true, now)?;
            self.notified(devices::grant(home, grant, Consent::Key(key)))?;
            self.save_return(Return {
                has_void_successor,
                ..state
            })?;
            self.daemon().find(own, Vec::new());
        }
        if !is_read {
            return Ok(Next::OnChange);
        }
        home.store()
            .write(|writer| device_trust::review(writer, own, (now, None)))?;
        let devices = OwnDevices::load(home.store().read()?.private()?, own)?;
        let due = match state.earlier {
            EarlierDevices::Unknown => devices.met().unwrap_or(joined) + GRACE,
            _ => now,
        };
        if state.restored.is_some()
            && identity.grant.get().grant.issued_at > joined
            && let Some(key) = &key
        {
            self.sign_revocation_again(devices.leaving(), key)?;
        }
        let lost = devices.presumed_lost;
        let revokes = key.filter(|_| !lost.is_empty() && due <= now);
        let new = Return {
            needs_key: state.needs_key && !lost.is_empty() && revokes.is_none(),
            awaits_default: state.awaits_default && (lacks_vault || !self.has_read_preferences()),
            has_void_successor,
            ..state
        };
        if let Some(key) = revokes {
            self.devices().revoke_earlier(&lost, &key)?;
        }
        if new != state {
            self.save_return(new)?;
        }
        if !new.needs_key {
            returning::forget_key(home);
        }
        Ok(if due > now {
            Next::At(due)
        } else {
            Next::OnChange
        })
    }
}
