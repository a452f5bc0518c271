//! The devices that may read each entry of a group.

use std::cmp::Reverse;

use ourspace_protocol::account::Account;
use ourspace_store::{EntryRow, Private, StoreError};

use super::state::Group;
use crate::messages::readers::{Here, Reader};

/// The most devices of one member, so that all fit an envelope of 256 slots.
const MAX_DEVICES: usize = 5;

/// The devices of an account that can be in a group.
pub(in crate::messages) fn devices(
    private: Private<'_>,
    here: Here,
    account: Account,
) -> Result<Vec<Reader>, StoreError> {
    let mut all = here.readers(private, account)?;
    all.retain(|one| one.prekey.is_some());
    all.sort_by_key(|one| Reverse(one.created));
    all.truncate(MAX_DEVICES);
    Ok(all)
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
    for account in accounts {
        all.extend(devices(private, here, account)?);
    }
    Ok(all)
}

/// Members read all operations, and the messages since they and their device were added. A former
/// member reads only their removal, and the earlier operations that prove it.
pub(in crate::messages) fn may_read(
    group: &Group,
    own: Account,
    reader: &Reader,
    entry: &EntryRow,
) -> bool {
    match group.roster.members.get(&reader.account) {
        _ if reader.account == own => true,
        Some(member) => {
            entry.is_operation
                || entry.date >= member.date
                    && reader.prekey.is_some_and(|key| entry.number > key.after)
        }
        None => group.roster.former.get(&reader.account).is_some_and(|one| {
            entry.is_operation
                && entry.date <= one.date.min(group.last_date)
                && one.by != reader.account
                || one.operation == entry.id
        }),
    }
}
