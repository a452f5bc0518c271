//! Carries peers over from one run to the next.

use std::{
    collections::BTreeSet,
    sync::Arc,
    time::{Duration, Instant},
};

use ourspace_p2p::Node;
use ourspace_protocol::{backoff::Backoff, link::Address};
use ourspace_store::NetworkStore;
use tokio::time::sleep;

use crate::{
    clock::now,
    error::Result,
    invite_link::worth_dialling,
    tor::save_peers,
    wiring::{Parts, STARTUP_DIALS},
};

/// The minimum interval between saves doubles after each one.
const SAVE_INTERVAL: Backoff = Backoff::new(Duration::from_secs(1), Duration::from_secs(10));
/// How long to wait for the node's listen addresses.
const LISTEN_TIMEOUT: Duration = Duration::from_secs(5);

/// Saves the connected peers when they change, so that they survive a crash, and drops expired
/// snapshots of the user's feed. It returns only after an error.
pub(crate) async fn run(parts: &Parts) -> Result<()> {
    let Parts {
        home,
        node,
        network_store,
        ..
    } = parts;
    let mut watcher = home
        .changes()
        .watch_all(SAVE_INTERVAL.first)
        .ignoring_messages();
    let mut pause = SAVE_INTERVAL.first;
    dial_linked(node, network_store.take_linked(STARTUP_DIALS)?).await;
    let mut saved = BTreeSet::new();
    let mut ipfs_peers = Vec::new();
    sleep(pause).await;
    loop {
        let before = saved.clone();
        remember(node, network_store, &mut saved).await;
        if saved != before {
            save_peers(Arc::clone(home), Arc::clone(network_store), STARTUP_DIALS).await;
        }
        remember_ipfs(node, network_store, &mut ipfs_peers).await;
        parts.served.tidy();
        pause = SAVE_INTERVAL.after(pause);
        sleep(pause).await;
        watcher.wait().await;
    }
}

/// Saves all connected peers, at shutdown.
pub(crate) async fn save_all(
    Parts {
        home,
        node,
        network_store,
        ..
    }: &Parts,
) {
    remember(node, network_store, &mut BTreeSet::new()).await;
    save_peers(Arc::clone(home), Arc::clone(network_store), STARTUP_DIALS).await;
    remember_ipfs(node, network_store, &mut Vec::new()).await;
}

/// Dials the peers of invite links that were followed while the node was stopped, filtered by its
/// listen addresses.
async fn dial_linked(node: &Node, linked: Vec<String>) {
    let linked: Vec<Address> = linked.iter().filter_map(|text| text.parse().ok()).collect();
    let until = Instant::now() + LISTEN_TIMEOUT;
    let mut listen = Vec::new();
    while !linked.is_empty() && Instant::now() < until {
        match node.status().await {
            Ok(status) if status.listen.is_empty() => sleep(LISTEN_TIMEOUT / 50).await,
            Ok(status) => {
                listen = status.listen;
                break;
            }
            Err(_) => return,
        }
    }
    for peer in worth_dialling(&linked, &listen) {
        if let Err(error) = node.dial(peer.as_str().to_owned()).await {
            tracing::debug!(%error, "could not dial a peer from an invite link");
        }
    }
}

/// Saves the connected peers for the next start, if they differ from `noted`.
async fn remember(node: &Node, network_store: &NetworkStore, noted: &mut BTreeSet<String>) {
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
    match network_store.put_nodes(&all, now()) {
        Ok(()) => *noted = addresses,
        Err(error) => tracing::warn!(%error, "could not save the known peers"),
    }
}

/// Saves the IPFS peers that answered, if they are not those that were `saved`.
async fn remember_ipfs(node: &Node, network_store: &NetworkStore, saved: &mut Vec<String>) {
    let Ok(connectivity) = node.connectivity().await else {
        return;
    };
    let peers = connectivity.ipfs.peers;
    if peers.is_empty() || peers == *saved {
        return;
    }
    match network_store.put_ipfs_peers(&peers) {
        Ok(()) => *saved = peers,
        Err(error) => tracing::warn!(%error, "could not save the IPFS peers"),
    }
}
