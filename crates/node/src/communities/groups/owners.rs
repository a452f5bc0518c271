//! Hands a group over, and finds it a new owner when its owner leaves or moves (spec 16.5).

use ourspace_e2ee::community::{Body, Content, MAX_TERMS};
use ourspace_protocol::account::Account;
use ourspace_store::Selection;

use super::{Result, admins::refuse, describe::heir};
use crate::{
    communities::editor::Editor,
    identity::successors::{self, MoveState},
    messages::ChatError,
};

impl Editor<'_, '_> {
    /// Makes a member the owner. They must have joined, or the owner could be someone who never answers.
    pub(super) fn hand_over(&mut self, account: Account) -> Result<()> {
        self.check_member(account)?;
        let state = self.state()?;
        if state
            .owner()
            .is_some_and(|term| (term.account, account) == (self.own, self.own))
        {
            return Ok(());
        }
        self.check_owner(account)?;
        match self.ledger.seats(state)?.get(&account) {
            _ if state.terms.len() >= MAX_TERMS => refuse(ChatError::TooManyOwners),
            Some(seat) if seat.joined.is_some() => self.decide(Body::Handover {
                account,
                salt: seat.salt,
            }),
            _ => refuse(ChatError::OnlyInvited(account)),
        }
    }

    /// Claims an ownerless group, if the user is its heir. Members with the same entries do not compete.
    pub(super) fn claim(&mut self) -> Result<()> {
        let state = self.state()?;
        let last = state
            .terms
            .last()
            .filter(|_| state.owner().is_none() && state.terms.len() < MAX_TERMS);
        let Some(under) = last.map(|term| term.appointment) else {
            return Ok(());
        };
        let is_heir =
            heir(state, &self.ledger.seats(state)?).is_some_and(|(account, _)| account == self.own);
        match is_heir && self.membership()?.backfill.is_none() {
            true => self.sign(vec![Content {
                under: Some(under),
                ..self.membership()?.content(Body::Claim {})
            }]),
            false => Ok(()),
        }
    }

    /// Ends the user's part. An owner first hands the group to the heir, and its last member closes its links.
    pub(crate) fn leave_group(&mut self) -> Result<()> {
        let state = self.state()?;
        let seats = self.ledger.seats(state)?;
        if state.is_moderator(self.own) {
            let is_owner = state.owner().is_some_and(|term| term.account == self.own);
            match heir(state, &seats).filter(|_| is_owner) {
                Some((account, seat)) => self.decide(Body::Handover {
                    account,
                    salt: seat.salt,
                })?,
                None if is_owner => self.close_all_links()?,
                None => {}
            }
            if seats.keys().any(|one| {
                *one != self.own && self.state().is_ok_and(|state| state.is_moderator(*one))
            }) {
                self.dismiss(self.own)?;
            }
        }
        self.leave_keys()
    }

    /// Signs what keeps a group in order without its user. The device has all that a holder has.
    pub(crate) fn tend_group(&mut self) -> Result<()> {
        let members = self.group()?.members;
        let mut moves = successors::all(self.ledger.writer.private())?;
        moves.retain(|one| one.state == MoveState::Moved && one.account != self.own);
        for moved in moves
            .iter()
            .filter(|one| members.contains_key(&one.account))
        {
            // Readers need the grant in the proof.
            if let Some(claim) = moved.claims.iter().find(|one| one.granted.is_some()) {
                self.retire(moved.account, &claim.to_bytes())?;
            }
        }
        self.claim()?;
        let state = self.state()?;
        if state.owner().is_none_or(|term| term.account != self.own) {
            return Ok(());
        }
        self.follow_moderators()?;
        let state = self.state()?;
        if state.owner().is_none_or(|term| term.account != self.own) {
            return Ok(());
        }
        // An appointment outlasts a membership, so an admin who has left without resigning is dismissed.
        let members = self.group()?.members;
        let active = state.appointments.values().filter(|one| one.is_active());
        if let Some(gone) = active
            .map(|one| one.account)
            .find(|one| !members.contains_key(one))
        {
            return self.dismiss_admin(gone);
        }
        // An heir who has claimed the group because its owner moved only holds it for the successor.
        if let [.., previous, last] = state.terms[..]
            && let Some(successor) = moves
                .iter()
                .find(|one| one.account == previous.account)
                .and_then(|one| one.successor)
            && members
                .get(&successor)
                .is_some_and(|one| one.has_joined && one.awaited.is_none())
            && self
                .ledger
                .select(&Selection::Id(last.appointment.0))?
                .iter()
                .any(|one| one.entry.content.body == Body::Claim {})
        {
            self.hand_over(successor)?;
        }
        Ok(())
    }
}
