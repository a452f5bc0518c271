//! The terms of a link, and its uses (spec 16.11).

use std::collections::BTreeSet;

use ourspace_protocol::{
    account::Account,
    host::{
        MAX_ADDRESSES, addresses_of,
        invitation::{LinkId, MAX_USES},
    },
    link::is_peer,
    time::{MAX_MILLIS, Millis},
};
use serde::{Deserialize, Serialize};

use crate::{Key, encoding};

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
    /// Encrypts the names of those who wait for approval.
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
