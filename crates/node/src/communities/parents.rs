//! Checks a chat's members and entries against the community that it is in (spec 16.9).

use std::sync::Arc;

use ourspace_e2ee::{
    community::{Community, Entry, Parent},
    group::GroupId,
};
use ourspace_protocol::account::Account;
use ourspace_store::{CommunityRow, EntryKind, Private, Selection, StoreError};

use super::ledger;

type Result<T> = std::result::Result<T, StoreError>;

/// A stored community with its state.
pub(crate) fn load(
    private: Private<'_>,
    id: GroupId,
) -> Result<Option<(CommunityRow, Arc<Community>)>> {
    let Some(row) = private.community(id)? else {
        return Ok(None);
    };
    let state = ledger::state(private, &row)?.filter(|state| !state.is_group());
    Ok(state.map(|state| (row, state)))
}

/// An account's `member_key` entries that count.
fn member_keys(private: Private<'_>, row: &CommunityRow, account: Account) -> Result<Vec<Entry>> {
    let keys = Selection::AuthorKind(account, EntryKind::MemberKey);
    let keys = private.community_entries(row, &keys, usize::MAX)?;
    Ok(keys.into_iter().map(|stored| stored.entry).collect())
}

/// Whether an account is in a private log now, as its other members see. In a chat, it also has to be in the community.
pub(crate) fn is_listed(
    private: Private<'_>,
    row: &CommunityRow,
    state: &Community,
    account: Account,
) -> Result<bool> {
    let keys = member_keys(private, row, account)?;
    if !state.is_moderator(account) && state.member_keys(&keys).is_empty() {
        return Ok(false);
    } else if state.parent.is_none() {
        return Ok(true);
    }
    for key in keys.iter().filter(|key| !state.has_left(key)) {
        if cites_membership(private, state, key)? {
            return Ok(true);
        }
    }
    Ok(false)
}

/// An entry of the membership in the parent that a chat's entry cites.
pub(crate) fn cited(entry: &Entry) -> Option<Entry> {
    let Parent { id, pass, salt, .. } = **entry.content.parent.as_ref()?;
    Some(Entry::probe(id, entry.author, pass, salt))
}

/// Whether a chat's `member_key` cites a membership that this node knows as current.
pub(crate) fn cites_membership(
    private: Private<'_>,
    chat: &Community,
    key: &Entry,
) -> Result<bool> {
    let Some((parent, probe)) = chat.parent.zip(cited(key)) else {
        return Ok(false);
    };
    let Some((row, state)) = load(private, parent.id)? else {
        return Ok(false);
    };
    Ok(probe.content.community == parent.id
        && state.proves_membership(&probe)
        && !state.has_left(&probe)
        && !state.bans.contains_key(&key.author)
        && (!state.is_private() || is_listed(private, &row, &state, key.author)?))
}
