//! An `expel` in a chat rests on an entry of its community (spec 16.9).

use ourspace_e2ee::community::{Body, Community, Entry, Verdict};
use ourspace_protocol::account::Account;
use ourspace_store::{Private, Selection};

use super::Result;

/// Whether an entry is an `expel` without a ban or a departure of its account in this node's copy of the parent.
pub(super) fn lacks_cause(private: Private<'_>, chat: &Community, entry: &Entry) -> Result<bool> {
    let Body::Expel { account, cause, .. } = entry.content.body else {
        return Ok(false);
    };
    let Some(row) = chat
        .parent
        .map_or(Ok(None), |parent| private.community(parent.id))?
    else {
        return Ok(true);
    };
    let found = private
        .community_entries(&row, &Selection::Id(cause.0), 1)?
        .pop();
    Ok(found.is_none_or(|found| {
        found.verdict == Verdict::Refused || shut_out_by(&found.entry) != Some(account)
    }))
}

/// The account whose membership a community's entry ends.
pub(crate) fn shut_out_by(entry: &Entry) -> Option<Account> {
    match entry.content.body {
        Body::Ban { account, .. } => Some(account),
        Body::Leave {} => Some(entry.author),
        _ => None,
    }
}
