//! The calls for always-on mirrors that need only libp2p.

use std::time::Duration;

use anyhow::bail;
use futures::{FutureExt as _, StreamExt as _, stream::FuturesUnordered};
use ourspace_node::hosting::{HostCall, MirrorAddress};
use ourspace_p2p::Node;
use ourspace_protocol::{
    host::{Blob, Response, call::Reply, community},
    seams::Mailer as _,
};
use serde_json::{Value, json};
use tokio::time::{Instant, timeout, timeout_at};

use crate::error::Result;

/// The path at which a mirror names its peer ID.
pub const PEER_PATH: &str = "/.well-known/ourspace/peer";
/// The largest file that [`HostCall::Fetch`] returns.
pub const FETCH_BYTES: usize = 8_192;
/// The timeout of a request to a mirror, including the dial.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(45);

pub async fn over_libp2p(node: &Node, call: HostCall) -> Result<Value> {
    Ok(match call {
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
            let bytes = timeout(limit, call_peer(node, mirror, request))
                .await
                .ok()
                .flatten();
            json!(bytes.and_then(|bytes| serde_json::from_slice::<Reply>(&bytes).ok()))
        }
        HostCall::CallHolders {
            holders,
            timeout: limit,
        } => json!(call_holders(node, holders, limit).await),
        HostCall::Offer(peer, accounts) => json!(node.offer_feeds(&peer, accounts).await),
        HostCall::ExpectMirror(is_expected) => json!(node.expect_mirror(is_expected).await),
        HostCall::Providers(account) => {
            node.seek_members(account).await;
            json!(Vec::from_iter(
                node.members(account).await.into_iter().map(|one| one.peer)
            ))
        }
        _ => bail!("unknown request"),
    })
}

async fn call_peer(node: &Node, peer: MirrorAddress, request: Blob) -> Option<Vec<u8>> {
    node.request_hosting(&peer.peer, peer.trusted, peer.reported, request.0)
        .await
}

async fn call_holders(
    node: &Node,
    holders: Vec<(MirrorAddress, Blob, Duration)>,
    limit: Duration,
) -> Vec<Option<community::Response>> {
    let start = Instant::now();
    let mut patience = Vec::from_iter(holders.iter().map(|(.., time)| *time));
    let mut replies = Vec::from_iter(holders.iter().map(|_| None));
    let calls = holders
        .into_iter()
        .enumerate()
        .map(|(index, (peer, request, _))| {
            call_peer(node, peer, request)
                .map(move |reply| (index, reply.and_then(|bytes| community::decode(&bytes))))
        });
    let mut calls = FuturesUnordered::from_iter(calls);
    let mut deadline = start + limit;
    while let Ok(Some((index, reply))) = timeout_at(deadline, calls.next()).await {
        (patience[index], replies[index]) = (Duration::ZERO, reply);
        let has_it =
            |one: &Option<community::Response>| one.as_ref().is_some_and(|it| it.summary.sum != 0);
        if replies.iter().any(has_it) {
            deadline = start + patience.iter().copied().max().unwrap_or_default();
        }
    }
    replies
}
