//! Sends phone alerts, for the user or, on a mirror, for its users.

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, PoisonError},
    time::{Duration, Instant},
};

use ourspace_protocol::{account::Account, time::Millis};

use crate::{
    api::{Node, phone_alerts::UNREAD},
    hosting::{HostCall, HostError, NodeAddresses, alerts::Trigger, user},
};

const INTERVAL: Duration = Duration::from_secs(2);
/// How long a mirror may take to notice that a device has gone offline.
const DISCONNECT_DELAY: Millis = 90_000;

/// A trigger for each account and topic.
type Triggers = BTreeMap<(Account, String), Trigger>;

impl Node {
    pub(super) async fn watch_alerts(self: &Arc<Self>) {
        let triggers = Arc::new(Mutex::new(Triggers::new()));
        let mut watcher = self.home().changes().watch_store(INTERVAL);
        loop {
            let triggers = Arc::clone(&triggers);
            let round = self.run_job(move |node| {
                let triggers = &mut *triggers.lock().unwrap_or_else(PoisonError::into_inner);
                match node.home().is_mirror_only()? {
                    true => node.alert_users(triggers).map(Some),
                    false => node.alert_owner(triggers),
                }
            });
            let delay = round.await.unwrap_or(Some(Duration::ZERO));
            watcher.set_dormant(delay.is_none());
            watcher.wake_in(delay.unwrap_or(Duration::MAX));
            watcher.wait().await;
        }
    }

    /// Alerts when the number of unread notifications and messages rises. Mutes apply. `None` if alerts are off.
    fn alert_owner(&self, triggers: &mut Triggers) -> Result<Option<Duration>, HostError> {
        if !self.phone_alerts()?.enabled {
            triggers.clear();
            return Ok(None);
        }
        let unread = self.count_unread()?;
        let before = self.home().store().read()?.setting(UNREAD)?.unwrap_or(0);
        if before != unread {
            self.home()
                .store()
                .write(|writer| writer.put_setting(UNREAD, &unread))?;
        }
        let trigger = triggers
            .entry((self.account(), String::new()))
            .or_insert(Trigger::since(before));
        trigger.update(unread, unread > 0);
        Ok(Some(
            trigger.poll(Instant::now(), || self.send_phone_alert().is_ok()),
        ))
    }

    /// On a mirror: alerts for each offline device when a notice reaches its user's mailbox.
    fn alert_users(&self, triggers: &mut Triggers) -> Result<Duration, HostError> {
        let NodeAddresses { connected, .. } = self.host_call(HostCall::Addresses)?;
        let reader = self.home().store().read()?;
        let mut current = BTreeMap::new();
        for user in user::users(&reader)? {
            for device in user.devices.into_values() {
                if let Some(url) = device.alerts
                    && reader.heads(user.account)?.epoch() <= user.epoch
                {
                    *current.entry((user.account, url)).or_insert(true) &=
                        !connected.contains(&device.peer);
                }
            }
        }
        triggers.retain(|key, _| current.contains_key(key));
        let settled = self.now().saturating_sub(DISCONNECT_DELAY);
        let mut recheck = Duration::MAX;
        for (key, is_offline) in current {
            let last = reader.last_notice(key.0)?.unwrap_or(0);
            let trigger = triggers.entry(key).or_insert(Trigger::since(settled));
            // A connected device sends its own alert, but the connection may turn out to be dead.
            match is_offline || last <= settled {
                true => trigger.update(last, is_offline),
                false => recheck = INTERVAL,
            }
        }
        drop(reader);
        let delays = triggers.iter_mut().map(|((_, url), trigger)| {
            // Users must not reach into the operator's network.
            let call = HostCall::Alert {
                url: url.clone(),
                private: false,
            };
            trigger.poll(Instant::now(), || {
                matches!(self.host_call::<Option<String>>(call), Ok(None))
            })
        });
        Ok(delays.fold(recheck, Duration::min))
    }
}
