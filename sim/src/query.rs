//! Lookups, as libp2p's Kademlia does them: eight paths begin with the same nodes, and only the
//! one that asks a node hears whom it names. Each waits for eight answers at a time, for k where it
//! gets no nearer, until the k nearest of which it has heard have answered.

use std::collections::HashMap;

use ourspace_protocol::{machine::rows::Key, time::Millis};

use crate::{keys::Place, table::Id};

/// Paths, and answers that each waits for at a time.
pub const PATHS: usize = 8;

/// What became of a node that was asked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Asked {
    Waiting,
    Answered,
    Failed,
}

/// A node of which a path has heard.
#[derive(Clone, Copy, Debug)]
struct Heard {
    /// The first half of its distance.
    far: u64,
    id: Id,
    /// How many nodes had to answer before it was heard of.
    depth: u8,
    /// None until this path has come to it.
    asked: Option<Asked>,
}

#[derive(Clone, Debug, Default)]
struct Path {
    /// The nearest first.
    heard: Vec<Heard>,
    waiting: usize,
    /// Answers in a row that led no nearer.
    in_vain: usize,
    over: bool,
}

impl Path {
    /// Gives whether any of these is new among the k nearest.
    fn hear(&mut self, named: impl Iterator<Item = (Place, Id)>, depth: u8, k: usize) -> bool {
        let mut nearer = false;
        for (far, id) in named {
            let far = (far >> 64) as u64;
            if let Err(at) = self.heard.binary_search_by_key(&far, |one| one.far) {
                let asked = None;
                self.heard.insert(
                    at,
                    Heard {
                        far,
                        id,
                        depth,
                        asked,
                    },
                );
                nearer |= at < k;
            }
        }
        nearer
    }

    /// The next node that it waits for, if it may wait for one more.
    fn next(&mut self, k: usize) -> Option<Heard> {
        let there = self
            .heard
            .iter()
            .filter(|one| one.asked != Some(Asked::Failed));
        self.over = self.over || there.take(k).all(|one| one.asked == Some(Asked::Answered));
        let most = if self.in_vain >= PATHS { k } else { PATHS };
        if self.over || self.waiting >= most {
            return None;
        }
        let next = self.heard.iter_mut().find(|one| one.asked.is_none())?;
        next.asked = Some(Asked::Waiting);
        self.waiting += 1;
        Some(*next)
    }

    fn ended(&mut self, far: u64, how: Asked) {
        if let Ok(at) = self.heard.binary_search_by_key(&far, |one| one.far)
            && let one = &mut self.heard[at]
            && one.asked == Some(Asked::Waiting)
        {
            one.asked = Some(how);
            self.waiting -= 1;
            self.in_vain += usize::from(how == Asked::Answered);
        }
    }
}

/// A node that is to be asked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Ask {
    /// Which path asks it.
    pub path: usize,
    /// Whom.
    pub id: Id,
    /// How many answers led to it.
    pub depth: u8,
    /// The first half of its distance.
    far: u64,
}

/// A lookup.
#[derive(Debug)]
pub struct Query<G> {
    /// Who looks.
    pub by: Id,
    /// For what place.
    pub target: Place,
    /// For which row, if it is for one.
    pub row: Option<Key>,
    /// What for.
    pub goal: G,
    /// When it began.
    pub begun: Millis,
    /// Questions so far.
    pub requests: u32,
    replicas: usize,
    paths: Vec<Path>,
    turn: usize,
    asked: HashMap<Id, (u64, Asked)>,
}

impl<G> Query<G> {
    /// One that begins with the nearest nodes that its node knows.
    #[must_use]
    pub fn new((by, target, row): (Id, Place, Option<Key>), goal: G, replicas: usize) -> Self {
        Self {
            by,
            target,
            row,
            goal,
            begun: 0,
            requests: 0,
            replicas,
            paths: Vec::new(),
            turn: 0,

            asked: HashMap::new(),
        }
    }

    /// Begins it.
    pub fn begin(&mut self, nearest: &[(Place, Id)], now: Millis) {
        self.begun = now;
        let mut path = Path::default();
        path.hear(nearest.iter().copied(), 1, self.replicas);
        self.paths = vec![path; PATHS.min(self.replicas)];
    }

    /// Whom to ask now. The paths take turns.
    pub fn asks(&mut self) -> Vec<Ask> {
        let (mut asks, mut idle) = (Vec::new(), 0);
        while idle < self.paths.len() {
            self.turn = (self.turn + 1) % self.paths.len();
            let ask = self.next_of(self.turn);
            idle = if ask.is_some() { 0 } else { idle + 1 };
            asks.extend(ask);
        }
        asks
    }

    fn next_of(&mut self, path: usize) -> Option<Ask> {
        loop {
            let Heard { far, id, depth, .. } = self.paths[path].next(self.replicas)?;
            // One that another path has asked counts for this one as well.
            match self.asked.get(&id) {
                Some((_, Asked::Waiting)) => {}
                Some((_, how)) => self.paths[path].ended(far, *how),
                None => {
                    self.asked.insert(id, (far, Asked::Waiting));
                    self.requests += 1;
                    return Some(Ask {
                        path,
                        id,
                        depth,
                        far,
                    });
                }
            }
        }
    }

    /// A node has answered with those that it knows.
    pub fn answered(&mut self, ask: Ask, named: &[(Place, Id)]) {
        self.ended(ask, Asked::Answered);
        let named = named.iter().copied().filter(|(_, id)| *id != self.by);
        let path = &mut self.paths[ask.path];
        if path.hear(named, ask.depth + 1, self.replicas) {
            path.in_vain = 0;
        }
    }

    /// A node could not be reached.
    pub fn failed(&mut self, ask: Ask) {
        self.ended(ask, Asked::Failed);
    }

    fn ended(&mut self, Ask { id, far, .. }: Ask, how: Asked) {
        self.asked.entry(id).and_modify(|(_, asked)| *asked = how);
        for path in self.paths.iter_mut().filter(|path| !path.over) {
            path.ended(far, how);
        }
    }

    /// Whether every path has come to its end.
    #[must_use]
    pub fn is_over(&self) -> bool {
        self.paths.iter().all(|path| path.over)
    }

    /// The nodes that have answered, the nearest first, at most k.
    #[must_use]
    pub fn nearest(&self) -> Vec<Id> {
        let answered = self.asked.iter();
        let mut all: Vec<(u64, Id)> = answered
            .filter(|(_, (_, what))| *what == Asked::Answered)
            .map(|(id, (far, _))| (*far, *id))
            .collect();
        all.sort_unstable();
        all.truncate(self.replicas);
        all.into_iter().map(|(_, id)| id).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// All nodes know all: the k nearest are found, and nobody is asked twice.
    #[test]
    fn the_nearest_are_found() {
        let places: Vec<(Place, Id)> = (1..200_u32).map(|id| (Place::from(id) << 80, id)).collect();
        let named: Vec<(Place, Id)> = places.iter().take(20).copied().collect();
        let mut query = Query::new((0, 0, None), (), 20);
        let far: Vec<(Place, Id)> = places.iter().rev().take(20).copied().collect();
        query.begin(&far, 5);
        let mut asked = Vec::new();
        loop {
            let asks = query.asks();
            if asks.is_empty() && query.is_over() {
                break;
            }
            for ask in asks {
                asked.push(ask.id);
                if ask.id == 3 {
                    query.failed(ask);
                } else {
                    query.answered(ask, &named);
                }
            }
        }
        let once = asked
            .iter()
            .collect::<std::collections::BTreeSet<_>>()
            .len();
        assert_eq!(asked.len(), once);
        let nearest = query.nearest();
        assert_eq!(nearest[..4], [1, 2, 4, 5]);
        assert_eq!(nearest.len(), 20);
    }
}
