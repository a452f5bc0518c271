//! Hands a group over, and finds it a new owner when its owner leaves or moves (spec 16.5).

use ourspace_e2ee::{
    chat::MessageId,
    group::{MAX_TERMS, Operation},
};
use ourspace_protocol::account::Account;
use ourspace_store::{Private, StoreError};

use super::{
    manage::Editor,
    state::{ChatState, Group},
};
use crate::{
    identity::successors::{self, MoveState},
    messages::ChatError,
};

/// An operation that this device signs without the user, so that the group has an owner and no admin who is gone.
pub(super) enum Duty {
    /// Removes a member whose account has moved to a successor.
    Retire(Operation),
    /// Takes over an ownerless group as its heir.
    Claim,
    /// Ends the appointments of an admin who is no longer a member.
    Dismiss(Account),
    /// Gives the group back to the successor of its previous owner, who has joined.
    HandOver(Account),
}

/// The next operation that this device has to sign, if any (spec 16.5, "Handing over").
pub(super) fn duty(
    private: Private<'_>,
    group: &Group,
    own: Account,
) -> Result<Option<Duty>, StoreError> {
    let roster = &group.roster;
    // Only a member who has accepted acts for the group, so an invitation alone never leads to a claim.
    if !group.has(own) || group.state(own) != ChatState::Joined {
        return Ok(None);
    }
    let is_owner = roster.owner == Some(own);
    // The roster ignores a handover of the last possible term, so `settle_owner` would sign it again and again.
    let has_terms = roster.term() + 1 < MAX_TERMS;
    for moved in successors::all(private)?
        .iter()
        .filter(|one| one.state == MoveState::Moved && one.account != own)
    {
        let account = moved.account;
        // The owner retires a moved member. Any member does so if the group is ownerless, or the owner is the
        // one who moved. The proof must include a grant, or readers reject the entry.
        if let Some(member) = roster.members.get(&account)
            && (is_owner || roster.is_ownerless() || roster.owner == Some(account))
            && let Some(claim) = moved.claims.iter().find(|one| one.granted.is_some())
        {
            return Ok(Some(Duty::Retire(Operation::Retire {
                account,
                round: member.round,
                proof: claim.to_bytes(),
            })));
        }
        // An heir who claimed the group because its owner moved only holds it for that owner's successor. An
        // owner who was handed the group keeps it.
        if let Some(successor) = moved.successor.filter(|one| *one != own)
            && is_owner
            && has_terms
            && roster.is_claimed
            && roster.former_owners.last() == Some(&account)
            && roster.retired.contains(&account)
            && roster.members.get(&successor).is_some_and(|one| one.joined)
        {
            return Ok(Some(Duty::HandOver(successor)));
        }
    }
    // Only the heir claims, so members with the same roster do not compete.
    if roster.is_ownerless() && roster.heir() == Some(own) && has_terms {
        return Ok(Some(Duty::Claim));
    }
    // An appointment outlasts membership, so an admin who has left stays an admin until dismissed.
    let mut admins = roster.appointments.values().copied();
    Ok(admins
        .find(|admin| is_owner && roster.former.contains_key(admin))
        .map(Duty::Dismiss))
}

impl Editor<'_> {
    /// Signs operations until no [`Duty`] is left.
    pub(super) fn settle_owner(&mut self) -> Result<(), ChatError> {
        while let Some(duty) = duty(self.writer.private(), &self.group, self.own())? {
            match duty {
                Duty::Retire(operation) => self.operate(operation)?,
                Duty::Claim => self.operate(Operation::Claim {
                    term: self.group.roster.term(),
                    keep: self.owner_operations()?,
                })?,
                Duty::Dismiss(admin) => self.set_admin(admin, false)?,
                Duty::HandOver(successor) => self.transfer(successor)?,
            }
        }
        Ok(())
    }

    /// Makes a member the owner at the user's request. They must have joined, or the group could end up with
    /// an owner who never answers the invitation.
    pub(super) fn hand_over(&mut self, account: Account) -> Result<(), ChatError> {
        let roster = &self.group.roster;
        match roster.members.get(&account) {
            _ if roster.owner != Some(self.own()) => Err(ChatError::NotOwner),
            _ if account == self.own() => Ok(()),
            _ if roster.term() + 1 >= MAX_TERMS => Err(ChatError::TooManyOwners),
            Some(member) if member.joined => self.transfer(account),
            _ => Err(ChatError::OnlyInvited(account)),
        }
    }

    /// Appoints an account as an admin, and then transfers the group to it. The appointment is all that
    /// remains if another handover wins.
    fn transfer(&mut self, account: Account) -> Result<(), ChatError> {
        self.set_admin(account, true)?;
        self.operate(Operation::Transfer {
            term: self.group.roster.term(),
            account,
            keep: self.owner_operations()?,
        })
    }

    /// The IDs of the owner's appointments and dismissals, for a handover's `keep`. Any that it omits become void.
    fn owner_operations(&self) -> Result<Vec<MessageId>, ChatError> {
        let mut all = self.writer.private().operations(self.group.id)?;
        all.retain(|one| {
            Some(one.author) == self.group.roster.owner
                && matches!(
                    one.operation,
                    Operation::Appoint { .. } | Operation::Dismiss { .. }
                )
        });
        Ok(all.iter().map(|one| one.id).collect())
    }

    /// Removes the user from the group. An owner first hands it to the heir. An heir who has not joined is
    /// only appointed, and the first member who joins claims the group.
    pub(super) fn leave(&mut self) -> Result<(), ChatError> {
        let own = self.own();
        let roster = &self.group.roster;
        if let Some(heir) = roster.heir().filter(|_| roster.owner == Some(own)) {
            match roster.members.get(&heir).is_some_and(|one| one.joined) {
                // The roster ignores a transfer in the last possible term.
                true if roster.term() + 1 >= MAX_TERMS => self.set_admin(heir, true)?,
                true => self.transfer(heir)?,
                false => self.set_admin(heir, true)?,
            }
        }
        self.remove(own)
    }
}
