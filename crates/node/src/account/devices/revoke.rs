//! Device revocation: the wallet signs a record for the next epoch with the feed to preserve, and
//! reauthorizes the remaining devices.

use crate::{
    home::catch_up::{CatchUp, transitions},
    identity::{
        device_trust::{self, DeviceApproval, OwnDevices},
        vault,
    },
};
use data_encoding::HEXLOWER;
use ourspace_e2ee::message::Approval;
use ourspace_protocol::{
    account::Account,
    eip712::TypedData,
    grant::{Grant, SignedGrant},
    heads::Heads,
    limits,
    record::{Record, SignedRecord},
    signature::{Scheme, Signature},
    time::Millis,
    verify::{Context, KnownGrants, Verified, verify},
};
use ourspace_store::{StoreError, Writer};
use ourspace_wallet::elsewhere::{self, ElsewhereError};

use super::{Consent, DeviceState, DevicesError, state};
use crate::{
    account::{self, check_grant, draft_grant, forget, remember, sign_grant},
    home::Home,
    identity::Identity,
};

/// Setting key for a pending revocation: the device, and the hex-encoded record with an all-zero
/// signature.
const REVOCATION: &str = "node.revocation";

/// The posts that a revocation preserves.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Keep {
    /// The newest, which must have synced to this device.
    Newest,
    /// Those on this device, even if newer ones exist.
    AsHere,
}

/// The data that the wallet signs to revoke a device.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Revocation {
    /// The device to revoke.
    pub device: Account,
    /// The record of the next epoch, with the feed to keep.
    pub record: Record,
    /// New grants for the remaining devices, this one first.
    pub grants: Vec<Grant>,
}

/// Drafts the revocation of `device` and stores it until it is signed. Repeated calls return the
/// same draft unless something was published in between.
pub fn draft_revocation(
    home: &Home,
    (device, keep): (Account, Keep),
    now: Millis,
) -> Result<Revocation, DevicesError> {
    let draft = draft(home, device, keep, now)?;
    if let Some(waiting) = waiting(home, device)?
        && waiting.record.epoch == draft.record.epoch
        && waiting.record.root == draft.record.root
        && waiting.record.parents == draft.record.parents
    {
        return Ok(waiting);
    }
    let others = account::waiting(&home.store().read()?)?;
    home.store().write(|writer| {
        // Discard grants from another device's abandoned revocation, so they are not signed too.
        for grant in others.iter().filter(|one| one.epoch == draft.record.epoch) {
            forget(writer, grant.device)?;
        }
        for grant in &draft.grants {
            remember(writer, grant)?;
        }
        let unsigned = SignedRecord {
            record: draft.record.clone(),
            scheme: Scheme::TypedData,
            signature: Signature([0; 64]),
            grant: None,
        };
        let bytes = HEXLOWER.encode(&unsigned.to_bytes());
        writer.put_setting(REVOCATION, &(device, bytes))
    })?;
    Ok(draft)
}

/// Checks that a revocation is allowed, before the user is asked for a password.
///
/// # Errors
/// As [`draft_revocation`].
pub fn may_revoke(home: &Home, options: (Account, Keep), now: Millis) -> Result<(), DevicesError> {
    let (device, keep) = options;
    draft(home, device, keep, now).map(drop)
}

fn draft(
    home: &Home,
    device: Account,
    keep: Keep,
    now: Millis,
) -> Result<Revocation, DevicesError> {
    let identity = Identity::load(home)?;
    let account = identity.account;
    let this = identity.device.address();
    if device == this {
        return Err(DevicesError::ThisDevice(device));
    }
    let reader = home.store().read()?;
    let epoch = account::epoch(&reader, account)?;
    let outdated = reader.outdated(account)?.is_some();
    if keep == Keep::Newest
        && (outdated || !CatchUp::of(home.store().read()?.private()?).may_revoke()?)
    {
        return Err(DevicesError::NotWhole(device));
    }
    let heads = reader.heads(account)?;
    let grants = reader.grants(account)?;
    let mut granted = grants.iter().map(|grant| &grant.get().grant);
    let gone = granted.clone().find(|grant| grant.device == device);
    let signs = heads.iter().any(|head| head.signer() == device);
    match gone {
        // Already revoked, but the feed that the revocation preserved is lost.
        Some(gone) if gone.epoch < epoch && outdated => {}
        Some(gone) if gone.epoch < epoch => return Err(DevicesError::RevokedAlready(device)),
        None if !signs => return Err(DevicesError::Unknown(device)),
        _ => {}
    }
    let root = reader.root(account)?.ok_or(DevicesError::NoFeed)?.cid;
    let newest = heads.newest().map_or(0, |head| head.record().timestamp);
    if newest > now.saturating_add(limits::CLOCK_SKEW) {
        return Err(DevicesError::ClockBehind { now, newest });
    }
    let timestamp = now.max(newest + 1);
    let record = Record {
        account,
        epoch: epoch + 1,
        timestamp,
        root,
        parents: heads.parents(account, &included(&heads, this, root)),
        delta: [0; 32],
        locations: (heads.newest()).map_or_else(Vec::new, |head| head.record().locations.clone()),
        grant: [0; 32],
    };
    let successor = account::commitment(&reader, account)?;
    let own = OwnDevices::load(reader.private()?, account)?;
    let again = |device| draft_grant(account, device, successor, epoch + 1, timestamp);
    let staying = granted.by_ref().filter(|grant| {
        let others = grant.device != this && grant.device != device;
        others
            && state(grant, epoch, now) == DeviceState::Valid
            && own.approval(grant.device) != DeviceApproval::Denied
    });
    let staying = staying.map(|grant| again(grant.device));
    let grants = std::iter::once(again(this)).chain(staying).collect();
    Ok(Revocation {
        device,
        record,
        grants,
    })
}

/// The heads that the preserved feed includes.
fn included(heads: &Heads, this: Account, root: ourspace_protocol::dag::Cid) -> Vec<[u8; 32]> {
    let own = heads.iter().find(|head| head.signer() == this);
    let named = own.map_or(&[][..], |own| &own.record().parents);
    let same = heads.iter().filter(|head| head.record().root == root);
    same.map(Verified::digest)
        .chain(named.iter().copied())
        .collect()
}

/// The pending revocation of `device`, if any.
fn waiting(home: &Home, device: Account) -> Result<Option<Revocation>, DevicesError> {
    let reader = home.store().read()?;
    let kept: Option<(Account, String)> = reader.setting(REVOCATION)?;
    let Some((_, hex)) = kept.filter(|(of, _)| *of == device) else {
        return Ok(None);
    };
    let bytes = HEXLOWER.decode(hex.as_bytes()).ok();
    let record = bytes.and_then(|bytes| SignedRecord::from_bytes(&bytes).ok());
    let record = record.ok_or_else(|| StoreError::Damaged {
        what: "pending revocation".to_owned(),
    })?;
    let epoch = record.record.epoch;
    let grants = account::waiting(&reader)?.into_iter();
    Ok(Some(Revocation {
        device,
        record: record.record,
        grants: grants.filter(|grant| grant.epoch == epoch).collect(),
    }))
}

/// Revokes a device with the wallet's consent. The record and this device's new grant must be
/// signed; other devices can be renewed later. Returns the signed grants, this device's first.
///
/// # Errors
/// [`DevicesError`]; nothing is revoked.
pub fn revoke(
    home: &Home,
    revocation: &Revocation,
    consent: Consent<'_>,
    now: Millis,
) -> Result<Vec<Verified<SignedGrant>>, DevicesError> {
    let record = sign_record(&revocation.record, consent, now)?;
    let mut grants = Vec::new();
    for grant in &revocation.grants {
        match consent {
            Consent::Key(key) => grants.push(sign_grant(grant.clone(), key)?),
            Consent::Signatures(texts) => {
                if let Some((scheme, signature)) = find(grant, grant.account, texts)? {
                    let grant = grant.clone();
                    grants.push(check_grant(&SignedGrant {
                        grant,
                        scheme,
                        signature,
                    })?);
                }
            }
        }
    }
    let this = revocation.grants.first().map(|grant| grant.device);
    if grants.first().map(|grant| grant.get().grant.device) != this {
        return Err(DevicesError::Missing("authorization of this device"));
    }
    home.store().write(|writer| {
        keep(writer, &record, &grants, revocation.device)?;
        // The account key could grant it again, dated like the devices that stay.
        let device = revocation.device;
        let epoch = revocation.record.epoch;
        device_trust::decide(
            writer,
            Approval {
                device,
                epoch,
                approved: false,
            },
        )?;
        match consent {
            Consent::Key(key) => vault::unlock(writer, key, epoch),
            Consent::Signatures(_) => Ok(()),
        }
    })?;
    if let Err(error) = crate::waiting::track_all_revocations(home, now) {
        tracing::debug!(%error, "the running node will revoke the device in your communities");
    }
    Ok(grants)
}

fn keep(
    writer: &Writer<'_>,
    record: &Verified<SignedRecord>,
    grants: &[Verified<SignedGrant>],
    gone: Account,
) -> Result<(), StoreError> {
    writer.put_record(record)?;
    writer.put_outgoing(record, None)?;
    for grant in grants {
        writer.put_grant(grant)?;
        forget(writer, grant.get().grant.device)?;
    }
    forget(writer, gone)?;
    // The local feed is the one that the revocation preserves.
    writer.feed_is_current(record.record().account)?;
    transitions::revoked(writer)?;
    writer.remove_setting(REVOCATION)
}

pub(crate) fn sign_record(
    record: &Record,
    consent: Consent<'_>,
    now: Millis,
) -> Result<Verified<SignedRecord>, DevicesError> {
    let (scheme, signature) = match consent {
        Consent::Key(key) => {
            let scheme = Scheme::TypedData;
            (scheme, key.sign_digest(&record.signing_hash(scheme)))
        }
        Consent::Signatures(texts) => {
            find(record, record.account, texts)?.ok_or(DevicesError::Missing("revocation"))?
        }
    };
    let signed = SignedRecord {
        record: record.clone(),
        scheme,
        signature,
        grant: None,
    };
    let context = Context {
        now: now.max(record.timestamp),
        highest_epoch: record.epoch,
    };
    Ok(verify(
        &signed.to_bytes(),
        context,
        &mut KnownGrants::new(),
    )?)
}

/// Finds the signature of `value` by `account` among `texts`.
fn find(
    value: &impl TypedData,
    account: Account,
    texts: &[String],
) -> Result<Option<(Scheme, Signature)>, ElsewhereError> {
    for text in texts {
        let signature = elsewhere::parse_signature(text)?;
        for scheme in [Scheme::TypedData, Scheme::PersonalText] {
            if value.signer(scheme, &signature) == Ok(account) {
                return Ok(Some((scheme, signature)));
            }
        }
    }
    Ok(None)
}
