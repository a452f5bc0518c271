//! The members and settings of a group, as a function of the set of its operations.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
};

use ourspace_protocol::{account::Account, time::Millis};
use serde::{Deserialize, Serialize};

use super::entry::{MAX_MEMBERS, Operation, SignedOperation};
use crate::chat::MessageId;

/// The operation that decides whether an account is a member.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Member {
    pub operation: MessageId,
    pub by: Account,
    pub date: Millis,
    pub round: u32,
    /// Whether the account has accepted this round's invitation.
    pub joined: bool,
}

/// The state of a group. It is empty until its `create` operation is known.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Roster {
    pub owner: Option<Account>,
    pub members: BTreeMap<Account, Member>,
    pub former: BTreeMap<Account, Member>,
    /// Everyone whom an admin has ever added. More operations never shrink this set.
    pub known: BTreeSet<Account>,
    /// The appointments that are not dismissed.
    pub appointments: BTreeMap<MessageId, Account>,
    /// Each setting with the operation that decides it.
    pub name: Option<(MessageId, String)>,
    pub picture: Option<(MessageId, bool)>,
    pub timer: Option<(MessageId, u32)>,
}

impl Roster {
    /// The order of the operations and duplicates among them make no difference.
    pub fn of(operations: &[SignedOperation]) -> Self {
        let mut sorted: Vec<_> = operations.iter().collect();
        sorted.sort_by_key(|one| (one.date, one.id));
        let Some(create) = sorted
            .iter()
            .find(|one| matches!(one.operation, Operation::Create { .. }))
        else {
            return Self::default();
        };
        let owner = create.author;
        let mut appointed = BTreeMap::new();
        let mut kept = BTreeMap::<_, BTreeSet<MessageId>>::new();
        for one in sorted.iter().filter(|one| one.author == owner) {
            match &one.operation {
                Operation::Appoint { account } => appointed.extend([(one.id, *account)]),
                Operation::Dismiss { appointment, keep } => {
                    kept.entry(*appointment).or_default().extend(keep)
                }
                _ => {}
            }
        }
        let mut roster = Self {
            owner: Some(owner),
            known: [owner].into(),
            appointments: appointed.clone(),
            ..Self::default()
        };
        roster.appointments.retain(|id, _| !kept.contains_key(id));
        roster.decide(create, owner, 0, false);
        for one in &sorted {
            let under = one
                .under
                .filter(|id| appointed.get(id) == Some(&one.author));
            if let Operation::Add { members } = &one.operation
                && (one.author == owner || under.is_some())
            {
                roster.known.extend(members.keys());
            }
            let is_kept = |id| kept.get(&id).is_none_or(|keep| keep.contains(&one.id));
            roster.apply(one, one.author == owner || under.is_some_and(is_kept));
        }
        for one in &sorted {
            if let Some(member) = roster.members.get_mut(&one.author) {
                member.joined |= member.operation == create.id
                    || one.operation
                        == Operation::Join {
                            round: member.round,
                        };
            }
        }
        roster.truncate();
        roster
    }

    fn apply(&mut self, one: &SignedOperation, by_admin: bool) {
        match &one.operation {
            Operation::Remove { account, round }
                if *account == one.author
                    || self.owner == Some(one.author)
                    || by_admin && !self.is_admin(*account) =>
            {
                self.decide(one, *account, *round, true);
            }
            _ if !by_admin => {}
            Operation::Add { members } => members
                .iter()
                .for_each(|(account, round)| self.decide(one, *account, *round, false)),
            Operation::Name { name } => self.name = Some((one.id, name.clone())),
            Operation::Picture { webp } => self.picture = Some((one.id, !webp.is_empty())),
            Operation::Timer { seconds } => self.timer = Some((one.id, *seconds)),
            _ => {}
        }
    }

    /// The greatest round wins, then a removal, then the earliest operation.
    fn decide(&mut self, one: &SignedOperation, account: Account, round: u32, removes: bool) {
        let added = self.members.get(&account).map(|old| (old.round, false));
        if added.or(self.former.get(&account).map(|old| (old.round, true)))
            >= Some((round, removes))
        {
            return;
        }
        let (from, to) = if removes {
            (&mut self.members, &mut self.former)
        } else {
            (&mut self.former, &mut self.members)
        };
        from.remove(&account);
        to.insert(
            account,
            Member {
                operation: one.id,
                by: one.author,
                date: one.date,
                round,
                joined: false,
            },
        );
    }

    /// Concurrent additions can exceed the limit. The latest wait until someone leaves.
    fn truncate(&mut self) {
        let mut ranked: Vec<_> = self
            .members
            .iter()
            .map(|(account, one)| (Reverse(self.is_admin(*account)), one.date, *account))
            .collect();
        ranked.sort_unstable();
        for (.., account) in ranked.into_iter().skip(MAX_MEMBERS) {
            self.members.remove(&account);
        }
    }

    pub fn is_admin(&self, account: Account) -> bool {
        self.owner == Some(account) || self.appointment(account).is_some()
    }

    pub fn appointment(&self, account: Account) -> Option<MessageId> {
        self.appointments
            .iter()
            .find(|(_, admin)| **admin == account)
            .map(|(id, _)| *id)
    }

    /// The operations that end an admin's appointments, and keep the members and settings as they are.
    pub fn dismissals(&self, admin: Account) -> Vec<Operation> {
        let decided = self
            .members
            .values()
            .chain(self.former.values())
            .filter(|one| one.by == admin);
        let settings = [
            self.name.as_ref().map(|one| one.0),
            self.picture.map(|one| one.0),
            self.timer.map(|one| one.0),
        ];
        let keep: BTreeSet<_> = decided
            .map(|one| one.operation)
            .chain(settings.into_iter().flatten())
            .collect();
        let theirs = self
            .appointments
            .iter()
            .filter(|(_, account)| **account == admin);
        theirs
            .map(|(id, _)| Operation::Dismiss {
                appointment: *id,
                keep: keep.iter().copied().collect(),
            })
            .collect()
    }
}
