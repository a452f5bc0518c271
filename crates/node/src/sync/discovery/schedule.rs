//! When each account is searched for in one directory. Pure.
//!
//! A search of the public IPFS DHT opens dozens of connections, so retries back off and share a
//! budget. What a person has just asked for is exempt from the budget for its first minutes.

use std::collections::BTreeMap;

use ourspace_protocol::{account::Account, time::Millis};

const SECOND: Millis = 1_000;
const MINUTE: Millis = 60 * SECOND;

/// Seconds between searches; the last pause repeats. The early ones are short because the other
/// node may have started at the same moment.
const PAUSES: [Millis; 14] = [3, 3, 5, 8, 12, 20, 30, 60, 120, 300, 600, 600, 600, 1_800];
/// The step at which retries become slow.
const SLOW: usize = 7;
/// Delay of the first search, in which remembered peers and ended circuits reconnect.
const FIRST_DELAY: Millis = 5 * SECOND;
/// Delay of the first search after a follow, in which connected peers answer.
const FIRST_REQUESTED: Millis = 1_500;
/// Between searches for more mirrors.
const TOP_UP_INTERVAL: Millis = 60 * MINUTE;
/// The budget: so many searches at once, then one in each interval.
const BURST: Millis = 32;
const INTERVAL: Millis = 4 * MINUTE;
/// Slow retries leave so much of it to accounts that were just lost.
const RESERVE: Millis = 8;
/// Searches in flight.
const MAX_SEARCHES: usize = 3;

/// An account, or none for any node of the network.
pub(super) type Target = Option<Account>;

/// Why something is searched for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Need {
    /// A followed account has no connected mirror, or no known record.
    Missing,
    /// The own account has no connected follower, or no node is connected at all.
    Alone,
    /// So few are connected that they may be cut off from the rest.
    Thin,
}

#[derive(Debug)]
struct Entry {
    need: Need,
    step: usize,
    due: Millis,
    requested: bool,
    running: bool,
}

/// The searches of one directory.
#[derive(Debug, Default)]
pub(super) struct Schedule {
    entries: BTreeMap<Target, Entry>,
    /// When the budget is full again.
    refilled: Millis,
    /// Nothing starts before this: the directory was offline.
    paused: Millis,
}

impl Schedule {
    /// Sets what has to be searched for.
    pub(super) fn update(&mut self, needs: &BTreeMap<Target, Need>, now: Millis) {
        self.entries.retain(|target, _| needs.contains_key(target));
        for (target, need) in needs {
            let old = self.entries.get(target);
            if old.is_some_and(|entry| entry.need == *need) {
                continue;
            }
            let (step, delay) = match need {
                Need::Missing => (0, FIRST_DELAY),
                Need::Alone => (SLOW, FIRST_DELAY),
                Need::Thin if target.is_none() && old.is_none() => (SLOW, FIRST_DELAY),
                Need::Thin => (SLOW, TOP_UP_INTERVAL),
            };
            let entry = Entry {
                need: *need,
                step,
                due: now + delay,
                requested: false,
                running: old.is_some_and(|entry| entry.running),
            };
            self.entries.insert(*target, entry);
        }
    }

    /// A person has followed an account at `at`, or asked to retry it.
    pub(super) fn request(&mut self, account: Account, at: Millis, retry: bool) {
        let entry = self.entries.get_mut(&Some(account));
        if let Some(entry) = entry.filter(|entry| retry || entry.need != Need::Thin) {
            (entry.step, entry.requested) = (0, true);
            entry.due = if retry { at } else { at + FIRST_REQUESTED };
        }
    }

    /// When an entry may start, with the budget as it is.
    fn start_time(&self, entry: &Entry) -> Millis {
        let reserve = match (entry.requested && entry.step < SLOW, entry.step > SLOW) {
            (true, _) => return entry.due.max(self.paused),
            (_, true) => RESERVE,
            _ => 0,
        };
        let affordable = self
            .refilled
            .saturating_sub((BURST - reserve - 1) * INTERVAL);
        entry.due.max(self.paused).max(affordable)
    }

    /// When an account is searched for next; none while a search runs.
    pub(super) fn next(&self, account: Account) -> Option<Millis> {
        let entry = self.entries.get(&Some(account))?;
        (!entry.running).then(|| self.start_time(entry))
    }

    /// When the next search may start.
    pub(super) fn deadline(&self) -> Option<Millis> {
        let waiting = self.entries.values().filter(|entry| !entry.running);
        waiting.map(|entry| self.start_time(entry)).min()
    }

    /// Starts the most urgent search that is due.
    pub(super) fn start(&mut self, now: Millis) -> Option<Target> {
        if self.entries.values().filter(|entry| entry.running).count() >= MAX_SEARCHES {
            return None;
        }
        let all = self.entries.iter();
        let due = all.filter(|(_, entry)| !entry.running && self.start_time(entry) <= now);
        let (target, _) = due.min_by_key(|(_, entry)| (!entry.requested, entry.step, entry.due))?;
        let target = *target;
        self.entries.get_mut(&target)?.running = true;
        self.refilled = (self.refilled.max(now) + INTERVAL).min(now + BURST * INTERVAL);
        Some(target)
    }

    /// A search has ended. One that found the directory offline does not count.
    pub(super) fn ended(&mut self, target: Target, offline: bool, now: Millis) {
        if offline {
            self.paused = now + 2 * SECOND;
            self.refilled = self.refilled.saturating_sub(INTERVAL);
        }
        let Some(entry) = self.entries.get_mut(&target) else {
            return;
        };
        entry.running = false;
        if !offline {
            let pause = PAUSES.get(entry.step).or(PAUSES.last());
            entry.due = match (entry.need, pause) {
                (Need::Missing | Need::Alone, Some(pause)) => now + pause * SECOND,
                _ => now + TOP_UP_INTERVAL,
            };
            entry.step += 1;
            entry.requested &= entry.step < SLOW;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const START: Millis = 1_700_000_000_000;
    const HOUR: Millis = 60 * MINUTE;

    fn account(number: u16) -> Account {
        let mut bytes = [0; 20];
        bytes[..2].copy_from_slice(&number.to_be_bytes());
        Account(bytes)
    }

    fn missing(count: u16) -> BTreeMap<Target, Need> {
        let all = (0..count).map(|number| (Some(account(number)), Need::Missing));
        all.collect()
    }

    /// Every search finds nothing; returns when which one started.
    fn run(schedule: &mut Schedule, from: Millis, to: Millis) -> Vec<(Millis, Target)> {
        let mut searches = Vec::new();
        for now in (from..to).step_by(1_000) {
            while let Some(target) = schedule.start(now) {
                schedule.ended(target, false, now);
                searches.push((now - from, target));
            }
        }
        searches
    }

    #[test]
    fn a_lost_account_is_searched_for_again_with_backoff() {
        let mut schedule = Schedule::default();
        schedule.update(&missing(1), START);
        let searches = run(&mut schedule, START, START + 3 * HOUR);
        let early = searches.iter().filter(|(at, _)| *at <= MINUTE).count();
        assert_eq!((searches[0].0, early), (FIRST_DELAY, 7));
        assert!((16..=20).contains(&searches.len()), "{searches:?}");
        // It is found, and later gets a new address.
        let thin = BTreeMap::from([(Some(account(0)), Need::Thin)]);
        schedule.update(&thin, START + 3 * HOUR);
        schedule.update(&missing(1), START + 4 * HOUR);
        assert_eq!(
            schedule.next(account(0)),
            Some(START + 4 * HOUR + FIRST_DELAY)
        );
    }

    #[test]
    fn many_absent_accounts_share_a_budget_that_a_retry_does_not_wait_for() {
        let mut schedule = Schedule::default();
        schedule.update(&missing(500), START);
        let searches = run(&mut schedule, START, START + HOUR);
        assert!((32..=48).contains(&searches.len()), "{}", searches.len());
        schedule.request(account(7), START + HOUR, true);
        let soon = run(&mut schedule, START + HOUR, START + HOUR + 10 * SECOND);
        let retried = soon
            .iter()
            .filter(|(_, target)| *target == Some(account(7)));
        assert_eq!(
            retried.map(|(at, _)| *at).collect::<Vec<_>>(),
            [0, 3_000, 6_000]
        );
    }

    #[test]
    fn an_offline_directory_uses_up_neither_retries_nor_budget() {
        let mut schedule = Schedule::default();
        schedule.update(&missing(1), START);
        for now in (START..START + HOUR).step_by(1_000) {
            if let Some(target) = schedule.start(now) {
                schedule.ended(target, true, now);
            }
        }
        let searches = run(&mut schedule, START + HOUR, START + HOUR + MINUTE);
        assert_eq!(searches.len(), 7, "{searches:?}");
    }
}
