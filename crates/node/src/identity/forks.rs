//! Forks: records of this device's key that another copy of the data directory has signed.
//!
//! Readers keep one record of each device, so a fork is merged like another device's head, even if
//! a local record has superseded it.

use ourspace_protocol::{
    account::Account,
    carrier::Carrier,
    feed::{model::ItemId, set::Changes},
    record::SignedRecord,
    verify::Verified,
};
use ourspace_store::{Private, StoreError, Writer};

use crate::home::{
    catch_up::{CatchUp, transitions},
    copies, held,
};

/// The payload of this device's prekey in the last merged fork.
pub(crate) const PREKEY: &str = "chat.forked_prekey";

/// Checks whether a record of this device's key that came from a peer is a fork, and stores it if so.
pub(crate) fn check(
    writer: &Writer<'_>,
    record: &Verified<SignedRecord>,
    is_newest: bool,
) -> Result<(), StoreError> {
    let private = writer.private();
    let own = record.record().account;
    let timestamp = record.record().timestamp;
    if record.record().epoch < writer.heads(own)?.epoch() {
        return Ok(());
    }
    if !private.is_fork(record, is_newest)? {
        // The record is probably an ancestor of a known fork, so nothing pauses. It is kept as a late fork,
        // because it may belong to a third history.
        return keep_if_late(private, record);
    }
    let previous = private.last_fork()?;
    private.put_fork(record)?;
    let state = CatchUp::of(private);
    if !state.may_publish()? {
        return Ok(());
    }
    let was_marked = !state.may_announce()?;
    copies::mark(writer, own, record.signer())?;
    if was_marked {
        return Ok(());
    }
    transitions::fork_seen(writer, timestamp, previous)?;
    held::hold(writer, own, timestamp)
}

/// Keeps another device's superseded record as a late fork if this `device` may never get its changes otherwise.
///
/// That is so while the other device's newest tree is missing, or once this one may have replaced it. Any other such
/// record is the head of a peer that was offline, or is merged by the device that signed it.
pub(crate) fn check_other_device(
    writer: &Writer<'_>,
    record: &Verified<SignedRecord>,
    device: Account,
) -> Result<(), StoreError> {
    let own = record.record().account;
    let heads = writer.heads(own)?;
    let head = heads.iter().find(|head| head.signer() == record.signer());
    let Some(head) = head.filter(|head| head.record().epoch == record.record().epoch) else {
        return Ok(());
    };
    let root = writer.root(own)?.map(|root| root.cid);
    let is_missing = heads.frontier().contains(&head) && Some(head.record().root) != root;
    let grants = writer.private().grants(own)?;
    let is_replaced = (grants.iter().map(|one| &one.get().grant))
        .any(|grant| grant.device == device && grant.issued_at > head.record().timestamp);
    match is_missing || is_replaced {
        true => keep_if_late(writer.private(), record),
        false => Ok(()),
    }
}

fn keep_if_late(private: Private<'_>, record: &Verified<SignedRecord>) -> Result<(), StoreError> {
    match private.is_late_fork(record)? && CatchUp::of(private).may_publish()? {
        true => private.put_late_fork(record),
        false => Ok(()),
    }
}

/// Ends the wait for a fork that another device has merged, once this one has that device's head. Readers stop
/// serving a merged tree, so the fork's own may be gone. Returns whether `record` was such a fork.
pub(crate) fn close_if_included(
    writer: &Writer<'_>,
    record: &Verified<SignedRecord>,
) -> Result<bool, StoreError> {
    let own = record.record().account;
    let heads = writer.heads(own)?;
    let root = writer.root(own)?.map(|root| root.cid);
    let here = Vec::from_iter(heads.iter().filter(|one| Some(one.record().root) == root));
    let is_merged = |head: &Verified<SignedRecord>| {
        let includes = |one: &&Verified<SignedRecord>| {
            one.digest() == head.digest() || one.record().parents.contains(&head.digest())
        };
        here.iter().any(includes)
    };
    // A copy names its key's newest record as a parent even if it never had that tree.
    let is_included = heads.iter().any(|head| {
        head.signer() != record.signer()
            && head.record().parents.contains(&record.digest())
            && is_merged(head)
    });
    if !is_included || !writer.private().close_fork(Some(record.digest()))? {
        return Ok(false);
    }
    copies::note_rollback(writer).map(|()| true)
}

/// Records that the changes of a head are being merged, and returns whether it is a fork, or another device's
/// head that includes one.
pub(crate) fn note_merged(
    writer: &Writer<'_>,
    head: &Verified<SignedRecord>,
    changes: &Changes,
) -> Result<bool, StoreError> {
    let fork = writer.private().unmerged_fork()?.filter(|fork| {
        fork.digest() == head.digest()
            || fork.signer() != head.signer() && head.record().parents.contains(&fork.digest())
    });
    let Some(fork) = fork else {
        return Ok(false);
    };
    writer.private().close_fork(Some(fork.digest()))?;
    // The merge may keep this copy's prekey, while readers have the fork's.
    let id = ItemId::of_import(&format!("prekey/{}", fork.signer()));
    if let Some(prekey) = changes
        .items
        .iter()
        .find(|one| one.id == id)
        .and_then(Carrier::read)
    {
        writer.put_setting(PREKEY, &prekey.payload)?;
    }
    copies::note_rollback(writer).map(|()| true)
}
