//! The service that answers requests, and pushes logs and the versions of links. A node that is no mirror answers only about communities.

use std::{sync::Arc, time::Duration};

use ourspace_node::api::Node;
use ourspace_protocol::{
    host::{
        call::AnonymousCall,
        community::{self, Call},
    },
    seams::Mailer as _,
};
use tokio::{task::spawn_blocking, time::sleep};
use tokio_util::sync::CancellationToken;

use crate::{error::Result, wiring::Parts};

/// The pause after each signed request, so that strangers cannot keep a core busy with signatures.
const REQUEST_PAUSE: Duration = Duration::from_millis(10);
/// The pause after a call without a signature.
const ANONYMOUS_PAUSE: Duration = Duration::from_millis(1);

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
    while let Some((peer, request, respond)) = requests.recv().await {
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
        if is_mirror {
            let pause = AnonymousCall::decode(&request).map_or(REQUEST_PAUSE, |_| ANONYMOUS_PAUSE);
            let reply = spawn_blocking(move || node.mirror().serve(&peer, &request));
            drop(respond.send(reply.await?));
            sleep(pause).await;
        }
    }
    Ok(())
}
