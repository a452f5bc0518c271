//! Mirrors and alerts, for display.

use std::fmt;

use ourspace_protocol::account::Account;
use schemars::JsonSchema;
use serde::Serialize;

/// The mirrors that this device uses or, on a mirror, its users.
#[derive(Clone, Debug, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct HostingView {
    /// Whether a mirror has everything, so that this computer can go offline.
    pub safe_to_close: bool,
    /// This device's mirrors.
    pub hosts: Vec<HostView>,
    /// The status of a mirror-only node.
    pub mirror: Option<MirrorStatus>,
}

/// A mirror that this device uses, as of its last response.
#[derive(Clone, Debug, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct HostView {
    /// Its peer ID.
    pub id: String,
    /// What it has.
    pub state: HostState,
    /// Whether it keeps the feeds of friends and contacts, which carry their messages.
    pub contacts: bool,
    /// The other accounts that it is asked to keep.
    pub accounts: usize,
    /// The accounts beyond its limit of 500.
    pub skipped: usize,
    /// Bytes of the user's media that it has.
    pub used: u64,
    /// The limit of those bytes.
    pub quota: u64,
    /// The URL of the user's public page there.
    pub page: Option<String>,
    /// Its multiaddrs.
    pub addresses: Vec<String>,
}

/// A mirror-only node.
#[derive(Clone, Debug, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct MirrorStatus {
    /// Whether the node is running.
    pub running: bool,
    /// Its users.
    pub users: Vec<HostedUser>,
    /// The maximum number of users.
    pub max_users: usize,
    /// The feeds that it keeps, including the users' own.
    pub feeds: usize,
    /// Bytes of all media.
    pub used: u64,
    /// The limit of those bytes.
    pub limit: u64,
    /// Whether it leaves out media that is within a user's quota.
    pub full: bool,
}

/// A user of this mirror.
#[derive(Clone, Debug, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct HostedUser {
    /// Their account.
    pub account: Account,
    /// The name in their profile; may be empty.
    pub display_name: String,
    /// Whether one of their devices is connected.
    pub online: bool,
    /// Their last request, to within an hour (RFC 3339).
    pub last_seen: String,
    /// The other accounts that are kept for them.
    pub accounts: usize,
    /// Bytes of their media here.
    pub used: u64,
    /// The limit of those bytes.
    pub quota: u64,
    /// Whether some of their media does not fit.
    pub over_quota: bool,
}

/// A new pairing code.
#[derive(Clone, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct HostPairing {
    /// The code, with the mirror's addresses. It admits one account.
    pub code: String,
    /// When it expires (RFC 3339).
    pub expires: String,
    /// Whether it has an address beyond the local network.
    pub works_outside_lan: bool,
}

/// The state of phone alerts.
#[derive(Clone, Debug, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct AlertsView {
    /// Whether alerts are on.
    pub enabled: bool,
    /// The ntfy server's host. The topic is a secret and is not shown.
    pub server: Option<String>,
    /// Why the last alert failed.
    pub problem: Option<String>,
}

/// The state of a mirror, from best to worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum HostState {
    /// It has everything.
    Synced,
    /// It has the feed, but a reply, friend request or message has not left this device.
    Undelivered,
    /// It is still downloading.
    Syncing,
    /// It has the text, but the user's media exceeds the quota.
    OverQuota,
    /// It has the text, but has stopped downloading media.
    Full,
    /// It refuses new posts, because its clock or this computer's is wrong.
    WrongClock,
    /// It does not respond.
    Unreachable,
    /// It refuses this device.
    Revoked,
    /// Its operator has removed the user.
    Removed,
}

impl fmt::Debug for HostPairing {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("HostPairing").finish_non_exhaustive()
    }
}
