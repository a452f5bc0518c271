//! libp2p's identify, which in Tor-only mode is told of no address but the onion service's.
//!
//! Such a node also has relay addresses. They go into its provider records, so that followers
//! without Tor can fetch its feed, but peers must not route DHT queries through them.
//!
//! A hidden node names no relay addresses either: one of them would name its mirror.

use std::task::{Context, Poll};

use libp2p::{
    Multiaddr, PeerId,
    core::{
        Endpoint,
        transport::{ListenerId, PortUse},
    },
    identify,
    swarm::{
        ConnectionDenied, ConnectionId, ExpiredListenAddr, ExternalAddrExpired, FromSwarm,
        NetworkBehaviour, THandler, THandlerInEvent, THandlerOutEvent, ToSwarm,
        behaviour::ExternalAddrConfirmed,
    },
};

use crate::address::{is_relayed, onion};

pub(crate) struct Identify {
    inner: identify::Behaviour,
    onion_only: bool,
    hides_relays: bool,
    /// The node's relay addresses.
    relayed: Vec<Multiaddr>,
}

impl Identify {
    pub(crate) fn new(inner: identify::Behaviour, onion_only: bool) -> Self {
        Self {
            inner,
            onion_only,
            hides_relays: false,
            relayed: Vec::new(),
        }
    }

    pub(crate) fn hide_relays(&mut self, hides: bool) {
        self.hides_relays = hides;
        for addr in &self.relayed {
            if hides {
                let listener_id = ListenerId::next();
                self.inner
                    .on_swarm_event(FromSwarm::ExpiredListenAddr(ExpiredListenAddr {
                        listener_id,
                        addr,
                    }));
                self.inner
                    .on_swarm_event(FromSwarm::ExternalAddrExpired(ExternalAddrExpired { addr }));
            } else {
                self.inner.on_swarm_event(FromSwarm::ExternalAddrConfirmed(
                    ExternalAddrConfirmed { addr },
                ));
            }
        }
    }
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
        if let FromSwarm::ExternalAddrExpired(old) = &event {
            self.relayed.retain(|address| address != old.addr);
        }
        let relayed = own.filter(|address| is_relayed(address));
        self.relayed
            .extend(relayed.filter(|new| !self.relayed.contains(new)).cloned());
        let is_secret = self.onion_only && own.is_some_and(|address| onion(address).is_none())
            || self.hides_relays && relayed.is_some();
        if !is_secret {
            self.inner.on_swarm_event(event);
        }
    }
}
