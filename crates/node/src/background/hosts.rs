//! The background service that keeps the user's mirrors up to date.

use std::{
    collections::BTreeSet,
    sync::Arc,
    time::{Duration, Instant},
};

use futures::{StreamExt as _, stream::FuturesUnordered};
use ourspace_protocol::{
    backoff::Backoff,
    host::{Action, Refusal, Request, Response},
    limits::CLOCK_SKEW,
};

use super::run_offloaded;
use crate::{
    api::Node,
    hosting::{
        HostCall, HostError, HostState, NodeAddresses,
        client::{self, Host, alert_rules::Outline, backup_schedule::Schedule},
    },
    identity::Identity,
    messages::unmirrored,
    sync::replication_status,
};

/// The pause between equal requests doubles from this.
const MIN_INTERVAL: Duration = Duration::from_secs(1);
/// Its maximum while a mirror downloads, while it has a problem, and otherwise.
const SYNCING_INTERVAL: Duration = Duration::from_secs(8);
const RETRY_INTERVAL: Duration = Duration::from_secs(30);
const REMOVED_INTERVAL: Duration = Duration::from_secs(256);
const IDLE_INTERVAL: Duration =
    Duration::from_mins(if ourspace_platform::IN_BROWSER { 5 } else { 1 });
/// How often a removed mirror is tried before it is forgotten: for about an hour.
const LEAVE_ATTEMPTS: u32 = 120;

/// How long a replaced mirror must have been connected, to hand over the notices and messages that it holds.
const HANDOVER: Duration = Duration::from_secs(55);

/// The last request to a mirror.
#[derive(Clone, Copy)]
struct Attempt {
    /// The request's fingerprint, the pairing, and whether the mirror was connected.
    inputs: ([u8; 32], [u8; 32], bool),
    /// Since when the mirror is connected.
    connected: Option<Instant>,
    repeats: u32,
    next: Instant,
}

impl Node {
    pub(super) async fn watch_hosts(self: &Arc<Self>) {
        tokio::join!(self.watch_each_host(), self.watch_listed_mirror());
    }

    /// Runs one loop for each mirror, so that an unreachable one delays no other.
    async fn watch_each_host(self: &Arc<Self>) {
        let mut watcher = self.home().changes().watch_store(MIN_INTERVAL);
        watcher.set_dormant(true);
        let mut loops = FuturesUnordered::new();
        let mut running = BTreeSet::new();
        loop {
            let hosts = self
                .run_job(|node| client::hosts(&node.home().store().read()?))
                .await;
            watcher.retry_if(hosts.is_none());
            for Host { peer, .. } in hosts.unwrap_or_default() {
                if running.insert(peer.clone()) {
                    loops.push(async move {
                        tokio::select! {
                            () = self.watch_host(&peer) => {}
                            _ = self.watch_host_backup(&peer) => {}
                            _ = self.watch_host_attachments(&peer) => {}
                        }
                        peer
                    });
                }
            }
            tokio::select! {
                () = watcher.wait() => {}
                Some(peer) = loops.next() => { running.remove(&peer); }
            }
        }
    }

    /// Returns once the mirror is forgotten.
    async fn watch_host(self: &Arc<Self>, peer: &str) {
        let mut watcher = self.home().changes().watch_all(MIN_INTERVAL);
        let mut last = None;
        loop {
            let id = peer.to_owned();
            let node = Arc::clone(self);
            match run_offloaded(Box::pin(async move { node.sync_host(&id, last).await })).await {
                Some(None) => return,
                Some(attempt) => last = attempt,
                None => last = None,
            }
            watcher.wake_in(last.map_or(RETRY_INTERVAL, |last| last.next - Instant::now()));
            watcher.wait().await;
        }
    }

    /// Sends the current request if it has changed or is due again.
    async fn sync_host(
        &self,
        peer: &str,
        last: Option<Attempt>,
    ) -> Result<Option<Attempt>, HostError> {
        let reader = self.home().store().read()?;
        let own = self.account();
        let Some(host) = client::hosts(&reader)?
            .into_iter()
            .find(|one| one.peer == peer)
        else {
            return Ok(None);
        };
        let (request, _) = host.request(&reader, own)?;
        let fingerprint = client::fingerprint(&reader, own, &request)?;
        let is_replaced = host.is_replaced(&reader, own)?;
        let unreplicated = replication_status::pending(&reader, own)?;
        drop(reader);
        let node: NodeAddresses = self.host_call(HostCall::Addresses)?;

        let connected = node.connected.contains(&host.peer).then(|| {
            last.and_then(|last| last.connected)
                .unwrap_or_else(Instant::now)
        });
        let inputs = (fingerprint, host.code, connected.is_some());
        let has_outcome = host.answered == inputs.0 || host.failure.is_some();
        let last = last.filter(|last| has_outcome && last.inputs == inputs);
        if last.is_some_and(|last| Instant::now() < last.next) {
            return Ok(last);
        }
        let repeats = last.map_or(0, |last| last.repeats.saturating_add(1));
        let mut new = self.exchange(host.clone(), &request, fingerprint).await?;
        new.track_outage(self.now());
        if let Some(signed) =
            unreplicated.filter(|_| new.failure.is_none() && new.response.has_root)
        {
            replication_status::note(self.home(), signed)?;
        }
        if new.response.backups_off && new.failure.is_none() && !new.backup.is_chosen {
            new.backup = Schedule::default();
        }
        new.leaving |= is_replaced && connected.is_some_and(|since| since.elapsed() >= HANDOVER);
        let has_left = host.leaving && !new.is_unreachable()
            || is_replaced && new.is_gone
            || (host.leaving || is_replaced) && repeats >= LEAVE_ATTEMPTS;
        let backoff = |max| Backoff::new(MIN_INTERVAL, max).delay(repeats);
        let state = new.feed_state(&self.home().store().read()?, own)?;
        if state <= HostState::Undelivered
            && !host.leaving
            && unmirrored::clear(self.home())?
            && let Some(messenger) = self.daemon().messenger()
        {
            messenger.notify();
        }
        let mut pause = match state {
            HostState::Synced | HostState::Undelivered => IDLE_INTERVAL,
            HostState::Syncing => backoff(SYNCING_INTERVAL),
            HostState::Removed => backoff(REMOVED_INTERVAL),
            _ => backoff(RETRY_INTERVAL),
        };
        if let Some(since) = connected.filter(|_| is_replaced) {
            pause = pause.min(HANDOVER.saturating_sub(since.elapsed()).max(MIN_INTERVAL));
        }
        if has_left || new != host {
            // A change in the meantime wins, and the request is repeated.
            let replace = |stored: Option<Host>| match stored == Some(host) {
                true => (!has_left).then_some(new),
                false => {
                    pause = MIN_INTERVAL;
                    stored
                }
            };
            self.home()
                .store()
                .write(|writer| client::update(writer, peer, replace))?;
            self.refresh_clients();
        }
        self.hosts().announce_locations(&[]);
        self.hosts().announce_website();
        Ok(Some(Attempt {
            connected,
            inputs,
            repeats,
            next: Instant::now() + pause,
        }))
    }

    /// Sends a request, and then the alert rules if the mirror's are outdated.
    async fn send_with_rules(&self, host: &Host, request: &Request) -> Result<Response, HostError> {
        let mut response = self.exchange_with_host(host, request).await?;
        let reader = self.home().store().read()?;
        if response.has_calls
            && response.rules != request.rules
            && let Some(outline) =
                Outline::read(&reader, self.account(), host.contacts)?.filter(|_| !host.leaving)
        {
            let rules = outline.complete(&reader, &Identity::load(self.home())?)?;
            drop(reader);
            Response {
                rules: response.rules,
                alert_problem: response.alert_problem,
                ..
            } = self.send_action(host, Action::Rules(rules)).await?;
        }
        Ok(response)
    }

    async fn exchange(
        &self,
        mut host: Host,
        request: &Request,
        fingerprint: [u8; 32],
    ) -> Result<Host, HostError> {
        let failure = match self.send_with_rules(&host, request).await {
            Ok(Response {
                refused: Some(refusal),
                backups_until,
                ..
            }) => {
                host.response.backups_until = backups_until;
                Some(refusal)
            }
            Ok(mut response) => {
                return Ok(Host {
                    // Without the time, equal responses need no write.
                    is_behind: response
                        .time
                        .take()
                        .is_some_and(|time| time < self.now().saturating_sub(CLOCK_SKEW)),
                    response,
                    answered: fingerprint,
                    failure: None,
                    ..host
                });
            }
            Err(HostError::Refused(refusal)) => Some(refusal),
            Err(HostError::Unreachable) => Some(Refusal::Other),
            Err(error) => return Err(error),
        };
        Ok(Host { failure, ..host })
    }
}
