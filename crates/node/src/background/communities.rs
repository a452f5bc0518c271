//! The background service that keeps communities in step with their holders.

use std::{
    collections::BTreeMap,
    sync::Arc,
    time::{Duration, Instant},
};

use futures::{StreamExt as _, stream::FuturesUnordered};
use ourspace_protocol::backoff::Backoff;
use tokio::{
    sync::{mpsc, watch},
    time::sleep,
};

use super::run_offloaded;
use crate::{
    api::Node,
    community_sync::{
        peers::Holder,
        push::{NewSubscriber, Subscribers},
        sync::Session,
    },
    hosting::{HostCall, HostError},
};

/// The shortest time between two looks at the list of holders, and at all communities of one.
const LIST_INTERVAL: Duration = Duration::from_secs(1);
/// A session that has lasted this long ends the backoff.
const STABLE: Duration = Duration::from_secs(30);
/// The pause after a failure doubles between these.
const RETRY: Backoff = Backoff::new(Duration::from_secs(1), Duration::from_mins(5));
/// The longest such pause while no other holder is within reach.
const LAST_HOLDER_RETRY: Duration = Duration::from_secs(20);
/// While that lasts, a member's node is looked up in the DHT after this many failures.
const LOOKUP_EVERY: u32 = 30;
/// The most pushed frames that are stored together.
const FRAMES_PER_ROUND: usize = 16;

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
                let is_waiting = node.communities().maintain_all()?;
                node.communities()
                    .subscriptions()
                    .map(|all| (all, is_waiting))
            });
            let holders = holders.await;
            watcher.retry_if(holders.is_none());
            if let Some((holders, is_waiting)) = holders {
                if is_waiting {
                    watcher.wake_in(LIST_INTERVAL);
                }
                running.retain(|peer, _| holders.contains_key(peer));
                for (peer, holder) in holders {
                    let sender = running.entry(peer).or_insert_with(|| {
                        let (sender, receiver) = watch::channel(holder.clone());
                        loops.push(self.watch_holder(receiver));
                        sender
                    });
                    sender.send_if_modified(|old| {
                        let previous = std::mem::replace(old, holder);
                        previous.deliveries != old.deliveries
                            || previous.private != old.private
                            || previous.epoch != old.epoch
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
        let mut failures = 0;
        while holder.has_changed().is_ok() {
            let started = Instant::now();
            self.follow_holder(&mut holder).await;
            if started.elapsed() > STABLE {
                failures = 0;
            }
            let current = holder.borrow().clone();
            let pause = self.after_failure(current, failures).await;
            failures += 1;
            tokio::select! {
                () = sleep(pause) => {}
                _ = holder.changed() => {}
            }
        }
    }

    /// Syncs with a holder, and takes what it pushes, until a call or the stream fails.
    async fn follow_holder(self: &Arc<Self>, holder: &mut watch::Receiver<Holder>) -> Option<()> {
        let changes = self.home().changes();
        let mut entries = changes
            .watch_store(LIST_INTERVAL)
            .ignoring_messages()
            .immediate();
        let mut chores = changes.watch_store(LIST_INTERVAL).ignoring_messages();
        let mut session = Session::new(holder.borrow().clone());
        let mut stream = None;
        let mut is_full = true;
        loop {
            if holder.has_changed().ok()? {
                let current = holder.borrow_and_update().clone();
                match current.epoch == session.holder.epoch {
                    true => session.holder = current,
                    false => session = Session::new(current),
                }
                stream = None;
            }
            session = self.sync_with(session, is_full).await?;
            let frames = match &mut stream {
                Some(frames) => frames,
                None => {
                    let current = session.holder.clone();
                    let request = self
                        .run_job(move |node| node.communities().subscription(&current))
                        .await?;
                    stream.insert(
                        self.daemon()
                            .subscribe(session.holder.address.clone(), request)
                            .await,
                    )
                }
            };
            entries.wake_at(session.wake, self.now());
            let mut received = Vec::new();
            is_full = tokio::select! {
                biased;
                count = frames.recv_many(&mut received, FRAMES_PER_ROUND) => {
                    if count == 0 {
                        // A call finds out whether the holder is gone, so that another takes over.
                        self.sync_with(Session::new(session.holder), true).await;
                        return None;
                    }
                    received.iter().for_each(|frame| session.note(frame));
                    false
                }
                _ = holder.changed() => {
                    holder.mark_changed();
                    true
                }
                () = entries.wait() => false,
                () = chores.wait() => true,
            };
            is_full |= session.wake.is_some_and(|wake| wake <= self.now());
        }
    }

    async fn sync_with(self: &Arc<Self>, mut session: Session, is_full: bool) -> Option<Session> {
        let node = Arc::clone(self);
        run_offloaded(async move {
            Box::pin(node.communities().sync(&mut session, is_full))
                .await
                .map(|()| session)
        })
        .await
    }

    /// Pushes the logs that this node holds to those who subscribe. `own` is its peer ID.
    pub async fn push_logs(self: &Arc<Self>, own: &str, mut new: mpsc::Receiver<NewSubscriber>) {
        let mut watcher = self.home().changes().watch_store(LIST_INTERVAL).immediate();
        let mut all = Subscribers::default();
        loop {
            let mut added = Vec::new();
            tokio::select! {
                () = watcher.wait(), if !all.is_empty() => {}
                count = new.recv_many(&mut added, usize::MAX) => if count == 0 { return },
            }
            let own = own.to_owned();
            let pushed = self.run_job(move |node| {
                added.into_iter().for_each(|one| all.add(&own, one));
                all.push(node.home().store().read()?.private()?, node.now())
                    .map(|()| all)
            });
            // After an error the streams end, and their subscribers come back.
            all = pushed.await.unwrap_or_default();
            if let Some(wake) = all.wake {
                watcher.wake_in(wake.saturating_duration_since(Instant::now()));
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
