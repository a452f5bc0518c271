//! Runs the production DHT client: carries out its effects, and answers its requests.

use std::collections::BTreeSet;

use ourspace_protocol::{
    heads::Heads,
    machine::{
        density,
        dht::{self, Effect, Outcome, Position, QueryId, Request, RequestId, Response},
        rows::{Key, Situation},
    },
    time::Millis,
};

use crate::{
    node::{Id, Kind, Purpose, id_at},
    tally::{self, Sample, Why},
    world::{NodeEvent, World},
};

/// The providers that a node dials at once, and that it stores for a key, as in production.
pub(crate) const DIAL_FANOUT: usize = 4;
pub(crate) const MAX_PROVIDERS: usize = 20;

/// The `count` positions nearest to `target`, nearest first.
fn nearest(all: &BTreeSet<Position>, target: Position, count: usize) -> Vec<Position> {
    // The longest prefix of the target that enough positions share contains them.
    let sharing = |bits: u32| {
        let rest = u128::MAX >> bits;
        all.range(Position(target.0 & !rest)..=Position(target.0 | rest))
    };
    let enough = (0..u128::BITS).take_while(|bits| sharing(*bits).take(count).count() == count);
    let mut found = Vec::from_iter(sharing(enough.last().unwrap_or(0)).copied());
    found.sort_unstable_by_key(|one| one.distance(target));
    found.truncate(count);
    found
}

impl World {
    /// Starts a lookup of an author's entry, which is a routine check if it has `heads`.
    pub fn look_up(&mut self, id: Id, author: u32, heads: Option<Heads>, purpose: Purpose) {
        let now = self.now();
        let author = &self.accounts.authors[author as usize];
        let node = &mut self.nodes[id as usize];
        let stored = node.rows.get(&author.row);
        let query = node.run.dht.look_up(author.account, heads, stored, now);
        node.run.purposes.insert(query, purpose);
    }

    /// Starts a lookup that is measured.
    pub fn measure(&mut self, id: Id, author: u32, heads: Option<Heads>) {
        self.look_up(id, author, heads, Purpose::Sample(self.samples.len()));
        self.samples.push(Sample {
            author,
            wanted: self.accounts.authors[author as usize].newest,
            found: None,
            begun: self.now(),
            first: None,
            requests: None,
        });
        self.drive(id);
    }

    /// Stores the record that an author has signed at `date`.
    pub fn put(&mut self, id: Id, author: u32, date: Millis) {
        let now = self.now();
        let author = &self.accounts.authors[author as usize];
        if let Some(version) = author.versions.get(&date) {
            let dht = &mut self.nodes[id as usize].run.dht;
            dht.put(author.row, version.entry.clone(), dht::Effort::Routine, now);
            self.drive(id);
        }
    }

    /// Carries out a node's effects, and schedules its timer.
    pub fn drive(&mut self, id: Id) {
        for effect in self.node_mut(id).run.dht.take_effects() {
            match effect {
                Effect::Send(request_id, request) => self.send(id, request_id, request),
                Effect::Record {
                    query,
                    record,
                    hops,
                    ..
                } => {
                    self.found(id, query, record.record().timestamp, hops);
                }
                Effect::Providers(_, providers) => {
                    for provider in providers.into_iter().take(DIAL_FANOUT) {
                        self.dial(id, id_at(provider), 0..1);
                    }
                }
                Effect::Fault(_) => {}
                Effect::Done(query, outcome) => self.done(id, query, outcome),
            }
        }
        let now = self.now();
        let run = &mut self.node_mut(id).run;
        if let Some(at) = run.dht.wake().into_iter().chain(run.upkeep.wake()).min()
            && run.wake_at.is_none_or(|before| at < before)
        {
            run.wake_at = Some(at);
            self.after(at.saturating_sub(now), id, NodeEvent::Wake(at));
        }
    }

    fn cause(&self, id: Id, query: QueryId, kind: dht::Kind) -> Why {
        match (self.node(id).run.purposes.get(&query), kind) {
            (Some(Purpose::Sample(_)), _) => Why::Sample,
            (Some(Purpose::Inbox), _) => Why::Inbox,
            (_, dht::Kind::Lookup) => Why::Check,
            (_, dht::Kind::Put) => Why::Put,
            (_, dht::Kind::Search) => Why::Search,
            (_, dht::Kind::Provide) => Why::Provide,
            (_, dht::Kind::Refresh) => Why::Refresh,
            (_, dht::Kind::Probe) => Why::Probe,
        }
    }

    fn send(&mut self, id: Id, request_id: RequestId, request: Request) {
        let to = id_at(request_id.node);
        let why = self.cause(id, request_id.query, request_id.kind);
        self.cost(id, why).requests += 1;
        let delay = match self.node(id).is_connected(to) {
            true => 0,
            false => self.dial_time(id, to),
        };
        self.after(delay, id, NodeEvent::Request(request_id, request, why));
    }

    /// Answers a request of node `by`.
    pub fn serve(&mut self, by: Id, request_id: RequestId, request: &Request, why: Why) {
        let id = id_at(request_id.node);
        if !self.connect(by, id, why) {
            return self.after(0, by, NodeEvent::Response(request_id, None));
        }
        let response = match self.node(id).kind {
            Kind::Honest => self.honest_response(id, by, request),
            Kind::Hostile => Some(self.hostile_response(by, request_id.query, request)),
        };
        let empty = Response::default();
        let node_bytes = self.rules.node_bytes;
        self.cost(by, why).bytes +=
            tally::exchange(request, response.as_ref().unwrap_or(&empty), node_bytes);
        let delay = self.trips(by, id, self.rules.trips.ask);
        self.after(delay, by, NodeEvent::Response(request_id, response));
    }

    fn honest_response(&mut self, id: Id, by: Id, request: &Request) -> Option<Response> {
        let mut response = Response::default();
        let target = match request {
            Request::FindNodes(key) => Position::of(key),
            Request::FindNodesAt { target, .. } => *target,
            Request::GetEntry(key) => {
                response.entry = self.node(id).rows.get(key).map(<[u8]>::to_vec);
                Position::of(key)
            }
            Request::GetProviders(key) => {
                response.providers = self.stored_providers(id, key);
                if self.node(id).run.dht.provided().contains_key(key) {
                    response.providers.push(self.node(id).position);
                }
                Position::of(key)
            }
            Request::PutEntry(key, entry) => {
                return self.store(id, *key, entry).then_some(response);
            }
            Request::AddProvider(key) => {
                let providers = self.node_mut(id).run.providers.entry(*key).or_default();
                providers.retain(|one| *one != by);
                providers.push_front(by);
                providers.truncate(MAX_PROVIDERS);
                return Some(response);
            }
        };
        let holds = response.entry.is_some() || !response.providers.is_empty();
        let table = self.node(id).run.dht.table();
        response.referrals = table.referrals(target, self.node(by).position, holds, self.now());
        Some(response)
    }

    /// The providers whose records a node has.
    #[must_use]
    pub fn stored_providers(&self, id: Id, key: &Key) -> Vec<Position> {
        let providers = self.node(id).run.providers.get(key).into_iter().flatten();
        providers.map(|one| self.node(*one).position).collect()
    }

    fn hostile_response(&self, by: Id, query: QueryId, request: &Request) -> Response {
        let target = match request {
            Request::FindNodesAt { target, .. } => *target,
            Request::FindNodes(key) | Request::GetEntry(key) | Request::GetProviders(key) => {
                Position::of(key)
            }
            Request::PutEntry(..) | Request::AddProvider(_) => return Response::default(),
        };
        let referrals = nearest(&self.hostile, target, self.rules.dht.replicas);
        let author = match self.node(by).run.purposes.get(&query) {
            Some(Purpose::Check(author)) => Some(*author),
            Some(Purpose::Sample(at)) => Some(self.samples[*at].author),
            _ => None,
        };
        let lies = self.rules.old && matches!(request, Request::GetEntry(_));
        let versions = author.map(|author| &self.accounts.authors[author as usize].versions);
        let oldest = versions.and_then(|all| all.values().next());
        Response {
            referrals,
            entry: oldest.filter(|_| lies).map(|one| one.entry.to_vec()),
            providers: Vec::new(),
        }
    }

    /// Delivers a DHT entry to a node, and returns whether it has it now.
    fn store(&mut self, id: Id, key: Key, entry: &[u8]) -> bool {
        let now = self.now();
        let node = &mut self.nodes[id as usize];
        let known = Vec::from_iter(node.run.dht.table().nodes().map(Position::key));
        let own = node.position.key();
        let authors = &self.accounts.authors;
        let situation = Situation {
            now,
            nearer: density::nearer(
                &own,
                &Position::of(&key).key(),
                &known,
                node.run.dht.spacing(),
            ),
            followed: node
                .follows
                .iter()
                .any(|one| authors[one.author as usize].row == key),
        };
        node.rows
            .put(key, entry, situation, &mut Vec::new())
            .is_ok()
    }

    fn found(&mut self, id: Id, query: QueryId, date: Millis, hops: u8) {
        let now = self.now();
        let node = &mut self.nodes[id as usize];
        match node.run.purposes.get(&query) {
            Some(Purpose::Sample(at)) => {
                let sample = &mut self.samples[*at];
                sample.found = sample.found.max(Some(date));
                sample.first.get_or_insert((now - sample.begun, hops));
            }
            Some(Purpose::Check(author)) => {
                if let Some(at) = node.follow(*author) {
                    node.follows[at].newest = node.follows[at].newest.max(date);
                }
            }
            _ => {}
        }
    }

    fn done(&mut self, id: Id, query: QueryId, outcome: Outcome) {
        let now = self.now();
        let cost = self.cost(id, self.cause(id, query, outcome.kind));
        cost.queries += 1;
        cost.regions += u64::from(outcome.searched_region);
        if !outcome.searched_region {
            cost.most_requests = cost.most_requests.max(outcome.requests);
        }
        let node = &mut self.nodes[id as usize];
        let account = |author: u32| self.accounts.authors[author as usize].account;
        match node.run.purposes.remove(&query) {
            Some(Purpose::Sample(at)) => self.samples[at].requests = Some(outcome.requests),
            Some(Purpose::Check(author))
                if node
                    .follow(author)
                    .is_some_and(|at| node.follows[at].newest > 0) =>
            {
                let members = node.members(author);
                let counts = (outcome.found, outcome.asked);
                node.run
                    .upkeep
                    .looked(account(author), counts, members, now);
            }
            Some(Purpose::Search(author)) => {
                node.run.upkeep.kept_by(account(author), outcome.found)
            }
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::node::position;

    #[test]
    fn nearest_agrees_with_a_full_sort() {
        for size in [0, 5, 20, 300] {
            let all = BTreeSet::from_iter((0..size).map(|id| position(id, 1)));
            for target in (0..50).map(|id| position(id, 1 + u64::from(id % 2))) {
                let mut sorted = Vec::from_iter(all.iter().copied());
                sorted.sort_by_key(|one| one.distance(target));
                sorted.truncate(20);
                assert_eq!(nearest(&all, target, 20), sorted);
            }
        }
    }
}
