//! The exchange of succession claims with peers (`/ourspace/succession/1`, spec 6.4).
//!
//! The request is a list of claims, and the response is empty. A node never asks about an account, so
//! it does not reveal whom it follows quietly.

use std::collections::{BTreeSet, HashMap};

use libp2p::{PeerId, request_response::Message};
use ourspace_protocol::succession;

use super::Task;
use crate::bytes_protocol::Event;

/// This node's claims, and the last list of each connected peer.
#[derive(Debug, Default)]
pub(super) struct Claims {
    own: Vec<Vec<u8>>,
    heard: HashMap<PeerId, Vec<Vec<u8>>>,
}

impl Task {
    /// Sends the node's claims to all peers if they have changed, and returns those of the peers.
    pub(super) fn exchange_successions(&mut self, own: Vec<Vec<u8>>) -> Vec<Vec<u8>> {
        let claims = &mut self.successions;
        let heard: BTreeSet<Vec<u8>> = claims.heard.values().flatten().cloned().collect();
        claims.heard.retain(|peer, _| self.peers.speaks(peer));
        if claims.own != own {
            claims.own = own;
            let speaking = self.peers.iter().filter(|(_, peer)| peer.speaks);
            for peer in speaking.map(|(id, _)| *id).collect::<Vec<_>>() {
                self.send_successions(peer);
            }
        }
        heard.into_iter().collect()
    }

    pub(super) fn send_successions(&mut self, peer: PeerId) {
        let own = &self.successions.own;
        if !own.is_empty() && self.gossip.may_identify_to(peer) {
            self.swarm
                .behaviour_mut()
                .successions
                .send_request(&peer, succession::pack(own));
        }
    }

    pub(super) fn succession_event(&mut self, event: Event) {
        if let Event::Message {
            peer,
            message: Message::Request {
                request, channel, ..
            },
            ..
        } = event
        {
            let heard = &mut self.successions.heard;
            heard.retain(|peer, _| self.swarm.is_connected(peer));
            heard.insert(
                peer,
                succession::unpack(&request).map(<[u8]>::to_vec).collect(),
            );
            // The peer may have gone.
            self.swarm
                .behaviour_mut()
                .successions
                .send_response(channel, Vec::new())
                .unwrap_or(());
        }
    }
}
