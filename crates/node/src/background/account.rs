//! The daemon's background work on the account: successions, devices, preferences, the clock and backups.

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, PoisonError},
    time::{Duration, Instant},
};

use ourspace_protocol::limits::CLOCK_SKEW;
use ourspace_store::CarrierState;

use crate::{
    account::signed_ahead,
    api::{Node, Wake},
    identity::{
        Identity, device_key_of, device_trust,
        successors::{self, Claim},
    },
    messages,
    people::friends::{FriendError, devices},
    recovery::{
        backup::automatic,
        moves::{self, MoveError, inherit},
    },
};

/// The minimum intervals between rounds.
const INTERVAL: Duration = Duration::from_secs(2);
const BACKUP_INTERVAL: Duration = Duration::from_secs(60);
/// How often the data of revoked devices is cleaned up without a new revocation.
const TIDY_INTERVAL: Duration = Duration::from_hours(1);
/// The most claims that one round verifies.
const MAX_VERIFIED: usize = 256;

/// What the rounds remember.
#[derive(Default)]
struct Memory {
    /// The claims that peers currently tell, verified.
    claims: BTreeMap<Vec<u8>, Option<Claim>>,
    /// The store's generation when friends' devices were last reviewed.
    generation: Option<u64>,
    /// The epoch in which revoked devices were last tidied up, and when.
    tidied: Option<(u64, Instant)>,
}

impl Node {
    pub(super) async fn watch_account(self: &Arc<Self>) {
        let memory = Arc::new(Mutex::new(Memory::default()));
        let mut watcher = self
            .home()
            .changes()
            .watch_all(INTERVAL)
            .ignoring_messages();
        loop {
            let memory = Arc::clone(&memory);
            let round = self.run_job(move |node| {
                node.keep_up(&mut memory.lock().unwrap_or_else(PoisonError::into_inner))
            });
            watcher.retry_if(round.await.is_none());
            watcher.wait().await;
        }
    }

    pub(super) async fn watch_backups(self: &Arc<Self>) {
        let mut watcher = self.home().changes().watch_store(BACKUP_INTERVAL);
        loop {
            self.run_job(|node| automatic::run_due(node.home(), node.now()))
                .await;
            watcher.wait().await;
        }
    }

    /// Applies successions, reviews devices, syncs preferences and corrects dates, as the daemon does
    /// after each change.
    ///
    /// # Errors
    /// The first [`MoveError`]; the other jobs still run.
    pub fn sync_account(&self) -> Result<(), MoveError> {
        self.keep_up(&mut Memory::default())
    }

    /// One round. A job that fails does not hold up the others.
    fn keep_up(&self, memory: &mut Memory) -> Result<(), MoveError> {
        if self.home().is_mirror_only()? || !self.home().may_sign_unasked()? {
            return self.exchange_claims(memory);
        }
        if let Err(error) = crate::upgrade::finish(self.home(), self.safe_time()) {
            tracing::debug!(%error, "could not finish the upgrade yet");
        }
        let results = [
            self.correct_dates().map_err(MoveError::from),
            self.exchange_claims(memory),
            self.follow_moves(),
            self.review_devices(memory).map_err(MoveError::from),
            self.sync_preferences().map_err(MoveError::from),
        ];
        results.into_iter().collect()
    }

    /// Redates what was signed ahead, once peers agree with the clock.
    fn correct_dates(&self) -> Result<(), FriendError> {
        let now = self.now();
        let heads = self.home().store().read()?.heads(self.account())?;
        let is_ahead = heads
            .iter()
            .any(|head| head.record().timestamp > now + CLOCK_SKEW)
            && signed_ahead(&heads, device_key_of(self.home())?.address(), now).is_some();
        if is_ahead
            && Identity::load(self.home())?.grant.get().grant.issued_at <= now + CLOCK_SKEW
            && self
                .daemon()
                .peer_time()
                .is_some_and(|peers| peers.abs_diff(now) <= CLOCK_SKEW)
        {
            self.devices().repair_clock(None)?;
        }
        Ok(())
    }

    fn exchange_claims(&self, memory: &mut Memory) -> Result<(), MoveError> {
        let home = self.home();
        let own = self.account();
        if home
            .store()
            .read()?
            .private()?
            .has_unstamped_commitments()?
        {
            let seen = self.now().max(self.daemon().peer_time().unwrap_or(0));
            home.store()
                .write(|writer| writer.private().stamp_commitments(seen))?;
        }
        let told = moves::claims(&home.store().read()?, own)?;
        let mut before = std::mem::take(&mut memory.claims);
        let mut verified = 0;
        for bytes in self.daemon().exchange_successions(told) {
            let claim = match before.remove(&bytes) {
                Some(claim) => claim,
                None if verified == MAX_VERIFIED => {
                    // Ask for another round.
                    home.changes().notify_network();
                    continue;
                }
                None => {
                    verified += 1;
                    let claim = Claim::read(&bytes);
                    claim
                        .iter()
                        .try_for_each(|claim| successors::note_stranger(home, claim))?;
                    claim
                }
            };
            if let Some(claim) = &claim
                && successors::learn(home, claim, self.safe_time())?
            {
                self.notified(Ok::<_, MoveError>(()))?;
            }
            memory.claims.insert(bytes, claim);
        }
        Ok(())
    }

    fn follow_moves(&self) -> Result<(), MoveError> {
        let home = self.home();
        let reader = self.home().store().read()?;
        if successors::all(reader.private()?)?.is_empty()
            && crate::identity::recover::kept_in(&reader)?.is_none()
        {
            return Ok(());
        }
        drop(reader);
        let now = self.safe_time();
        let mut found = inherit::announce(home, now)?.map(|old| vec![old]);
        if inherit::import_due(home, now)? {
            found.get_or_insert_default();
        }
        if let Some(successors) = moves::apply(home, now)? {
            found.get_or_insert_default().extend(successors);
        }
        for account in found
            .map(|found| self.notified(Ok::<_, MoveError>(found)))
            .transpose()?
            .unwrap_or_default()
        {
            self.daemon().find(account, Vec::new());
        }
        Ok(())
    }

    fn review_devices(&self, memory: &mut Memory) -> Result<(), FriendError> {
        let home = self.home();
        let own = self.account();
        let now = self.now();
        let times = (now, self.daemon().peer_time());
        if device_trust::is_due(home.store().read()?.private()?, own, times)? {
            self.notified(
                home.store()
                    .write(|writer| device_trust::review(writer, own, times)),
            )?;
        }
        let reader = home.store().read()?;
        let generation = Some(reader.private()?.generation()?);
        let epoch = reader.heads(own)?.epoch();
        // The review skips accounts with unread carriers, and reading them need not change the generation.
        let is_final = reader.private()?.carriers(CarrierState::Due, 1)?.is_empty();
        drop(reader);
        if memory.generation != generation {
            if devices::review(home, own, now)? {
                self.notified(Ok::<_, FriendError>(()))?;
            }
            memory.generation = generation.filter(|_| is_final);
        }
        if memory
            .tidied
            .is_none_or(|(last, at)| last != epoch || at.elapsed() >= TIDY_INTERVAL)
        {
            if messages::tidy_retired_devices(home, own, self.safe_time())? {
                self.daemon().wake(Wake::Changed);
            }
            messages::waiting::forget_former_key(home, self.safe_time())?;
            memory.tidied = Some((epoch, Instant::now()));
        }
        Ok(())
    }
}
