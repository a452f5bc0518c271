//! AutoNAT v2 client (libp2p specs, autonat-v2), which tests whether this node is reachable. Peers
//! report the address they observe; other peers are asked to dial it back and report the result.
//!
//! The libp2p 0.57 client probes each address only once per run, although the failure may be just a
//! lost packet or a busy server, and it waits forever if the connection to the server closes first.
//! This client retries with backoff, and rechecks working addresses periodically and after a
//! network change. The server is libp2p's.

mod candidates;
mod dial_back;
mod dial_request;
mod message;

use std::{
    collections::VecDeque,
    task::{Context, Poll},
    time::{Duration, Instant},
};

use either::Either;
use futures::FutureExt as _;
use futures_timer::Delay;
use libp2p::{
    Multiaddr, PeerId,
    core::{Endpoint, transport::PortUse},
    swarm::{
        ConnectionClosed, ConnectionDenied, ConnectionId, FromSwarm, ListenAddresses,
        NetworkBehaviour, NotifyHandler, THandler, THandlerInEvent, THandlerOutEvent, ToSwarm,
    },
};

use self::{
    candidates::{Candidates, Server},
    dial_back::DialBacks,
    dial_request::{DialRequests, HandlerEvent},
};
use crate::{address::is_onion, dial_filter, dial_filter::is_relayed};

/// Interval between checks for due probes.
const POLL_INTERVAL: Duration = Duration::from_secs(5);
/// For so long after an event, those checks have a timer. Later ones wait until the node wakes anyway.
const ACTIVE_TIME: Duration = Duration::from_secs(90);

/// The result of probing one of this node's addresses.
#[derive(Debug)]
pub(crate) struct ProbeResult {
    pub(crate) address: Multiaddr,
    pub(crate) works: bool,
    /// Whether `works` changed.
    pub(super) changed: bool,
    /// Failed probes since the last success.
    pub(crate) failed: u32,
}

pub(crate) struct Client {
    listening: ListenAddresses,
    candidates: Candidates,
    look: Delay,
    next_check: Instant,
    last_event: Instant,
    events: VecDeque<ToSwarm<ProbeResult, THandlerInEvent<Self>>>,
}

impl Client {
    pub(crate) fn new() -> Self {
        Self {
            listening: ListenAddresses::default(),
            candidates: Candidates::default(),
            look: Delay::new(POLL_INTERVAL),
            next_check: Instant::now() + POLL_INTERVAL,
            last_event: Instant::now(),
            events: VecDeque::new(),
        }
    }

    /// Has an address probed as soon as possible; says whether a server is there to do it.
    pub(crate) fn probe(&mut self, address: &Multiaddr) -> bool {
        self.last_event = Instant::now();
        self.candidates.probe(address, Instant::now())
    }

    /// Sends the probes that are due.
    fn ask(&mut self) {
        for (server, request) in self.candidates.due(Instant::now()) {
            self.events.push_back(ToSwarm::NotifyHandler {
                peer_id: server.peer,
                handler: NotifyHandler::One(server.connection),
                event: Either::Left(request),
            });
        }
    }

    /// Whether this node listens on the address's IP version.
    fn is_able(&self, address: &Multiaddr) -> bool {
        let kind = |address| dial_filter::ip(address).map(|ip| ip.is_ipv4());
        self.listening.iter().any(|own| kind(own) == kind(address))
    }

    fn answered(&mut self, nonce: u64, works: Option<bool>) {
        let Some(tried) = self.candidates.answered(nonce, works, Instant::now()) else {
            return;
        };
        if tried.changed {
            let address = tried.address.clone();
            self.events.push_back(match tried.works {
                true => ToSwarm::ExternalAddrConfirmed(address),
                false => ToSwarm::ExternalAddrExpired(address),
            });
        }
        self.events.push_back(ToSwarm::GenerateEvent(tried));
    }
}

impl NetworkBehaviour for Client {
    type ConnectionHandler = Either<DialRequests, DialBacks>;
    type ToSwarm = ProbeResult;

    fn handle_established_inbound_connection(
        &mut self,
        _: ConnectionId,
        _: PeerId,
        local: &Multiaddr,
        _: &Multiaddr,
    ) -> Result<THandler<Self>, ConnectionDenied> {
        Ok(Either::Right(DialBacks::new(!is_relayed(local))))
    }

    /// Only directly dialed peers are used as servers, since relayed connections are short-lived.
    fn handle_established_outbound_connection(
        &mut self,
        _: ConnectionId,
        _: PeerId,
        address: &Multiaddr,
        _: Endpoint,
        _: PortUse,
    ) -> Result<THandler<Self>, ConnectionDenied> {
        let server = (!is_relayed(address)).then(|| dial_filter::ip(address));
        Ok(Either::Left(DialRequests::new(server)))
    }

    fn on_swarm_event(&mut self, event: FromSwarm<'_>) {
        let now = Instant::now();
        self.listening.on_swarm_event(&event);
        match event {
            // An onion service cannot be probed.
            FromSwarm::ExternalAddrConfirmed(new) if is_onion(new.addr) => {}
            FromSwarm::NewExternalAddrCandidate(new) if is_onion(new.addr) => {}
            FromSwarm::NewExternalAddrCandidate(new) if self.is_able(new.addr) => {
                self.last_event = now;
                self.candidates.seen(new.addr, now);
            }
            FromSwarm::ExternalAddrConfirmed(new) => self.candidates.confirmed(new.addr, now),
            FromSwarm::ExternalAddrExpired(old) => self.candidates.expired(old.addr, now),
            FromSwarm::ExpiredListenAddr(old) if !is_relayed(old.addr) => {
                let from = dial_filter::ip(old.addr).filter(|ip| !ip.is_loopback());
                let doubtful = from.map(|from| self.candidates.moved(from, now));
                let doubtful = doubtful.into_iter().flatten();
                self.events
                    .extend(doubtful.map(ToSwarm::ExternalAddrExpired));
            }
            FromSwarm::ConnectionClosed(ConnectionClosed { connection_id, .. }) => {
                self.candidates.closed(connection_id, now);
            }
            _ => {}
        }
    }

    fn on_connection_handler_event(
        &mut self,
        peer: PeerId,
        connection: ConnectionId,
        event: THandlerOutEvent<Self>,
    ) {
        self.last_event = Instant::now();
        match event {
            Either::Left(HandlerEvent::Serves(ip)) => self.candidates.serves(Server {
                peer,
                connection,
                ip,
            }),
            Either::Left(HandlerEvent::Answer { nonce, works }) => self.answered(nonce, works),
            Either::Right(told) => {
                let right = self.candidates.dialled_back(told.nonce);
                if told.right.send(right).is_err() {
                    tracing::debug!(%peer, "the dial-back peer disconnected");
                }
            }
        }
    }

    fn poll(
        &mut self,
        cx: &mut Context<'_>,
    ) -> Poll<ToSwarm<Self::ToSwarm, THandlerInEvent<Self>>> {
        loop {
            if let Some(event) = self.events.pop_front() {
                return Poll::Ready(event);
            }
            let now = Instant::now();
            let is_active = now < self.last_event + ACTIVE_TIME;
            let is_due = if is_active {
                self.look.poll_unpin(cx).is_ready()
            } else {
                now >= self.next_check
            };
            if !is_due {
                return Poll::Pending;
            }
            if is_active {
                self.look.reset(POLL_INTERVAL);
            }
            self.next_check = now + POLL_INTERVAL;
            self.ask();
        }
    }
}
