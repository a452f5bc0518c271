//! What the task reports about itself.

use libp2p::{Multiaddr, multiaddr::Protocol};
use ourspace_protocol::seams::{Mirrors, Presence};

use super::Task;
use crate::{
    address::{is_ipv6, is_onion, is_outside},
    dial_filter,
    dial_filter::is_relayed,
    internet::Connectivity,
    status,
    status::Status,
};

impl Task {
    pub(super) fn status(&mut self) -> Status {
        let own = *self.swarm.local_peer_id();
        let with_id = |address: &Multiaddr| match address.iter().last() {
            Some(Protocol::P2p(_)) => address.to_string(),
            _ => address.clone().with(Protocol::P2p(own)).to_string(),
        };
        let mut listening: Vec<&Multiaddr> = self.swarm.listeners().collect();
        let external = self.swarm.external_addresses();
        let relayed = external.filter(|one| is_relayed(one) && !listening.contains(one));
        listening.extend(relayed.collect::<Vec<_>>());
        let has_ip = |address: &Multiaddr| !is_onion(address) || is_relayed(address);
        listening.retain(|address| !(self.reach.onions.transport.only && has_ip(address)));
        listening.sort_by_key(|one| (is_onion(one), is_relayed(one), is_ipv6(one)));
        let listen = listening.into_iter().map(with_id).collect();
        let confirmed = self.confirmed().map(with_id).collect();
        let (bytes_in, bytes_out) = self.reach.relayed.read();
        let routing = self.rows().client.table().nodes().len();
        let mut counts = self.counts.clone();
        counts.extend(self.queries.counts());
        counts.entry("regions_searched").or_default();
        let (came, went) = self.memory.read();
        counts.extend([("memory_bytes_in", came), ("memory_bytes_out", went)]);
        let named = self.reconnect.named();
        let away = named.filter(|peer| !self.swarm.is_connected(peer)).count();
        counts.insert("named_away", away as u64);
        let provided = self.rows().client.provided().len();
        counts.insert("keys_provided", provided as u64);
        let contacts = self.contact_dht().store_mut();
        counts.insert("contact_entries", contacts.count() as u64);
        counts.insert("contact_entries_dropped", contacts.dropped);
        let peer_protocol = &self.swarm.behaviour().peer_protocol;
        let peers = self.peers.iter().map(|(id, peer)| status::Peer {
            peer: id.to_string(),
            address: peer.address.to_string(),
            lasting: peer.lasting,
            agent: peer.agent.clone(),
            relayed: peer.relayed && peer_protocol.is_relayed(id),
            punched: peer.punched,
            speaks: peer.speaks,
            overlap: self.gossip.overlap(*id),
            round_trip: peer
                .round_trip
                .map(|time| u64::try_from(time.as_micros()).unwrap_or(u64::MAX)),
        });
        Status {
            peer: own.to_string(),
            listen,
            confirmed,
            is_hidden: self.is_hidden(),
            peers: peers.collect(),
            routing,
            rows: self.rows().store.len(),
            clock: self.peers.clock(self.now()),
            relayed: status::Relayed {
                bytes_in,
                bytes_out,
            },
            counts,
        }
    }

    pub(super) fn connectivity(&self) -> Connectivity {
        Connectivity {
            probes_failed: self.reach.probes_failed,
            relay_error: self.reach.relays.error.clone(),
            has_relay: self.has_relay(),
            failed_external: self.failed_configured_addresses(),
            ipfs: self.ipfs.status(),
        }
    }

    pub(super) fn presence(&self) -> Presence {
        let bitswap = &self.swarm.behaviour().bitswap;
        let has_limited = self.peers.iter().any(|(id, _)| bitswap.is_limited(id));
        let accounts = self.gossip.heads.iter().map(|(account, heads)| {
            let members = self.gossip.members(*account);
            let mirrors = Mirrors {
                connected: members.len(),
                limited: members
                    .iter()
                    .filter(|id| has_limited && bitswap.is_limited(id))
                    .count(),
                has_record: !heads.is_empty(),
                is_concealed: self.avoids_search(*account),
            };
            (*account, mirrors)
        });
        // On one machine there is no other network to be in.
        let local = self.reach.neighbours.is_local();
        let is_remote = |at: &Multiaddr| local || dial_filter::ip(at).is_none() || is_outside(at);
        let speaking = self.peers.iter().filter(|(_, peer)| peer.speaks);
        Presence {
            peers: self.peers.speaking(),
            remote_peers: speaking
                .filter(|(_, peer)| is_remote(&peer.address))
                .count(),
            accounts: accounts.collect(),
        }
    }
}
