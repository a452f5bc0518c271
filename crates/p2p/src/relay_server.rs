//! Circuit relay server: a wrapper around libp2p's that hides relayed connections from it.
//!
//! When enabled or disabled, the libp2p 0.57 relay notifies every connection, including relayed
//! ones, whose handlers cannot receive events. That would panic the whole node, and a peer could
//! trigger it by connecting through a relay at the right moment.

use std::task::{Context, Poll};

use libp2p::{
    Multiaddr, PeerId,
    core::{Endpoint, transport::PortUse},
    relay,
    swarm::{
        ConnectionDenied, ConnectionId, FromSwarm, NetworkBehaviour, THandler, THandlerInEvent,
        THandlerOutEvent, ToSwarm,
    },
};

/// libp2p's relay server, told about direct connections only.
pub(crate) struct RelayServer(relay::Behaviour);

impl RelayServer {
    /// Creates a relay that is initially disabled.
    pub(crate) fn new(own: PeerId, limits: relay::Config) -> Self {
        let mut relay = relay::Behaviour::new(own, limits);
        relay.set_status(Some(relay::Status::Disable));
        Self(relay)
    }

    /// Sets whether the relay is advertised to peers.
    pub(crate) fn switch(&mut self, on: bool) {
        self.0.set_status(Some(match on {
            true => relay::Status::Enable,
            false => relay::Status::Disable,
        }));
    }
}

impl NetworkBehaviour for RelayServer {
    type ConnectionHandler = <relay::Behaviour as NetworkBehaviour>::ConnectionHandler;
    type ToSwarm = relay::Event;

    fn handle_established_inbound_connection(
        &mut self,
        connection: ConnectionId,
        peer: PeerId,
        local: &Multiaddr,
        remote: &Multiaddr,
    ) -> Result<THandler<Self>, ConnectionDenied> {
        self.0
            .handle_established_inbound_connection(connection, peer, local, remote)
    }

    fn handle_established_outbound_connection(
        &mut self,
        connection: ConnectionId,
        peer: PeerId,
        address: &Multiaddr,
        role: Endpoint,
        port: PortUse,
    ) -> Result<THandler<Self>, ConnectionDenied> {
        self.0
            .handle_established_outbound_connection(connection, peer, address, role, port)
    }

    fn on_swarm_event(&mut self, event: FromSwarm<'_>) {
        let relayed = match &event {
            FromSwarm::ConnectionEstablished(event) => event.endpoint.is_relayed(),
            FromSwarm::ConnectionClosed(event) => event.endpoint.is_relayed(),
            _ => false,
        };
        if !relayed {
            self.0.on_swarm_event(event);
        }
    }

    fn on_connection_handler_event(
        &mut self,
        peer: PeerId,
        connection: ConnectionId,
        event: THandlerOutEvent<Self>,
    ) {
        self.0.on_connection_handler_event(peer, connection, event);
    }

    fn poll(
        &mut self,
        cx: &mut Context<'_>,
    ) -> Poll<ToSwarm<Self::ToSwarm, THandlerInEvent<Self>>> {
        self.0.poll(cx)
    }
}
