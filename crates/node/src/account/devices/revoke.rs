//! Device revocation: the wallet signs a record for the next epoch with the feed to preserve, and
//! reauthorizes the remaining devices. The signed data takes effect once a source has answered (decision 0073).

use std::collections::BTreeSet;

use data_encoding::HEXLOWER;
use ourspace_e2ee::message::Approval;
use ourspace_protocol::{
    account::Account,
    eip712::TypedData,
    feed::set::Changes,
    grant::{Grant, SignedGrant},
    heads::Heads,
    host::Blob,
    limits,
    record::{Record, SignedRecord},
    signature::{Scheme, Signature},
    time::{MAX_MILLIS, Millis},
    verify::{Context, KnownGrants, Verified, verify, verify_grant},
};
use ourspace_store::StoreError;
use ourspace_wallet::{
    SecretKey,
    elsewhere::{self, ElsewhereError},
};

use super::{Consent, DeviceState, DevicesError, state};
use crate::{
    account::{self, check_grant, draft_grant, forget, remember, sign_grant},
    home::{Home, catch_up::transitions, held::Scope},
    identity::{
        Identity,
        device_trust::{self, DeviceApproval, OwnDevices},
        new_grants, vault,
    },
    people::friends::roster::Roster,
    publishing::{
        clearance::{Clearance, Heard},
        publish::{When, publish_as},
    },
    waiting::{self, DeviceRevocation, Memberships},
};

/// Setting key for a pending revocation: the device, and the hex-encoded record with an all-zero
/// signature.
const REVOCATION: &str = "node.revocation";

/// The data that the wallet signs to revoke a device.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Revocation {
    /// The device to revoke.
    pub device: Account,
    /// The other devices that it ends, such as those whose earlier revocation is still waiting.
    leaving: Vec<Account>,
    /// The record of the next epoch, with the feed to keep.
    pub record: Record,
    /// New grants for the remaining devices, this one first.
    pub grants: Vec<Grant>,
}

/// Drafts the revocation of `device` and stores it until it is signed. Repeated calls return the
/// same draft unless something was published in between.
pub fn draft_revocation(
    home: &Home,
    device: Account,
    now: Millis,
) -> Result<Revocation, DevicesError> {
    let draft = draft(home, device, &[], now)?;
    if let Some(waiting) = stored_draft(home, device)?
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
pub fn may_revoke(home: &Home, device: Account, now: Millis) -> Result<(), DevicesError> {
    draft(home, device, &[], now).map(drop)
}

fn draft(
    home: &Home,
    device: Account,
    more: &[Account],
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
    let leaving = [own.leaving(), more].concat();
    let again = |device| draft_grant(account, device, successor, epoch + 1, timestamp);
    let staying = granted.by_ref().filter(|grant| {
        let others = grant.device != this && grant.device != device;
        others
            && state(grant, epoch, now) == DeviceState::Valid
            && own.approval(grant.device) != DeviceApproval::Denied
            && !leaving.contains(&grant.device)
    });
    let staying = staying.map(|grant| again(grant.device));
    let grants = std::iter::once(again(this)).chain(staying).collect();
    Ok(Revocation {
        device,
        leaving,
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

/// The draft for `device` that awaits an external wallet, if any.
fn stored_draft(home: &Home, device: Account) -> Result<Option<Revocation>, DevicesError> {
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
        leaving: OwnDevices::load(reader.private()?, home.account()?)?
            .leaving()
            .to_vec(),
        record: record.record,
        grants: grants.filter(|grant| grant.epoch == epoch).collect(),
    }))
}

/// Revokes a device without asking any source, so only the posts on this device remain. Returns the signed
/// grants, this device's first.
///
/// # Errors
/// [`DevicesError`]; nothing is revoked.
pub fn revoke(
    home: &Home,
    revocation: &Revocation,
    consent: Consent<'_>,
    now: Millis,
) -> Result<Vec<Verified<SignedGrant>>, DevicesError> {
    let clearance = Clearance::new(Scope::Friends, Heard::Everything);
    apply(home, &sign(revocation, consent, now)?, clearance, now)
}

/// Signs the revocation of `device` with the account key, or collects the signatures of its stored draft.
pub(crate) fn prepare(
    home: &Home,
    device: Account,
    consent: Consent<'_>,
    now: Millis,
) -> Result<(Revocation, DeviceRevocation), DevicesError> {
    let current = draft(home, device, &[], now)?;
    let revocation = match consent {
        Consent::Key(_) => current,
        Consent::Signatures(_) => {
            stored_draft(home, device)?.ok_or(DevicesError::NothingPending)?
        }
    };
    let signed = sign(&revocation, consent, now)?;
    Ok((revocation, signed))
}

/// Signs the revocation of the devices that this one replaces. The `friends` stay confirmed.
pub(crate) fn prepare_replacement(
    home: &Home,
    lost: &[Account],
    friends: Memberships,
    key: &SecretKey,
    now: Millis,
) -> Result<DeviceRevocation, DevicesError> {
    let (device, more) = lost.split_first().ok_or(DevicesError::NothingPending)?;
    let signed = sign(&draft(home, *device, more, now)?, Consent::Key(key), now)?;
    Ok(DeviceRevocation { friends, ..signed })
}

/// The memberships that this device trusts.
pub(crate) fn confirmed_memberships(home: &Home, own: Account) -> Result<Memberships, StoreError> {
    let reader = home.store().read()?;
    let roster = Roster::load(reader.private()?, own)?;
    let all = roster.accounts().into_keys();
    let all = all.flat_map(|account| roster.memberships_of(account));
    let confirmed = all.filter(|one| roster.is_confirmed(one));
    Ok(confirmed
        .map(|one| (one.account, one.audience, one.changed))
        .collect())
}

/// The record and this device's new grant must be signed; other devices can be renewed later.
fn sign(
    revocation: &Revocation,
    consent: Consent<'_>,
    now: Millis,
) -> Result<DeviceRevocation, DevicesError> {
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
    let others = revocation.leaving.iter().copied();
    let others = others.filter(|device| *device != revocation.device);
    let epoch = revocation.record.epoch;
    Ok(DeviceRevocation {
        devices: std::iter::once(revocation.device).chain(others).collect(),
        record: Blob(record.get().to_bytes()),
        grants: Vec::from_iter(grants.iter().map(|grant| Blob(grant.get().to_bytes()))),
        vault: match consent {
            Consent::Key(key) => Some(vault::Secret::derive(key, epoch)?),
            Consent::Signatures(_) => None,
        },
        friends: BTreeSet::new(),
    })
}

/// Begins the new epoch with the feed as it is now, and returns the grants of the devices that stay.
pub(crate) fn apply(
    home: &Home,
    signed: &DeviceRevocation,
    clearance: Clearance,
    now: Millis,
) -> Result<Vec<Verified<SignedGrant>>, DevicesError> {
    let mut identity = Identity::load(home)?;
    let own = identity.account;
    let context = Context {
        // It was checked against the clock when it was signed.
        now: MAX_MILLIS,
        highest_epoch: 0,
    };
    let record = verify(&signed.record.0, context, &mut KnownGrants::new())?;
    let epoch = record.record().epoch;
    let grants = signed.grants.iter();
    let grants = grants.map(|grant| verify_grant(&grant.0, &mut KnownGrants::new()));
    let mut grants = grants.collect::<Result<Vec<_>, _>>()?;
    let this = identity.device.address();
    let renewed = grants.iter().find(|one| one.get().grant.device == this);
    identity.grant = renewed.ok_or(DevicesError::Superseded)?.clone();
    home.store().write(|writer| {
        clearance.redeem(writer, Heard::Everything)?;
        let known = OwnDevices::load(writer.private(), own)?;
        if known.epoch >= epoch {
            return Err(DevicesError::Superseded);
        }
        grants.retain(|one| known.approval(one.get().grant.device) != DeviceApproval::Denied);
        writer.put_record(&record)?;
        for grant in &grants {
            writer.put_grant(grant)?;
            forget(writer, grant.get().grant.device)?;
        }
        for &device in &signed.devices {
            forget(writer, device)?;
            // The account key could grant it again, dated like the devices that stay.
            let approved = false;
            device_trust::decide(
                writer,
                Approval {
                    device,
                    epoch,
                    approved,
                },
            )?;
        }
        // The local feed is the one that the revocation preserves.
        writer.feed_is_current(own)?;
        transitions::revoked(writer)?;
        let others = grants.iter().filter(|one| one.get().grant.device != this);
        let changes = Changes {
            items: others
                .filter_map(|one| new_grants::carrier(one.get(), now))
                .collect(),
            ..Changes::default()
        };
        let has_changed = writer.root(own)?.map(|root| root.cid) != Some(record.record().root);
        if has_changed || !changes.is_empty() {
            // This is no longer the feed that the wallet signed, so this device supersedes that version at once.
            let includes = &[record.digest()];
            let when = When {
                includes,
                ..When::at(now)
            };
            publish_as(writer, &identity, when, None, |_| Ok(changes))?;
        }
        writer.put_outgoing(&record, None)?;
        if let Some(secret) = &signed.vault {
            secret.store(writer, own, epoch)?;
        }
        waiting::remove_device_revocations(writer)?;
        Ok(writer.remove_setting(REVOCATION)?)
    })?;
    if let Err(error) = waiting::track_all_revocations(home, now) {
        tracing::debug!(%error, "the running node will revoke the device in your communities");
    }
    Ok(grants)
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
