//! The mirrors and nodes that members announce as holders of a community (spec 19.7).

use ourspace_e2ee::community::{Body, Community};
use ourspace_protocol::account::Account;
use ourspace_store::{EntryKind, Selection};

use super::{CommunityError, editor::Editor};

/// The most announced holders that a device syncs with, and the most of one account's.
const MAX_HOLDERS: usize = 8;
const ACCOUNT_HOLDERS: usize = 2;

/// An announced mirror or node.
pub(crate) struct Announced<'s> {
    pub(crate) account: Account,
    pub(crate) peer: &'s str,
    pub(crate) addresses: &'s [String],
}

impl Announced<'_> {
    /// A multiaddr that names it.
    pub(crate) fn address(&self) -> String {
        self.addresses
            .first()
            .cloned()
            .unwrap_or_else(|| format!("/p2p/{}", self.peer))
    }
}

/// The announced holders that every member syncs with: moderators' before members', and mirrors before nodes.
pub(crate) fn announced(state: &Community) -> Vec<Announced<'_>> {
    let mut all = Vec::from_iter(&state.holders);
    all.sort_by_key(|((account, _), one)| {
        (
            !state.is_moderator(*account),
            one.addresses.is_empty(),
            one.entry,
        )
    });
    let mut chosen: Vec<Announced<'_>> = Vec::new();
    for ((account, peer), one) in all {
        if chosen.len() < MAX_HOLDERS
            && chosen.iter().all(|other| other.peer != peer)
            && chosen
                .iter()
                .filter(|other| other.account == *account)
                .count()
                < ACCOUNT_HOLDERS
        {
            chosen.push(Announced {
                account: *account,
                peer,
                addresses: &one.addresses,
            });
        }
    }
    chosen
}

impl Editor<'_, '_> {
    /// Announces a mirror or the node of the user's, if the community can use it and does not know where it is.
    pub(crate) fn announce(
        &mut self,
        peer: &str,
        addresses: &[String],
    ) -> Result<(), CommunityError> {
        let state = self.state()?;
        let chosen = announced(state);
        let is_current = |known: &[String]| {
            addresses.is_empty() || known.iter().any(|one| addresses.contains(one))
        };
        let is_needed = match state.holders.get(&(self.own, peer.to_owned())) {
            Some(own) => !is_current(&own.addresses),
            None => {
                let is_known = state.holders.keys().any(|(_, other)| other == peer);
                // Only an announced mirror can subscribe to a private log.
                let is_mirror = state.is_private() && !addresses.is_empty();
                chosen.iter().all(|one| one.peer != peer)
                    && (chosen.len() < MAX_HOLDERS
                        || state.is_moderator(self.own)
                        || is_mirror && !is_known)
            }
        };
        if !is_needed {
            return Ok(());
        }
        let own = self
            .ledger
            .select(&Selection::AuthorKind(self.own, EntryKind::State))?;
        let earlier = own.iter().map(|one| &one.entry.content);
        let earlier = earlier.filter(|one| matches!(one.body, Body::Holder { .. }));
        let body = Body::Holder {
            peer: peer.to_owned(),
            addresses: addresses.to_vec(),
        };
        self.write(body, earlier.map(|one| one.round).max())
    }
}

impl Editor<'_, '_> {
    /// Keeps some of the other members' holders in the membership, where a restored device finds them.
    pub(crate) fn remember_holders(&mut self) -> Result<(), CommunityError> {
        const REMEMBERED: usize = 3;
        let Some(state) = self.ledger.state.clone() else {
            return Ok(());
        };
        let old = &self.membership()?.shared;
        let mut new = self.membership()?.clone();
        // The mirror of an account that has moved still keeps the log.
        new.shared
            .offered
            .retain(|(account, address)| match address.starts_with("/p2p/") {
                true => !state.bans.contains_key(account),
                false => !state.is_ousted(*account),
            });
        let known = Vec::from_iter(
            new.shared
                .offered
                .iter()
                .map(|(_, address)| address)
                .chain(&old.addresses),
        );
        let others = announced(&state).into_iter().filter(|holder| {
            holder.account != self.own
                && !known.iter().any(|address| address.ends_with(holder.peer))
        });
        let others = others.take(REMEMBERED.saturating_sub(known.len()));
        let others = others
            .map(|holder| (holder.account, holder.address()))
            .collect();
        new.offer(others);
        if new.shared.offered != old.offered {
            self.ledger
                .change_membership(|membership| membership.shared.offered = new.shared.offered)?;
        }
        Ok(())
    }
}
