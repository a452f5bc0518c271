//! Signs a payment with the account key and broadcasts it.

use ourspace_protocol::{seams::UnsignedTx, time::Millis};
use ourspace_wallet::SecretKey;

use super::{
    error::PayError,
    ledger,
    model::{Payment, Progress, Status},
    quote, track,
};
use crate::{payments::names::cache, sync::services::Online};

/// How long a fee can be confirmed after it was quoted: ten minutes.
const QUOTE_LIFETIME: Millis = 600_000;

/// The user's confirmation of a payment.
#[derive(Clone, Copy, Debug)]
pub struct Approval<'k> {
    /// The account key. A device key is refused.
    pub key: &'k SecretKey,
    /// The time of the quote that the user saw.
    pub quoted_at: Millis,
    /// Whether the user accepted the serious warnings.
    pub accepts_warnings: bool,
}

/// Sends a prepared payment, or returns it unchanged if it is past that. Once the transaction is
/// stored, a broadcast that gets no answer is not an error: the payment is pending.
pub(crate) async fn send(
    online: Online<'_>,
    payment: &Payment,
    approval: Approval<'_>,
) -> Result<Payment, PayError> {
    if payment.progress.status != Status::Prepared {
        return Ok(payment.clone());
    }
    let own = online.home.account()?;
    check(payment, approval, online.now)?;
    quote::check_not_moved(&online.home.store().read()?, payment.recipient.account)?;
    if approval.key.address() != own {
        return Err(PayError::OtherKey(approval.key.address()));
    }
    let chain = track::current_chain(online, payment)?;
    let nonce = online
        .call(online.ethereum().nonce(&chain.endpoint, own))
        .await?;
    if let Some(name) = &payment.recipient.name {
        cache::bind(online.home, name, payment.recipient.account, online.now)?;
    }
    let (payment, is_new) = online.home.write(|writer| {
        let stored = ledger::stored(writer, &payment.id)?;
        if let Some(sent) = stored.filter(|stored| stored.progress.status != Status::Prepared) {
            return Ok::<_, PayError>((sent, false));
        }
        let unsigned = UnsignedTx {
            chain_id: chain.id(),
            nonce: nonce.max(ledger::next_nonce(writer, chain.id())?),
            transfer: payment.transfer(),
            fee: payment.quote.estimate.fee,
        };
        let signed = online.ethereum().sign(&unsigned, approval.key)?;
        ledger::drop_attempt(writer, signed.hash)?;
        let progress = Progress {
            status: Status::Pending,
            since: online.now,
            tx_hash: Some(signed.hash),
            signed: Some(signed),
            ..Progress::default()
        };
        let payment = Payment {
            progress,
            ..payment.clone()
        };
        ledger::put(writer, &payment, online.now)?;
        Ok((payment, true))
    })?;
    match is_new {
        true => Ok(track::submit(online, &chain, payment, true).await),
        false => Ok(payment),
    }
}

fn check(payment: &Payment, approval: Approval<'_>, now: Millis) -> Result<(), PayError> {
    if approval.quoted_at != payment.quote.at || now > payment.quote.at + QUOTE_LIFETIME {
        return Err(PayError::Stale);
    }
    match payment
        .serious_warning()
        .filter(|_| !approval.accepts_warnings)
    {
        Some(warning) => Err(PayError::Unaccepted(warning.clone())),
        None => payment.check_funds(),
    }
}
