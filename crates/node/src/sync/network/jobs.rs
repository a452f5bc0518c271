//! Jobs that fetch the missing data of one account.

use std::{
    collections::{BTreeMap, BTreeSet},
    pin::pin,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::{Duration, Instant},
};

use ourspace_protocol::{
    account::Account,
    backoff::Backoff,
    machine::{deadlines::Deadlines, upkeep::shared_pause},
    record::SignedRecord,
    seams::{Resolver, Session as _, Transport},
    time::Millis,
    verify::Verified,
};
use tokio::sync::Notify;

use super::{
    adapters::{EventBus, NodeEvent},
    hedged_session::HedgedSession,
    older,
};
use crate::{
    home::Home,
    sync::mirror::{self, Fetched, MediaDone, Merged, MirrorError, Quotas, late},
};

/// The part of a feed that a job fetches.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Part {
    /// Text: the trees that the account's records point to.
    Trees,
    /// Images, audio and video.
    Media,
}

/// The outcome of a job.
#[derive(Debug)]
pub(super) struct Done {
    pub(super) account: Account,
    pub(super) part: Part,
    /// Whether anything new was stored.
    pub(super) new: bool,
    /// Whether this part is still incomplete.
    pub(super) missing: bool,
    /// Whether a media job should follow.
    pub(super) lacks_media: bool,
}

/// Retry state with exponential backoff, starting at a few seconds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Retry {
    /// Attempts so far.
    tries: u32,
}

const BACKOFF: Backoff = Backoff::from_millis(3_000, 15 * 60 * 1000);
/// Later retries share one rate with those of all other accounts.
const QUICK_RETRIES: u32 = 3;
/// After stalling for this long, a fetch is abandoned in favor of a newer tree.
const STALL_TIMEOUT: Duration = Duration::from_secs(2);
/// Maximum posts for rebuilding a merge locally: before fetching, and if no peer has the tree.
const MAX_EAGER_POSTS: u64 = 500;
const MAX_FALLBACK_POSTS: u64 = 2_000;
/// Interval for checking that a running media download is still wanted.
const RECHECK_INTERVAL: Duration = Duration::from_secs(1);

/// Accounts with missing data.
#[derive(Debug, Default)]
pub(super) struct Queue {
    waiting: Deadlines<Account>,
    retries: BTreeMap<Account, Retry>,
}

impl Queue {
    /// Schedules an account immediately, resetting its backoff. One that is due keeps its place.
    pub(super) fn push(&mut self, account: Account, now: Millis) {
        self.waiting.hasten(account, now);
        self.retries.remove(&account);
    }

    /// Schedules an account immediately, unless it is already queued.
    pub(super) fn push_new(&mut self, account: Account, now: Millis) {
        if self.waiting.get(account).is_none() {
            self.push(account, now);
        }
    }

    /// Removes an account from the queue.
    pub(super) fn forget(&mut self, account: &Account) {
        self.waiting.remove(*account);
        self.retries.remove(account);
    }

    /// Schedules a retry, unless the account is queued.
    pub(super) fn again(&mut self, account: Account, before: Retry, now: Millis) {
        if self.waiting.get(account).is_none() {
            let mut pause = BACKOFF.millis(before.tries);
            if before.tries >= QUICK_RETRIES {
                pause = pause.max(shared_pause(self.retries.len() as u64));
            }
            self.waiting.set(account, now.saturating_add(pause));
            self.retries.insert(
                account,
                Retry {
                    tries: before.tries + 1,
                },
            );
        }
    }

    /// Brings an account's retry forward, if it has one.
    pub(super) fn hasten_retry(&mut self, account: Account, now: Millis) {
        if self.retries.contains_key(&account) {
            self.waiting.hasten(account, now + BACKOFF.millis(0));
        }
    }

    /// Pops the most overdue account. Busy accounts stay queued until their current job ends.
    pub(super) fn pop(
        &mut self,
        now: Millis,
        busy: impl Fn(&Account) -> bool,
    ) -> Option<(Account, Retry)> {
        let (_, account) = self.first(busy).filter(|(at, _)| *at <= now)?;
        self.waiting.remove(account);
        Some((account, self.retries.remove(&account).unwrap_or_default()))
    }

    /// The earliest due time among accounts that are not busy.
    pub(super) fn wake(&self, busy: impl Fn(&Account) -> bool) -> Option<Millis> {
        self.first(busy).map(|(at, _)| at)
    }

    fn first(&self, busy: impl Fn(&Account) -> bool) -> Option<(Millis, Account)> {
        self.waiting.iter().find(|(_, account)| !busy(account))
    }
}

/// A job's dependencies.
#[derive(Clone)]
pub(super) struct Tools {
    pub(super) home: Arc<Home>,
    pub(super) transports: Vec<Arc<dyn Transport>>,
    pub(super) ways: Vec<Arc<dyn Resolver>>,
    /// User-supplied locations.
    pub(super) hints: Vec<String>,
    pub(super) now: Millis,
    /// Signaled on an announcement from the account.
    pub(super) announced: Arc<Notify>,
    pub(super) events: EventBus,
}

impl Tools {
    /// Fetches an account's missing trees or media.
    pub(super) async fn run(self, account: Account, part: Part) -> Done {
        let mut done = Done {
            account,
            part,
            new: false,
            missing: false,
            lacks_media: false,
        };
        let result = match part {
            Part::Trees => {
                let trees = self.trees(account, &mut done.new).await;
                let late = late::fetch(&self.home, account, || {
                    self.session(account, Part::Trees, &[])
                });
                let trees = trees.and(Box::pin(late).await);
                // One device's version may be stored; its media need not wait for the other's.
                let none = mirror::names_no_media(&self.home, account);
                done.lacks_media = none.is_ok_and(|none| !none);
                trees
            }
            Part::Media => self.media_and_new_trees(account, &mut done).await,
        };
        match result {
            // The user may have unfollowed or blocked the account meanwhile.
            Ok(()) | Err(MirrorError::NotFollowed(_) | MirrorError::DeniedAccount(_)) => {}
            Err(error) if error.is_the_authors() => {
                tracing::warn!(%account, %error, "could not mirror a feed");
            }
            Err(error) => {
                tracing::debug!(%account, %error, "sync is incomplete");
                done.missing = true;
            }
        }
        done
    }

    fn session(&self, account: Account, part: Part, locations: &[String]) -> HedgedSession {
        let all: Vec<String> = self.hints.iter().chain(locations).cloned().collect();
        let open = |way: &Arc<dyn Transport>| match part {
            Part::Trees => way.open(Some(account), &all),
            Part::Media => way.open_media(Some(account), &all),
        };
        HedgedSession::new(self.transports.iter().map(open).collect())
    }

    async fn trees(&self, account: Account, new: &mut bool) -> Result<(), MirrorError> {
        let own = self.home.account()? == account;
        // A record lists only a few parents, so a merged head may remain in the frontier.
        let mut here = BTreeSet::new();
        'heads: loop {
            let mut failed = None;
            let wanted = mirror::wanted(&self.home, account)?.into_iter();
            let wanted = wanted.filter(|head| !here.contains(&head.digest()));
            for (at, head) in wanted.enumerate() {
                // Newest first. An unavailable tree must not block the others.
                match Box::pin(self.tree_unless_superseded(&head, own, at == 0)).await {
                    Some(Ok(false)) => {}
                    Some(Err(error)) => failed = failed.or(Some(error)),
                    // Newer heads may have arrived.
                    Some(Ok(true)) => {
                        *new = true;
                        here.insert(head.digest());
                        continue 'heads;
                    }
                    None => continue 'heads,
                }
            }
            if !own && matches!(failed, Some(MirrorError::Missing(_))) {
                tokio::select! {
                    came = Box::pin(self.older_tree(account)) => *new |= came?,
                    () = self.announced.notified() => continue 'heads,
                }
            }
            return failed.map_or(Ok(()), Err);
        }
    }

    /// If no tree is stored, fetches an older one from mirrors. Returns whether it got one.
    async fn older_tree(&self, account: Account) -> Result<bool, MirrorError> {
        if self.home.store().read()?.root(account)?.is_some() {
            return Ok(false);
        }
        let heads = self.home.store().read()?.heads(account)?;
        for record in older::offered(&self.ways, account, &heads, self.now).await {
            let mut session = self.session(account, Part::Trees, &[]);
            match mirror::fetch(&self.home, &record, &mut session, &mut |_| {}).await {
                Ok(fetched) => return Ok(fetched != Fetched::Here),
                Err(error) => {
                    tracing::debug!(%account, %error, "could not download an older version of a feed")
                }
            }
        }
        Ok(false)
    }

    /// Fetches one tree, or returns `None` if an announcement interrupts. The newest tree is
    /// abandoned only if it also stalls, as happens when a device merges and stops serving its
    /// earlier tree.
    async fn tree_unless_superseded(
        &self,
        head: &Verified<SignedRecord>,
        own: bool,
        newest: bool,
    ) -> Option<Result<bool, MirrorError>> {
        let moved = AtomicU64::new(0);
        let mut tree = pin!(self.tree(head, own, &moved));
        let mut late = false;
        let mut seen = 0;
        loop {
            tokio::select! {
                came = &mut tree => return Some(came),
                () = self.announced.notified() => {
                    if !newest {
                        return None;
                    }
                    let wanted = mirror::wanted(&self.home, head.record().account);
                    let is_first = |all: Vec<Verified<SignedRecord>>| {
                        all.first().is_some_and(|first| first.digest() == head.digest())
                    };
                    late = !wanted.is_ok_and(is_first);
                }
                () = tokio::time::sleep(STALL_TIMEOUT), if late => {
                    let now = moved.load(Ordering::Relaxed);
                    if now == seen {
                        return None;
                    }
                    seen = now;
                }
            }
        }
    }

    /// Fetches one tree, or merges it into the user's feed. Returns whether anything is new.
    async fn tree(
        &self,
        head: &Verified<SignedRecord>,
        own: bool,
        moved: &AtomicU64,
    ) -> Result<bool, MirrorError> {
        let record = head.record();
        let mut session = self.session(record.account, Part::Trees, &record.locations);
        let mut watch = |_| {
            moved.fetch_add(1, Ordering::Relaxed);
        };
        match own {
            true => {
                let merging = mirror::merge(&self.home, head, self.now, &mut session, &mut watch);
                let merged = merging.await;
                if merged.is_err() {
                    // The peer that has a late fork names it again when it next connects.
                    self.home
                        .store()
                        .write(|writer| writer.private().close_late_fork(head.digest(), false))?;
                }
                Ok(merged? != Merged::Here)
            }
            false if mirror::rebuild(&self.home, head, MAX_EAGER_POSTS)? => Ok(true),
            false => {
                let fetching = mirror::fetch(&self.home, head, &mut session, &mut watch);
                let fetched = fetching.await;
                let missing = matches!(fetched, Err(MirrorError::Missing(_)));
                self.say(head.record().account, session.trouble(), missing)?;
                if missing && mirror::rebuild(&self.home, head, MAX_FALLBACK_POSTS)? {
                    return Ok(true);
                }
                Ok(fetched? != Fetched::Here)
            }
        }
    }

    /// Records a feed's web host error for diagnostics. If data is missing with no known error,
    /// reports that the user-supplied hosts lack it.
    fn say(
        &self,
        account: Account,
        trouble: Option<String>,
        missing: bool,
    ) -> Result<(), MirrorError> {
        if self.hints.is_empty() && trouble.is_none() {
            return Ok(());
        }
        let lacking = format!(
            "{}: some of the feed's files are missing",
            self.hints.join(", ")
        );
        let known = self.home.store().read()?.locations_of(account)?.trouble;
        let message = match (trouble, known) {
            (Some(trouble), _) => Some(trouble),
            (None, None) if missing => Some(lacking),
            // Everything arrived, so the earlier error is fixed or irrelevant.
            (None, Some(_)) if !missing => None,
            (None, _) => return Ok(()),
        };
        self.home
            .store()
            .write(|writer| Ok(writer.locations_said(account, message.as_deref())?))
    }

    /// Fetches media, which can be slow, especially if some is unavailable. Also fetches trees
    /// announced in the meantime, and stops if the media is no longer wanted.
    async fn media_and_new_trees(
        &self,
        account: Account,
        done: &mut Done,
    ) -> Result<(), MirrorError> {
        let mut media = pin!(self.media(account));
        let mut lacks_trees = !mirror::wanted(&self.home, account)?.is_empty();
        let backoff = Backoff::new(BACKOFF.first, Duration::MAX);
        let mut tried = Instant::now();
        let mut pause = backoff.first;
        loop {
            tokio::select! {
                missing = &mut media => {
                    done.missing = missing?;
                    return Ok(());
                }
                () = self.announced.notified() => lacks_trees = self.trees_again(account, done).await,
                () = tokio::time::sleep(RECHECK_INTERVAL) => {
                    if !mirror::wants_media(&self.home, account)? {
                        return Ok(());
                    }
                    // The peer with the newest posts may have been offline only briefly.
                    if lacks_trees && tried.elapsed() >= pause {
                        lacks_trees = self.trees_again(account, done).await;
                        tried = Instant::now();
                        pause = backoff.after(pause);
                    }
                }
            }
        }
    }

    /// Retries the trees. Returns whether any is still missing.
    async fn trees_again(&self, account: Account, done: &mut Done) -> bool {
        let mut new = false;
        let trees = self.trees(account, &mut new).await;
        if new {
            done.new = true;
            self.events.tell(NodeEvent::Feed(account));
        }
        trees.is_err()
    }

    /// Fetches media. Returns whether any is still missing.
    async fn media(&self, account: Account) -> Result<bool, MirrorError> {
        if mirror::names_no_media(&self.home, account)? {
            return Ok(false);
        }
        let locations = {
            let heads = self.home.store().read()?.heads(account)?;
            let newest = heads.newest();
            newest.map_or_else(Vec::new, |head| head.record().locations.clone())
        };
        let mut session = self.session(account, Part::Media, &locations);
        let mut told = 0;
        let mut watch = |media: MediaDone| {
            // Refresh open pages to show the new image.
            if media.files > told {
                told = media.files;
                self.events.tell(NodeEvent::Feed(account));
            }
        };
        let quotas = Quotas::of(&self.home)?;
        let media = mirror::media(&self.home, account, quotas, &mut session, &mut watch).await;
        let missing = media.as_ref().is_ok_and(|media| media.missing > 0);
        let trouble = session.trouble();
        // If no request was made, nothing was learned about the hosts.
        if trouble.is_some() || media.as_ref().is_ok_and(|media| missing || media.files > 0) {
            self.say(account, trouble, missing)?;
        }
        match media {
            // Resuming rechecks all feeds.
            Err(MirrorError::Paused) => Ok(false),
            media => Ok(media?.missing > 0),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unavailable_feeds_share_one_rate_of_retries_until_a_peer_has_one() {
        const DAY: Millis = 24 * 3_600_000;
        let account = |number: u16| Account(std::array::from_fn(|at| number.to_le_bytes()[at % 2]));
        for size in [200, 2_000] {
            let mut queue = Queue::default();
            let mut retries = 0;
            (0..size).for_each(|number| queue.push(account(number), 0));
            while let Some(now) = queue.wake(|_| false).filter(|at| *at < 4 * DAY) {
                let (account, retry) = queue.pop(now, |_| false).unwrap();
                retries += u64::from(now >= DAY);
                queue.again(account, retry, now);
            }
            assert!(retries < 4 * 3 * DAY / 60_000, "{retries} for {size}");
            for number in [7, size] {
                queue.hasten_retry(account(number), 4 * DAY);
            }
            let soon = Vec::from_iter(std::iter::from_fn(|| {
                Some(queue.pop(4 * DAY + 3_000, |_| false)?.0)
            }));
            assert_eq!(soon, [account(7)]);
        }
    }

    #[test]
    fn scheduling_an_account_again_does_not_starve_it() {
        let mut queue = Queue::default();
        let first = Account([9; 20]);
        let second = Account([1; 20]);
        for (account, now) in [(first, 1), (second, 2), (first, 3)] {
            queue.push(account, now);
        }
        assert_eq!(queue.pop(3, |_| false).unwrap().0, first);
    }
}
