//! The service that answers requests and holds back watches. A node that is no mirror answers only about communities.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use ourspace_node::api::Node;
use ourspace_protocol::host::{
    call::{AnonymousCall, Reply},
    community::{self, MAX_COMMUNITIES},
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

/// What a watch is about.
#[derive(Clone)]
enum Watched {
    Links(Vec<Watch>),
    Communities(Vec<community::Watch>),
}

/// A peer's watch that has no change to report yet.
struct Waiting {
    watched: Watched,
    respond: oneshot::Sender<Vec<u8>>,
    until: Instant,
}

impl Waiting {
    /// Sends a reply, or says that nothing has changed.
    fn end(self, reply: Option<Vec<u8>>) {
        let unchanged = match self.watched {
            Watched::Links(_) => Reply::Versions(Vec::new()),
            Watched::Communities(_) => Reply::Summaries(Vec::new()),
        };
        let unchanged = || serde_json::to_vec(&unchanged).unwrap_or_default();
        // The peer may have disconnected.
        drop(self.respond.send(reply.unwrap_or_else(unchanged)));
    }
}

/// The watches by peer, and by whether they are about links. So the limit of connections bounds them.
type Watches = BTreeMap<(String, bool), Waiting>;

pub(crate) async fn serve(
    node: Arc<Node>,
    parts: Arc<Parts>,
    stop: CancellationToken,
) -> Result<()> {
    let is_mirror = node.home().is_mirror_only()?;
    let mut requests = parts.node.serve_hosting().await;
    let mut watcher = node.home().changes().watch_store(CHECK_INTERVAL);
    let mut waiting = Watches::new();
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
        let node = Arc::clone(&node);
        let watched = match AnonymousCall::decode(&request) {
            Some(AnonymousCall::WatchCommunities(mut all)) => {
                all.truncate(MAX_COMMUNITIES);
                Watched::Communities(all)
            }
            Some(AnonymousCall::Community(id, action)) => {
                let reply = spawn_blocking(move || node.communities().serve(&peer, id, &action));
                // The request may have timed out.
                drop(respond.send(reply.await?));
                sleep(ANONYMOUS_PAUSE).await;
                continue;
            }
            _ if !is_mirror => continue,
            Some(AnonymousCall::Watch(mut links)) => {
                links.truncate(MAX_WATCHED);
                Watched::Links(links)
            }
            call => {
                let reply = spawn_blocking(move || node.mirror().serve(&peer, &request));
                drop(respond.send(reply.await?));
                sleep(call.map_or(REQUEST_PAUSE, |_| ANONYMOUS_PAUSE)).await;
                continue;
            }
        };
        let key = (peer, matches!(watched, Watched::Links(_)));
        let until = Instant::now() + WATCH_TIME;
        if let Some(earlier) = waiting.insert(
            key,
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

/// The reply to each watch that has a change.
fn replies(node: &Node, all: &[(String, Watched)]) -> Result<Vec<Option<Vec<u8>>>> {
    let links = all.iter().map(|(_, watched)| match watched {
        Watched::Links(links) => links.clone(),
        Watched::Communities(_) => Vec::new(),
    });
    let mut replies = node.mirror().serve_watches(&Vec::from_iter(links))?;
    for ((peer, watched), reply) in all.iter().zip(&mut replies) {
        if let Watched::Communities(watches) = watched {
            *reply = node.communities().serve_watch(peer, watches)?;
        }
    }
    Ok(replies)
}

/// Answers the watches that have a change, or have waited long enough.
async fn end_watches(node: &Arc<Node>, waiting: &mut Watches) -> Result<()> {
    let all = waiting
        .iter()
        .map(|((peer, _), one)| (peer.clone(), one.watched.clone()));
    let all = Vec::from_iter(all);
    let node = Arc::clone(node);
    let replies = spawn_blocking(move || replies(&node, &all)).await??;
    let now = Instant::now();
    for ((key, one), reply) in std::mem::take(waiting).into_iter().zip(replies) {
        match reply.is_some() || one.until <= now {
            true => one.end(reply),
            false => drop(waiting.insert(key, one)),
        }
    }
    Ok(())
}
