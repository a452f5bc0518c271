//! The client of the OurSpace DHT: its routing table, and the queries that read and write entries and provider
//! records (spec 8.2 and 8.3).
//!
//! The caller starts queries, reports connections and responses, and carries out [`Dht::take_effects`] after each call.

mod message;
mod plans;
mod query;
mod refresh;
mod table;
mod walk;

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

pub use self::{
    message::{Effect, Effort, Kind, Outcome, Position, QueryId, Request, RequestId, Response},
    plans::ROUTINE_BUDGET,
    table::Table,
};
use self::{
    query::{Goal, Query},
    walk::{Plan, Walk},
};
use super::{
    deadlines::Deadlines,
    density::{Density, Spacing},
    lookup::Lookup,
    rng::Rng,
    rows::{self, Key},
    upkeep::PUT_AGAIN,
};
use crate::{account::Account, heads::Heads, time::Millis, verify::KnownGrants};

const QUERY_TIMEOUT: Millis = 30_000;
/// The most keys whose nearby nodes are remembered, and the most nodes for each.
const REMEMBERED_KEYS: usize = 1_024;
const REMEMBERED_NODES: usize = 8;
/// How often a provider record is published again. Its holders forget it when they stop, and after two days.
const REPROVIDE: Millis = 36 * 60 * 60 * 1000;
const REPROVIDE_THOROUGH: Millis = 4 * 60 * 60 * 1000;

#[derive(Clone, Copy, Debug)]
pub struct Config {
    /// Kademlia's k.
    pub replicas: usize,
    /// The factor for all timeouts, which is more than 1 through Tor.
    pub slowness: u64,
    /// Off only in the simulator's control.
    pub searches_regions: bool,
}

#[derive(Debug)]
pub struct Dht {
    own: Position,
    config: Config,
    table: Table,
    density: Density,
    queries: BTreeMap<QueryId, Query>,
    next_id: u64,
    /// The nodes near each key that answered its last query.
    remembered: BTreeMap<Position, Vec<Position>>,
    /// The end of the last walk that stored an entry, and the nodes that took it.
    last_puts: BTreeMap<Position, (Millis, Vec<Position>)>,
    provided: BTreeMap<Key, Effort>,
    reprovides: Deadlines<Key>,
    refresh_at: Option<Millis>,
    grants: KnownGrants,
    rng: Rng,
    secret: u64,
    effects: Vec<Effect>,
}

impl Dht {
    /// Other nodes must not know the seed of `rng`.
    pub fn new(own: Position, config: Config, mut rng: Rng) -> Self {
        Self {
            own,
            config,
            table: Table::new(own, config.replicas),
            density: Density::new(config.replicas),
            queries: BTreeMap::new(),
            next_id: rng.roll() >> 1,
            remembered: BTreeMap::new(),
            last_puts: BTreeMap::new(),
            provided: BTreeMap::new(),
            reprovides: Deadlines::default(),
            refresh_at: None,
            grants: KnownGrants::new(),
            secret: rng.roll(),
            rng,
            effects: Vec::new(),
        }
    }

    pub fn table(&self) -> &Table {
        &self.table
    }

    pub fn spacing(&self) -> Option<Spacing> {
        self.density.spacing()
    }

    /// Adds a DHT server that is connected, or that the user has named.
    pub fn add_node(&mut self, node: Position, is_connected: bool, now: Millis) {
        if self.table.insert(node, is_connected, now) {
            self.joined(now);
            self.note_neighbors();
        }
    }

    pub fn disconnected(&mut self, node: Position, now: Millis) {
        self.table.disconnected(node, now);
    }

    pub fn dial_failed(&mut self, node: Position, now: Millis) {
        self.table.failed(node, now);
    }

    /// Removes a node that does not serve the DHT.
    pub fn remove_node(&mut self, node: Position) {
        self.table.remove(node);
    }

    /// Every node to which it may send a request without learning of it again.
    pub fn known_nodes(&self) -> BTreeSet<Position> {
        let mut all = BTreeSet::from_iter(self.table.nodes());
        all.extend(self.remembered.values().flatten());
        all.extend(self.last_puts.values().flat_map(|(_, nodes)| nodes));
        for query in self.queries.values() {
            all.extend(query.walks.iter().flat_map(Walk::candidates));
            if let Goal::Search { providers, .. } = &query.goal {
                all.extend(providers);
            }
        }
        all
    }

    /// Looks up an account's entry. `stored` is this node's own copy. With `heads`, it is a routine check that other
    /// nodes have those records and no newer ones.
    pub fn look_up(
        &mut self,
        account: Account,
        heads: Option<Heads>,
        stored: Option<&[u8]>,
        now: Millis,
    ) -> QueryId {
        let key = rows::key_of(account);
        let is_routine = heads.is_some();
        let mut lookup = Box::new(match heads.filter(|heads| !heads.is_empty()) {
            Some(heads) => Lookup::knowing(account, heads, self.config.replicas),
            None => Lookup::new(account),
        });
        let id = self.new_id();
        if let Some(entry) = stored {
            self.verify(id, &mut lookup, None, entry, now);
        }
        let empty = Vec::new();
        let goal = Goal::Lookup { key, lookup, empty };
        let mut query = self.query(id, goal, Position::of(&key), now);
        let mut plan = self.read_plan();
        if is_routine && self.is_small_network() {
            plan.budget = ROUTINE_BUDGET;
        } else if is_routine {
            query.effort = Effort::Routine;
            let paths = self.lookup_paths();
            plan = self.sample_plan(paths, 2 * paths, now);
        }
        self.run(query, Some(plan), now)
    }

    /// Stores an entry. Unless it must be thorough, a put soon after another goes straight to the nodes that took that.
    pub fn put(&mut self, key: Key, entry: Arc<[u8]>, effort: Effort, now: Millis) -> QueryId {
        let target = Position::of(&key);
        let holders = BTreeSet::new();
        let goal = Goal::Put {
            key,
            entry,
            holders,
        };
        let id = self.new_id();
        let mut query = self.query(id, goal, target, now);
        self.last_puts
            .retain(|_, (at, _)| at.abs_diff(now) < PUT_AGAIN);
        let last = self.last_puts.get(&target).map(|(_, nodes)| nodes.clone());
        let needs_walk = effort == Effort::Thorough || last.is_none();
        let radius = self.radius(self.config.replicas);
        let mut nodes = self.table.closest_connected(target);
        nodes.retain(|node| node.distance(target) <= radius);
        for node in nodes.into_iter().chain(last.into_iter().flatten()) {
            self.follow_up(&mut query, node);
        }
        self.run(query, needs_walk.then(|| self.write_plan()), now)
    }

    /// Searches for the providers of a key. `stored` are those whose records this node has.
    pub fn search(
        &mut self,
        key: Key,
        effort: Effort,
        stored: Vec<Position>,
        now: Millis,
    ) -> QueryId {
        let id = self.new_id();
        let is_thorough = effort == Effort::Thorough || self.is_small_network();
        if is_thorough && !stored.is_empty() {
            self.effects.push(Effect::Providers(id, stored.clone()));
        }
        let providers = stored;
        let mut query = self.query(id, Goal::Search { key, providers }, Position::of(&key), now);
        let mut plan = self.read_plan();
        if !is_thorough {
            query.effort = effort;
            plan = self.sample_plan(1, if effort == Effort::Poll { 2 } else { 3 }, now);
        }
        self.run(query, Some(plan), now)
    }

    /// Searches for the providers of a key that usually has none. If it `matters`, the first search is thorough.
    pub fn poll(&mut self, key: Key, matters: bool, stored: Vec<Position>, now: Millis) -> QueryId {
        let effort = match matters && !self.remembered.contains_key(&Position::of(&key)) {
            true => Effort::Thorough,
            false => Effort::Poll,
        };
        self.search(key, effort, stored, now)
    }

    /// Publishes a provider record, now and until [`Dht::stop_providing`].
    pub fn provide(&mut self, key: Key, effort: Effort, now: Millis) {
        let interval = match effort {
            Effort::Thorough => REPROVIDE_THOROUGH,
            _ => REPROVIDE,
        };
        self.provided.insert(key, effort);
        self.reprovides.set(key, now + interval);
        let plan = match effort == Effort::Thorough || self.is_small_network() {
            true => self.write_plan(),
            false => self.core_plan(),
        };
        self.start(Goal::Provide(key), Position::of(&key), plan, now);
    }

    pub fn stop_providing(&mut self, key: &Key) {
        self.provided.remove(key);
        self.reprovides.remove(*key);
    }

    /// The keys that this node provides.
    pub fn provided(&self) -> &BTreeMap<Key, Effort> {
        &self.provided
    }

    /// Takes a request's response, or `None` if it has failed.
    pub fn respond(&mut self, id: RequestId, response: Option<Response>, now: Millis) {
        if let Some(mut query) = self.queries.remove(&id.query) {
            self.on_response(id, &mut query, response, now);
            self.advance(query, now);
        }
    }

    /// Drops a query whose result nobody wants.
    pub fn cancel(&mut self, query: QueryId) {
        self.queries.remove(&query);
    }

    pub fn open_queries(&self) -> usize {
        self.queries.len()
    }

    /// The next timer deadline.
    pub fn wake(&self) -> Option<Millis> {
        let others = [self.refresh_wake(), self.reprovides.earliest()];
        let queries = self.queries.values().map(Query::wake);
        queries.chain(others.into_iter().flatten()).min()
    }

    pub fn awake(&mut self, now: Millis) {
        let due = self.queries.extract_if(.., |_, one| one.wake() <= now);
        for (_, query) in Vec::from_iter(due) {
            self.advance(query, now);
        }
        self.refresh_if_due(now);
        // After a long suspend, many are due at once.
        if let Some(key) = self.reprovides.pop_due(now)
            && let Some(effort) = self.provided.get(&key)
        {
            self.provide(key, *effort, now);
            let overdue = self.reprovides.iter().take_while(|(at, _)| *at <= now);
            for (wait, (_, key)) in (1..).zip(Vec::from_iter(overdue)) {
                self.reprovides.set(key, now + wait * QUERY_TIMEOUT);
            }
        }
    }

    pub fn take_effects(&mut self) -> Vec<Effect> {
        std::mem::take(&mut self.effects)
    }

    fn timeout(&self) -> Millis {
        QUERY_TIMEOUT * self.config.slowness
    }

    fn new_id(&mut self) -> QueryId {
        self.next_id += 1;
        QueryId(self.next_id)
    }

    fn query(&self, id: QueryId, goal: Goal, target: Position, now: Millis) -> Query {
        Query::new(id, goal, target, now + self.timeout())
    }

    fn start(&mut self, goal: Goal, target: Position, plan: Plan, now: Millis) {
        let id = self.new_id();
        self.run(self.query(id, goal, target, now), Some(plan), now);
    }

    fn run(&mut self, mut query: Query, plan: Option<Plan>, now: Millis) -> QueryId {
        let Query { id, target, .. } = query;
        let remembered = self.remembered.get(&target).map_or(&[][..], Vec::as_slice);
        let walk = plan.map(|plan| Walk::new(target, plan, &self.table, remembered, now));
        query.walks.extend(walk);
        self.advance(query, now);
        id
    }

    fn remember(&mut self, target: Position, nodes: Vec<Position>) {
        if self.remembered.len() >= REMEMBERED_KEYS && !self.remembered.contains_key(&target) {
            self.remembered.pop_first();
        }
        self.remembered
            .insert(target, self.rng.take(nodes, REMEMBERED_NODES));
    }

    fn remember_put(&mut self, target: Position, holders: Vec<Position>, now: Millis) {
        self.remember(target, holders.clone());
        self.last_puts.insert(target, (now, holders));
    }
}
