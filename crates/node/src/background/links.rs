//! The background service that keeps invitation links in step with their mirrors.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};

use futures::{StreamExt as _, stream::FuturesUnordered};
use ourspace_protocol::{
    backoff::Backoff,
    host::{
        community::{self, Subscription},
        invitation::Version,
    },
};
use tokio::time::sleep;

use super::run_offloaded;
use crate::api::Node;

/// The shortest time between two rounds with one mirror. A burst of joins is read in batches.
const MIN_INTERVAL: Duration = Duration::from_millis(500);
/// The pause after a failure doubles between these.
const RETRY: Backoff = Backoff::new(Duration::from_secs(1), Duration::from_secs(30));

impl Node {
    /// Runs one loop for each mirror, so that an unreachable one delays no other.
    pub(super) async fn watch_links(self: &Arc<Self>) {
        self.home().changes().started().await;
        let mut watcher = self.home().changes().watch_store(MIN_INTERVAL);
        let mut loops = FuturesUnordered::new();
        let mut running = BTreeSet::new();
        loop {
            let mirrors = self.run_job(|node| node.invitations().mirrors()).await;
            watcher.retry_if(mirrors.is_none());
            for peer in mirrors.unwrap_or_default() {
                if running.insert(peer.clone()) {
                    loops.push(async move {
                        self.watch_link_mirror(&peer).await;
                        peer
                    });
                }
            }
            tokio::select! {
                () = watcher.wait() => {}
                Some(peer) = loops.next() => drop(running.remove(&peer)),
            }
        }
    }

    /// Returns once no link depends on the mirror.
    async fn watch_link_mirror(self: &Arc<Self>, peer: &str) {
        let mut watcher = self.home().changes().watch_store(MIN_INTERVAL);
        let mut versions = BTreeMap::new();
        let mut failures = 0;
        // The stream of versions, and its links.
        let mut stream = None;
        loop {
            let node = Arc::clone(self);
            let id = peer.to_owned();
            let known = versions.clone();
            let synced = async move { node.invitations().sync_mirror(&id, &known).await };
            let watched = match run_offloaded(Box::pin(synced)).await {
                Some(Some(watched)) => watched,
                Some(None) => return sleep(MIN_INTERVAL).await,
                None => {
                    sleep(RETRY.delay(failures)).await;
                    failures += 1;
                    continue;
                }
            };
            versions.clear();
            let ids = Vec::from_iter(watched.links.iter().map(|one| one.id));
            stream.take_if(|(_, old)| *old != ids);
            if stream.is_none() && !ids.is_empty() {
                let request = community::encode(&Subscription::Links(ids.clone()));
                stream = Some((self.daemon().subscribe(watched.mirror, request).await, ids));
            }
            let Some((frames, ids)) = &mut stream else {
                watcher.wait().await;
                continue;
            };
            tokio::select! {
                () = watcher.wait() => {}
                frame = frames.recv() => match frame.and_then(|frame| community::decode::<Vec<Version>>(&frame)) {
                    Some(current) => {
                        versions.extend(ids.iter().copied().zip(current));
                        failures = 0;
                        watcher.retry_if(true);
                        watcher.wait().await;
                    }
                    None => {
                        stream = None;
                        sleep(RETRY.delay(failures)).await;
                        failures += 1;
                    }
                },
            }
        }
    }
}
