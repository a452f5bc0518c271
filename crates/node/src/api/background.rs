//! The daemon's background checks. Each has its own loop, so that a slow website cannot delay a
//! payment's confirmation.

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use ourspace_protocol::{account::Account, time::Millis};
use tokio::{
    sync::broadcast::{Receiver, error::RecvError},
    task::JoinSet,
    time::{Instant, sleep, timeout_at},
};
use tokio_util::sync::CancellationToken;

use super::node::Node;
use crate::{
    payments::{
        PayError, Status, chains, ledger,
        names::{LookupError, check},
        tips,
        track::PROPAGATION,
    },
    sync::network::NodeEvent,
};

/// How often recent pending payments are checked.
const PAYMENT_INTERVAL: Duration = Duration::from_secs(10);
/// How often the claims of all follows are looked at. Each name has its own time for a lookup.
const NAME_INTERVAL: Duration = Duration::from_secs(3_600);
/// The minimum interval between syncs of friends that no event has caused.
const FRIEND_INTERVAL: Duration = Duration::from_secs(2);
/// How long events are collected before they are handled.
const DEBOUNCE: Duration = Duration::from_millis(500);
/// A payment that is older (ten minutes), or has failed, is checked at the slow interval.
const RECENT: Millis = 600_000;
const SLOW_INTERVAL: Duration = Duration::from_mins(5);

/// A background check.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum BackgroundCheck {
    /// Tracks pending payments and checks received tips. It signs nothing, and calls no RPC endpoint
    /// before the user has used a payment feature.
    Payments,
    /// Verifies the names that profiles claim.
    Names,
    /// Decrypts what arrives, and publishes keys and relays.
    Friends,
    /// Updates the exported folder.
    Export,
    /// Follows moves, reviews devices and syncs preferences.
    Account,
    /// Makes the automatic backups.
    Backups,
    /// Keeps the user's always-on mirrors up to date.
    Hosts,
    /// Sends phone alerts.
    Alerts,
    /// Reads from and sends to Bluesky, Mastodon and Nostr.
    Connections,
    /// Publishes scheduled articles.
    Drafts,
    /// Updates the website's folder.
    Website,
}

/// What a round of payment checks covers.
#[derive(Clone, Copy)]
struct PaymentRound {
    is_first: bool,
    includes_old: bool,
    has_notices: bool,
}

impl Node {
    /// Runs every [`BackgroundCheck`] until `stop`, for a program that has no supervisor.
    pub async fn run_background_checks(self, stop: CancellationToken) {
        use BackgroundCheck::{
            Account, Alerts, Backups, Connections, Drafts, Export, Friends, Hosts, Names, Payments,
            Website,
        };
        let (node, mut tasks) = (Arc::new(self), JoinSet::new());
        let stop = stop.child_token();
        let _cancel = stop.clone().drop_guard();
        for check in [
            Payments,
            Names,
            Friends,
            Export,
            Account,
            Backups,
            Hosts,
            Alerts,
            Connections,
            Drafts,
            Website,
        ] {
            let (node, stop) = (Arc::clone(&node), stop.clone());
            tasks.spawn(async move {
                while tokio::spawn(Arc::clone(&node).run_check(check, stop.clone()))
                    .await
                    .is_err()
                {
                    sleep(FRIEND_INTERVAL).await;
                }
            });
        }
        tasks.join_all().await;
    }

    /// Runs one check until `stop`. Its state is in the store, so it can be restarted after a panic.
    pub async fn run_check(self: Arc<Self>, check: BackgroundCheck, stop: CancellationToken) {
        let Some(events) = self.daemon().events() else {
            return;
        };
        let work = async {
            match check {
                BackgroundCheck::Payments => self.watch_payments(events.hear()).await,
                BackgroundCheck::Names => self.watch_names(events.hear()).await,
                BackgroundCheck::Friends => self.watch_friends(events.hear()).await,
                BackgroundCheck::Export => self.watch_export(&stop).await,
                BackgroundCheck::Account => self.watch_account().await,
                BackgroundCheck::Backups => self.watch_backups().await,
                BackgroundCheck::Hosts => self.watch_hosts().await,
                BackgroundCheck::Alerts => self.watch_alerts().await,
                BackgroundCheck::Connections => self.watch_connections().await,
                BackgroundCheck::Drafts => self.watch_drafts().await,
                BackgroundCheck::Website => self.watch_website(&stop).await,
            }
        };
        stop.run_until_cancelled(work).await;
    }

    /// Events are not debounced here, so that an encrypted post shows as soon as a public one.
    async fn watch_friends(self: &Arc<Self>, mut events: Receiver<NodeEvent>) {
        let mut watcher = self.home().changes().watch_store(FRIEND_INTERVAL);
        loop {
            watcher.retry_if(self.run_job(Self::sync_friends).await.is_none());
            tokio::select! {
                () = watcher.wait() => {}
                _ = events.recv() => {}
            }
            events = events.resubscribe();
        }
    }

    async fn watch_payments(self: &Arc<Self>, mut events: Receiver<NodeEvent>) {
        let notices = NodeEvent::Notices(self.account());
        // A payment that was just made is still tracked by its command or page.
        let watcher = self.home().changes().watch_store(PAYMENT_INTERVAL);
        let mut watcher = watcher.with_debounce(PAYMENT_INTERVAL / 2);
        let (mut has_notices, mut checked_old) = (true, None::<Instant>);
        loop {
            let round = PaymentRound {
                is_first: checked_old.is_none(),
                includes_old: checked_old.is_none_or(|at| at.elapsed() >= SLOW_INTERVAL),
                has_notices,
            };
            if round.includes_old {
                checked_old = Some(Instant::now());
            }
            let delay = self.run_job(move |node| node.check_payments(round)).await;
            watcher.wake_in(delay.unwrap_or_default());
            watcher.wake_in(
                self.run_job(Self::send_payment_notices)
                    .await
                    .unwrap_or(SLOW_INTERVAL),
            );
            has_notices = tokio::select! {
                () = watcher.wait() => false,
                () = async { while events.recv().await.is_ok_and(|event| event != notices) {} } => true,
            };
            if has_notices {
                sleep(DEBOUNCE).await;
                events = events.resubscribe();
            }
        }
    }

    async fn watch_names(self: &Arc<Self>, mut events: Receiver<NodeEvent>) {
        loop {
            self.run_job(|node| node.check_names(node.known_accounts()?))
                .await;
            let deadline = Instant::now() + NAME_INTERVAL;
            let of_feed = |event| match event {
                NodeEvent::Feed(account) => Some(account),
                _ => None,
            };
            while Instant::now() < deadline {
                let accounts = changed(&mut events, deadline, of_feed).await;
                self.run_job(|node| match accounts {
                    Some(accounts) => node.check_names(accounts),
                    None => node.check_names(node.known_accounts()?),
                })
                .await;
            }
        }
    }

    /// Runs a job on a blocking thread; `None` if it fails. A panic is passed on to the supervisor.
    pub(super) async fn run_job<T: Send + 'static, E: std::fmt::Display>(
        self: &Arc<Self>,
        job: impl FnOnce(&Self) -> Result<T, E> + Send + 'static,
    ) -> Option<T> {
        let node = Arc::clone(self);
        let log = |error: &E| tracing::debug!(%error, "a background check failed");
        match tokio::task::spawn_blocking(move || job(&node).inspect_err(log).ok()).await {
            Ok(result) => result,
            Err(error) => std::panic::resume_unwind(error.try_into_panic().ok()?),
        }
    }

    /// Returns the time until the next check is due.
    fn check_payments(&self, round: PaymentRound) -> Result<Duration, PayError> {
        if round.has_notices {
            tips::collect(self.home())?;
        }
        let (online, reader) = (self.online()?, self.home().store().read()?);
        if !chains::in_use(&reader)? {
            return Ok(Duration::MAX);
        }
        let (open, chains) = (ledger::open(&reader)?, chains::all(&reader)?);
        let mut due = tips::unconfirmed(&reader, None)?;
        drop(reader);
        due.retain(|one| chains.iter().any(|chain| chain.id() == one.tip.chain_id));
        let mut delay = due.first().map_or(Duration::MAX, |tip| {
            Duration::from_millis(tip.next_check.saturating_sub(online.now))
        });
        due.retain(|tip| tip.next_check <= online.now);
        let mut changed = false;
        for payment in open {
            let (status, age) = (
                payment.progress.status,
                online.now.saturating_sub(payment.progress.since),
            );
            let is_recent = status == Status::Pending && age < RECENT;
            delay = delay.min(if is_recent {
                PAYMENT_INTERVAL
            } else {
                SLOW_INTERVAL
            });
            if is_recent || round.includes_old {
                let refreshed =
                    self.refresh_payment(payment, round.is_first || age > PROPAGATION / 4);
                changed |= refreshed.is_ok_and(|payment| payment.progress.status != status);
            }
        }
        for chain in &chains {
            changed |= tips::check(online, chain, &due)?;
        }
        if changed {
            self.refresh_clients();
        }
        Ok(delay)
    }

    fn known_accounts(&self) -> Result<BTreeSet<Account>, LookupError> {
        let follows = self.home().store().read()?.follows()?;
        let accounts = follows.iter().map(|follow| follow.account);
        Ok(accounts.chain([self.account()]).collect())
    }

    fn check_names(&self, accounts: BTreeSet<Account>) -> Result<(), LookupError> {
        for account in accounts {
            if check::verify_claims(self.online()?, account)? {
                self.refresh_clients();
            }
        }
        Ok(())
    }
}

/// Waits for a relevant event or the deadline, and returns the accounts of the events that follow
/// closely. `None` if events were missed.
async fn changed(
    events: &mut Receiver<NodeEvent>,
    mut deadline: Instant,
    relevant: impl Fn(NodeEvent) -> Option<Account>,
) -> Option<BTreeSet<Account>> {
    let mut accounts = BTreeSet::new();
    while let Ok(event) = timeout_at(deadline, events.recv()).await {
        match event.map(&relevant) {
            Ok(None) => {}
            Ok(Some(account)) => {
                accounts.insert(account);
                deadline = deadline.min(Instant::now() + DEBOUNCE);
            }
            Err(RecvError::Lagged(_) | RecvError::Closed) => {
                sleep(PAYMENT_INTERVAL).await;
                *events = events.resubscribe();
                return None;
            }
        }
        if Instant::now() >= deadline {
            break;
        }
    }
    Some(accounts)
}
