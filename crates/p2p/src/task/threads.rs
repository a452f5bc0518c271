//! Carries the requests for a thread's notices (`/ourspace/thread/1`), without reading them.

use std::collections::HashMap;

use libp2p::{
    PeerId,
    request_response::{Message, OutboundRequestId, ResponseChannel},
};
use ourspace_protocol::{
    account::Account,
    thread_sync::{
        self,
        Message::{Fetch, List},
    },
};
use tokio::{
    sync::{mpsc, oneshot},
    task::JoinSet,
};

use super::Task;
use crate::{
    address::{parse, peer},
    bytes_protocol::Event,
    handle::{HostRequest, nodes},
};

/// What a request counts against a peer's limit for comparing mailboxes.
const REQUEST_COST: usize = 5;

type Handled = (ResponseChannel<Vec<u8>>, Vec<u8>);

#[derive(Default)]
pub(super) struct Threads {
    sent: HashMap<OutboundRequestId, oneshot::Sender<Vec<u8>>>,
    pub(super) server: Option<mpsc::Sender<HostRequest>>,
    pub(super) handling: JoinSet<Handled>,
}

impl Task {
    /// The peers that keep an account's notices, the likeliest to have all first. It dials the nodes among `locations`.
    pub(super) fn thread_holders(&mut self, account: Account, locations: &[String]) -> Vec<PeerId> {
        let mut all = Vec::new();
        let locations = if self.gossip.is_concealed(account) && self.gossip.heads(account).is_some()
        {
            &[]
        } else {
            locations
        };
        for address in nodes(locations) {
            self.meet_named(&address);
            all.extend(parse(&address).ok().as_ref().and_then(peer));
        }
        let authors = self.gossip.authors(account);
        let mut members = self.gossip.members(account);
        members.sort_by_key(|one| !authors.contains(one) && !self.hosts.mirrors.contains(one));
        all.sort_unstable();
        all.dedup();
        members.retain(|one| !all.contains(one));
        all.extend(members);
        all.retain(|one| one != self.swarm.local_peer_id());
        all
    }

    pub(super) fn request_thread(
        &mut self,
        peer: PeerId,
        request: Vec<u8>,
        response: oneshot::Sender<Vec<u8>>,
    ) {
        let id = self
            .swarm
            .behaviour_mut()
            .threads
            .send_request(&peer, request);
        self.threads.sent.insert(id, response);
    }

    pub(super) fn thread_event(&mut self, event: Event) {
        match event {
            Event::Message {
                peer,
                message:
                    Message::Request {
                        request, channel, ..
                    },
                ..
            } => {
                let (respond, response) = oneshot::channel();
                let is_visible = match thread_sync::Message::from_bytes(&request) {
                    Ok(List { account, .. } | Fetch { account, .. }) => {
                        self.gossip.is_visible(peer, account)
                    }
                    _ => true,
                };
                // The server answers a malformed request like one for a mailbox that it does not hold.
                let request = if is_visible { request } else { Vec::new() };
                if self.peers.may_compare(&peer, REQUEST_COST, self.now())
                    && let Some(server) = &self.threads.server
                    && server
                        .try_send((peer.to_string(), request, respond))
                        .is_ok()
                {
                    let handled = async { (channel, response.await.unwrap_or_default()) };
                    self.threads.handling.spawn(handled);
                }
            }
            Event::Message {
                message:
                    Message::Response {
                        request_id,
                        response,
                    },
                ..
            } => {
                // The caller may have given up.
                drop(
                    self.threads
                        .sent
                        .remove(&request_id)
                        .map(|one| one.send(response)),
                );
            }
            Event::OutboundFailure { request_id, .. } => {
                drop(self.threads.sent.remove(&request_id))
            }
            Event::InboundFailure { .. } | Event::ResponseSent { .. } => {}
        }
    }

    pub(super) fn send_thread_response(&mut self, handled: Handled) {
        let (channel, response) = handled;
        // The peer may have disconnected.
        drop(
            self.swarm
                .behaviour_mut()
                .threads
                .send_response(channel, response),
        );
    }
}
