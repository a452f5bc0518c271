//! A model of libp2p's disjoint-path Kademlia lookups. Eight paths start from the same nodes, and
//! only the path that queries a node learns its referrals. Each has eight requests in flight, or k
//! when stalled, until the k closest nodes that it knows have responded.

use std::collections::HashMap;

use ourspace_protocol::{machine::rows::Key, time::Millis};

use crate::{keys::Place, table::Id};

/// Number of paths, and of concurrent requests per path.
pub const PATHS: usize = 8;

/// The state of a request to a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum RequestState {
    Waiting,
    Answered,
    Failed,
}

/// A candidate node on a path.
#[derive(Clone, Copy, Debug)]
struct Heard {
    /// High 64 bits of its distance.
    far: u64,
    id: Id,
    /// Responses needed to discover it.
    depth: u8,
    /// `None` until this path reaches it.
    asked: Option<RequestState>,
}

#[derive(Clone, Debug, Default)]
struct Path {
    /// Candidates, closest first.
    heard: Vec<Heard>,
    waiting: usize,
    /// Consecutive responses without progress.
    in_vain: usize,
    over: bool,
}

impl Path {
    /// Adds candidates. Returns whether a new one is among the k closest.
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

    /// The next node to query, if the concurrency limit allows.
    fn next(&mut self, k: usize) -> Option<Heard> {
        let there = self
            .heard
            .iter()
            .filter(|one| one.asked != Some(RequestState::Failed));
        self.over = self.over
            || there
                .take(k)
                .all(|one| one.asked == Some(RequestState::Answered));
        let most = if self.in_vain >= PATHS { k } else { PATHS };
        if self.over || self.waiting >= most {
            return None;
        }
        let next = self.heard.iter_mut().find(|one| one.asked.is_none())?;
        next.asked = Some(RequestState::Waiting);
        self.waiting += 1;
        Some(*next)
    }

    fn ended(&mut self, far: u64, how: RequestState) {
        if let Ok(at) = self.heard.binary_search_by_key(&far, |one| one.far)
            && let one = &mut self.heard[at]
            && one.asked == Some(RequestState::Waiting)
        {
            one.asked = Some(how);
            self.waiting -= 1;
            self.in_vain += usize::from(how == RequestState::Answered);
        }
    }
}

/// A request to send.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Ask {
    /// Index of the requesting path.
    pub path: usize,
    /// The node to query.
    pub id: Id,
    /// Responses that led to this node.
    pub depth: u8,
    /// High 64 bits of its distance.
    far: u64,
}

/// A lookup.
#[derive(Debug)]
pub struct Query<G> {
    /// The node that runs the lookup.
    pub by: Id,
    /// The target position.
    pub target: Place,
    /// Key of the requested DHT entry, if any.
    pub row: Option<Key>,
    /// The purpose of the lookup.
    pub goal: G,
    /// Start time.
    pub begun: Millis,
    /// Requests sent so far.
    pub requests: u32,
    replicas: usize,
    paths: Vec<Path>,
    turn: usize,
    asked: HashMap<Id, (u64, RequestState)>,
}

impl<G> Query<G> {
    /// Creates a lookup that has not started yet.
    #[must_use]
    pub fn new(by: Id, target: Place, row: Option<Key>, goal: G, replicas: usize) -> Self {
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

    /// Starts the lookup from the closest known nodes.
    pub fn begin(&mut self, nearest: &[(Place, Id)], now: Millis) {
        self.begun = now;
        let mut path = Path::default();
        path.hear(nearest.iter().copied(), 1, self.replicas);
        self.paths = vec![path; PATHS.min(self.replicas)];
    }

    /// The requests to send now, taken from the paths round-robin.
    pub fn asks(&mut self) -> Vec<Ask> {
        let mut asks = Vec::new();
        let mut idle = 0;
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
            // Another path's request to this node also counts for this path.
            match self.asked.get(&id) {
                Some((_, RequestState::Waiting)) => {}
                Some((_, how)) => self.paths[path].ended(far, *how),
                None => {
                    self.asked.insert(id, (far, RequestState::Waiting));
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

    /// Records a response and its referrals.
    pub fn answered(&mut self, ask: Ask, named: &[(Place, Id)]) {
        self.ended(ask, RequestState::Answered);
        let named = named.iter().copied().filter(|(_, id)| *id != self.by);
        let path = &mut self.paths[ask.path];
        if path.hear(named, ask.depth + 1, self.replicas) {
            path.in_vain = 0;
        }
    }

    /// Records that a node was unreachable.
    pub fn failed(&mut self, ask: Ask) {
        self.ended(ask, RequestState::Failed);
    }

    fn ended(&mut self, Ask { id, far, .. }: Ask, how: RequestState) {
        self.asked.entry(id).and_modify(|(_, asked)| *asked = how);
        for path in self.paths.iter_mut().filter(|path| !path.over) {
            path.ended(far, how);
        }
    }

    /// Whether every path has finished.
    #[must_use]
    pub fn is_over(&self) -> bool {
        self.paths.iter().all(|path| path.over)
    }

    /// Up to k nodes that responded, closest first.
    #[must_use]
    pub fn nearest(&self) -> Vec<Id> {
        let answered = self.asked.iter();
        let mut all: Vec<(u64, Id)> = answered
            .filter(|(_, (_, what))| *what == RequestState::Answered)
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

    /// With complete routing tables, the k closest are found and no node is queried twice.
    #[test]
    fn query_finds_the_closest_nodes() {
        let places: Vec<(Place, Id)> = (1..200_u32).map(|id| (Place::from(id) << 80, id)).collect();
        let named: Vec<(Place, Id)> = places.iter().take(20).copied().collect();
        let mut query = Query::new(0, 0, None, (), 20);
        let far: Vec<(Place, Id)> = places.iter().rev().take(20).copied().collect();
        query.begin(&far, 5);
        let mut requested = Vec::new();
        loop {
            let asks = query.asks();
            if asks.is_empty() && query.is_over() {
                break;
            }
            for ask in asks {
                requested.push(ask.id);
                if ask.id == 3 {
                    query.failed(ask);
                } else {
                    query.answered(ask, &named);
                }
            }
        }
        let once = requested
            .iter()
            .collect::<std::collections::BTreeSet<_>>()
            .len();
        assert_eq!(requested.len(), once);
        let nearest = query.nearest();
        assert_eq!(nearest[..4], [1, 2, 4, 5]);
        assert_eq!(nearest.len(), 20);
    }
}
