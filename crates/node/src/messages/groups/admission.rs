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
    /// Whether the user, and the sender, were members before the update.
    pub(super) had_own: bool,
    pub(super) had_sender: bool,
}

impl Relay {
    /// Whether to store an entry: its author must be allowed to write it, and it must be vouched for or current.
    pub(super) fn admits(
        &self,
        private: Private<'_>,
        group: &Group,
        entry: &Entry,
    ) -> Result<bool, StoreError> {
        let is_allowed = match &entry.content.body {
            // The first `create` needs no roster: the group's ID proves its author.
            Body::Operation(Operation::Create { .. }) if group.roster.owner.is_none() => {
                return Ok(true);
            }
            // A pass stands in for an `add`.
            Body::Operation(operation)
                if let Some(pass) = operation.pass()
                    && !group.roster.known.contains(&entry.author) =>
            {
                let link = group.roster.links.get(&pass.link);
                link.is_some_and(|link| link.admits(entry.author))
            }
            // Anyone who knows the group's ID can sign entries for it, so the author must have been added.
            _ if !group.roster.known.contains(&entry.author) => false,
            Body::Operation(_) => !group.is_exhausted(private, entry.author)?,
            // Messages pass only between members, or between the user's own devices. Membership before the
            // update counts too, because its operations are applied first and may remove either side.
            Body::Message { .. } => {
                self.sender == self.own
                    || (self.had_own || group.has(self.own))
                        && (self.had_sender || group.has(self.sender))
            }
        };
        Ok(is_allowed
            && (self.vouches_for(group, entry) || self.is_current(private, group, entry)?))
    }

    /// Whether the sender is trusted to relay an entry that is not current.
    ///
    /// The user's own account and the owner, or the heir of an ownerless group, vouch for everything. So does
    /// any sender while the user is not a member, because a newcomer needs the whole history. Another admin
    /// does not vouch for claims, or for operations of anyone who has owned the group, since those could
    /// change the owner or the admins.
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

    /// Whether an entry needs nobody to vouch for it: its author could still sign it, or is known to have
    /// signed it before being removed.
    fn is_current(
        &self,
        private: Private<'_>,
        group: &Group,
        entry: &Entry,
    ) -> Result<bool, StoreError> {
        let roster = &group.roster;
        let author = entry.author;
        let has_standing = match (&entry.content.body, roster.former.get(&author)) {
            // A `join` makes its author a member only as far as an admin's `add` or link allows.
            (Body::Operation(Operation::Join { .. }), _) => return Ok(true),
            (_, Some(removal)) => return precedes(private, entry, removal),
            // A former owner's transfer may be concurrent with the one that won. Dismissing them stops
            // further, backdated ones (decision 0058).
            (Body::Operation(Operation::Transfer { .. }), _) => {
                roster.has_owned(author) && roster.is_admin(author)
            }
            // The roster decides between claims to the term that has ended last.
            (Body::Operation(Operation::Claim { term, .. }), _)
                if Some(*term) == roster.term().checked_sub(1) =>
            {
                roster.members.get(&author).is_some_and(|one| one.joined)
            }
            // Any other claim must be the heir's, to the current term of an owner who is gone.
            (Body::Operation(Operation::Claim { term, .. }), _) => {
                *term == roster.term() && roster.is_ownerless() && roster.heir() == Some(author)
            }
            _ => true,
        };
        // A revoked device's entry still counts if its own account sends it.
        Ok(has_standing && (author == self.sender || !is_revoked(private, entry)?))
    }
}

/// Whether a former member's entry predates their removal, which shows that by listing it in `seen`.
///
/// A removal without a context has no such list. It lets no operation pass, but every message that is not revoked.
fn precedes(private: Private<'_>, entry: &Entry, removal: &Member) -> Result<bool, StoreError> {
    let removal = private
        .entry_payload(removal.operation)?
        .and_then(|payload| Entry::verify(&payload).ok());
    Ok(match removal.and_then(|one| one.content.context) {
        Some(context) => context.seen.contains(&entry.id),
        None => entry.operation().is_none() && !is_revoked(private, entry)?,
    })
}

/// Whether an entry's author is suspended, or its device has a grant of an earlier epoch and no current key.
fn is_revoked(private: Private<'_>, entry: &Entry) -> Result<bool, StoreError> {
    Ok(successors::suspension(private, entry.author)?.is_some()
        || entry.epoch < private.heads(entry.author)?.epoch()
            && private
                .recipients_of(entry.author)?
                .iter()
                .all(|one| one.device != entry.device))
}
