//! What a device tells its mirror about alerts (spec 15.6).

use std::{collections::BTreeMap, fmt};

use serde::{Deserialize, Serialize};

use super::Blob;
use crate::{account::Account, feed::model::ItemId, time::Millis};

pub const MAX_BROWSERS: usize = 4;
pub const MAX_SENDER_KEYS: usize = 600;

/// Where alerts go besides ntfy, and what causes one.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Rules {
    pub version: Blob,
    pub browsers: Vec<Subscription>,
    /// The keys of the hints in direct messages, by sender, and in group messages.
    pub senders: BTreeMap<Account, Vec<Blob>>,
    pub groups: Vec<Blob>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub communities: Vec<CommunityRule>,
    /// The mutes, each with the time at which it ends.
    pub mutes: Vec<(Mute, Option<Millis>)>,
}

/// The items of one community that cause an alert.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CommunityRule {
    pub id: Blob,
    /// The key of the user's hints.
    pub key: Blob,
    /// Whether every new post does, besides the items with such a hint.
    pub all: bool,
}

impl fmt::Debug for CommunityRule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("CommunityRule")
    }
}

/// A rule that suppresses alerts. Only `Block` applies to messages.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Mute {
    Block(Account),
    Account(Account),
    Word(String),
    Thread(Account, ItemId),
    Post(Account, ItemId),
    /// A kind of notification, such as `like`.
    Reason(String),
}

/// A browser's Web Push subscription (RFC 8291), and the VAPID secret key that it accepts (RFC 8292).
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Subscription {
    pub endpoint: String,
    pub p256dh: Blob,
    pub auth: Blob,
    pub vapid: Blob,
}

impl fmt::Debug for Rules {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Rules")
    }
}

impl fmt::Debug for Subscription {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Subscription")
    }
}
