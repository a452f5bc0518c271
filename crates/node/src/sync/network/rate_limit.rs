//! Per-account rate limiting of the CPU time spent on announcements.
//!
//! A followed account can sign unlimited announcements, each with a worst-case delta. They are
//! applied sequentially, so one account could starve all others. Over its limit, an account's
//! deltas are ignored: its newest records are held for a few seconds, and their trees are then
//! fetched. Peers that forwarded them are not penalized.
//!
//! This module does no I/O and does not read the clock.

use std::{collections::BTreeMap, time::Duration};

use ourspace_protocol::{
    account::Account,
    heads::Heads,
    machine::rate::{Bucket, Rate},
    record::SignedRecord,
    time::Millis,
    verify::Verified,
};

/// Per-account budget in microseconds: 2% of the time, with a 3 s burst.
const SHARE: Rate = Rate {
    burst: 3_000_000,
    second: 20_000,
};
/// Maximum charge per announcement, so that no debt lasts over a minute.
const MAX_CHARGE: u64 = 1_000_000;
/// How long records are held.
const HOLD: Millis = 3_000;

/// The budgets of all accounts except the user's.
#[derive(Debug)]
pub(super) struct Shares {
    own: Account,
    taken: BTreeMap<Account, Bucket>,
    /// The newest unapplied records, and when the first was held.
    held: BTreeMap<Account, (Heads, Millis)>,
}

impl Shares {
    pub(super) fn new(own: Account) -> Self {
        Self {
            own,
            taken: BTreeMap::new(),
            held: BTreeMap::new(),
        }
    }

    /// Returns whether to apply this record's announcement now, and holds the record otherwise.
    /// Records after a held one are held too, since their deltas apply to a missing tree.
    pub(super) fn admits(&mut self, record: &Verified<SignedRecord>, now: Millis) -> bool {
        let account = record.record().account;
        if !self.owes(account, now) && !self.held.contains_key(&account) {
            return true;
        }
        let (heads, _) = self.held.entry(account).or_insert((Heads::new(), now));
        heads.insert(record.clone());
        false
    }

    /// Charges an account for processing an announcement.
    pub(super) fn charge(&mut self, account: Account, took: Duration, now: Millis) {
        if account != self.own && !self.owes(account, now) {
            let micros = u64::try_from(took.as_micros()).unwrap_or(MAX_CHARGE);
            let taken = self
                .taken
                .entry(account)
                .or_insert_with(|| Bucket::new(SHARE));
            taken.charge(micros.min(MAX_CHARGE), now);
        }
    }

    fn owes(&mut self, account: Account, now: Millis) -> bool {
        let taken = self.taken.get_mut(&account);
        taken.is_some_and(|taken| taken.overdrawn(now).is_some())
    }

    pub(super) fn has_held(&self) -> bool {
        !self.held.is_empty()
    }

    /// Removes and returns the records whose hold has expired.
    pub(super) fn release(&mut self, now: Millis) -> Vec<Verified<SignedRecord>> {
        self.taken.retain(|_, taken| !taken.has_drained(now));
        let due = self
            .held
            .extract_if(.., |_, (_, since)| since.abs_diff(now) >= HOLD);
        let due: Vec<Heads> = due.map(|(_, (heads, _))| heads).collect();
        due.iter().flat_map(Heads::iter).cloned().collect()
    }
}

#[cfg(test)]
mod tests {
    use ourspace_protocol::verify::{Context, KnownGrants, verify};
    use ourspace_testkit::signing::{NOW, TestKey, record, sign_record};

    use super::*;

    fn signed(name: &str, now: Millis) -> Verified<SignedRecord> {
        let key = TestKey::named(name);
        let mut draft = record(&key);
        draft.timestamp = now;
        let context = Context {
            now,
            highest_epoch: 0,
        };
        let bytes = sign_record(draft, None, &key).to_bytes();
        verify(&bytes, context, &mut KnownGrants::new()).unwrap()
    }

    fn shares() -> Shares {
        Shares::new(TestKey::named("own").address())
    }

    /// Sends ten announcements per second for a minute, each costing `millis`. Returns how many are
    /// applied.
    fn minute(shares: &mut Shares, name: &str, millis: u64) -> usize {
        let applied = (NOW..NOW + 60_000).step_by(100).filter(|now| {
            let record = signed(name, *now);
            shares.release(*now);
            let admitted = shares.admits(&record, *now);
            if admitted {
                shares.charge(record.record().account, Duration::from_millis(millis), *now);
            }
            admitted
        });
        applied.count()
    }

    #[test]
    fn ordinary_posts_and_own_devices_are_not_throttled() {
        assert_eq!(minute(&mut shares(), "busy", 5), 600);
        assert_eq!(minute(&mut shares(), "own", 100), 600);
    }

    #[test]
    fn costly_announcements_are_throttled_but_newest_is_delivered() {
        let mut shares = shares();
        let applied = minute(&mut shares, "costly", 100);
        assert!((30..=43).contains(&applied), "{applied}");
        let end = NOW + 60_000;
        assert!(shares.admits(&signed("honest", end), end));
        assert_eq!(shares.release(end + HOLD), [signed("costly", end - 100)]);
        assert!(shares.admits(&signed("costly", end), end + 10_000));
        shares.release(end + 300_000);
        assert!(shares.taken.is_empty() && shares.held.is_empty());
    }

    #[test]
    fn clock_rollback_does_not_prolong_throttling() {
        let mut shares = shares();
        minute(&mut shares, "costly", 100);
        let before = NOW - 3_600_000;
        assert_eq!(shares.release(before).len(), 1);
        assert!(shares.admits(&signed("costly", NOW), before + 10_000));
    }
}
