//! Payments that another wallet signs: in the browser, or on a phone.

use data_encoding::HEXLOWER;
use ourspace_protocol::{payment::TxHash, seams::TxState, time::Millis};
use ourspace_wallet::elsewhere::parse_signature;

use super::{
    error::PayError,
    ledger,
    model::{Asset, Payment, Status, TipStatus},
    networks, track,
};
use crate::{home::Home, payments::chains::Chain, sync::services::Online};

/// Notes that another wallet is about to be asked, or that it has declined. A wallet is asked
/// only once at a time, so that two windows cannot both pay.
pub(crate) fn set_awaiting(
    home: &Home,
    id: &str,
    now: Millis,
    awaiting: bool,
) -> Result<Payment, PayError> {
    ledger::update(home, id, now, |payment| {
        payment.progress.status = match (payment.progress.status, awaiting) {
            (Status::Prepared, true) => Status::AwaitingWallet,
            (Status::Prepared | Status::AwaitingWallet, false) => Status::Prepared,
            _ => return Err(PayError::Sent),
        };
        payment.progress.since = now;
        Ok(())
    })
}

/// Records a payment's transaction, and the `proof` for a tip from another address.
///
/// A hash `from_wallet` answers our own request, so it is stored without asking the chain. Any
/// other must have exactly this transfer, which is checked now or once it is mined.
pub(crate) async fn attach(
    online: Online<'_>,
    id: &str,
    hash: TxHash,
    from_wallet: bool,
    proof: Option<&str>,
) -> Result<Payment, PayError> {
    let proof = proof.map(parse_signature).transpose()?;
    let reader = online.home.store().read()?;
    let payment = ledger::get(&reader, id)?;
    let all = ledger::all(&reader)?;
    drop(reader);
    if all
        .iter()
        .any(|other| other.progress.tx_hash == Some(hash) && other.id != id)
    {
        return Err(PayError::Mismatch);
    }
    let answers_request = from_wallet && payment.progress.status == Status::AwaitingWallet;
    let elsewhere = match !answers_request && payment.progress.tx_hash != Some(hash) {
        true => check_entered(online, &payment, hash).await?,
        false => None,
    };
    ledger::update(online.home, id, online.now, |payment| {
        let progress = &mut payment.progress;
        if progress.tx_hash != Some(hash) {
            // A wallet's transaction gets another hash when the user speeds it up.
            if progress.fee.is_some() {
                return Err(PayError::Sent);
            }
            (progress.signed, progress.entered) = (None, !answers_request);
            (progress.status, progress.since) = (Status::Pending, online.now);
            (progress.tx_hash, progress.error, progress.attempts) = (Some(hash), None, None);
            if let Some((chain, asset)) = elsewhere {
                let used = &chain.name;
                let asked = &payment.chain.name;
                progress.error = Some(format!("the wallet paid on {used} instead of {asked}"));
                (payment.chain, payment.asset, payment.own_endpoint) = (chain, asset, false);
            }
        }
        if let (Some(plan), Some(proof)) = (&mut payment.tip, proof)
            && plan.status != TipStatus::Published
        {
            (plan.status, plan.proof) = (TipStatus::Waiting, Some(HEXLOWER.encode(&proof.0)));
        }
        Ok(())
    })
}

/// A transaction that we signed is given up only for one that is known to have paid. Returns the
/// network and the asset if the wallet has used another network.
async fn check_entered(
    online: Online<'_>,
    payment: &Payment,
    hash: TxHash,
) -> Result<Option<(Chain, Asset)>, PayError> {
    let chain = track::current_chain(online, payment)?;
    match online
        .call(online.ethereum().transaction(&chain.endpoint, hash))
        .await?
    {
        TxState::Mined(mined) => {
            let is_exact = mined
                .transfers
                .iter()
                .any(|(_, found)| *found == payment.transfer());
            match is_exact || track::may_have_paid(online, &chain, payment, hash, &mined).await? {
                true => Ok(None),
                false => Err(PayError::Mismatch),
            }
        }
        _ if payment.progress.signed.is_some() => Err(PayError::NotMined),
        TxState::Unknown => networks::paid_elsewhere(online, payment, hash).await,
        TxState::Pending => Ok(None),
    }
}
