//! Mirrors and alerts, for display.

use std::fmt;

use ourspace_protocol::{
    account::Account,
    host::{PairingCode, Usage},
    link::Address,
    seams::is_public,
    time::{Millis, rfc3339},
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The mirrors that this device uses or, on a mirror, its users.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct HostingView {
    /// Whether a mirror has everything, so that this computer can go offline.
    pub safe_to_close: bool,
    /// Whether strangers find only the mirrors, and not this device.
    pub hidden: bool,
    /// This device's mirrors.
    pub hosts: Vec<HostView>,
    /// The status of a mirror-only node.
    pub mirror: Option<MirrorStatus>,
}

/// A mirror that this device uses, as of its last response.
#[derive(Clone, Debug, Serialize, JsonSchema)]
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
    /// The bytes that count toward the user's quota.
    pub used: u64,
    /// What they are.
    pub usage: Usage,
    /// This device's backup there.
    pub backup: HostBackup,
    /// What a restore would lack although the state is `synced`, besides disappearing messages, files of messages
    /// over 16 MiB, and sign-ins.
    pub not_backed_up: Option<NotBackedUp>,
    /// The account's other devices that use it.
    pub other_devices: Vec<Account>,
    /// The limit of the bytes that count.
    pub quota: u64,
    /// The URL of the user's public page there.
    pub page: Option<String>,
    /// The user's handle there.
    pub handle: Option<String>,
    /// The URL of the user's website there, if it has a domain name.
    pub website: Option<String>,
    /// The URL of the browser app that it offers to guests.
    pub app: Option<String>,
    /// How many more guests the user may invite.
    pub guests: u32,
    /// Whether it lists the user on its front page.
    pub listed: bool,
    /// If the user is its operator: the number of reports and requests to join that are open.
    pub operator: Option<u32>,
    /// Whether it has not responded for a day.
    pub gone: bool,
    /// Whether the user is moving away from it.
    pub moving: bool,
    /// The number of the user's files that its operator has removed.
    pub removed_files: u64,
    /// Its multiaddrs.
    pub addresses: Vec<String>,
}

/// The mirror of an invitation, which the user can take.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct MirrorOffer {
    /// Its domain name, or else its IP address.
    pub name: String,
}

impl MirrorOffer {
    /// The mirror of a pairing code.
    #[must_use]
    pub fn of(code: &PairingCode) -> Self {
        let mut addresses = code.addresses.iter();
        let host = || Some(code.addresses.first()?.split('/').nth(2)?.to_owned());
        Self {
            name: addresses
                .find_map(|one| domain(one))
                .or_else(host)
                .unwrap_or_default(),
        }
    }
}

/// The host of a WebSocket address, with the port if that is unusual.
pub(crate) fn domain(address: &str) -> Option<String> {
    match Vec::from_iter(address.split('/')).as_slice() {
        [_, _, host, _, "443", "tls", "ws", ..] => Some((*host).to_owned()),
        [_, _, host, _, port, "tls", "ws", ..] => Some(format!("{host}:{port}")),
        _ => None,
    }
}

/// What a mirror does not keep.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum NotBackedUp {
    /// Messages, drafts and settings: it keeps no backup of this device.
    Messages,
    /// Some files of messages, for which it has no room.
    Files,
}

impl HostingView {
    /// The mirror that has the most.
    #[must_use]
    pub fn best(&self) -> Option<&HostView> {
        self.hosts.iter().min_by_key(|host| {
            let lacks_backup = host.not_backed_up == Some(NotBackedUp::Messages);
            (host.state, lacks_backup, host.not_backed_up.is_some())
        })
    }
}

/// This device's backup on a mirror.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct HostBackup {
    /// Whether it is kept up to date. It never is while the vault is off.
    pub enabled: bool,
    /// When it was last updated (RFC 3339).
    pub created: Option<String>,
    /// If the operator has removed the user: until when it can be restored (RFC 3339).
    pub expires: Option<String>,
    /// Whether it has everything that it is meant to have, and the mirror responds.
    pub current: bool,
    /// Whether an update is still to come, or files of messages are being copied.
    pub pending: bool,
    /// Why the last attempt failed.
    pub problem: Option<String>,
    /// The kind of problem, if it is one of these.
    pub cause: Option<BackupCause>,
    /// How many files of messages it lacks, because the mirror has no room for them.
    pub skipped_files: u32,
}

/// Why a backup was not updated.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum BackupCause {
    /// The transfer broke off, and is repeated soon.
    Interrupted,
    /// This data directory is a copy that is older than the mirror's backup, which stays until the user asks for a new one.
    Stale,
}

/// A backup that the recovery phrase has found.
#[derive(Clone, Debug)]
pub struct KeptBackup {
    /// The device that made it.
    pub device: Account,
    /// When.
    pub created: Millis,
    /// Its bytes.
    pub size: u64,
    /// The number of messages in it.
    pub messages: u64,
}

impl fmt::Display for KeptBackup {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{} ({}, {} kB, messages: {})",
            self.device,
            rfc3339(self.created),
            self.size / 1_000,
            self.messages
        )
    }
}

/// A mirror-only node.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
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
    /// Its HTTPS server.
    pub https: Option<HttpsStatus>,
    /// How many guests each user may invite.
    pub allowance: u32,
    /// Visitors' reports, oldest first.
    pub reports: Vec<PageReport>,
    /// What its front page says.
    pub front_page: FrontPage,
    /// Visitors' requests to join, oldest first.
    pub requests: Vec<JoinRequest>,
    /// The name and port of the TURN server for which it hands out credentials.
    pub turn: Option<String>,
}

/// The HTTPS server of a mirror.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct HttpsStatus {
    /// Its URL, without a final slash.
    pub origin: String,
    /// The URL of the browser app, once it can be opened.
    pub app: Option<String>,
    /// When its certificate expires (RFC 3339); null behind a proxy.
    pub expires: Option<String>,
    /// Why the certificate is missing or was not renewed.
    pub problem: Option<String>,
}

impl HttpsStatus {
    /// The URL of TURN over TLS on its port. Behind a proxy, which takes only HTTP, there is none.
    pub(crate) fn turn_url(&self) -> Option<String> {
        let url = url::Url::parse(&self.origin)
            .ok()
            .filter(|_| self.expires.is_some())?;
        let name = url.host_str()?;
        let port = url.port_or_known_default()?;
        Some(format!("turns:{name}:{port}?transport=tcp"))
    }

    /// Its `problem` while it waits for a first certificate, and nothing has failed.
    pub const ISSUING: &str = "the first certificate has not been issued yet";

    /// Whether that is so.
    #[must_use]
    pub fn is_issuing(&self) -> bool {
        self.problem.as_deref() == Some(Self::ISSUING)
    }

    /// Its origin, unless the first certificate is still missing. Links must not lead there before.
    pub(crate) fn working_origin(self) -> Option<String> {
        (self.expires.is_some() || self.problem.is_none()).then_some(self.origin)
    }
}

/// What a mirror finds when it connects to its own name. A check that could not be made is `None`.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct HttpsCheck {
    /// Whether the name leads to it.
    pub name: Option<Result<String, String>>,
    /// Whether the port answers.
    pub port: Option<Result<String, String>>,
    /// Whether the certificate is valid.
    pub certificate: Option<Result<String, String>>,
    /// Whether the browser app is offered, and its name leads to it.
    #[serde(default)]
    pub app: Option<Result<String, String>>,
}

/// A visitor's report of a public page.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct PageReport {
    /// Its number.
    pub id: u32,
    /// The page's URL.
    pub page: String,
    /// What the visitor wrote.
    pub reason: String,
    /// When (RFC 3339).
    pub date: String,
}

/// A user of this mirror.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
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
    /// The bytes that count toward their quota.
    pub used: u64,
    /// What they are.
    pub usage: Usage,
    /// The limit of those bytes.
    pub quota: u64,
    /// Whether some of their feed does not fit.
    pub over_quota: bool,
    /// Their handle.
    pub handle: Option<String>,
    /// For a guest, the user whose allowance has admitted them.
    pub sponsor: Option<Account>,
    /// Whether they have asked to be listed.
    pub listed: bool,
    /// Whether they operate the mirror from their own app.
    pub operator: bool,
}

/// A new pairing code.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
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
pub struct AlertsView {
    /// Whether alerts are on.
    pub enabled: bool,
    /// The ntfy server's host. The topic is a secret and is not shown.
    pub server: Option<String>,
    /// Why the last alert failed.
    pub problem: Option<String>,
    /// Why a mirror's last alert could not be sent.
    pub mirror_problem: Option<String>,
    /// The browsers that get alerts by Web Push.
    pub browsers: Vec<Browser>,
    /// The `applicationServerKey` to subscribe with, as Base64url.
    pub push_key: Option<String>,
}

/// A Web Push subscription.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct Browser {
    /// The first 16 hexadecimal digits of the SHA-256 of its endpoint.
    pub id: String,
    /// The host of its push service.
    pub server: String,
}

/// The state of a mirror, from best to worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum HostState {
    /// It has everything, including a current backup unless `not_backed_up` says otherwise.
    Synced,
    /// It has the feed, but a reply, friend request or message has not left this device, or the backup has failed.
    Undelivered,
    /// It is still downloading, or the backup lacks recent changes.
    Syncing,
    /// It lacks media or text that exceeds the user's quota.
    OverQuota,
    /// It has the text, but has stopped downloading media.
    Full,
    /// It refuses new posts, because its clock or this computer's is wrong.
    WrongClock,
    /// It does not respond.
    Unreachable,
    /// It runs an older version, which its operator has to upgrade.
    Outdated,
    /// It refuses this device.
    Revoked,
    /// Its operator has removed the user.
    Removed,
}

impl HostPairing {
    pub(crate) fn new(code: &PairingCode, expires: Millis) -> Self {
        let is_private =
            |text: &String| text.parse().is_ok_and(|one: Address| !is_public(one.ip()));
        Self {
            works_outside_lan: !code.addresses.iter().all(is_private),
            code: code.to_string(),
            expires: rfc3339(expires),
        }
    }
}

impl fmt::Debug for HostPairing {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("HostPairing").finish_non_exhaustive()
    }
}

/// What a mirror's operator says on its front page. All of it is plain text.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct FrontPage {
    /// The mirror's name.
    pub name: String,
    /// Its rules.
    pub rules: String,
    /// How to reach its operator.
    pub contact: String,
    /// Whether visitors can ask to join.
    pub ask_to_join: bool,
}

/// A visitor's unanswered request to join a mirror. Nothing proves its name.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct JoinRequest {
    /// Its ID.
    pub id: String,
    /// The name that the visitor gives.
    pub name: String,
    /// What they wrote.
    pub message: String,
    /// When (RFC 3339).
    pub date: String,
}
