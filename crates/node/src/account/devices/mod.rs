//! Device management: listing, authorizing and revoking the devices that may publish.
//!
//! A device cannot issue grants. Every change needs the account's wallet: either a local key, or an
//! external wallet that signs the request shown to it ([`Consent`]).

mod join;
mod revoke;

use ourspace_e2ee::message::Approval;
use ourspace_protocol::{
    account::Account,
    grant::{Grant, SignedGrant},
    limits,
    time::{Millis, rfc3339},
    verify::{Refusal, Verified},
};
use ourspace_store::{Reader, StoreError};
use ourspace_wallet::{
    SecretKey,
    elsewhere::{self, ElsewhereError},
    fingerprint::fingerprint,
    join::{JoinError, encode_answer},
};
use schemars::JsonSchema;
use serde::Serialize;

use crate::{
    account::{self, InitError, check_grant, draft_grant, forget, pending, remember, sign_grant},
    home::{Home, HomeError},
    identity::{
        Identity, IdentityError, device_key_of,
        device_trust::{self, OwnDevices, Return},
        vault,
    },
    publishing::publish::PublishError,
};

pub use crate::identity::device_trust::DeviceApproval;
pub(crate) use join::join_with;
pub use join::{Joined, ask_no_more, ask_to_join, confirmation_code, join};
pub use revoke::{Revocation, draft_revocation, may_revoke, revoke};
pub(crate) use revoke::{
    apply as apply_revocation, confirmed_memberships, prepare as prepare_revocation,
    prepare_replacement, sign_record,
};

/// A device operation failed. Nothing was changed.
#[derive(Debug, thiserror::Error)]
pub enum DevicesError {
    #[error(transparent)]
    Identity(#[from] IdentityError),
    #[error(transparent)]
    Init(#[from] InitError),
    #[error(transparent)]
    Join(#[from] JoinError),
    #[error(transparent)]
    Elsewhere(#[from] ElsewhereError),
    /// The signed data is invalid.
    #[error("the signed data is not valid ({0}); check this computer's clock")]
    Refused(#[from] Refusal),
    /// The account has as many devices as readers accept.
    #[error(
        "this account already has the maximum of {} authorized devices; revoke one first with \
         `ourspace device revoke ADDRESS`",
        limits::SIGNERS
    )]
    TooMany,
    /// No grant exists for this address.
    #[error("{0} is not a known device of this account; see `ourspace device list`")]
    Unknown(Account),
    /// The device is already revoked.
    #[error("{0} is already revoked")]
    RevokedAlready(Account),
    /// A device cannot revoke itself.
    #[error(
        "{0} is this device, and revoking it here would discard what it last signed. Revoke it \
         from another device on the account; if this device's key was copied, first link a new \
         data directory (`ourspace device join`)"
    )]
    ThisDevice(Account),
    /// This device has no feed for the revocation to preserve.
    #[error(
        "this device does not have the account's feed yet, so revoking from here would discard \
         all posts; revoke from a device that has them"
    )]
    NoFeed,
    /// The epoch that a signed revocation was to begin has begun without it.
    #[error("your devices have changed since you confirmed this; revoke the device again")]
    Superseded,
    #[error(transparent)]
    Publish(#[from] PublishError),
    /// The clock is behind the newest record.
    #[error(
        "this computer's clock says {}, but the newest record was signed on {}. If the clock is wrong now, correct it. If it was wrong then, run `ourspace repair --clock` or revoke from another device on the account",
        rfc3339(*.now), rfc3339(*.newest)
    )]
    ClockBehind {
        /// The local time.
        now: Millis,
        /// When the newest record was signed.
        newest: Millis,
    },
    /// The clock is behind the device's authorization or last signature.
    #[error(
        "this computer's clock says {}, but device {device} was authorized or last signed on {}, and a new authorization cannot start before that; correct the clock and try again (nothing was changed)",
        rfc3339(*.now), rfc3339(*.last)
    )]
    ClockSetBack {
        /// The device.
        device: Account,
        /// The local time.
        now: Millis,
        /// Time of the authorization or signature.
        last: Millis,
    },
    /// The signature is for a request that was never made or has been superseded.
    #[error("nothing is waiting for this signature; run the command without --signature first")]
    NothingPending,
    /// Signatures are missing.
    #[error("the wallet's signature for the {0} is missing or does not match")]
    Missing(&'static str),
    /// The confirmation code is for an unexpected account.
    #[error("this confirmation code is for account {found}, not {expected}")]
    OtherAccount {
        /// The account in the code.
        found: Account,
        /// The account that was expected.
        expected: Account,
    },
    /// The confirmation code is older than the current grant.
    #[error("this confirmation code is older than this device's current authorization")]
    OlderAnswer,
    /// The grant in the confirmation code has expired.
    #[error("this device authorization expired on {}; request a new one", rfc3339(*.0))]
    Ended(Millis),
}

impl From<StoreError> for DevicesError {
    fn from(error: StoreError) -> Self {
        Self::Identity(error.into())
    }
}

impl From<HomeError> for DevicesError {
    fn from(error: HomeError) -> Self {
        Self::Identity(error.into())
    }
}

/// The wallet's consent.
#[derive(Debug, Clone, Copy)]
pub enum Consent<'a> {
    /// The account's key.
    Key(&'a SecretKey),
    /// Signatures from an external wallet, in any order and supported format.
    Signatures(&'a [String]),
}

/// A device's authorization state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum DeviceState {
    /// It may publish.
    Valid,
    /// Its grant has expired; what it published stays valid.
    Expired,
    /// Its epoch has been superseded, so its signatures are no longer accepted.
    Revoked,
}

/// A device of the account.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct DeviceView {
    /// The device's address.
    pub device: Account,
    /// Six verification words derived from the device's address. Compare them on both devices.
    pub fingerprint: String,
    /// Whether it is the local device.
    pub this: bool,
    /// Its authorization state.
    pub state: DeviceState,
    /// Issue time of its grant (RFC 3339).
    #[schemars(extend("format" = "date-time"))]
    pub issued: String,
    /// Expiry time of its grant (RFC 3339).
    #[schemars(extend("format" = "date-time"))]
    pub expires: String,
    /// The epoch of its grant.
    pub epoch: u64,
    /// Whether this device sends it messages; absent once it is revoked.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub approval: Option<DeviceApproval>,
    /// When a pending device is approved without the user (RFC 3339).
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("format" = "date-time"))]
    pub approved_after: Option<String>,
    /// Whether this device, made from the recovery phrase, may have replaced it. Approve or revoke it.
    pub may_be_lost: bool,
    /// Whether its revocation waits for a source.
    pub revoking: bool,
    /// The confirmation code of the grant that it got with another device's revocation, until it has used that.
    #[serde(skip)]
    pub answer: Option<String>,
}

/// All devices with a known grant, newest grant first.
///
/// # Errors
/// [`DevicesError`] if the data directory cannot be read.
pub fn list(home: &Home, now: Millis) -> Result<Vec<DeviceView>, DevicesError> {
    let identity = Identity::load(home)?;
    let reader = home.store().read()?;
    let epoch = account::epoch(&reader, identity.account)?;
    let mut grants = reader.grants(identity.account)?;
    grants.sort_by_key(|grant| {
        let grant = &grant.get().grant;
        std::cmp::Reverse((grant.epoch, grant.issued_at, grant.device))
    });
    let own = OwnDevices::load(reader.private()?, identity.account)?;
    let heads = reader.heads(identity.account)?;
    let keys = reader.private()?.recipients_of(identity.account)?;
    let lacks_grant = |grant: &Grant| {
        let device = grant.device;
        device != identity.device.address()
            && device_trust::stayed(&heads, grant)
            && heads.iter().all(|head| head.signer() != device)
            && keys.iter().all(|key| key.device != device)
    };
    let earlier = account::problems::earlier_devices(home, reader.private()?, now)?;
    let view = |signed: &Verified<SignedGrant>| {
        let grant = &signed.get().grant;
        let approval = (grant.epoch == epoch).then(|| own.approval(grant.device));
        let seen = own.entry(grant.device).map_or(now, |one| one.seen);
        DeviceView {
            approval,
            revoking: own.leaving().contains(&grant.device),
            may_be_lost: earlier.contains(&grant.device),
            answer: lacks_grant(grant).then(|| encode_answer(signed.get())),
            approved_after: (approval == Some(DeviceApproval::Pending))
                .then(|| rfc3339(seen + device_trust::DELAY)),
            device: grant.device,
            fingerprint: fingerprint(&grant.device),
            this: grant.device == identity.device.address(),
            state: state(grant, epoch, now),
            issued: rfc3339(grant.issued_at),
            expires: rfc3339(grant.expires_at),
            epoch: grant.epoch,
        }
    };
    Ok(grants.iter().map(view).collect())
}

fn state(grant: &Grant, epoch: u64, now: Millis) -> DeviceState {
    if grant.epoch < epoch {
        DeviceState::Revoked
    } else if grant.expires_at < now {
        DeviceState::Expired
    } else {
        DeviceState::Valid
    }
}

/// Drafts the grant that authorizes `device` for another year. With `known`, the device must
/// already belong to the account.
///
/// The draft is stored until the wallet signs it, and repeated calls return the same one.
///
/// # Errors
/// [`DevicesError::TooMany`], [`DevicesError::Unknown`], [`DevicesError::ClockSetBack`].
pub fn draft(
    home: &Home,
    device: Account,
    known: bool,
    now: Millis,
) -> Result<Grant, DevicesError> {
    let grant = propose(home, device, known, now)?;
    let waiting = pending(&home.store().read()?, device)?;
    if waiting.as_ref() != Some(&grant) {
        home.store().write(|writer| remember(writer, &grant))?;
    }
    Ok(grant)
}

/// A dry run of [`draft`] that stores nothing.
///
/// # Errors
/// As [`draft`].
pub fn propose(
    home: &Home,
    device: Account,
    known: bool,
    now: Millis,
) -> Result<Grant, DevicesError> {
    let identity = Identity::load(home)?;
    let reader = home.store().read()?;
    let epoch = account::epoch(&reader, identity.account)?;
    let waiting = pending(&reader, device)?;
    if let Some(grant) = waiting.filter(|grant| grant.epoch == epoch && grant.expires_at > now) {
        return Ok(grant);
    }
    let others = reader.grants(identity.account)?;
    if known
        && !others
            .iter()
            .any(|grant| grant.get().grant.device == device)
    {
        return Err(DevicesError::Unknown(device));
    }
    let signing = others.iter().filter(|grant| {
        let grant = &grant.get().grant;
        grant.device != device && state(grant, epoch, now) == DeviceState::Valid
    });
    if signing.count() >= limits::SIGNERS {
        return Err(DevicesError::TooMany);
    }
    let begin = begin(&reader, &identity, device, now)?;
    let successor = account::commitment(&reader, identity.account)?;
    Ok(draft_grant(
        identity.account,
        device,
        successor,
        epoch,
        begin,
    ))
}

/// Start time of a new grant: now, but after the device's last grant and not before its last
/// signature. Otherwise it would expire before the old grant, or not be valid for the feed.
fn begin(
    reader: &Reader<'_>,
    identity: &Identity,
    device: Account,
    now: Millis,
) -> Result<Millis, DevicesError> {
    let too_far = |last: Millis| last > now.saturating_add(limits::CLOCK_SKEW);
    let allowed_here = identity.grant.get().grant.issued_at;
    if too_far(allowed_here) {
        return Err(DevicesError::ClockSetBack {
            device: identity.device.address(),
            now,
            last: allowed_here,
        });
    }
    let grants = reader.grants(identity.account)?;
    let heads = reader.heads(identity.account)?;
    let allowed = grants.iter().map(|grant| &grant.get().grant);
    let allowed = allowed.filter(|grant| grant.device == device);
    let signed = heads.iter().filter(|head| head.signer() == device);
    let last = allowed
        .map(|grant| grant.issued_at.saturating_add(1))
        .chain(signed.map(|head| head.record().timestamp))
        .max()
        .unwrap_or(0);
    match too_far(last) {
        true => Err(DevicesError::ClockSetBack { device, now, last }),
        false => Ok(now.max(last)),
    }
}

/// Signs a draft grant with the wallet's consent and stores it.
///
/// # Errors
/// [`DevicesError`]; the grant stays pending.
pub fn grant(
    home: &Home,
    grant: Grant,
    consent: Consent<'_>,
) -> Result<Verified<SignedGrant>, DevicesError> {
    let device = grant.device;
    let signed = match consent {
        Consent::Key(key) => sign_grant(grant, key)?,
        Consent::Signatures(texts) => {
            let text = texts
                .first()
                .ok_or(DevicesError::Missing("device authorization"))?;
            check_grant(&elsewhere::sign_grant(grant, text)?)?
        }
    };
    home.store().write(|writer| -> Result<(), StoreError> {
        let epoch = signed.get().grant.epoch;
        writer.put_grant(&signed)?;
        device_trust::decide(
            writer,
            Approval {
                device,
                epoch,
                approved: true,
            },
        )?;
        device_trust::update_return(writer, |state| {
            state.map(|state| Return {
                has_void_successor: false,
                ..state
            })
        })?;
        if let Consent::Key(key) = consent {
            vault::unlock(writer, key, epoch)?;
        }
        forget(writer, device)
    })?;
    Ok(signed)
}

/// Approves a device, so that it gets the user's messages, or objects to it.
pub(crate) fn set_approval(
    home: &Home,
    device: Account,
    approved: bool,
) -> Result<(), DevicesError> {
    let own = home.account()?;
    let this = device_key_of(home)?.address();
    home.write(|writer| {
        let epoch = device_trust::epoch(writer.private(), own)?;
        if device == this
            || !device_trust::devices(writer.private(), own, epoch)?.contains_key(&device)
        {
            return Err(DevicesError::Unknown(device));
        }
        Ok(device_trust::decide(
            writer,
            Approval {
                device,
                epoch,
                approved,
            },
        )?)
    })
}

/// Checks that a grant for `device` is awaiting a signature.
///
/// # Errors
/// [`DevicesError::NothingPending`].
pub fn waits(home: &Home, device: Account) -> Result<(), DevicesError> {
    let waiting = pending(&home.store().read()?, device)?;
    waiting.map(drop).ok_or(DevicesError::NothingPending)
}
