//! Which of the user's devices get their history (spec 11.11).
//!
//! Anyone with the recovery phrase can authorize a device. Each other device reports it, and sends
//! it no messages until the user approves it or [`DELAY`] passes without an objection.

mod own_devices;
mod return_state;

use std::collections::BTreeMap;

use ourspace_e2ee::message::Approval;
use ourspace_protocol::{account::Account, grant::Grant, heads::Heads, time::Millis};
use ourspace_store::{Private, StoreError, Writer};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub use self::return_state::{EarlierDevices, Return};
pub(crate) use self::{
    own_devices::OwnDevices,
    return_state::{returning, returning_since, update_return},
};
use crate::identity::alerts;

const SETTING: &str = "devices.trust";
/// How long a new device waits.
pub(crate) const DELAY: Millis = 72 * 3_600_000;
/// How long a new data directory accepts the account's older devices, from the first that it sees.
const ADOPTION: Millis = 3_600_000;
const MAX_ENTRIES: usize = 256;

/// This device's time, and that of its peers.
type Times = (Millis, Option<Millis>);

/// Whether a device gets the user's messages.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "lowercase")]
pub enum DeviceApproval {
    /// Not until the user approves it, or the delay is over.
    Pending,
    /// It does.
    Approved,
    /// The user has objected.
    Denied,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Entry {
    device: Account,
    epoch: u64,
    pub(crate) state: DeviceApproval,
    /// When it was first seen.
    pub(crate) seen: Millis,
    /// Set for a decision of the user's: whether the other devices have been told.
    sent: Option<bool>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Trust {
    this: Account,
    entries: Vec<Entry>,
    /// When this device joined an account that may have had others.
    joined: Option<Millis>,
    /// When it first saw one of those.
    met: Option<Millis>,
    /// The devices whose revocation waits for a source. They get nothing new, but what they did still counts.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    leaving: Vec<Account>,
    /// Whether this device has ever used a mirror, so that having none is the user's choice.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    has_had_mirror: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    returning: Option<Return>,
}

impl Trust {
    fn new(this: Account) -> Self {
        Self {
            this,
            entries: Vec::new(),
            joined: None,
            met: None,
            leaving: Vec::new(),
            has_had_mirror: false,
            returning: None,
        }
    }

    fn entry(&self, device: Account, epoch: u64) -> Option<&Entry> {
        self.entries
            .iter()
            .find(|one| (one.device, one.epoch) == (device, epoch))
    }

    fn put(&mut self, new: Entry) {
        let is_kept = |one: &Entry| {
            (one.device, one.epoch) != (new.device, new.epoch) && one.epoch + 1 >= new.epoch
        };
        self.entries.retain(is_kept);
        self.entries.insert(0, new);
        self.entries
            .sort_by_key(|one| one.state == DeviceApproval::Pending);
        self.entries.truncate(MAX_ENTRIES);
    }

    fn store(&self, writer: &Writer<'_>) -> Result<(), StoreError> {
        writer.put_setting(SETTING, self)?;
        writer.private().recipients_changed()
    }
}

/// The account's highest epoch, by its records, grants and keys.
pub(crate) fn epoch(private: Private<'_>, own: Account) -> Result<u64, StoreError> {
    let grants = private.grants(own)?;
    let keys = private.recipients_of(own)?;
    let epochs = grants
        .iter()
        .map(|one| one.get().grant.epoch)
        .chain(keys.iter().map(|one| one.epoch));
    Ok(epochs.fold(private.heads(own)?.epoch(), u64::max))
}

/// The devices of an epoch, each with its grant if that is stored.
pub(crate) fn devices(
    private: Private<'_>,
    own: Account,
    epoch: u64,
) -> Result<BTreeMap<Account, Option<Grant>>, StoreError> {
    let keys = private
        .recipients_of(own)?
        .into_iter()
        .map(|one| (one.epoch, one.device, None));
    let ids = private
        .tox_devices_of(own)?
        .into_iter()
        .map(|one| (one.epoch, one.device, None));
    let grants = private
        .grants(own)?
        .into_iter()
        .map(|one| one.get().grant.clone());
    let all = keys
        .chain(ids)
        .chain(grants.map(|one| (one.epoch, one.device, Some(one))));
    Ok(all
        .filter(|(of, device, _)| *of == epoch && *device != own)
        .map(|(_, device, grant)| (device, grant))
        .collect())
}

/// Whether the revocation that began a grant's epoch kept its device.
pub(crate) fn stayed(heads: &Heads, grant: &Grant) -> bool {
    heads
        .iter()
        .any(|head| head.get().grant.is_none() && head.record().timestamp == grant.issued_at)
}

/// Starts the list with the devices that are known, or hands it to the new device key of a restored data directory.
pub(crate) fn begin(writer: &Writer<'_>, own: Account, this: Account) -> Result<(), StoreError> {
    let private = writer.private();
    let mut trust = private.setting(SETTING)?.unwrap_or(Trust::new(this));
    let before = std::mem::replace(&mut trust.this, this);
    let epoch = epoch(private, own)?;
    let is_first = private.setting::<Trust>(SETTING)?.is_none();
    for device in devices(private, own, epoch)?.into_keys() {
        if device != this && (is_first || device == before) {
            trust.put(Entry {
                device,
                epoch,
                state: DeviceApproval::Approved,
                seen: 0,
                sent: None,
            });
        }
    }
    trust.store(writer)
}

/// Records that the account is older than this device, so its first sync brings no new devices.
pub(crate) fn note_joined(writer: &Writer<'_>, now: Millis) -> Result<(), StoreError> {
    let trust: Option<Trust> = writer.setting(SETTING)?;
    trust.map_or(Ok(()), |trust| {
        Trust {
            joined: Some(now),
            ..trust
        }
        .store(writer)
    })
}

pub(crate) fn note_mirror(writer: &Writer<'_>) -> Result<(), StoreError> {
    match writer
        .setting::<Trust>(SETTING)?
        .filter(|trust| !trust.has_had_mirror)
    {
        Some(trust) => writer.put_setting(
            SETTING,
            &Trust {
                has_had_mirror: true,
                ..trust
            },
        ),
        None => Ok(()),
    }
}

pub(crate) fn has_had_mirror(private: Private<'_>) -> Result<bool, StoreError> {
    Ok(private
        .setting::<Trust>(SETTING)?
        .is_none_or(|trust| trust.has_had_mirror))
}

/// When this device joined an account that was older than it.
pub(crate) fn joined(private: Private<'_>) -> Result<Option<Millis>, StoreError> {
    Ok(private
        .setting::<Trust>(SETTING)?
        .and_then(|trust| trust.joined))
}

/// Names the devices whose revocation waits.
pub(crate) fn set_leaving(writer: &Writer<'_>, leaving: Vec<Account>) -> Result<(), StoreError> {
    let trust: Option<Trust> = writer.setting(SETTING)?;
    trust.map_or(Ok(()), |trust| Trust { leaving, ..trust }.store(writer))
}

/// The list with the new devices and the ended delays, if there are any. A delay is over only if both
/// this device's clock and that of its `peers` say so.
fn reviewed(
    private: Private<'_>,
    own: Account,
    (now, peers): Times,
) -> Result<Option<Trust>, StoreError> {
    let Some(old) = private.setting::<Trust>(SETTING)? else {
        return Ok(None);
    };
    let mut new = old.clone();
    let epoch = epoch(private, own)?;
    let seen = now.max(peers.unwrap_or(0));
    let agreed = now.min(peers.unwrap_or(0));
    for (device, grant) in devices(private, own, epoch)? {
        if device == old.this || old.entry(device, epoch).is_some() {
            continue;
        }
        let before = epoch
            .checked_sub(1)
            .and_then(|epoch| old.entry(device, epoch));
        let is_older = grant
            .as_ref()
            .is_some_and(|grant| Some(grant.issued_at) < old.joined);
        let (state, seen) = match (before, &grant) {
            (Some(one), Some(grant)) if stayed(&private.heads(own)?, grant) => {
                (one.state, one.seen)
            }
            _ if is_older
                && now.abs_diff(*new.met.get_or_insert(now)) < ADOPTION
                && private.find_messages(1, |_| true)?.is_empty() =>
            {
                (DeviceApproval::Approved, seen)
            }
            _ => (DeviceApproval::Pending, seen),
        };
        new.put(Entry {
            device,
            epoch,
            state,
            seen,
            sent: None,
        });
    }
    for one in &mut new.entries {
        if one.state == DeviceApproval::Pending && one.seen + DELAY <= agreed {
            one.state = DeviceApproval::Approved;
        }
    }
    Ok((new != old).then_some(new))
}

/// Whether [`review`] would change anything.
pub(crate) fn is_due(private: Private<'_>, own: Account, times: Times) -> Result<bool, StoreError> {
    Ok(reviewed(private, own, times)?.is_some())
}

/// Whether the user has linked or approved every other device that has ever been seen, instead of letting its delay pass.
pub(crate) fn are_all_chosen(private: Private<'_>, own: Account) -> Result<bool, StoreError> {
    let Some(trust) = private.setting::<Trust>(SETTING)? else {
        return Ok(false);
    };
    let is_chosen = |device: Account| {
        let mut entries = trust.entries.iter().filter(|one| one.device == device);
        device == trust.this
            || entries.any(|one| {
                one.state == DeviceApproval::Approved && (one.sent.is_some() || one.seen == 0)
            })
    };
    Ok((private.grants(own)?.iter()).all(|grant| is_chosen(grant.get().grant.device)))
}

pub(crate) fn has_begun(private: Private<'_>) -> Result<bool, StoreError> {
    Ok(private.setting::<Trust>(SETTING)?.is_some())
}

/// Reports new devices, and approves those whose delay is over.
pub(crate) fn review(
    writer: &Writer<'_>,
    own: Account,
    (now, peers): Times,
) -> Result<(), StoreError> {
    let Some(new) = reviewed(writer.private(), own, (now, peers))? else {
        return Ok(());
    };
    let old: Option<Trust> = writer.setting(SETTING)?;
    let was_known = |one: &Entry| {
        old.iter()
            .flat_map(|old| &old.entries)
            .any(|old| (old.device, old.seen) == (one.device, one.seen))
    };
    if new
        .entries
        .iter()
        .any(|one| one.state == DeviceApproval::Pending && !was_known(one))
    {
        alerts::raise(writer, own, alerts::NEW_DEVICE, own, now)?;
    }
    new.store(writer)
}

/// Records the user's decision.
pub(crate) fn decide(
    writer: &Writer<'_>,
    Approval {
        device,
        epoch,
        approved,
    }: Approval,
) -> Result<(), StoreError> {
    let trust = writer.setting::<Trust>(SETTING)?;
    let Some(mut trust) = trust.filter(|trust| trust.this != device) else {
        return Ok(());
    };
    let seen = trust.entry(device, epoch).map_or(0, |one| one.seen);
    trust.put(Entry {
        device,
        epoch,
        state: state_of(approved),
        seen,
        sent: Some(false),
    });
    trust.store(writer)
}

fn state_of(approved: bool) -> DeviceApproval {
    if approved {
        DeviceApproval::Approved
    } else {
        DeviceApproval::Denied
    }
}

/// Applies the decisions that an approved device reports. An objection beats an approval.
pub(crate) fn merge(
    writer: &Writer<'_>,
    own: Account,
    now: Millis,
    approvals: &[Approval],
) -> Result<(), StoreError> {
    let Some(mut trust) = writer.setting::<Trust>(SETTING)? else {
        return Ok(());
    };
    let current = epoch(writer.private(), own)?;
    let this = trust.this;
    for one in approvals
        .iter()
        .filter(|one| one.epoch == current && one.device != this)
    {
        let old = trust.entry(one.device, current);
        let state = state_of(one.approved);
        if old.is_none() && one.approved {
            alerts::raise(writer, own, alerts::NEW_DEVICE, own, now)?;
        }
        if old.is_none_or(|old| old.state < state) {
            trust.put(Entry {
                device: one.device,
                epoch: current,
                state,
                seen: now,
                sent: Some(true),
            });
        }
    }
    trust.store(writer)
}

/// The user's decisions: all of them, or those that the other devices have not been told.
pub(crate) fn decisions(
    private: Private<'_>,
    only_unsent: bool,
) -> Result<Vec<Approval>, StoreError> {
    let entries = private
        .setting::<Trust>(SETTING)?
        .into_iter()
        .flat_map(|trust| trust.entries);
    let entries = entries.filter(|one| one.sent.is_some_and(|sent| !sent || !only_unsent));
    Ok(entries
        .map(|one| Approval {
            device: one.device,
            epoch: one.epoch,
            approved: one.state == DeviceApproval::Approved,
        })
        .collect())
}

/// Records that the other devices have been told.
pub(crate) fn note_sent(writer: &Writer<'_>) -> Result<(), StoreError> {
    let Some(mut trust) = writer.setting::<Trust>(SETTING)? else {
        return Ok(());
    };
    trust
        .entries
        .iter_mut()
        .for_each(|one| one.sent = one.sent.and(Some(true)));
    writer.put_setting(SETTING, &trust)
}
