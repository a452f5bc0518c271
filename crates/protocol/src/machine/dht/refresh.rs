//! Keeps the routing table and the density estimate current.

use super::{
    Dht, Position,
    query::{Goal, Query},
    walk::Plan,
};
use crate::time::Millis;

const INTERVAL: Millis = 60 * 60 * 1000;
/// Lets the other bootstrap peers connect before the first refresh.
const JOIN_DELAY: Millis = 500;
/// The nodes in one sample of the density.
const PROBE_SIZE: usize = 12;

impl Dht {
    /// Schedules a refresh after a node was added to a table that has few.
    pub(super) fn joined(&mut self, now: Millis) {
        if self.table.neighbors().nth(self.config.replicas).is_none() {
            let soon = now + JOIN_DELAY;
            self.refresh_at = Some(self.refresh_at.map_or(soon, |at| at.min(soon)));
        }
    }

    /// When a refresh or a probe is due. A refresh waits for the last one.
    pub(super) fn refresh_wake(&self) -> Option<Millis> {
        let is_running = |one: &Query| matches!(one.goal, Goal::Neighbors);
        let refresh = self
            .refresh_at
            .filter(|_| !self.queries.values().any(is_running));
        refresh.into_iter().chain(self.density.probe_at()).min()
    }

    pub(super) fn refresh_if_due(&mut self, now: Millis) {
        if self.refresh_wake().is_none_or(|at| at > now) {
            return;
        }
        if self.density.take_probe(now) {
            let key = self.random_position().key();
            let plan = self.closest_plan(1, PROBE_SIZE.min(self.config.replicas));
            self.start(Goal::Probe(key), Position::of(&key), plan, now);
        }
        if self.refresh_wake().is_some_and(|at| at <= now) {
            self.refresh_at = Some(now + INTERVAL);
            self.start(Goal::Neighbors, self.own, self.write_plan(), now);
        }
    }

    /// Fills the buckets beyond this node's neighbors in which other traffic has left few fresh nodes.
    pub(super) fn refresh_buckets(&mut self, now: Millis) {
        self.note_neighbors();
        let replicas = self.config.replicas;
        let Some(last_neighbor) = self.table.neighbors().nth(replicas - 1) else {
            return;
        };
        let wanted = replicas.div_ceil(3);
        for bits in 0..last_neighbor.shared_bits(self.own) {
            if self.table.fresh_in_bucket(bits, now) >= wanted {
                continue;
            }
            let size = 1 << (127 - bits);
            let target = Position(self.own.0 ^ size ^ (self.random_position().0 % size));
            let plan = Plan {
                near: 0,
                parallel: 2,
                shuffled: size,
                ..self.sample_plan(1, wanted, now)
            };
            self.start(Goal::Bucket, target, plan, now);
        }
    }

    /// Samples the density around this node.
    pub(super) fn note_neighbors(&mut self) {
        let neighbors = self.table.neighbors().take(self.config.replicas);
        let keys = Vec::from_iter(neighbors.map(Position::key));
        self.density.note_known(&self.own.key(), &keys);
    }

    fn random_position(&mut self) -> Position {
        Position(u128::from(self.rng.roll()) << 64 | u128::from(self.rng.roll()))
    }
}
