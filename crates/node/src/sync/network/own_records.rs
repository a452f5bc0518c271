//! Asks peers for the records of the user's own account, before a new one supersedes a fork there.

use std::{sync::Arc, time::Duration};

use futures::future::join_all;
use ourspace_platform::task::spawn_blocking;
use ourspace_protocol::{
    account::Account,
    announcement::Announcement,
    seams::Resolver,
    verify::{Context, KnownGrants, verify},
};
use tokio::time::timeout;

use super::adapters::Adapters;
use crate::{home::changes::Startup, sync::mirror};

/// Without any peer, the node signs after this time. It announces nothing before it has asked one.
const ALONE_TIMEOUT: Duration = Duration::from_secs(10);
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(5);
const MIN_INTERVAL: Duration = Duration::from_millis(100);
/// The names of the resolvers that ask the feed's mirrors, and the DHT.
const RESOLVERS: [&str; 2] = ["swarm", "dht"];

/// Waits for the first peer, and then asks for the user's records.
pub(super) async fn ask_at_startup(parts: Adapters, own: Account) {
    if timeout(ALONE_TIMEOUT, first_peer(&parts)).await.is_err() {
        parts.home.changes().set_starting(Startup::Forks, false);
        first_peer(&parts).await;
    }
    let had_mirror = has_mirror(&parts, own).await;
    ask(&parts, own).await;
    if !had_mirror && has_mirror(&parts, own).await {
        ask(&parts, own).await;
    }
}

async fn first_peer(parts: &Adapters) {
    let mut watcher = parts.home.changes().watch_all(MIN_INTERVAL);
    loop {
        let peers = Arc::clone(&parts.peers);
        if spawn_blocking(move || peers() > 0).await.unwrap_or(false) {
            return;
        }
        watcher.wait().await;
    }
}

async fn has_mirror(parts: &Adapters, own: Account) -> bool {
    let mirrors = Arc::clone(&parts.mirrors);
    spawn_blocking(move || mirrors(own) > 0)
        .await
        .unwrap_or(false)
}

/// Takes every record that peers have. An ordinary lookup skips those that are superseded here.
pub(super) async fn ask(parts: &Adapters, own: Account) {
    let resolvers = parts
        .ways
        .iter()
        .filter(|one| RESOLVERS.contains(&one.name()));
    let lookups = join_all(resolvers.map(|one| take_all(parts, own, one.as_ref())));
    if timeout(LOOKUP_TIMEOUT, lookups).await.is_err() {
        tracing::debug!("the lookup of your own records timed out");
    }
}

async fn take_all(parts: &Adapters, own: Account, resolver: &dyn Resolver) {
    let mut grants = KnownGrants::new();
    let mut lookup = resolver.resolve(own, &[]);
    while let Some(candidate) = lookup.next().await {
        let context = Context {
            now: (parts.clock)(),
            highest_epoch: 0,
        };
        let record = verify(&candidate.bytes, context, &mut grants).ok();
        let Some(record) = record.filter(|one| one.record().account == own) else {
            continue;
        };
        let home = Arc::clone(&parts.home);
        let records = [record.clone()];
        if let Ok(Err(error)) = spawn_blocking(move || mirror::take(&home, &records)).await {
            tracing::warn!(%error, "could not store a record of your account");
        } else if let Ok(announcement) = Announcement::of(record, None) {
            parts.push.learnt(Arc::new(announcement)).await;
        }
    }
}
