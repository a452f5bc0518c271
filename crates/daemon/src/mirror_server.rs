//! The service that answers requests, holds back watches of links, and pushes logs. A node that is no mirror answers only about communities.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use ourspace_node::api::Node;
use ourspace_protocol::host::{
    call::{AnonymousCall, Reply},
    community::{self, Call},
    invitation::{MAX_WATCHED, Watch},
};
use ourspace_protocol::seams::Mailer as _;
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
    watched: Vec<Watch>,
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

/// The watches by peer, so the limit of connections bounds them.
type Watches = BTreeMap<String, Waiting>;

pub(crate) async fn serve(
    node: Arc<Node>,
    parts: Arc<Parts>,
    stop: CancellationToken,
) -> Result<()> {
    let subscribers = parts.node.serve_subscribers().await;
    let own = parts.node.own();
    tokio::select! {
        () = stop.cancelled() => Ok(()),
        () = node.push_logs(&own, subscribers) => Ok(()),
        result = answer(&node, &parts) => result,
    }
}

async fn answer(node: &Arc<Node>, parts: &Parts) -> Result<()> {
    let is_mirror = node.home().is_mirror_only()?;
    let mut requests = parts.node.serve_hosting().await;
    let mut watcher = node.home().changes().watch_store(CHECK_INTERVAL);
    let mut waiting = Watches::new();
    loop {
        let (peer, request, respond) = tokio::select! {
            () = watcher.wait(), if !waiting.is_empty() => {
                end_watches(node, &mut waiting).await?;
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
        let node = Arc::clone(node);
        if let Some(call) = Call::decode(&request) {
            let own = parts.node.own();
            let response = spawn_blocking(move || node.communities().serve((&peer, &own), &call));
            // The request may have timed out.
            drop(
                respond.send(
                    response
                        .await?
                        .as_ref()
                        .map(community::encode)
                        .unwrap_or_default(),
                ),
            );
            sleep(ANONYMOUS_PAUSE).await;
            continue;
        }
        let watched = match AnonymousCall::decode(&request) {
            _ if !is_mirror => continue,
            Some(AnonymousCall::Watch(mut links)) => {
                links.truncate(MAX_WATCHED);
                links
            }
            call => {
                let reply = spawn_blocking(move || node.mirror().serve(&peer, &request));
                drop(respond.send(reply.await?));
                sleep(call.map_or(REQUEST_PAUSE, |_| ANONYMOUS_PAUSE)).await;
                continue;
            }
        };
        let until = Instant::now() + WATCH_TIME;
        if let Some(earlier) = waiting.insert(
            peer,
            Waiting {
                watched,
                respond,
                until,
            },
        ) {
            earlier.end(None);
        }
        watcher.wake_in(Duration::ZERO);
    }
}

/// Answers the watches that have a change, or have waited long enough.
async fn end_watches(node: &Arc<Node>, waiting: &mut Watches) -> Result<()> {
    let all = Vec::from_iter(waiting.values().map(|one| one.watched.clone()));
    let node = Arc::clone(node);
    let replies = spawn_blocking(move || node.mirror().serve_watches(&all)).await??;
    let now = Instant::now();
    for ((key, one), reply) in std::mem::take(waiting).into_iter().zip(replies) {
        match reply.is_some() || one.until <= now {
            true => one.end(reply),
            false => drop(waiting.insert(key, one)),
        }
    }
    Ok(())
}
