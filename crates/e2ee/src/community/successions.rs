//! Which accounts have moved, and what still counts of them (spec 19.13).

use std::collections::{BTreeMap, BTreeSet};

use ourspace_protocol::account::Account;

use super::{
    body::Body,
    entry::{Entry, short_hash},
};
use crate::chat::MessageId;

/// The salt of a successor's membership. It is fixed, so that such a membership can begin only once.
pub const INHERITED: MessageId = MessageId([2; 16]);
/// The most moves in a row that an appointment follows.
pub(super) const MAX_MOVES: usize = 8;

/// The ID of the appointment that a successor has in place of another.
pub(super) fn inherited(appointment: MessageId, successor: Account) -> MessageId {
    short_hash(&[b"ourspace/inherited/1", &appointment.0, &successor.0])
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Successions {
    /// The authors of the `succeed` entries about each account.
    claimants: BTreeMap<Account, BTreeSet<Account>>,
    /// The retired accounts, each with its entries that still count.
    pub(super) retired: BTreeMap<Account, BTreeSet<MessageId>>,
    is_group: bool,
}

impl Successions {
    pub(super) fn of(entries: &[&Entry], is_group: bool) -> Self {
        let mut all = Self {
            is_group,
            ..Self::default()
        };
        for entry in entries {
            if let Body::Succeed { account, .. } = entry.content.body {
                all.claimants
                    .entry(account)
                    .or_default()
                    .insert(entry.author);
            }
        }
        // The successor is the account's owner, and so has the last word on what was theirs.
        let mut by_successors: BTreeMap<Account, BTreeSet<MessageId>> = BTreeMap::new();
        for entry in entries {
            if let Body::Retire { account, keep, .. } = &entry.content.body
                && all.may_retire(entry.author, *account)
            {
                let lists = match all.successor(*account) == Some(entry.author) {
                    true => &mut by_successors,
                    false => &mut all.retired,
                };
                lists.entry(*account).or_default().extend(keep);
            }
        }
        all.retired.extend(by_successors);
        all
    }

    /// An account's successor. With two claimants, it has none.
    pub(super) fn successor(&self, account: Account) -> Option<Account> {
        let all = self.claimants.get(&account).filter(|all| all.len() == 1)?;
        all.first().copied()
    }

    /// In a group any member may, because the account that has moved may be its only admin.
    pub(super) fn may_retire(&self, author: Account, account: Account) -> bool {
        let is_claimant = self
            .claimants
            .get(&account)
            .is_some_and(|all| all.contains(&author));
        author != account && (self.is_group || is_claimant)
    }

    /// Whether an entry's author is retired, and the entry is not kept.
    pub(super) fn voids(&self, entry: &Entry) -> bool {
        self.retired
            .get(&entry.author)
            .is_some_and(|keep| !keep.contains(&entry.id))
    }
}
