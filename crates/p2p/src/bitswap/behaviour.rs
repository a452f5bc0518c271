//! The Bitswap `NetworkBehaviour`: routes the server's and client's actions to connections, reads
//! blocks on worker threads, and supplies the time.

mod swarm;

use std::{
    collections::{HashMap, VecDeque},
    sync::{
        Arc, Mutex, PoisonError,
        atomic::{AtomicU64, Ordering},
    },
    time::Instant,
};

use futures::{channel::mpsc::UnboundedReceiver, stream::FuturesUnordered};
use futures_timer::Delay;
use libp2p::{
    Multiaddr, PeerId,
    swarm::{
        ConnectionId, NotifyHandler, ToSwarm,
        dial_opts::{DialOpts, PeerCondition},
    },
};
use ourspace_platform::task::spawn_blocking;
use ourspace_protocol::machine::rate::Rate;
use tokio::task::JoinHandle;

use super::{
    client::{self, Client, Id},
    handle::{Board, Command, Handle, Owner, Traffic},
    handler::{Handler, Incoming, ToHandler, Wrong},
    limits::Limits,
    message::Message,
    scope::{Blocks, Scope, Scoped},
    server::{self, Server},
    session::{TICK, Time},
};
use crate::{circuits::CircuitLimits, ip_rate_limit::Meters};

/// Want rate limit per IP prefix. An OurSpace node fetching the smallest files at full speed stays
/// below it, and the burst is four times the largest wantlist that a peer needs.
const WANTS: Rate = Rate {
    burst: 16_400,
    second: 20_000,
};

/// Maximum addresses per provider; the newest are kept.
const ADDRESSES: usize = 8;

/// Time since the last block after which a peer no longer counts as being served.
const SERVED: Time = Time::from_secs(30);

/// Events that Bitswap reports to the node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Event {
    /// No known provider has some of a session's blocks. Look up more, add them with
    /// [`Handle::add_providers`], then call [`Handle::search_is_over`].
    ProvidersWanted {
        /// The session ID.
        session: u64,
        /// Whether the session has had no providers so far.
        alone: bool,
    },
    /// A peer violated the protocol or failed to respond.
    Misbehaved {
        /// The peer ID.
        peer: String,
        /// The kind of misbehavior.
        what: Misbehaviour,
    },
}

/// Kinds of peer misbehavior.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Misbehaviour {
    /// Sent data other than the requested blocks. The peer is no longer used.
    WrongBlock,
    /// Sent unsolicited blocks.
    Unasked,
    /// Timed out repeatedly. The peer is no longer used.
    Silent,
    /// A connection-level violation.
    Connection(Wrong),
}

/// One connection to a peer.
#[derive(Debug)]
struct Link {
    connection: ConnectionId,
    relayed: bool,
    /// Whether it goes through Tor.
    tor: bool,
    /// Whether it is a circuit with a small data limit.
    limited: bool,
    /// Bytes received.
    came: Arc<AtomicU64>,
    /// Block bytes queued but not yet sent.
    waiting: usize,
    /// Time of the last send or receive.
    used: Option<Time>,
}

/// A peer's connections.
#[derive(Debug, Default)]
struct Links {
    /// The first is active: the newest, until the peer sends on another.
    connections: Vec<Link>,
    /// Bytes received as of the last tick.
    seen: u64,
    /// Whether a session needs it.
    needed: bool,
    /// When the peer was last sent blocks.
    served: Option<Time>,
}

impl Links {
    fn at(&self, connection: ConnectionId) -> Option<usize> {
        let mut links = self.connections.iter();
        links.position(|link| link.connection == connection)
    }
}

/// Resource limits for connections.
#[derive(Debug)]
struct Bounds {
    limits: Limits,
    meters: Meters,
    circuits: CircuitLimits,
}

impl Bounds {
    fn handler(&mut self, remote: &Multiaddr) -> Handler {
        Handler::new(self.limits, self.meters.pace(remote))
    }
}

/// The Bitswap `NetworkBehaviour`.
pub struct Behaviour {
    bounds: Bounds,
    blocks: Blocks,
    /// Whether a peer without a scope gets the public feeds.
    pub(crate) serves_strangers: bool,
    pub(crate) scopes: HashMap<PeerId, Scope>,
    server: Server<PeerId>,
    client: Client<PeerId>,
    links: HashMap<PeerId, Links>,
    /// Known addresses of providers.
    addresses: HashMap<PeerId, Vec<Multiaddr>>,
    handle: Handle,
    commands: UnboundedReceiver<Command>,
    owners: HashMap<Id, Owner>,
    board: Arc<Mutex<Board>>,
    reads: FuturesUnordered<JoinHandle<server::Done<PeerId>>>,
    start: Instant,
    tick: Option<Delay>,
    out: VecDeque<ToSwarm<Event, ToHandler>>,
}

impl std::fmt::Debug for Behaviour {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Behaviour")
            .field("peers", &self.links.len())
            .field("sessions", &self.owners.len())
            .finish_non_exhaustive()
    }
}

impl Behaviour {
    /// Serves `blocks` within `limits`. Needs a tokio runtime when it is polled.
    #[must_use]
    pub fn new(blocks: Blocks, limits: Limits) -> Self {
        let (handle, commands, board) = Handle::new();
        Self {
            bounds: Bounds {
                limits,
                meters: Meters::new(WANTS),
                circuits: CircuitLimits::default(),
            },
            blocks,
            serves_strangers: true,
            scopes: HashMap::new(),
            server: Server::new(limits),
            client: Client::new(limits),
            links: HashMap::new(),
            addresses: HashMap::new(),
            handle,
            commands,
            owners: HashMap::new(),
            board,
            reads: FuturesUnordered::new(),
            start: Instant::now(),
            tick: None,
            out: VecDeque::new(),
        }
    }

    pub(crate) fn blocks_for(&self, peer: &PeerId) -> Scoped {
        let scope = self.scopes.get(peer).cloned().unwrap_or(Scope {
            has_public: self.serves_strangers,
            ..Scope::default()
        });
        Scoped(Arc::clone(&self.blocks), scope)
    }

    /// A handle for opening sessions.
    #[must_use]
    pub fn handle(&self) -> Handle {
        self.handle.clone()
    }

    /// Where the limits of circuits are recorded.
    pub(crate) fn circuits(&self) -> &CircuitLimits {
        &self.bounds.circuits
    }

    /// Whether a peer is connected through limited circuits only.
    pub(crate) fn is_limited(&self, peer: &PeerId) -> bool {
        let links = self.links.get(peer);
        links.is_some_and(|links| links.connections.iter().all(|link| link.limited))
    }

    /// Whether a session needs a peer.
    pub(crate) fn needs(&self, peer: &PeerId) -> bool {
        self.links.get(peer).is_some_and(|links| links.needed)
    }

    /// Whether a peer was recently sent blocks. Wants alone do not count: IPFS nodes broadcast
    /// them.
    pub(crate) fn serves(&self, peer: &PeerId) -> bool {
        let served = self.links.get(peer).and_then(|links| links.served);
        served.is_some_and(|at| self.start.elapsed() < at + SERVED)
    }

    fn tell_server(&mut self, input: server::Input<PeerId>) {
        for effect in self.server.handle(input) {
            match effect {
                server::Effect::Read(job) => {
                    let blocks = self.blocks_for(&job.peer);
                    self.reads.push(spawn_blocking(move || job.run(&blocks)));
                }
                server::Effect::Send(peer, message, bytes) => self.send(peer, message, bytes),
                server::Effect::Absent(peer, wants) => self.notify(peer, ToHandler::Absent(wants)),
            }
        }
        self.board(|board, this| board.served = this.server.served());
    }

    fn tell_client(&mut self, input: client::Input<PeerId>) {
        let now = self.start.elapsed();
        let link = match &input {
            client::Input::Received(peer, _) => {
                self.links.get(peer).and_then(|it| it.connections.first())
            }
            _ => None,
        };
        let tor = link.is_some_and(|link| link.tor);
        let effects = self.client.handle(input, now);
        // Update the statistics before delivering the blocks that they count.
        self.write_figures();
        for effect in effects {
            match effect {
                client::Effect::Send(peer, entries, full) => {
                    let message = Message {
                        full,
                        entries,
                        ..Message::default()
                    };
                    self.send(peer, message, 0);
                }
                client::Effect::Deliver(id, arrival) => {
                    if let Some(owner) = self.owners.get(&id) {
                        drop(owner.arrivals.unbounded_send((arrival, tor)));
                    }
                }
                client::Effect::Search(session) => {
                    let alone = self.client.is_alone(session);
                    let event = Event::ProvidersWanted { session, alone };
                    self.out.push_back(ToSwarm::GenerateEvent(event));
                }
                client::Effect::Dial(peer) => self.dial(peer),
                client::Effect::Unasked(peer, bytes, in_place) => {
                    self.notify(peer, ToHandler::Unasked(bytes));
                    let what = match in_place {
                        true => Misbehaviour::WrongBlock,
                        false => Misbehaviour::Unasked,
                    };
                    self.misbehaved(peer, what);
                }
                client::Effect::Silent(peer) => self.misbehaved(peer, Misbehaviour::Silent),
                client::Effect::Need(peer, needed) => self.need(peer, needed),
            }
        }
        if self.client.is_waiting() && self.tick.is_none() {
            self.tick = Some(Delay::new(TICK));
        }
    }

    fn send(&mut self, peer: PeerId, message: Message, bytes: usize) {
        if let Some(links) = self.links.get_mut(&peer)
            && let Some(link) = links.connections.first_mut()
        {
            link.waiting += bytes;
            link.used = Some(self.start.elapsed());
            if !message.blocks.is_empty() {
                links.served = link.used;
            }
        }
        self.notify(peer, ToHandler::Send(Box::new(message), bytes));
    }

    fn notify(&mut self, peer: PeerId, event: ToHandler) {
        let links = self.links.get(&peer);
        if let Some(link) = links.and_then(|links| links.connections.first()) {
            self.out.push_back(to_link(peer, link.connection, event));
        }
    }

    fn need(&mut self, peer: PeerId, needed: bool) {
        if !needed {
            self.addresses.remove(&peer);
        }
        let Some(links) = self.links.get_mut(&peer) else {
            return;
        };
        links.needed = needed;
        // Keep one connection alive, or release them all.
        let which = if needed { 1 } else { links.connections.len() };
        for link in links.connections.iter().take(which) {
            let event = ToHandler::Need(needed);
            self.out.push_back(to_link(peer, link.connection, event));
        }
    }

    fn dial(&mut self, peer: PeerId) {
        let addresses = self.addresses.get(&peer).cloned().unwrap_or_default();
        let opts = DialOpts::peer_id(peer)
            .condition(PeerCondition::DisconnectedAndNotDialing)
            .addresses(addresses)
            .extend_addresses_through_behaviour()
            .build();
        self.out.push_back(ToSwarm::Dial { opts });
    }

    fn misbehaved(&mut self, peer: PeerId, what: Misbehaviour) {
        let peer = peer.to_string();
        let event = Event::Misbehaved { peer, what };
        self.out.push_back(ToSwarm::GenerateEvent(event));
    }

    fn board(&self, write: impl FnOnce(&mut Board, &Self)) {
        let board = self.board.lock();
        write(&mut board.unwrap_or_else(PoisonError::into_inner), self);
    }

    fn count(&self, peer: PeerId, traffic: Traffic) {
        self.board(|board, _| {
            for count in [board.peers.entry(peer).or_default(), &mut board.all] {
                count.sent += traffic.sent;
                count.received += traffic.received;
            }
        });
    }

    fn received(&mut self, peer: PeerId, incoming: Incoming) {
        let traffic = Traffic {
            sent: 0,
            received: incoming.wire as u64,
        };
        self.count(peer, traffic);
        if incoming.full || !incoming.entries.is_empty() {
            self.server.count_left_out(incoming.left_out);
            let wants = server::Input::Wants(peer, incoming.entries, incoming.full);
            self.tell_server(wants);
        }
        let received = incoming.received;
        if !received.blocks.is_empty() || !received.presences.is_empty() || received.foreign > 0 {
            self.tell_client(client::Input::Received(peer, received));
        }
    }

    fn write_figures(&self) {
        for (id, owner) in &self.owners {
            if let Some(figures) = self.client.figures(*id) {
                *owner.figures.lock().unwrap_or_else(PoisonError::into_inner) = figures;
            }
        }
    }

    fn command(&mut self, command: Command) {
        let closes = matches!(command, Command::Close(_));
        let input = match command {
            Command::Open(id, owner) => {
                self.owners.insert(id, owner);
                client::Input::Open(id)
            }
            Command::Close(id) => {
                self.owners.remove(&id);
                client::Input::Close(id)
            }
            Command::Bulk(id) => client::Input::Bulk(id),
            Command::Want(id, cids, first) => client::Input::Want(id, cids, first),
            Command::Cancel(id, cids) => client::Input::Cancel(id, cids),
            Command::SearchOver(id) => client::Input::SearchOver(id),
            Command::Providers(id, providers) => {
                let mut peers = Vec::with_capacity(providers.len());
                for (peer, address) in providers {
                    if let Some(address) = address {
                        let known = self.addresses.entry(peer).or_default();
                        known.truncate(ADDRESSES - 1);
                        known.insert(0, address);
                    }
                    peers.push(peer);
                }
                client::Input::Providers(id, peers)
            }
        };
        self.tell_client(input);
        if closes {
            let client = &self.client;
            self.addresses.retain(|peer, _| client.uses(peer));
        }
    }

    /// Reports peer activity to the client, then ticks it.
    fn tick(&mut self) {
        let mut heard = Vec::new();
        for (peer, links) in &mut self.links {
            let arrived = links.connections.iter();
            let arrived: u64 = arrived.map(|link| link.came.load(Ordering::Relaxed)).sum();
            if std::mem::replace(&mut links.seen, arrived) != arrived && links.needed {
                heard.push(*peer);
            }
        }
        for peer in heard {
            self.tell_client(client::Input::Heard(peer));
        }
        self.tell_client(client::Input::Tick);
    }
}

fn to_link(
    peer_id: PeerId,
    connection: ConnectionId,
    event: ToHandler,
) -> ToSwarm<Event, ToHandler> {
    ToSwarm::NotifyHandler {
        peer_id,
        handler: NotifyHandler::One(connection),
        event,
    }
}

#[cfg(test)]
mod tests;
