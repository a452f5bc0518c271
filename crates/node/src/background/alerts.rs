//! Sends phone alerts while this computer is on.

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, PoisonError},
    time::{Duration, Instant},
};

use crate::{
    api::{Node, phone_alerts::UNREAD},
    hosting::{HostError, alerts::Trigger},
};

const INTERVAL: Duration = Duration::from_secs(2);

/// A trigger for the URL of each destination.
type Triggers = BTreeMap<String, Trigger>;

impl Node {
    pub(super) async fn watch_alerts(self: &Arc<Self>) {
        let triggers = Arc::new(Mutex::new(Triggers::new()));
        let mut watcher = self.home().changes().watch_store(INTERVAL);
        loop {
            let triggers = Arc::clone(&triggers);
            let round = self.run_job(move |node| {
                let triggers = &mut *triggers.lock().unwrap_or_else(PoisonError::into_inner);
                node.alert_owner(triggers)
            });
            let delay = round.await.unwrap_or(Some(Duration::ZERO));
            watcher.set_dormant(delay.is_none());
            watcher.wake_in(delay.unwrap_or(Duration::MAX));
            watcher.wait().await;
        }
    }

    /// Alerts when the number of unread notifications and messages rises. Mutes apply. `None` if alerts are off.
    fn alert_owner(&self, triggers: &mut Triggers) -> Result<Option<Duration>, HostError> {
        let destinations = self.alerts().alert_destinations()?;
        triggers.retain(|url, _| destinations.iter().any(|one| one.url() == url));
        if destinations.is_empty() {
            return Ok(None);
        }
        let unread = self.alerts().count_unread()?;
        let before = self.home().store().read()?.setting(UNREAD)?.unwrap_or(0);
        if before != unread {
            self.home()
                .store()
                .write(|writer| writer.put_setting(UNREAD, &unread))?;
        }
        let mut delay = Duration::MAX;
        let mut outcomes = Vec::new();
        for destination in &destinations {
            let trigger = triggers
                .entry(destination.url().to_owned())
                .or_insert(Trigger::since(before));
            trigger.update(unread, unread > 0);
            let mut pause = Duration::ZERO;
            delay = delay.min(trigger.poll(Instant::now(), || {
                let subject = self.newest_unread().unwrap_or_default();
                let outcome = self.alerts().send_alert(destination, &subject, true);
                let is_sent = outcome.is_ok();
                pause = outcome.as_ref().err().map_or(pause, |one| one.retry_after);
                outcomes.push(outcome);
                is_sent
            }));
            trigger.pause(Instant::now() + pause);
        }
        if !outcomes.is_empty() {
            self.alerts().record_alerts(outcomes)?;
        }
        Ok(Some(delay))
    }
}
