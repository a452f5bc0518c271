//! Decides which entries are taken from a member who only relays them (spec 16.6).
//!
//! A revoked device, a moved account and a former member can still sign, with any date. Their
//! entries therefore count only if someone who is trusted with the group's history vouches for them.

use ourspace_e2ee::group::{Body, Entry, Member, Operation};
use ourspace_protocol::account::Account;
use ourspace_store::{Private, StoreError};

use super::state::Group;
use crate::identity::successors;

/// The source of an update.
pub(super) struct Relay {
    pub(super) own: Account,
    pub(super) sender: Account,
    /// Whether the user, and the sender, were members before it.
    pub(super) had_own: bool,
    pub(super) had_sender: bool,
}

impl Relay {
    pub(super) fn admits(
        &self,
        private: Private<'_>,
        group: &Group,
        entry: &Entry,
    ) -> Result<bool, StoreError> {
        let is_allowed = match &entry.content.body {
            Body::Operation(Operation::Create { .. }) if group.roster.owner.is_none() => {
                return Ok(true);
            }
            _ if !group.roster.known.contains(&entry.author) => false,
            Body::Operation(_) => !group.is_exhausted(private, entry.author)?,
            Body::Message { .. } => {
                self.sender == self.own
                    || (self.had_own || group.has(self.own))
                        && (self.had_sender || group.has(self.sender))
            }
        };
        Ok(is_allowed
            && (self.vouches_for(group, entry) || self.is_current(private, group, entry)?))
    }

    /// An admin vouches for anything but what only an owner may do.
    fn vouches_for(&self, group: &Group, entry: &Entry) -> bool {
        let roster = &group.roster;
        let needs_owner = match &entry.content.body {
            Body::Operation(Operation::Claim { .. }) => true,
            Body::Operation(_) => roster.has_owned(entry.author),
            Body::Message { .. } => false,
        };
        let owner = if roster.is_ownerless() {
            roster.heir()
        } else {
            roster.owner
        };
        self.sender == self.own
            || !self.had_own
            || owner == Some(self.sender)
            || !needs_owner && roster.is_admin(self.sender)
    }

    /// Whether its author could sign it now, or is known to have signed it in time.
    fn is_current(
        &self,
        private: Private<'_>,
        group: &Group,
        entry: &Entry,
    ) -> Result<bool, StoreError> {
        let roster = &group.roster;
        let author = entry.author;
        let has_standing = match (&entry.content.body, roster.former.get(&author)) {
            (Body::Operation(Operation::Join { .. }), _) => return Ok(true),
            (_, Some(removal)) => return precedes(private, entry, removal),
            (Body::Operation(Operation::Transfer { .. }), _) => {
                roster.has_owned(author) && roster.is_admin(author)
            }
            // The roster decides between claims to the term that has ended last.
            (Body::Operation(Operation::Claim { term, .. }), _)
                if Some(*term) == roster.term().checked_sub(1) =>
            {
                roster.members.get(&author).is_some_and(|one| one.joined)
            }
            (Body::Operation(Operation::Claim { term, .. }), _) => {
                *term == roster.term() && roster.is_ownerless() && roster.heir() == Some(author)
            }
            _ => true,
        };
        Ok(has_standing && (author == self.sender || !is_revoked(private, entry)?))
    }
}

/// Whether a former member's entry is one that their removal lists. One of release 0.3.0 lists none,
/// and lets all messages pass.
fn precedes(private: Private<'_>, entry: &Entry, removal: &Member) -> Result<bool, StoreError> {
    let removal = private
        .entry_payload(removal.operation)?
        .and_then(|payload| Entry::verify(&payload).ok());
    Ok(match removal.and_then(|one| one.content.context) {
        Some(context) => context.seen.contains(&entry.id),
        None => entry.operation().is_none() && !is_revoked(private, entry)?,
    })
}

fn is_revoked(private: Private<'_>, entry: &Entry) -> Result<bool, StoreError> {
    Ok(successors::suspension(private, entry.author)?.is_some()
        || entry.epoch < private.heads(entry.author)?.epoch()
            && private
                .recipients_of(entry.author)?
                .iter()
                .all(|one| one.device != entry.device))
}
