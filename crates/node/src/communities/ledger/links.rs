//! A log's links: their uses, and the list that its moderators manage.

use std::collections::BTreeSet;

use ourspace_e2ee::community::{Body, Community};
use ourspace_protocol::account::Account;
use ourspace_store::{CommunityRow, Private, Selection};

use super::{Ledger, Reader, Result, state_entries};
use crate::people::links::ManagedLink;

/// How often a link has been used. With approval, only once for each applicant, and not for those who were turned down.
pub(crate) fn uses(
    private: Private<'_>,
    row: &CommunityRow,
    state: &Community,
    link: Account,
) -> Result<usize> {
    if state.links.get(&link).is_none_or(|terms| !terms.approve) {
        return private.count_community_entries(row, &Selection::Uses(link));
    }
    let all = private
        .community_entries(row, &Selection::Uses(link), usize::MAX)?
        .into_iter();
    let tags = all.filter_map(|one| match one.entry.content.body {
        Body::Use { tag } => Some(tag),
        _ => None,
    });
    Ok(BTreeSet::from_iter(tags.filter(|tag| !state.has_declined(*tag))).len())
}

impl Ledger<'_, '_> {
    /// Stores what is read too often to compute the state for it, and a moderator's list of links.
    pub(super) fn describe(&self) -> Result<()> {
        let private = self.writer.private();
        let Some(state) = &self.state else {
            return Ok(());
        };
        let Some(Reader { own, .. }) = &self.reader else {
            return private.describe_community(&self.row, &state.name, self.row.is_served);
        };
        // Answering would reveal a member whom nothing else names.
        let is_announced = state.holders.keys().any(|(account, _)| account == own);
        let is_moderator = state.is_moderator(*own);
        private.describe_community(&self.row, &state.name, is_announced || is_moderator)?;
        ManagedLink::revoke_closed(
            private,
            state.id,
            |key| state.links.contains_key(&key),
            self.now,
        )?;
        if !is_moderator {
            return Ok(());
        }
        let mut open = Vec::new();
        for entry in state_entries(private, &self.row)? {
            if let Body::Link(terms) = entry.content.body
                && state
                    .links
                    .get(&terms.key)
                    .is_some_and(|open| open.id == terms.id)
            {
                open.push(ManagedLink {
                    is_community: !state.is_group(),
                    ..ManagedLink::new(terms, Some(state.id), entry.author, entry.date)
                });
            }
        }
        for (key, old) in state.converted.iter().flat_map(|roster| &roster.links) {
            open.extend(
                state
                    .links
                    .get(key)
                    .map(|terms| ManagedLink::new(terms.clone(), Some(state.id), old.by, old.date)),
            );
        }
        ManagedLink::track(private, open, self.now)
    }
}
