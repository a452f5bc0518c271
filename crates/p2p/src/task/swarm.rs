//! Swarm event handling.

use libp2p::{
    PeerId, identify, ping, relay,
    swarm::{ConnectionId, ListenError, SwarmEvent},
};

use super::{
    Task,
    ipfs::{cause, root_cause},
    queries::Purpose,
};
use crate::{
    behaviour::{BehaviourEvent, ReachEvent},
    bitswap,
    dial_filter::is_relayed,
    peer_protocol, sockets,
};

/// Whether an event can change the peers, their subscriptions or the node's addresses.
fn changes_status(event: &SwarmEvent<BehaviourEvent>) -> bool {
    use BehaviourEvent::{Identify, PeerProtocol, Reach, Successions};
    match event {
        SwarmEvent::Behaviour(PeerProtocol(peer_protocol::Event::Frame(..))) => false,
        SwarmEvent::Behaviour(event) => matches!(
            event,
            Identify(_) | PeerProtocol(_) | Reach(_) | Successions(_)
        ),
        SwarmEvent::Dialing { .. }
        | SwarmEvent::OutgoingConnectionError { .. }
        | SwarmEvent::NewExternalAddrOfPeer { .. } => false,
        _ => true,
    }
}

impl Task {
    pub(super) fn swarm_event(&mut self, event: SwarmEvent<BehaviourEvent>) {
        if changes_status(&event) {
            self.changes.send_replace(());
        }
        match event {
            SwarmEvent::Behaviour(event) => self.behaviour_event(event),
            SwarmEvent::ConnectionEstablished {
                peer_id,
                connection_id,
                endpoint,
                ..
            } => {
                let now = self.now();
                self.linked(peer_id, connection_id, &endpoint);
                self.onion_connected(peer_id, connection_id, &endpoint);
                self.ipfs.searches.dial_ended(connection_id, now);
                if self.peers.is_silenced(&peer_id, now) {
                    self.swarm.behaviour_mut().peer_protocol.hang_up(peer_id);
                    return;
                }
                self.peers.connected(peer_id, &endpoint, now);
            }
            SwarmEvent::ConnectionClosed {
                peer_id,
                connection_id,
                endpoint,
                num_established,
                cause,
            } => {
                let why = "it closed the connection";
                let now = self.now();
                self.ipfs.bootstrap.dial_failed(connection_id, why, now);
                self.reach.links.remove(connection_id);
                if num_established == 0 {
                    self.lost(peer_id, &endpoint, cause.as_ref());
                    self.peers.gone(&peer_id);
                }
            }
            SwarmEvent::IncomingConnectionError {
                error: ListenError::Denied { .. },
                ..
            } => self.count("connections_denied", 1),
            SwarmEvent::OutgoingConnectionError {
                connection_id,
                peer_id,
                error,
            } => {
                let why = cause(&error);
                let now = self.now();
                tracing::trace!(?peer_id, why, "dial failed");
                self.ipfs.bootstrap.dial_failed(connection_id, &why, now);
                self.ipfs.searches.dial_ended(connection_id, now);
                self.reach.onions.dial_ended(connection_id, false);
            }
            event => self.address_event(event),
        }
    }

    /// Events about this node's own addresses.
    fn address_event(&mut self, event: SwarmEvent<BehaviourEvent>) {
        match event {
            SwarmEvent::ListenerClosed {
                listener_id,
                reason,
                ..
            } => self.relay_gone(listener_id, reason.err().map(|error| root_cause(&error))),
            SwarmEvent::ExternalAddrConfirmed { address } => self.external_added(&address),
            SwarmEvent::ExternalAddrExpired { .. } => self.moved(),
            SwarmEvent::NewListenAddr {
                listener_id,
                address,
            } => {
                tracing::info!(%address, "listening");
                self.listens(&address);
                self.address_added(listener_id, &address);
                match is_relayed(&address) {
                    true => self.relay_address(listener_id, &address),
                    false => self.add_configured_addresses(),
                }
            }
            SwarmEvent::ExpiredListenAddr { address, .. } => {
                tracing::info!(%address, "stopped listening");
                self.address_gone(&address);
                if !is_relayed(&address) {
                    self.add_configured_addresses();
                }
            }
            SwarmEvent::ListenerError { error, .. } => {
                tracing::debug!(%error, "listener error; still listening");
            }
            _ => {}
        }
    }

    fn behaviour_event(&mut self, event: BehaviourEvent) {
        match event {
            BehaviourEvent::PeerProtocol(event) => self.peer_protocol_event(event),
            BehaviourEvent::Rows(event) => self.dht_event(event),
            BehaviourEvent::Ipfs(event) => self.ipfs_event(event),
            BehaviourEvent::Identify(identify::Event::Received {
                peer_id,
                info,
                connection_id,
            }) => self.identified(peer_id, connection_id, &info),
            BehaviourEvent::Mdns(event) => {
                for (peer, address) in sockets::discovered(event) {
                    self.found_near(peer, address);
                }
            }
            BehaviourEvent::Ping(ping::Event {
                peer,
                result: Ok(time),
                ..
            }) => {
                if let Some(peer) = self.peers.get_mut(&peer) {
                    peer.round_trip = Some(time);
                }
            }
            BehaviourEvent::Ping(ping::Event {
                peer,
                connection,
                result: Err(failure),
            }) => self.ping_failed(peer, connection, &failure),
            BehaviourEvent::Gittorrent(event) => self.gittorrent_event(event),
            BehaviourEvent::Contacts(event) => self.contact_event(event),
            BehaviourEvent::Successions(event) => self.succession_event(event),
            BehaviourEvent::Hosts(event) => self.host_event(event),
            BehaviourEvent::Push(event) => self.push_event(event),
            BehaviourEvent::Threads(event) => self.thread_event(event),
            BehaviourEvent::PeerExchange(event) => self.peer_exchange_event(event),
            BehaviourEvent::Ranges(event) => self.range_event(event),
            BehaviourEvent::Upnp(event) => {
                if let Some((address, is_mapped)) = sockets::mapping(event) {
                    self.upnp.set_mapped(address, is_mapped);
                }
            }
            BehaviourEvent::Reach(event) => self.reach_event(event),
            BehaviourEvent::Bitswap(event) => self.bitswap_event(event),
            _ => {}
        }
    }

    /// Only pings detect a hung peer whose OS still responds.
    fn ping_failed(&mut self, peer: PeerId, connection: ConnectionId, why: &ping::Failure) {
        let Some(known) = self.peers.get_mut(&peer) else {
            return;
        };
        let gone = match why {
            ping::Failure::Timeout => true,
            // A peer that never answered may not support ping, which lazy negotiation reports as a
            // stream error.
            ping::Failure::Other { .. } => known.round_trip.is_some(),
            ping::Failure::Unsupported => false,
        };
        if gone {
            known.silent = true;
            self.swarm.close_connection(connection);
        }
    }

    fn peer_protocol_event(&mut self, event: peer_protocol::Event) {
        let now = self.now();
        match event {
            peer_protocol::Event::Open(peer) => {
                if let Some(peer) = self.peers.get_mut(&peer) {
                    peer.speaks = true;
                }
                if self.rows().is_for_dht(&peer) {
                    self.gossip.tell_only_shared(peer);
                }
                let out = self.gossip.opened(peer, now);
                self.execute(out);
                self.upkeep
                    .search_again(&std::mem::take(&mut self.searched_offline), now);
                self.check_mirrors(now);
                self.resume_upkeep();
                self.ask_who_speaks(peer);
                self.send_successions(peer);
                self.request_peers(now);
            }
            peer_protocol::Event::Another(peer) => {
                // The peer may have lost the previous connection, and the state sent on it.
                let out = self.gossip.introduce(peer, now);
                self.execute(out);
            }
            peer_protocol::Event::Moved(peer) => {
                let out = self.gossip.introduce(peer, now);
                self.execute(out);
            }
            peer_protocol::Event::Closed(peer) => {
                let shared = self.gossip.shared_accounts(peer);
                let out = self.gossip.closed(peer, now);
                self.execute(out);
                self.review_swarms(&shared);
            }
            peer_protocol::Event::Frame(peer, frame) => {
                if !self.peers.may_speak(&peer, now) {
                    self.too_much(peer, "frames_too_many");
                    return;
                }
                let rows = &self.swarm.behaviour().rows.store;
                let out = self.gossip.frame(peer, &frame, rows, now);
                self.execute(out);
            }
            peer_protocol::Event::Fault(peer, what) => {
                tracing::debug!(%peer, what, "closing a faulty peer stream");
                self.count("lines_faulty", 1);
                self.swarm.behaviour_mut().peer_protocol.hang_up(peer);
            }
        }
    }

    /// Looks up more providers for a session's feed.
    pub(super) fn providers_wanted(&mut self, session: u64) {
        match self.sessions.get(&session).copied() {
            Some(Some(account)) if self.may_seek_blocks(account) => {
                self.count("searches_for_blocks", 1);
                self.give_named(session);
                self.search_mirrors(account, Purpose::Session(session));
                self.ipfs.begins(session);
                self.look_in_ipfs(session, account);
            }
            Some(_) => {
                let bitswap = self.swarm.behaviour().bitswap.handle();
                bitswap.search_is_over(session);
            }
            // The session's account arrives in a later command.
            None => {
                self.early_sessions.insert(session);
            }
        }
    }

    fn bitswap_event(&mut self, event: bitswap::Event) {
        match event {
            bitswap::Event::ProvidersWanted { session, alone } => {
                // Wants can precede a session's providers. Try the connected mirrors first; the
                // session emits this event again if they lack the blocks.
                let account = self.sessions.get(&session).copied().flatten();
                let given =
                    alone && account.is_some_and(|account| self.give_members(session, account));
                if !given {
                    self.widen(session);
                    self.providers_wanted(session);
                }
            }
            bitswap::Event::Misbehaved { peer, what } => {
                self.count("bitswap_misbehaved", 1);
                let silent = what == bitswap::Misbehaviour::Silent;
                if let (false, Ok(peer)) = (silent, peer.parse()) {
                    self.fault(peer, "bitswap_faults");
                }
            }
        }
    }

    fn reach_event(&mut self, event: ReachEvent) {
        match event {
            ReachEvent::Autonat(tried) => {
                let works = tried.works;
                tracing::debug!(address = %tried.address, works, "address probe finished");
                self.tried(&tried);
                self.count(if works { "reachable" } else { "unreachable" }, 1);
            }
            ReachEvent::Dcutr(punched) => {
                let works = punched.result.is_ok();
                self.count(
                    if works {
                        "holes_punched"
                    } else {
                        "holes_failed"
                    },
                    1,
                );
            }
            ReachEvent::RelayClient(relay::client::Event::ReservationReqAccepted {
                relay_peer_id,
                ..
            }) => self.granted(relay_peer_id),
            ReachEvent::RelayClient(event) => {
                self.swarm.behaviour().bitswap.circuits().record(&event)
            }
            ReachEvent::Relay(event) => self.relay_event(&event),
            _ => {}
        }
    }

    fn relay_event(&mut self, event: &relay::Event) {
        use relay::Event as Of;
        match event {
            Of::ReservationReqAccepted {
                src_peer_id,
                renewed: false,
            } => self.peers.carry(src_peer_id, 1),
            Of::CircuitReqAccepted { src_peer_id, .. } => {
                self.count("circuits_passed_on", 1);
                self.peers.carry(src_peer_id, 1);
            }
            // Ignore `ReservationClosed`, which fires even for connections without a reservation.
            Of::ReservationTimedOut { src_peer_id } | Of::CircuitClosed { src_peer_id, .. } => {
                self.peers.carry(src_peer_id, -1)
            }
            Of::CircuitReqDenied { .. } => self.count("circuits_denied", 1),
            _ => {}
        }
    }
}
