//! Status of a data directory: contents, device authorization and warnings.

use std::path::PathBuf;

use ourspace_protocol::{
    account::Account,
    dag::Cid,
    grant::Grant,
    limits,
    time::{Millis, rfc3339},
};
use schemars::JsonSchema;
use serde::Serialize;

use crate::{
    account,
    home::Home,
    identity::{IdentityError, RENEW_AHEAD, device_key_of, grant_of},
    publishing::site::KeptExport,
    recovery::backup::automatic,
    sync::mirror::DiskProblem,
};

/// Status of a data directory.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Status {
    /// The account address (EIP-55).
    pub account: Account,
    /// The version of the program.
    pub version: &'static str,
    /// Path of the data directory.
    pub home: PathBuf,
    /// Root of the feed; absent before anything was published.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub root: Option<Cid>,
    /// When the newest record was signed (Unix milliseconds); absent before the first.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub timestamp: Option<Millis>,
    /// Item counts and disk usage.
    #[serde(flatten)]
    pub holdings: Holdings,
    /// Number of unsent announcements.
    pub outbox: u64,
    /// This device's authorization.
    pub grant: GrantStatus,
    /// Human-readable warnings.
    pub warnings: Vec<String>,
}

/// Item counts and disk usage.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Holdings {
    /// Posts, replies, reposts, quotes.
    pub posts: u64,
    /// Likes and votes.
    pub reactions: u64,
    /// Markers left by deleted items.
    pub tombstones: u64,
    /// Stored media files; each size of an image counts as one file.
    pub media_files: u64,
    /// Total size of the media files.
    pub media_bytes: u64,
    /// Size of the database.
    pub database_bytes: u64,
}

/// Whether this device may sign.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum GrantState {
    /// The grant is valid.
    Valid,
    /// The grant is valid but expires within 30 days.
    Ending,
    /// The grant has expired.
    Ended,
    /// The grant starts in the future.
    NotYet,
    /// The account's wallet revoked the grant.
    Revoked,
    /// There is no grant, or the device key is unreadable.
    Missing,
}

/// This device's authorization.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct GrantStatus {
    /// Whether this device may sign.
    pub state: GrantState,
    /// The device key; absent when it cannot be read.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub device: Option<Account>,
    /// Expiry of the grant (RFC 3339), if there is one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("format" = "date-time"))]
    pub expires: Option<String>,
}

/// Collects the status.
///
/// # Errors
/// [`IdentityError::Home`] if there is no account or the store is unreadable. An unreadable device
/// key is only a warning.
pub fn status(home: &Home, now: Millis) -> Result<Status, IdentityError> {
    let own = home.account()?;
    let reader = home.store().read()?;
    let counts = reader.counts(own)?;
    let kept = reader.kept()?;
    let info = reader.info()?;
    let heads = reader.heads(own)?;
    let timestamp = heads.newest().map(|head| head.record().timestamp);
    let mut warnings = Vec::new();
    let grant = grant_status(home, own, now, &mut warnings)?;
    if let Some(last) = timestamp.filter(|last| *last > now.saturating_add(limits::CLOCK_SKEW)) {
        warnings.push(format!(
            "the clock says {}, but the newest record was signed at {}; correct the clock",
            rfc3339(now),
            rfc3339(last)
        ));
    }
    let disk = DiskProblem::of(home).ok().flatten();
    warnings.extend(disk.map(|problem| problem.to_string()));
    let export = KeptExport::get(&reader)?.and_then(|kept| kept.problem);
    warnings.extend(export.map(|why| format!("the exported folder is out of date: {why}")));
    let backup = automatic::schedule(&reader)?.problem;
    warnings.extend(backup.map(|why| format!("the last automatic backup failed: {why}")));
    Ok(Status {
        account: own,
        version: env!("CARGO_PKG_VERSION"),
        home: home.path().to_owned(),
        root: reader.root(own)?.map(|link| link.cid),
        timestamp,
        holdings: Holdings {
            posts: counts.posts,
            reactions: counts
                .reactions
                .saturating_sub(reader.private()?.carriers_in(own)?),
            tombstones: counts.tombstones,
            media_files: kept.files,
            media_bytes: kept.bytes,
            database_bytes: info.database_bytes,
        },
        outbox: info.outgoing,
        grant,
        warnings,
    })
}

fn grant_status(
    home: &Home,
    own: Account,
    now: Millis,
    warnings: &mut Vec<String>,
) -> Result<GrantStatus, IdentityError> {
    let device = match device_key_of(home) {
        Ok(key) => key.address(),
        Err(error) => {
            warnings.push(error.to_string());
            return Ok(GrantStatus {
                state: GrantState::Missing,
                device: None,
                expires: None,
            });
        }
    };
    let grant = grant_of(home, own, device)?;
    let grant = grant.as_ref().map(|grant| &grant.get().grant);
    let epoch = home.store().read()?.heads(own)?.epoch();
    let state = state(grant, epoch, now);
    match (state, grant) {
        (GrantState::Missing, _) => warnings.push(
            "the wallet has not authorized this device yet; sign the device authorization printed \
             by `ourspace init --wallet` or `ourspace device add`"
                .to_owned(),
        ),
        (GrantState::NotYet, Some(grant)) => warnings.push(format!(
            "the clock says {}, but this device was authorized at {}; correct the clock",
            rfc3339(now),
            rfc3339(grant.issued_at)
        )),
        _ => warnings.extend(account::warnings(home, now)?),
    }
    Ok(GrantStatus {
        state,
        device: Some(device),
        expires: grant.map(|grant| rfc3339(grant.expires_at)),
    })
}

fn state(grant: Option<&Grant>, epoch: u64, now: Millis) -> GrantState {
    let Some(grant) = grant else {
        return GrantState::Missing;
    };
    if grant.epoch < epoch {
        GrantState::Revoked
    } else if now > grant.expires_at {
        GrantState::Ended
    } else if grant.issued_at > now.saturating_add(limits::CLOCK_SKEW) {
        GrantState::NotYet
    } else if now.saturating_add(RENEW_AHEAD) >= grant.expires_at {
        GrantState::Ending
    } else {
        GrantState::Valid
    }
}
