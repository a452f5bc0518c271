//! Swarm event handling and polling for Bitswap.

use std::{
    sync::Arc,
    task::{Context, Poll},
    time::Duration,
};

use futures::{FutureExt as _, StreamExt as _};
use libp2p::{
    Multiaddr, PeerId,
    core::{Endpoint, transport::PortUse},
    swarm::{
        ConnectionDenied, ConnectionId, DialError, DialFailure, FromSwarm, NetworkBehaviour,
        THandler, THandlerInEvent, THandlerOutEvent, ToSwarm,
        behaviour::{ConnectionClosed, ConnectionEstablished},
    },
};

use super::{Behaviour, Event, Link, Misbehaviour, client, server, to_link};
use crate::bitswap::{
    handle::Traffic,
    handler::{FromHandler, Handler, ToHandler, Wrong},
};

/// Maximum commands handled before yielding.
const COMMANDS: usize = 64;

/// A dead connection closes within this time, so one idle for longer had nothing in flight.
const DEAD: Duration = Duration::from_secs(40);

impl Behaviour {
    fn established(&mut self, event: &ConnectionEstablished<'_>) {
        let peer = event.peer_id;
        let relayed = event.endpoint.is_relayed();
        let limited = self.bounds.circuits.is_limited(peer, event.endpoint);
        let was_limited = self.is_limited(&peer);
        let links = self.links.entry(peer).or_default();
        let link = Link {
            connection: event.connection_id,
            relayed,
            tor: crate::address::is_onion(event.endpoint.get_remote_address()),
            limited,
            came: Arc::default(),
            waiting: 0,
            used: None,
        };
        // Prefer the newest connection unless it is relayed: older ones may have died silently.
        let all = &mut links.connections;
        let better = |one: &&Link| (one.relayed, one.limited) < (relayed, limited);
        all.insert(all.iter().filter(better).count(), link);
        let needed = links.needed;
        let first = links.connections.len() == 1;
        self.review_limit(peer, was_limited);
        if first {
            self.tell_client(client::Input::Up(peer));
        } else if needed {
            // Keep the active connection alive, whichever one the peer keeps.
            self.notify(peer, ToHandler::Need(true));
        }
    }

    /// Tells the client and the server when a peer has become limited, or stopped being so.
    fn review_limit(&mut self, peer: PeerId, was_limited: bool) {
        let limited = self.is_limited(&peer);
        if limited != was_limited {
            self.tell_server(server::Input::Limited(peer, limited));
            self.tell_client(client::Input::Limited(peer, limited));
        }
    }

    fn closed(&mut self, event: &ConnectionClosed<'_>) {
        let peer = event.peer_id;
        let was_limited = self.is_limited(&peer);
        let Some(links) = self.links.get_mut(&peer) else {
            return;
        };
        let Some(at) = links.at(event.connection_id) else {
            return;
        };
        let lost = links.connections.remove(at);
        if links.connections.is_empty() {
            self.links.remove(&peer);
            self.board(|board, _| {
                board.peers.remove(&peer);
            });
            self.tell_server(server::Input::Gone(peer));
            self.tell_client(client::Input::Down(peer));
            return;
        }
        if links.needed {
            self.notify(peer, ToHandler::Need(true));
        }
        self.review_limit(peer, was_limited);
        // Data in flight on this connection is lost, even though another remains.
        self.tell_server(server::Input::Sent(peer, lost.waiting));
        let now = self.start.elapsed();
        if lost.used.is_some_and(|at| now.saturating_sub(at) < DEAD) {
            self.tell_client(client::Input::Moved(peer));
        }
    }

    /// Makes the connection on which the peer last sent the active one, since a restarted peer
    /// cannot receive on its old one. A full wantlist also discards what is queued on the others.
    fn speaks_on(&mut self, peer: PeerId, connection: ConnectionId, says_all: bool) {
        let now = self.start.elapsed();
        let Some(links) = self.links.get_mut(&peer) else {
            return;
        };
        let at = links.at(connection).unwrap_or(0);
        if let Some(link) = links.connections.get_mut(at) {
            link.used = Some(now);
        }
        if says_all {
            let others = links.connections.iter().enumerate();
            let others = others.filter(|(other, link)| *other != at && link.waiting > 0);
            let drop = |(_, link): (usize, &Link)| to_link(peer, link.connection, ToHandler::Drop);
            self.out.extend(others.map(drop));
        }
        let limited = |at: usize| links.connections.get(at).is_some_and(|link| link.limited);
        if at == 0 || limited(at) && !limited(0) {
            return;
        }
        links.connections[..=at].rotate_right(1);
        if links.needed {
            self.notify(peer, ToHandler::Need(true));
        }
    }

    /// Stops serving the peer until its next want. Bytes in flight remain counted.
    fn stop_serving(&mut self, peer: PeerId) {
        self.tell_server(server::Input::Wants(peer, Vec::new(), true));
    }

    fn dial_failed(&mut self, failure: &DialFailure<'_>) {
        // A false dial condition means that another component dialed first; wait for that dial.
        if let (Some(peer), false) = (
            failure.peer_id,
            matches!(failure.error, DialError::DialPeerConditionFalse(_)),
        ) && !self.links.contains_key(&peer)
        {
            self.addresses.remove(&peer);
            self.tell_client(client::Input::Unusable(peer));
        }
    }

    fn link(&mut self, peer: PeerId, connection: ConnectionId) -> Option<&mut Link> {
        let links = self.links.get_mut(&peer)?;
        let at = links.at(connection)?;
        links.connections.get_mut(at)
    }

    fn heard(&mut self, peer: PeerId, connection: ConnectionId, event: FromHandler) {
        match event {
            FromHandler::New(counter) => {
                if let Some(link) = self.link(peer, connection) {
                    link.came = counter;
                }
            }
            FromHandler::Received(incoming) => {
                self.speaks_on(peer, connection, incoming.full);
                self.received(peer, *incoming);
            }
            FromHandler::Left(bytes, wire) => {
                let traffic = Traffic {
                    sent: wire as u64,
                    received: 0,
                };
                self.count(peer, traffic);
                if let Some(link) = self.link(peer, connection) {
                    link.waiting = link.waiting.saturating_sub(bytes);
                }
                self.tell_server(server::Input::Sent(peer, bytes));
            }
            FromHandler::Unusable => {
                self.stop_serving(peer);
                self.tell_client(client::Input::Unusable(peer));
            }
            FromHandler::Wrong(wrong) => {
                self.stop_serving(peer);
                if matches!(wrong, Wrong::Message(_)) {
                    self.tell_client(client::Input::Unusable(peer));
                }
                self.misbehaved(peer, Misbehaviour::Connection(wrong));
            }
        }
    }
}

impl NetworkBehaviour for Behaviour {
    type ConnectionHandler = Handler;
    type ToSwarm = Event;

    fn handle_established_inbound_connection(
        &mut self,
        _: ConnectionId,
        _: PeerId,
        _: &Multiaddr,
        remote: &Multiaddr,
    ) -> Result<THandler<Self>, ConnectionDenied> {
        Ok(self.bounds.handler(remote))
    }

    fn handle_established_outbound_connection(
        &mut self,
        _: ConnectionId,
        _: PeerId,
        remote: &Multiaddr,
        _: Endpoint,
        _: PortUse,
    ) -> Result<THandler<Self>, ConnectionDenied> {
        Ok(self.bounds.handler(remote))
    }

    fn on_swarm_event(&mut self, event: FromSwarm<'_>) {
        match event {
            FromSwarm::ConnectionEstablished(event) => self.established(&event),
            FromSwarm::ConnectionClosed(event) => self.closed(&event),
            FromSwarm::DialFailure(failure) => self.dial_failed(&failure),
            _ => {}
        }
    }

    fn on_connection_handler_event(
        &mut self,
        peer: PeerId,
        connection: ConnectionId,
        event: THandlerOutEvent<Self>,
    ) {
        self.heard(peer, connection, event);
    }

    fn poll(&mut self, cx: &mut Context<'_>) -> Poll<ToSwarm<Event, THandlerInEvent<Self>>> {
        for _ in 0..COMMANDS {
            let Poll::Ready(Some(command)) = self.commands.poll_next_unpin(cx) else {
                break;
            };
            self.command(command);
            cx.waker().wake_by_ref();
        }
        while let Poll::Ready(Some(done)) = self.reads.poll_next_unpin(cx) {
            match done {
                Ok(done) => self.tell_server(server::Input::Read(done)),
                Err(error) => tracing::error!("could not read blocks for a peer: {error}"),
            }
        }
        if let Some(tick) = &mut self.tick
            && tick.poll_unpin(cx).is_ready()
        {
            self.tick = None;
            self.tick();
            cx.waker().wake_by_ref();
        }
        match self.out.pop_front() {
            Some(out) => Poll::Ready(out),
            None => Poll::Pending,
        }
    }
}
