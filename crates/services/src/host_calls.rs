//! The calls for always-on mirrors that need only libp2p.

use std::time::Duration;

use anyhow::bail;
use ourspace_node::hosting::HostCall;
use ourspace_p2p::Node;
use ourspace_protocol::{
    host::{Response, call::Reply},
    seams::Mailer as _,
};
use serde_json::{Value, json};
use tokio::time::timeout;

use crate::error::Result;

/// The path at which a mirror names its peer ID.
pub const PEER_PATH: &str = "/.well-known/ourspace/peer";
/// The largest file that [`HostCall::Fetch`] returns.
pub const FETCH_BYTES: usize = 8_192;
/// The timeout of a request to a mirror, including the dial.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(45);

pub async fn over_libp2p(node: &Node, call: HostCall) -> Result<Value> {
    Ok(match call {
        HostCall::SetMirrors(peers) => json!(node.set_mirrors(&peers).await),
        HostCall::Send {
            peer,
            trusted,
            reported,
            request,
        } => {
            let sent = node.request_hosting(&peer, trusted, reported, request);
            let bytes = timeout(REQUEST_TIMEOUT, sent).await.ok().flatten();
            json!(bytes.and_then(|bytes| serde_json::from_slice::<Response>(&bytes).ok()))
        }
        HostCall::Call {
            mirror,
            request,
            timeout: limit,
        } => {
            let sent =
                node.request_hosting(&mirror.peer, mirror.trusted, mirror.reported, request.0);
            let bytes = timeout(limit, sent).await.ok().flatten();
            json!(bytes.and_then(|bytes| serde_json::from_slice::<Reply>(&bytes).ok()))
        }
        HostCall::Offer(peer, accounts) => json!(node.offer_feeds(&peer, accounts).await),
        HostCall::Providers(account) => {
            node.seek_members(account).await;
            json!(Vec::from_iter(
                node.members(account).await.into_iter().map(|one| one.peer)
            ))
        }
        _ => bail!("unknown request"),
    })
}
