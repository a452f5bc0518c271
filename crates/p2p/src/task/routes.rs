//! Selects which of a peer's self-reported addresses the DHTs share with others.
//!
//! Kademlia never expires addresses, and a response lists twenty nodes with all of theirs, so only
//! the most recently reported ones are kept.

use libp2p::{Multiaddr, PeerId, identify, kad::store::RecordStore, swarm::ConnectionId};

use super::{Task, relays::HOP};
use crate::{
    address::{host_name, is_ipv6, is_outside, is_supported, is_websocket, onion},
    dht,
    dial_filter::is_relayed,
    peer_protocol,
};

/// Maximum addresses shared per peer.
const MAX_ADDRESSES: usize = 8;

impl Task {
    /// Handles a peer's identify message.
    pub(super) fn identified(&mut self, peer: PeerId, link: ConnectionId, info: &identify::Info) {
        let now = self.now();
        let usable = self.usable_addresses(peer, &info.listen_addrs);
        let mut new_relay = false;
        let mut dialled = None;
        let mut away = false;
        if let Some(known) = self.peers.get_mut(&peer) {
            if let Some(ip) = self.reach.links.remote(link) {
                known.listens(ip, &info.listen_addrs);
            }
            let relays = info.protocols.contains(&HOP);
            // Links carry IP addresses only, so a relay that was dialled by name needs one.
            // One that took a WebSocket is not reached at any other.
            if relays && host_name(&known.address).is_some() && !is_websocket(&known.address) {
                let mut listed = info.listen_addrs.iter();
                let public =
                    |one: &&Multiaddr| is_outside(one) && is_supported(one) && !is_relayed(one);
                if let Some(address) = listed.find(public).filter(|_| !known.relayed) {
                    known.address = address.clone();
                }
            }
            new_relay = relays && !known.relays;
            known.relays = relays;
            away = !dht::is_here(&known.address);
            dialled = known.lasting.then(|| known.address.clone());
            known.agent = info
                .agent_version
                .chars()
                .filter(|c| !c.is_control())
                .take(64)
                .collect();
        }
        if self.peers.is_silenced(&peer, now) {
            return;
        }
        self.observed_at(peer, link, &info.observed_addr);
        self.upgrade_link(link, &info.listen_addrs);
        if info.protocols.contains(&peer_protocol::NAME) {
            let is_public =
                |one: &&Multiaddr| is_outside(one) && is_supported(one) || onion(one).is_some();
            let public: Vec<Multiaddr> = usable.iter().filter(is_public).cloned().collect();
            if !public.is_empty() {
                self.swarm
                    .behaviour_mut()
                    .reach
                    .addresses
                    .set(peer, &public);
            }
        }
        if new_relay {
            self.keep_reach(now);
        }
        let told = worth_telling(&usable, away);
        // The dialed address may be a NAT mapping that the peer does not know about.
        let dialled = dialled.filter(|address| !is_relayed(address));
        self.update_routes(peer, info, &told, dialled.as_ref());
        self.ipfs_identified(peer, link, info, dialled.as_ref());
    }

    /// Adds a peer to the routing tables of the DHTs that it serves, and removes it from the others.
    fn update_routes(
        &mut self,
        peer: PeerId,
        info: &identify::Info,
        told: &[Multiaddr],
        dialled: Option<&Multiaddr>,
    ) {
        if info.protocols.contains(&dht::NAME) {
            let addresses = told.iter().chain(dialled).cloned().collect();
            self.add_route(peer, addresses, !told.is_empty());
        } else {
            // The peer may have found that it is unreachable.
            self.rows().remove_node(&peer);
        }
        if info.protocols.contains(&dht::contacts::NAME)
            && !self.rows().store.concealed.contains(&peer)
        {
            route(self.contact_dht(), peer, told, dialled);
        } else {
            self.contact_dht().remove_peer(&peer);
        }
    }

    /// Adds a server of the OurSpace DHT, with addresses that may replace its known ones.
    pub(super) fn add_route(&mut self, peer: PeerId, addresses: Vec<Multiaddr>, replaces: bool) {
        if self.rows().store.concealed.contains(&peer) {
            return;
        }
        self.rows().add_node(peer, addresses, replaces);
        self.resume_upkeep();
    }

    /// Handles a peer discovered on the LAN.
    pub(super) fn found_near(&mut self, peer: PeerId, address: Multiaddr) {
        self.reach.neighbours.met(peer, &address);
        self.add_route(peer, vec![address], false);
        if !self.swarm.is_connected(&peer)
            && let Err(error) = self.swarm.dial(peer)
        {
            tracing::debug!(%peer, %error, "could not dial peer");
        }
    }
}

/// Selects the reported addresses that are useful to other peers. `away` is true if the peer is on
/// another machine.
fn worth_telling(named: &[Multiaddr], away: bool) -> Vec<Multiaddr> {
    // Loopback addresses are useful only on the peer's machine.
    let useful = named.iter().filter(|one| !(away && dht::is_here(one)));
    let (relayed, direct): (Vec<_>, Vec<_>) = useful.cloned().partition(is_relayed);
    // A node with a public address uses relays only until it is confirmed reachable, and leaves the
    // DHT if it is not.
    let open = direct.iter().any(|one| is_outside(one) && !is_ipv6(one));
    let relayed = relayed.into_iter().filter(|_| !open);
    // IPv6 interfaces have many addresses, which must not crowd out the relays.
    let (six, mut four): (Vec<_>, Vec<_>) = direct.into_iter().partition(is_ipv6);
    four.sort_by_key(|one| onion(one).is_none());
    let six = six.into_iter().filter(is_outside).take(2);
    four.into_iter()
        .chain(six)
        .chain(relayed)
        .take(MAX_ADDRESSES)
        .collect()
}

/// Replaces a peer's addresses in a DHT with `told` and `dialled`.
pub(super) fn route<S>(
    dht: &mut libp2p::kad::Behaviour<S>,
    peer: PeerId,
    told: &[Multiaddr],
    dialled: Option<&Multiaddr>,
) where
    S: RecordStore + Send + 'static,
{
    for address in told {
        dht.add_address(&peer, address.clone());
    }
    if told.is_empty() {
        return;
    }
    let with_id = |address: &Multiaddr| address.clone().with_p2p(peer).ok();
    let stays: Vec<Multiaddr> = told.iter().chain(dialled).filter_map(with_id).collect();
    let Some(bucket) = dht.kbucket(peer) else {
        return;
    };
    let entries = bucket.iter();
    let known = entries.filter(|entry| *entry.node.key.preimage() == peer);
    let known = known.flat_map(|entry| entry.node.value.iter());
    let old: Vec<Multiaddr> = known.filter(|one| !stays.contains(one)).cloned().collect();
    for address in old {
        dht.remove_address(&peer, &address);
    }
}

#[cfg(test)]
mod tests {
    use libp2p::{
        identity::Keypair,
        kad::{self, store::MemoryStore},
    };

    use super::*;

    fn peer() -> PeerId {
        Keypair::generate_ed25519().public().to_peer_id()
    }

    fn addresses(all: &[&str]) -> Vec<Multiaddr> {
        all.iter().map(|one| one.parse().unwrap()).collect()
    }

    fn relayed() -> String {
        format!("/ip4/9.9.9.9/udp/4/quic-v1/p2p/{}/p2p-circuit", peer())
    }

    #[test]
    fn relay_addresses_are_advertised_only_without_a_public_address() {
        let relayed = relayed();
        let open = addresses(&[&relayed, "/ip4/127.0.0.1/tcp/1", "/ip4/8.8.8.8/tcp/1"]);
        assert_eq!(worth_telling(&open, true), open[2..]);
        let behind = addresses(&["/ip4/192.168.0.2/tcp/1", &relayed]);
        assert_eq!(worth_telling(&behind, true), behind);
        let here = addresses(&["/ip4/127.0.0.1/tcp/1", &relayed]);
        assert_eq!(worth_telling(&here, false), here);
    }

    #[test]
    fn dht_drops_addresses_a_peer_no_longer_advertises() {
        let own = peer();
        let other = peer();
        let mut dht = kad::Behaviour::new(own, MemoryStore::new(own));
        let known = |dht: &mut kad::Behaviour<MemoryStore>| -> Vec<Multiaddr> {
            let bucket = dht.kbucket(other).unwrap();
            let entries = bucket.iter();
            entries
                .flat_map(|entry| entry.node.value.iter().cloned().collect::<Vec<_>>())
                .collect()
        };
        let with_id = |address: &Multiaddr| address.clone().with_p2p(other).unwrap();
        let relayed = relayed();
        let all = addresses(&["/ip4/8.8.8.8/tcp/1", &relayed, "/ip4/7.7.7.7/tcp/2"]);
        route(&mut dht, other, &all, None);
        assert_eq!(known(&mut dht).len(), 3);
        route(&mut dht, other, &all[..1], Some(&all[2]));
        assert_eq!(known(&mut dht), [with_id(&all[0]), with_id(&all[2])]);
        route(&mut dht, other, &[], None);
        assert_eq!(known(&mut dht).len(), 2);
    }
}
