//! Follows a sent payment until it is in a block, and then announces its tip.

use ourspace_protocol::{
    feed::model::Target,
    payment::Tip,
    seams::{ChainError, Mined, TxState},
    time::Millis,
};

use super::{
    error::PayError,
    ledger,
    model::{DAY, Payment, Status, TipStatus},
};
use crate::{
    chains::{self, Chain},
    compose::{self, Draft, Relation},
    services::Online,
};

/// For so long after a broadcast, an endpoint that denies the transaction may just be lagging.
pub(crate) const PROPAGATION: Millis = 60_000;

const REPLACED: &str = "another transaction with the same nonce took its place; if that one paid the \
                        same, add its hash";

/// The payment's network with its current settings, so that a broken endpoint can be replaced.
pub(crate) fn current_chain(online: Online<'_>, payment: &Payment) -> Result<Chain, PayError> {
    let mut all = chains::all(&online.home.store().read()?)?.into_iter();
    let current = all.find(|chain| !payment.own_endpoint && chain.id() == payment.chain.id());
    Ok(current.unwrap_or_else(|| payment.chain.clone()))
}

/// Broadcasts a stored transaction, which is tracked further whatever goes wrong. A rejection counts
/// only if the endpoint does not have the transaction after all.
pub(super) fn submit(
    online: Online<'_>,
    chain: &Chain,
    payment: Payment,
    is_first: bool,
) -> Payment {
    broadcast(online, chain, &payment, is_first).unwrap_or_else(|error| {
        tracing::warn!(%error, "could not broadcast a payment; it will be retried");
        payment
    })
}

fn broadcast(
    online: Online<'_>,
    chain: &Chain,
    payment: &Payment,
    is_first: bool,
) -> Result<Payment, PayError> {
    let Some(signed) = &payment.progress.signed else {
        return Ok(payment.clone());
    };
    let (ethereum, at) = (online.ethereum(), &chain.endpoint);
    match online.call(ethereum.broadcast(at, signed)) {
        Err(error @ (ChainError::Rejected(_) | ChainError::NonceUsed(_))) => {
            let unknown = online.call(ethereum.transaction(at, signed.hash))? == TxState::Unknown;
            let age = online.now.saturating_sub(payment.progress.since);
            match error {
                _ if !unknown || !is_first && age <= PROPAGATION => Ok(payment.clone()),
                ChainError::NonceUsed(_) if !is_first => {
                    give_up(online, payment, Status::Replaced, REPLACED)
                }
                error => give_up(online, payment, Status::Failed, &error.to_string()),
            }
        }
        result => Ok(result.map(|()| payment.clone())?),
    }
}

fn give_up(
    online: Online<'_>,
    payment: &Payment,
    status: Status,
    why: &str,
) -> Result<Payment, PayError> {
    ledger::update(online.home, (&payment.id, online.now), |payment| {
        if payment.progress.status == Status::Pending {
            payment.progress.status = status;
            payment.progress.error = Some(why.to_owned());
        }
        Ok(())
    })
}

/// Asks the chain about a payment and stores what has changed. With `resend`, a transaction that
/// the endpoint does not know is broadcast again.
pub(crate) fn refresh(
    online: Online<'_>,
    chain: &Chain,
    payment: Payment,
    resend: bool,
) -> Result<Payment, PayError> {
    let Some(hash) = payment.progress.tx_hash else {
        return Ok(payment);
    };
    if payment.progress.fee.is_some() {
        return announce(online, payment);
    }
    let age = online.now.saturating_sub(payment.progress.since);
    let state = online.call(online.ethereum().transaction(&chain.endpoint, hash))?;
    match (state, payment.progress.status) {
        (TxState::Mined(mined), _) => announce(online, settle(online, &payment, &mined)?),
        (TxState::Unknown, Status::Pending) if payment.progress.signed.is_none() && age > DAY => {
            let why = "the transaction was not found; the wallet may have replaced it";
            give_up(online, &payment, Status::Failed, why)
        }
        (TxState::Unknown, Status::Pending) if resend => Ok(submit(online, chain, payment, false)),
        // Storing it again takes it out of the index.
        _ if !payment.is_open(online.now) => {
            ledger::update(online.home, (&payment.id, online.now), |_| Ok(()))
        }
        _ => Ok(payment),
    }
}

/// Refreshes the open payments of one chain, oldest first, so that nonces are filled in order.
pub(crate) fn refresh_chain(online: Online<'_>, chain: &Chain) -> Result<(), PayError> {
    let open = ledger::open(&online.home.store().read()?)?;
    for payment in open
        .into_iter()
        .filter(|open| open.chain.id() == chain.id())
    {
        refresh(online, chain, payment, true)?;
    }
    Ok(())
}

fn settle(online: Online<'_>, payment: &Payment, mined: &Mined) -> Result<Payment, PayError> {
    let wanted = payment.transfer();
    let exact = mined.transfers.iter().find(|(_, found)| *found == wanted);
    // A token may keep a fee, or report failure without reverting. A contract wallet's native
    // transfer is not visible at all.
    let mut transfers = mined.transfers.iter();
    let arrived = wanted.token.is_none()
        || transfers.any(|(_, found)| (found.to, found.token) == (wanted.to, wanted.token));
    let error = match (mined.success, arrived) {
        (false, _) => Some("the transaction reverted; only its fee was paid"),
        (true, false) => Some("the token reported no transfer; the fee was paid"),
        (true, true) => None,
    };
    let hash = payment.progress.tx_hash;
    ledger::update(online.home, (&payment.id, online.now), |payment| {
        let progress = &mut payment.progress;
        if progress.fee.is_some() || progress.tx_hash != hash {
            return Ok(());
        }
        if progress.entered && exact.is_none() {
            (progress.status, progress.tx_hash) = (Status::Failed, None);
            progress.error = Some(PayError::Mismatch.to_string());
        } else {
            progress.status = error.map_or(Status::Confirmed, |_| Status::Failed);
            progress.error = error.map(str::to_owned);
            progress.payer = exact.map(|(payer, _)| *payer);
            progress.fee = Some(mined.fee);
            progress.unseen = Some(online.now);
        }
        Ok(())
    })
}

/// Publishes the like that tells the author. The same tip is never published twice.
fn announce(online: Online<'_>, payment: Payment) -> Result<Payment, PayError> {
    let waiting = payment
        .tip
        .as_ref()
        .filter(|tip| tip.status == TipStatus::Waiting);
    let (Some(plan), Some(tx_hash), Status::Confirmed) =
        (waiting, payment.progress.tx_hash, payment.progress.status)
    else {
        return Ok(payment);
    };
    let tip = Tip {
        chain_id: payment.chain.id(),
        tx_hash,
        amount: payment.amount,
        token: payment.asset.token,
        proof: plan.proof.clone(),
    };
    let own = online.home.account()?;
    let proven = payment
        .progress
        .payer
        .is_some_and(|payer| tip.is_paid_by(own, payer));
    if proven {
        let draft = Draft {
            relation: Relation::Like(Target::Item(payment.recipient.account, plan.post), None),
            more: tip.to_more(),
            ..Draft::default()
        };
        let post = |home: &_| Ok::<_, PayError>(compose::post(home, online.now, draft, None));
        if let Err(error) = online.home.writable(post)? {
            tracing::warn!(%error, "could not announce a tip; it will be retried");
            return Ok(payment);
        }
    }
    ledger::update(online.home, (&payment.id, online.now), |payment| {
        // A proof may have arrived meanwhile.
        if let Some(plan) = payment
            .tip
            .as_mut()
            .filter(|plan| proven || plan.proof == tip.proof)
        {
            plan.status = if proven {
                TipStatus::Published
            } else {
                TipStatus::Unproven
            };
        }
        Ok(())
    })
}
