//! Background node behavior: churn, posting, and DHT maintenance for followed accounts.

use std::collections::BTreeSet;

use ourspace_protocol::{
    account::Account,
    hash::sha256,
    machine::{
        dht::Effort,
        rng::Rng,
        upkeep::{Task, Upkeep},
    },
    time::Millis,
};

use crate::{
    churn,
    cover::popular,
    links::REDIALS,
    node::{Follow, Id, Purpose, Run},
    world::{Event, NodeEvent, World},
};

/// The peers of its last run that a node dials, and its interval between searches for senders of notices, as in production.
const STARTUP_DIALS: usize = 32;
const INBOX_INTERVAL: Millis = 5 * 60 * 1000;
/// Mean interval between an author's posts.
const POST: Millis = 12 * 60 * 60 * 1000;
/// Interval between sample lookups.
const SAMPLE: Millis = 700;

impl World {
    /// Makes each node follow itself and so many other authors, favoring low indexes.
    pub fn follow(&mut self, count: impl Fn(Id) -> usize) {
        let authors = self.accounts.authors.len() as u64;
        for id in 0..self.nodes.len() as Id {
            let mut follows = BTreeSet::from([id]);
            while follows.len() <= count(id) {
                follows.insert(popular(&mut self.dice, authors) as u32);
            }
            for author in follows {
                self.accounts.authors[author as usize].followers.push(id);
                self.node_mut(id).follows.push(Follow {
                    author,
                    members: 0,
                    newest: 0,
                });
            }
        }
    }

    /// Starts the simulation with half of the nodes online and an initial post from each author.
    pub fn begin_life(&mut self) {
        let now = self.now();
        let count = self.nodes.len() as Id;
        for id in 0..count {
            self.node_mut(id).online = self.dice.below(2) == 0;
            let span = churn::rest(&mut self.dice);
            self.queue.at(now + span, Event::Toggle(id));
            let peers = (0..STARTUP_DIALS).map(|_| self.dice.below(count.into()) as Id);
            self.nodes[id as usize].known_peers = peers.collect();
            self.queue
                .at(now + self.dice.below(POST / 12), Event::Post(id));
        }
        self.fill_tables();
        for id in 0..count {
            if self.node(id).online {
                self.start(id);
            }
        }
    }

    /// Starts periodic sample lookups.
    pub fn begin_samples(&mut self) {
        self.queue.at(self.now(), Event::Sample);
    }

    /// Starts or stops a node.
    pub fn toggle(&mut self, id: Id) {
        let span = churn::span(&mut self.dice);
        self.queue.at(self.now() + span, Event::Toggle(id));
        match self.node(id).online {
            true => self.stop(id),
            false => self.start(id),
        }
    }

    /// Stops a node. Only its DHT entries, its records and a few peers persist.
    pub fn stop(&mut self, id: Id) {
        let peers = Vec::from_iter(self.node(id).links.iter().map(|link| link.peer));
        if !peers.is_empty() {
            self.node_mut(id).known_peers = self.dice.take(peers, STARTUP_DIALS);
        }
        self.node_mut(id).online = false;
        self.drop_links(id);
        let node = &mut self.nodes[id as usize];
        node.stops += 1;
        node.run = Run::new(node.position, self.rules.dht, &mut self.dice);
    }

    /// Starts a node.
    pub fn start(&mut self, id: Id) {
        let now = self.now();
        let node = &mut self.nodes[id as usize];
        node.online = true;
        for Follow { author, .. } in &node.follows {
            let account = self.accounts.authors[*author as usize].account;
            node.run.upkeep.join(account, *author == id, now);
        }
        for peer in self.node(id).known_peers.clone() {
            let position = self.node(peer).position;
            self.node_mut(id).run.dht.add_node(position, false, now);
            self.dial(id, peer, 0..REDIALS);
        }
        self.after(5_000, id, NodeEvent::PollInbox(true));
        self.drive(id);
    }

    /// Searches for senders of notices. There are none.
    pub fn poll_inbox(&mut self, id: Id, is_own: bool) {
        let now = self.now();
        let node = &mut self.nodes[id as usize];
        let other = node.follows[self.dice.below(node.follows.len() as u64) as usize].author;
        let key = sha256(&if is_own { id } else { other }.to_le_bytes());
        let query = node.run.dht.poll(key, is_own, Vec::new(), now);
        node.run.purposes.insert(query, Purpose::Inbox);
        self.after(INBOX_INTERVAL, id, NodeEvent::PollInbox(!is_own));
    }

    /// Calls a node's maintenance scheduler with the number of each account's connected followers.
    pub fn with_upkeep<T>(
        &mut self,
        id: Id,
        call: impl FnOnce(&mut Upkeep, &dyn Fn(Account) -> usize) -> T,
    ) -> T {
        let idle = Upkeep::new(Rng::new(1));
        let mut upkeep = std::mem::replace(&mut self.node_mut(id).run.upkeep, idle);
        let result = call(&mut upkeep, &|account| {
            let author = self.accounts.number(account);
            author.map_or(0, |author| self.node(id).members(author as u32))
        });
        self.node_mut(id).run.upkeep = upkeep;
        result
    }

    /// Runs a node's timers.
    pub fn wake(&mut self, id: Id, at: Millis) {
        let now = self.now();
        let run = &mut self.node_mut(id).run;
        if run.wake_at.take_if(|due| *due == at).is_none() {
            return;
        }
        run.dht.awake(now);
        for task in self.with_upkeep(id, |upkeep, members| upkeep.awake(now, members)) {
            self.task(id, task);
        }
    }

    fn task(&mut self, id: Id, task: Task) {
        let (Task::Put(account)
        | Task::Look(account)
        | Task::Search(account)
        | Task::Provide(account)) = task;
        let Some(author) = self.accounts.number(account).map(|author| author as u32) else {
            return;
        };
        let now = self.now();
        let node = self.node(id);
        let newest = node.follow(author).map_or(0, |at| node.follows[at].newest);
        let key = self.accounts.authors[author as usize].row;
        match task {
            Task::Look(_) => {
                let version = self.accounts.authors[author as usize].versions.get(&newest);
                let heads = version.map(|one| one.heads.clone()).unwrap_or_default();
                self.look_up(id, author, Some(heads), Purpose::Check(author));
            }
            Task::Search(_) => {
                let stored = self.stored_providers(id, &key);
                let run = &mut self.node_mut(id).run;
                let query = run.dht.search(key, Effort::Routine, stored, now);
                run.purposes.insert(query, Purpose::Search(author));
            }
            Task::Provide(_) => {
                let effort = if author == id {
                    Effort::Thorough
                } else {
                    Effort::Routine
                };
                self.node_mut(id).run.dht.provide(key, effort, now);
            }
            Task::Put(_) => self.put(id, author, newest),
        }
    }

    /// Publishes a post if the author is online, and schedules the next.
    pub fn post(&mut self, author: u32) {
        let now = self.now();
        let pause = match self.accounts.authors[author as usize].newest {
            0 => self.dice.below(POST),
            _ => POST / 2 + self.dice.below(POST),
        };
        self.queue.at(now + pause, Event::Post(author));
        if self.node(author).online {
            self.publish(author);
        } else if self.accounts.authors[author as usize].newest == 0
            && let Some(by) = self.somebody()
        {
            // Offline authors also have an initial post, which another node stores for them.
            self.publish(author);
            self.put(by, author, now);
        }
    }

    /// Publishes a post. Followers connected to the swarm receive it instantly.
    pub fn publish(&mut self, author: u32) {
        let now = self.now();
        self.accounts.publish(author, now);
        for id in &self.accounts.authors[author as usize].followers {
            let node = &mut self.nodes[*id as usize];
            if let Some(at) = node.follow(author)
                && (*id == author || node.follows[at].members > 0)
            {
                node.follows[at].newest = now;
            }
        }
        if self.node(author).online {
            let account = self.accounts.authors[author as usize].account;
            self.node_mut(author).run.upkeep.published(account, now);
            self.drive(author);
        }
    }

    /// Has a random node look up a random account that it does not follow.
    pub fn sample(&mut self) {
        self.queue.at(self.now() + SAMPLE, Event::Sample);
        let author = self.dice.below(self.accounts.authors.len() as u64) as u32;
        let newest = self.accounts.authors[author as usize].newest;
        // Skip very recent posts, which are still propagating.
        if let Some(reader) = self.somebody()
            && (1..self.now() - 60_000).contains(&newest)
            && self.node(reader).follow(author).is_none()
        {
            self.measure(reader, author, None);
        }
    }

    /// Counts `span` of online time for each node that is online, and which of its follows have a connected follower.
    pub fn count_online(&mut self, span: Millis) {
        let is_online = |id: &&Id| self.node(**id).online;
        let has_company = |followers: &[Id]| followers.iter().filter(is_online).nth(1).is_some();
        let authors = self.accounts.authors.iter();
        let has_company = Vec::from_iter(authors.map(|one| has_company(&one.followers)));
        for id in 0..self.nodes.len() as Id {
            if self.node(id).online {
                let follows = self.node(id).follows.iter();
                let shared = follows.filter(|one| has_company[one.author as usize]);
                let all = shared.clone().count() as u64;
                let covered = shared.filter(|one| one.members > 0).count() as u64;
                let tally = self.tally(id);
                tally.online += span;
                tally.covered.0 += covered;
                tally.covered.1 += all;
            }
        }
    }
}
