//! Asks peers for the communities and groups of the account that this one has succeeded.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use futures::future::join_all;
use ourspace_protocol::time::Millis;

use super::run_offloaded;
use crate::{api::Node, identity::recover};

const INTERVAL: Duration = Duration::from_secs(1);
/// How long after a recovery the node asks.
const SEARCH_TIME: Millis = 90 * 86_400_000;
/// The wait before a peer is asked again, after an answer and without one.
const ASK_AGAIN: Millis = 3_600_000;
const RETRY: Millis = 60_000;
const PEERS_AT_ONCE: usize = 16;

impl Node {
    pub(super) async fn watch_inheritance(self: &Arc<Self>) {
        self.home().changes().started().await;
        let statement = self
            .run_job(|node| recover::kept(node.home()))
            .await
            .flatten();
        let Some(statement) = statement.map(Arc::new) else {
            return;
        };
        let mut watcher = self.home().changes().watch_all(INTERVAL);
        let mut due: BTreeMap<String, Millis> = BTreeMap::new();
        loop {
            let own = Arc::clone(&statement);
            let peers = self.run_job(move |node| {
                node.communities().inherit_from_old_home(&own)?;
                node.communities().peers_to_ask()
            });
            let mut peers = peers.await.unwrap_or_default();
            let now = self.now();
            if now > statement.succession.timestamp.saturating_add(SEARCH_TIME) {
                return;
            }
            due.retain(|_, time| *time > now);
            peers.retain(|peer| !due.contains_key(peer));
            let ask = |peer: String| {
                let node = Arc::clone(self);
                let own = Arc::clone(&statement);
                let asked = peer.clone();
                let answer =
                    run_offloaded(
                        async move { node.communities().inherit_from(&own, &asked).await },
                    );
                async move {
                    (
                        peer,
                        now + if answer.await == Some(true) {
                            ASK_AGAIN
                        } else {
                            RETRY
                        },
                    )
                }
            };
            let has_more = peers.len() > PEERS_AT_ONCE;
            due.extend(join_all(peers.into_iter().take(PEERS_AT_ONCE).map(ask)).await);
            watcher.wake_in(if has_more {
                INTERVAL
            } else {
                Duration::from_millis(RETRY)
            });
            watcher.wait().await;
        }
    }
}
