//! Rate limiting of connection traffic per IP prefix, regardless of content. Excess traffic waits
//! in the connection, which applies backpressure to the sender.
//!
//! All connections from a prefix share one budget, so opening more of them gains nothing.

use std::{
    collections::HashMap,
    sync::{Arc, Mutex, PoisonError},
    task::{Context, Poll},
    time::{Duration, Instant},
};

use futures::FutureExt as _;
use futures_timer::Delay;
use libp2p::Multiaddr;
use ourspace_protocol::{
    machine::rate::{Bucket, Rate},
    time::Millis,
};

use crate::token_bucket::{Part, SENDERS};

/// Extra delay when throttled, so that items are handled in batches: a wakeup costs more than one
/// item.
const BATCH_DELAY: Duration = Duration::from_millis(250);

/// The token bucket shared by an IP prefix's connections.
#[derive(Debug)]
struct Meter {
    bucket: Bucket,
    since: Instant,
}

impl Meter {
    fn shared(rate: Rate) -> Arc<Mutex<Self>> {
        let bucket = Bucket::new(rate);
        let since = Instant::now();
        Arc::new(Mutex::new(Self { bucket, since }))
    }

    /// Reads the clock under the lock, so that time is monotonic across threads.
    fn with<T>(meter: &Mutex<Self>, act: impl FnOnce(&mut Bucket, Millis) -> T) -> T {
        let mut meter = meter.lock().unwrap_or_else(PoisonError::into_inner);
        let now = Millis::try_from(meter.since.elapsed().as_millis()).unwrap_or(Millis::MAX);
        act(&mut meter.bucket, now)
    }
}

/// The meters of all IP prefixes.
#[derive(Debug)]
pub(crate) struct Meters {
    rate: Rate,
    parts: HashMap<Part, Arc<Mutex<Meter>>>,
}

impl Meters {
    pub(crate) fn new(rate: Rate) -> Self {
        Self {
            rate,
            parts: HashMap::new(),
        }
    }

    /// Creates the rate limiter for a new connection with this remote address.
    pub(crate) fn pace(&mut self, address: &Multiaddr) -> Pace {
        let Some(part) = Part::of(address) else {
            return Pace::alone(self.rate);
        };
        let meter = self.meter(part);
        Pace { meter, pause: None }
    }

    fn meter(&mut self, part: Part) -> Arc<Mutex<Meter>> {
        if self.parts.len() >= SENDERS && !self.parts.contains_key(&part) {
            self.parts.retain(|_, meter| {
                Arc::strong_count(meter) > 1 || !Meter::with(meter, Bucket::has_drained)
            });
        }
        Arc::clone(
            self.parts
                .entry(part)
                .or_insert_with(|| Meter::shared(self.rate)),
        )
    }
}

/// A connection's rate limiter.
#[derive(Debug)]
pub(crate) struct Pace {
    meter: Arc<Mutex<Meter>>,
    pause: Option<Delay>,
}

impl Pace {
    /// A rate limiter that no other connection shares.
    pub(crate) fn alone(rate: Rate) -> Self {
        let meter = Meter::shared(rate);
        Self { meter, pause: None }
    }

    /// Charges for received traffic. Exceeding the burst delays the next read.
    pub(crate) fn pay(&self, much: usize) {
        Meter::with(&self.meter, |bucket, now| bucket.charge(much as u64, now));
    }

    /// The delay before the next read.
    fn wait(&self) -> Option<Duration> {
        Meter::with(&self.meter, Bucket::overdrawn).map(Duration::from_millis)
    }

    /// Ready when the next read is allowed.
    pub(crate) fn poll(&mut self, cx: &mut Context<'_>) -> Poll<()> {
        loop {
            if let Some(pause) = &mut self.pause {
                std::task::ready!(pause.poll_unpin(cx));
                self.pause = None;
            }
            match self.wait() {
                // Recheck afterward: other connections in the prefix may have sent more.
                Some(wait) => self.pause = Some(Delay::new(wait + BATCH_DELAY)),
                None => return Poll::Ready(()),
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn pace(meters: &mut Meters, address: &str) -> Pace {
        meters.pace(&address.parse().unwrap())
    }

    #[test]
    fn connections_from_one_subnet_share_a_rate_limit() {
        let mut meters = Meters::new(Rate {
            burst: 100,
            second: 1,
        });
        let one = pace(&mut meters, "/ip4/8.8.8.8/tcp/1");
        let same = pace(&mut meters, "/ip4/8.8.4.4/udp/2/quic-v1");
        let other = pace(&mut meters, "/ip4/9.9.9.9/tcp/1");
        one.pay(100);
        assert_eq!(same.wait(), None);
        one.pay(60_000);
        assert!(same.wait().is_some());
        assert_eq!(other.wait(), None);
        // Reconnecting does not reset the limit.
        drop((one, same));
        assert!(pace(&mut meters, "/ip4/8.8.1.1/tcp/1").wait().is_some());
    }
}
