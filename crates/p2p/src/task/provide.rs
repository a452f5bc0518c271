//! Schedules provider records (provide and reprovide) for feed roots in the IPFS DHT.
//!
//! Only the newest root of each publicly followed account is provided: its provider also has every
//! block below it. Provider records expire after two days, so current roots are reprovided before
//! then and superseded ones are not. Each provide costs a lookup and about 20 messages, so there is
//! a global rate limit and a per-account cooldown, and followers, being many, use longer delays.
//!
//! This module sends nothing: [`Offers::due`] returns the roots to check for, and [`Offers::held`]
//! decides whether to provide them.

use std::collections::BTreeMap;

use ourspace_protocol::{
    account::Account,
    backoff::Backoff,
    dag::Cid,
    machine::{deadlines::Deadlines, rng::Rng},
    time::Millis,
};

const SECOND: Millis = 1_000;
const MINUTE: Millis = 60 * SECOND;
const HOUR: Millis = 60 * MINUTE;

/// Reprovide interval, minus up to an hour of jitter.
const REPROVIDE: Millis = 22 * HOUR;
/// Cooldown between an account's roots, for the user's account and for others.
const COOLDOWN: Millis = MINUTE;
const MIRROR_COOLDOWN: Millis = 12 * HOUR;
/// Maximum random delay before providing a root, for the user's account and for others.
const JITTER: Millis = SECOND;
const MIRROR_JITTER: Millis = HOUR;
/// Mean gap between provides for other accounts; the minimum is half. All are due at startup, when
/// the previous run's records are still valid.
const MIRROR_GAP: Millis = 90 * SECOND;
/// Minimum gap between any two provides.
const MIN_GAP: Millis = 5 * SECOND;
/// Initial and maximum backoff for rechecking a root that is not stored yet.
const MIN_BACKOFF: Millis = 2 * SECOND;
const MAX_BACKOFF: Millis = 10 * MINUTE;

/// The provide state of one account.
#[derive(Debug)]
struct Offer {
    own: bool,
    newest: Option<Cid>,
    /// The last provided root, and when.
    said: Option<(Cid, Millis)>,
    /// Number of checks that found the newest root missing.
    absent: u32,
}

/// The provide schedule of all accounts.
#[derive(Debug)]
pub(super) struct Offers {
    accounts: BTreeMap<Account, Offer>,
    /// When each root is due: of the user's account, and of others.
    own: Deadlines<Account>,
    others: Deadlines<Account>,
    rng: Rng,
    /// Earliest time of the next provide, for any account and for other users' accounts.
    pause: Millis,
    pause_of_others: Millis,
}

/// A provider record update.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct ProvideUpdate {
    /// The root to provide.
    pub(super) root: Cid,
    /// The root to stop providing.
    pub(super) before: Option<Cid>,
}

impl Offers {
    pub(super) fn new(rng: Rng) -> Self {
        Self {
            accounts: BTreeMap::new(),
            own: Deadlines::default(),
            others: Deadlines::default(),
            rng,
            pause: 0,
            pause_of_others: 0,
        }
    }

    /// Adds a public follow; `own` marks the user's account.
    pub(super) fn join(&mut self, account: Account, own: bool) {
        self.accounts.entry(account).or_insert(Offer {
            own,
            newest: None,
            said: None,
            absent: 0,
        });
    }

    /// Whether an account is the user's own.
    pub(super) fn is_own(&self, account: Account) -> bool {
        self.accounts.get(&account).is_some_and(|offer| offer.own)
    }

    fn queue(&mut self, account: Account) -> &mut Deadlines<Account> {
        if self.is_own(account) {
            &mut self.own
        } else {
            &mut self.others
        }
    }

    /// Removes an account and returns its last provided root.
    pub(super) fn leave(&mut self, account: Account) -> Option<Cid> {
        self.queue(account).remove(account);
        let gone = self.accounts.remove(&account)?;
        gone.said.map(|(root, _)| root)
    }

    /// Sets an account's newest root and returns whether it is a new root of a public follow.
    pub(super) fn newest(&mut self, account: Account, root: Cid, now: Millis) -> bool {
        let offer = self.accounts.get_mut(&account);
        let Some(offer) = offer.filter(|offer| offer.newest != Some(root)) else {
            return false;
        };
        let (soon, rest) = match offer.own {
            true => (JITTER, COOLDOWN),
            false => (MIRROR_JITTER, MIRROR_COOLDOWN),
        };
        // Keep a pending deadline, or an account that posts constantly would never be provided.
        let waits = offer.newest.is_some_and(|newest| !offer.is_said(newest));
        (offer.newest, offer.absent) = (Some(root), 0);
        if !waits {
            let at = offer.said.map_or(now, |(_, at)| now.max(at + rest)) + self.rng.below(soon);
            self.queue(account).set(account, at);
        }
        true
    }

    /// The next deadline.
    pub(super) fn wake(&self) -> Option<Millis> {
        let others = self
            .others
            .earliest()
            .map(|at| at.max(self.pause_of_others));
        others
            .into_iter()
            .chain(self.own.earliest())
            .min()
            .map(|at| at.max(self.pause))
    }

    /// A root to provide now, if it is stored locally. The user's account has priority.
    pub(super) fn due(&mut self, now: Millis) -> Option<(Account, Cid)> {
        self.wake().filter(|at| *at <= now)?;
        let account = self.own.pop_due(now).or_else(|| self.others.pop_due(now))?;
        self.pause = now + MIN_GAP;
        if !self.is_own(account) {
            self.pause_of_others = now + MIRROR_GAP / 2 + self.rng.below(MIRROR_GAP);
        }
        // A placeholder until the storage check completes.
        self.queue(account).set(account, now + MAX_BACKOFF);
        Some((account, self.accounts.get(&account)?.newest?))
    }

    /// Records whether a due root is stored locally, and returns the update to publish.
    pub(super) fn held(
        &mut self,
        (account, root): (Account, Cid),
        held: bool,
        now: Millis,
    ) -> Option<ProvideUpdate> {
        let offer = self.accounts.get_mut(&account)?;
        if !held {
            // A newer root may be stored sooner.
            let at = now + Backoff::from_millis(MIN_BACKOFF, MAX_BACKOFF).millis(offer.absent);
            offer.absent += 1;
            self.queue(account).set(account, at);
            return None;
        }
        let before = offer.said.map(|(before, _)| before);
        offer.said = Some((root, now));
        let at = match offer.newest {
            Some(newest) if newest != root => {
                now + if offer.own { COOLDOWN } else { MIRROR_COOLDOWN }
            }
            _ => now + REPROVIDE - self.rng.below(HOUR),
        };
        self.queue(account).set(account, at);
        Some(ProvideUpdate {
            root,
            before: before.filter(|before| *before != root),
        })
    }
}

impl Offer {
    fn is_said(&self, root: Cid) -> bool {
        self.said.is_some_and(|(said, _)| said == root)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use ourspace_protocol::dag::Codec;

    const START: Millis = 1_700_000_000_000;

    fn account(number: u16) -> Account {
        let mut bytes = [0; 20];
        bytes[..2].copy_from_slice(&number.to_be_bytes());
        Account(bytes)
    }

    fn root(number: u8) -> Cid {
        Cid::from_digest(Codec::DagPb, [number; 32])
    }

    /// Advances time to `end` with every root stored, and returns each provide with its time.
    fn run(offers: &mut Offers, end: Millis) -> Vec<(Millis, Account, ProvideUpdate)> {
        let mut said = Vec::new();
        while let Some(now) = offers.wake().filter(|at| *at < end) {
            if let Some(due) = offers.due(now)
                && let Some(one) = offers.held(due, true, now)
            {
                said.push((now, due.0, one));
            }
        }
        said
    }

    #[test]
    fn own_root_is_provided_promptly_and_republished_before_expiry() {
        let mut offers = Offers::new(Rng::new(1));
        offers.join(account(1), true);
        assert_eq!(offers.wake(), None);
        offers.newest(account(1), root(1), START);
        let output = run(&mut offers, START + 48 * HOUR);
        assert!(output[0].0 < START + JITTER);
        assert_eq!(output.len(), 3, "{output:?}");
        for pair in output.windows(2) {
            let between = pair[1].0 - pair[0].0;
            assert!((21 * HOUR..=22 * HOUR).contains(&between), "{between}");
        }
    }

    #[test]
    fn new_roots_replace_old_ones_at_a_limited_rate() {
        let mut offers = Offers::new(Rng::new(1));
        offers.join(account(1), true);
        let mut said = Vec::new();
        for number in 0..60 {
            let now = START + Millis::from(number) * COOLDOWN / 10;
            offers.newest(account(1), root(number), now);
            said.extend(run(&mut offers, now + COOLDOWN / 10));
        }
        assert!((5..=7).contains(&said.len()), "{said:?}");
        for pair in said.windows(2) {
            assert_eq!(pair[1].2.before, Some(pair[0].2.root));
            assert!(pair[1].0 - pair[0].0 >= COOLDOWN);
        }
        // The last root is eventually provided, and only it is reprovided.
        let rest = run(&mut offers, START + 30 * HOUR);
        assert_eq!(rest[0].2.root, root(59));
        assert!(rest.iter().skip(1).all(|(.., one)| one.root == root(59)));
        assert_eq!(offers.leave(account(1)), Some(root(59)));
        assert_eq!(offers.wake(), None);
    }

    #[test]
    fn providing_500_follows_is_cheap_and_never_delays_own_root() {
        let mut offers = Offers::new(Rng::new(1));
        for number in 1..=500 {
            offers.join(account(number), false);
            offers.newest(account(number), root(1), START);
        }
        let first = run(&mut offers, START + 30 * MINUTE);
        assert!((10..=40).contains(&first.len()), "{}", first.len());
        offers.join(account(0), true);
        offers.newest(account(0), root(9), START + 30 * MINUTE);
        let next = run(&mut offers, START + 31 * MINUTE);
        let own = next.iter().find(|(_, whose, _)| *whose == account(0));
        assert!(own.unwrap().0 <= START + 30 * MINUTE + JITTER + MIN_GAP);
        // Every account posts all day.
        let mut day = 0;
        for hour in 1..=24 {
            let now = START + hour * HOUR;
            for number in 1..=500 {
                offers.newest(account(number), root(u8::try_from(hour).unwrap()), now);
            }
            day += run(&mut offers, now + HOUR).len();
        }
        assert!(day <= 500 * 5 + 5, "{day}");
    }

    #[test]
    fn root_is_not_provided_until_it_is_stored() {
        let mut offers = Offers::new(Rng::new(1));
        offers.join(account(1), true);
        offers.newest(account(1), root(1), START);
        let mut looked = 0;
        while let Some(now) = offers.wake().filter(|at| *at < START + HOUR) {
            let due = offers.due(now).unwrap();
            assert_eq!(offers.held(due, false, now), None);
            looked += 1;
        }
        assert!((8..=20).contains(&looked), "{looked}");
        assert_eq!(offers.leave(account(1)), None);
        // Nothing is provided for an unfollowed account.
        assert_eq!(offers.held((account(1), root(1)), true, START), None);
    }
}
