//! Stores outgoing payments, with an index of those that are still tracked.

use std::hash::{BuildHasher as _, RandomState};

use ourspace_protocol::{payment::TxHash, time::Millis};
use ourspace_store::{Private, Reader, StoreError, Writer};

use super::{
    error::PayError,
    model::{DAY, Payment, Status},
};
use crate::home::{
    Home,
    held::{self, OPEN_PAYMENTS as OPEN},
};

const PAYMENTS: &str = "payment/";
/// The most prepared payments that are kept.
const MAX_PREPARED: usize = 100;

/// IDs need to be unique, not secret.
pub(super) fn new_id(now: Millis) -> String {
    format!("{now:012x}{:012x}", RandomState::new().hash_one(()) >> 16)
}

pub(crate) fn get(reader: &Reader<'_>, id: &str) -> Result<Payment, PayError> {
    reader
        .setting(&format!("{PAYMENTS}{id}"))?
        .ok_or(PayError::Unknown)
}

pub(super) fn stored(writer: &Writer<'_>, id: &str) -> Result<Option<Payment>, StoreError> {
    writer.setting(&format!("{PAYMENTS}{id}"))
}

/// All payments, oldest first.
pub(crate) fn all(reader: &Reader<'_>) -> Result<Vec<Payment>, StoreError> {
    reader.settings_under(PAYMENTS)
}

/// The payments that are still tracked, oldest first.
pub(crate) fn open(reader: &Reader<'_>) -> Result<Vec<Payment>, PayError> {
    let ids: Vec<String> = reader.settings_under(OPEN)?;
    ids.iter().map(|id| get(reader, id)).collect()
}

/// The pending payments that wait for the user's review after a restore.
pub(crate) fn held(private: Private<'_>) -> Result<Vec<Payment>, StoreError> {
    let mut all: Vec<Payment> = Vec::new();
    for id in held::payments(private)? {
        all.extend(private.setting::<Payment>(&format!("{PAYMENTS}{id}"))?);
    }
    all.retain(|one| one.progress.status == Status::Pending && one.progress.signed.is_some());
    Ok(all)
}

/// Stops sending a held payment for good. It is still watched, because the network may have it.
pub(crate) fn abandon(
    writer: &Writer<'_>,
    mut payment: Payment,
    now: Millis,
) -> Result<(), StoreError> {
    payment.progress.status = Status::Failed;
    payment.progress.since = now;
    payment.progress.error = Some(
        "you discarded it after a restore; it may still be mined if the blockchain has it"
            .to_owned(),
    );
    put(writer, &payment, now)
}

/// The nonce after the account's pending transactions on a chain, which its endpoint may not know.
/// A held one is not broadcast, so it would block every later nonce.
pub(super) fn next_nonce(writer: &Writer<'_>, chain_id: u64) -> Result<u64, StoreError> {
    let held = held::payments(writer.private())?;
    let mut next = 0;
    for id in writer.settings_under::<String>(OPEN)? {
        if let Some(Payment {
            chain, progress, ..
        }) = stored(writer, &id)?
            && let Some(signed) = progress.signed
            && !held.contains(&id)
            && (chain.id(), progress.status) == (chain_id, Status::Pending)
        {
            next = next.max(signed.nonce.saturating_add(1));
        }
    }
    Ok(next)
}

pub(super) fn put(writer: &Writer<'_>, payment: &Payment, now: Millis) -> Result<(), StoreError> {
    let id = &payment.id;
    writer.put_setting(&format!("{PAYMENTS}{id}"), payment)?;
    match payment.is_open(now) {
        true => writer.put_setting(&format!("{OPEN}{id}"), id),
        false => writer.remove_setting(&format!("{OPEN}{id}")),
    }
}

/// Changes a payment in one transaction, and returns it. Several processes may track a payment at
/// once, so `change` must check the state that it starts from.
pub(super) fn update(
    home: &Home,
    id: &str,
    now: Millis,
    change: impl FnOnce(&mut Payment) -> Result<(), PayError>,
) -> Result<Payment, PayError> {
    home.write(|writer| {
        let mut payment = stored(writer, id)?.ok_or(PayError::Unknown)?;
        change(&mut payment)?;
        put(writer, &payment, now)?;
        Ok(payment)
    })
}

/// Stores a prepared payment, and drops old ones that were never sent.
pub(crate) fn add(home: &Home, payment: &Payment, now: Millis) -> Result<(), PayError> {
    home.write(|writer| {
        if stored(writer, &payment.id)?.is_some_and(|old| old.progress.status != Status::Prepared) {
            return Err(PayError::Sent);
        }
        let all: Vec<Payment> = writer.settings_under(PAYMENTS)?;
        let prepared = all
            .iter()
            .rev()
            .filter(|old| old.progress.status == Status::Prepared);
        for (newer, old) in prepared.enumerate() {
            if newer + 1 >= MAX_PREPARED || old.progress.since + DAY < now {
                remove(writer, &old.id)?;
            }
        }
        Ok(put(writer, payment, now)?)
    })
}

/// Deletes a payment that has no transaction. One that another wallet has canceled fails, but is
/// still watched.
pub(crate) fn discard(home: &Home, id: &str, now: Millis) -> Result<(), PayError> {
    home.write(|writer| {
        let mut payment = stored(writer, id)?.ok_or(PayError::Unknown)?;
        let progress = &mut payment.progress;
        match (progress.tx_hash, &progress.signed, progress.status) {
            (None, ..) => Ok(remove(writer, id)?),
            (Some(_), None, Status::Pending) => {
                progress.status = Status::Failed;
                progress.error = Some("canceled in the wallet".to_owned());
                Ok(put(writer, &payment, now)?)
            }
            _ => Err(PayError::Sent),
        }
    })
}

fn remove(writer: &Writer<'_>, id: &str) -> Result<(), StoreError> {
    writer.remove_setting(&format!("{OPEN}{id}"))?;
    writer.remove_setting(&format!("{PAYMENTS}{id}"))
}

/// Drops a rejected attempt that was signed again to the same bytes, so that one transaction is not
/// listed as two payments.
pub(super) fn drop_attempt(writer: &Writer<'_>, hash: TxHash) -> Result<(), StoreError> {
    for id in writer.settings_under::<String>(OPEN)? {
        if stored(writer, &id)?.is_some_and(|old| old.progress.tx_hash == Some(hash)) {
            remove(writer, &id)?;
        }
    }
    Ok(())
}

/// Notes that the user has seen the outcome in `shown`.
pub(crate) fn acknowledge(home: &Home, shown: &Payment, now: Millis) -> Result<(), PayError> {
    if shown.progress.unseen.is_some() {
        update(home, &shown.id, now, |payment| {
            payment.progress.unseen = None;
            Ok(())
        })?;
    }
    Ok(())
}
