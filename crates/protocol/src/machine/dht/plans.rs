//! How wide each kind of walk is. `docs/development/SCALE.md` has what they cost.

use super::{Dht, Position, walk::Plan};
use crate::time::Millis;

/// The most requests of a routine lookup, including its fallback.
pub const ROUTINE_BUDGET: u32 = 40;
const THOROUGH_BUDGET: u32 = 150;
/// Longer than a dial and a request on a slow link, and far shorter than their timeouts.
const STALL_TIMEOUT: Millis = 1_500;
/// Routine queries for one key ask the same nodes for this long, which saves dials.
const SAMPLE_LIFETIME: Millis = 60 * 60 * 1000;
/// The size above which a lookup takes a fourth path. Longer paths meet a hostile node more often, and
/// without it, a tenth of hostile nodes among 250,000 would defeat more than 1% of routine lookups.
const LARGE_NETWORK: usize = 50_000;

impl Dht {
    /// The distance within which `count` nodes are expected.
    pub(super) fn radius(&self, count: usize) -> u128 {
        let spacing = self.density.spacing();
        spacing.map_or(u128::MAX, |spacing| spacing.radius(count))
    }

    /// Whether a sample would save little, because every node has most entries.
    pub(super) fn is_small_network(&self) -> bool {
        self.radius(2 * self.config.replicas) == u128::MAX
    }

    /// The number of disjoint paths of a lookup.
    pub(super) fn lookup_paths(&self) -> usize {
        3 + usize::from(self.radius(LARGE_NETWORK) < u128::MAX)
    }

    /// The number of closest nodes from which routine queries take their sample.
    fn core(&self) -> usize {
        (self.config.replicas * 3).div_ceil(5)
    }

    /// Reaches the `count` closest nodes.
    pub(super) fn closest_plan(&self, paths: usize, count: usize) -> Plan {
        Plan {
            paths,
            width: count.div_ceil(paths),
            parallel: 1,
            budget: THOROUGH_BUDGET,
            stall_timeout: STALL_TIMEOUT * self.config.slowness,
            near: self.radius(self.config.replicas),
            shuffled: 0,
            salt: 0,
            cluster: None,
        }
    }

    /// Reaches the k closest nodes.
    pub(super) fn write_plan(&self) -> Plan {
        Plan {
            parallel: 2,
            ..self.closest_plan(4, self.config.replicas)
        }
    }

    /// Reaches most of the nodes that routine queries ask.
    pub(super) fn core_plan(&self) -> Plan {
        Plan {
            budget: ROUTINE_BUDGET,
            ..self.closest_plan(1, self.core() * 3 / 4 + 1)
        }
    }

    /// For a lookup that somebody waits for.
    pub(super) fn read_plan(&self) -> Plan {
        match self.is_small_network() {
            true => self.write_plan(),
            false => Plan {
                parallel: 3,
                ..self.closest_plan(self.lookup_paths(), self.core())
            },
        }
    }

    /// Asks `count` of the closest nodes, in an order that others cannot predict.
    pub(super) fn sample_plan(&self, paths: usize, count: usize, now: Millis) -> Plan {
        Plan {
            budget: ROUTINE_BUDGET,
            shuffled: self.radius(self.core()),
            salt: self.secret.rotate_left((now / SAMPLE_LIFETIME % 64) as u32),
            ..self.closest_plan(paths, count)
        }
    }

    /// Widens a sample to all the nodes that it was taken from.
    pub(super) fn widen(&self, plan: &mut Plan) {
        plan.width = plan.width.max(self.core().div_ceil(plan.paths));
    }

    /// For one part of the region around a Sybil cluster, which may be larger than the `radius` that was seen.
    pub(super) fn region_plan(&self, center: Position, radius: u128) -> Plan {
        let radius = radius.max(self.radius(self.config.replicas / 4));
        Plan {
            parallel: 2,
            cluster: Some((center, radius)),
            ..self.closest_plan(2, self.config.replicas / 2)
        }
    }
}
