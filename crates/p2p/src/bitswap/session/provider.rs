//! A provider's request window and throughput estimate.

use std::{collections::HashMap, time::Duration};

use ourspace_protocol::dag::Cid;

use super::Time;

/// Initial window, in wants.
const INITIAL_WANTS: usize = 4;
/// Maximum outstanding wants per provider. Kubo silently drops wants beyond 1,024, counting those
/// that it has just answered.
const MAX_WANTS: usize = 512;
/// Window in bytes while the rate is unknown.
const INITIAL_BYTES: usize = 4 * 1024 * 1024;
/// Minimum duration of a rate sample.
const SAMPLE: Duration = Duration::from_millis(100);

/// A provider's connection state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Link {
    /// Dialing since this time.
    Making(Time),
    /// Connected.
    Up,
    /// Dropped until it reconnects.
    Out,
    /// Banned from this session for sending wrong data.
    Barred,
}

/// Per-session state of a provider.
#[derive(Debug)]
pub(super) struct Provider {
    pub(super) link: Link,
    /// Outstanding wants and when each was sent.
    pub(super) open: HashMap<Cid, Time>,
    /// Time of the last received data, or of the first want after being idle.
    pub(super) heard: Time,
    /// Consecutive timeouts.
    pub(super) strikes: u32,
    /// Readmissions since its last block.
    pub(super) returns: u8,
    /// No wants are assigned before this time.
    pub(super) rests_until: Time,
    /// Limit on outstanding wants; doubles every round trip.
    allowed: usize,
    /// Bytes per second, once measured.
    rate: Option<f64>,
    /// Start time and byte count of the current rate sample.
    sample: (Time, usize),
    /// RTT in seconds: the lowest block latency, minus transfer time.
    way: Option<f64>,
}

impl Provider {
    pub(super) fn new(link: Link) -> Self {
        Self {
            link,
            open: HashMap::new(),
            heard: Time::ZERO,
            strikes: 0,
            returns: 0,
            rests_until: Time::ZERO,
            allowed: INITIAL_WANTS,
            rate: None,
            sample: (Time::ZERO, 0),
            way: None,
        }
    }

    /// Whether the provider is connected or being dialed.
    pub(super) fn is_in(&self) -> bool {
        matches!(self.link, Link::Making(_) | Link::Up)
    }

    pub(super) fn is_ready(&self, now: Time) -> bool {
        self.link == Link::Up && self.rests_until <= now
    }

    /// Free window slots. Zero until a quarter of the window is free, so that wants are batched.
    pub(super) fn free_slots(&self, typical: usize, most_bytes: usize) -> usize {
        let window = self.window(typical, most_bytes);
        let filled = self.open.len();
        if filled * 4 > window * 3 {
            0
        } else {
            window - filled
        }
    }

    /// Window size in wants: about what the provider sends in one second plus two RTTs.
    fn window(&self, typical: usize, most_bytes: usize) -> usize {
        let time = 1.0 + 2.0 * self.way.unwrap_or(0.0);
        let bytes = self
            .rate
            .map_or(INITIAL_BYTES, |rate| (rate * time) as usize);
        let wants = bytes.min(most_bytes) / typical.max(1);
        wants.clamp(1, MAX_WANTS.min(self.allowed))
    }

    /// Expected seconds until a block requested now arrives. `otherwise` is the fallback rate in
    /// bytes per second.
    pub(super) fn wait(&self, typical: usize, otherwise: f64) -> f64 {
        let bytes = (self.open.len() + 1) * typical;
        bytes as f64 / self.rate.unwrap_or(otherwise).max(1.0)
    }

    /// Like `wait`, for a top-priority request.
    pub(super) fn shortest_wait(&self, typical: usize, otherwise: f64) -> f64 {
        self.way.unwrap_or(0.0) + typical as f64 / self.rate.unwrap_or(otherwise).max(1.0)
    }

    pub(super) fn rate(&self) -> Option<f64> {
        self.rate
    }

    pub(super) fn record_want(&mut self, cid: Cid, now: Time) {
        if self.open.is_empty() {
            self.heard = now;
            self.sample = (now, 0);
        }
        self.open.insert(cid, now);
    }

    /// Records a `DONT_HAVE` and returns whether the block was requested.
    pub(super) fn refused(&mut self, cid: &Cid, now: Time) -> bool {
        self.heard(now);
        self.open.remove(cid).is_some()
    }

    pub(super) fn heard(&mut self, now: Time) {
        self.heard = self.heard.max(now);
        self.strikes = 0;
    }

    /// Records a received block.
    pub(super) fn gave(&mut self, cid: &Cid, bytes: usize, now: Time) {
        self.heard(now);
        self.returns = 0;
        let requested = self.open.remove(cid);
        self.allowed = (self.allowed + 1).min(MAX_WANTS);
        self.sample.1 += bytes;
        let took = now.saturating_sub(self.sample.0);
        if took >= SAMPLE {
            let sample = self.sample.1 as f64 / took.as_secs_f64();
            self.rate = Some(self.rate.map_or(sample, |rate| f64::midpoint(rate, sample)));
            self.sample = (now, 0);
        }
        if let (Some(requested), Some(rate)) = (requested, self.rate) {
            let took = now.saturating_sub(requested).as_secs_f64();
            let way = (took - bytes as f64 / rate.max(1.0)).max(0.0);
            self.way = Some(self.way.map_or(way, |known| known.min(way)));
        }
    }

    /// Records a timeout and returns the outstanding wants for reassignment.
    pub(super) fn stalled(&mut self, rests_until: Time) -> Vec<Cid> {
        self.strikes += 1;
        self.allowed = 1;
        self.rests_until = rests_until;
        self.open.drain().map(|(cid, _)| cid).collect()
    }
}
