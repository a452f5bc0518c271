//! The daemon's background checks. Each has its own loop, so that a slow website cannot delay a
//! payment's confirmation.

mod account;
mod alerts;
mod communities;
mod connections;
mod drafts;
mod events;
mod export;
mod host_attachments;
mod host_backups;
mod hosted;
mod hosts;
mod inheritance;
mod links;
mod listed_mirror;
mod names;
mod own_feed;
mod payments;
mod returning;
mod waiting;
mod website;

use std::{sync::Arc, time::Duration};

use ourspace_platform::{IN_BROWSER, task::offload};
use ourspace_protocol::seams::BoxFuture;
use tokio::sync::broadcast::Receiver;
use tokio_util::sync::CancellationToken;

use crate::{api::Node, sync::network::NodeEvent};

/// The minimum interval between syncs of friends that no event has caused.
const FRIEND_INTERVAL: Duration = Duration::from_secs(2);
/// How long events are collected before they are handled.
const DEBOUNCE: Duration = Duration::from_millis(500);

/// A background check.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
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
    /// Follows moves, reviews devices, and syncs preferences and answers to events.
    Account,
    /// Makes the automatic backups.
    Backups,
    /// Keeps the user's always-on mirrors up to date, and syncs invitation links and communities.
    Hosts,
    /// Sends phone alerts. On a mirror, it also applies the quotas, and syncs communities with other mirrors.
    Alerts,
    /// Reads from and sends to Bluesky, Mastodon and Nostr.
    Connections,
    /// Publishes scheduled articles, and what waits at the gate.
    Drafts,
    /// Updates the website's folder.
    Website,
}

impl Node {
    /// Runs one check until `stop`. Its state is in the store, so it can be restarted after a panic.
    pub async fn run_check(self: Arc<Self>, check: BackgroundCheck, stop: CancellationToken) {
        let Some(events) = self.daemon().events() else {
            return;
        };
        let work = async {
            if matches!(
                check,
                BackgroundCheck::Payments | BackgroundCheck::Connections | BackgroundCheck::Drafts
            ) {
                // Their queues may turn out to be those of a copy.
                self.home().changes().started().await;
            }
            match check {
                BackgroundCheck::Friends => {
                    tokio::join!(self.watch_own_feed(), self.watch_friends(events.hear()));
                }
                BackgroundCheck::Account => {
                    tokio::join!(
                        self.watch_account(),
                        self.watch_return(),
                        self.watch_events()
                    );
                }
                BackgroundCheck::Hosts => {
                    tokio::join!(
                        self.watch_hosts(),
                        self.watch_links(),
                        self.watch_inheritance(),
                        self.watch_communities()
                    );
                }
                BackgroundCheck::Drafts => {
                    tokio::join!(
                        self.watch_drafts(),
                        self.watch_waiting(),
                        self.watch_group_messages()
                    );
                }
                BackgroundCheck::Payments => self.watch_payments(events.hear()).await,
                BackgroundCheck::Names => self.watch_names(events.hear()).await,
                _ => self.desktop_check(check, &stop).await,
            }
        };
        stop.run_until_cancelled(work).await;
    }

    /// The checks that a browser cannot run. An `async fn` would link their code there too.
    fn desktop_check<'a>(
        self: &'a Arc<Self>,
        check: BackgroundCheck,
        stop: &'a CancellationToken,
    ) -> BoxFuture<'a, ()> {
        if IN_BROWSER {
            return Box::pin(async {});
        }
        match check {
            BackgroundCheck::Export => Box::pin(self.watch_export(stop)),
            BackgroundCheck::Backups => Box::pin(self.watch_backups()),
            BackgroundCheck::Alerts
                if self
                    .home()
                    .is_mirror_only()
                    .is_ok_and(|is_mirror| is_mirror) =>
            {
                Box::pin(async {
                    tokio::join!(self.watch_hosted(), self.watch_communities());
                })
            }
            BackgroundCheck::Alerts => Box::pin(self.watch_alerts()),
            BackgroundCheck::Connections => Box::pin(self.watch_connections()),
            BackgroundCheck::Website => Box::pin(self.watch_website(stop)),
            BackgroundCheck::Friends
            | BackgroundCheck::Account
            | BackgroundCheck::Hosts
            | BackgroundCheck::Payments
            | BackgroundCheck::Names
            | BackgroundCheck::Drafts => Box::pin(async {}),
        }
    }

    /// Events are not debounced here, so that an encrypted post shows as soon as a public one.
    async fn watch_friends(self: &Arc<Self>, mut events: Receiver<NodeEvent>) {
        let mut watcher = self.home().changes().watch_store(FRIEND_INTERVAL);
        loop {
            let node = Arc::clone(self);
            let synced = run_offloaded(async move { node.friends().sync_online().await });
            watcher.retry_if(synced.await.is_none());
            tokio::select! {
                () = watcher.wait() => {}
                _ = events.recv() => {}
            }
            events = events.resubscribe();
        }
    }

    /// Runs a job on a blocking thread; `None` if it fails. A panic is passed on to the supervisor.
    async fn run_job<T: Send + 'static, E: std::fmt::Display>(
        self: &Arc<Self>,
        job: impl FnOnce(&Self) -> Result<T, E> + Send + 'static,
    ) -> Option<T> {
        let node = Arc::clone(self);
        run_offloaded(async move { job(&node) }).await
    }
}

/// Runs a job that blocks and also waits for the network.
async fn run_offloaded<T: Send + 'static, E: std::fmt::Display>(
    job: impl Future<Output = Result<T, E>> + Send + 'static,
) -> Option<T> {
    let log = |error: &E| tracing::debug!(%error, "a background check failed");
    match offload(async move { job.await.inspect_err(log).ok() }).await {
        Ok(result) => result,
        Err(error) => std::panic::resume_unwind(error.try_into_panic().ok()?),
    }
}
