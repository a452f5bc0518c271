//! Peer exchange (`/ourspace/peers/1`): a node that has no way into the IPFS DHT, or no relay, asks
//! the OurSpace nodes that it meets for the DHT servers and relays that work for them.

use std::collections::BTreeMap;

use libp2p::{PeerId, request_response::Message};
use ourspace_protocol::{backoff::Backoff, link::Address, time::Millis};

use super::Task;
use crate::{address::is_ipv6, bytes_protocol::Event, peer_list::peer_list};

/// At most this many peers are asked per interval, which bounds the dials that they can cause.
const MAX_REQUESTS: usize = 3;
const INTERVAL: Millis = 60_000;
/// The share of a response that goes to relays.
const MAX_RELAYS: usize = 3;

/// The wait before the same peer is asked again.
const BACKOFF: Backoff = Backoff::from_millis(INTERVAL, 32 * INTERVAL);

/// The last request to a peer.
#[derive(Clone, Copy, Debug)]
pub(super) struct LastRequest {
    at: Millis,
    retries: u32,
}

pub(super) type Requests = BTreeMap<PeerId, LastRequest>;

impl Task {
    /// Asks the peers whose turn it is, if this node needs more.
    pub(super) fn request_peers(&mut self, now: Millis) {
        let is_reachable = self.has_relay() || self.confirmed().any(|one| !is_ipv6(one));
        if !self.ipfs.is_public() || self.ipfs.is_searchable() && is_reachable {
            return;
        }
        let requests = &mut self.peer_requests;
        let is_recent = |last: &LastRequest| now < last.at + INTERVAL;
        requests.retain(|peer, last| is_recent(last) || self.peers.speaks(peer));
        let allowed =
            MAX_REQUESTS.saturating_sub(requests.values().filter(|last| is_recent(last)).count());
        let is_due = |last: &LastRequest| now >= last.at + BACKOFF.millis(last.retries);
        let peers = self
            .peers
            .iter()
            .filter(|(id, peer)| peer.speaks && requests.get(id).is_none_or(is_due));
        let mut peers: Vec<PeerId> = peers.map(|(id, _)| *id).collect();
        peers.sort_by_key(|peer| requests.get(peer).map(|last| last.at));
        for peer in peers.into_iter().take(allowed) {
            let retries = requests.get(&peer).map_or(0, |last| last.retries + 1);
            requests.insert(peer, LastRequest { at: now, retries });
            self.swarm
                .behaviour_mut()
                .peer_exchange
                .send_request(&peer, Vec::new());
        }
    }

    pub(super) fn peer_exchange_event(&mut self, event: Event) {
        let Event::Message { message, .. } = event else {
            return;
        };
        match message {
            Message::Request { channel, .. } => {
                let list = self.working_peers().into_bytes();
                // The peer may have disconnected.
                drop(
                    self.swarm
                        .behaviour_mut()
                        .peer_exchange
                        .send_response(channel, list),
                );
            }
            Message::Response { response, .. } => {
                for peer in peer_list(&response) {
                    self.count("peers_received", 1);
                    self.meet_named(peer.as_str());
                }
            }
        }
    }

    /// Connected relays, then the DHT servers that answered last. The user's own mirrors are private.
    fn working_peers(&self) -> String {
        if !self.ipfs.is_public() {
            return String::new();
        }
        let relays = self.peers.iter().filter(|(id, peer)| {
            peer.relays && peer.lasting && !peer.relayed && !self.hosts.mirrors.contains(id)
        });
        let relays = relays.filter_map(|(id, peer)| peer.address.clone().with_p2p(*id).ok());
        let mut all: Vec<String> = relays.take(MAX_RELAYS).map(|one| one.to_string()).collect();
        all.extend(self.ipfs.status().peers);
        let valid = peer_list(all.join("\n").as_bytes());
        valid
            .iter()
            .map(Address::as_str)
            .collect::<Vec<_>>()
            .join("\n")
    }
}
