//! Sends what waits at the gate, once a source answers.

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use super::run_offloaded;
use crate::{api::Node, waiting};

const MIN_INTERVAL: Duration = Duration::from_millis(100);
const NETWORK_INTERVAL: Duration = Duration::from_millis(500);
/// A source that was too slow to answer causes no event, so it is asked again after this time.
const ASK_AGAIN: Duration = Duration::from_secs(10);

impl Node {
    pub(super) async fn watch_waiting(self: &Arc<Self>) {
        let changes = self.home().changes();
        let mut watcher = changes.watch_store(MIN_INTERVAL).ignoring_messages();
        loop {
            let queue = self.run_job(|node| waiting::all(node.home().store().read()?.private()?));
            let mut queue = queue.await.unwrap_or_default();
            queue.retain(|one| !one.is_held);
            let mut network = changes.watch_all(NETWORK_INTERVAL);
            for scope in BTreeSet::from_iter(queue.iter().map(|one| one.scope)) {
                let node = Arc::clone(self);
                run_offloaded(async move { node.gate().send_waiting(scope).await }).await;
                watcher.wake_in(ASK_AGAIN);
            }
            tokio::select! {
                () = watcher.wait() => {}
                () = network.wait(), if !queue.is_empty() => {}
            }
        }
    }
}
