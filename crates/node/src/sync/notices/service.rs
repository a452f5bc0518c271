//! The notice service: the task that delivers notices, receives them and reconciles mailboxes.
//!
//! The delivery queue is in the store, so delivery resumes after a crash. All other state here is
//! safe to lose, because mailboxes are reconciled again.

mod deliveries;
mod incoming;
mod outgoing;
mod rounds;
mod threads;

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use ourspace_protocol::{
    account::Account, announcement::Announcement, hash::sha256, machine::rng::Rng, message::Mail,
    notice::Notice, seams::Mailer, time::Millis, verify::KnownGrants,
};
use ourspace_store::NetworkStore;
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;

pub use self::threads::ThreadSync;
use self::{deliveries::Deliveries, outgoing::Outgoing, rounds::Rounds};
use crate::{
    HomeError,
    home::{Home, changes::Watcher},
    publishing::mailbox::kept,
    sync::network::{Clock, EventBus, NodeEvent},
};

/// The minimum interval between rounds of scheduled work.
const ROUND_INTERVAL: Duration = Duration::from_secs(1);
/// The minimum interval for refreshing the set of mailboxes that this node holds.
const REFRESH_INTERVAL: Millis = 10_000;
/// Capacity of the input channel.
const INPUT_CAPACITY: usize = 1024;
/// Messages processed per batch.
const BATCH: usize = 256;

/// An input to the notice service.
#[derive(Clone, Debug)]
pub enum Letter {
    /// An unverified mailbox message.
    Mail {
        /// The peer who sent it.
        from: String,
        /// Identifies the peer's subnet.
        origin: u64,
        /// The message.
        mail: Mail,
    },
    /// An announcement from a followed account.
    News(Arc<Announcement>),
    /// A peer holds the mailboxes of these accounts.
    Met {
        /// The peer.
        peer: String,
        /// The mailbox owners.
        accounts: Vec<Account>,
    },
}

/// The task that delivers and receives notices and reconciles mailboxes.
pub struct NoticeService {
    home: Arc<Home>,
    mailer: Arc<dyn Mailer>,
    clock: Clock,
    inputs: mpsc::Receiver<Letter>,
    events: EventBus,
    kept: BTreeSet<Account>,
    /// The revision of the follows when `kept` was read.
    revision: Option<i64>,
    deliveries: Deliveries,
    outgoing: Outgoing,
    rounds: Rounds,
    ingest_state: Arc<IngestState>,
    threads: Arc<ThreadSync>,
}

/// State for ingesting notices.
struct IngestState {
    /// Stored DHT entries, used to detect revocations.
    memory: Arc<NetworkStore>,
    known: std::sync::Mutex<KnownGrants>,
    /// Bytes received since the total size limit was last enforced.
    came: std::sync::atomic::AtomicU64,
}

impl std::fmt::Debug for NoticeService {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("NoticeService")
            .field("home", &self.home.path())
            .finish_non_exhaustive()
    }
}

impl NoticeService {
    /// Creates the service without starting it, and returns its input sender. Events are published
    /// to `events`.
    #[must_use]
    pub fn new(
        home: Arc<Home>,
        memory: Arc<NetworkStore>,
        mailer: Arc<dyn Mailer>,
        clock: Clock,
        events: EventBus,
    ) -> (Self, mpsc::Sender<Letter>) {
        let (give, inputs) = mpsc::channel(INPUT_CAPACITY);
        let mut seed = [0; 8];
        // If this fails, the only harm is the same choices on every start.
        getrandom::fill(&mut seed).unwrap_or_default();
        let rng = Rng::new(u64::from_le_bytes(seed));
        let now = clock();
        let ingest_state = Arc::new(IngestState {
            memory,
            known: KnownGrants::new().into(),
            came: 0.into(),
        });
        let service = Self {
            threads: ThreadSync::new(
                home.clone(),
                mailer.clone(),
                clock.clone(),
                events.clone(),
                ingest_state.clone(),
            ),
            home,
            mailer,
            clock,
            inputs,
            events,
            kept: BTreeSet::new(),
            revision: None,
            deliveries: Deliveries::default(),
            outgoing: Outgoing::default(),
            rounds: Rounds::new(now, rng),
            ingest_state,
        };
        (service, give)
    }

    /// Runs until canceled. Failures, such as a full disk, are retried.
    pub async fn run(mut self, stop: CancellationToken) {
        self.serve(stop).await;
    }

    /// Like [`run`](Self::run), but it can be called again after a panic, with the same input
    /// channel.
    pub async fn serve(&mut self, stop: CancellationToken) {
        let threads = self.threads();
        tokio::select! {
            () = self.serve_mailboxes(stop) => {}
            () = threads.collect_queued() => {}
        }
    }

    /// The part that fetches and serves threads.
    #[must_use]
    pub fn threads(&self) -> Arc<ThreadSync> {
        Arc::clone(&self.threads)
    }

    async fn serve_mailboxes(&mut self, stop: CancellationToken) {
        let mut watcher = self
            .home
            .changes()
            .watch_store(ROUND_INTERVAL)
            .ignoring_messages();
        let mut inputs = Vec::new();
        let mut events = self.events.hear();
        let own = self.home.account().ok();
        let mut done = self.run_due(&mut watcher).await;
        loop {
            if let Err(error) = done {
                tracing::warn!(%error, "could not process notifications");
                watcher.wake_in(Duration::ZERO);
            }
            watcher.wake_at(self.rounds.deadline(), self.now());
            done = tokio::select! {
                () = stop.cancelled() => return,
                came = self.inputs.recv_many(&mut inputs, BATCH) => match came {
                    0 => return,
                    _ => self.open(std::mem::take(&mut inputs)).await,
                },
                () = watcher.wait() => self.run_due(&mut watcher).await,
                // A new post may have notices to deliver.
                event = events.recv() => match event {
                    Ok(NodeEvent::Feed(account)) if Some(account) == own => self.deliver_due(self.now()).await,
                    _ => Ok(()),
                }
            };
        }
    }

    fn now(&self) -> Millis {
        (self.clock)()
    }

    fn refresh_kept(&mut self) -> Result<(), HomeError> {
        let revision = Some(self.home.store().read()?.follows_revision()?);
        if self.revision != revision {
            self.kept = kept(&self.home)?;
            self.revision = revision;
        }
        Ok(())
    }

    async fn run_due(&mut self, watcher: &mut Watcher) -> Result<(), HomeError> {
        let now = self.now();
        if self.rounds.kept_at <= now {
            self.rounds.kept_at = now + REFRESH_INTERVAL;
            self.refresh_kept()?;
        } else {
            watcher.wake_at(Some(self.rounds.kept_at), now);
        }
        self.deliver_due(now).await?;
        watcher.wake_at(
            self.home.store().read()?.next_notice_delivery()?,
            self.now(),
        );
        self.run_rounds(now).await
    }

    /// Processes a batch of inputs.
    async fn open(&mut self, inputs: Vec<Letter>) -> Result<(), HomeError> {
        let mut mail = Vec::new();
        for input in inputs {
            match input {
                Letter::Mail {
                    from,
                    origin,
                    mail: one,
                } => mail.push((from, origin, one)),
                Letter::News(announcement) => mail.extend(self.heard(&announcement)?),
                Letter::Met { peer, accounts } => {
                    self.refresh_kept()?;
                    self.met(peer, accounts).await?;
                }
            }
        }
        self.take(mail).await
    }

    /// Treats a followed account's announcement as a notice for any local mailboxes it concerns,
    /// since its author may go offline before delivering one.
    fn heard(&self, announcement: &Announcement) -> Result<Vec<incoming::Came>, HomeError> {
        let Ok(notice) = Notice::of(announcement.clone()) else {
            return Ok(Vec::new());
        };
        let mut targets = notice.targets();
        let sender = notice.sender();
        let reader = self.home.store().read()?;
        for matter in notice.matters(sender) {
            targets.extend(reader.told_of((sender, matter.item))?);
        }
        let kept = targets
            .into_iter()
            .filter(|target| self.kept.contains(target));
        let input = |target| Mail::Notice {
            target,
            record: announcement.record().get().to_bytes(),
            delta: announcement.delta().unwrap_or_default().to_vec(),
        };
        // Use the followed author as the origin, so that authors cannot crowd each other out.
        let mut origin = [0; 8];
        origin.copy_from_slice(&sha256(&sender.0)[..8]);
        let origin = u64::from_be_bytes(origin);
        Ok(kept
            .map(|target| (self.mailer.own(), origin, input(target)))
            .collect())
    }

    /// Sends messages within each peer's rate limit. The next reconciliation covers the rest.
    async fn send(&mut self, all: Vec<(String, Mail)>) {
        let now = self.now();
        let own = self.mailer.own();
        for (peer, mail) in all {
            if peer != own && self.outgoing.may(&peer, &mail, now) {
                self.mailer.send(peer, mail).await;
            }
        }
    }
}
