//! Payments that another wallet signs: in the browser, or on a phone.

use data_encoding::HEXLOWER;
use ourspace_protocol::{payment::TxHash, seams::TxState, time::Millis};
use ourspace_wallet::elsewhere::parse_signature;

use super::{
    error::PayError,
    ledger,
    model::{Payment, Status, TipStatus},
    track,
};
use crate::{home::Home, services::Online};

/// Notes that a browser wallet is about to be asked, or that it has declined. A wallet is asked
/// only once at a time, so that two windows cannot both pay.
pub(crate) fn set_awaiting(
    home: &Home,
    (id, now): (&str, Millis),
    awaiting: bool,
) -> Result<Payment, PayError> {
    ledger::update(home, (id, now), |payment| {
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
pub(crate) fn attach(
    online: Online<'_>,
    id: &str,
    (hash, from_wallet): (TxHash, bool),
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
    if !answers_request && payment.progress.tx_hash != Some(hash) {
        check_entered(online, &payment, hash)?;
    }
    ledger::update(online.home, (id, online.now), |payment| {
        let progress = &mut payment.progress;
        if progress.tx_hash != Some(hash) {
            // A wallet's transaction gets another hash when the user speeds it up.
            if progress.fee.is_some() {
                return Err(PayError::Sent);
            }
            (progress.signed, progress.entered) = (None, !answers_request);
            (progress.status, progress.since) = (Status::Pending, online.now);
            (progress.tx_hash, progress.error) = (Some(hash), None);
        }
        if let (Some(plan), Some(proof)) = (&mut payment.tip, proof)
            && plan.status != TipStatus::Published
        {
            (plan.status, plan.proof) = (TipStatus::Waiting, Some(HEXLOWER.encode(&proof.0)));
        }
        Ok(())
    })
}

/// A transaction that we signed is given up only for one that is known to have paid.
fn check_entered(online: Online<'_>, payment: &Payment, hash: TxHash) -> Result<(), PayError> {
    let chain = track::current_chain(online, payment)?;
    let TxState::Mined(mined) =
        online.call(online.ethereum().transaction(&chain.endpoint, hash))?
    else {
        return match payment.progress.signed {
            Some(_) => Err(PayError::NotMined),
            None => Ok(()),
        };
    };
    match mined
        .transfers
        .iter()
        .any(|(_, found)| *found == payment.transfer())
    {
        true => Ok(()),
        false => Err(PayError::Mismatch),
    }
}
