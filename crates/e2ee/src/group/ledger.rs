//! What a group's operations say about its links and bans (spec 16.11).

use std::collections::{BTreeMap, BTreeSet};

use ourspace_protocol::account::Account;

use super::{
    entry::{Operation, SignedOperation},
    links::Link,
};

/// Collected while the roster applies the operations.
#[derive(Default)]
pub(super) struct Ledger {
    links: BTreeMap<Account, Link>,
    revoked: BTreeSet<Account>,
    /// The accounts that an `add` has counted toward each link.
    confirmed: BTreeMap<Account, BTreeSet<Account>>,
    /// Each account's greatest round in an authorized `add`, and in a removal by someone else.
    added: BTreeMap<Account, u32>,
    expelled: BTreeMap<Account, u32>,
}

impl Ledger {
    /// Notes an operation. `counts` says whether it is authorized, and `was_admin` whether its author has ever
    /// been an admin.
    pub(super) fn note(&mut self, one: &SignedOperation, counts: bool, was_admin: bool) {
        let raise = |rounds: &mut BTreeMap<Account, u32>, account, round: u32| {
            let known = rounds.entry(account).or_default();
            *known = round.max(*known);
        };
        match &one.operation {
            // A revocation outlasts its author's dismissal, or that would open a leaked link again.
            Operation::Revoke { link } if was_admin => self.revoked.extend([*link]),
            _ if !counts => {}
            Operation::Link(terms) => {
                self.links.entry(terms.key).or_insert_with(|| Link {
                    by: one.author,
                    date: one.date,
                    terms: terms.clone(),
                    users: BTreeSet::new(),
                });
            }
            Operation::Add { members, link } => {
                for (account, round) in members {
                    raise(&mut self.added, *account, *round);
                }
                if let Some(link) = link {
                    let confirmed = self.confirmed.entry(*link).or_default();
                    confirmed.extend(members.keys());
                }
            }
            Operation::Remove { account, round } if *account != one.author => {
                raise(&mut self.expelled, *account, *round);
            }
            Operation::Retire { account, .. } => raise(&mut self.expelled, *account, u32::MAX),
            _ => {}
        }
    }

    /// The open links with their confirmed users, and the banned accounts.
    pub(super) fn finish(mut self) -> (BTreeMap<Account, Link>, BTreeSet<Account>) {
        self.links.retain(|key, _| !self.revoked.contains(key));
        for (key, link) in &mut self.links {
            link.users = self.confirmed.remove(key).unwrap_or_default();
        }
        // Leaving in a later round does not lift a removal. Only an admin's `add` does.
        self.expelled
            .retain(|account, round| self.added.get(account) <= Some(&*round));
        (self.links, self.expelled.into_keys().collect())
    }
}
