//! The background service that keeps communities in step with their holders.

use std::{collections::BTreeMap, convert::Infallible, sync::Arc, time::Duration};

use futures::{
    FutureExt as _, StreamExt as _,
    future::{Fuse, FusedFuture as _},
    stream::FuturesUnordered,
};
use ourspace_protocol::backoff::Backoff;
use tokio::{sync::watch, time::sleep};

use super::run_offloaded;
use crate::{
    api::Node,
    community_sync::{peers::Holder, sync::Session},
    hosting::{HostCall, HostError},
};

/// The shortest time between two looks at the list of holders, and between two rounds with one.
const LIST_INTERVAL: Duration = Duration::from_secs(1);
const ROUND_INTERVAL: Duration = Duration::from_millis(100);
/// The pause after a failure doubles between these.
const RETRY: Backoff = Backoff::new(Duration::from_secs(1), Duration::from_mins(5));
/// The longest such pause while no other holder is within reach.
const LAST_HOLDER_RETRY: Duration = Duration::from_secs(20);
/// While that lasts, a member's node is looked up in the DHT after this many failures.
const LOOKUP_EVERY: u32 = 30;

impl Node {
    /// Runs one loop for each holder, so that an unreachable one delays no other.
    pub(super) async fn watch_communities(self: &Arc<Self>) {
        self.home().changes().started().await;
        let mut watcher = self
            .home()
            .changes()
            .watch_store(LIST_INTERVAL)
            .ignoring_messages();
        let mut loops = FuturesUnordered::new();
        let mut running: BTreeMap<String, watch::Sender<Holder>> = BTreeMap::new();
        loop {
            let holders = self.run_job(|node| {
                node.communities().maintain_all()?;
                node.communities().holders(None)
            });
            let holders = holders.await;
            watcher.retry_if(holders.is_none());
            if let Some(holders) = holders {
                running.retain(|peer, _| holders.contains_key(peer));
                for (peer, holder) in holders {
                    let sender = running.entry(peer).or_insert_with(|| {
                        let (sender, receiver) = watch::channel(holder.clone());
                        loops.push(self.watch_holder(receiver));
                        sender
                    });
                    sender.send_if_modified(|old| {
                        std::mem::replace(old, holder).communities != old.communities
                    });
                }
            }
            tokio::select! {
                () = watcher.wait() => {}
                Some(()) = loops.next() => {}
            }
        }
    }

    /// Returns once no community depends on the holder.
    async fn watch_holder(self: &Arc<Self>, mut holder: watch::Receiver<Holder>) {
        let changes = self.home().changes();
        let mut watcher = changes.watch_store(ROUND_INTERVAL).ignoring_messages();
        let mut session = Session::new(holder.borrow().clone());
        let mut failures = 0;
        // The open watch, and what it has said. It stays open while this device's own entries are sent.
        let mut watch = Fuse::terminated();
        let mut watched = Vec::new();
        while holder.has_changed().is_ok() {
            session.holder = holder.borrow_and_update().clone();
            let node = Arc::clone(self);
            let round = run_offloaded(async move {
                let watches = Box::pin(node.communities().sync(&mut session)).await;
                Ok::<_, Infallible>((session, watches))
            });
            let Some((returned, watches)) = round.await else {
                return;
            };
            session = returned;
            let watches = match watches {
                Ok(watches) => watches,
                Err(error) => {
                    tracing::debug!(%error, "could not sync with a community's holder");
                    let pause = self.after_failure(session.holder.clone(), failures).await;
                    failures += 1;
                    tokio::select! {
                        () = sleep(pause) => {}
                        _ = holder.changed() => {}
                    }
                    continue;
                }
            };
            if !watches.is_empty() && (watch.is_terminated() || watches != watched) {
                watched.clone_from(&watches);
                let node = Arc::clone(self);
                let holder = session.holder.clone();
                let call = async move { node.communities().watch(&holder, watches).await };
                watch = Box::pin(run_offloaded(call)).fuse();
            }
            watcher.wake_at(session.wake, self.now());
            tokio::select! {
                () = watcher.wait() => {}
                _ = holder.changed() => {}
                changed = &mut watch, if !watch.is_terminated() => {
                    match changed {
                        Some(changed) => {
                            session.note(changed);
                            failures = 0;
                        }
                        None => {
                            session = Session::new(session.holder);
                            sleep(RETRY.delay(failures)).await;
                            failures += 1;
                        }
                    }
                    watcher.retry_if(true);
                    watcher.wait().await;
                }
            }
        }
    }

    /// Looks for a member's node that a community depends on, and returns the pause before the next attempt.
    async fn after_failure(self: &Arc<Self>, holder: Holder, failures: u32) -> Duration {
        let node = Arc::clone(self);
        let is_needed = run_offloaded(async move {
            let is_needed = node.communities().depends_on(&holder).unwrap_or(false);
            if let Some(account) = holder
                .account
                .filter(|_| is_needed && failures % LOOKUP_EVERY == 1)
            {
                node.host_request::<Vec<String>>(HostCall::Providers(account))
                    .await?;
            }
            Ok::<_, HostError>(is_needed)
        });
        match is_needed.await {
            Some(false) => RETRY.delay(failures),
            _ => RETRY.delay(failures).min(LAST_HOLDER_RETRY),
        }
    }
}
