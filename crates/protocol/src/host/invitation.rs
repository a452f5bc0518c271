//! What a mirror keeps for an invitation link, so that it works while its maker is offline (spec 15.16).

use serde::{Deserialize, Serialize};

use super::Blob;
use crate::{account::Account, time::Millis};

/// The most accounts that one link admits.
pub const MAX_USES: u32 = 1_000;
/// The longest time for which a link is valid.
pub const MAX_LIFETIME: Millis = 180 * 86_400_000;
/// How long after a link's expiry an acceptance can still arrive, and its state is kept.
pub const GRACE_PERIOD: Millis = 14 * 86_400_000;
/// The most accounts that wait for approval on one link.
pub const MAX_APPLICANTS: usize = 100;
/// The most links in one subscription.
pub const MAX_WATCHED: usize = 200;
/// The largest encrypted long form of a link, and the largest note of an applicant.
pub const SEALED_BYTES: usize = 4_096;
pub const NOTE_BYTES: usize = 160;
/// The SHA-256 of the secret in a link's guest code.
pub type LinkId = [u8; 32];

/// A link as its maker registers it.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Offer {
    pub id: LinkId,
    /// Authorizes a [`Sync`].
    pub token: [u8; 32],
    /// The long form, which the secret of the short form decrypts.
    pub sealed: Blob,
    pub uses: u32,
    pub expires: Millis,
    /// Whether each account has to be approved.
    pub approve: bool,
}

/// Counts the changes to a link, from 1. Both are 0 for an unknown one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Version {
    /// Of its decisions and its closing.
    pub log: u32,
    /// Of its applicants and uses, which concern only those who manage it.
    pub requests: u32,
}

/// The version of a link that a device knows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Watch {
    pub id: LinkId,
    pub log: u32,
    /// `None` if the device ignores those changes.
    pub requests: Option<u32>,
}

impl Watch {
    #[must_use]
    pub fn is_behind(&self, current: Version) -> bool {
        self.log != current.log || self.requests.is_some_and(|known| known != current.requests)
    }
}

/// What a device adds to a link's state, and asks of it.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Sync {
    pub id: LinkId,
    pub token: [u8; 32],
    /// Accounts to admit (true) or to decline.
    pub decide: Vec<(Account, bool)>,
    /// Revokes the link.
    pub close: bool,
    /// Whether the reply lists the applicants.
    pub applicants: bool,
}

/// A link's state after a [`Sync`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Log {
    pub version: Version,
    pub is_closed: bool,
    pub admitted: Vec<Account>,
    pub applicants: Vec<Applicant>,
}

/// An account that waits for approval.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Applicant {
    pub account: Account,
    /// Its encrypted name.
    pub note: Blob,
    pub date: Millis,
}

/// What a mirror's web server says about a short link.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Preview {
    /// Why it admits nobody new.
    pub denial: Option<Denial>,
    /// [`Offer::sealed`]; empty if the link is unknown or revoked.
    pub sealed: Blob,
}

/// Why a link does not admit someone.
#[derive(
    Clone,
    Copy,
    Debug,
    PartialEq,
    Eq,
    Serialize,
    Deserialize,
    schemars::JsonSchema,
    thiserror::Error,
)]
#[serde(rename_all = "snake_case")]
pub enum Denial {
    /// Its mirror does not have it.
    #[error("the mirror does not know this link: check that it is complete, or ask for a new one")]
    NotFound,
    /// Its maker or an admin has revoked it.
    #[error("this link was revoked; ask for a new one")]
    Revoked,
    /// It has expired.
    #[error("this link has expired; ask for a new one")]
    Expired,
    /// It has no uses left.
    #[error("this link has been used as often as it allows; ask for a new one")]
    UsedUp,
    /// The group has its maximum number of members.
    #[error("the group is full; the link will work again when someone has left")]
    GroupFull,
    /// The mirror admits no more guests of the link's maker.
    #[error("the mirror has no room for another guest; tell the person who invited you")]
    MirrorFull,
    /// Too many people wait for approval.
    #[error("too many people are waiting for approval; try again later")]
    TooManyRequests,
    /// The request was declined, or an admin has removed the account from the group.
    #[error("your request to join was declined")]
    #[serde(other)]
    Declined,
}
