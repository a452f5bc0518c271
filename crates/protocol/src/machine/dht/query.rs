//! A query in progress: its walks, what it does at the nodes that they find, and its fallbacks.

use std::{collections::BTreeSet, sync::Arc};

use super::{
    Dht, Effect, Effort, Kind, Outcome, Position, QueryId, Request, RequestId, Response,
    message::Role,
    walk::{Plan, Walk},
};
use crate::{
    machine::{lookup::Lookup, rows::Key},
    time::Millis,
};

/// The holders that satisfy a routine lookup.
const ENOUGH_HOLDERS: usize = 2;
/// The parts of a region: its farther half, the next quarter, and so on.
const REGION_PARTS: u32 = 3;
/// The most providers that one search takes, and takes from one response.
const MAX_PROVIDERS: usize = 100;
const PROVIDERS_PER_RESPONSE: usize = 20;

#[derive(Debug)]
pub(super) enum Goal {
    Lookup {
        key: Key,
        lookup: Box<Lookup<Position>>,
        /// The nodes that have no entry.
        empty: Vec<Position>,
    },
    Put {
        key: Key,
        entry: Arc<[u8]>,
        holders: BTreeSet<Position>,
    },
    Search {
        key: Key,
        providers: Vec<Position>,
    },
    Provide(Key),
    Neighbors,
    Bucket,
    Probe(Key),
}

impl Goal {
    fn kind(&self) -> Kind {
        match self {
            Self::Lookup { .. } => Kind::Lookup,
            Self::Put { .. } => Kind::Put,
            Self::Search { .. } => Kind::Search,
            Self::Provide(_) => Kind::Provide,
            Self::Neighbors | Self::Bucket => Kind::Refresh,
            Self::Probe(_) => Kind::Probe,
        }
    }

    /// The request for a node that is near the key.
    fn follow_up(&self) -> Option<Request> {
        match self {
            Self::Lookup { key, .. } => Some(Request::GetEntry(*key)),
            Self::Put { key, entry, .. } => Some(Request::PutEntry(*key, Arc::clone(entry))),
            Self::Provide(key) => Some(Request::AddProvider(*key)),
            _ => None,
        }
    }
}

#[derive(Debug)]
pub(super) struct Query {
    pub(super) id: QueryId,
    kind: Kind,
    pub(super) goal: Goal,
    pub(super) target: Position,
    pub(super) effort: Effort,
    /// The walk to the target, unless a put goes to the last holders, and then those of a region search.
    pub(super) walks: Vec<Walk>,
    /// The number of walks that have been evaluated. Their late responses are still used.
    finished: usize,
    /// The nodes that got a follow-up, and how many have yet to answer it.
    contacted: BTreeSet<Position>,
    awaited: usize,
    pub(super) deadline: Millis,
    requests: u32,
    failures: u32,
}

impl Query {
    pub(super) fn new(id: QueryId, goal: Goal, target: Position, deadline: Millis) -> Self {
        Self {
            id,
            kind: goal.kind(),
            goal,
            target,
            effort: Effort::Thorough,
            walks: Vec::new(),
            finished: 0,
            contacted: BTreeSet::new(),
            awaited: 0,
            deadline,
            requests: 0,
            failures: 0,
        }
    }

    pub(super) fn wake(&self) -> Millis {
        let settles = match &self.goal {
            Goal::Lookup { lookup, .. } if self.is_on_first_walk() => lookup.settles_at(),
            _ => None,
        };
        let stalls = self.walks[self.finished..].iter().filter_map(Walk::wake);
        stalls.chain(settles).fold(self.deadline, Millis::min)
    }

    fn is_on_first_walk(&self) -> bool {
        self.finished == 0 && self.walks.len() == 1
    }

    fn step_request(&self, index: usize, bits: u32) -> Request {
        match &self.goal {
            Goal::Lookup { key, .. } if index == 0 => Request::GetEntry(*key),
            Goal::Search { key, .. } => Request::GetProviders(*key),
            Goal::Put { key, .. } | Goal::Provide(key) | Goal::Probe(key) if index == 0 => {
                Request::FindNodes(*key)
            }
            _ => Request::FindNodesAt {
                target: self.walks[index].target,
                bits,
            },
        }
    }
}

impl Dht {
    fn send(&mut self, query: &mut Query, node: Position, role: Role, request: Request) {
        query.requests += 1;
        let id = RequestId {
            query: query.id,
            kind: query.kind,
            node,
            role,
        };
        self.effects.push(Effect::Send(id, request));
    }

    /// Sends the query's read or write to a node, once.
    pub(super) fn follow_up(&mut self, query: &mut Query, node: Position) {
        if let Some(request) = query.goal.follow_up()
            && query.contacted.insert(node)
        {
            query.awaited += 1;
            self.send(query, node, Role::FollowUp, request);
        }
    }

    pub(super) fn on_response(
        &mut self,
        id: RequestId,
        query: &mut Query,
        response: Option<Response>,
        now: Millis,
    ) {
        let node = id.node;
        query.awaited -= usize::from(id.role == Role::FollowUp && query.awaited > 0);
        let Some(mut response) = response else {
            query.failures += 1;
            if let Role::Step(index) = id.role {
                query.walks[index].failed(node);
            }
            return;
        };
        let mut hops = 0;
        if let Role::Step(index) = id.role {
            response.referrals.retain(|one| *one != self.own);
            hops = query.walks[index].answered(node, &response.referrals, &self.table);
            let distance = node.distance(query.target);
            let replicas = self.config.replicas;
            let is_write = matches!(query.goal, Goal::Put { .. } | Goal::Provide(_));
            // A write does not wait for the end of its walk, because the author may close the laptop.
            let is_due = match index {
                0 => is_write && distance <= self.radius(replicas),
                _ => distance <= self.radius(2 * replicas),
            };
            if is_due {
                self.follow_up(query, node);
            }
            if index > 0 {
                return;
            }
        }
        match &mut query.goal {
            _ if id.role == Role::Repair => {}
            Goal::Lookup { lookup, empty, .. } => match response.entry {
                Some(entry) => self.verify(id.query, lookup, Some((node, hops)), &entry, now),
                None => empty.push(node),
            },
            Goal::Put { holders, .. } if id.role == Role::FollowUp => drop(holders.insert(node)),
            Goal::Search { providers, .. } => {
                let listed = response.providers.into_iter().take(PROVIDERS_PER_RESPONSE);
                let known = providers.len();
                for one in listed.filter(|one| *one != self.own) {
                    if !providers.contains(&one) && providers.len() < MAX_PROVIDERS {
                        providers.push(one);
                    }
                }
                if query.effort == Effort::Thorough && providers.len() > known {
                    let new = providers[known..].to_vec();
                    self.effects.push(Effect::Providers(id.query, new));
                }
            }
            _ => {}
        }
    }

    /// Verifies an entry from a node, or the local one, and reports its new records.
    pub(super) fn verify(
        &mut self,
        query: QueryId,
        lookup: &mut Lookup<Position>,
        source: Option<(Position, u8)>,
        entry: &[u8],
        now: Millis,
    ) {
        let from = source.map(|(node, _)| node);
        match lookup.found(from, entry, now, &mut self.grants) {
            Ok(records) => self
                .effects
                .extend(records.into_iter().map(|record| Effect::Record {
                    query,
                    record: Box::new(record),
                    from,
                    hops: source.map_or(0, |(_, hops)| hops),
                })),
            Err(why) if why.is_fault() => self.effects.extend(from.map(Effect::Fault)),
            Err(_) => {}
        }
    }

    /// Sends what the query can send, and keeps it unless it has ended.
    pub(super) fn advance(&mut self, mut query: Query, now: Millis) {
        loop {
            let is_late = now >= query.deadline;
            self.look_for_cluster(&mut query, true, now);
            let is_settled = query.is_on_first_walk()
                && matches!(&query.goal, Goal::Lookup { lookup, .. } if lookup.is_settled(now));
            let open = query.finished..query.walks.len();
            if !is_late && !is_settled {
                open.clone()
                    .for_each(|index| self.step(&mut query, index, now));
            }
            let is_over = is_late || is_settled || query.walks[open].iter().all(Walk::is_over);
            if is_over && query.finished < query.walks.len() {
                self.evaluate(&mut query, now);
            } else if !is_over || query.awaited > 0 && !is_late {
                self.queries.insert(query.id, query);
                return;
            } else if query.walks.is_empty() && self.has_lost_holders(&query) {
                query.deadline = now + self.timeout();
                let walk = Walk::new(query.target, self.write_plan(), &self.table, &[], now);
                query.walks.push(walk);
            } else {
                return self.finish(query, now);
            }
        }
    }

    fn step(&mut self, query: &mut Query, index: usize, now: Millis) {
        let bits = match query.goal {
            Goal::Bucket => query.target.shared_bits(self.own) + 1,
            _ => self.radius(1).leading_zeros(),
        };
        while let Some(node) = query.walks[index].next(now) {
            let request = query.step_request(index, bits);
            self.send(query, node, Role::Step(index), request);
        }
    }

    /// Whether most of the nodes that had a put's last entry have not taken this one.
    fn has_lost_holders(&self, query: &Query) -> bool {
        matches!(&query.goal, Goal::Put { holders, .. } if holders.len() * 2 <= query.contacted.len())
    }

    /// Decides what follows the open walks: a wider walk, a region search, or nothing.
    fn evaluate(&mut self, query: &mut Query, now: Millis) {
        // A cluster may also hide an entry by not answering.
        self.look_for_cluster(query, false, now);
        let is_first = query.finished == 0;
        let is_widened = query.effort == Effort::Routine
            && query.is_on_first_walk()
            && now < query.deadline
            && self.needs_fallback(query);
        if is_widened {
            self.widen(&mut query.walks[0].plan);
            query.effort = Effort::Thorough;
            return;
        }
        if let (true, Goal::Put { .. } | Goal::Provide(_)) = (is_first, &query.goal) {
            let Plan { paths, width, .. } = query.walks[0].plan;
            let count = self.config.replicas.min(paths * width);
            for node in query.walks[0].closest(true).into_iter().take(count) {
                self.follow_up(query, node);
            }
        }
        // A region search that has only now begun has yet to run.
        let has_begun = query.walks.last().is_some_and(|walk| walk.requests() > 0);
        query.finished = if is_first && !has_begun {
            1
        } else {
            query.walks.len()
        };
        if query.awaited > 0 {
            query.deadline = query.deadline.max(now + self.timeout() / 3);
        }
    }

    /// Whether a routine query has found too little, or was referred to what looks like a cluster.
    fn needs_fallback(&self, query: &Query) -> bool {
        match &query.goal {
            Goal::Lookup { lookup, .. } => {
                let distances = query.walks[0]
                    .candidates()
                    .map(|one| one.distance(query.target));
                // Referrals include nodes that have left, so only every other one counts.
                let sorted = BTreeSet::from_iter(distances).into_iter().step_by(2);
                let nodes =
                    Vec::from_iter(sorted.map(|distance| Position(distance ^ query.target.0)));
                lookup.holders() < ENOUGH_HOLDERS || self.cluster(query.target, &nodes).is_some()
            }
            Goal::Search { providers, .. } => providers.is_empty(),
            _ => false,
        }
    }

    /// Starts a region search if the nodes that have answered a lookup or put, or else the others, form a cluster.
    fn look_for_cluster(&self, query: &mut Query, have_answered: bool, now: Millis) {
        if matches!(query.goal, Goal::Lookup { .. } | Goal::Put { .. })
            && query.is_on_first_walk()
            && self.config.searches_regions
            && let Some(radius) = self.cluster(query.target, &query.walks[0].closest(have_answered))
        {
            self.search_region(query, radius, now);
        }
    }

    /// The radius of a suspected Sybil cluster among these nodes, of which the closest come first.
    fn cluster(&self, center: Position, nodes: &[Position]) -> Option<u128> {
        let closest = nodes.iter().take(self.config.replicas);
        let keys = Vec::from_iter(closest.map(|node| node.key()));
        let radius = self.density.spacing()?.crowd(&center.key(), &keys)?;
        Some(Position::from_key(&radius).0)
    }

    /// Walks to the subtrees beside the key's, in each of which the cluster ranks last.
    fn search_region(&self, query: &mut Query, radius: u128, now: Millis) {
        let plan = self.region_plan(query.target, radius);
        let first = self.radius(self.config.replicas).leading_zeros();
        for bit in (first..first + REGION_PARTS).filter(|bit| *bit < 128) {
            let target = Position(query.target.0 ^ 1 << (127 - bit));
            let walk = Walk::new(target, plan, &self.table, &[], now);
            query.walks.push(walk);
        }
        query.deadline = now + self.timeout();
    }

    fn finish(&mut self, mut query: Query, now: Millis) {
        let radius = self.radius(self.config.replicas);
        let answered = query.walks.first().map(|walk| walk.closest(true));
        let mut near = answered.clone().unwrap_or_default();
        near.retain(|node| node.distance(query.target) <= radius);
        let mut outcome = Outcome {
            kind: query.kind,
            found: 0,
            asked: 0,
            requests: 0,
            failures: query.failures,
            searched_region: query.walks.len() > 1,
        };
        match std::mem::replace(&mut query.goal, Goal::Bucket) {
            Goal::Lookup { key, lookup, empty } => {
                outcome.found = lookup.holders();
                if query.effort == Effort::Thorough {
                    outcome.asked = near.len().min(self.config.replicas);
                }
                let is_near = |node: &Position| node.distance(query.target) <= radius;
                if let Some((entry, nodes)) =
                    lookup.repair(empty.into_iter().filter(is_near).collect())
                {
                    let request = Request::PutEntry(key, entry.into());
                    self.repair(&mut query, &nodes, &request);
                }
                near.retain(|node| lookup.answered().any(|one| one == *node));
                self.remember(query.target, near);
            }
            Goal::Put { holders, .. } => {
                outcome.found = holders.len();
                outcome.asked = query.contacted.len();
                if answered.is_some() {
                    self.remember_put(query.target, holders.into_iter().collect(), now);
                }
            }
            Goal::Search { key, providers } => {
                outcome.found = providers.len();
                if query.effort != Effort::Thorough && !providers.is_empty() {
                    let providers = self.rng.shuffle(providers);
                    self.effects.push(Effect::Providers(query.id, providers));
                }
                // Followers who have lost each other all search, so each leaves its record where the others look.
                if self.provided.contains_key(&key) && !self.is_small_network() {
                    self.repair(&mut query, &near, &Request::AddProvider(key));
                }
                self.remember(query.target, near);
            }
            Goal::Neighbors => self.refresh_buckets(now),
            Goal::Provide(_) | Goal::Bucket => {}
            Goal::Probe(_) => {
                let closest = answered.into_iter().flatten();
                let closest = closest.take(query.walks[0].plan.width);
                let keys = Vec::from_iter(closest.map(Position::key));
                self.density.note_probe(&query.target.key(), &keys);
                self.note_neighbors();
            }
        }
        outcome.requests = query.requests;
        self.effects.push(Effect::Done(query.id, outcome));
    }

    /// Sends writes that nothing waits for, as far as the budget of a routine query allows.
    fn repair(&mut self, query: &mut Query, nodes: &[Position], request: &Request) {
        let budget = match &query.walks[..] {
            [walk] => walk.plan.budget.saturating_sub(query.requests) as usize,
            _ => nodes.len(),
        };
        for node in nodes.iter().take(budget) {
            self.send(query, *node, Role::Repair, request.clone());
        }
    }
}
