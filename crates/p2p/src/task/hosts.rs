//! Carries requests to and from always-on mirrors (`/ourspace/host/1`), without reading them.

use std::collections::{BTreeSet, HashMap};

use libp2p::{
    Multiaddr, PeerId,
    request_response::{Message, OutboundRequestId, ResponseChannel},
};
use tokio::{
    sync::{mpsc, oneshot},
    task::JoinSet,
};

use super::Task;
use crate::{
    address::parse,
    bytes_protocol::Event,
    handle::{HostCommand, HostRequest},
};

type Handled = (ResponseChannel<Vec<u8>>, Vec<u8>);

#[derive(Default)]
pub(super) struct Hosts {
    /// The user's mirrors.
    pub(super) mirrors: BTreeSet<PeerId>,
    sent: HashMap<OutboundRequestId, oneshot::Sender<Vec<u8>>>,
    /// Set if this node is a mirror.
    server: Option<mpsc::Sender<HostRequest>>,
    pub(super) handling: JoinSet<Handled>,
}

impl Task {
    pub(super) fn host_command(&mut self, command: HostCommand) {
        match command {
            HostCommand::Serve(server) => self.hosts.server = Some(server),
            HostCommand::SetMirrors(peers) => self.hosts.mirrors = peers.into_iter().collect(),
            HostCommand::Send {
                mirror,
                trusted,
                reported,
                request,
                response,
            } => {
                let dialable = |text: &String| Some(self.reach.onions.dialable(parse(text).ok()?));
                let mut addresses: Vec<Multiaddr> = trusted.iter().filter_map(dialable).collect();
                addresses
                    .iter()
                    .for_each(|one| self.reach.neighbours.trust(one));
                addresses.extend(reported.iter().filter_map(dialable));
                let protocol = &mut self.swarm.behaviour_mut().hosts;
                let id = protocol.send_request_with_addresses(&mirror, request, addresses);
                self.hosts.sent.retain(|_, waiting| !waiting.is_closed());
                self.hosts.sent.insert(id, response);
            }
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
                        drop(waiting.send(response));
                    }
                }
            },
            Event::OutboundFailure { request_id, .. } => drop(hosts.sent.remove(&request_id)),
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
