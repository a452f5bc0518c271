//! The chain of a group's owners, and its admins' invitations (spec 16.5).

use ourspace_protocol::{account::Account, time::Millis};

use super::{Body, Entry, revocations::Revocations};
use crate::chat::MessageId;

/// The most owners that a group can have, one after another.
pub const MAX_TERMS: usize = 100;

/// One owner's time, and the membership that it ends with.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Term {
    pub appointment: MessageId,
    pub account: Account,
    pub salt: Option<MessageId>,
}

/// An admin's addition of a member.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Invitation {
    pub by: Account,
    pub date: Millis,
}

/// Adds the terms that follow the last by handovers. Of two by one owner, the earlier counts.
pub(super) fn follow_handovers(
    terms: &mut Vec<Term>,
    entries: &[&Entry],
    revocations: &Revocations,
) {
    while let Some(last) = terms.last().filter(|_| terms.len() < MAX_TERMS) {
        let handovers = entries.iter().filter_map(|one| match one.content.body {
            Body::Handover { account, salt }
                if (one.content.under, one.author) == (Some(last.appointment), last.account)
                    && !revocations.voids(one) =>
            {
                Some((
                    one.date,
                    Term {
                        appointment: one.id,
                        account,
                        salt,
                    },
                ))
            }
            _ => None,
        });
        match handovers.min_by_key(|(date, term)| (*date, term.appointment)) {
            Some((_, next)) => terms.push(next),
            None => return,
        }
    }
}
