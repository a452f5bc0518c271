//! Handles incoming notice messages from peers.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, PoisonError, atomic::Ordering},
};

use ourspace_platform::task::spawn_blocking;
use ourspace_protocol::{
    account::Account,
    hash::sha256,
    limits,
    message::{Answer, Mail, Short, Topic},
    time::Millis,
};

use super::{super::compare, IngestState, NoticeService};
use crate::{
    HomeError,
    home::Home,
    identity::successors,
    publishing::mailbox::{self as book, kept},
    reading::read::ReadError,
    sync::network::NodeEvent,
};

/// Notices up to this age are forwarded immediately; older ones spread by reconciliation.
const MAX_FORWARD_AGE: Millis = 10 * 60 * 1000;
/// Forwarding fanout.
const FANOUT: usize = 4;

/// A message with its sender and the sender's subnet.
pub(super) type Came = (String, u64, Mail);

/// The actions that result from a batch of messages.
#[derive(Default)]
struct Outcome {
    send: Vec<(String, Mail)>,
    faults: Vec<(String, &'static str)>,
    /// New notices to forward, with their senders.
    fresh: Vec<(String, Account, Mail)>,
    /// Accounts whose mailboxes changed.
    changed: BTreeSet<Account>,
    /// Responses to this node's notices.
    answers: Vec<(String, Account, Short, Answer)>,
}

impl NoticeService {
    pub(super) async fn take(&mut self, mail: Vec<Came>) -> Result<(), HomeError> {
        if mail.is_empty() {
            return Ok(());
        }
        let mut work = Work {
            home: Arc::clone(&self.home),
            state: Arc::clone(&self.ingest_state),
            kept: self.kept.clone(),
            me: self.mailer.own(),
            now: self.now(),
        };
        let worked = spawn_blocking(move || work.all(mail).map(|out| (out, work.kept)));
        let Ok(outcome) = worked.await else {
            return Ok(());
        };
        let outcome = match outcome {
            Ok((outcome, kept)) => {
                self.kept = kept;
                outcome
            }
            Err(ReadError::Home(error)) => return Err(error),
            Err(error) => {
                tracing::warn!(%error, "could not receive notifications");
                return Ok(());
            }
        };
        for (peer, what) in outcome.faults {
            self.mailer.fault(peer, what).await;
        }
        self.send(outcome.send).await;
        for (from, target, notice) in outcome.fresh {
            let mut members = self.mailer.members(target).await;
            members.retain(|member| member.peer != from);
            for member in self.rounds.rng.take(members, FANOUT) {
                self.mailer.send(member.peer, notice.clone()).await;
            }
        }
        for account in outcome.changed {
            self.rounds.changed(account, self.now());
            self.events.tell(NodeEvent::Notices(account));
        }
        for (peer, target, record, answer) in outcome.answers {
            self.answered(peer, (target, record), answer).await?;
        }
        Ok(())
    }
}

impl IngestState {
    /// Stores notices for an account in one durable transaction.
    pub(super) fn store<'a>(
        &self,
        home: &Home,
        target: Account,
        notices: impl Iterator<Item = &'a book::Handed>,
        now: Millis,
    ) -> Result<Vec<book::Taken>, ReadError> {
        let own = home.account()?;
        let mut known = self.known.lock().unwrap_or_else(PoisonError::into_inner);
        home.store().write(|writer| {
            let mut mailbox = book::OpenMailbox::open(writer, target)?;
            let mut taken = Vec::new();
            for handed in notices {
                let one = book::take(
                    writer,
                    &self.memory,
                    own,
                    handed,
                    &mut mailbox,
                    &mut known,
                    now,
                )?;
                let bytes = one.rows * (handed.record.len() + handed.delta.len());
                self.came.fetch_add(bytes as u64, Ordering::Relaxed);
                taken.push(one);
            }
            mailbox.close(writer)?;
            if self.came.load(Ordering::Relaxed) > limits::MAILBOXES_BYTES / 16 {
                self.came.store(0, Ordering::Relaxed);
                writer.bound_notices(own, limits::MAILBOXES_BYTES)?;
            }
            Ok(taken)
        })
    }
}

struct Work {
    home: Arc<Home>,
    state: Arc<IngestState>,
    kept: BTreeSet<Account>,
    me: String,
    now: Millis,
}

impl Work {
    fn all(&mut self, mail: Vec<Came>) -> Result<Outcome, ReadError> {
        let mut out = Outcome::default();
        // The account may have just been followed.
        let is_new = |(_, _, mail): &Came| match mail {
            Mail::Notice { target, .. } | Mail::Sums { target, .. } => !self.kept.contains(target),
            Mail::Mailboxes(_) => true,
            _ => false,
        };
        if mail.iter().any(is_new) {
            self.kept = kept(&self.home)?;
        }
        let mut notices: BTreeMap<Account, Vec<(String, book::Handed)>> = BTreeMap::new();
        for (from, origin, mail) in mail {
            match mail {
                Mail::Notice {
                    target,
                    record,
                    delta,
                } => {
                    let handed = book::Handed {
                        target,
                        record,
                        delta,
                        origin,
                        is_requested: false,
                    };
                    notices.entry(target).or_default().push((from, handed));
                }
                Mail::Kept {
                    target,
                    record,
                    answer,
                } => out.answers.push((from, target, record, answer)),
                mail => out.send.extend(
                    self.compared(&from, mail)?
                        .into_iter()
                        .map(|mail| (from.clone(), mail)),
                ),
            }
        }
        for (target, notices) in notices {
            self.notices(target, notices, &mut out)?;
        }
        Ok(out)
    }

    fn compared(&self, from: &str, mail: Mail) -> Result<Vec<Mail>, ReadError> {
        let reader = self.home.store().read()?;
        let keeps = |target: &Account| self.kept.contains(target);
        let one = match mail {
            Mail::Mailboxes(entries) => {
                let topics = self
                    .kept
                    .iter()
                    .map(|account| (Topic::of(*account), *account));
                let topics: BTreeMap<Topic, Account> = topics.collect();
                let mut out = Vec::new();
                let entries: BTreeMap<Topic, Short> = entries.into_iter().collect();
                let crowded = compare::crowded(&reader)?;
                for (topic, sum) in entries {
                    if let Some(target) = topics.get(&topic) {
                        let is_crowded = crowded.contains(target);
                        if is_crowded && reader.mailbox(*target)?.is_empty() {
                            continue;
                        }
                        let begins = is_crowded || self.me.as_str() < from;
                        out.extend(compare::differs(&reader, *target, sum, begins)?);
                    }
                }
                return Ok(out);
            }
            Mail::Sums { target, sums } if keeps(&target) => {
                compare::marks(&reader, target, &sums)?
            }
            Mail::Marks {
                target,
                parts,
                marks,
            } if keeps(&target) => {
                return Ok(compare::exchange(&reader, target, parts, &marks, self.now)?);
            }
            Mail::Wanted { target, marks } if keeps(&target) => {
                return Ok(compare::wanted(&reader, target, &marks, self.now)?);
            }
            _ => None,
        };
        Ok(one.into_iter().collect())
    }

    fn learn_successor(
        &self,
        target: Account,
        notices: &[(String, book::Handed)],
    ) -> Result<(), ReadError> {
        notices
            .iter()
            .filter_map(|(_, handed)| successors::in_notice(&handed.record, &handed.delta))
            .filter(|claim| claim.account == target)
            .try_for_each(|claim| successors::learn(&self.home, &claim, self.now).map(drop))
    }

    /// Stores an account's notices, then responds.
    fn notices(
        &self,
        target: Account,
        notices: Vec<(String, book::Handed)>,
        out: &mut Outcome,
    ) -> Result<(), ReadError> {
        let name = |handed: &book::Handed| Short::of(&sha256(&handed.record));
        if !self.kept.contains(&target) {
            for (from, handed) in notices {
                let kept = Mail::Kept {
                    target,
                    record: name(&handed),
                    answer: Answer::Elsewhere,
                };
                out.send.push((from, kept));
            }
            return Ok(());
        }
        self.learn_successor(target, &notices)?;
        let handed = notices.iter().map(|(_, handed)| handed);
        let taken = self.state.store(&self.home, target, handed, self.now)?;
        for ((from, handed), taken) in notices.into_iter().zip(taken) {
            let record = name(&handed);
            match taken.answer {
                Ok(answer) => {
                    let kept = Mail::Kept {
                        target,
                        record,
                        answer,
                    };
                    out.send.push((from.clone(), kept));
                }
                Err(fault) if fault.is_theirs => out.faults.push((from.clone(), fault.name)),
                Err(_) => {}
            }
            if taken.rows > 0 {
                out.changed.insert(target);
            }
            if taken
                .new
                .is_some_and(|date| date.saturating_add(MAX_FORWARD_AGE) >= self.now)
            {
                let notice = Mail::Notice {
                    target,
                    record: handed.record,
                    delta: handed.delta,
                };
                out.fresh.push((from, target, notice));
            }
        }
        Ok(())
    }
}
