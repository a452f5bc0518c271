//! The account summary and warnings shown to the user.

use crate::identity::{
    device_trust::{self, DeviceApproval, OwnDevices},
    successors,
};
use crate::{
    home::{DAMAGED, copies, stale},
    identity::{forks, vault},
};
use ourspace_e2ee::message::AudienceId;
use ourspace_protocol::{
    account::Account,
    grant::Grant,
    time::{Millis, rfc3339},
};
use ourspace_protocol::{heads::Heads, limits::CLOCK_SKEW};
use ourspace_wallet::fingerprint::fingerprint;
use schemars::JsonSchema;
use serde::Serialize;

use crate::{
    account::way_to_renew,
    home::Home,
    identity::{
        Identity, IdentityError, RENEW_AHEAD, device_key_of, grant_of,
        orphaned_posts::left_out,
        restore_guard::{Behind, behind},
    },
};

/// Where the account's key is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum WalletPlace {
    /// In the local password-protected keystore.
    Here,
    /// In an external wallet or on another device.
    Elsewhere,
}

/// A grant, formatted for display.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct GrantView {
    /// Issue time (RFC 3339).
    #[schemars(extend("format" = "date-time"))]
    pub issued: String,
    /// Expiry time (RFC 3339).
    #[schemars(extend("format" = "date-time"))]
    pub expires: String,
    /// The account's epoch.
    pub epoch: u64,
    /// Whether it has expired or expires within 30 days.
    pub renew_soon: bool,
}

impl GrantView {
    /// Describes `grant` as of `now`.
    #[must_use]
    pub fn of(grant: &Grant, now: Millis) -> Self {
        Self {
            issued: rfc3339(grant.issued_at),
            expires: rfc3339(grant.expires_at),
            epoch: grant.epoch,
            renew_soon: now.saturating_add(RENEW_AHEAD) >= grant.expires_at,
        }
    }
}

/// A summary of the local account and device.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Whoami {
    /// The account address (EIP-55).
    pub account: Account,
    /// The account as a DID.
    #[schemars(pattern("^did:pkh:eip155:1:0x[0-9A-Fa-f]{40}$"))]
    pub did: String,
    /// Six verification words derived from the address, for reading aloud.
    pub fingerprint: String,
    /// This machine's device key.
    pub device: Account,
    /// Where the account's key is.
    pub wallet: WalletPlace,
    /// This device's authorization to publish.
    pub grant: GrantView,
    /// Root of the feed's newest version (CIDv1, base32); null if there is none yet.
    #[schemars(with = "Option<ourspace_protocol::dag::Cid>")]
    pub root: Option<String>,
    /// When that version was signed (Unix milliseconds).
    pub timestamp: Option<Millis>,
}

/// Summarizes the local account and device.
///
/// # Errors
/// [`IdentityError`].
pub fn whoami(home: &Home, now: Millis) -> Result<Whoami, IdentityError> {
    let identity = Identity::load(home)?;
    let heads = home.store().read()?.heads(identity.account)?;
    let newest = heads.newest().map(|head| head.record());
    let wallet = if home.keystore_path().exists() {
        WalletPlace::Here
    } else {
        WalletPlace::Elsewhere
    };
    Ok(Whoami {
        account: identity.account,
        did: identity.account.did(),
        fingerprint: fingerprint(&identity.account),
        device: identity.device.address(),
        wallet,
        grant: GrantView::of(&identity.grant.get().grant, now),
        root: newest.map(|record| record.root.to_string()),
        timestamp: newest.map(|record| record.timestamp),
    })
}

/// One-sentence warnings that need the user's attention soon. Usually empty.
///
/// # Errors
/// [`IdentityError`] if the data directory cannot be read.
pub fn warnings(home: &Home, now: Millis) -> Result<Vec<String>, IdentityError> {
    let account = home.account()?;
    let device = device_key_of(home)?.address();
    let mut warnings = Vec::new();
    let Some(grant) = grant_of(home, account, device)? else {
        return Ok(warnings);
    };
    let grant = &grant.get().grant;
    let ends = rfc3339(grant.expires_at);
    let way = way_to_renew(home, device)?;
    if now > grant.expires_at {
        warnings.push(format!(
            "this device's authorization expired on {ends}; what it already published stays \
             valid. To publish again, {way}"
        ));
    } else if GrantView::of(grant, now).renew_soon {
        let left = left(grant.expires_at - now);
        warnings.push(format!(
            "this device's authorization expires in {left}, on {ends}; {way}"
        ));
    }
    warnings.extend(restore_warnings(home, now)?);
    warnings.extend(crate::people::friends::view::warning(
        home.store().read()?.private()?,
        account,
    )?);
    let epoch = home.store().read()?.heads(account)?.epoch();
    if grant.epoch < epoch {
        warnings.push(format!(
            "a device on this account was revoked. If it was not this one, resume publishing with \
             the confirmation code shown for this device during the revocation (`ourspace device \
             join --answer ANSWER`); otherwise {way}. Posts that exist only on this device stay \
             here, and while there are any, it does not sync from your other devices"
        ));
    }
    if behind(home)? == Some(Behind::Own) {
        warnings.push(
            "this data directory was restored from a backup, so publishing is paused until your \
             node has checked for newer posts; leave it running (`ourspace`). If you are sure \
             there are none, run `ourspace publish --as-here`"
                .to_owned(),
        );
    }
    warnings.extend(security_warnings(home, grant, now)?);
    for folder in left_out(home) {
        let folder = folder.display();
        warnings.push(format!(
            "some posts were removed from your feed when a device was revoked. They are saved in \
             {folder}; run `ourspace import {folder}` to restore them. Delete the folder \
             afterward, or if they are not yours"
        ));
    }
    Ok(warnings)
}

/// What a copy, a restore or damage asks of the user.
fn restore_warnings(home: &Home, now: Millis) -> Result<Vec<String>, IdentityError> {
    let reader = home.store().read()?;
    let private = reader.private()?;
    let is_copy = copies::is_copy(home.store())?;
    let own = home.account()?;
    let vault_epoch = private.vault_secret()?.map(|(epoch, _)| epoch);
    let epoch = reader.heads(own)?.epoch();
    let is_vault_locked = stale::get(private)?.is_some()
        && !vault::is_off(private)?
        && vault_epoch.is_some_and(|one| one < epoch);
    let all = [
        (
            is_copy,
            "this data directory was copied or restored, and may lack your latest posts and removals. New \
             posts stay on this computer, and friends get no keys, until your node has caught up; leave it running \
             (`ourspace`). If you are sure that nothing is missing, run `ourspace held resume`",
        ),
        (
            is_vault_locked,
            "a device was revoked after this data directory was saved, so it cannot read your later friends, \
             groups and friends-only posts yet; run `ourspace device renew`",
        ),
        (
            forks::has_rival(private, now)?,
            "another copy of this data directory is in use, so messages may reach only one of them. Stop \
             one; to use two computers, link the second with `ourspace device join`",
        ),
        (
            !is_copy && stale::holds_group_messages(private)?,
            "your groups may have removed members since this data directory was saved, so your messages to \
             them wait until a member is online; if you are sure that they have not, run `ourspace held resume`",
        ),
        (
            !super::held::all(private)?.is_empty(),
            "some items were waiting to be sent when this data directory was saved, and you may have \
             canceled them since; review them with `ourspace held`",
        ),
        (
            reader.setting::<bool>(DAMAGED)?.is_some(),
            "the last backup found damaged data, which it may contain too; run `ourspace repair`, then back up again",
        ),
    ];
    Ok(all
        .into_iter()
        .filter(|(applies, _)| *applies)
        .map(|(_, text)| text.to_owned())
        .collect())
}

/// The warnings about the clock, unapproved devices and successors.
fn security_warnings(
    home: &Home,
    grant: &Grant,
    now: Millis,
) -> Result<Vec<String>, IdentityError> {
    let reader = home.store().read()?;
    let own = grant.account;
    let mut warnings = Vec::new();
    let private = reader.private()?;
    let authorized = Some(grant.issued_at).filter(|at| *at > now.saturating_add(CLOCK_SKEW));
    if let Some(last) = signed_ahead(&private.heads(own)?, grant.device, now).or(authorized) {
        warnings.push(format!(
            "this device last signed on {}, which is ahead of the clock, so it publishes nothing. \
             If the clock is right now, run `ourspace repair --clock`",
            rfc3339(last)
        ));
    }
    let devices = OwnDevices::load(private, own)?;
    for device in device_trust::devices(private, own, devices.epoch)?.into_keys() {
        match devices.entry(device).map(|one| one.state) {
            Some(DeviceApproval::Pending) => warnings.push(format!(
                "a new device has joined your account. If it is yours, run `ourspace device \
                 approve {device}`. If not, run `ourspace device deny {device}` and `ourspace \
                 recover`: someone has your recovery phrase"
            )),
            Some(DeviceApproval::Denied) => warnings.push(format!(
                "the denied device {device} can still publish and read new messages; revoke it, \
                 and see `ourspace recover`"
            )),
            _ => {}
        }
    }
    let pinned = private.commitment(own)?.map(|one| one.hash);
    if grant.successor_hash != [0; 32] && pinned.is_some_and(|hash| hash != grant.successor_hash) {
        warnings.push("this account already had a successor phrase, and only that one can recover it; ignore the one that this device showed, and run `ourspace device renew`".to_owned());
    }
    for moved in successors::all(private)?
        .into_iter()
        .filter(|one| one.is_suspended())
    {
        let account = moved.account;
        if moved.is_own {
            if !moved.is_proven() && reader.root(account)?.is_some() {
                warnings.push(format!("no known record of {account} names this account as its successor; check the address and the successor phrase that you recovered with"));
            }
        } else if account == own {
            warnings.push("this account was recovered with a successor phrase, and its followers have moved on; see `ourspace moves`".to_owned());
        } else if moved.was_contact
            || private
                .membership(account, AudienceId::FRIENDS)?
                .is_some_and(|one| one.active)
        {
            warnings.push(format!("{account} has moved, and gets no friends-only posts or messages; see `ourspace moves`"));
        }
    }
    Ok(warnings)
}

/// The time of a device's last record, if that is too far ahead for it to sign another.
pub(crate) fn signed_ahead(heads: &Heads, device: Account, now: Millis) -> Option<Millis> {
    let last = heads
        .iter()
        .find(|head| head.signer() == device)?
        .record()
        .timestamp;
    (last > now.saturating_add(CLOCK_SKEW)).then_some(last)
}

/// Formats a remaining time in its largest whole unit: days, hours or minutes.
fn left(time: Millis) -> String {
    let minutes = time / 60_000;
    let (number, unit) = match (minutes / (24 * 60), minutes / 60) {
        (0, 0) => (minutes, "minute"),
        (0, hours) => (hours, "hour"),
        (days, _) => (days, "day"),
    };
    let plural = if number == 1 { "" } else { "s" };
    format!("{number} {unit}{plural}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn time_left_is_formatted_in_days_hours_or_minutes() {
        const HOUR: Millis = 3_600_000;
        assert_eq!(left(30 * 24 * HOUR), "30 days");
        assert_eq!(left(47 * HOUR), "1 day");
        assert_eq!(left(24 * HOUR - 1), "23 hours");
        assert_eq!(left(HOUR), "1 hour");
        assert_eq!(left(HOUR - 1), "59 minutes");
        assert_eq!(left(0), "0 minutes");
    }
}
