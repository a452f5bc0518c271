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

    forward!(
        0: handle_established_inbound_connection,
        handle_established_outbound_connection,
        on_connection_handler_event,
        poll
    );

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
}
