//! Simulation scenarios and their results.

use anyhow::Result;
use ourspace_protocol::{machine::dht::Position, time::Millis};

use crate::{
    accounts::{Accounts, BEGIN},
    figures::Values,
    node::{self, Id, Kind, Node, Purpose},
    push::{Spread, Swarm},
    tally::{Cost, Sample, Tally, Why},
    world::{Delay, Rules, World},
};

/// An hour.
pub const HOUR: Millis = 60 * 60 * 1000;
/// Hostile nodes placed around each DHT entry.
const SYBILS: usize = 40;
/// The follows of most nodes, and of the others.
pub const FOLLOWS: [usize; 2] = [10, 500];
/// Announcements needed for a swarm's broadcast tree to stabilize.
const ANNOUNCEMENTS: usize = 12;

/// Lookup statistics.
#[derive(Clone, Debug, Default)]
pub struct Lookups {
    /// Total lookups.
    pub all: usize,
    /// How many found any valid record.
    pub any: usize,
    /// How many found the newest one.
    pub newest: usize,
    /// Milliseconds to the first valid record.
    pub first: Values,
    /// Responses that led to the first valid record.
    pub depth: Values,
    /// Requests per lookup.
    pub questions: Values,
}

impl Lookups {
    /// Aggregates the samples whose readers have stayed online until their end.
    #[must_use]
    pub fn of(samples: &[Sample]) -> Self {
        let mut all = Self::default();
        for sample in samples {
            let Some(requests) = sample.requests else {
                continue;
            };
            all.all += 1;
            all.any += usize::from(sample.found.is_some());
            all.newest += usize::from(sample.found >= Some(sample.wanted));
            all.questions.push(f64::from(requests));
            if let Some((after, hops)) = sample.first {
                all.first.push(after as f64);
                all.depth.push(f64::from(hops));
            }
        }
        all
    }
}

/// Results of simulating several hours with churn.
#[derive(Clone, Debug)]
pub struct Lived {
    /// Lookup statistics.
    pub lookups: Lookups,
    /// Counters for the nodes with few follows, and for those with many.
    pub tallies: [Tally; 2],
    /// Nodes online at the end.
    pub online: usize,
    /// DHT entries stored per node.
    pub rows: Values,
    /// Connections of each node.
    pub links: Values,
}

/// Simulates churn among `2 * online` nodes, each with an author, for two hours and then for `hours` that are measured.
/// One node in `many_every` has many follows.
#[must_use]
pub fn live(online: usize, many_every: Id, hours: u64, rules: Rules) -> Lived {
    const STEP: Millis = HOUR / 12;
    let mut world = World::new(online * 2, online * 2, rules, 1);
    world.follow(|id| FOLLOWS[usize::from((id + 1) % many_every == 0)]);
    world.begin_life();
    world.run(BEGIN + 2 * HOUR);
    world.tallies = Default::default();
    world.begin_samples();
    for _ in 0..hours * HOUR / STEP {
        world.count_online(STEP);
        world.run(world.now() + STEP);
    }
    let online = || world.nodes.iter().filter(|node| node.online);
    Lived {
        lookups: Lookups::of(&world.samples),
        online: online().count(),
        rows: online().map(|node| node.rows.len() as f64).collect(),
        links: online().map(|node| node.links.len() as f64).collect(),
        tallies: world.tallies,
    }
}

/// A network of honest nodes and as many authors, without churn. Each node has ten follows.
fn still(nodes: usize, rules: Rules) -> World {
    let mut world = World::new(nodes, nodes, rules, 2);
    world.follow(|_| FOLLOWS[0]);
    world
}

/// Fills the routing tables, and gives each of the authors' nodes about `links` connections.
fn connect(world: &mut World, links: usize) {
    world.fill_tables();
    let count = world.accounts.authors.len() as Id;
    for _ in 0..links / 2 {
        for id in 0..count {
            let other = world.dice.below(count.into()) as Id;
            world.connect(id, other, Why::Swarm);
        }
    }
}

/// Picks `number` authors, evenly spaced from most to least followed.
fn chosen(world: &World, number: usize) -> Vec<u32> {
    let all = world.accounts.authors.len();
    (0..number).map(|at| (at * all / number) as u32).collect()
}

/// The results of first lookups, and of routine checks by readers who know the previous record and its holders.
#[derive(Clone, Debug)]
pub struct Found {
    /// Of first lookups.
    pub first: Lookups,
    /// Of routine checks.
    pub routine: Lookups,
    /// What all first lookups have cost.
    pub cost: Cost,
}

/// Stores two records of each author, and has `readers` nodes look the second up in each way.
fn put_and_look(world: &mut World, authors: &[u32], readers: usize) -> Found {
    const SETTLE: Millis = 4 * 60_000;
    let mut pick = |author: &u32| {
        let nodes = Vec::from_iter((0..=2 * readers).filter_map(|_| world.somebody()));
        (*author, nodes)
    };
    let plan = Vec::from_iter(authors.iter().map(&mut pick));
    // The participants have been online for a few minutes.
    for id in plan.iter().flat_map(|(_, nodes)| nodes) {
        world.drive(*id);
    }
    world.run(world.now() + SETTLE);
    let oldest = |world: &World, author: u32| {
        let versions = &world.accounts.authors[author as usize].versions;
        versions
            .first_key_value()
            .map(|(date, one)| (*date, one.heads.clone()))
    };
    for (author, nodes) in &plan {
        world.accounts.publish(*author, world.now());
        world.put(
            nodes[0],
            *author,
            oldest(world, *author).unwrap_or_default().0,
        );
    }
    world.run(world.now() + SETTLE);
    for (author, nodes) in &plan {
        for reader in &nodes[1..=readers] {
            let heads = oldest(world, *author).map(|(_, heads)| heads);
            world.look_up(*reader, *author, heads, Purpose::Check(*author));
            world.drive(*reader);
        }
    }
    world.run(world.now() + 2 * SETTLE);
    for (author, nodes) in &plan {
        world.put(
            nodes[0],
            *author,
            world.accounts.authors[*author as usize].newest,
        );
    }
    world.run(world.now() + SETTLE);
    let [routine, first] = [true, false].map(|is_routine| {
        world.tallies = Default::default();
        for (author, nodes) in &plan {
            let (checkers, others) = nodes[1..].split_at(readers);
            for reader in if is_routine { checkers } else { others } {
                let heads = oldest(world, *author).filter(|_| is_routine);
                world.measure(*reader, *author, heads.map(|(_, heads)| heads));
            }
        }
        world.run(world.now() + SETTLE);
        Lookups::of(&std::mem::take(&mut world.samples))
    });
    let cost = *world.tallies[0].of(Why::Sample);
    Found {
        first,
        routine,
        cost,
    }
}

/// One lookup of each kind for each author, in an honest network without churn.
#[must_use]
pub fn honest(nodes: usize, authors: usize, links: usize, rules: Rules) -> Found {
    // Like the real nodes that it is compared with, these follow nobody.
    let mut world = World::new(nodes, nodes, rules, 2);
    connect(&mut world, links);
    let authors = chosen(&world, authors);
    put_and_look(&mut world, &authors, 1)
}

/// Lookups in a network where 10% of nodes are hostile from the start.
#[must_use]
pub fn tenth_hostile(nodes: usize, authors: usize, rules: Rules) -> Found {
    let mut world = still(nodes, rules);
    for id in (0..nodes as Id).filter(|id| id % 10 == 3) {
        world.node_mut(id).kind = Kind::Hostile;
        world.hostile.insert(world.node(id).position);
    }
    connect(&mut world, 100);
    let authors = chosen(&world, authors);
    put_and_look(&mut world, &authors, 10)
}

/// Lookups of DHT entries whose 40 closest nodes are all hostile.
#[must_use]
pub fn crowded(nodes: usize, authors: usize, rules: Rules) -> Found {
    let mut world = still(nodes, rules);
    let authors = chosen(&world, authors);
    for author in &authors {
        let center = Position::of(&world.accounts.authors[*author as usize].row);
        for _ in 0..SYBILS {
            let random = node::position(world.nodes.len() as Id, 0);
            let position = Position(center.0 >> 96 << 96 | random.0 << 32 >> 32);
            let mut sybil = Node::new(position, rules.dht, &mut world.dice);
            sybil.kind = Kind::Hostile;
            world.hostile.insert(position);
            world.nodes.push(sybil);
        }
    }
    connect(&mut world, 100);
    put_and_look(&mut world, &authors, 200)
}

/// Has each of some authors post twice, `pause` apart, and go offline three seconds later. Then others look them up.
#[must_use]
pub fn hasty_authors(nodes: usize, authors: usize, pause: Millis, rules: Rules) -> Lookups {
    let mut world = still(nodes, rules);
    connect(&mut world, 100);
    let authors = chosen(&world, authors);
    let mut step = |action: fn(&mut World, Id), wait: Millis| {
        authors
            .iter()
            .for_each(|author| action(&mut world, *author));
        world.run(world.now() + wait);
    };
    step(World::start, 5 * 60_000);
    step(World::publish, pause);
    step(World::publish, 3_000);
    step(World::stop, 60_000);
    for author in authors {
        if let Some(reader) = world.somebody() {
            world.measure(reader, author, None);
        }
    }
    world.run(world.now() + 60_000);
    Lookups::of(&world.samples)
}

/// Broadcasts in a swarm with these links. Returns statistics for the last announcement, after
/// earlier ones have built the tree, and the bytes that a node sends per idle minute.
///
/// # Errors
/// If a record fails verification.
pub fn news(links: &[Vec<Id>], delay: Delay) -> Result<(Spread, f64)> {
    let accounts = Accounts::new(1);
    let account = accounts.authors[0].account;
    let mut swarm = Swarm::new(links, delay, account, 5);
    swarm.run(30_000);
    let before = swarm.sent().bytes;
    swarm.run(60_000);
    let idle = swarm.sent().bytes - before;
    let mut last = Spread::default();
    for piece in 0..ANNOUNCEMENTS {
        let news = accounts.news(0, BEGIN + piece as u64 + 1)?;
        last = swarm.publish(&news, 20_000, idle / 3);
    }
    Ok((last, idle as f64 / links.len() as f64))
}
