//! Requests for ranges of blocks, both ways. The protocol is in [`crate::ranges`].

use std::collections::HashMap;

use libp2p::{
    PeerId,
    request_response::{Event, Message, OutboundRequestId, ResponseChannel},
};
use ourspace_platform::task::spawn_blocking_in;
use ourspace_protocol::{account::Account, dag::BlockSource as _, machine::rate::Rate};
use tokio::{sync::oneshot, task::JoinSet};

use super::Task;
use crate::{
    ranges::{Request, Response},
    token_bucket::Left,
};

/// Requests of one peer: each may cost rendering a page.
const REQUESTS: Rate = Rate {
    burst: 400,
    second: 10,
};
/// Blocks that are being read at once.
const READS: usize = 4;

/// A response, and where it goes.
pub(super) type Read = (ResponseChannel<Response>, Response);

/// The requests in flight.
pub(super) struct Ranges {
    allowed: Left<PeerId>,
    pub(super) reads: JoinSet<Read>,
    sent: HashMap<OutboundRequestId, oneshot::Sender<Response>>,
}

impl Ranges {
    pub(super) fn new() -> Self {
        Self {
            allowed: Left::new(REQUESTS),
            reads: JoinSet::new(),
            sent: HashMap::new(),
        }
    }
}

impl Task {
    /// The connected mirrors of an account that are behind limited circuits.
    pub(super) fn limited_mirrors(&self, account: Account) -> Vec<PeerId> {
        let mut mirrors = self.gossip.members(account);
        if mirrors.is_empty() {
            // A quiet follow has no members.
            mirrors = self.reached_providers(Some(account));
        }
        mirrors.retain(|peer| self.swarm.behaviour().bitswap.is_limited(peer));
        mirrors
    }

    /// Sends a request; the peer is redialled if its circuit has ended.
    pub(super) fn request_range(
        &mut self,
        peer: PeerId,
        request: Request,
        caller: oneshot::Sender<Response>,
    ) {
        let ranges = &mut self.swarm.behaviour_mut().ranges;
        let id = ranges.send_request(&peer, request);
        self.ranges.sent.insert(id, caller);
    }

    pub(super) fn range_event(&mut self, event: Event<Request, Response>) {
        match event {
            Event::Message {
                peer,
                message:
                    Message::Request {
                        request, channel, ..
                    },
                ..
            } => self.read_range(peer, request, channel),
            Event::Message {
                message:
                    Message::Response {
                        request_id,
                        response,
                    },
                ..
            } => {
                if let Some(caller) = self.ranges.sent.remove(&request_id) {
                    // The caller may have gone.
                    drop(caller.send(response));
                }
            }
            Event::OutboundFailure { request_id, .. } => {
                self.ranges.sent.remove(&request_id);
            }
            Event::InboundFailure { .. } | Event::ResponseSent { .. } => {}
        }
    }

    /// Dropping the channel fails the request, and the peer retries.
    fn read_range(&mut self, peer: PeerId, request: Request, channel: ResponseChannel<Response>) {
        let now = self.now();
        // After a hole punch the peer finishes the block that it has begun.
        let relayed = self.peers.get(&peer);
        let relayed = relayed.is_some_and(|peer| peer.relayed || peer.punched);
        let ranges = &mut self.ranges;
        if !relayed || ranges.reads.len() >= READS || !ranges.allowed.take(peer, now) {
            return;
        }
        let blocks = self.swarm.behaviour().bitswap.blocks_for(&peer);
        spawn_blocking_in(&mut ranges.reads, move || {
            let block = blocks.get(&request.cid).ok().flatten().unwrap_or_default();
            (channel, Response::of(&block, request.offset))
        });
    }

    pub(super) fn send_range(&mut self, (channel, response): Read) {
        let ranges = &mut self.swarm.behaviour_mut().ranges;
        if ranges.send_response(channel, response).is_ok() {
            self.count("ranges_served", 1);
        }
    }
}
