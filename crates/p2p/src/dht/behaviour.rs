//! The OurSpace DHT in a swarm: dials and streams for the client in `protocol`, and the store that it serves.

use std::{
    collections::{BTreeSet, HashMap, HashSet, VecDeque},
    task::{Context, Poll},
};

use libp2p::{
    Multiaddr, PeerId,
    core::{Endpoint, transport::PortUse},
    swarm::{
        ConnectionDenied, ConnectionId, DialError, DialFailure, ExternalAddresses, FromSwarm,
        ListenAddresses, NetworkBehaviour, NotifyHandler, ToSwarm, dial_opts::DialOpts,
    },
};
use ourspace_platform::IN_BROWSER;
use ourspace_protocol::{
    machine::{
        dht::{
            self, Dht, Effect, Effort, Outcome, Position, QueryId, Request, RequestId, Response,
        },
        rng::Rng,
        rows::Key,
    },
    record::SignedRecord,
    verify::Verified,
};

use super::{
    REQUEST_RATE, REQUEST_TIMEOUT, RowStore, TOR_SLOWNESS,
    directory::{Directory, position},
    handler::{Handler, Order, Report},
    wire::{Message, Node, bare, parse_nodes},
};
use crate::{
    address::{is_tcp, prefer_tcp},
    config::{Clock, Config},
    ip_rate_limit::Meters,
};

/// The number of positions whose keys are kept, because finding one takes milliseconds.
const CACHED_KEYS: usize = 32;
/// With a larger routing table, the network can spare a node that only QUIC reaches.
const LARGE_TABLE: usize = 20;

#[derive(Debug)]
pub(crate) enum Event {
    /// A record that is new to a lookup, and its sender unless it was stored here.
    Record(QueryId, Box<Verified<SignedRecord>>, Option<PeerId>),
    Providers(QueryId, Vec<PeerId>),
    Done(QueryId, Outcome),
    Fault(PeerId, &'static str),
    Count(&'static str),
}

/// A connection, and the requests on it that have no response yet.
struct Connection {
    id: ConnectionId,
    requests: BTreeSet<RequestId>,
    /// Whether it was dialed for a request.
    is_for_dht: bool,
}

pub(crate) struct Behaviour {
    pub(crate) client: Dht,
    pub(crate) store: RowStore,
    pub(super) own: PeerId,
    pub(super) clock: Clock,
    pub(super) directory: Directory,
    pub(super) external: ExternalAddresses,
    pub(super) listening: ListenAddresses,
    serves: bool,
    slowness: u32,
    meters: Meters,
    connections: HashMap<PeerId, Vec<Connection>>,
    /// The requests that wait for a dial, and those dials.
    waiting: HashMap<PeerId, Vec<(RequestId, Message)>>,
    dials: HashSet<ConnectionId>,
    /// The queries that somebody waits for. Their dials try all addresses at once.
    pub(crate) urgent: HashSet<QueryId>,
    /// Whether the other queries ask only the nodes that are connected.
    pub(crate) is_reserved: bool,
    keys: VecDeque<(Position, Key)>,
    events: VecDeque<ToSwarm<Event, Order>>,
}

impl Behaviour {
    pub(crate) fn new(own: PeerId, config: &Config, tor_only: bool, rng: Rng) -> Self {
        let slowness = if tor_only { TOR_SLOWNESS } else { 1 };
        let settings = dht::Config {
            replicas: config.budget.replicas.get(),
            slowness: slowness.into(),
            searches_regions: true,
        };
        let clock = config.clock.clone();
        Self {
            client: Dht::new(position(&own), settings, rng),
            store: RowStore::new(own, config.budget.rows, config.shelf.clone(), clock.clone()),
            own,
            clock,
            directory: Directory::default(),
            external: ExternalAddresses::default(),
            listening: ListenAddresses::default(),
            serves: !IN_BROWSER,
            slowness,
            meters: Meters::new(REQUEST_RATE),
            connections: HashMap::new(),
            waiting: HashMap::new(),
            dials: HashSet::new(),
            urgent: HashSet::new(),
            is_reserved: false,
            keys: VecDeque::new(),
            events: VecDeque::new(),
        }
    }

    /// Adds a DHT server with these addresses, which may replace its known ones.
    pub(crate) fn add_node(&mut self, peer: PeerId, addresses: Vec<Multiaddr>, replaces: bool) {
        if self.directory.update(peer, addresses, replaces) {
            let is_connected = self.connections.contains_key(&peer);
            self.client
                .add_node(position(&peer), is_connected, (self.clock)());
        }
    }

    pub(crate) fn remove_node(&mut self, peer: &PeerId) {
        self.client.remove_node(position(peer));
    }

    /// Starts or stops taking requests.
    pub(crate) fn set_serving(&mut self, serves: bool) {
        self.serves = serves;
        for (peer, connections) in &self.connections {
            self.events
                .extend(connections.iter().map(|one| ToSwarm::NotifyHandler {
                    peer_id: *peer,
                    handler: NotifyHandler::One(one.id),
                    event: Order::Serve(serves),
                }));
        }
    }

    /// Whether a peer is connected only because it was sent a request.
    pub(crate) fn is_for_dht(&self, peer: &PeerId) -> bool {
        let connections = self.connections.get(peer);
        connections.is_some_and(|all| all.iter().all(|one| one.is_for_dht))
    }

    /// A dial that nobody waits for, to a peer's known addresses and `others`. In a large network it avoids QUIC,
    /// which saves a round trip but takes five times the bytes.
    pub(crate) fn background_dial(&self, peer: PeerId, others: Vec<Multiaddr>) -> DialOpts {
        let all = [self.directory.addresses(&peer), others.clone()].concat();
        let count = all.len();
        let chosen = prefer_tcp(all);
        let is_large = self.client.table().nodes().nth(LARGE_TABLE).is_some();
        let dial = DialOpts::peer_id(peer);
        match chosen.len() < count && is_large && self.listening.iter().any(is_tcp) {
            true => dial.addresses(chosen).build(),
            false => dial
                .addresses(others)
                .extend_addresses_through_behaviour()
                .build(),
        }
    }

    /// The providers of a key whose records this node has.
    pub(crate) fn stored_providers(&mut self, key: &Key) -> Vec<Position> {
        let stored = self.store.providers(key);
        stored
            .map(|one| self.directory.refer(one.provider, one.addresses))
            .collect()
    }

    /// Stores an entry in the DHT, and here too if this node is close to its key.
    pub(crate) fn put(&mut self, key: Key, entry: Vec<u8>, effort: Effort) -> QueryId {
        if let Err(why) = self
            .store
            .take(key, &entry, &self.known_keys(), self.client.spacing())
        {
            tracing::debug!(%why, "DHT entry not stored locally");
        }
        self.client.put(key, entry.into(), effort, (self.clock)())
    }

    pub(super) fn known_keys(&self) -> Vec<Key> {
        self.client.table().nodes().map(Position::key).collect()
    }

    /// Forgets the addresses of nodes that the client no longer knows.
    pub(crate) fn forget_addresses(&mut self) {
        self.take_effects();
        let has_providers =
            |event: &_| matches!(event, ToSwarm::GenerateEvent(Event::Providers(..)));
        if !self.events.iter().any(has_providers) {
            let mut known = self.client.known_nodes();
            known.extend(self.waiting.keys().map(position));
            self.directory.retain(&known);
        }
    }

    pub(super) fn emit(&mut self, event: Event) {
        self.events.push_back(ToSwarm::GenerateEvent(event));
    }

    fn take_effects(&mut self) {
        loop {
            let effects = self.client.take_effects();
            if effects.is_empty() {
                return;
            }
            effects.into_iter().for_each(|effect| self.execute(effect));
        }
    }

    fn execute(&mut self, effect: Effect) {
        let peer = |node| self.directory.peer(node);
        let event = match effect {
            Effect::Send(id, request) => {
                let Some(peer) = peer(id.node) else {
                    return self.fail([id]);
                };
                let message = self.encode(&request);
                return self.send(peer, id, message);
            }
            Effect::Record {
                query,
                record,
                from,
                ..
            } => Event::Record(query, record, from.and_then(peer)),
            Effect::Providers(query, nodes) => {
                Event::Providers(query, nodes.into_iter().filter_map(peer).collect())
            }
            Effect::Fault(node) => match peer(node) {
                Some(peer) => Event::Fault(peer, "rows_refused"),
                None => return,
            },
            Effect::Done(query, outcome) => Event::Done(query, outcome),
        };
        self.emit(event);
    }

    fn encode(&mut self, request: &Request) -> Message {
        let mut message = Message::of(request);
        match *request {
            Request::AddProvider(_) => {
                message.providers = vec![Node::new(self.own, self.external.iter())]
            }
            Request::FindNodesAt { target, .. } if target == position(&self.own) => {
                message.key = self.own.to_bytes();
            }
            // Kademlia requests carry a key, so find one whose hash is near the position.
            Request::FindNodesAt { target, bits } => {
                let cached = self.keys.iter().find(|(known, _)| *known == target);
                let key = cached.map_or_else(|| target.approximate_key(bits), |(_, key)| *key);
                if cached.is_none() {
                    self.keys.push_front((target, key));
                    self.keys.truncate(CACHED_KEYS);
                }
                message.key = key.to_vec();
            }
            _ => {}
        }
        message
    }

    fn send(&mut self, peer: PeerId, id: RequestId, message: Message) {
        // After a restart of the peer, its older connections are dead.
        if let Some(connection) = self
            .connections
            .get_mut(&peer)
            .and_then(|all| all.last_mut())
        {
            connection.requests.insert(id);
            return self.events.push_back(ToSwarm::NotifyHandler {
                peer_id: peer,
                handler: NotifyHandler::One(connection.id),
                event: Order::Send(id, message),
            });
        }
        if self.is_reserved && !self.urgent.contains(&id.query) {
            return self.fail([id]);
        }
        let waiting = self.waiting.entry(peer).or_default();
        waiting.push((id, message));
        if waiting.len() == 1 {
            let opts = match self.urgent.contains(&id.query) {
                true => DialOpts::peer_id(peer).build(),
                false => self.background_dial(peer, Vec::new()),
            };
            self.dials.insert(opts.connection_id());
            self.events.push_back(ToSwarm::Dial { opts });
        }
    }

    fn fail(&mut self, requests: impl IntoIterator<Item = RequestId>) {
        for id in requests {
            self.client.respond(id, None, (self.clock)());
        }
    }

    fn decode(&mut self, message: Message) -> Response {
        let mut positions = |nodes| {
            let parsed = parse_nodes(nodes);
            parsed
                .map(|(peer, addresses)| self.directory.refer(peer, addresses))
                .collect()
        };
        Response {
            referrals: positions(message.referrals),
            providers: positions(message.providers),
            entry: message.record.map(|record| record.value),
        }
    }

    fn handler(&mut self, peer: PeerId, address: &Multiaddr) -> Handler {
        self.store.budgets.connected(peer, address);
        let timeout = REQUEST_TIMEOUT * self.slowness;
        Handler::new(self.serves, timeout, self.meters.pace(address))
    }

    fn dial_failed(&mut self, peer: PeerId, error: &DialError) {
        match error {
            // The other dial's end counts.
            DialError::DialPeerConditionFalse(_) => return,
            DialError::Transport(errors) => {
                let failed =
                    Vec::from_iter(errors.iter().filter_map(|one| bare(one.0.clone(), peer)));
                self.directory
                    .forget_referred(&peer, |address| failed.contains(address));
                self.client.dial_failed(position(&peer), (self.clock)());
            }
            DialError::WrongPeerId { .. } => {
                self.client.dial_failed(position(&peer), (self.clock)())
            }
            _ => {}
        }
        let waiting = self.waiting.remove(&peer).into_iter().flatten();
        self.fail(waiting.map(|(id, _)| id));
    }

    fn closed(&mut self, peer: PeerId, connection: ConnectionId) {
        let all = self.connections.entry(peer).or_default();
        let closed = Vec::from_iter(all.extract_if(.., |one| one.id == connection));
        if all.is_empty() {
            self.connections.remove(&peer);
            self.store.budgets.gone(&peer);
            self.client.disconnected(position(&peer), (self.clock)());
        }
        self.fail(closed.into_iter().flat_map(|one| one.requests));
    }
}

impl NetworkBehaviour for Behaviour {
    type ConnectionHandler = Handler;
    type ToSwarm = Event;

    fn handle_pending_outbound_connection(
        &mut self,
        _: ConnectionId,
        peer: Option<PeerId>,
        _: &[Multiaddr],
        _: Endpoint,
    ) -> Result<Vec<Multiaddr>, ConnectionDenied> {
        Ok(peer.map_or_else(Vec::new, |peer| self.directory.addresses(&peer)))
    }

    fn handle_established_inbound_connection(
        &mut self,
        _: ConnectionId,
        peer: PeerId,
        _: &Multiaddr,
        remote: &Multiaddr,
    ) -> Result<Handler, ConnectionDenied> {
        Ok(self.handler(peer, remote))
    }

    fn handle_established_outbound_connection(
        &mut self,
        _: ConnectionId,
        peer: PeerId,
        address: &Multiaddr,
        _: Endpoint,
        _: PortUse,
    ) -> Result<Handler, ConnectionDenied> {
        Ok(self.handler(peer, address))
    }

    fn on_swarm_event(&mut self, event: FromSwarm<'_>) {
        self.external.on_swarm_event(&event);
        self.listening.on_swarm_event(&event);
        match event {
            FromSwarm::ConnectionEstablished(new) => {
                let peer = new.peer_id;
                let is_for_dht = self.dials.remove(&new.connection_id);
                if is_for_dht {
                    self.emit(Event::Count("queries_dials"));
                }
                self.connections.entry(peer).or_default().push(Connection {
                    id: new.connection_id,
                    requests: BTreeSet::new(),
                    is_for_dht,
                });
                for (id, message) in self.waiting.remove(&peer).unwrap_or_default() {
                    self.send(peer, id, message);
                }
            }
            FromSwarm::ConnectionClosed(closed) => {
                self.closed(closed.peer_id, closed.connection_id)
            }
            FromSwarm::DialFailure(DialFailure {
                peer_id: Some(peer),
                error,
                connection_id,
            }) => {
                self.dials.remove(&connection_id);
                self.dial_failed(peer, error);
            }
            _ => {}
        }
    }

    fn on_connection_handler_event(
        &mut self,
        peer: PeerId,
        connection: ConnectionId,
        report: Report,
    ) {
        match report {
            Report::Request(request, channel) => {
                if let Some(response) = self.serve(peer, request) {
                    // The stream may have timed out.
                    drop(channel.send(response));
                }
            }
            Report::Response(id, message) => {
                let connections = self.connections.get_mut(&peer).into_iter().flatten();
                for one in connections.filter(|one| one.id == connection) {
                    one.requests.remove(&id);
                }
                let response = message.map(|message| self.decode(message));
                self.client.respond(id, response, (self.clock)());
            }
        }
    }

    /// It needs no waker, because the event loop polls the swarm again after each call of the client.
    fn poll(&mut self, _: &mut Context<'_>) -> Poll<ToSwarm<Event, Order>> {
        self.take_effects();
        self.events.pop_front().map_or(Poll::Pending, Poll::Ready)
    }
}
