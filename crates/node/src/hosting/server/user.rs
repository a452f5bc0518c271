//! A user of a mirror, and what each of their devices has asked for.

use std::collections::{BTreeMap, BTreeSet};

use ourspace_protocol::{
    account::Account,
    grant::Grant,
    host::{Action, Blob, MAX_ACCOUNTS, Request},
    time::Millis,
};
use ourspace_store::{Reader, StoreError};
use serde::{Deserialize, Serialize};

use crate::hosting::alerts::parse_topic;

pub(crate) const MAX_USERS: usize = 250;
pub(crate) const USERS: &str = "host.user/";
/// Beyond these, a user's least recently seen device and a device's oldest lookup are dropped.
const MAX_DEVICES: usize = 8;
const MAX_LOOKUPS: usize = 100;
const LOOKUP_LIFETIME: Millis = 7 * 24 * HOUR;
const MINUTE: Millis = 60_000;
const HOUR: Millis = 60 * MINUTE;

#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct User {
    pub(crate) account: Account,
    pub(super) quota: u64,
    /// The hash of their pairing code, which works again for a retry or for their other devices.
    pub(super) code: [u8; 32],
    /// The epoch of the devices' grants.
    pub(crate) epoch: u64,
    pub(crate) devices: BTreeMap<Account, Device>,
    #[serde(default)]
    pub(super) backups_off: bool,
    /// Whether they have asked to be in the directory.
    #[serde(default)]
    pub(super) is_listed: bool,
    /// Whether they administer the mirror from their own app.
    #[serde(default)]
    pub(crate) is_operator: bool,
}

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Device {
    pub(crate) peer: String,
    pub(super) seen: Millis,
    accounts: Vec<Account>,
    /// How many of the last of them it follows publicly.
    #[serde(default)]
    public: usize,
    /// Other accounts that it has resolved through the mirror and when, newest first.
    #[serde(default)]
    lookups: Vec<(Account, Millis)>,
    pub(crate) alerts: Option<String>,
    /// The version of its stored alert rules.
    pub(super) rules: Option<Blob>,
    /// The URL to which an alert has last failed, and the cause.
    pub(super) alert_problem: Option<(String, String)>,
}

impl User {
    /// The accounts that the devices ask for. They take turns, so each keeps its most important ones.
    pub(super) fn accounts(&self) -> BTreeSet<Account> {
        let mut all = BTreeSet::new();
        for rank in 0..MAX_ACCOUNTS {
            let next = self
                .devices
                .values()
                .filter_map(|one| one.accounts.get(rank));
            all.extend(next.take(MAX_ACCOUNTS - all.len()));
        }
        all.extend(
            self.devices
                .values()
                .flat_map(|one| &one.lookups)
                .map(|(account, _)| account),
        );
        all
    }

    /// The accounts that a device follows publicly.
    pub(super) fn public_follows(&self) -> impl Iterator<Item = Account> {
        let devices = self.devices.values();
        devices
            .flat_map(|one| one.accounts.iter().rev().take(one.public))
            .copied()
    }

    pub(super) fn apply(&mut self, request: &Request, grant: &Grant, peer: &str, now: Millis) {
        if std::mem::replace(&mut self.epoch, grant.epoch) < grant.epoch {
            self.devices.retain(|device, _| *device == grant.device);
        }
        let mut device = self.devices.remove(&grant.device).unwrap_or_default();
        let is_full =
            request.pair.is_none() && !request.action.as_ref().is_some_and(Action::stands_alone);
        if request.leave && is_full {
            self.devices.retain(|_, _| !request.all_devices);
            return;
        }
        peer.clone_into(&mut device.peer);
        if device.seen.abs_diff(now) > MINUTE {
            device.seen = now;
        }
        match &request.action {
            Some(Action::DeleteBackups {}) => self.backups_off = true,
            Some(Action::Backup(part)) if part.requested && part.offset == 0 => {
                self.backups_off = false
            }
            _ => {}
        }
        if let Some(Action::Rules(rules)) = &request.action {
            device.rules = Some(rules.version.clone());
            device.alert_problem.take_if(|(url, _)| {
                device.alerts.as_ref() != Some(url)
                    && rules.browsers.iter().all(|one| one.endpoint != *url)
            });
        }
        if is_full {
            device.rules.take_if(|_| request.rules.is_none());
            device.accounts.clone_from(&request.accounts);
            device.public = request.public;
            device.alerts = request
                .alerts
                .as_ref()
                .and_then(|url| Some(parse_topic(url).ok()?.into()));
        }
        device
            .lookups
            .retain(|(_, at)| at.abs_diff(now) < LOOKUP_LIFETIME);
        if let Some(Action::Resolve(account)) = &request.action
            && !device.accounts.contains(account)
            && !device
                .lookups
                .iter()
                .any(|(other, at)| other == account && at.abs_diff(now) < HOUR)
        {
            device.lookups.retain(|(other, _)| other != account);
            device.lookups.insert(0, (*account, now));
            device.lookups.truncate(MAX_LOOKUPS);
        }
        let oldest = self.devices.iter().min_by_key(|(_, one)| one.seen);
        if let Some((&oldest, _)) = oldest.filter(|_| self.devices.len() >= MAX_DEVICES) {
            self.devices.remove(&oldest);
        }
        self.devices.insert(grant.device, device);
    }
}

pub(crate) fn key(account: Account) -> String {
    format!("{USERS}{account}")
}

/// The setting with a device's alert rules, which are too large to be read for each request.
pub(super) fn rules_key(account: Account, device: Account) -> String {
    format!("host.rules/{account}/{device}")
}

pub(crate) fn users(reader: &Reader<'_>) -> Result<Vec<User>, StoreError> {
    reader.settings_under(USERS)
}

/// A user's feed is the only kind that a mirror pins.
pub(crate) fn is_user(reader: &Reader<'_>, account: Account) -> Result<bool, StoreError> {
    Ok(reader
        .follow(account)?
        .is_some_and(|follow| follow.pinned && !follow.quiet))
}
