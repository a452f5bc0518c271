//! Per-host state: connection permits, idle connections and backoff.

use std::{
    collections::HashMap,
    fmt,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use tokio::{
    sync::{OwnedSemaphorePermit, Semaphore},
    time::{self, Instant},
};

use super::{connect::Connection, cooldown::Cooldown, origin::Origin};

/// Idle connection timeout.
const IDLE: Duration = Duration::from_secs(30);
/// Maximum number of tracked hosts.
const HOSTS: usize = 1024;

/// The outcome of a request.
#[derive(Clone, Copy, Debug)]
pub(super) enum Outcome {
    Answered,
    Failed,
    /// The host asked us to back off, with an optional delay.
    Refused(Option<Duration>),
}

#[derive(Debug)]
struct Host {
    seats: Arc<Semaphore>,
    idle: Vec<(Connection, Instant)>,
    cooldown: Cooldown,
    used: Instant,
}

#[derive(Debug, Default)]
struct Hosts {
    known: HashMap<Origin, Host>,
    swept: bool,
}

#[derive(Debug)]
pub(super) struct Pool {
    seats: usize,
    /// Whether a host that has failed is left alone for a while.
    backs_off: bool,
    hosts: Mutex<Hosts>,
}

impl Pool {
    /// Creates a pool that allows `seats` concurrent connections per host.
    pub(super) fn new(seats: usize, backs_off: bool) -> Arc<Self> {
        Arc::new(Self {
            seats: seats.max(1),
            backs_off,
            hosts: Mutex::default(),
        })
    }

    /// Ignores poisoning: nothing panics under the lock, and at worst a connection would be lost.
    fn hosts(&self) -> MutexGuard<'_, Hosts> {
        self.hosts.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The semaphore from which a request must acquire a permit, or the host's remaining backoff.
    pub(super) fn seats(&self, origin: &Origin, now: Instant) -> Result<Arc<Semaphore>, Duration> {
        let mut hosts = self.hosts();
        if hosts.known.len() >= HOSTS && !hosts.known.contains_key(origin) {
            hosts.forget_one(self.seats);
        }
        let fresh = || Host {
            seats: Arc::new(Semaphore::new(self.seats)),
            idle: Vec::new(),
            cooldown: Cooldown::default(),
            used: now,
        };
        let host = hosts.known.entry(origin.clone()).or_insert_with(fresh);
        host.used = now;
        match host.cooldown.wait(now) {
            Some(wait) => Err(wait),
            None => Ok(Arc::clone(&host.seats)),
        }
    }

    /// Takes an open idle connection.
    pub(super) fn idle(&self, origin: &Origin) -> Option<Connection> {
        let mut hosts = self.hosts();
        let host = hosts.known.get_mut(origin)?;
        while let Some((connection, _)) = host.idle.pop() {
            if connection.is_open() {
                return Some(connection);
            }
        }
        None
    }

    /// Updates the host's backoff with a request's outcome.
    pub(super) fn note(&self, origin: &Origin, outcome: Outcome, now: Instant) {
        if let Some(host) = self.hosts().known.get_mut(origin) {
            match outcome {
                Outcome::Answered => host.cooldown.answered(),
                Outcome::Failed | Outcome::Refused(None) if !self.backs_off => {}
                Outcome::Failed => host.cooldown.failed(now),
                Outcome::Refused(wait) => host.cooldown.throttled(now, wait),
            }
        }
    }

    /// Keeps a connection for reuse until the idle timeout.
    fn keep(self: &Arc<Self>, origin: &Origin, connection: Connection) {
        let mut hosts = self.hosts();
        let Some(host) = hosts.known.get_mut(origin) else {
            return;
        };
        host.idle.push((connection, Instant::now()));
        if std::mem::replace(&mut hosts.swept, true) {
            return;
        }
        let pool = Arc::downgrade(self);
        tokio::spawn(async move {
            loop {
                time::sleep(IDLE).await;
                let Some(pool) = pool.upgrade() else { return };
                if !pool.hosts().sweep(Instant::now()) {
                    return;
                }
            }
        });
    }
}

impl Hosts {
    /// Closes expired idle connections. Returns whether any idle ones remain.
    fn sweep(&mut self, now: Instant) -> bool {
        for host in self.known.values_mut() {
            host.idle
                .retain(|(connection, since)| connection.is_open() && now < *since + IDLE);
        }
        self.swept = self.known.values().any(|host| !host.idle.is_empty());
        self.swept
    }

    /// Evicts the least recently used host. Hosts with active requests stay, or they could exceed
    /// their connection limit.
    fn forget_one(&mut self, seats: usize) {
        let at_rest = |host: &Host| host.seats.available_permits() == seats;
        let oldest = self.known.iter().filter(|(_, host)| at_rest(host));
        let oldest = oldest.min_by_key(|(_, host)| host.used);
        if let Some(origin) = oldest.map(|(origin, _)| origin.clone()) {
            self.known.remove(&origin);
        }
    }
}

/// A connection in use and its permit.
pub(super) struct Lease {
    pub(super) pool: Arc<Pool>,
    pub(super) origin: Origin,
    pub(super) connection: Connection,
    pub(super) seat: OwnedSemaphorePermit,
}

impl Lease {
    /// Returns the connection to the pool after a complete response.
    pub(super) fn end(self) {
        if self.connection.is_open() {
            self.pool.keep(&self.origin, self.connection);
        }
        drop(self.seat);
    }
}

impl fmt::Debug for Lease {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Lease").field(&self.origin).finish()
    }
}
