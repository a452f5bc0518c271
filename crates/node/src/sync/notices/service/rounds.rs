//! Periodic notice work: mailbox reconciliation, lookups of providers with pending notices, and
//! expiry.

use std::collections::BTreeSet;

use ourspace_platform::task::spawn_blocking;
use ourspace_protocol::{
    account::Account,
    limits,
    machine::{deadlines::Deadlines, rng::Rng},
    message::{Mail, Topic},
    time::Millis,
};

use super::{super::compare, NoticeService};
use crate::HomeError;

/// Reconciliation delays for changed and unchanged mailboxes.
const CHANGED_DELAY: Millis = 10_000;
const UNCHANGED_DELAY: Millis = 60 * 60 * 1000;
/// Interval between lookups of nodes with notices for the user's account.
const LOOKUP_INTERVAL: Millis = 10 * 60 * 1000;
/// Interval and initial delay of such lookups for followed accounts. Senders normally deliver to a
/// mirror; this covers those that found none.
const MIRRORED_INTERVAL: Millis = 10 * 60 * 1000;
const MIRRORED_DELAY: Millis = 60 * 1000;
/// Startup delay, to let some peers be discovered.
const STARTUP_DELAY: Millis = 3_000;
/// Interval between expiry runs.
const EXPIRY_INTERVAL: Millis = 60 * 60 * 1000;

/// The schedule of periodic work.
#[derive(Debug)]
pub(super) struct Rounds {
    pub(super) rng: Rng,
    compare: Deadlines<Account>,
    /// When to refresh the set of mailboxes that this node holds.
    pub(super) kept_at: Millis,
    senders_at: Millis,
    others_at: Millis,
    /// The follow whose senders were looked up last.
    last: Option<Account>,
    expire_at: Millis,
}

impl Rounds {
    pub(super) fn new(now: Millis, rng: Rng) -> Self {
        Self {
            rng,
            compare: Deadlines::default(),
            kept_at: 0,
            senders_at: now + STARTUP_DELAY,
            others_at: now + MIRRORED_DELAY,
            last: None,
            expire_at: now,
        }
    }

    /// When the next work is due.
    pub(super) fn deadline(&self) -> Option<Millis> {
        let fixed = [self.senders_at, self.others_at, self.expire_at];
        self.compare.earliest().into_iter().chain(fixed).min()
    }

    /// Schedules an early reconciliation of a changed mailbox.
    pub(super) fn changed(&mut self, account: Account, now: Millis) {
        let at = now + CHANGED_DELAY + self.rng.below(2 * CHANGED_DELAY);
        self.compare.hasten(account, at);
    }
}

impl NoticeService {
    /// Handles a peer with mailboxes that this node also holds or has notices for.
    pub(super) async fn met(
        &mut self,
        peer: String,
        accounts: Vec<Account>,
    ) -> Result<(), HomeError> {
        let mut sums = Vec::new();
        let accounts: BTreeSet<Account> = accounts.into_iter().collect();
        let has_notices = self.home.store().read()?.next_notice_delivery()?.is_some();
        let crowded = compare::crowded(&self.home.store().read()?)?;
        for account in accounts {
            if has_notices {
                self.deliver_to(account).await?;
            }
            if !self.kept.contains(&account) || crowded.contains(&account) {
                continue;
            }
            self.threads.collect_soon(account, Some(peer.clone()))?;
            let mailbox = self.home.store().read()?.mailbox(account)?;
            if !mailbox.is_empty() || account == self.home.account()? {
                sums.push((Topic::of(account), mailbox.sum()));
            }
        }
        for part in sums.chunks(limits::MAILBOXES_AT_ONCE) {
            let mail = Mail::Mailboxes(part.to_vec());
            self.mailer.send(peer.clone(), mail).await;
        }
        Ok(())
    }

    /// Runs the reconciliation, sender lookups and expiry that are due.
    pub(super) async fn run_rounds(&mut self, now: Millis) -> Result<(), HomeError> {
        if self.rounds.expire_at <= now {
            self.rounds.expire_at = now + EXPIRY_INTERVAL;
            self.expire(now).await?;
        }
        if let Some(account) = self.rounds.compare.pop_due(now) {
            let delay = self.unchanged_delay();
            let again = now + delay / 2 + self.rounds.rng.below(delay);
            self.rounds.compare.set(account, again);
            self.compare(account).await?;
        }
        if self.rounds.senders_at <= now {
            self.rounds.senders_at =
                now + LOOKUP_INTERVAL / 2 + self.rounds.rng.below(LOOKUP_INTERVAL);
            self.mailer.seek_senders(self.home.account()?).await;
        }
        if self.rounds.others_at <= now {
            self.rounds.others_at = now + MIRRORED_INTERVAL;
            let after = |one: &&Account| self.rounds.last.is_none_or(|last| **one > last);
            let next = self.kept.iter().find(after).or(self.kept.first());
            if let Some(account) = next.copied() {
                self.rounds.last = Some(account);
                self.mailer.seek_senders(account).await;
            }
        }
        Ok(())
    }

    /// With hundreds of mailboxes, one is reconciled every ten seconds.
    fn unchanged_delay(&self) -> Millis {
        UNCHANGED_DELAY.max(self.kept.len() as u64 * 10_000)
    }

    /// Reconciles a mailbox with a random swarm member.
    async fn compare(&mut self, account: Account) -> Result<(), HomeError> {
        if !self.kept.contains(&account) {
            self.rounds.compare.remove(account);
            return Ok(());
        }
        self.threads.collect_soon(account, None)?;
        let members = self.mailer.members(account).await;
        let chosen = self.rounds.rng.take(members, 1);
        let sums = compare::sums(&self.home.store().read()?, account)?;
        for member in chosen {
            self.mailer.send(member.peer, sums.clone()).await;
        }
        Ok(())
    }

    /// Drops expired notices and ensures that every mailbox is scheduled for reconciliation.
    async fn expire(&mut self, now: Millis) -> Result<(), HomeError> {
        let before = now.saturating_sub(limits::NOTICE_LIFE);
        let home = std::sync::Arc::clone(&self.home);
        let own = self.home.account()?;
        let expired = spawn_blocking(move || {
            home.store().write(|writer| {
                writer.expire_notices(own, before)?;
                writer.bound_notices(own, limits::MAILBOXES_BYTES)
            })
        });
        if let Ok(expired) = expired.await {
            expired?;
        }
        let delay = self.unchanged_delay();
        for &account in &self.kept {
            if self.rounds.compare.get(account).is_none() {
                self.rounds
                    .compare
                    .set(account, now + self.rounds.rng.below(delay));
            }
        }
        Ok(())
    }
}
