//! Tracks pending payments, and checks received tips.

use std::{sync::Arc, time::Duration};

use ourspace_protocol::time::Millis;
use tokio::{
    sync::broadcast::Receiver,
    time::{Instant, sleep},
};

use super::{DEBOUNCE, run_offloaded};
use crate::{
    api::Node,
    payments::{PayError, Status, chains, ledger, tips, track::PROPAGATION},
    sync::network::NodeEvent,
};

/// How often recent pending payments are checked.
const PAYMENT_INTERVAL: Duration = Duration::from_secs(10);
/// A payment that is older (ten minutes), or has failed, is checked at the slow interval.
const RECENT: Millis = 600_000;
const SLOW_INTERVAL: Duration = Duration::from_mins(5);

/// What a round of payment checks covers.
#[derive(Clone, Copy)]
struct PaymentRound {
    is_first: bool,
    includes_old: bool,
    has_notices: bool,
}

impl Node {
    pub(super) async fn watch_payments(self: &Arc<Self>, mut events: Receiver<NodeEvent>) {
        let notices = NodeEvent::Notices(self.account());
        // A payment that was just made is still tracked by its command or page.
        let watcher = self
            .home()
            .changes()
            .watch_store(PAYMENT_INTERVAL)
            .ignoring_messages();
        let mut watcher = watcher.with_debounce(PAYMENT_INTERVAL / 2);
        let mut has_notices = true;
        let mut checked_old = None::<Instant>;
        loop {
            let round = PaymentRound {
                is_first: checked_old.is_none(),
                includes_old: checked_old.is_none_or(|at| at.elapsed() >= SLOW_INTERVAL),
                has_notices,
            };
            if round.includes_old {
                checked_old = Some(Instant::now());
            }
            let delay = run_offloaded(Arc::clone(self).check_payments(round)).await;
            watcher.wake_in(delay.unwrap_or_default());
            watcher.wake_in(
                self.run_job(|node| node.payments().send_payment_notices())
                    .await
                    .unwrap_or(SLOW_INTERVAL),
            );
            has_notices = tokio::select! {
                // A failed round may not have collected its notices.
                () = watcher.wait() => has_notices && delay.is_none(),
                () = async { while events.recv().await.is_ok_and(|event| event != notices) {} } => true,
            };
            if has_notices {
                sleep(DEBOUNCE).await;
                events = events.resubscribe();
            }
        }
    }

    /// Returns the time until the next check is due.
    async fn check_payments(self: Arc<Self>, round: PaymentRound) -> Result<Duration, PayError> {
        if round.has_notices {
            tips::collect(self.home())?;
        }
        let online = self.online_async()?;
        let reader = self.home().store().read()?;
        if !chains::in_use(&reader)? {
            return Ok(Duration::MAX);
        }
        let open = ledger::open(&reader)?;
        let chains = chains::all(&reader)?;
        let mut due = tips::unconfirmed(&reader, None)?;
        drop(reader);
        due.retain(|one| chains.iter().any(|chain| chain.id() == one.tip.chain_id));
        let mut delay = due.first().map_or(Duration::MAX, |tip| {
            Duration::from_millis(tip.next_check.saturating_sub(online.now))
        });
        due.retain(|tip| tip.next_check <= online.now);
        let mut changed = false;
        for payment in open {
            let status = payment.progress.status;
            let age = online.now.saturating_sub(payment.progress.since);
            let is_recent = status == Status::Pending && age < RECENT;
            delay = delay.min(if is_recent {
                PAYMENT_INTERVAL
            } else {
                SLOW_INTERVAL
            });
            if is_recent || round.includes_old {
                let resend = round.is_first || age > PROPAGATION / 4;
                let refreshed = self.payments().refresh(payment, resend).await;
                changed |= refreshed.is_ok_and(|payment| payment.progress.status != status);
            }
        }
        for chain in &chains {
            changed |= tips::check(online, chain, &due).await?;
        }
        if changed {
            self.refresh_clients();
        }
        Ok(delay)
    }
}
