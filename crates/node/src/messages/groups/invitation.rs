//! Keeps an invitation and its answer while a group's operations arrive, which they do in any order.

use ourspace_e2ee::group::{MAX_MEMBERS, Member};
use ourspace_protocol::account::Account;

use super::state::{Group, Invitation};

impl Group {
    /// Updates the invitation and the user's answer after a change of the roster. `before` is the user's
    /// membership in the previous roster.
    pub(super) fn review_invitation(&mut self, own: Account, before: Option<&Member>) {
        let roster = &self.roster;
        // The roster confirms an invitation once it has reached that round, or the user has joined.
        if let Some(member) = roster.members.get(&own) {
            let confirmed = self
                .invitation
                .take_if(|one| one.round <= member.round || member.joined);
            // A link that refused the user has left round 0 behind. That was no answer to this invitation.
            if confirmed.is_some_and(|one| one.round == 0) {
                self.accepted.take_if(|is_accepted| !*is_accepted);
            }
            return;
        }
        let Some(before) = before.filter(|_| self.invitation.is_none()) else {
            return;
        };
        // A full roster may have cut the user off only because the removal that made room has not arrived.
        // The invitation and its answer then stay. Otherwise the answer must not carry over to a later
        // invitation.
        let is_crowded_out =
            roster.members.len() == MAX_MEMBERS && !roster.former.contains_key(&own);
        if is_crowded_out && !before.joined {
            self.invitation = Some(Invitation {
                from: before.by,
                round: before.round,
                name: self.name().to_owned(),
            });
        } else {
            self.accepted = None;
        }
    }
}

#[cfg(test)]
mod tests {
    use ourspace_e2ee::chat::MessageId;

    use super::*;
    use crate::messages::ChatState;

    #[test]
    fn an_acceptance_outlasts_a_full_roster_but_not_a_removal() {
        let [own, by] = [99, 1].map(|byte| Account([byte; 20]));
        let member = Member {
            operation: MessageId([0; 16]),
            by,
            date: 0,
            round: 1,
            joined: false,
            link: None,
        };
        let mut full = Group {
            accepted: Some(true),
            ..Group::default()
        };
        full.roster.members = (0..)
            .map(|byte| (Account([byte; 20]), member))
            .take(MAX_MEMBERS)
            .collect();
        let mut removed = full.clone();
        removed.roster.former.insert(own, member);
        let outcomes = [full, removed].map(|mut group| {
            group.review_invitation(own, Some(&member));
            (group.state(own), group.inviter(own))
        });
        assert_eq!(
            outcomes,
            [(ChatState::Joined, Some(by)), (ChatState::Removed, None)]
        );
    }
}
