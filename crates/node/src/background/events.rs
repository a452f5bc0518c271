//! The background service for events: it sends and announces answers, watches for changes, and publishes counts.

use std::{sync::Arc, time::Duration};

use super::run_offloaded;
use crate::{
    api::{CountRate, Node},
    people::events::guests,
};

const MIN_INTERVAL: Duration = Duration::from_secs(2);

impl Node {
    pub(super) async fn watch_events(self: &Arc<Self>) {
        self.home().changes().started().await;
        self.run_job(|node| guests::forget_orphans(node.home(), node.account(), node.now()))
            .await;
        let mut watcher = self
            .home()
            .changes()
            .watch_store(MIN_INTERVAL)
            .ignoring_messages();
        let rate = Arc::new(CountRate::default());
        loop {
            let node = Arc::clone(self);
            let rate = Arc::clone(&rate);
            let next = run_offloaded(async move { Box::pin(node.sync_events(&rate)).await }).await;
            watcher.retry_if(next.is_none());
            watcher.wake_at(next.flatten(), self.now());
            watcher.wait().await;
        }
    }
}
