//! Delivers the user's pending notices to the recipients' mirrors.

use std::collections::{BTreeMap, BTreeSet};

use ourspace_platform::task::spawn_blocking;
use ourspace_protocol::{
    account::Account,
    backoff::Backoff,
    hash::sha256,
    machine::upkeep::shared_pause,
    message::{Answer, Mail, Short},
    notice::Notice,
    seams::Member,
    time::Millis,
};
use ourspace_store::{Owed, StoreError};

use super::NoticeService;
use crate::HomeError;

/// Notices processed per batch.
const BATCH: usize = 64;
/// Response timeout, after which other mirrors are tried.
const RESPONSE_TIMEOUT: Millis = 10_000;
/// Retry delays for a mirror that did not respond, no longer holds the mailbox, or was full. A
/// mirror that stored the notice is not asked again during this run.
const SILENT_DELAY: Millis = 2 * 60 * 1000;
const ELSEWHERE_DELAY: Millis = 30 * 1000;
const FULL_DELAY: Millis = 60 * 60 * 1000;
/// Initial and maximum retry backoff.
const BACKOFF: Backoff = Backoff::from_millis(2_000, 60 * 60 * 1000);
/// After this many failed deliveries, publish a provider record in the DHT.
const MAX_FAILURES: u32 = 3;

/// Identifies a notice by its recipient and truncated record hash.
pub(super) type Name = (Account, Short);

/// Outstanding deliveries and their responses.
#[derive(Debug, Default)]
pub(super) struct Deliveries {
    sent: BTreeMap<Name, Sent>,
    /// Recipients for which a provider record was published.
    words: BTreeSet<Account>,
}

#[derive(Debug, Default)]
struct Sent {
    /// The notice IDs used in reconciliation, one per item.
    marks: Vec<Short>,
    /// The mirrors tried, and when each may be tried again.
    asked: BTreeMap<String, Millis>,
    /// Their subnets.
    origins: BTreeSet<u64>,
}

impl Sent {
    /// Picks `number` mirrors, preferring untried subnets, so that an attacker with many nodes in
    /// one subnet cannot supply all acknowledgments.
    fn choose(&self, members: Vec<Member>, number: usize) -> Vec<Member> {
        let mut parts = self.origins.clone();
        let (mut chosen, others): (Vec<_>, Vec<_>) = members
            .into_iter()
            .partition(|member| parts.insert(member.origin));
        chosen.extend(others);
        chosen.truncate(number);
        chosen
    }
}

impl NoticeService {
    /// Delivers the notices that are due.
    pub(super) async fn deliver_due(&mut self, now: Millis) -> Result<(), HomeError> {
        let due = self.home.store().read()?.owed(now, BATCH)?;
        self.deliver_all(due, now, true).await
    }

    /// Delivers an account's pending notices once one of its mirrors connects.
    pub(super) async fn deliver_to(&mut self, target: Account) -> Result<(), HomeError> {
        let owed = self.home.store().read()?.owed_to(target, BATCH)?;
        self.deliver_all(owed, self.now(), false).await
    }

    async fn deliver_all(
        &mut self,
        all: Vec<Owed>,
        now: Millis,
        due: bool,
    ) -> Result<(), HomeError> {
        let mut retries = Vec::new();
        for owed in all {
            retries.extend(
                self.deliver(&owed, now, due)
                    .await?
                    .map(|pause| (owed, now + pause)),
            );
        }
        if retries.is_empty() {
            return Ok(());
        }
        self.note(move |writer| {
            retries
                .iter()
                .try_for_each(|(owed, at)| writer.owed_again(owed, *at))
        })
        .await
    }

    /// Delivers one notice, and returns the pause before the next attempt. If it is `due` and all connected
    /// mirrors were tried, looks for more.
    async fn deliver(
        &mut self,
        owed: &Owed,
        now: Millis,
        due: bool,
    ) -> Result<Option<Millis>, HomeError> {
        let target = owed.target;
        let name = (target, Short::of(&sha256(&owed.record)));
        let mut members = self.mailer.recipients(target).await;
        let is_backlog = owed.tries > 0 && !self.deliveries.sent.contains_key(&name);
        let sent = self.deliveries.sent.entry(name).or_default();
        if sent.marks.is_empty() && !members.is_empty() {
            sent.marks = marks(owed);
        }
        members.retain(|member| {
            let response = sent.asked.get(&member.peer);
            response.is_none_or(|at| *at <= now) && !owed.keepers.contains(&mirror_id(&member.peer))
        });
        let number = usize::try_from(owed.owed).unwrap_or(1);
        let chosen = sent.choose(self.rounds.rng.shuffle(members), number);
        for member in &chosen {
            sent.asked.insert(member.peer.clone(), now + SILENT_DELAY);
            sent.origins.insert(member.origin);
        }
        let found = !chosen.is_empty();
        if !found && !due {
            return Ok(None);
        }
        let notice = Mail::Notice {
            target,
            record: owed.record.clone(),
            delta: owed.delta.clone(),
        };
        for member in chosen {
            self.mailer.send(member.peer, notice.clone()).await;
        }
        // A followed account's mirrors are searched for anyway, and get the notice when they connect.
        let least = match self.kept.contains(&target) {
            true => shared_pause(self.deliveries.sent.len() as u64),
            false => 0,
        };
        let pause = match found {
            true => RESPONSE_TIMEOUT,
            // After a start, all of them are overdue.
            false if is_backlog && least > 0 => least + self.rounds.rng.below(least),
            false if !owed.keepers.is_empty() && self.kept.contains(&target) => {
                BACKOFF.millis(owed.tries).max(RESPONSE_TIMEOUT).max(least)
            }
            false => {
                self.mailer.seek_members(target).await;
                if (owed.tries >= MAX_FAILURES || least > 0) && self.deliveries.words.insert(target)
                {
                    self.mailer.leave_word(target, true).await;
                }
                BACKOFF
                    .millis(owed.tries)
                    .max(least / 2 + self.rounds.rng.below(least + 1))
            }
        };
        Ok(Some(pause))
    }

    /// Handles a mirror's response to a notice.
    pub(super) async fn answered(
        &mut self,
        peer: String,
        name: Name,
        answer: Answer,
    ) -> Result<(), HomeError> {
        let now = self.now();
        let Some(sent) = self.deliveries.sent.get_mut(&name) else {
            return Ok(());
        };
        let Some(again) = sent.asked.get_mut(&peer) else {
            return Ok(());
        };
        if *again == Millis::MAX {
            return Ok(());
        }
        *again = match answer {
            Answer::Kept => Millis::MAX,
            Answer::Passed => now + FULL_DELAY,
            Answer::Elsewhere => now + ELSEWHERE_DELAY,
        };
        if answer != Answer::Kept {
            return Ok(());
        }
        let target = name.0;
        let marks = sent.marks.clone();
        let mirror = mirror_id(&peer);
        self.note(move |writer| {
            let mut marks = marks.iter();
            marks.try_for_each(|mark| writer.handed(target, *mark, &mirror))
        })
        .await?;
        let left = self.home.store().read()?.owed_to(target, 1)?;
        if left.is_empty() {
            self.deliveries
                .sent
                .retain(|(other, _), _| *other != target);
            if self.deliveries.words.remove(&target) {
                self.mailer.leave_word(target, false).await;
            }
        }
        Ok(())
    }

    async fn note(
        &self,
        change: impl FnOnce(&ourspace_store::Writer<'_>) -> Result<(), StoreError> + Send + 'static,
    ) -> Result<(), HomeError> {
        let home = std::sync::Arc::clone(&self.home);
        let noted = spawn_blocking(move || home.store().write(change)).await;
        match noted {
            Ok(noted) => Ok(noted?),
            Err(_) => Ok(()),
        }
    }
}

/// A short hash that identifies a mirror among those storing a notice.
fn mirror_id(peer: &str) -> String {
    sha256(peer.as_bytes())
        .iter()
        .take(8)
        .map(|byte| format!("{byte:02x}"))
        .collect()
}

/// The IDs of an outgoing notice, one per item.
fn marks(owed: &Owed) -> Vec<Short> {
    use ourspace_protocol::{
        announcement::Announcement,
        time::MAX_MILLIS,
        verify::{Context, KnownGrants},
    };
    let context = Context {
        now: MAX_MILLIS,
        highest_epoch: 0,
    };
    let mut known = KnownGrants::new();
    let checked = Announcement::check(&owed.record, Some(&owed.delta), context, &mut known);
    let Some(notice) = checked.ok().and_then(|checked| Notice::of(checked).ok()) else {
        return Vec::new();
    };
    let matters = notice.matters(owed.target).into_iter();
    matters.map(|matter| notice.mark(matter.item)).collect()
}
