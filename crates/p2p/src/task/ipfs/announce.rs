//! The provider records that this node publishes in the IPFS DHT, and when.
//!
//! A record carries the node's addresses, so it is published again when the node gets a new one.
//! Each announcement costs a walk of the DHT; those for other people's feeds are paced.

use std::{cell::OnceCell, collections::BTreeMap};

use libp2p::kad::{QueryId, RecordKey};
use ourspace_protocol::{account::Account, backoff::Backoff, time::Millis};

use super::super::retry::Retry;

const MINUTE: Millis = 60_000;
const HOUR: Millis = 60 * MINUTE;

/// DHT servers forget a record after 48 hours.
const REFRESH: Millis = 22 * HOUR;
/// First and longest pause after a failure.
const RETRY: Backoff = Backoff::from_millis(5_000, 30 * MINUTE);
/// First and longest pause between announcements for new addresses, and how long addresses must
/// stay the same for it to start at the first again.
const MOVED: Backoff = Backoff::from_millis(1_000, 10 * MINUTE);
const STABLE: Millis = 30 * MINUTE;
/// A mirror's record is renewed for a new address only if it is older than this.
const MIRROR_AGE: Millis = 3 * HOUR;
/// Between two announcements for other people's feeds.
const MIRROR_PACE: Millis = 30_000;
/// Followed accounts whose key is announced.
const MIRRORED_ACCOUNTS: usize = 32;

/// What a record says that this node provides.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Subject {
    /// Whatever is newest of an account.
    Account(Account),
    /// The current root of an account's feed.
    Root(Account),
    /// An entry point to the OurSpace network.
    Network,
}

#[derive(Debug)]
struct Entry {
    key: RecordKey,
    own: bool,
    next: Retry,
    query: Option<QueryId>,
    /// When it last succeeded, and whether the addresses are still the same.
    done: Option<(Millis, bool)>,
}

/// All records.
#[derive(Debug, Default)]
pub(super) struct Announcements {
    entries: BTreeMap<Subject, Entry>,
    mirrors_at: Millis,
    /// The result of `wake`, which the event loop asks for far more often than entries change.
    deadline: OnceCell<Option<Millis>>,
    moved: Retry,
}

impl Announcements {
    /// Starts announcing a key; `own` is false for other people's feeds.
    pub(super) fn add(&mut self, subject: Subject, key: RecordKey, own: bool) {
        if self.entries.get(&subject).is_some_and(|old| old.key == key) {
            return;
        }
        let is_account = |subject: &Subject| matches!(subject, Subject::Account(_));
        let accounts = self
            .entries
            .keys()
            .take_while(|subject| is_account(subject));
        if !own && is_account(&subject) && accounts.count() > MIRRORED_ACCOUNTS {
            return;
        }
        let entry = Entry {
            key,
            own,
            next: Retry::default(),
            query: None,
            done: None,
        };
        self.deadline.take();
        self.entries.insert(subject, entry);
    }

    /// Stops announcing; returns the key.
    pub(super) fn remove(&mut self, subject: Subject) -> Option<RecordKey> {
        self.deadline.take();
        self.entries.remove(&subject).map(|entry| entry.key)
    }

    /// When the own account was announced with the current addresses.
    pub(super) fn own_account_announced(&self) -> Option<Millis> {
        let mut all = self.entries.iter();
        let (_, own) =
            all.find(|(subject, one)| one.own && matches!(subject, Subject::Account(_)))?;
        own.done.filter(|(_, current)| *current).map(|(at, _)| at)
    }

    fn time_of(&self, entry: &Entry) -> Option<Millis> {
        let paced = if entry.own { 0 } else { self.mirrors_at };
        entry.query.is_none().then_some(entry.next.at.max(paced))
    }

    pub(super) fn wake(&self) -> Option<Millis> {
        let all = self.entries.values();
        *self
            .deadline
            .get_or_init(|| all.filter_map(|entry| self.time_of(entry)).min())
    }

    /// Starts the announcements that are due.
    pub(super) fn start(
        &mut self,
        now: Millis,
        mut provide: impl FnMut(RecordKey) -> Option<QueryId>,
    ) {
        for entry in self.entries.values_mut() {
            let paced = !entry.own && now < self.mirrors_at;
            if entry.query.is_some() || !entry.next.is_due(now) || paced {
                continue;
            }
            if !entry.own {
                self.mirrors_at = now + MIRROR_PACE;
            }
            self.deadline.take();
            entry.next.delay(now, RETRY);
            entry.query = provide(entry.key.clone());
        }
    }

    /// An announcement has ended.
    pub(super) fn ended(&mut self, query: QueryId, stored: bool, now: Millis) {
        let mut all = self.entries.values_mut();
        let Some(entry) = all.find(|entry| entry.query == Some(query)) else {
            return;
        };
        self.deadline.take();
        entry.query = None;
        if stored {
            entry.done = Some((now, true));
            entry.next = Retry::default();
            entry.next.at = now + REFRESH;
        }
    }

    /// The node has a new public address. Running announcements pick it up by themselves.
    pub(super) fn address_added(&mut self, now: Millis) {
        self.deadline.take();
        if self.moved.at + STABLE < now {
            self.moved = Retry::default();
        }
        // A relay's addresses come one after another: these count as one change.
        if self.moved.is_due(now) {
            self.moved.delay(now, MOVED);
        }
        for entry in self.entries.values_mut() {
            if let Some((at, current)) = &mut entry.done {
                let earliest = if entry.own { 0 } else { *at + MIRROR_AGE };
                entry.next.at = entry.next.at.min(self.moved.at.max(earliest));
                *current = false;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use libp2p::{
        PeerId,
        kad::{Behaviour, store::MemoryStore},
    };

    use super::*;

    const START: Millis = 1_700_000_000_000;
    const OWN: Subject = Subject::Account(Account([1; 20]));

    /// Runs until `end`, each announcement ending as `stored` says; returns their times.
    fn run(all: &mut Announcements, start: Millis, end: Millis, stored: bool) -> Vec<Millis> {
        let id = PeerId::random();
        let mut dht = Behaviour::new(id, MemoryStore::new(id));
        let mut times = Vec::new();
        while let Some(now) = all.wake().map(|at| at.max(start)).filter(|at| *at < end) {
            let mut queries = Vec::new();
            all.start(now, |key| {
                queries.push(dht.get_providers(key));
                queries.last().copied()
            });
            for query in queries {
                all.ended(query, stored, now);
                times.push(now);
            }
        }
        times
    }

    #[test]
    fn a_failure_is_retried_with_backoff_and_a_success_refreshed() {
        let mut all = Announcements::default();
        all.add(OWN, RecordKey::new(&[1]), true);
        let failed = run(&mut all, START, START + HOUR, false);
        assert_eq!(failed[..3], [START, START + 5_000, START + 15_000]);
        assert!(failed.len() <= 12, "{failed:?}");
        assert_eq!(all.own_account_announced(), None);
        let stored = run(&mut all, START, START + 24 * HOUR, true);
        assert_eq!(stored, [stored[0], stored[0] + REFRESH]);
        assert_eq!(all.own_account_announced(), Some(stored[1]));
    }

    #[test]
    fn new_addresses_are_announced_soon_but_a_flapping_relay_costs_little() {
        let mut all = Announcements::default();
        all.add(OWN, RecordKey::new(&[1]), true);
        all.add(
            Subject::Account(Account([2; 20])),
            RecordKey::new(&[2]),
            false,
        );
        assert_eq!(run(&mut all, START, START + MINUTE, true).len(), 2);
        let mut times = Vec::new();
        for step in 6..360 {
            let now = START + step * 10_000;
            all.address_added(now);
            assert_eq!(all.own_account_announced(), None);
            times.extend(run(&mut all, now, now + 10_000, true));
        }
        assert_eq!(times[0], START + MINUTE + 1_000);
        assert!((8..=16).contains(&times.len()), "{times:?}");
    }
}
