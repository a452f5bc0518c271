//! The peer IDs and addresses of the nodes that the DHT client knows by their positions.

use std::collections::{BTreeSet, HashMap};

use libp2p::{Multiaddr, PeerId};
use ourspace_protocol::machine::dht::Position;

use super::wire::{MAX_ADDRESSES, Node, bare};

#[derive(Debug)]
struct Contact {
    peer: PeerId,
    /// What the peer or the user has said. Only these are passed on.
    own: Vec<Multiaddr>,
    /// What other nodes have said. There is room for two lists, so that one malicious peer cannot hide a node.
    referred: Vec<Multiaddr>,
}

#[derive(Debug, Default)]
pub(super) struct Directory {
    contacts: HashMap<Position, Contact>,
}

pub(super) fn position(peer: &PeerId) -> Position {
    Position::of(&peer.to_bytes())
}

impl Directory {
    fn contact(&mut self, peer: PeerId) -> &mut Contact {
        self.contacts.entry(position(&peer)).or_insert(Contact {
            peer,
            own: Vec::new(),
            referred: Vec::new(),
        })
    }

    /// Puts addresses of a peer before its known ones, or in their place. Returns whether it has any.
    pub(super) fn update(
        &mut self,
        peer: PeerId,
        addresses: Vec<Multiaddr>,
        replaces: bool,
    ) -> bool {
        let own = &mut self.contact(peer).own;
        let old = std::mem::take(own).into_iter().filter(|_| !replaces);
        for address in addresses
            .into_iter()
            .filter_map(|one| bare(one, peer))
            .chain(old)
        {
            if !own.contains(&address) && own.len() <= MAX_ADDRESSES {
                own.push(address);
            }
        }
        !own.is_empty()
    }

    pub(super) fn refer(&mut self, peer: PeerId, addresses: Vec<Multiaddr>) -> Position {
        let Contact { own, referred, .. } = self.contact(peer);
        for address in addresses {
            if !own.contains(&address) && !referred.contains(&address) {
                referred.push(address);
            }
        }
        referred.truncate(2 * MAX_ADDRESSES);
        position(&peer)
    }

    pub(super) fn peer(&self, node: Position) -> Option<PeerId> {
        Some(self.contacts.get(&node)?.peer)
    }

    /// A node as a response lists it.
    pub(super) fn listing(&self, node: Position) -> Option<Node> {
        let contact = self.contacts.get(&node).filter(|one| !one.own.is_empty())?;
        Some(Node::new(contact.peer, &contact.own))
    }

    pub(super) fn addresses(&self, peer: &PeerId) -> Vec<Multiaddr> {
        let contact = self.contacts.get(&position(peer)).into_iter();
        contact
            .flat_map(|one| one.own.iter().chain(&one.referred).cloned())
            .collect()
    }

    /// Makes room for other referrals after a failed dial.
    pub(super) fn forget_referred(&mut self, peer: &PeerId, failed: impl Fn(&Multiaddr) -> bool) {
        if let Some(contact) = self.contacts.get_mut(&position(peer)) {
            contact.referred.retain(|address| !failed(address));
        }
    }

    pub(super) fn retain(&mut self, nodes: &BTreeSet<Position>) {
        self.contacts.retain(|node, _| nodes.contains(node));
    }
}
