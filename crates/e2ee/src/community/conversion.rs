//! The start that a group's log takes from the operations of version 0.5 (spec 16.8).
//!
//! Those operations are entries as they are, so conversions that were made apart merge as sets do.

use ourspace_protocol::account::Account;

use super::{
    Body, Community, Content, Entry,
    entry::short_hash,
    terms::{Invitation, Term},
};
use crate::{
    Invalid,
    chat::MessageId,
    group::{self, Operation, Roster},
};

/// The salt of each membership that a conversion carries over.
pub const CONVERTED: MessageId = MessageId([1; 16]);

/// The ID of an admin's appointment. It stays the same if a late operation changes the owner.
fn appointment(account: Account) -> MessageId {
    short_hash(&[b"ourspace/converted-admin/1", &account.0])
}

impl TryFrom<group::Entry> for Entry {
    type Error = Invalid;

    /// Refuses a name, a description and a picture, which holders must not read.
    fn try_from(old: group::Entry) -> Result<Self, Invalid> {
        let is_secret = matches!(
            old.signed.operation,
            Operation::Name { .. }
                | Operation::Description { .. }
                | Operation::Picture { .. }
                | Operation::Unknown
        );
        if is_secret {
            return Err(Invalid::Content);
        }
        Ok(Self {
            id: old.signed.id,
            author: old.signed.author,
            device: old.device,
            epoch: old.epoch,
            date: old.signed.date,
            content: Content::new(old.group, Body::Converted(Box::new(old.signed))),
        })
    }
}

/// The roster of the old operations among some entries; `None` without their `create`.
pub(super) fn roster(entries: &[&Entry]) -> Option<Roster> {
    let operations = entries.iter().filter_map(|one| match &one.content.body {
        Body::Converted(signed) => Some((**signed).clone()),
        _ => None,
    });
    Some(Roster::of(&Vec::from_iter(operations))).filter(|roster| roster.owner.is_some())
}

pub(super) fn first_term(owner: Account) -> Term {
    Term {
        appointment: appointment(owner),
        account: owner,
        salt: Some(CONVERTED),
    }
}

/// The admins other than the owner who are members, with their appointments.
pub(super) fn admins(roster: &Roster) -> Vec<(MessageId, Account)> {
    let mut all = Vec::from_iter(roster.members.keys().copied());
    all.retain(|one| roster.is_admin(*one) && roster.owner != Some(*one));
    all.sort_by_key(|one| roster.rank(*one));
    all.into_iter().map(|one| (appointment(one), one)).collect()
}

impl Community {
    /// Takes over the members, the links and the timer. Later decisions replace them.
    pub(super) fn begin_with(&mut self, roster: &Roster) {
        for (&account, member) in &roster.members {
            self.invite(
                account,
                CONVERTED,
                Invitation {
                    by: member.by,
                    date: member.date,
                },
            );
        }
        self.left.extend(
            roster
                .former
                .keys()
                .map(|account| (*account, Some(CONVERTED))),
        );
        self.timer = roster.timer.map_or(0, |(_, seconds)| seconds);
        for (&key, link) in &roster.links {
            let used = u32::try_from(link.users.len()).unwrap_or(u32::MAX);
            let left = link
                .terms
                .limit()
                .checked_sub(used)
                .filter(|left| *left > 0);
            let mut terms = link.terms.clone();
            terms.uses = terms.uses.and(left);
            terms.mirror = None;
            self.links.extend(left.map(|_| (key, terms)));
        }
    }
}
