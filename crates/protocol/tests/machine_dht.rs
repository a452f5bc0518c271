//! The DHT client against networks of up to 134 million nodes, which are computed when they are asked.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use ourspace_protocol::{
    heads::Heads,
    machine::{
        dht::{
            Config, Dht, Effect, Effort, Outcome, Position, QueryId, ROUTINE_BUDGET, Request,
            RequestId, Response,
        },
        rng::Rng,
        rows,
    },
    time::Millis,
    verify::{Context, KnownGrants, verify},
};
use ourspace_testkit::signing::{NOW, TestKey, record, sign_record};

const K: usize = 20;
const ROUND_TRIP: Millis = 100;
const TIMEOUT: Millis = 10_000;
const OLD: Millis = NOW - 2_000;
const NEW: Millis = NOW - 1_000;

#[derive(Clone, Copy, Debug)]
enum Fault {
    Silent,
    /// It answers just before the timeout.
    Slow,
    /// It stores nothing, returns the old record, and refers only to others of its kind.
    Lying,
}

/// It has a node at each value of the first `bits` bits.
struct Network {
    bits: u32,
    faults: BTreeMap<Position, Fault>,
    sybils: Vec<Position>,
    entries: BTreeMap<Position, Arc<[u8]>>,
    author: TestKey,
    now: Millis,
}

/// What a query has done.
struct Run {
    outcome: Outcome,
    newest: Option<Millis>,
    asked: Vec<Position>,
    most_in_flight: usize,
}

impl Network {
    fn new(bits: u32) -> Self {
        Self {
            bits,
            faults: BTreeMap::new(),
            sybils: Vec::new(),
            entries: BTreeMap::new(),
            author: TestKey::named("author"),
            now: NOW,
        }
    }

    fn key(&self) -> rows::Key {
        rows::key_of(self.author.address())
    }

    fn heads(&self, timestamp: Millis) -> Heads {
        let mut draft = record(&self.author);
        draft.timestamp = timestamp;
        let bytes = sign_record(draft, None, &self.author).to_bytes();
        let context = Context {
            now: NOW,
            highest_epoch: 0,
        };
        let mut heads = Heads::new();
        heads.insert(verify(&bytes, context, &mut KnownGrants::new()).unwrap());
        heads
    }

    fn node(&self, index: u128) -> Position {
        Position(index << (128 - self.bits) | Position::of(&index.to_le_bytes()).0 >> self.bits)
    }

    /// The nodes that `own` knows among those that share exactly `shared` bits with it.
    fn bucket(&self, own: Position, shared: u32) -> Vec<Position> {
        let size = 1 << (self.bits - shared - 1);
        let first = (own.0 >> (128 - self.bits) ^ size) / size * size;
        let mut rng = Rng::new((own.0 >> 64) as u64 ^ u64::from(shared) << 8);
        let offsets = (0..size.min(K as u128)).map(|at| match size > K as u128 {
            true => u128::from(rng.roll()) % size,
            false => at,
        });
        offsets.map(|offset| self.node(first + offset)).collect()
    }

    fn table(&self, own: Position) -> Vec<Position> {
        let buckets = (0..self.bits).flat_map(|shared| self.bucket(own, shared));
        let is_near = |one: &&Position| one.shared_bits(own) + 6 >= self.bits;
        buckets
            .chain(self.sybils.iter().filter(is_near).copied())
            .collect()
    }

    /// A client that knows its table, and is connected to some of each bucket.
    fn client(&self, seed: u64) -> Dht {
        let own = Position::of(&seed.to_le_bytes());
        let config = Config {
            replicas: K,
            slowness: 1,
            searches_regions: true,
        };
        let mut dht = Dht::new(own, config, Rng::new(seed));
        for (at, node) in self.table(own).into_iter().enumerate() {
            dht.add_node(node, at % 3 == 0, self.now);
        }
        dht
    }

    fn respond(&mut self, node: Position, request: &Request) -> (Millis, Option<Response>) {
        let fault = self.faults.get(&node).copied();
        let is_liar = matches!(fault, Some(Fault::Lying));
        let mut response = Response::default();
        let target = match request {
            Request::FindNodesAt { target, .. } => *target,
            Request::GetEntry(key) => {
                let stored = self.entries.get(&node).map(|entry| entry.to_vec());
                response.entry = if is_liar {
                    Some(rows::encode(&self.heads(OLD)))
                } else {
                    stored
                };
                Position::of(key)
            }
            Request::PutEntry(key, entry) => {
                if fault.is_none() {
                    self.entries.insert(node, Arc::clone(entry));
                }
                Position::of(key)
            }
            Request::FindNodes(key) | Request::GetProviders(key) | Request::AddProvider(key) => {
                Position::of(key)
            }
        };
        response.referrals = match is_liar {
            true => self.faults.keys().copied().collect(),
            false => self.table(node),
        };
        response.referrals.sort_by_key(|one| one.distance(target));
        response.referrals.dedup();
        response.referrals.truncate(K);
        rows::thin_out(&mut response.referrals, |one| one.key(), &node.key(), false);
        match fault {
            Some(Fault::Silent) => (TIMEOUT, None),
            Some(Fault::Slow) => (TIMEOUT - 1, Some(response)),
            _ => (ROUND_TRIP + (node.0 % 50) as Millis, Some(response)),
        }
    }

    /// Runs a client until one of its queries has ended.
    fn run(&mut self, dht: &mut Dht, query: QueryId) -> Run {
        let mut in_flight = BTreeMap::<(Millis, RequestId), Option<Response>>::new();
        let mut asked = Vec::new();
        let mut newest = None;
        let mut most_in_flight = 0;
        loop {
            for effect in dht.take_effects() {
                match effect {
                    Effect::Send(id, request) => {
                        let (delay, response) = self.respond(id.node, &request);
                        in_flight.insert((self.now + delay, id), response);
                        asked.extend((id.query == query).then_some(id.node));
                    }
                    Effect::Record { record, .. } => {
                        newest = newest.max(Some(record.record().timestamp))
                    }
                    Effect::Done(id, outcome) if id == query => {
                        return Run {
                            outcome,
                            newest,
                            asked,
                            most_in_flight,
                        };
                    }
                    _ => {}
                }
            }
            let own = in_flight.keys().filter(|(_, id)| id.query == query);
            most_in_flight = most_in_flight.max(own.count());
            let wake = dht.wake().unwrap();
            match in_flight.first_entry().filter(|next| next.key().0 <= wake) {
                Some(next) => {
                    let ((at, id), response) = next.remove_entry();
                    self.now = at;
                    dht.respond(id, response, at);
                }
                None => {
                    self.now = self.now.max(wake);
                    dht.awake(self.now);
                }
            }
        }
    }

    fn put(&mut self, dht: &mut Dht, timestamp: Millis) -> Run {
        let entry = rows::encode(&self.heads(timestamp)).into();
        let query = dht.put(self.key(), entry, Effort::Routine, self.now);
        self.run(dht, query)
    }

    /// A first lookup, or a routine check by a client that has the record of that time.
    fn look_up(&mut self, dht: &mut Dht, known: Option<Millis>) -> Run {
        let heads = known.map(|timestamp| self.heads(timestamp));
        let query = dht.look_up(self.author.address(), heads, None, self.now);
        self.run(dht, query)
    }
}

#[test]
fn requests_grow_with_the_logarithm_of_the_network() {
    for (bits, most_routine, most_first, in_flight) in
        [(13, 16, 50, [9, 21]), (27, 31, 102, [12, 24])]
    {
        let mut network = Network::new(bits);
        let put = network.put(&mut network.client(0), NEW);
        assert!(put.outcome.found >= K, "{:?}", put.outcome);
        for seed in 1..20 {
            let routine = network.look_up(&mut network.client(seed), Some(OLD));
            let first = network.look_up(&mut network.client(seed), None);
            assert_eq!([routine.newest, first.newest], [Some(NEW); 2]);
            assert!(
                routine.outcome.requests <= most_routine,
                "{:?}",
                routine.outcome
            );
            assert!(first.outcome.requests <= most_first, "{:?}", first.outcome);
            assert!(routine.most_in_flight <= in_flight[0] && first.most_in_flight <= in_flight[1]);
        }
    }
}

#[test]
fn a_lookup_in_a_large_network_takes_a_fourth_path() {
    for (bits, paths) in [(13, 3), (18, 4)] {
        let network = Network::new(bits);
        let mut dht = network.client(1);
        let heads = network.heads(OLD);
        dht.look_up(network.author.address(), Some(heads), None, network.now);
        // Each path of a routine lookup has one request in flight.
        let effects = dht.take_effects().into_iter();
        let requests = effects.filter(|one| matches!(one, Effect::Send(..)));
        assert_eq!(requests.count(), paths, "{bits} bits");
    }
}

#[test]
fn a_check_finds_the_record_although_all_remembered_nodes_fail_it() {
    for fault in [Fault::Silent, Fault::Slow, Fault::Lying] {
        for seed in 1..20 {
            let mut network = Network::new(13);
            network.put(&mut network.client(0), OLD);
            let mut reader = network.client(seed);
            let asked = network.look_up(&mut reader, Some(OLD)).asked;
            let holders = asked
                .into_iter()
                .filter(|one| network.entries.contains_key(one));
            network.faults = holders.map(|one| (one, fault)).collect();
            network.put(&mut network.client(0), NEW);
            network.now += 12 * 60 * 60 * 1000;
            let start = network.now;
            let run = network.look_up(&mut reader, Some(OLD));
            assert!(run.asked.iter().any(|one| network.faults.contains_key(one)));
            assert_eq!(run.newest, Some(NEW), "{fault:?}, {seed}");
            assert!(run.outcome.requests <= ROUTINE_BUDGET && network.now < start + TIMEOUT);
        }
    }
}

#[test]
fn a_second_put_goes_straight_to_the_holders_and_walks_if_they_are_gone() {
    let mut network = Network::new(13);
    let mut author = network.client(0);
    network.put(&mut author, OLD);
    let holders = BTreeSet::from_iter(network.entries.keys().copied());
    let start = network.now;
    let second = network.put(&mut author, NEW);
    assert_eq!(BTreeSet::from_iter(second.asked), holders);
    assert!(network.now < start + 2 * ROUND_TRIP);
    network.faults = holders
        .iter()
        .take(12)
        .map(|one| (*one, Fault::Silent))
        .collect();
    assert!(network.put(&mut author, NOW).outcome.found >= K);
}

#[test]
fn invented_referrals_cannot_use_up_a_routine_lookup() {
    let mut network = Network::new(13);
    network.put(&mut network.client(0), NEW);
    let center = Position::of(&network.key());
    for seed in 1..20 {
        let mut reader = network.client(seed);
        let first = reader
            .table()
            .nodes()
            .min_by_key(|one| one.distance(center));
        let invented = (1..=20).map(|number| (Position(center.0 ^ number), Fault::Silent));
        network.faults = invented
            .chain(first.map(|one| (one, Fault::Lying)))
            .collect();
        assert_eq!(
            network.look_up(&mut reader, Some(OLD)).newest,
            Some(NEW),
            "{seed}"
        );
    }
}

mod slow {
    use super::*;

    #[test]
    fn forty_sybils_hide_nothing_among_134_million_nodes() {
        let mut network = Network::new(27);
        let center = Position::of(&network.key());
        network.sybils = (1..=40)
            .map(|number| Position(center.0 ^ number << 80))
            .collect();
        network.faults = network
            .sybils
            .iter()
            .map(|one| (*one, Fault::Lying))
            .collect();
        assert!(
            network
                .put(&mut network.client(0), NEW)
                .outcome
                .searched_region
        );
        for seed in 1..20 {
            for known in [None, Some(OLD)] {
                let run = network.look_up(&mut network.client(seed), known);
                assert_eq!(run.newest, Some(NEW), "{seed}: {:?}", run.outcome);
            }
        }
    }
}
