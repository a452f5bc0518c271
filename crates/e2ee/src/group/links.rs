//! The links of a group, and the members who have joined by one (spec 16.11).

use std::collections::{BTreeMap, BTreeSet};

use ourspace_protocol::{
    account::Account,
    host::{
        MAX_ADDRESSES, addresses_of,
        invitation::{LinkId, MAX_USES},
    },
    link::is_peer,
    seams::Signer,
    time::{MAX_MILLIS, Millis},
};
use serde::{Deserialize, Serialize};

use super::{
    entry::{GroupId, Operation, SignedOperation},
    roster::Roster,
};
use crate::{Invalid, Key, encoding};

const PASS_LABEL: &[u8] = b"ourspace/pass/1";

/// A link as those who enforce it know it. This does not reveal the link itself.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LinkTerms {
    /// The address of the link key.
    pub key: Account,
    #[serde(with = "encoding::base64")]
    pub id: LinkId,
    /// `None` for as many as any link can have.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub uses: Option<u32>,
    pub expires: Millis,
    /// Whether each account has to be approved.
    #[serde(default)]
    pub approve: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mirror: Option<LinkMirror>,
}

/// The mirror that keeps a link.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LinkMirror {
    pub peer: String,
    pub addresses: Vec<String>,
    /// Authorizes calls about the link.
    pub token: Key,
    /// Encrypts the link's log.
    pub log_key: Key,
}

impl LinkTerms {
    /// The most accounts that the link admits.
    pub fn limit(&self) -> u32 {
        self.uses.unwrap_or(MAX_USES)
    }

    pub fn is_valid(&self) -> bool {
        let is_valid_mirror = |one: &LinkMirror| {
            is_peer(&one.peer)
                && one.addresses.len() <= MAX_ADDRESSES
                && addresses_of(&one.peer, one.addresses.clone()) == one.addresses
        };
        (1..=MAX_USES).contains(&self.limit())
            && self.expires <= MAX_MILLIS
            && self.mirror.as_ref().is_none_or(is_valid_mirror)
    }
}

/// A link key's signature, with which an account joins in one round.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Pass {
    /// The address of the link key.
    pub link: Account,
    #[serde(with = "encoding::base64")]
    pub signature: [u8; 64],
}

impl Pass {
    pub fn new(
        link_key: &dyn Signer,
        group: GroupId,
        account: Account,
        round: u32,
    ) -> Result<Self, Invalid> {
        let signed: [&[u8]; 4] = [PASS_LABEL, &group.0, &account.0, &round.to_be_bytes()];
        let signature = encoding::sign(link_key, &signed)?;
        Ok(Self {
            link: encoding::signer(signature, &signed)?,
            signature,
        })
    }

    pub(super) fn is_for(&self, group: GroupId, account: Account, round: u32) -> bool {
        let signed: [&[u8]; 4] = [PASS_LABEL, &group.0, &account.0, &round.to_be_bytes()];
        encoding::signer(self.signature, &signed) == Ok(self.link)
    }
}

/// A link that an admin has authorized, and nobody has revoked. It may have expired.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Link {
    /// The admin who made it, and when.
    pub by: Account,
    pub date: Millis,
    pub terms: LinkTerms,
    /// The accounts that have used it, including those who have left since.
    pub users: BTreeSet<Account>,
}

impl Link {
    /// Whether it has a use for an account.
    pub fn has_room(&self, account: Account) -> bool {
        self.users.contains(&account) || self.users.len() < self.terms.limit() as usize
    }

    /// Whether an account's pass counts. With `approve`, an admin's `add` has to come first.
    pub fn admits(&self, account: Account) -> bool {
        self.users.contains(&account) || !self.terms.approve && self.has_room(account)
    }
}

/// What the operations say about links, collected while the roster applies them.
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

    /// Gives a roster its links, and the members whose pass no admin has confirmed with an `add` yet.
    ///
    /// This follows all other operations, so a backdated join can take the place only of another such join.
    pub(super) fn admit(mut self, roster: &mut Roster, sorted: &[&SignedOperation]) {
        self.links.retain(|key, _| !self.revoked.contains(key));
        for (key, link) in &mut self.links {
            link.users = self.confirmed.remove(key).unwrap_or_default();
        }
        // Leaving in a later round does not lift a removal. Only an admin's `add` does.
        self.expelled
            .retain(|account, round| self.added.get(account) <= Some(&*round));
        roster.banned = self.expelled.into_keys().collect();
        for one in sorted {
            let Operation::Join {
                round,
                pass: Some(pass),
            } = one.operation
            else {
                continue;
            };
            let account = one.author;
            let link = self.links.get_mut(&pass.link);
            let Some(link) = link.filter(|link| link.admits(account)) else {
                continue;
            };
            link.users.insert(account);
            roster.known.insert(account);
            if !roster.members.contains_key(&account) && !roster.banned.contains(&account) {
                roster.decide(one, account, round, false);
                if let Some(member) = roster.members.get_mut(&account) {
                    member.by = link.by;
                    member.link = Some(pass.link);
                }
            }
        }
        roster.links = self.links;
    }
}
