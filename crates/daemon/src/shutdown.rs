//! Graceful shutdown: delivers recently published items to peers before the node exits.
//!
//! Otherwise, a reply written just before the user goes offline would not be delivered until the
//! node runs again.

use std::{sync::Arc, time::Duration};

use ourspace_node::{
    Home, HomeError, api,
    hosting::HostError,
    sync::{network::Input, notices},
};
use ourspace_p2p::Node;
use ourspace_platform::task::offload;
use ourspace_protocol::time::Millis;
use tokio::{sync::mpsc, task::spawn_blocking};

use crate::clock::now;

/// Maximum shutdown delay.
const MAX_DELAY: Duration = Duration::from_secs(4);
/// The same for the backup.
const BACKUP_DELAY: Duration = Duration::from_secs(20);
/// Interval between completion checks.
const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// Older items have had time to propagate.
const PROPAGATION_TIME: Millis = 60 * 1000;

/// Waits until the connected mirrors have a feed that has just changed, and the last changes of the backup.
pub(crate) async fn finish_uploads(node: Arc<api::Node>, uploads_backups: bool) {
    if uploads_backups {
        finish_backups(Arc::clone(&node)).await;
    }
    let handed_over = offload(async move {
        match is_new(node.home(), now().saturating_sub(PROPAGATION_TIME))? {
            true => node.own_feed().hand_over(MAX_DELAY).await,
            false => Ok(()),
        }
    });
    if let Ok(Err(error)) = handed_over.await {
        tracing::debug!(%error, "could not ask your mirror whether it has your feed");
    }
}

async fn finish_backups(node: Arc<api::Node>) {
    let ask = |job: fn(&api::Node) -> Result<bool, HostError>| {
        let node = Arc::clone(&node);
        async move { matches!(spawn_blocking(move || job(&node)).await, Ok(Ok(true))) }
    };
    if !ask(|node| node.hosts().awaits_backup()).await {
        return;
    }
    tracing::info!("updating the backup on your mirror before shutdown");
    ask(|node| node.hosts().complete_backups().map(|()| true)).await;
    let done = async {
        while ask(|node| node.hosts().awaits_backup()).await {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    };
    if tokio::time::timeout(BACKUP_DELAY, done).await.is_err() {
        tracing::warn!(
            "the backup on your mirror lacks your latest changes; it gets them at the next start"
        );
    }
}

/// Waits for connected peers, if any, to receive items from the last minute.
pub(crate) async fn deliver_recent(home: &Home, node: &Node, inputs: &mpsc::Sender<Input>) {
    let Ok(status) = node.status().await else {
        return;
    };
    let since = now().saturating_sub(PROPAGATION_TIME);
    if !status.peers.iter().any(|peer| peer.speaks) || !is_new(home, since).unwrap_or(false) {
        return;
    }
    tracing::info!("delivering recent posts before shutdown");
    tokio::select! {
        () = all(home, node, inputs, since) => {}
        () = tokio::time::sleep(MAX_DELAY) => tracing::info!("delivery to some peers timed out"),
    }
}

async fn all(home: &Home, node: &Node, inputs: &mpsc::Sender<Input>, since: Millis) {
    // A command may have just published something.
    drop(inputs.send(Input::Changed).await);
    while has_outbox(home).unwrap_or(false) {
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    let stored = async {
        if let Ok(account) = home.account()
            && let Err(error) = node.put(account).await
        {
            tracing::debug!(%error, "could not store the latest record in the DHT");
        }
    };
    let told = async {
        while notices::unheard(home, since).unwrap_or(false) {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    };
    tokio::join!(stored, told);
}

/// Whether anything was published after `since` or is still unannounced.
fn is_new(home: &Home, since: Millis) -> Result<bool, HomeError> {
    let heads = home.store().read()?.heads(home.account()?)?;
    let newest = heads.newest().map(|head| head.record().timestamp);
    Ok(newest.is_some_and(|newest| newest > since) || has_outbox(home)?)
}

/// Whether the outbox has pending announcements.
fn has_outbox(home: &Home) -> Result<bool, HomeError> {
    Ok(!home.store().read()?.outbox(1)?.is_empty())
}

/// Truncates the write-ahead log, so that deleted data does not remain in it.
pub(crate) fn truncate_log(home: &Home) {
    match home.store().empty_log() {
        Ok(true) => {}
        Ok(false) => tracing::debug!("the write-ahead log is still in use"),
        Err(error) => tracing::warn!(%error, "could not truncate the write-ahead log"),
    }
}
