//! Cancels or speeds up a pending payment, with another transaction of the same nonce.

use ourspace_protocol::{
    payment::{Transfer, Units},
    seams::{ChainError, Fee, UnsignedTx},
};
use ourspace_wallet::SecretKey;

use super::{
    error::PayError,
    ledger,
    model::{Attempts, Payment},
    quote, track,
};
use crate::sync::services::Online;

/// The most transactions of one payment.
const MAX_ATTEMPTS: usize = 16;

/// What a new transaction does to a pending payment.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Replacement {
    /// Sends nothing, to the account itself.
    Cancel,
    /// Pays the same, with a higher fee.
    SpeedUp,
}

/// A quarter more. Nodes replace a transaction only for at least a tenth more.
fn raised(price: Units) -> Units {
    price.saturating_add(Units(price.0 / 4 + 1))
}

/// The payment and its replacement. If the endpoint does not answer, the fee is based on the
/// earlier one alone, so that a payment that was never broadcast can be canceled offline.
async fn plan(
    online: Online<'_>,
    id: &str,
    kind: Replacement,
) -> Result<(Payment, UnsignedTx), PayError> {
    let own = online.home.account()?;
    let stored = ledger::get(&online.home.store().read()?, id)?;
    let chain = track::current_chain(online, &stored)?;
    let payment = track::refresh(online, &chain, stored.clone(), false)
        .await
        .unwrap_or(stored);
    let progress = &payment.progress;
    let signed = progress
        .signed
        .as_ref()
        .filter(|_| progress.is_replaceable());
    let signed = signed.filter(|_| progress.hashes().count() < MAX_ATTEMPTS);
    let nonce = signed.ok_or(PayError::NotReplaceable)?.nonce;
    let transfer = match kind == Replacement::Cancel || progress.is_canceling() {
        true => Transfer {
            to: own,
            token: None,
            amount: Units(0),
        },
        false => {
            quote::check_not_moved(&online.home.store().read()?, payment.recipient.account)?;
            payment.transfer()
        }
    };
    let last = progress
        .attempts
        .as_ref()
        .map_or(payment.quote.estimate.fee, |all| all.fee);
    let current = online
        .call(online.ethereum().estimate(&chain.endpoint, own, transfer))
        .await;
    let current = current.map_or(last, |estimate| estimate.fee);
    let fee = Fee {
        max_price: raised(last.max_price).max(current.max_price),
        priority: last
            .priority
            .map(|old| raised(old).max(current.priority.unwrap_or(old))),
        // An estimate may count the pending payment as spent, and then be a typical one.
        gas: if transfer.amount == Units(0) {
            current.gas
        } else {
            last.gas
        },
        data: current.data,
    };
    let chain_id = chain.id();
    Ok((
        payment,
        UnsignedTx {
            chain_id,
            nonce,
            transfer,
            fee,
        },
    ))
}

/// The fee to confirm. It has a margin, because prices move until the user has confirmed it.
pub(crate) async fn fee_limit(
    online: Online<'_>,
    id: &str,
    kind: Replacement,
) -> Result<Units, PayError> {
    Ok(raised(plan(online, id, kind).await?.1.fee.max()).rounded_up())
}

/// Signs, stores and broadcasts the replacement.
pub(crate) async fn replace(
    online: Online<'_>,
    id: &str,
    kind: Replacement,
    limit: Units,
    key: &SecretKey,
) -> Result<Payment, PayError> {
    if key.address() != online.home.account()? {
        return Err(PayError::OtherKey(key.address()));
    }
    let (old, unsigned) = plan(online, id, kind).await?;
    if unsigned.fee.max() > limit {
        return Err(PayError::Stale);
    }
    let signed = online.ethereum().sign(&unsigned, key)?;
    let new = ledger::update(online.home, id, online.now, |payment| {
        let progress = &mut payment.progress;
        if !progress.is_replaceable() || progress.tx_hash != old.progress.tx_hash {
            return Err(PayError::NotReplaceable);
        }
        let earlier = progress.hashes().map(|hash| (hash, progress.cancels(hash)));
        let hashes = earlier
            .chain([(signed.hash, unsigned.transfer.amount == Units(0))])
            .collect();
        progress.attempts = Some(Attempts {
            hashes,
            fee: unsigned.fee,
        });
        (progress.tx_hash, progress.signed) = (Some(signed.hash), Some(signed.clone()));
        progress.since = online.now;
        Ok(())
    })?;
    online
        .home
        .write(|writer| Ok::<_, PayError>(crate::home::held::release_payment(writer, id)?))?;
    let chain = track::current_chain(online, &new)?;
    let sent = online
        .call(online.ethereum().broadcast(&chain.endpoint, &signed))
        .await;
    // After any other error it may have arrived, and is broadcast again like a payment.
    let Err(error @ (ChainError::Rejected(_) | ChainError::NonceUsed(_))) = sent else {
        return Ok(new);
    };
    ledger::update(online.home, id, online.now, |payment| {
        let progress = &mut payment.progress;
        if progress.is_replaceable() && progress.tx_hash == Some(signed.hash) {
            (progress.tx_hash, progress.signed) = (old.progress.tx_hash, old.progress.signed);
        }
        Ok(())
    })?;
    Err(error.into())
}
