//! Sends what waits at the gate, once a source answers.

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use futures::{StreamExt, stream::FuturesUnordered};
use ourspace_e2ee::group::GroupId;

use super::run_offloaded;
use crate::{api::Node, communities::groups::messages, waiting};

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

impl Node {
    /// Encrypts the queued messages of groups. A group whose holders are slow delays no other.
    pub(super) async fn watch_group_messages(self: &Arc<Self>) {
        let changes = self.home().changes();
        let mut watcher = changes
            .watch_store(MIN_INTERVAL)
            .ignoring_messages()
            .immediate();
        let mut attempts = FuturesUnordered::new();
        let mut running = BTreeSet::new();
        loop {
            let due = self.run_job(|node| {
                messages::with_unsealed(node.home().store().read()?.private()?, node.account())
            });
            for id in due.await.unwrap_or_default() {
                if running.insert(id) {
                    attempts.push(self.send_queued(id));
                }
            }
            tokio::select! {
                () = watcher.wait() => {}
                Some(id) = attempts.next() => drop(running.remove(&id)),
            }
        }
    }

    /// Makes one attempt. If nothing has gone, it returns only when another could succeed.
    async fn send_queued(self: &Arc<Self>, id: GroupId) -> GroupId {
        let mut changes = self.home().changes().watch_all(NETWORK_INTERVAL);
        let node = Arc::clone(self);
        if run_offloaded(async move { node.chats().send_queued(id).await }).await != Some(true) {
            changes.wake_in(ASK_AGAIN);
            changes.wait().await;
        }
        id
    }
}
