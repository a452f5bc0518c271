//! The members and settings of a group, as a function of the set of its operations (spec 16.8).
//!
//! An author chooses an operation's date, so dates only order competing operations. Terms, rounds and `keep`
//! lists decide which ones count.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
};

use ourspace_protocol::{account::Account, time::Millis};
use serde::{Deserialize, Serialize};

use super::{
    entry::{OLD_MAX_MEMBERS, Operation, SignedOperation},
    ledger::Ledger,
    links::Link,
};
use crate::chat::MessageId;

/// The most owners that a group can have, one after another.
const MAX_TERMS: u32 = 100;

/// The operation that decides whether an account is a member.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Member {
    pub operation: MessageId,
    /// The operation's author. For a former member who has left, that is the account itself.
    pub by: Account,
    pub date: Millis,
    /// Goes up each time the account is added back, so that an earlier removal does not undo the new addition.
    pub round: u32,
    /// Whether the account has accepted this round's invitation.
    pub joined: bool,
    /// The key of the link by which it has joined, until an admin's `add` confirms that. `by` is the link's maker.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub link: Option<Account>,
}

/// The state of a group. It is empty until its `create` operation is known.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Roster {
    pub owner: Option<Account>,
    pub members: BTreeMap<Account, Member>,
    /// The accounts that have left or were removed, each with the removal that decides this.
    pub former: BTreeMap<Account, Member>,
    /// The creator, and everyone whom an admin has ever added, even an admin who was dismissed since. Entries
    /// of any other author are refused (spec 16.6).
    pub known: BTreeSet<Account>,
    /// The appointments that are not dismissed.
    pub appointments: BTreeMap<MessageId, Account>,
    /// Each setting with the operation that decides it.
    pub name: Option<(MessageId, String)>,
    pub picture: Option<(MessageId, bool)>,
    pub timer: Option<(MessageId, u32)>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub description: Option<(MessageId, String)>,
    /// The links that are not revoked, by their keys.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub links: BTreeMap<Account, Link>,
    /// The accounts that someone else has removed, and no admin has added since. No link admits them.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub banned: BTreeSet<Account>,
    /// The earlier owners, oldest first.
    pub former_owners: Vec<Account>,
    /// The transfers and claims that have ended a term. Each counts as an appointment of the outgoing owner.
    pub handovers: BTreeSet<MessageId>,
    /// The recipient of a competing transfer by the previous owner, which lost to an earlier one.
    pub rival: Option<Account>,
    /// Whether the owner has claimed the group, and was not handed it.
    pub is_claimed: bool,
    /// The accounts that have moved to a successor.
    pub retired: BTreeSet<Account>,
}

/// The period in which a former owner owned the group.
struct Term<'o> {
    owner: Account,
    /// The transfers or claims that have ended the term. The first names the next owner.
    ends: Vec<&'o SignedOperation>,
}

impl Term<'_> {
    fn next_owners(&self) -> impl Iterator<Item = Account> {
        self.ends.iter().map(|one| match one.operation {
            Operation::Transfer { account, .. } => account,
            _ => one.author,
        })
    }

    /// Whether an operation is by this term's owner and listed in a handover's `keep`. Only those
    /// appointments and dismissals outlast the term, whatever their dates.
    fn keeps(&self, one: &SignedOperation) -> bool {
        one.author == self.owner
            && self.ends.iter().any(|end| match &end.operation {
                Operation::Transfer { keep, .. } | Operation::Claim { keep, .. } => {
                    keep.contains(&one.id)
                }
                _ => false,
            })
    }
}

/// All appointments, including the dismissed ones.
#[derive(Default)]
struct Appointments {
    /// The account that each appointment makes an admin.
    admins: BTreeMap<MessageId, Account>,
    /// For each dismissed appointment, the operations under it that still count.
    kept: BTreeMap<MessageId, BTreeSet<MessageId>>,
}

impl Appointments {
    fn of(sorted: &[&SignedOperation], terms: &[Term<'_>], owner: Account) -> Self {
        let mut all = Self::default();
        // An outgoing owner stays an admin: the handover is their appointment.
        for term in terms {
            all.admins
                .extend(term.ends.iter().map(|end| (end.id, term.owner)));
        }
        let counts =
            |one: &SignedOperation| one.author == owner || terms.iter().any(|term| term.keeps(one));
        for one in sorted {
            match &one.operation {
                Operation::Appoint { account } if counts(one) => {
                    all.admins.extend([(one.id, *account)])
                }
                Operation::Dismiss { appointment, keep } if counts(one) => {
                    all.kept.entry(*appointment).or_default().extend(keep)
                }
                _ => {}
            }
        }
        all
    }
}

impl Roster {
    /// Computes the roster. The order of the operations and duplicates among them make no difference.
    pub fn of(operations: &[SignedOperation]) -> Self {
        Self::replay(operations, &mut |_, _| {})
    }

    /// Computes the roster, and passes each operation to `observe` in order of date, with the state after it.
    pub fn replay(
        operations: &[SignedOperation],
        observe: &mut dyn FnMut(&SignedOperation, &Self),
    ) -> Self {
        let mut sorted: Vec<_> = operations.iter().collect();
        sorted.sort_by_key(|one| (one.date, one.id));
        let Some(create) = sorted
            .iter()
            .find(|one| matches!(one.operation, Operation::Create { .. }))
        else {
            return Self::default();
        };
        let mut owner = create.author;
        let mut terms = Vec::new();
        for number in 0..MAX_TERMS - 1 {
            // A transfer names its term, so it does not apply again if its author gets the group back.
            let mut ends = sorted.clone();
            ends.retain(|one| {
                one.author == owner
                    && matches!(one.operation, Operation::Transfer { term, .. } if term == number)
            });
            // The owner's own transfer beats any claim.
            if ends.is_empty() {
                ends = Self::winning_claims(&sorted, create, &terms, owner);
            }
            let term = Term { owner, ends };
            let Some(next) = term.next_owners().next() else {
                break;
            };
            owner = next;
            terms.push(term);
        }
        Self::under(&sorted, create, &terms, owner, observe)
    }

    /// The claims that end `owner`'s term: those of the most senior claimant, or none unless the owner is gone.
    fn winning_claims<'o>(
        sorted: &[&'o SignedOperation],
        create: &SignedOperation,
        terms: &[Term<'_>],
        owner: Account,
    ) -> Vec<&'o SignedOperation> {
        // Only leaving or a proven move opens a term to claims. An admin cannot depose the owner by a removal.
        let is_gone = sorted.iter().any(|one| {
            one.operation.removed() == Some(owner)
                && (one.author == owner || matches!(one.operation, Operation::Retire { .. }))
        });
        let mut claims = sorted.to_vec();
        claims.retain(|one| is_gone && matches!(one.operation, Operation::Claim { term, .. } if term as usize == terms.len()));
        if claims.len() > 1 {
            // Claimants are ranked without removals, so that the winner stays the winner after leaving.
            let mut additions = sorted.to_vec();
            additions.retain(|one| one.operation.removed().is_none());
            let roster = Self::under(&additions, create, terms, owner, &mut |_, _| {});
            let winner = claims
                .iter()
                .map(|one| one.author)
                .min_by_key(|one| roster.rank(*one));
            claims.retain(|one| Some(one.author) == winner);
        }
        claims
    }

    /// Computes the roster for a known line of owners: those of `terms`, and then `owner`.
    fn under(
        sorted: &[&SignedOperation],
        create: &SignedOperation,
        terms: &[Term<'_>],
        owner: Account,
        observe: &mut dyn FnMut(&SignedOperation, &Self),
    ) -> Self {
        let Appointments { admins, kept } = Appointments::of(sorted, terms, owner);
        let handovers: BTreeSet<_> = terms
            .iter()
            .flat_map(|term| &term.ends)
            .map(|end| end.id)
            .collect();
        let mut roster = Self {
            owner: Some(owner),
            known: [create.author].into(),
            appointments: admins.clone(),
            former_owners: terms.iter().map(|term| term.owner).collect(),
            handovers: handovers.clone(),
            is_claimed: terms
                .last()
                .is_some_and(|term| term.ends.iter().any(|end| end.author == owner)),
            rival: terms
                .last()
                .and_then(|term| term.next_owners().find(|one| *one != owner)),
            ..Self::default()
        };
        roster.appointments.retain(|id, _| !kept.contains_key(id));
        roster.decide(create, create.author, 0, false);
        let mut ledger = Ledger::default();
        for one in sorted {
            // The author's appointments that the operation is under. A handover covers all operations of the
            // outgoing owner, who needed no appointment when signing them.
            let mut under = one
                .under
                .iter()
                .chain(&handovers)
                .filter(|id| admins.get(id) == Some(&one.author))
                .peekable();
            let was_admin = one.author == owner || under.peek().is_some();
            // An addition makes its accounts known even if a dismissal has voided it.
            if let Operation::Add { members, .. } = &one.operation
                && was_admin
            {
                roster.known.extend(members.keys());
            }
            let is_kept = |id| kept.get(id).is_none_or(|keep| keep.contains(&one.id));
            // What a dismissal has voided stays void if its author becomes the owner.
            let is_void = !terms.is_empty() && one.under.as_ref().is_some_and(|id| !is_kept(id));
            let by_admin = !is_void && (one.author == owner || under.any(is_kept));
            ledger.note(one, roster.apply(one, by_admin), was_admin);
            observe(one, &roster);
        }
        (roster.links, roster.banned) = ledger.finish();
        sorted.iter().for_each(|one| roster.apply_pass(one));
        for one in sorted {
            // A `join` accepts only its own round, so a member who is added back has to accept again.
            if let Some(member) = roster.members.get_mut(&one.author) {
                member.joined |= member.operation == create.id
                    || matches!(one.operation, Operation::Join { round, .. } if round == member.round);
            }
        }
        roster.truncate();
        roster
    }

    /// Applies one operation, and returns whether its author had the right to. `by_admin` says whether it is
    /// authorized (spec 16.8, step 3).
    fn apply(&mut self, one: &SignedOperation, by_admin: bool) -> bool {
        match &one.operation {
            // Anyone may leave, and the owner may remove anyone. Other admins may remove only ordinary
            // members, so they cannot oust each other or the owner.
            Operation::Remove { account, round }
                if *account == one.author
                    || by_admin && self.owner == Some(one.author)
                    || by_admin && !self.is_admin(*account) =>
            {
                self.decide(one, *account, *round, true);
            }
            // A `retire` needs no authority, because `Content::parse` has checked its proof of the move.
            Operation::Retire { account, round, .. } => {
                self.retired.insert(*account);
                self.decide(one, *account, *round, true);
            }
            Operation::Remove { .. } => return false,
            _ if !by_admin => return false,
            Operation::Add { members, .. } => members
                .iter()
                .for_each(|(account, round)| self.decide(one, *account, *round, false)),
            Operation::Name { name } => self.name = Some((one.id, name.clone())),
            Operation::Picture { webp } => self.picture = Some((one.id, !webp.is_empty())),
            Operation::Timer { seconds } => self.timer = Some((one.id, *seconds)),
            Operation::Description { text } => self.description = Some((one.id, text.clone())),
            _ => {}
        }
        true
    }

    /// Makes the author of a `join` a provisional member, if its pass counts.
    ///
    /// This follows all other operations, so a backdated join can take the place only of another such join.
    fn apply_pass(&mut self, one: &SignedOperation) {
        let Operation::Join {
            round,
            pass: Some(pass),
        } = one.operation
        else {
            return;
        };
        let account = one.author;
        let link = self.links.get_mut(&pass.link);
        let Some(link) = link.filter(|link| link.admits(account)) else {
            return;
        };
        let maker = link.by;
        link.users.insert(account);
        self.known.insert(account);
        if !self.members.contains_key(&account) && !self.banned.contains(&account) {
            self.decide(one, account, round, false);
            if let Some(member) = self.members.get_mut(&account) {
                member.by = maker;
                member.link = Some(pass.link);
            }
        }
    }

    /// Records an addition or a removal of an account, unless an operation that was applied before beats it.
    ///
    /// The greatest round wins, then a removal, then the earliest operation. A removal thus beats a
    /// concurrent addition, whatever their dates.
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
                link: None,
            },
        );
    }

    /// Cuts the members to `OLD_MAX_MEMBERS` by rank, because concurrent additions can exceed that. The others
    /// are neither members nor former members, and get in when someone leaves.
    fn truncate(&mut self) {
        let mut ranked = Vec::from_iter(self.members.keys().copied());
        ranked.sort_by_cached_key(|account| self.rank(*account));
        for account in ranked.into_iter().skip(OLD_MAX_MEMBERS) {
            self.members.remove(&account);
        }
    }

    /// The sort key for seniority: admins come first, and then the longest-standing members. Those who have joined
    /// by a link choose their own date, so they come last until an admin has confirmed them.
    pub(crate) fn rank(&self, account: Account) -> impl Ord + use<> {
        let since = self
            .members
            .get(&account)
            .map_or((true, Millis::MAX), |one| (one.link.is_some(), one.date));
        (Reverse(self.is_admin(account)), since, account)
    }

    /// The member who takes over when the owner is gone: the most senior one who has joined, or else the most
    /// senior one who is invited.
    pub fn heir(&self) -> Option<Account> {
        let others = self
            .members
            .iter()
            .filter(|(account, _)| Some(**account) != self.owner);
        others
            .min_by_key(|(account, one)| (!one.joined, self.rank(**account)))
            .map(|(account, _)| *account)
    }

    /// Whether the owner has left or is retired, and nobody has taken over yet. `owner` still names them.
    pub fn is_ownerless(&self) -> bool {
        self.owner
            .is_some_and(|owner| self.former.contains_key(&owner))
    }

    /// The number of the owner's term.
    pub fn term(&self) -> u32 {
        u32::try_from(self.former_owners.len()).unwrap_or(MAX_TERMS)
    }

    /// Whether an account is the owner or has an appointment. It need not be a member.
    pub fn is_admin(&self, account: Account) -> bool {
        self.owner == Some(account) || self.appointments.values().any(|admin| *admin == account)
    }
}
