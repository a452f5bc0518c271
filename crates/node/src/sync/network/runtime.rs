//! The node's event loop.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use ourspace_platform::task::spawn_blocking;
use ourspace_protocol::{
    account::Account,
    announcement::Announcement,
    heads::{Heads, Insert},
    record::SignedRecord,
    time::Millis,
    verify::Verified,
};
use tokio::{
    sync::mpsc,
    task::{JoinError, JoinSet},
};
use tokio_util::sync::CancellationToken;

use super::{
    adapters::{Adapters, EventBus, Input, NodeEvent},
    announcements,
    announcements::Outcome,
    fetch_queue::Work,
    jobs::{Done, Tools},
    local_state::{self, Exposure, has_failed, is_outside},
    older, own_records,
    polling::Rounds,
    rate_limit::Shares,
    restore_sync::RestoreSync,
};
use crate::{
    HomeError,
    home::changes::{Startup, Watcher},
    identity::restore_guard,
    sync::{
        mirror,
        mirror::{Applied, MirrorError, Taken},
        replication_status,
    },
};

/// The minimum interval between maintenance rounds.
const MAINTENANCE_INTERVAL: Duration = Duration::from_secs(2);
/// Announcements applied per batch.
const APPLY_BATCH: usize = 64;
/// Maximum records buffered for retry after a failed write.
const MAX_UNWRITTEN: usize = 4_096;
/// Capacity of the input channel.
const INPUT_CAPACITY: usize = 1024;

/// The state of the node's event loop.
#[derive(Debug)]
pub struct Runtime {
    parts: Adapters,
    inputs: mpsc::Receiver<Input>,
    events: EventBus,
    own: Account,
    /// The accounts whose announcements are pushed here, and whether each is followed publicly.
    joined: BTreeMap<Account, Exposure>,
    work: Work,
    seen: local_state::Seen,
    rounds: Rounds,
    shares: Shares,
    /// Records that could not be written, newest last.
    unwritten: Vec<Verified<SignedRecord>>,
    /// The search for posts newer than a restored backup.
    restore_sync: Option<RestoreSync>,
    /// Whether peers have yet to be asked for records of this device.
    must_ask: bool,
    /// The running lookups of those.
    asking: JoinSet<()>,
    /// Whether the user's topic was joined without its heads, which were not to be announced yet.
    hides_heads: bool,
}

impl Runtime {
    /// Creates a runtime without starting it. Also returns its input sender and event bus.
    pub fn new(parts: Adapters) -> Result<(Self, mpsc::Sender<Input>, EventBus), HomeError> {
        let (give, inputs) = mpsc::channel(INPUT_CAPACITY);
        let events = EventBus::new();
        let own = parts.home.account()?;
        let must_ask = replication_status::was_mirrored(&parts.home.store().read()?)?;
        parts.home.changes().set_starting(Startup::Forks, must_ask);
        let runtime = Self {
            must_ask,
            asking: JoinSet::new(),
            hides_heads: false,
            restore_sync: RestoreSync::begin(&parts)?,
            parts,
            inputs,
            events: events.clone(),
            own,
            joined: BTreeMap::new(),
            work: Work::default(),
            seen: Default::default(),
            rounds: Rounds::new(&give, events.clone()),
            shares: Shares::new(own),
            unwritten: Vec::new(),
        };
        Ok((runtime, give, events))
    }

    /// Runs until canceled. Unfinished work restarts on the next run. Transient storage errors,
    /// such as a full disk, are retried.
    ///
    /// # Errors
    /// [`HomeError`] if the data directory cannot be read at startup.
    pub async fn run(mut self, stop: CancellationToken) -> Result<(), HomeError> {
        self.serve(stop).await
    }

    /// Like [`run`](Self::run), but it can be called again after an error or a panic, with the same
    /// input channel. The earlier call's token must be canceled, which ends its fetches.
    ///
    /// # Errors
    /// See [`run`](Self::run).
    pub async fn serve(&mut self, stop: CancellationToken) -> Result<(), HomeError> {
        self.work.shutdown().await;
        self.work = Work::default();
        self.recheck_all();
        let mut watcher = self.parts.home.changes().watch_all(MAINTENANCE_INTERVAL);
        self.reload().await?;
        if self.must_ask {
            self.asking
                .spawn(own_records::ask_at_startup(self.parts.clone(), self.own));
        }
        self.begin_jobs(&stop);
        self.maintain(&mut watcher).await;
        loop {
            self.begin_jobs(&stop);
            watcher.retry_if(
                self.restore_sync.is_some() || !self.unwritten.is_empty() || self.shares.has_held(),
            );
            let wait = self.until_job();
            tokio::select! {
                () = stop.cancelled() => break,
                input = self.inputs.recv() => match input {
                    Some(input) => watcher.retry_if(has_failed(self.input(input).await)),
                    None => break,
                },
                done = self.work.ended() => self.done(done).await,
                Some(_) = self.asking.join_next() => watcher.retry_if(has_failed(self.asked().await)),
                () = watcher.wait() => self.maintain(&mut watcher).await,
                () = tokio::time::sleep(wait) => {}
            }
        }
        self.asking.shutdown().await;
        self.work.shutdown().await;
        Ok(())
    }

    /// Fetches what a lookup of the user's own records has found, or announces what was waiting.
    async fn asked(&mut self) -> Result<(), HomeError> {
        self.must_ask = false;
        self.parts
            .home
            .changes()
            .set_starting(Startup::Forks, false);
        self.work.push(self.own, self.now());
        self.reload().await
    }

    /// Does the work that is due, and sets the next deadline.
    async fn maintain(&mut self, watcher: &mut Watcher) {
        watcher.retry_if(has_failed(self.reload().await));
        for account in self.parts.home.changes().take_providers() {
            self.work.hasten_retry(account, self.now());
        }
        self.apply_deferred().await;
        self.sync_after_restore().await;
        self.update_replication(None).await;
        let polled = self.rounds.start_due(&self.parts, watcher, self.now());
        self.resume_quiet(polled);
    }

    fn now(&self) -> Millis {
        (self.parts.clock)()
    }

    fn until_job(&self) -> Duration {
        let wake = self.work.wake();
        wake.map_or(Duration::MAX, |at| {
            Duration::from_millis(at.saturating_sub(self.now()))
        })
    }

    async fn input(&mut self, first: Input) -> Result<(), HomeError> {
        let mut batch = Vec::new();
        let mut changed = false;
        let mut next = Some(first);
        while let Some(input) = next {
            match input {
                Input::News(one) => batch.push(one),
                Input::Acknowledged(record) => self.update_replication(Some(*record)).await,
                Input::Changed => changed = true,
                Input::Again => {
                    changed = true;
                    self.recheck_all();
                }
                Input::Find(account, locations) => self.find(account, locations),
            }
            next = match batch.len() < APPLY_BATCH {
                true => self.inputs.try_recv().ok(),
                false => None,
            };
        }
        self.admit(&batch).await;
        if changed {
            self.reload().await?;
            if self
                .parts
                .home
                .store()
                .read()?
                .outdated(self.own)?
                .is_some()
            {
                // For example, this device was reauthorized.
                self.work.push(self.own, self.now());
            }
        }
        Ok(())
    }

    /// Applies announcements in arrival order, within each account's rate limit.
    async fn admit(&mut self, batch: &[Arc<Announcement>]) {
        for some in batch.chunk_by(announcements::go_together) {
            let now = self.now();
            let mut admitted = Vec::new();
            for one in some {
                match self.shares.admits(one.record(), now) {
                    true => admitted.push(Arc::clone(one)),
                    false => self.parts.push.count("news_held").await,
                }
            }
            for outcome in self.apply(admitted).await {
                let account = outcome.announcement.record().record().account;
                self.shares.charge(account, outcome.cost, self.now());
                self.applied(outcome).await;
            }
        }
    }

    async fn apply(&mut self, some: Vec<Arc<Announcement>>) -> Vec<Outcome> {
        if some.is_empty() {
            return Vec::new();
        }
        let home = Arc::clone(&self.parts.home);
        let applied = spawn_blocking(move || announcements::apply(&home, some));
        applied.await.unwrap_or_default()
    }

    async fn applied(
        &mut self,
        Outcome {
            announcement,
            applied,
            ..
        }: Outcome,
    ) {
        let account = announcement.record().record().account;
        let shown = match applied {
            Ok(Applied::Whole { .. }) => true,
            Ok(Applied::Fetch { early }) => {
                if announcement.delta().is_some() && account != self.own {
                    self.parts.push.count("deltas_not_applied").await;
                }
                !early.is_empty()
            }
            // A superseded record may be a fork of the user's, or a revoked device's late work.
            Ok(Applied::Nothing(Taken::Among(Insert::Older))) => {
                return self.work.push(account, self.now());
            }
            Ok(Applied::Nothing(_)) => return,
            Err(error) => {
                tracing::warn!(%account, %error, "could not apply an announcement");
                if let MirrorError::Store(_) = error {
                    let surplus = (self.unwritten.len() + 1).saturating_sub(MAX_UNWRITTEN);
                    self.unwritten.drain(..surplus);
                    self.unwritten.push(announcement.record().clone());
                }
                return;
            }
        };
        if self.joined.contains_key(&account) {
            self.parts.push.learnt(announcement).await;
        }
        self.work.notify_job(&account);
        if shown {
            self.events.tell(NodeEvent::Feed(account));
        }
        self.work.push(account, self.now());
    }

    /// Applies records that were held or could not be written. Peers consider them delivered.
    async fn apply_deferred(&mut self) {
        let mut records = std::mem::take(&mut self.unwritten);
        records.extend(self.shares.release(self.now()));
        let bare = |record| Announcement::of(record, None).ok().map(Arc::new);
        let some = records.into_iter().filter_map(bare).collect();
        for outcome in self.apply(some).await {
            self.applied(outcome).await;
        }
    }

    async fn sync_after_restore(&mut self) {
        if self.restore_sync.is_none() {
            // A fork can turn up at any time.
            self.restore_sync = RestoreSync::begin(&self.parts).unwrap_or_default();
        }
        let Some(restore_sync) = &mut self.restore_sync else {
            return;
        };
        if restore_sync.is_over(&self.parts).await {
            self.restore_sync = None;
            // Merging other devices' changes was deferred until now.
            self.work.push(self.own, self.now());
        } else if restore_sync.is_due() {
            self.find(self.own, Vec::new());
            if self.asking.is_empty() {
                let parts = self.parts.clone();
                let own = self.own;
                self.asking
                    .spawn(async move { own_records::ask(&parts, own).await });
            }
        }
    }

    /// Records whether a peer has the user's newest posts.
    async fn update_replication(&mut self, acknowledged: Option<Verified<SignedRecord>>) {
        let home = Arc::clone(&self.parts.home);
        let mirrors = Arc::clone(&self.parts.mirrors);
        let update = move || replication_status::update(&home, &*mirrors, acknowledged.as_ref());
        match spawn_blocking(update).await {
            Ok(Ok(true)) => self.events.tell(NodeEvent::Feed(self.own)),
            Ok(Err(error)) => {
                tracing::warn!(%error, "could not update which peers have your newest posts")
            }
            _ => {}
        }
    }

    fn find(&mut self, account: Account, locations: Vec<String>) {
        self.rounds
            .find(&self.parts, account, locations, self.now());
        self.work.push(account, self.now());
    }

    /// Resumes fetching a quiet follow only if data is missing, so a complete one sends no
    /// requests.
    fn resume_quiet(&mut self, quiet: Option<Account>) {
        let home = &self.parts.home;
        let lacks = |account: &Account| mirror::is_missing(home, *account).unwrap_or(true);
        if let Some(account) = quiet.filter(lacks) {
            self.work.push(account, self.now());
        }
    }

    /// Rechecks all follows for missing data.
    fn recheck_all(&mut self) {
        let now = self.now();
        for account in self.joined.keys().copied().chain(self.rounds.quiet()) {
            self.work.push(account, now);
        }
    }

    /// Picks up follows and posts that commands have changed.
    async fn reload(&mut self) -> Result<(), HomeError> {
        let home = Arc::clone(&self.parts.home);
        let seen = std::mem::take(&mut self.seen);
        let now = self.now();
        let looked = spawn_blocking(move || local_state::read(&home, &seen, now)).await;
        let Ok(state) = looked else {
            return Ok(());
        };
        let mut state = state?;
        if restore_guard::take_redated(&self.parts.home)? && self.joined.remove(&self.own).is_some()
        {
            self.parts.push.leave(self.own).await;
            state.follows = Some(local_state::follows(&self.parts.home, &state.seen)?);
        }
        self.rounds.set_named(state.named, self.now());
        let must_wait = self.must_ask || state.is_copy || state.has_held;
        if !self.joined.contains_key(&self.own) {
            self.hides_heads = state.has_held || must_wait && !state.outgoing.is_empty();
        }
        if let Some(follows) = state.follows {
            let was_pushed = |account: &Account| self.joined.contains_key(account);
            self.rounds.set_quiet(follows.quiet, was_pushed, now);
            self.subscribe(follows.pushed).await?;
        }
        self.seen = state.seen;
        if must_wait {
            return Ok(());
        }
        self.announce(state.outgoing).await?;
        if std::mem::take(&mut self.hides_heads) {
            let heads = self.parts.home.store().read()?.heads(self.own)?;
            for one in heads
                .iter()
                .flat_map(|head| Announcement::of(head.clone(), None))
            {
                self.parts.push.publish(Arc::new(one)).await;
            }
        }
        Ok(())
    }

    async fn announce(&mut self, outgoing: Vec<(i64, Arc<Announcement>)>) -> Result<(), HomeError> {
        if outgoing.is_empty() {
            return Ok(());
        }
        let mut numbers = Vec::with_capacity(outgoing.len());
        for (number, announcement) in outgoing {
            self.parts.push.publish(announcement).await;
            numbers.push(number);
        }
        self.events.tell(NodeEvent::Feed(self.own));
        // The node now owns delivery, and keeps checking that the DHT has the record.
        let home = Arc::clone(&self.parts.home);
        let removed = spawn_blocking(move || home.store().announced(&numbers));
        match removed.await {
            Ok(removed) => Ok(removed?),
            Err(_) => Ok(()),
        }
    }

    /// Joins and leaves gossip topics.
    async fn subscribe(
        &mut self,
        mut wanted: BTreeMap<Account, Exposure>,
    ) -> Result<(), HomeError> {
        let left = Vec::from_iter(self.joined.extract_if(.., is_outside(&wanted)));
        for (account, _) in left {
            self.parts.push.leave(account).await;
        }
        let new = Vec::from_iter(wanted.extract_if(.., is_outside(&self.joined)));
        for (account, exposure) in new {
            let heads = match self.hides_heads && account == self.own {
                true => Heads::new(),
                false => self.parts.home.store().read()?.heads(account)?,
            };
            let push = &self.parts.push;
            match exposure {
                Exposure::Listed => push.join(account, heads, account == self.own).await,
                Exposure::Open => push.subscribe(account, heads, false).await,
                Exposure::Guarded => push.subscribe(account, heads, true).await,
            }
            self.joined.insert(account, exposure);
            self.work.push(account, self.now());
        }
        Ok(())
    }

    fn begin_jobs(&mut self, stop: &CancellationToken) {
        let now = self.now();
        let parts = &self.parts;
        let rounds = &self.rounds;
        let events = &self.events;
        self.work.begin(now, stop, |account, announced| Tools {
            home: Arc::clone(&parts.home),
            transports: parts.transports.clone(),
            // Quiet follows are resolved only on their polling schedule.
            ways: match self.joined.contains_key(&account) {
                true => parts.ways.clone(),
                false => Vec::new(),
            },
            hints: rounds.hints(account),
            now,
            announced,
            events: events.clone(),
        });
    }

    async fn done(&mut self, done: Result<Option<Done>, JoinError>) {
        let Ok(Some(done)) = done else {
            return;
        };
        if done.new {
            self.events.tell(NodeEvent::Feed(done.account));
        }
        self.work.done(&done, self.now());
        if done.missing {
            self.events.tell(NodeEvent::Waiting(done.account));
        }
        has_failed(older::announce(&self.parts, done.account).await);
    }
}
