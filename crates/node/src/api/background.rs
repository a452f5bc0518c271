//! The daemon's periodic work for payments, names and friends.
//!
//! They have a loop each, so that a slow website cannot delay a confirmation.

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use ourspace_protocol::{account::Account, time::Millis};
use tokio::{
    sync::broadcast::{Receiver, error::RecvError},
    time::{Instant, sleep, timeout_at},
};
use tokio_util::sync::CancellationToken;

use super::node::Node;
use crate::{
    chains,
    names::{LookupError, check},
    network::NodeEvent,
    payments::{PayError, Status, ledger, tips, track::PROPAGATION},
};

/// How often payments are looked at. Commands do not report theirs.
const PAYMENT_INTERVAL: Duration = Duration::from_secs(10);
/// How often the claims of all follows are looked at. Each name has its own time for a lookup.
const NAME_INTERVAL: Duration = Duration::from_secs(3_600);
/// How often friends are synced without an event, for changes that commands have made.
const FRIEND_INTERVAL: Duration = Duration::from_secs(2);
/// How long events are collected before they are handled.
const DEBOUNCE: Duration = Duration::from_millis(500);
/// A payment that is older (ten minutes), or has failed, is checked only every 30th time.
const RECENT: Millis = 600_000;
const SLOW_ROUNDS: u64 = 30;

impl Node {
    /// Tracks pending payments, checks received tips, verifies names, syncs friends, follows moves, updates the exported folder and makes backups,
    /// until `stop`. It calls no RPC endpoint before the user has used a payment feature.
    pub async fn run_background_checks(self, stop: CancellationToken) {
        let Some(events) = self.daemon().events().cloned() else {
            return;
        };
        let node = Arc::new(self);
        let work = async {
            tokio::join!(
                node.watch_payments(events.hear()),
                node.watch_names(events.hear()),
                node.watch_friends(events.hear()),
                node.watch_export(&stop),
                node.watch_account(),
                node.watch_backups()
            )
        };
        stop.run_until_cancelled(work).await;
    }

    /// Events are not debounced here, so that an encrypted post shows as soon as a public one.
    async fn watch_friends(self: &Arc<Self>, mut events: Receiver<NodeEvent>) {
        loop {
            self.run_job(Self::sync_friends).await;
            if let Ok(Err(RecvError::Closed)) =
                timeout_at(Instant::now() + FRIEND_INTERVAL, events.recv()).await
            {
                return;
            }
            events = events.resubscribe();
        }
    }

    async fn watch_payments(self: &Arc<Self>, mut events: Receiver<NodeEvent>) {
        let own = self.account();
        let mut notified = true;
        for round in 0.. {
            self.run_job(move |node| node.check_payments(round, notified))
                .await;
            let deadline = Instant::now() + PAYMENT_INTERVAL;
            let for_us = |event| (event == NodeEvent::Notices(own)).then_some(own);
            notified = changed(&mut events, deadline, for_us)
                .await
                .is_none_or(|all| !all.is_empty());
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

    pub(super) async fn run_job<E: std::fmt::Display>(
        self: &Arc<Self>,
        job: impl FnOnce(&Self) -> Result<(), E> + Send + 'static,
    ) {
        let node = Arc::clone(self);
        let done = tokio::task::spawn_blocking(move || {
            if let Err(error) = job(&node) {
                tracing::debug!(%error, "a background check failed");
            }
        });
        if let Err(error) = done.await {
            tracing::error!(%error, "a background check stopped");
        }
    }

    fn check_payments(&self, round: u64, notified: bool) -> Result<(), PayError> {
        if notified {
            tips::collect(self.home())?;
        }
        let (online, reader) = (self.online()?, self.home().store().read()?);
        if !chains::in_use(&reader)? {
            return Ok(());
        }
        let (open, chains) = (ledger::open(&reader)?, chains::all(&reader)?);
        let due = tips::unconfirmed(&reader, Some(online.now))?;
        drop(reader);
        let mut changed = false;
        for payment in open {
            let (status, age) = (
                payment.progress.status,
                online.now.saturating_sub(payment.progress.since),
            );
            if round.is_multiple_of(SLOW_ROUNDS) || status == Status::Pending && age < RECENT {
                let refreshed = self.refresh_payment(payment, round == 0 || age > PROPAGATION / 4);
                changed |= refreshed.is_ok_and(|payment| payment.progress.status != status);
            }
        }
        for chain in &chains {
            changed |= tips::check(online, chain, &due)?;
        }
        if changed {
            self.refresh_clients();
        }
        Ok(())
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
