//! A group's owner and its invited members (spec 16.4).

use std::collections::BTreeMap;

use ourspace_protocol::{account::Account, time::Millis};

use super::{
    Body, Community, Entry, member_tag,
    terms::{Invitation, Term},
};
use crate::{chat::MessageId, group::Operation};

impl Community {
    pub fn is_group(&self) -> bool {
        self.keys.as_ref().is_some_and(|keys| !keys.has_history) || self.parent.is_some()
    }

    /// The owner, unless they have left or moved.
    pub fn owner(&self) -> Option<Term> {
        self.terms.last().copied().filter(|last| {
            !self.left.contains(&(last.account, last.salt)) && !self.retired.contains(&last.account)
        })
    }

    pub(super) fn invite(&mut self, account: Account, salt: MessageId, invitation: Invitation) {
        self.admitted
            .insert(member_tag(self.id, account, Some(salt)));
        self.invitations
            .entry((account, salt))
            .or_insert(invitation);
    }

    /// The accounts that an admin has added and that have not left since, each with its earliest such membership.
    pub fn invited(&self) -> BTreeMap<Account, (MessageId, Invitation)> {
        let mut all = Vec::from_iter(&self.invitations);
        all.retain(|((account, salt), _)| {
            !self.left.contains(&(*account, Some(*salt))) && !self.bans.contains_key(account)
        });
        all.sort_by_key(|(_, one)| std::cmp::Reverse(one.date));
        all.into_iter()
            .map(|((account, salt), one)| (*account, (*salt, *one)))
            .collect()
    }

    /// The sort key of a membership as an heir: admins by rank, and then those whom an admin has added, by that date.
    pub fn seniority(&self, account: Account, salt: Option<MessageId>) -> (usize, Millis) {
        let added = salt.and_then(|salt| self.invitations.get(&(account, salt)));
        (
            self.appointment_of(account)
                .map_or(usize::MAX, |(_, one)| one.rank),
            added.map_or(Millis::MAX, |one| one.date),
        )
    }

    /// The term of the most senior member who has claimed the group, if its owner is gone.
    pub(super) fn claimed_term(&self, entries: &[&Entry]) -> Option<Term> {
        let last = self.terms.last().filter(|_| self.owner().is_none())?;
        // Where the owner has a successor, a claim counts only if the owner's retirement keeps it.
        let awaits_successor = self.successor(last.account).is_some()
            && !self.left.contains(&(last.account, last.salt));
        let kept = self.revocations.successions.retired.get(&last.account);
        let claims = entries.iter().filter(|one| {
            one.content.body == Body::Claim {}
                && one.content.under == Some(last.appointment)
                && self.was_invited(one)
                && (!awaits_successor || kept.is_some_and(|kept| kept.contains(&one.id)))
                && !self.bans.contains_key(&one.author)
                && !self.revocations.voids(one)
        });
        let first = claims.min_by_key(|one| {
            (
                self.seniority(one.author, one.content.salt),
                one.date,
                one.id,
            )
        })?;
        Some(Term {
            appointment: first.id,
            account: first.author,
            salt: first.content.salt,
        })
    }

    /// Whether a new entry comes too late. Dates decide between handovers, claims and old operations, so a node
    /// takes none from someone whom it knows to have lost the right to them.
    pub fn bars(&self, entry: &Entry) -> bool {
        let author = entry.author;
        let was_dismissed = self.was_dismissed(author);
        match &entry.content.body {
            Body::Handover { .. } => was_dismissed,
            Body::Succeed { account, .. } => self
                .successor(*account)
                .is_some_and(|known| known != author),
            Body::Claim {} => self.has_left(entry) || self.bans.contains_key(&author),
            Body::Converted(signed) => {
                let Some(roster) = &self.converted else {
                    return false;
                };
                let is_rival = matches!(signed.operation, Operation::Transfer { term, .. } if term < roster.term());
                let has_handed_over = self.terms.len() > 1 && roster.owner == Some(author);
                was_dismissed
                    || has_handed_over
                    || is_rival && !roster.is_admin(author)
                    || self.revocations.voids(entry)
                    || self.bans.contains_key(&author) && !roster.banned.contains(&author)
            }
            _ => false,
        }
    }
}
