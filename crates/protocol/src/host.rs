//! Pairing codes and messages of an always-on mirror (`/ourspace/host/1`, spec 15).

pub mod alerts;
pub mod attachment;
pub mod backup;
pub mod call;
mod code;
pub mod community;
pub mod invitation;
pub mod link;
pub mod pass;

use std::fmt;

use data_encoding::BASE64URL_NOPAD;
use serde::{Deserialize, Serialize, de::DeserializeOwned};

pub use self::code::{InvalidCode, PairingCode, addresses_of};
use crate::{
    account::Account,
    grant::{Grant, SignedGrant},
    hash::sha256,
    signature::Signature,
    time::Millis,
    verify::{KnownGrants, verify_grant},
};

/// Maximum size of a request or a response.
pub const MESSAGE_BYTES: usize = 128 * 1024;
/// Maximum accounts that a user can have mirrored beside their own.
pub const MAX_ACCOUNTS: usize = 500;
/// Maximum addresses of a mirror.
pub const MAX_ADDRESSES: usize = 8;

/// Bytes, which JSON holds as Base64url. `Debug` does not show them.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Blob(pub Vec<u8>);

impl Serialize for Blob {
    fn serialize<S: serde::Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        match to.is_human_readable() {
            true => to.serialize_str(&BASE64URL_NOPAD.encode(&self.0)),
            false => to.serialize_bytes(&self.0),
        }
    }
}

impl<'de> Deserialize<'de> for Blob {
    fn deserialize<D: serde::Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        match from.is_human_readable() {
            true => (String::deserialize(from)?.try_into()).map_err(serde::de::Error::custom),
            false => serde_bytes::deserialize(from).map(Self),
        }
    }
}

impl TryFrom<String> for Blob {
    type Error = data_encoding::DecodeError;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        BASE64URL_NOPAD
            .decode(text.trim_end_matches('=').as_bytes())
            .map(Self)
    }
}

impl From<Blob> for String {
    fn from(blob: Blob) -> Self {
        BASE64URL_NOPAD.encode(&blob.0)
    }
}

impl fmt::Debug for Blob {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Blob({} bytes)", self.0.len())
    }
}

/// What a device asks of its mirror. Each request replaces the device's previous one.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Request {
    /// The secret of a pairing code. Such a request only pairs.
    #[serde(skip_serializing_if = "is_default")]
    pub pair: Option<[u8; 16]>,
    /// Ends this device's use of the mirror.
    #[serde(skip_serializing_if = "is_default")]
    pub leave: bool,
    /// With `leave`: also ends the use by the account's other devices.
    #[serde(skip_serializing_if = "is_default")]
    pub all_devices: bool,
    /// The root of the user's feed on this device.
    #[serde(skip_serializing_if = "is_default")]
    pub root: String,
    /// Other accounts whose feeds and mailboxes to keep, the most important first.
    #[serde(skip_serializing_if = "is_default")]
    pub accounts: Vec<Account>,
    /// How many of the last `accounts` are no secret. The mirror guards the others' feeds (spec 8.14).
    #[serde(skip_serializing_if = "is_default")]
    pub public: usize,
    /// The ntfy topic to alert while the device is offline.
    #[serde(skip_serializing_if = "is_default")]
    pub alerts: Option<String>,
    /// The version of the device's [alert rules](alerts::Rules), while its alerts are on.
    #[serde(skip_serializing_if = "is_default")]
    pub rules: Option<Blob>,
    /// What else to do, once.
    #[serde(skip_serializing_if = "is_default")]
    pub action: Option<Action>,
}

/// The part of a request that is not repeated (spec 15.7). Each is idempotent.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Action {
    /// Claims a handle.
    Handle(String),
    /// Registers the hash of a guest code's secret.
    Invite([u8; 32]),
    /// Fetches an account's feed, for a device that reaches nobody else.
    Resolve(Account),
    /// Dials the peers of an invite link, likewise.
    Dial(Vec<String>),
    /// With `leave`: the URL to which the user's website redirects.
    Redirect(String),
    /// Replaces the device's alert rules.
    Rules(alerts::Rules),
    /// Uploads a part of the device's backup.
    Backup(backup::Part),
    /// Deletes the backups of all the user's devices.
    DeleteBackups {},
    /// Opens, polls or answers the user's link to a new device.
    Link(link::Offer),
    /// Reads or changes the files that belong to the user's backups.
    Attachment(attachment::Operation),
}

impl Action {
    /// Whether the rest of its request is ignored.
    #[must_use]
    pub fn stands_alone(&self) -> bool {
        matches!(
            self,
            Self::Rules(_)
                | Self::Backup(_)
                | Self::DeleteBackups {}
                | Self::Link(_)
                | Self::Attachment(_)
        )
    }
}

impl fmt::Debug for Request {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Request").finish_non_exhaustive()
    }
}

/// The peer IDs of the device and of the mirror.
type Peers<'a> = (&'a str, &'a str);

fn context((device, mirror): Peers<'_>) -> String {
    format!("ourspace/host/1\n{device}\n{mirror}\n")
}

/// Puts their number before some bytes.
fn with_length(bytes: &[u8]) -> Vec<u8> {
    [
        &u16::try_from(bytes.len()).unwrap_or(0).to_be_bytes(),
        bytes,
    ]
    .concat()
}

/// The reverse, and what follows.
fn split_by_length(bytes: &[u8]) -> Option<(&[u8], &[u8])> {
    let (length, rest) = bytes.split_first_chunk()?;
    rest.split_at_checked(u16::from_be_bytes(*length).into())
}

fn parse_json<T: DeserializeOwned>(json: &[u8]) -> Option<T> {
    serde_json::from_slice(json).ok()
}

/// Joins a signature, an encoded grant and a value.
fn encode(
    context: &str,
    grant: &[u8],
    value: &impl Serialize,
    sign: impl FnOnce(&[u8; 32]) -> Signature,
) -> Vec<u8> {
    encode_body(
        context,
        grant,
        &serde_json::to_vec(value).unwrap_or_default(),
        sign,
    )
}

fn encode_body(
    context: &str,
    grant: &[u8],
    body: &[u8],
    sign: impl FnOnce(&[u8; 32]) -> Signature,
) -> Vec<u8> {
    let signed = [&with_length(grant), body].concat();
    [
        &sign(&sha256(&[context.as_bytes(), &signed].concat())).0[..],
        &signed,
    ]
    .concat()
}

/// Returns the value, its signer and the encoded grant.
fn decode<'b, T>(
    context: &str,
    bytes: &'b [u8],
    parse: fn(&[u8]) -> Option<T>,
) -> Option<(T, Account, &'b [u8])> {
    let (signature, signed) = bytes.split_first_chunk()?;
    let (grant, body) = split_by_length(signed)?;
    let value = parse(body)?;
    let signer = Signature(*signature)
        .signer(&sha256(&[context.as_bytes(), signed].concat()))
        .ok()?;
    Some((value, signer, grant))
}

fn decode_from_device<T: DeserializeOwned>(context: &str, bytes: &[u8]) -> Option<(T, Grant)> {
    parse_from_device(context, bytes, parse_json)
}

/// Decodes a value whose signer is the device of its grant.
fn parse_from_device<T>(
    context: &str,
    bytes: &[u8],
    parse: fn(&[u8]) -> Option<T>,
) -> Option<(T, Grant)> {
    let (value, signer, grant) = decode(context, bytes, parse)?;
    let grant = verify_grant(grant, &mut KnownGrants::new())
        .ok()?
        .get()
        .grant
        .clone();
    (signer == grant.device).then_some((value, grant))
}

impl Request {
    /// Encodes the request for the peer IDs of the device and the mirror. No other pair can use it.
    pub fn sign(
        &self,
        grant: &SignedGrant,
        peers: Peers<'_>,
        sign: impl FnOnce(&[u8; 32]) -> Signature,
    ) -> Vec<u8> {
        let mut body = serde_json::to_vec(self).unwrap_or_default();
        if let Some(Action::Backup(part)) = &self.action {
            body.push(0);
            body.extend(with_length(&part.descriptor.0));
            body.extend(&part.data.0);
        }
        encode_body(&context(peers), &grant.to_bytes(), &body, sign)
    }

    /// The bytes of a backup follow the JSON and a zero byte, since Base64 would add a third.
    fn parse(body: &[u8]) -> Option<Self> {
        let mut parts = body.splitn(2, |byte| *byte == 0);
        let mut request: Self = parse_json(parts.next()?)?;
        if let Some(Action::Backup(part)) = &mut request.action {
            let (descriptor, data) = split_by_length(parts.next()?)?;
            (part.descriptor, part.data) = (Blob(descriptor.to_vec()), Blob(data.to_vec()));
        }
        parts.next().is_none().then_some(request)
    }

    /// Verifies a request and its grant. The caller checks whether the grant has expired or is revoked.
    #[must_use]
    pub fn verify(bytes: &[u8], peers: Peers<'_>) -> Option<(Self, Grant)> {
        parse_from_device(&context(peers), bytes, Self::parse)
            .filter(|(request, _)| request.accounts.len() <= MAX_ACCOUNTS)
    }
}

/// The bytes that count toward a user's quota.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema,
)]
#[serde(default)]
pub struct Usage {
    /// The text of their feed.
    pub text: u64,
    /// Its media.
    pub media: u64,
    /// Their backups.
    pub backups: u64,
    /// The text of the other feeds that are kept for them, and their share of their communities.
    pub other_text: u64,
    /// The cached media of those, which gives way to all the rest.
    pub other_media: u64,
    /// The limit of the sum.
    pub quota: u64,
}

impl Usage {
    /// The bytes that take precedence over media.
    #[must_use]
    pub fn without_media(&self) -> u64 {
        self.text
            .saturating_add(self.backups)
            .saturating_add(self.other_text)
    }

    /// What they leave for the user's media.
    #[must_use]
    pub fn media_limit(&self) -> u64 {
        self.quota.saturating_sub(self.without_media())
    }

    #[must_use]
    pub fn total(&self) -> u64 {
        self.without_media()
            .saturating_add(self.media)
            .saturating_add(self.other_media)
    }
}

/// A mirror's answer.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Response {
    /// Why the request had no effect. The other fields are then empty.
    #[serde(skip_serializing_if = "is_default")]
    pub refused: Option<Refusal>,
    /// Whether the mirror has all text of the requested root.
    #[serde(skip_serializing_if = "is_default")]
    pub has_root: bool,
    /// The number of the user's media files that it has.
    #[serde(skip_serializing_if = "is_default")]
    pub files: u64,
    /// Their size in bytes.
    #[serde(skip_serializing_if = "is_default")]
    pub used: u64,
    /// The limit of that size.
    #[serde(skip_serializing_if = "is_default")]
    pub quota: u64,
    /// Whether it has stopped downloading media, for lack of space or by its operator's choice.
    #[serde(skip_serializing_if = "is_default")]
    pub full: bool,
    /// Its current multiaddrs, the best first.
    #[serde(skip_serializing_if = "is_default")]
    pub addresses: Vec<String>,
    /// The port of its public web server.
    #[serde(skip_serializing_if = "is_default")]
    pub page_port: Option<u16>,
    /// Its clock.
    #[serde(skip_serializing_if = "is_default")]
    pub time: Option<Millis>,
    /// The origin of its HTTPS server.
    #[serde(skip_serializing_if = "is_default")]
    pub origin: Option<String>,
    /// The URL of the browser app that its guests use.
    #[serde(skip_serializing_if = "is_default")]
    pub app: Option<String>,
    /// The user's handle.
    #[serde(skip_serializing_if = "is_default")]
    pub handle: Option<String>,
    /// How many more guests the user may invite. `None` outside a [report](Self::is_report).
    #[serde(skip_serializing_if = "is_default")]
    pub guests: Option<u32>,
    /// For [`Action::Resolve`]: the record of the tree that it has.
    #[serde(skip_serializing_if = "is_default")]
    pub record: Option<Vec<u8>>,
    /// What counts toward the user's quota. `None` outside a report.
    #[serde(skip_serializing_if = "is_default")]
    pub usage: Option<Usage>,
    /// Whether it refuses text for lack of quota.
    #[serde(skip_serializing_if = "is_default")]
    pub over_quota: bool,
    /// How many of `files` its operator has removed.
    #[serde(skip_serializing_if = "is_default")]
    pub removed: u64,
    /// The version of the device's alert rules that it has.
    #[serde(skip_serializing_if = "is_default")]
    pub rules: Option<Blob>,
    /// Why its last alert for the device failed.
    #[serde(skip_serializing_if = "is_default")]
    pub alert_problem: Option<String>,
    /// When the device's backup, or its last increment, was made.
    #[serde(skip_serializing_if = "is_default")]
    pub backup: Option<Millis>,
    /// The number of that backup's increments.
    #[serde(skip_serializing_if = "is_default")]
    pub increments: u32,
    /// With [`Refusal::NotPaired`]: until when the backups of the removed user can be restored.
    #[serde(skip_serializing_if = "is_default")]
    pub backups_until: Option<Millis>,
    /// The account's other devices that use it.
    #[serde(skip_serializing_if = "is_default")]
    pub devices: Vec<Account>,
    /// Whether the user has deleted their backups, on any device, and has not asked for one since.
    #[serde(skip_serializing_if = "is_default")]
    pub backups_off: bool,
    /// Whether it has a much larger backup of a device that no longer uses it.
    #[serde(skip_serializing_if = "is_default")]
    pub has_orphan: bool,
    /// For a [`backup::Query`]: the descriptors, or one part. For a [`link::Claim`]: the confirmation code.
    /// For [`Action::Attachment`]: its result.
    #[serde(skip_serializing_if = "is_default")]
    pub data: Vec<Blob>,
    /// For [`Action::Link`]: the device that has scanned the code.
    #[serde(skip_serializing_if = "is_default")]
    pub claim: Option<Box<link::Claim>>,
    /// Whether it answers [calls](call).
    #[serde(rename = "calls", skip_serializing_if = "is_default")]
    pub has_calls: bool,
    /// Whether it speaks this version of the protocol. Otherwise it keeps no group, community or backup for this device.
    #[serde(rename = "logs", skip_serializing_if = "is_default")]
    pub is_current: bool,
    /// Whether the user is in its directory.
    #[serde(skip_serializing_if = "is_default")]
    pub listed: bool,
    /// If the user is its operator: the number of reports and requests to join that are open.
    #[serde(skip_serializing_if = "is_default")]
    pub operator: Option<u32>,
}

/// Fields with their defaults are left out, since the backup of each message takes a request and a response.
fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

impl Response {
    /// Whether it describes all that the mirror keeps for the user, unlike a refusal or an acknowledgement.
    #[must_use]
    pub fn is_report(&self) -> bool {
        self.time.is_some()
    }
}

/// Why a mirror refuses a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[serde(rename_all = "snake_case")]
pub enum Refusal {
    /// The pairing code is unknown, used or expired.
    #[error(
        "this pairing code was already used or has expired: run `ourspace host pair` on the mirror for a new one"
    )]
    Code,
    /// The mirror has its maximum number of users.
    #[error(
        "the mirror has no room for another user: its operator can remove one with `ourspace host remove`"
    )]
    Full,
    /// The account is not one of its users.
    #[error("the mirror no longer hosts this account: ask its operator for a new pairing code")]
    NotPaired,
    /// The device's grant is revoked or has expired.
    #[error(
        "the mirror refuses this device, whose authorization was revoked or has expired: see `ourspace device`"
    )]
    Revoked,
    /// The handle is in use or reserved, or looks like one that is.
    #[error("that handle is taken on this mirror, or looks like one that is: choose another")]
    Handle = 5,
    /// The user may invite no more guests.
    #[error(
        "you have no guest codes left: the mirror's operator can allow more with `ourspace host allowance`"
    )]
    Allowance = 6,
    /// The backup does not fit in the user's quota.
    #[error("the backup does not fit in your quota: ask the mirror's operator for more space")]
    Quota = 7,
    /// It does not fit on the mirror's disk.
    #[error("the mirror's disk is full: tell its operator")]
    Disk = 8,
    /// Any other reason.
    #[error("the mirror could not handle the request: its operator can run `ourspace doctor`")]
    #[serde(other)]
    Other = 4,
}

#[cfg(test)]
mod tests;
