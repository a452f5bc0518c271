//! Saves the peers that a node is connected to, for its next start.

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use ourspace_node::{Home, mirror::Served};
use ourspace_p2p::Node;
use ourspace_store::NetworkStore;
use tokio_util::sync::CancellationToken;

use crate::{clock::now, daemon::tor::save_peers};

/// Number of saved peers to dial at startup.
pub(crate) const STARTUP_DIALS: usize = 32;
/// The first and the longest interval between saves. It doubles each time.
const MIN_SAVE_INTERVAL: Duration = Duration::from_secs(1);
const MAX_SAVE_INTERVAL: Duration = Duration::from_secs(10);

/// Saves the connected peers periodically, so that they survive a crash, and drops expired snapshots
/// of the user's feed.
pub(super) async fn keep_remembering(
    home: Arc<Home>,
    node: Node,
    memory: Arc<NetworkStore>,
    served: Arc<Served>,
    stop: CancellationToken,
) {
    let mut wait = MIN_SAVE_INTERVAL;
    let (mut noted, mut ipfs_peers) = (BTreeSet::new(), Vec::new());
    while tokio::time::timeout(wait, stop.cancelled()).await.is_err() {
        let before = noted.clone();
        remember(&node, &memory, &mut noted).await;
        if noted != before {
            save_peers(Arc::clone(&home), Arc::clone(&memory), STARTUP_DIALS).await;
        }
        remember_ipfs(&node, &memory, &mut ipfs_peers).await;
        served.tidy();
        wait = (wait * 2).min(MAX_SAVE_INTERVAL);
    }
}

/// Saves the connected peers for the next start, if they differ from `noted`.
pub(super) async fn remember(node: &Node, memory: &NetworkStore, noted: &mut BTreeSet<String>) {
    let Ok(status) = node.status().await else {
        return;
    };
    let peers = status
        .peers
        .iter()
        // Remembered addresses are trusted, and a name could later lead into the local network.
        .filter(|peer| peer.speaks && peer.lasting && !peer.address.starts_with("/dns"));
    let addresses: BTreeSet<String> = peers
        .map(|peer| match peer.address.contains("/p2p/") {
            true => peer.address.clone(),
            false => format!("{}/p2p/{}", peer.address, peer.peer),
        })
        .collect();
    if addresses.is_subset(noted) {
        return;
    }
    let all: Vec<String> = addresses.iter().cloned().collect();
    match memory.put_nodes(&all, now()) {
        Ok(()) => *noted = addresses,
        Err(error) => tracing::warn!(%error, "could not save the known peers"),
    }
}

/// Saves the IPFS peers that answered, if they are not those that were `saved`.
pub(super) async fn remember_ipfs(node: &Node, memory: &NetworkStore, saved: &mut Vec<String>) {
    let Ok(connectivity) = node.connectivity().await else {
        return;
    };
    let peers = connectivity.ipfs.peers;
    if peers.is_empty() || peers == *saved {
        return;
    }
    match memory.put_ipfs_peers(&peers) {
        Ok(()) => *saved = peers,
        Err(error) => tracing::warn!(%error, "could not save the IPFS peers"),
    }
}
