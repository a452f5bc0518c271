//! Paces a node's provider records.

use std::collections::BTreeSet;

use crate::{account::Account, machine::rng::Rng, time::Millis};

/// Delay from startup to the first provider records.
pub(super) const START_DELAY: Millis = 5_000;
/// An initial burst of `PROVIDE_INITIAL`, later bursts of `PROVIDE_BURST`, and one per `PROVIDE_GAP`, or
/// faster if needed to publish all before the first expires (`PROVIDE_CYCLE`).
const PROVIDE_INITIAL: u64 = 4;
const PROVIDE_BURST: u64 = 16;
const PROVIDE_GAP: Millis = 240 * 1000;
const PROVIDE_CYCLE: Millis = 36 * 60 * 60 * 1000;

/// A rate-limited queue of provider records to publish.
#[derive(Debug, Default)]
pub(super) struct ProvideQueue {
    /// Accounts by coarse enqueue time and a random rank. The local account goes first, then the newest.
    accounts: BTreeSet<(Millis, u64, Account)>,
    /// Tokens available as of `counted`.
    free: u64,
    counted: Millis,
    /// Until this time, only the local account's record is published.
    pub(super) others_at: Millis,
    /// Total number of accounts, queued or not.
    pub(super) all: u64,
}

impl ProvideQueue {
    /// Interval between provider records.
    fn pause(&self) -> Millis {
        PROVIDE_GAP.min(PROVIDE_CYCLE / self.all.max(1))
    }

    pub(super) fn put(&mut self, account: Account, own: bool, now: Millis, rng: &mut Rng) {
        if self.counted == 0 {
            (self.free, self.counted) = (PROVIDE_INITIAL, now + START_DELAY);
        }
        let since = if own { Millis::MAX } else { now / PROVIDE_GAP };
        self.accounts.insert((since, rng.roll(), account));
    }

    /// Removes an account and returns whether it was queued.
    pub(super) fn remove(&mut self, account: Account) -> bool {
        let before = self.accounts.len();
        self.accounts.retain(|(.., one)| *one != account);
        self.accounts.len() < before
    }

    pub(super) fn wake(&self) -> Option<Millis> {
        let pause = if self.free > 0 { 0 } else { self.pause() };
        let (latest, ..) = *self.accounts.last()?;
        let least = if latest == Millis::MAX {
            0
        } else {
            self.others_at
        };
        Some((self.counted + pause).max(least))
    }

    pub(super) fn take(&mut self, now: Millis) -> Option<Account> {
        if self.wake().is_none_or(|at| at > now) {
            return None;
        }
        let pause = self.pause();
        let more = (now - self.counted) / pause;
        self.counted += more * pause;
        self.free = (self.free + more).min(PROVIDE_BURST) - 1;
        self.accounts.pop_last().map(|(.., account)| account)
    }
}
