//! The service of a mirror-only node, which answers its users and holds back their watches of links.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use ourspace_node::api::Node;
use ourspace_protocol::host::{
    call::{AnonymousCall, Reply},
    invitation::{MAX_WATCHED, Watch},
};
use tokio::{
    sync::oneshot,
    task::spawn_blocking,
    time::{Instant, sleep},
};
use tokio_util::sync::CancellationToken;

use crate::{error::Result, wiring::Parts};

/// The pause after each signed request, so that strangers cannot keep a core busy with signatures.
const REQUEST_PAUSE: Duration = Duration::from_millis(10);
/// The pause after a call without a signature.
const ANONYMOUS_PAUSE: Duration = Duration::from_millis(1);
/// How long a watch is held back. A peer gives up on a request after 20 seconds.
const WATCH_TIME: Duration = Duration::from_secs(15);
/// The shortest time between two checks of the watches.
const CHECK_INTERVAL: Duration = Duration::from_millis(200);

/// A peer's watch that has no change to report yet.
struct Waiting {
    links: Vec<Watch>,
    respond: oneshot::Sender<Vec<u8>>,
    until: Instant,
}

impl Waiting {
    /// Sends a reply, or says that nothing has changed.
    fn end(self, reply: Option<Vec<u8>>) {
        let unchanged = || serde_json::to_vec(&Reply::Versions(Vec::new())).unwrap_or_default();
        // The peer may have disconnected.
        drop(self.respond.send(reply.unwrap_or_else(unchanged)));
    }
}

pub(crate) async fn serve(
    node: Arc<Node>,
    parts: Arc<Parts>,
    stop: CancellationToken,
) -> Result<()> {
    let mut requests = parts.node.serve_hosting().await;
    let mut watcher = node.home().changes().watch_store(CHECK_INTERVAL);
    // One for each peer, so the limit of connections bounds them.
    let mut waiting: BTreeMap<String, Waiting> = BTreeMap::new();
    loop {
        let (peer, request, respond) = tokio::select! {
            () = stop.cancelled() => return Ok(()),
            () = watcher.wait(), if !waiting.is_empty() => {
                end_watches(&node, &mut waiting).await?;
                if let Some(next) = waiting.values().map(|one| one.until).min() {
                    watcher.wake_in(next - Instant::now());
                }
                continue;
            }
            request = requests.recv() => match request {
                Some(request) => request,
                None => return Ok(()),
            },
        };
        let call = AnonymousCall::decode(&request);
        if let Some(AnonymousCall::Watch(mut links)) = call {
            links.truncate(MAX_WATCHED);
            let until = Instant::now() + WATCH_TIME;
            if let Some(earlier) = waiting.insert(
                peer,
                Waiting {
                    links,
                    respond,
                    until,
                },
            ) {
                earlier.end(None);
            }
            watcher.wake_in(Duration::ZERO);
            continue;
        }
        let node = Arc::clone(&node);
        // The request may have timed out.
        drop(respond.send(spawn_blocking(move || node.serve_host_request(&peer, &request)).await?));
        sleep(call.map_or(REQUEST_PAUSE, |_| ANONYMOUS_PAUSE)).await;
    }
}

/// Answers the watches that have a changed link, or have waited long enough.
async fn end_watches(node: &Arc<Node>, waiting: &mut BTreeMap<String, Waiting>) -> Result<()> {
    let links = Vec::from_iter(waiting.values().map(|one| one.links.clone()));
    let node = Arc::clone(node);
    let replies = spawn_blocking(move || node.serve_watches(&links)).await??;
    let now = Instant::now();
    for ((peer, one), reply) in std::mem::take(waiting).into_iter().zip(replies) {
        match reply.is_some() || one.until <= now {
            true => one.end(reply),
            false => drop(waiting.insert(peer, one)),
        }
    }
    Ok(())
}
