//! The production lookup and put logic, on top of the Kademlia model.

use std::sync::Arc;

use ourspace_protocol::{
    machine::{
        density::{self, Spacing},
        lookup::Lookup,
        rows::{self, Key, Situation, distance},
    },
    time::Millis,
};

use crate::{
    goal::{First, Goal, Looking, Purpose, Region, Sample, Wanted},
    keys,
    node::Kind,
    query::{Ask, Query},
    table::Id,
    tally::{AROUND, Why},
    world::{Event, World},
};

impl World {
    /// Looks up an author's DHT entry.
    pub fn look(&mut self, by: Id, author: u32, wanted: Wanted) {
        let found = &self.accounts.authors[author as usize];
        let row = found.row;
        let looking = Looking {
            author,
            machine: self.machine(by, author, wanted),
            wanted,
            first: None,
            empty: Vec::new(),
            begun: self.now(),
            requests: 0,
        };
        let number = self.begin(by, row, Some(row), Goal::Look(Box::new(looking)));
        let here = self.node(by).machines.rows.get(&row).map(<[u8]>::to_vec);
        if let Some(value) = here {
            self.hear(number, None, &value, 0);
        }
    }

    /// Creates the lookup state machine, seeded with the node's newest record if it has one.
    fn machine(&mut self, by: Id, author: u32, wanted: Wanted) -> Lookup<Id> {
        let account = self.accounts.authors[author as usize].account;
        let node = self.node(by);
        let had = node.follow(author).map_or(0, |at| node.follows[at].1);
        if had == 0 || wanted != Wanted::Upkeep {
            return Lookup::new(account);
        }
        let row = self.row_of(author, had);
        let now = self.now();
        let mut machine = Lookup::<Id>::new(account);
        let grants = &mut self.node_mut(by).machines.grants;
        // The node's own copy is known to be valid.
        drop(machine.found(None, &row, now, grants));
        Lookup::knowing(account, machine.heads().clone(), self.rules.replicas)
    }

    /// The DHT entry that an author signed at time `signed`.
    pub fn row_of(&self, author: u32, signed: Millis) -> Arc<[u8]> {
        match &self.accounts.authors[author as usize].newest {
            Some((row, at)) if *at == signed => Arc::clone(row),
            _ => self.accounts.row_at(author as usize, signed).into(),
        }
    }

    /// Stores an author's entry in the DHT.
    pub fn put(&mut self, by: Id, author: u32, row: Arc<[u8]>) {
        let key = self.accounts.authors[author as usize].row;
        self.begin(by, key, None, Goal::Put(author, row));
    }

    /// Looks up a random key.
    pub fn probe(&mut self, by: Id) {
        let mut key = [0; 32];
        for part in key.chunks_mut(8) {
            part.copy_from_slice(&self.dice.roll().to_le_bytes());
        }
        self.begin(by, key, None, Goal::Probe(key));
    }

    fn begin(&mut self, by: Id, key: Key, row: Option<Key>, goal: Goal) -> u64 {
        let target = keys::place(&keys::of_row(&key));
        let mut query = Query::new(by, target, row, goal, self.rules.replicas);
        let nearest = self.node(by).table.nearest(target, self.rules.replicas);
        query.begin(&nearest, self.now());
        self.open.next += 1;
        let number = self.open.next;
        self.open.queries.insert(number, query);
        self.go_on(number);
        number
    }

    /// Sends a lookup's next requests, or finishes it.
    fn go_on(&mut self, number: u64) {
        let Some(query) = self.open.queries.get_mut(&number) else {
            return;
        };
        let by = query.by;
        let asks = query.asks();
        if asks.is_empty() && query.is_over() {
            self.finish(number);
            return;
        }
        for ask in asks {
            let at = self.now() + self.trip(by, ask.id);
            self.queue.at(at, Event::Answer(number, ask));
        }
    }

    /// Handles a response or a failed request.
    pub fn answer(&mut self, number: u64, ask: Ask) {
        let Some(query) = self.open.queries.get_mut(&number) else {
            return;
        };
        let by = query.by;
        let target = query.target;
        let row = query.row;
        if !self.nodes[by as usize].online {
            self.open.queries.remove(&number);
            return;
        }
        let place = self.node(ask.id).place;
        if !self.node(ask.id).online {
            self.node_mut(by).table.remove(ask.id, place);
            if let Some(query) = self.open.queries.get_mut(&number) {
                query.failed(ask);
            }
            self.go_on(number);
            return;
        }
        self.connect(by, ask.id);
        self.put_ahead(number, ask.id);
        let mut named = self.named(ask.id, target);
        let told = row.and_then(|row| self.stored_value(number, ask.id, &row));
        let node = self.node(ask.id);
        if node.kind == Kind::Honest {
            rows::thin_out(
                &mut named,
                |(_, id)| self.node(*id).key,
                &node.key,
                told.is_some(),
            );
        }
        self.tally.answers.0 += 1;
        self.tally.answers.1 += named.len() as u64;
        if let Some(query) = self.open.queries.get_mut(&number) {
            query.answered(ask, &named);
        }
        match told {
            Some(value) => self.hear(number, Some(ask.id), &value, ask.depth.into()),
            None => self.had_nothing(number, ask.id),
        }
        self.go_on(number);
    }

    /// Sends an entry early to a node found during its put, if that node is close to the key.
    fn put_ahead(&mut self, number: u64, id: Id) {
        if let Some(query) = self.open.queries.get(&number)
            && let Goal::Put(author, row) = &query.goal
            && self.rules.regions
            && let Some(spacing) = self.node(query.by).machines.density.spacing()
            && let position = keys::of_row(&self.accounts.authors[*author as usize].row)
            && spacing.holds(self.rules.replicas, &self.node(id).key, &position)
        {
            let row = Arc::clone(row);
            self.store(query.by, *author, &row, vec![id]);
        }
    }

    /// The nodes that node `id` reports as closest to `target`.
    fn named(&self, id: Id, target: keys::Place) -> Vec<(keys::Place, Id)> {
        let replicas = self.rules.replicas;
        match self.node(id).kind {
            Kind::Honest => self.node(id).table.nearest(target, replicas),
            Kind::Hostile => {
                let hostile = self.hostile.iter();
                let mut all: Vec<_> = hostile.map(|(place, id)| (place ^ target, *id)).collect();
                if replicas < all.len() {
                    all.select_nth_unstable(replicas);
                    all.truncate(replicas);
                }
                all
            }
        }
    }

    /// The value that a node returns for a DHT entry.
    fn stored_value(&self, number: u64, id: Id, row: &Key) -> Option<Vec<u8>> {
        let node = self.node(id);
        if node.kind == Kind::Honest {
            return node.machines.rows.get(row).map(<[u8]>::to_vec);
        }
        let author = match &self.open.queries.get(&number)?.goal {
            Goal::Look(looking) => looking.author as usize,
            _ => return None,
        };
        let old = self.accounts.authors[author].old.as_ref()?;
        self.rules.old.then(|| old.to_vec())
    }

    fn had_nothing(&mut self, number: u64, id: Id) {
        if let Some(query) = self.open.queries.get_mut(&number)
            && let Goal::Look(looking) = &mut query.goal
        {
            looking.empty.push(id);
        }
    }

    fn hear(&mut self, number: u64, from: Option<Id>, value: &[u8], depth: u32) {
        let now = self.now();
        let Some(query) = self.open.queries.get_mut(&number) else {
            return;
        };
        let Goal::Look(looking) = &mut query.goal else {
            return;
        };
        let grants = &mut self.nodes[query.by as usize].machines.grants;
        if looking.hear(from, value, now, grants) {
            let after = now - looking.begun;
            looking.first.get_or_insert(First { after, depth });
        }
        if let Some(at) = looking.machine.settles_at() {
            self.queue.at(at, Event::Settle(number));
        }
        if looking.machine.is_settled(now) {
            self.finish(number);
        }
    }

    /// Finishes a lookup if it has enough responses.
    pub fn settle(&mut self, number: u64) {
        let now = self.now();
        if let Some(query) = self.open.queries.get(&number)
            && let Goal::Look(looking) = &query.goal
            && looking.machine.is_settled(now)
        {
            self.finish(number);
        }
    }

    fn finish(&mut self, number: u64) {
        let Some(query) = self.open.queries.remove(&number) else {
            return;
        };
        let by = query.by;
        let nearest = query.nearest();
        let questions = u64::from(query.requests);
        match query.goal {
            Goal::Look(mut looking) => {
                let why = match looking.wanted {
                    Wanted::Upkeep => Why::Look,
                    Wanted::Sample(_) => Why::Sample,
                };
                self.tally.lookup(why, questions);
                looking.requests = query.requests;
                looking.empty.retain(|id| nearest.contains(id));
                let answered = looking.machine.answered();
                let answered = answered.chain(looking.empty.iter().copied()).collect();
                self.widen(by, looking.author, answered, Purpose::Look(looking));
            }
            Goal::Put(author, row) => {
                self.tally.lookup(Why::Put, questions);
                self.widen(by, author, nearest, Purpose::Put(author, row));
            }
            Goal::Probe(key) => {
                self.tally.lookup(Why::Probe, questions);
                let places: Vec<Key> = nearest.iter().map(|id| self.node(*id).key).collect();
                let density = &mut self.node_mut(by).machines.density;
                density.note_probe(&keys::of_row(&key), &places);
            }
            Goal::Part(region) => {
                self.tally.lookup(Why::Part, questions);
                self.found_part(region, nearest);
            }
        }
    }

    /// Starts a region search if the nodes closest to an entry form a Sybil cluster.
    fn widen(&mut self, by: Id, author: u32, nearest: Vec<Id>, purpose: Purpose) {
        let place = keys::of_row(&self.accounts.authors[author as usize].row);
        let places: Vec<Key> = nearest.iter().map(|id| self.node(*id).key).collect();
        let spacing = self.node(by).machines.density.spacing();
        let crowd = |spacing: Spacing| Some((spacing, spacing.crowd(&place, &places)?));
        let Some((spacing, far)) = spacing.filter(|_| self.rules.regions).and_then(crowd) else {
            self.done(by, purpose, nearest);
            return;
        };
        self.forget(by, &place, spacing, far);
        let aims = spacing.aims(&place, self.rules.replicas, &mut self.dice);
        self.tally.regions += 1;
        self.open.next += 1;
        let number = self.open.next;
        let region = Region {
            by,
            place,
            spacing,
            crowd: nearest.into_iter().collect(),
            found: std::collections::BTreeSet::new(),
            open: aims.len().max(1),
            purpose,
        };
        self.open.regions.insert(number, region);
        if aims.is_empty() {
            self.found_part(number, Vec::new());
        }
        for aim in aims {
            self.begin(by, aim, None, Goal::Part(number));
        }
    }

    /// Removes the nodes closest to a key from the routing table, as in production.
    fn forget(&mut self, by: Id, position: &Key, spacing: Spacing, far: Key) {
        let quarter = self.rules.replicas / 4;
        let known: Vec<Id> = self.node(by).table.ids().collect();
        for id in known {
            let key = self.node(id).key;
            let at = self.node(id).place;
            if distance(&key, position) <= far || spacing.holds(quarter, &key, position) {
                self.node_mut(by).table.remove(id, at);
            }
        }
    }

    fn found_part(&mut self, number: u64, nearest: Vec<Id>) {
        let Some(region) = self.open.regions.get_mut(&number) else {
            return;
        };
        region.found.extend(nearest);
        region.open -= 1;
        if region.open > 0 {
            return;
        }
        let by = region.by;
        let place = region.place;
        let spacing = region.spacing;
        let nodes = &self.nodes;
        let replicas = self.rules.replicas;
        region
            .found
            .retain(|id| spacing.holds(replicas, &nodes[*id as usize].key, &place));
        let others: Vec<Id> = region.found.difference(&region.crowd).copied().collect();
        if let Purpose::Look(_) = region.purpose
            && !others.is_empty()
        {
            region.open = others.len();
            for id in others {
                let at = self.now() + self.trip(by, id);
                self.queue.at(at, Event::Told(number, id));
            }
            return;
        }
        if let Some(region) = self.open.regions.remove(&number) {
            let all = region.crowd.union(&region.found).copied().collect();
            self.done(by, region.purpose, all);
        }
    }

    /// Handles a response in a region search.
    pub fn region_told(&mut self, number: u64, id: Id) {
        let now = self.now();
        let Some(region) = self.open.regions.get_mut(&number) else {
            return;
        };
        region.open -= 1;
        let node = &self.nodes[id as usize];
        if let Purpose::Look(looking) = &mut region.purpose {
            let row = self.accounts.authors[looking.author as usize].row;
            let honest = node.online && node.kind == Kind::Honest;
            let value = node.machines.rows.get(&row).filter(|_| honest);
            if let Some(value) = value.map(<[u8]>::to_vec) {
                let grants = &mut self.nodes[region.by as usize].machines.grants;
                looking.hear(Some(id), &value, now, grants);
            }
        }
        if region.open == 0
            && let Some(region) = self.open.regions.remove(&number)
        {
            self.done(region.by, region.purpose, Vec::new());
        }
    }

    /// Acts on a completed lookup.
    fn done(&mut self, by: Id, purpose: Purpose, nodes: Vec<Id>) {
        match purpose {
            Purpose::Put(author, row) => self.store(by, author, &row, nodes),
            Purpose::Look(looking) => self.looked(by, &looking),
        }
    }

    fn store(&mut self, by: Id, author: u32, row: &Arc<[u8]>, nodes: Vec<Id>) {
        for id in nodes {
            self.tally.stores += 1;
            self.tally.store_bytes += row.len() as u64 + 60 + 2 * AROUND;
            let at = self.now() + self.trip(by, id) / 2;
            self.queue.at(at, Event::Store(id, author, Arc::clone(row)));
        }
    }

    fn looked(&mut self, by: Id, looking: &Looking) {
        let author = looking.author;
        let mut empty = looking.empty.clone();
        if let Some(spacing) = self.node(by).machines.density.spacing() {
            let position = keys::of_row(&self.accounts.authors[author as usize].row);
            let replicas = self.rules.replicas;
            empty.retain(|id| spacing.holds(replicas, &self.node(*id).key, &position));
        }
        if let Some((row, nodes)) = looking.machine.repair(empty) {
            self.store(by, author, &row.into(), nodes);
        }
        let newest = looking.machine.heads().newest();
        let newest = newest.map(|record| record.record().timestamp);
        match looking.wanted {
            Wanted::Upkeep => self.looked_for_upkeep(by, looking, newest),
            Wanted::Sample(wanted) => {
                let sample = Sample {
                    wanted,
                    found: newest,
                    first: looking.first,
                    took: self.now() - looking.begun,
                    requests: looking.requests,
                    member: self.members(by, author) > 0,
                };
                self.samples.push(sample);
            }
        }
    }

    fn looked_for_upkeep(&mut self, by: Id, looking: &Looking, newest: Option<Millis>) {
        let now = self.now();
        let author = looking.author;
        let members = self.members(by, author);
        let wanted = self.rules.replicas.min(self.node(by).links.len());
        let node = &mut self.nodes[by as usize];
        let holders = looking.machine.holders();
        if let Some(at) = node.follow(author) {
            let had = &mut node.follows[at].1;
            *had = newest.unwrap_or(0).max(*had);
        }
        if newest.is_none() {
            return;
        }
        let account = looking.machine.account();
        node.machines
            .upkeep
            .looked(account, (holders, wanted), members, now);
        self.schedule(by);
    }

    /// Delivers a DHT entry to a node, which may store it.
    pub fn keep(&mut self, id: Id, author: u32, value: &[u8]) {
        let now = self.now();
        let node = &self.nodes[id as usize];
        if node.kind == Kind::Hostile || !node.online {
            return;
        }
        let key = self.accounts.authors[author as usize].row;
        let position = keys::of_row(&key);
        let known = node.table.ids().map(|id| self.nodes[id as usize].key);
        let known: Vec<Key> = known.collect();
        let spacing = node.machines.density.spacing();
        let situation = Situation {
            now,
            nearer: density::nearer(&node.key, &position, &known, spacing),
            followed: node.follow(author).is_some(),
        };
        let rows = &mut self.nodes[id as usize].machines.rows;
        if let Err(why) = rows.put(key, value, situation, &mut Vec::new()) {
            *self.tally.refused.entry(why.to_string()).or_default() += 1;
        }
    }

    /// Schedules a node's next maintenance wakeup.
    pub fn schedule(&mut self, id: Id) {
        let node = &mut self.nodes[id as usize];
        let Some(at) = node.machines.upkeep.wake() else {
            return;
        };
        if node.wake_at.is_none_or(|before| at < before) {
            node.wake_at = Some(at);
            self.queue.at(at, Event::Wake(id, at));
        }
    }
}
