//! Addresses of OurSpace peers and their relays, offered for every dial.
//!
//! A peer behind NAT is in no routing table, and one lookup in the IPFS DHT flushes the cache of
//! libp2p's identify. Without this it could not be redialled when its circuit ends.

use std::{
    collections::VecDeque,
    convert::Infallible,
    task::{Context, Poll},
};

use libp2p::{
    Multiaddr, PeerId,
    core::{Endpoint, transport::PortUse},
    swarm::{
        ConnectionDenied, ConnectionId, FromSwarm, NetworkBehaviour, THandler, THandlerInEvent,
        THandlerOutEvent, ToSwarm, dummy,
    },
};

use crate::{address::relay_part, dial_filter, dial_filter::is_relayed};

/// Peers in the book; the one that was set longest ago is dropped first.
const PEERS: usize = 512;
/// Addresses of one peer.
const ADDRESSES: usize = 8;

/// The book.
#[derive(Debug, Default)]
pub(crate) struct AddressBook {
    entries: VecDeque<(PeerId, Vec<Multiaddr>)>,
}

impl AddressBook {
    /// Replaces the addresses of a peer, and returns the ones to dial. One address per relay is
    /// kept, since each would open a circuit; the relay's own entry gets all of its transports.
    pub(crate) fn set(&mut self, peer: PeerId, addresses: &[Multiaddr]) -> Vec<Multiaddr> {
        let mut own = Vec::new();
        let mut relays: Vec<(PeerId, Vec<Multiaddr>)> = Vec::new();
        for address in addresses {
            let relay = dial_filter::peer(address).filter(|_| is_relayed(address));
            let known = relays.iter_mut().find(|(id, _)| Some(*id) == relay);
            match known {
                Some((_, transports)) => transports.push(relay_part(address)),
                None if own.len() < ADDRESSES => {
                    own.push(address.clone());
                    relays.extend(relay.map(|relay| (relay, vec![relay_part(address)])));
                }
                None => {}
            }
        }
        for (relay, transports) in relays {
            self.insert(relay, transports);
        }
        self.insert(peer, own.clone());
        own
    }

    fn insert(&mut self, peer: PeerId, mut addresses: Vec<Multiaddr>) {
        addresses.truncate(ADDRESSES);
        self.entries.retain(|(known, _)| *known != peer);
        self.entries.push_front((peer, addresses));
        self.entries.truncate(PEERS);
    }

    pub(crate) fn get(&self, peer: PeerId) -> Vec<Multiaddr> {
        let entry = self.entries.iter().find(|(known, _)| *known == peer);
        entry.map_or_else(Vec::new, |(_, addresses)| addresses.clone())
    }
}

impl NetworkBehaviour for AddressBook {
    type ConnectionHandler = dummy::ConnectionHandler;
    type ToSwarm = Infallible;

    fn handle_pending_outbound_connection(
        &mut self,
        _: ConnectionId,
        peer: Option<PeerId>,
        _: &[Multiaddr],
        _: Endpoint,
    ) -> Result<Vec<Multiaddr>, ConnectionDenied> {
        Ok(peer.map_or_else(Vec::new, |peer| self.get(peer)))
    }

    fn handle_established_inbound_connection(
        &mut self,
        _: ConnectionId,
        _: PeerId,
        _: &Multiaddr,
        _: &Multiaddr,
    ) -> Result<THandler<Self>, ConnectionDenied> {
        Ok(dummy::ConnectionHandler)
    }

    fn handle_established_outbound_connection(
        &mut self,
        _: ConnectionId,
        _: PeerId,
        _: &Multiaddr,
        _: Endpoint,
        _: PortUse,
    ) -> Result<THandler<Self>, ConnectionDenied> {
        Ok(dummy::ConnectionHandler)
    }

    fn on_swarm_event(&mut self, _: FromSwarm<'_>) {}

    fn on_connection_handler_event(
        &mut self,
        _: PeerId,
        _: ConnectionId,
        event: THandlerOutEvent<Self>,
    ) {
        match event {}
    }

    fn poll(&mut self, _: &mut Context<'_>) -> Poll<ToSwarm<Infallible, THandlerInEvent<Self>>> {
        Poll::Pending
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_relay_is_used_once_and_dialled_on_all_its_transports() {
        let peer = PeerId::random();
        let relay = PeerId::random();
        let transports = ["tcp/1", "udp/1/quic-v1"].map(|transport| {
            format!("/ip4/11.0.0.1/{transport}/p2p/{relay}")
                .parse()
                .unwrap()
        });
        let circuit = |to: &Multiaddr| format!("{to}/p2p-circuit").parse().unwrap();
        let circuits: Vec<Multiaddr> = transports.iter().map(circuit).collect();
        let mut book = AddressBook::default();
        assert_eq!(book.set(peer, &circuits), circuits[..1]);
        assert_eq!(book.get(relay), transports);
        for _ in 0..PEERS {
            book.set(PeerId::random(), &[]);
        }
        assert_eq!((book.get(peer), book.entries.len()), (Vec::new(), PEERS));
    }
}
