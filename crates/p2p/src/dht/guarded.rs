//! libp2p's Kademlia, changed to rate limit inbound requests, tell its store which peer sent each, and send nothing of
//! its own accord.

use std::{
    ops::{Deref, DerefMut},
    task::{Context, Poll},
    time::Instant,
};

use libp2p::{
    Multiaddr, PeerId,
    core::{Endpoint, transport::PortUse},
    kad::{self, KadPeer},
    multiaddr::Protocol,
    swarm::{
        ConnectionDenied, ConnectionId, DialError, DialFailure, FromSwarm, NetworkBehaviour,
        THandler, THandlerInEvent, THandlerOutEvent, ToSwarm,
    },
};
use ourspace_protocol::machine::rows::{Key, thin_out};

use super::{REQUEST_RATE, position, rate_limit::Budgeted, unreachable::Unreachable};
use crate::{ip_rate_limit::Meters, request_rate_limit::Paced};

type Order = THandlerInEvent<kad::Behaviour<kad::store::MemoryStore>>;

/// Kademlia over a store with rate limits.
pub(crate) struct Guarded<S> {
    inner: kad::Behaviour<S>,
    meters: Meters,
    unreachable: Unreachable,
    /// This node's position in the keyspace.
    own: Key,
}

impl<S> Guarded<S> {
    pub(crate) fn new(inner: kad::Behaviour<S>, own: &PeerId) -> Self {
        Self {
            inner,
            meters: Meters::new(REQUEST_RATE),
            unreachable: Unreachable::default(),
            own: position(own),
        }
    }
}

impl<S: Budgeted> Guarded<S> {
    /// Whether a dial is left out. Between queries, Kademlia dials an old peer for each new one in a full bucket.
    fn skips(&self, peer: PeerId) -> bool {
        let mut queries = self.inner.iter_queries();
        queries.all(|query| is_bootstrap(query.info()))
            || self.unreachable.contains(peer, Instant::now())
    }

    /// Ends a query if it is the bootstrap that Kademlia starts in every small routing table.
    fn ends_bootstrap(&mut self, id: kad::QueryId) -> bool {
        let query = self.inner.query_mut(&id);
        let bootstrap = query.filter(|query| is_bootstrap(query.info()));
        bootstrap.map(|mut query| query.finish()).is_some()
    }
}

fn is_bootstrap(query: &kad::QueryInfo) -> bool {
    matches!(query, kad::QueryInfo::Bootstrap { .. })
}

impl<S> Deref for Guarded<S> {
    type Target = kad::Behaviour<S>;

    fn deref(&self) -> &Self::Target {
        &self.inner
    }
}

impl<S> DerefMut for Guarded<S> {
    fn deref_mut(&mut self) -> &mut Self::Target {
        &mut self.inner
    }
}

impl<S: Budgeted> NetworkBehaviour for Guarded<S> {
    type ConnectionHandler = Paced<<kad::Behaviour<S> as NetworkBehaviour>::ConnectionHandler>;
    type ToSwarm = kad::Event;

    forward!(inner: handle_pending_inbound_connection, handle_pending_outbound_connection);

    fn handle_established_inbound_connection(
        &mut self,
        connection: ConnectionId,
        peer: PeerId,
        local: &Multiaddr,
        remote: &Multiaddr,
    ) -> Result<THandler<Self>, ConnectionDenied> {
        self.inner.store_mut().budgets().connected(peer, remote);
        let inner = self
            .inner
            .handle_established_inbound_connection(connection, peer, local, remote)?;
        Ok(Paced::new(inner, self.meters.pace(remote)))
    }

    fn handle_established_outbound_connection(
        &mut self,
        connection: ConnectionId,
        peer: PeerId,
        address: &Multiaddr,
        role: Endpoint,
        port: PortUse,
    ) -> Result<THandler<Self>, ConnectionDenied> {
        self.inner.store_mut().budgets().connected(peer, address);
        // Kademlia appends the peer ID to reported addresses but not to dialed ones, so it would
        // advertise both forms.
        let whole = address
            .clone()
            .with_p2p(peer)
            .unwrap_or_else(|address| address);
        let inner = self
            .inner
            .handle_established_outbound_connection(connection, peer, &whole, role, port)?;
        Ok(Paced::new(inner, self.meters.pace(address)))
    }

    fn on_swarm_event(&mut self, event: FromSwarm<'_>) {
        if let FromSwarm::ConnectionClosed(closed) = &event
            && closed.remaining_established == 0
        {
            self.inner.store_mut().budgets().gone(&closed.peer_id);
        }
        match event {
            FromSwarm::ConnectionEstablished(new) => self.unreachable.connected(new.peer_id),
            FromSwarm::ConnectionClosed(_) => self.unreachable.disconnected(),
            FromSwarm::DialFailure(DialFailure {
                peer_id: Some(peer),
                error: DialError::Transport(_) | DialError::WrongPeerId { .. },
                ..
            }) => self.unreachable.failed(peer, Instant::now()),
            _ => {}
        }
        self.inner.on_swarm_event(event);
    }

    fn on_connection_handler_event(
        &mut self,
        peer: PeerId,
        connection: ConnectionId,
        event: THandlerOutEvent<Self>,
    ) {
        self.inner.store_mut().budgets().sender = Some(peer);
        self.inner
            .on_connection_handler_event(peer, connection, event);
        self.inner.store_mut().budgets().sender = None;
    }

    fn poll(
        &mut self,
        cx: &mut Context<'_>,
    ) -> Poll<ToSwarm<Self::ToSwarm, THandlerInEvent<Self>>> {
        loop {
            match std::task::ready!(self.inner.poll(cx)) {
                ToSwarm::NotifyHandler {
                    event: Order::FindNodeReq { query_id, .. },
                    ..
                } if self.ends_bootstrap(query_id) => {}
                ToSwarm::Dial { opts }
                    if opts.get_peer_id().is_some_and(|peer| self.skips(peer)) =>
                {
                    self.inner
                        .on_swarm_event(FromSwarm::DialFailure(DialFailure {
                            peer_id: opts.get_peer_id(),
                            error: &DialError::Aborted,
                            connection_id: opts.connection_id(),
                        }));
                }
                what => return Poll::Ready(what.map_in(|order| brief(order, &self.own))),
            }
        }
    }
}

/// Trims an outgoing response. Kademlia repeats each peer's ID in all of its addresses, which
/// doubles the size although the receiver appends the ID anyway.
fn brief(mut order: Order, own: &Key) -> Order {
    let thin = |named: &mut Vec<KadPeer>, holds| {
        thin_out(named, |node| position(&node.node_id), own, holds)
    };
    match &mut order {
        Order::FindNodeRes { closer_peers, .. } => thin(closer_peers, false),
        Order::GetRecordRes {
            record,
            closer_peers,
            ..
        } => thin(closer_peers, record.is_some()),
        Order::GetProvidersRes {
            provider_peers,
            closer_peers,
            ..
        } => thin(closer_peers, !provider_peers.is_empty()),
        _ => {}
    }
    let named: Vec<&mut KadPeer> = match &mut order {
        Order::FindNodeRes { closer_peers, .. } | Order::GetRecordRes { closer_peers, .. } => {
            closer_peers.iter_mut().collect()
        }
        Order::GetProvidersRes {
            closer_peers,
            provider_peers,
            ..
        } => closer_peers.iter_mut().chain(provider_peers).collect(),
        Order::AddProvider { provider, .. } => vec![provider],
        _ => Vec::new(),
    };
    named.into_iter().for_each(name_once);
    order
}

fn name_once(node: &mut KadPeer) {
    for address in &mut node.multiaddrs {
        if address.iter().last() == Some(Protocol::P2p(node.node_id)) {
            address.pop();
        }
    }
}

#[cfg(test)]
mod tests {
    use libp2p::kad::ConnectionType;

    use super::*;

    #[test]
    fn peer_id_suffix_is_stripped_but_relay_id_is_kept() {
        let node_id = PeerId::random();
        let relay = PeerId::random();
        let direct = "/ip4/192.0.2.1/udp/4001/quic-v1";
        let relayed = format!("/ip4/192.0.2.2/tcp/4001/p2p/{relay}/p2p-circuit");
        let whole = |address: &str| format!("{address}/p2p/{node_id}").parse();
        let mut node = KadPeer {
            node_id,
            multiaddrs: vec![whole(direct).unwrap(), whole(&relayed).unwrap()],
            connection_ty: ConnectionType::Connected,
        };
        name_once(&mut node);
        let left: Vec<String> = node.multiaddrs.iter().map(Multiaddr::to_string).collect();
        assert_eq!(left, [direct.to_owned(), relayed]);
    }
}
