//! Tells the recipients of the user's payments, once those are confirmed.

use std::time::Duration;

use ourspace_protocol::{feed::clean, limits, payment::Tip, time::Millis};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{Snapshot, Wake};
use crate::{
    handle::Payments,
    payments::{PayError, Payment, PaymentView, Status, claim::Claim, ledger, tips},
    people::friends::{FriendError, payment_notice, session},
    reading::read::ReadError,
};

const PENDING: &str = "payment.notice/";
/// How long a recipient is searched for. They may not use OurSpace.
const MAX_AGE: Millis = 7 * 86_400_000;
const MIN_RETRY: Millis = 10_000;

#[derive(Serialize, Deserialize)]
struct Pending {
    id: String,
    note: String,
    since: Millis,
    retry_at: Millis,
}

impl Payments<'_> {
    /// Has the recipient of a prepared payment told privately, with a note, once it is confirmed. A
    /// tip is announced by its like instead.
    ///
    /// # Errors
    /// [`PayError`] if the note is too long, or for a tip.
    pub fn notify_recipient(self, payment: &Payment, note: &str) -> Result<(), PayError> {
        let note = clean::line(note, usize::MAX).unwrap_or_default();
        if note.len() > limits::LINE_BYTES || payment.tip.is_some() && !note.is_empty() {
            return Err(PayError::Recipient(format!(
                "a note can have at most {} bytes, and a tip has none",
                limits::LINE_BYTES
            )));
        }
        if payment.tip.is_some() || payment.progress.status != Status::Prepared {
            return Ok(());
        }
        let pending = Pending {
            id: payment.id.clone(),
            note,
            since: self.0.now(),
            retry_at: 0,
        };
        self.0
            .home()
            .write(|writer| Ok(writer.put_setting(&format!("{PENDING}{}", payment.id), &pending)?))
    }

    /// Whether the recipient was to be notified, but will not be because another address has paid.
    pub fn is_notice_withheld(self, payment: &Payment) -> Result<bool, PayError> {
        let key = format!("{PENDING}{}", payment.id);
        let pending: Option<Pending> = self.0.home().store().read()?.setting(&key)?;
        let is_confirmed = payment.progress.status == Status::Confirmed;
        Ok(pending.is_some() && is_confirmed && !self.is_own_confirmed(payment))
    }

    /// Sends the notices that are due, and returns the time until the next attempt.
    pub(crate) fn send_payment_notices(self) -> Result<Duration, FriendError> {
        let store = self.0.home().store();
        let now = self.0.now();
        let mut next = Millis::MAX;
        let all: Vec<Pending> = store.read()?.settings_under(PENDING)?;
        for mut pending in all {
            let key = format!("{PENDING}{}", pending.id);
            let age = now.saturating_sub(pending.since);
            let payment = ledger::get(&store.read()?, &pending.id).ok();
            if age > MAX_AGE
                && (pending.retry_at > 0
                    || payment
                        .as_ref()
                        .is_none_or(|one| !self.is_own_confirmed(one)))
            {
                store.write(|writer| writer.remove_setting(&key))?;
            } else if let Some(payment) = payment.filter(|one| self.is_own_confirmed(one)) {
                if pending.retry_at <= now {
                    if self.send_payment_notice(&payment, &pending.note, &key)? {
                        continue;
                    }
                    pending.retry_at = now + age.max(MIN_RETRY);
                    store.write(|writer| writer.put_setting(&key, &pending))?;
                }
                next = next.min(pending.retry_at);
            }
        }
        Ok(Duration::from_millis(next.saturating_sub(now)))
    }

    /// The recipient cannot attribute what another wallet paid.
    fn is_own_confirmed(self, payment: &Payment) -> bool {
        payment.progress.status == Status::Confirmed
            && payment.progress.payer == Some(self.0.account())
    }

    /// False if no device of the recipient is known.
    fn send_payment_notice(
        self,
        payment: &Payment,
        note: &str,
        key: &str,
    ) -> Result<bool, FriendError> {
        let to = payment.recipient.account;
        let mut heads = self.0.home().store().read()?.heads(to)?;
        if heads.is_empty()
            && let (Some(previews), Ok(online)) = (self.0.daemon().previews(), self.0.online())
        {
            heads = online.wait(previews.heads(to)).unwrap_or_default();
        }
        let Some(tx_hash) = payment
            .progress
            .tx_hash
            .filter(|_| payment_notice::can_receive(&heads))
        else {
            return Ok(false);
        };
        let tip = Tip {
            chain_id: payment.chain.id(),
            tx_hash,
            amount: payment.amount,
            token: payment.asset.token,
            proof: None,
        };
        session::run(self.0.home(), self.0.safe_time(), None, |session| {
            payment_notice::send(
                session,
                to,
                &heads,
                &Claim {
                    tip,
                    note: note.to_owned(),
                },
            )?;
            Ok(session.writer.remove_setting(key)?)
        })?;
        self.0.daemon().wake(Wake::Changed);
        Ok(true)
    }
}

/// A payment with its sender's note.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct NotedPayment {
    /// The payment.
    #[serde(flatten)]
    pub payment: PaymentView,
    /// The sender's note, in the history, once a received payment is confirmed.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub note: String,
}

impl Snapshot<'_> {
    /// Like [`payments`](Self::payments), with their notes.
    pub fn noted_payments(&self, limit: usize) -> Result<Vec<NotedPayment>, ReadError> {
        self.payments(limit)?
            .into_iter()
            .map(|one| self.with_note(one))
            .collect()
    }

    /// Adds the note to a payment.
    pub fn with_note(&self, payment: PaymentView) -> Result<NotedPayment, ReadError> {
        let hash = payment
            .transaction
            .tx_hash
            .filter(|_| self.shows_private && payment.status == Status::Confirmed);
        let received = hash.map(|hash| {
            tips::get(
                &self.reader,
                payment.value.chain_id,
                hash,
                payment.parties.from,
            )
        });
        Ok(NotedPayment {
            note: received
                .transpose()?
                .flatten()
                .map(|one| one.note)
                .unwrap_or_default(),
            payment,
        })
    }
}
