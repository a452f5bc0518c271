//! DHT density estimation and Sybil cluster detection.
//!
//! An attacker who generates enough peer IDs near a DHT entry's key eclipses lookups for it. Honest
//! nodes are uniformly distributed, so lookups of unpredictable keys estimate the distance from any
//! key to its 20th nearest honest node. A much higher density indicates a Sybil cluster. The entry
//! is then written to and read from the whole region that must contain the honest nodes (Cholez et
//! al., 2011; SR-DHT-Store, arXiv 2505.01139), so hiding it requires controlling that region.
//!
//! All figures are approximate fractions of the keyspace, as `f64`.

use std::collections::VecDeque;

use super::rows::{Key, distance, same_bits};
use crate::{hash::sha256, time::Millis};

/// From this many nodes, twice the expected count indicates a cluster; below it, four times.
const LARGE_SAMPLE: usize = 20;
/// Minimum number of nodes for a meaningful sample.
const MIN_SAMPLE: usize = 6;
/// Number of estimates retained.
const SAMPLES: usize = 15;
/// Probe intervals after and before the first [`EARLY_PROBES`] probes.
const PROBE_INTERVAL: Millis = 3 * 60 * 60 * 1000;
const EARLY_INTERVAL: Millis = 60 * 1000;
const EARLY_PROBES: usize = 3;
/// Maximum hash attempts per lookup target: about 100 ms.
const TRIES: u64 = 1 << 20;

/// Mean node spacing, as a fraction of the keyspace.
#[derive(Clone, Copy, Debug, PartialEq, PartialOrd)]
pub struct Spacing(f64);

impl Spacing {
    /// Estimates the spacing from the `number` nodes nearest to `place`, assuming none is missing.
    /// Returns `None` for fewer than six.
    #[must_use]
    pub fn of(position: &Key, nearest: &[Key], number: usize) -> Option<Self> {
        let mut far: Vec<f64> = nearest.iter().map(|node| share(node, position)).collect();
        far.sort_unstable_by(f64::total_cmp);
        far.truncate(number);
        let last = far.last().filter(|_| far.len() >= MIN_SAMPLE)?;
        Some(Self(last / far.len() as f64))
    }

    /// Estimated network size.
    #[must_use]
    pub fn nodes(self) -> f64 {
        1.0 / self.0
    }

    /// Expected number of nodes within `distance` of a key.
    #[must_use]
    pub fn expected(self, distance: &Key) -> f64 {
        fraction(distance) / self.0
    }

    /// The distance within which `wanted` nodes are expected, as its first 128 bits.
    pub(super) fn radius(self, wanted: usize) -> u128 {
        (self.0 * wanted as f64 * 2_f64.powi(128)) as u128
    }

    /// Detects a Sybil cluster around `place` and returns its radius. False positives, about 1%,
    /// only cost extra lookups.
    #[must_use]
    pub fn crowd(self, position: &Key, nearest: &[Key]) -> Option<Key> {
        let mut far: Vec<Key> = nearest
            .iter()
            .map(|node| distance(node, position))
            .collect();
        far.sort_unstable();
        let crowded = |(at, far): &(usize, &Key)| {
            let there = at + 1;
            let expected = self.expected(far);
            let few = there >= MIN_SAMPLE && expected * 4.0 < there as f64;
            few || (there >= LARGE_SAMPLE && expected * 2.0 < there as f64)
        };
        let last = far.iter().enumerate().rfind(crowded);
        last.map(|(_, far)| *far)
    }
}

/// Counts the `known` nodes nearer to `place` than `own`. Capped at the expected count, or a Sybil
/// cluster would make all honest nodes reject the entry.
#[must_use]
pub fn nearer(own: &Key, position: &Key, known: &[Key], spacing: Option<Spacing>) -> usize {
    let own = distance(own, position);
    let known = known.iter().filter(|known| distance(known, position) < own);
    let known = known.count();
    match spacing {
        Some(spacing) => known.min(spacing.expected(&own) as usize),
        None => known,
    }
}

/// Finds an unpredictable key whose hash shares its first `bits` bits with `part`.
pub(super) fn key_within(part: &Key, bits: usize, seed: u64) -> Option<Key> {
    let mut key = sha256(&[part.as_slice(), &seed.to_le_bytes()].concat());
    for number in 0..TRIES {
        key[..8].copy_from_slice(&number.to_le_bytes());
        if same_bits(&sha256(&key), part) >= bits {
            return Some(key);
        }
    }
    None
}

/// A distance as a fraction of the keyspace. Fifty bits are enough.
fn fraction(distance: &Key) -> f64 {
    let mut first = [0; 8];
    first.copy_from_slice(&distance[..8]);
    (u64::from_be_bytes(first) as f64 + 1.0) / 2_f64.powi(64)
}

fn share(node: &Key, position: &Key) -> f64 {
    fraction(&distance(node, position))
}

/// A density estimator. Samples this node's nearest neighbors and lookups of random keys, which an
/// attacker cannot target.
#[derive(Debug)]
pub struct Density {
    /// Nodes per sample.
    number: usize,
    home: Option<Spacing>,
    probes: VecDeque<Spacing>,
    probe_at: Option<Millis>,
}

impl Density {
    /// Creates an estimator. `replicas` is the bucket size (Kademlia's k), and thus the number of
    /// nearest nodes that are reliably known.
    #[must_use]
    pub fn new(replicas: usize) -> Self {
        Self {
            number: replicas,
            home: None,
            probes: VecDeque::new(),
            probe_at: None,
        }
    }

    /// Samples the `known` nodes around this node's key, `own`.
    pub fn note_known(&mut self, own: &Key, known: &[Key]) {
        self.home = Spacing::of(own, known, self.number);
    }

    /// Samples the nearest nodes found by a lookup of a random key.
    pub fn note_probe(&mut self, position: &Key, nearest: &[Key]) {
        if let Some(spacing) = Spacing::of(position, nearest, self.number) {
            self.probes.push_back(spacing);
            if self.probes.len() > SAMPLES {
                self.probes.pop_front();
            }
        }
    }

    /// Time of the next random probe. The first is soon after startup.
    #[must_use]
    pub fn probe_at(&self) -> Option<Millis> {
        self.probe_at
    }

    /// Returns whether a probe is due, and if so schedules the next.
    pub fn take_probe(&mut self, now: Millis) -> bool {
        let due = *self.probe_at.get_or_insert(now + EARLY_INTERVAL / 2);
        if due > now {
            return false;
        }
        let pause = match self.probes.len() {
            0..EARLY_PROBES => EARLY_INTERVAL,
            _ => PROBE_INTERVAL,
        };
        self.probe_at = Some(now + pause);
        true
    }

    /// The median of all samples, if any.
    #[must_use]
    pub fn spacing(&self) -> Option<Spacing> {
        let mut all: Vec<f64> = self
            .probes
            .iter()
            .chain(&self.home)
            .map(|one| one.0)
            .collect();
        all.sort_unstable_by(f64::total_cmp);
        let middle = all.get(all.len() / 2).or(all.last());
        middle.map(|share| Spacing(*share))
    }
}
