//! libp2p's identify, which in Tor-only mode is told of no address but the onion service's.
//!
//! Such a node also has relay addresses. They go into its provider records, so that followers
//! without Tor can fetch its feed, but peers must not route DHT queries through them.

use std::task::{Context, Poll};

use libp2p::{
    Multiaddr, PeerId,
    core::{Endpoint, transport::PortUse},
    identify,
    swarm::{
        ConnectionDenied, ConnectionId, FromSwarm, NetworkBehaviour, THandler, THandlerInEvent,
        THandlerOutEvent, ToSwarm,
    },
};

use crate::address::onion;

pub(crate) struct Identify {
    pub(crate) inner: identify::Behaviour,
    pub(crate) onion_only: bool,
}

impl NetworkBehaviour for Identify {
    type ConnectionHandler = THandler<identify::Behaviour>;
    type ToSwarm = identify::Event;

    forward!(
        inner: handle_pending_outbound_connection,
        handle_established_inbound_connection,
        handle_established_outbound_connection,
        on_connection_handler_event,
        poll
    );

    fn on_swarm_event(&mut self, event: FromSwarm<'_>) {
        let own = match &event {
            FromSwarm::NewListenAddr(new) => Some(new.addr),
            FromSwarm::ExternalAddrConfirmed(new) => Some(new.addr),
            _ => None,
        };
        if !self.onion_only || own.is_none_or(|address| onion(address).is_some()) {
            self.inner.on_swarm_event(event);
        }
    }
}
