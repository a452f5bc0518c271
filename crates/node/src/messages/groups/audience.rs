//! The devices that may read each entry of a group (spec 16.6, "Recipients").

use std::cmp::Reverse;

use ourspace_e2ee::chat::MessageId;
use ourspace_protocol::account::Account;
use ourspace_store::{EntryRow, Private, StoreError};

use super::state::Group;
use crate::{
    identity::successors,
    messages::readers::{Here, Reader},
};

/// The most devices of one member, so that all fit an envelope of 256 slots.
const MAX_DEVICES: usize = 5;

/// The devices of an account that entries can be encrypted to. A suspended account has none, and of the
/// user's own only the other approved ones count.
pub(in crate::messages) fn devices(
    private: Private<'_>,
    here: Here,
    account: Account,
) -> Result<Vec<Reader>, StoreError> {
    here.readers(private, account).map(eligible)
}

/// The `MAX_DEVICES` newest devices.
fn eligible(mut all: Vec<Reader>) -> Vec<Reader> {
    all.sort_by_key(|one| Reverse(one.created));
    all.truncate(MAX_DEVICES);
    all
}

/// The devices of the members, the former members and the user, among which `may_read` chooses for each entry.
pub(in crate::messages) fn candidates(
    private: Private<'_>,
    here: Here,
    group: &Group,
) -> Result<Vec<Reader>, StoreError> {
    let mut accounts = group.peers();
    let mut all = Vec::new();
    accounts.extend(group.roster.former.keys().chain([&here.own]));
    // Without any known move, no account is suspended, so that check is skipped for each member.
    let has_moves = !successors::all(private)?.is_empty();
    for account in accounts {
        all.extend(match has_moves || account == here.own {
            true => devices(private, here, account)?,
            false => eligible(here.other_devices(private, account)?),
        });
    }
    Ok(all)
}

/// Whether an account is in a message's audience: a current member whom the message was written for.
///
/// The audience must name the member's current round, so being added back opens no earlier messages. Unless
/// the author has signed the audience, the message must also not predate the
/// member's addition.
pub(super) fn includes(group: &Group, account: Account, entry: &EntryRow) -> bool {
    group.roster.members.get(&account).is_some_and(|member| {
        entry
            .members
            .as_ref()
            .is_none_or(|all| all.contains(account, member.round))
            && (entry.is_signed || entry.date >= member.date)
    })
}

/// Whether an entry may be sent to a device.
pub(in crate::messages) fn may_read(
    group: &Group,
    own: Account,
    reader: &Reader,
    entry: &EntryRow,
) -> bool {
    let account = reader.account;
    match group.roster.former.get(&account) {
        // The user's own devices get everything, even after the user has left.
        _ if account == own => true,
        // A former member gets their removal, and no messages. If someone else removed them, they also get
        // the operations that were stored before it, which prove that its author had the right to.
        Some(one) => {
            entry.is_operation
                && Some(&entry.number) <= group.removals.get(&account)
                && one.by != account
                || one.operation == entry.id
        }
        // Members, even invited ones, need every operation to compute the roster.
        None if entry.is_operation => group.has(account),
        // A device that a member adds later does not get the messages that predate it.
        None => includes(group, account, entry) && entry.number > reader.prekey.after,
    }
}

/// Takes a message that no other device may read out of the queue, where it would count as unsent for good.
pub(super) fn complete_if_alone(
    private: Private<'_>,
    here: Here,
    group: &Group,
    id: MessageId,
) -> Result<(), StoreError> {
    if group.roster.members.keys().eq([&here.own])
        && devices(private, here, here.own)?.is_empty()
        && let Some(entry) = private.entry(id)?
    {
        private.complete_entry(group.id, entry.number)?;
    }
    Ok(())
}
