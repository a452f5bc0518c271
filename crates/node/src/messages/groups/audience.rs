//! The devices that may read each entry of a group.

use std::cmp::Reverse;

use ourspace_protocol::account::Account;
use ourspace_store::{EntryRow, Private, StoreError};

use super::state::Group;
use crate::{
    identity::successors,
    messages::readers::{Here, Reader},
};

/// The most devices of one member, so that all fit an envelope of 256 slots.
const MAX_DEVICES: usize = 5;

/// The devices of an account that can be in a group.
pub(in crate::messages) fn devices(
    private: Private<'_>,
    here: Here,
    account: Account,
) -> Result<Vec<Reader>, StoreError> {
    here.readers(private, account).map(eligible)
}

fn eligible(mut all: Vec<Reader>) -> Vec<Reader> {
    all.retain(|one| one.prekey.is_some());
    all.sort_by_key(|one| Reverse(one.created));
    all.truncate(MAX_DEVICES);
    all
}

/// The devices of the members, the former members and the user.
pub(in crate::messages) fn candidates(
    private: Private<'_>,
    here: Here,
    group: &Group,
) -> Result<Vec<Reader>, StoreError> {
    let mut accounts = group.peers();
    let mut all = Vec::new();
    accounts.extend(group.roster.former.keys().chain([&here.own]));
    let has_moves = !successors::all(private)?.is_empty();
    for account in accounts {
        all.extend(match has_moves || account == here.own {
            true => devices(private, here, account)?,
            false => eligible(here.other_devices(private, account)?),
        });
    }
    Ok(all)
}

/// Whether an account is a member that a message was written for.
pub(super) fn includes(group: &Group, account: Account, entry: &EntryRow) -> bool {
    group.roster.members.get(&account).is_some_and(|member| {
        entry
            .members
            .as_ref()
            .is_none_or(|all| all.contains(account, member.round))
            && (entry.is_signed || entry.date >= member.date)
    })
}

/// Members read all operations, and the messages that were written for them since their device was
/// added. A former member reads only their removal, and the earlier operations that prove it.
pub(in crate::messages) fn may_read(
    group: &Group,
    own: Account,
    reader: &Reader,
    entry: &EntryRow,
) -> bool {
    let account = reader.account;
    match group.roster.former.get(&account) {
        _ if account == own => true,
        Some(one) => {
            entry.is_operation
                && Some(&entry.number) <= group.removals.get(&account)
                && one.by != account
                || one.operation == entry.id
        }
        None if entry.is_operation => group.has(account),
        None => {
            includes(group, account, entry)
                && reader.prekey.is_some_and(|key| entry.number > key.after)
        }
    }
}
