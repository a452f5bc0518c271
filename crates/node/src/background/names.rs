//! Verifies the user's names, and those of accounts that they have just followed.

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use ourspace_protocol::account::Account;
use tokio::{
    sync::broadcast::{Receiver, error::RecvError},
    time::{Instant, sleep, timeout_at},
};

use super::{DEBOUNCE, run_offloaded};
use crate::{
    api::Node,
    payments::names::{LookupError, check},
    sync::network::NodeEvent,
};

/// How often all claims are looked at. Each name has its own time for a lookup.
const NAME_INTERVAL: Duration = Duration::from_secs(3_600);
/// The pause after missed events, before all names are checked.
const LAG_PAUSE: Duration = Duration::from_secs(10);

impl Node {
    pub(super) async fn watch_names(self: &Arc<Self>, mut events: Receiver<NodeEvent>) {
        loop {
            run_offloaded(Arc::clone(self).check_names(None)).await;
            let deadline = Instant::now() + NAME_INTERVAL;
            let of_feed = |event| match event {
                NodeEvent::Feed(account) => Some(account),
                _ => None,
            };
            while Instant::now() < deadline {
                let accounts = changed(&mut events, deadline, of_feed).await;
                run_offloaded(Arc::clone(self).check_names(accounts)).await;
            }
        }
    }

    fn claimants(&self) -> Result<BTreeSet<Account>, LookupError> {
        Ok(self
            .home()
            .store()
            .read()?
            .accounts_with_names()?
            .into_iter()
            .collect())
    }

    /// Checks the claims of some accounts, or else of all.
    async fn check_names(
        self: Arc<Self>,
        accounts: Option<BTreeSet<Account>>,
    ) -> Result<(), LookupError> {
        for account in accounts.map_or_else(|| self.claimants(), Ok)? {
            if check::verify_claims(self.online_async()?, account, check::Occasion::Background)
                .await?
            {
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
                sleep(LAG_PAUSE).await;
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
