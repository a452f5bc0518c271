//! Follows a sent payment until it is in a block, and then announces its tip.

use crate::home::catch_up::CatchUp;
use crate::home::{copies, held};
use crate::identity::successors;
use ourspace_protocol::{
    feed::model::Target,
    payment::{Tip, TxHash},
    seams::{ChainError, Mined, TxState},
    time::Millis,
};

use super::{
    error::PayError,
    ledger,
    model::{DAY, Payment, Status, TipStatus},
};
use crate::{
    payments::chains::{self, Chain},
    publishing::compose::{self, Draft, Relation},
    sync::services::Online,
};

/// For so long after a broadcast, an endpoint that denies the transaction may just be lagging.
pub(crate) const PROPAGATION: Millis = 60_000;

const REPLACED: &str = "another transaction with the same nonce took its place; if that one paid the \
                        same, add its hash";

const UNCHECKED: &str = "the wallet paid through a contract, so the recipient and the amount \
                         could not be checked";

/// The payment's network with its current settings, so that a broken endpoint can be replaced.
pub(crate) fn current_chain(online: Online<'_>, payment: &Payment) -> Result<Chain, PayError> {
    let mut all = chains::all(&online.home.store().read()?)?.into_iter();
    let current = all.find(|chain| !payment.own_endpoint && chain.id() == payment.chain.id());
    Ok(current.unwrap_or_else(|| payment.chain.clone()))
}

/// Broadcasts a stored transaction, which is tracked further whatever goes wrong. A rejection counts
/// only if the endpoint does not have the transaction after all.
pub(super) async fn submit(
    online: Online<'_>,
    chain: &Chain,
    payment: Payment,
    is_first: bool,
) -> Payment {
    broadcast(online, chain, &payment, is_first)
        .await
        .unwrap_or_else(|error| {
            tracing::warn!(%error, "could not broadcast a payment; it will be retried");
            payment
        })
}

async fn broadcast(
    online: Online<'_>,
    chain: &Chain,
    payment: &Payment,
    is_first: bool,
) -> Result<Payment, PayError> {
    let Some(signed) = &payment.progress.signed else {
        return Ok(payment.clone());
    };
    let ethereum = online.ethereum();
    let at = &chain.endpoint;
    match online.call(ethereum.broadcast(at, signed)).await {
        Err(error @ (ChainError::Rejected(_) | ChainError::NonceUsed(_))) => {
            let unknown = state_of(online, chain, payment).await?.is_none();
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
    ledger::update(online.home, &payment.id, online.now, |payment| {
        if payment.progress.status == Status::Pending {
            (payment.progress.status, payment.progress.since) = (status, online.now);
            payment.progress.error = Some(why.to_owned());
        }
        Ok(())
    })
}

/// The transaction of a payment that is mined, or else one that is pending.
async fn state_of(
    online: Online<'_>,
    chain: &Chain,
    payment: &Payment,
) -> Result<Option<(TxHash, TxState)>, PayError> {
    let mut pending = None;
    for hash in payment.progress.hashes() {
        match online
            .call(online.ethereum().transaction(&chain.endpoint, hash))
            .await?
        {
            TxState::Unknown => {}
            TxState::Pending => pending = pending.or(Some((hash, TxState::Pending))),
            mined @ TxState::Mined(_) => return Ok(Some((hash, mined))),
        }
    }
    Ok(pending)
}

/// Asks the chain about a payment and stores what has changed. With `resend`, a transaction that
/// the endpoint does not know is broadcast again.
pub(crate) async fn refresh(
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
    match (
        state_of(online, chain, &payment).await?,
        payment.progress.status,
    ) {
        (Some((hash, TxState::Mined(mined))), _) => {
            announce(online, settle(online, chain, &payment, hash, &mined).await?)
        }
        (None, Status::Pending) if age > DAY => {
            let why = match payment.progress.signed {
                Some(_) => {
                    "it did not reach the blockchain within a day, and is no longer being sent"
                }
                None => "the transaction was not found; the wallet may have replaced it",
            };
            give_up(online, &payment, Status::Failed, why)
        }
        (known, Status::Pending) if resend && known.as_ref().is_none_or(|one| one.0 != hash) => {
            match is_stopped(online, &payment)? && !payment.progress.cancels(hash) {
                true => Ok(payment),
                false => Ok(submit(online, chain, payment, false).await),
            }
        }
        // Storing it again takes it out of the index.
        _ if !payment.is_open(online.now) => {
            ledger::update(online.home, &payment.id, online.now, |_| Ok(()))
        }
        _ => Ok(payment),
    }
}

/// Whether a payment's recipient has moved, or it waits for review after a restore.
fn is_stopped(online: Online<'_>, payment: &Payment) -> Result<bool, PayError> {
    let store = online.home.store();
    let reader = store.read()?;
    let private = reader.private()?;
    // A command may be the first to open a copy, and only for reading.
    let is_unmarked_copy = copies::is_unnoticed(store)? && CatchUp::of(private).may_announce()?;
    Ok(is_unmarked_copy
        || held::payments(private)?.contains(&payment.id)
        || successors::get(private, payment.recipient.account)?
            .is_some_and(|moved| moved.is_active()))
}

/// Refreshes the open payments of one chain, oldest first, so that nonces are filled in order.
pub(crate) async fn refresh_chain(online: Online<'_>, chain: &Chain) -> Result<(), PayError> {
    let open = ledger::open(&online.home.store().read()?)?;
    for payment in open
        .into_iter()
        .filter(|open| open.chain.id() == chain.id())
    {
        refresh(online, chain, payment, true).await?;
    }
    Ok(())
}

/// Whether a transaction may have made a payment where that cannot be seen: smart accounts (ERC-4337,
/// EIP-7702) send the native currency in an inner call.
pub(super) async fn may_have_paid(
    online: Online<'_>,
    chain: &Chain,
    payment: &Payment,
    hash: TxHash,
    mined: &Mined,
) -> Result<bool, PayError> {
    let mut transfers = mined.transfers.iter();
    Ok(mined.success
        && payment.asset.token.is_none()
        && payment.progress.signed.is_none()
        && transfers.all(|(_, found)| found.to != payment.recipient.account)
        && online
            .call(online.ethereum().runs_code(&chain.endpoint, hash))
            .await?)
}

async fn settle(
    online: Online<'_>,
    chain: &Chain,
    payment: &Payment,
    hash: TxHash,
    mined: &Mined,
) -> Result<Payment, PayError> {
    let wanted = payment.transfer();
    let unchecked = may_have_paid(online, chain, payment, hash, mined).await?;
    let exact = mined.transfers.iter().find(|(_, found)| *found == wanted);
    // A token may keep a fee, or report failure without reverting. A contract wallet's native
    // transfer is not visible at all.
    let mut transfers = mined.transfers.iter();
    let arrived = wanted.token.is_none()
        || transfers.any(|(_, found)| (found.to, found.token) == (wanted.to, wanted.token));
    let error = match (mined.success, arrived) {
        _ if payment.progress.cancels(hash) => Some("you canceled it; only the fee was paid"),
        (false, _) => Some("the transaction reverted; only its fee was paid"),
        (true, false) => Some("the token reported no transfer; the fee was paid"),
        (true, true) => None,
    };
    ledger::update(online.home, &payment.id, online.now, |payment| {
        let progress = &mut payment.progress;
        if progress.fee.is_some() || !progress.hashes().any(|one| one == hash) {
            return Ok(());
        }
        if progress.entered && exact.is_none() && !unchecked {
            (progress.status, progress.tx_hash) = (Status::Failed, None);
            progress.error = Some(PayError::Mismatch.to_string());
        } else {
            progress.status = error.map_or(Status::Confirmed, |_| Status::Failed);
            // The note about another network stays.
            let note = progress.error.take().filter(|_| progress.entered);
            let why = error.or(unchecked.then_some(UNCHECKED));
            (progress.error, progress.tx_hash) = (why.map(str::to_owned).or(note), Some(hash));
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
    ledger::update(online.home, &payment.id, online.now, |payment| {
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
