//! Carries requests to and from always-on mirrors (`/ourspace/host/1`) and the streams of holders (`/ourspace/push/1`), without reading them.

use std::collections::{BTreeSet, HashMap};

use libp2p::{
    Multiaddr, PeerId,
    request_response::{Message, OutboundFailure, OutboundRequestId, ResponseChannel},
};
use ourspace_protocol::time::Millis;
use tokio::{
    sync::{mpsc, oneshot},
    task::JoinSet,
};

use super::Task;
use crate::{
    address::parse,
    bytes_protocol::Event,
    handle::{HostCommand, HostRequest, Subscriber},
    push_protocol,
    websocket_transport::WebSockets,
};

type Handled = (ResponseChannel<Vec<u8>>, Vec<u8>);

/// A request that waits for its response.
struct Outgoing {
    mirror: PeerId,
    addresses: Vec<Multiaddr>,
    request: Vec<u8>,
    response: oneshot::Sender<Vec<u8>>,
    is_repeated: bool,
}

pub(super) struct Hosts {
    websockets: WebSockets,
    /// The user's mirrors.
    pub(super) mirrors: BTreeSet<PeerId>,
    /// Since when the node hides because it is about to get its first.
    pub(super) pairing_since: Option<Millis>,
    sent: HashMap<OutboundRequestId, Outgoing>,
    /// Set if this node is a mirror.
    server: Option<mpsc::Sender<HostRequest>>,
    subscribers: Option<mpsc::Sender<Subscriber>>,
    pub(super) handling: JoinSet<Handled>,
}

impl Hosts {
    pub(super) fn new(websockets: WebSockets) -> Self {
        Self {
            websockets,
            mirrors: BTreeSet::new(),
            pairing_since: None,
            sent: HashMap::new(),
            server: None,
            subscribers: None,
            handling: JoinSet::new(),
        }
    }
}

impl Task {
    /// The handle of its WebSocket transport.
    #[must_use]
    pub fn websockets(&self) -> WebSockets {
        self.hosts.websockets.clone()
    }

    pub(super) fn host_command(&mut self, command: HostCommand) {
        match command {
            HostCommand::Serve(server) => self.hosts.server = Some(server),
            HostCommand::ServeSubscribers(server) => self.hosts.subscribers = Some(server),
            HostCommand::Subscribe {
                holder,
                trusted,
                reported,
                request,
                frames,
            } => {
                let addresses = self.host_addresses(holder, &trusted, &reported);
                let request = push_protocol::Request {
                    bytes: request,
                    frames: Some(frames),
                };
                let protocol = &mut self.swarm.behaviour_mut().push;
                protocol.send_request_with_addresses(&holder, request, addresses);
            }
            HostCommand::Offer(peer, accounts) => {
                self.conceal_device(peer);
                let actions = self.gossip.offer(peer, &accounts, self.now());
                self.execute(actions);
            }
            HostCommand::ExpectMirror(is_expected) => self.expect_mirror(is_expected),
            HostCommand::Ask(peer, account, found) => {
                let actions = self.gossip.ask(&[peer], account, &found);
                self.execute(actions);
            }
            HostCommand::Send {
                mirror,
                trusted,
                reported,
                request,
                response,
            } => {
                let addresses = self.host_addresses(mirror, &trusted, &reported);
                self.send_host_request(Outgoing {
                    mirror,
                    addresses,
                    request,
                    response,
                    is_repeated: false,
                });
            }
        }
    }

    /// The addresses to dial. The `trusted` ones may be private from now on.
    fn host_addresses(
        &mut self,
        host: PeerId,
        trusted: &[String],
        reported: &[String],
    ) -> Vec<Multiaddr> {
        let dialable = |text: &String| Some(self.reach.onions.dialable(parse(text).ok()?));
        let mut addresses: Vec<Multiaddr> = trusted.iter().filter_map(dialable).collect();
        addresses
            .iter()
            .for_each(|one| self.reach.neighbours.trust(one));
        addresses.extend(reported.iter().filter_map(dialable));
        self.hosts.websockets.allow(host, addresses.clone());
        addresses
    }

    /// Hands a new subscriber to the server. A subscriber learns of a failure when its channel closes.
    pub(super) fn push_event(&mut self, event: push_protocol::Event) {
        if let push_protocol::Event::Message {
            peer,
            message: Message::Request {
                request, channel, ..
            },
            ..
        } = event
            && let Some(server) = &self.hosts.subscribers
        {
            let (sender, frames) = mpsc::channel(push_protocol::QUEUE);
            // The stream ends if the server is busy, or the peer has disconnected.
            drop(server.try_send((peer.to_string(), request.bytes, sender)));
            drop(
                self.swarm
                    .behaviour_mut()
                    .push
                    .send_response(channel, Some(frames)),
            );
        }
    }

    fn send_host_request(&mut self, outgoing: Outgoing) {
        let protocol = &mut self.swarm.behaviour_mut().hosts;
        let id = protocol.send_request_with_addresses(
            &outgoing.mirror,
            outgoing.request.clone(),
            outgoing.addresses.clone(),
        );
        self.hosts.sent.retain(|_, one| !one.response.is_closed());
        self.hosts.sent.insert(id, outgoing);
    }

    /// Repeats a request once, because its failure may say nothing about the mirror. libp2p does not dial
    /// while another dial to the peer is pending, fails the request if that one fails, and does not move
    /// it off a connection that closes. Requests are idempotent.
    fn host_request_failed(&mut self, id: OutboundRequestId, error: &OutboundFailure) {
        let Some(outgoing) = self.hosts.sent.remove(&id) else {
            return;
        };
        tracing::debug!(mirror = %outgoing.mirror, %error, "a request to a mirror failed");
        let is_final = matches!(
            error,
            OutboundFailure::Timeout | OutboundFailure::UnsupportedProtocols
        );
        if !is_final && !outgoing.is_repeated && !outgoing.response.is_closed() {
            self.send_host_request(Outgoing {
                is_repeated: true,
                ..outgoing
            });
        }
    }

    pub(super) fn host_event(&mut self, event: Event) {
        let hosts = &mut self.hosts;
        match event {
            Event::Message { peer, message, .. } => match message {
                Message::Request {
                    request, channel, ..
                } => {
                    let (respond, response) = oneshot::channel();
                    if let Some(server) = &hosts.server
                        && server
                            .try_send((peer.to_string(), request, respond))
                            .is_ok()
                    {
                        hosts
                            .handling
                            .spawn(async { (channel, response.await.unwrap_or_default()) });
                    }
                }
                Message::Response {
                    request_id,
                    response,
                } => {
                    if let Some(waiting) = hosts.sent.remove(&request_id) {
                        // The caller may have timed out.
                        drop(waiting.response.send(response));
                    }
                }
            },
            Event::OutboundFailure {
                request_id, error, ..
            } => self.host_request_failed(request_id, &error),
            Event::InboundFailure { .. } | Event::ResponseSent { .. } => {}
        }
    }

    pub(super) fn send_host_response(&mut self, (channel, response): Handled) {
        // The peer may have disconnected.
        drop(
            self.swarm
                .behaviour_mut()
                .hosts
                .send_response(channel, response),
        );
    }
}
