//! Circuit relay client: a wrapper around libp2p's that contains a panic.
//!
//! The libp2p 0.57 client panics if a relay's response arrives after this node has stopped
//! listening through it, which a relay can trigger by responding late. The response is no longer
//! needed and the panic precedes any state change, so it is caught here.

use std::{
    panic::{AssertUnwindSafe, catch_unwind},
    task::{Context, Poll},
};

use libp2p::{
    Multiaddr, PeerId,
    core::{Endpoint, transport::PortUse},
    relay,
    swarm::{
        ConnectionDenied, ConnectionId, FromSwarm, NetworkBehaviour, THandler, THandlerInEvent,
        THandlerOutEvent, ToSwarm,
    },
};

/// libp2p's relay client, guarded against its panic on late responses.
pub(crate) struct RelayClient(relay::client::Behaviour);

impl RelayClient {
    /// Wraps the client that is paired with the relay transport.
    pub(crate) fn new(client: relay::client::Behaviour) -> Self {
        Self(client)
    }
}

impl NetworkBehaviour for RelayClient {
    type ConnectionHandler = <relay::client::Behaviour as NetworkBehaviour>::ConnectionHandler;
    type ToSwarm = relay::client::Event;

    forward!(
        0: handle_pending_outbound_connection,
        handle_established_inbound_connection,
        handle_established_outbound_connection,
        on_swarm_event,
        poll
    );

    fn on_connection_handler_event(
        &mut self,
        peer: PeerId,
        connection: ConnectionId,
        event: THandlerOutEvent<Self>,
    ) {
        let client = &mut self.0;
        let take = || client.on_connection_handler_event(peer, connection, event);
        if catch_unwind(AssertUnwindSafe(take)).is_err() {
            tracing::debug!(%peer, "a relay responded too late");
        }
    }
}
