//! On a mirror: applies quotas and sends alerts as the users' feeds and mailboxes change.

use std::{
    collections::BTreeSet,
    sync::Arc,
    time::{Duration, Instant},
};

use futures::{StreamExt as _, stream::FuturesUnordered};
use ourspace_protocol::account::Account;
use ourspace_store::ChangeScope;

use crate::{
    api::Node,
    hosting::{
        HostCall, HostError, NodeAddresses,
        alerts::Destination,
        server::{
            alert_queue::{self, Queued, Step},
            backup_files::Backups,
            quota, user,
        },
    },
    sync::mirror,
};

const INTERVAL: Duration = Duration::from_secs(1);
/// How often queued alerts are looked at without a change.
const RECHECK: Duration = Duration::from_secs(3);
/// How often the backups of removed users are checked for expiry.
const SWEEP_INTERVAL: Duration = Duration::from_hours(1);
/// The feeds of one transaction.
const BATCH: u32 = 100;
/// Alerts in flight, so that slow servers hold up no others.
const MAX_SENDING: usize = 64;

impl Node {
    pub(super) async fn watch_hosted(self: &Arc<Self>) {
        let mut watcher = self.home().changes().watch_store(INTERVAL);
        let mut sending = FuturesUnordered::new();
        let mut swept: Option<Instant> = None;
        loop {
            if swept.is_none_or(|at| at.elapsed() >= SWEEP_INTERVAL) {
                swept = Some(Instant::now());
                self.run_job(|node| Backups::expire(node.home(), node.safe_time()))
                    .await;
            }
            watcher.retry_if(self.run_job(Self::check_hosted_changes).await.is_none());
            let room = MAX_SENDING - sending.len();
            let due = self.run_job(move |node| node.due_alerts(room)).await;
            if !matches!(due, Some(None)) {
                watcher.wake_in(RECHECK);
            }
            for (queued, destination) in due.flatten().unwrap_or_default() {
                sending.push(self.run_job(move |node| {
                    // Users must not reach into the operator's network.
                    let failure = node
                        .alerts()
                        .send_alert(&destination, &queued.subject, false)
                        .err();
                    node.home()
                        .store()
                        .write(|writer| queued.end_attempt(writer, failure.as_ref()))
                }));
            }
            tokio::select! {
                () = watcher.wait() => {}
                Some(_) = sending.next() => {}
            }
        }
    }

    fn check_hosted_changes(&self) -> Result<(), HostError> {
        let home = self.home();
        let changed = home.store().read()?.private()?.hosted_changes(BATCH)?;
        if changed.is_empty() {
            return Ok(());
        }
        let affected = home.store().write(|writer| {
            writer.set_scope(ChangeScope::Messages);
            let reader = home.store().read()?;
            let mut users = BTreeSet::new();
            for &feed in &changed {
                writer.private().measure_hosted(feed)?;
                if user::is_user(&reader, feed)? {
                    alert_queue::check_mailbox(&reader, writer, feed, self.now())?;
                    users.insert(feed);
                } else {
                    users.extend(writer.private().users_of_feed(feed)?);
                }
            }
            alert_queue::check_outboxes(writer, &changed, self.now())?;
            let mut affected = Vec::new();
            for account in users {
                if let Some(user) = writer.setting(&user::key(account))? {
                    affected.extend(quota::apply(home, writer, &user)?);
                }
            }
            Ok::<_, HostError>(affected)
        })?;
        affected
            .into_iter()
            .try_for_each(|feed| self.apply_new_limit(feed))
            .map_err(|error| HostError::Other(error.to_string()))
    }

    fn apply_new_limit(&self, feed: Account) -> Result<(), mirror::MirrorError> {
        let home = self.home();
        let follow = home.store().read()?.follow(feed)?;
        if let Some(limit) = follow.filter(|one| !one.pinned).and_then(|one| one.quota) {
            mirror::evict_to_quota(home, feed, limit, u64::MAX)?;
            home.store()
                .write(|writer| writer.private().note_hosted_change(feed))?;
        } else if mirror::is_missing(home, feed)? {
            self.daemon().find(feed, Vec::new());
        }
        Ok(())
    }

    /// The alerts to send now; `None` if the queue is empty.
    fn due_alerts(&self, limit: usize) -> Result<Option<Vec<(Queued, Destination)>>, HostError> {
        let store = self.home().store();
        let all = alert_queue::queued(store.read()?.private()?)?;
        if all.is_empty() {
            return Ok(None);
        }
        let NodeAddresses { connected, .. } = self.host_call(HostCall::Addresses)?;
        let mut due = Vec::new();
        for mut queued in all {
            let step = queued.step(store.read()?.private()?, &connected, self.now())?;
            match step {
                Step::Drop => store.write(|writer| queued.remove(writer))?,
                Step::Send(destination) if due.len() < limit => {
                    store.write(|writer| queued.begin_attempt(writer, self.now()))?;
                    due.push((queued, destination));
                }
                Step::Wait | Step::Send(_) => {}
            }
        }
        Ok(Some(due))
    }
}
