//! The state of each friendship, and the members of each audience.

use crate::home::catch_up::CatchUp;
use crate::identity::{
    device_trust::{self, DeviceApproval, OwnDevices},
    successors, vault,
};
use std::collections::{BTreeMap, BTreeSet};

use ourspace_e2ee::message::{AudienceId, AudienceKey, Group, Membership, Status};
use ourspace_protocol::{account::Account, time::Millis};
use ourspace_store::{Private, StoreError};
use schemars::JsonSchema;
use serde::Serialize;

/// The state of a friendship.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum FriendState {
    /// They have sent a request.
    Incoming,
    /// The user has sent a request.
    Requested,
    /// Both have agreed.
    Friends,
}

/// Combines the user's decision with the other account's. A status from before the user ended a
/// friendship counts again only if it acknowledges the user's new request.
fn state(mine: Option<&Membership>, theirs: Option<&Status>) -> Option<FriendState> {
    let added = mine.filter(|mine| mine.active);
    let agrees = theirs.is_some_and(|theirs| {
        let is_new = theirs.since > mine.map_or(0, |mine| mine.ended);
        theirs.active && (is_new || added.is_some_and(|mine| mine.since == theirs.ack))
    });
    match (added.is_some(), agrees) {
        (true, true) => Some(FriendState::Friends),
        (true, false) => Some(FriendState::Requested),
        (false, true) => Some(FriendState::Incoming),
        (false, false) => None,
    }
}

/// The state of one friendship.
pub(crate) fn state_of(
    private: Private<'_>,
    account: Account,
) -> Result<Option<FriendState>, StoreError> {
    let mine = private.membership(account, AudienceId::FRIENDS)?;
    Ok(state(mine.as_ref(), private.status(account)?.as_ref()))
}

/// The groups that can be posted to. Of two that devices created with the same name, the later one
/// gets a number.
pub(crate) fn groups(private: Private<'_>) -> Result<Vec<Group>, StoreError> {
    let mut groups = private.groups()?;
    groups.retain(|group| !group.deleted);
    let mut names = BTreeSet::new();
    for group in &mut groups {
        let name = group.name.clone();
        for number in 2.. {
            if names.insert(group.name.to_lowercase()) {
                break;
            }
            group.name = format!("{name} ({number})");
        }
    }
    Ok(groups)
}

/// The group with a name, in any letter case.
pub(crate) fn group(private: Private<'_>, name: &str) -> Result<Option<Group>, StoreError> {
    let name = name.trim().to_lowercase();
    Ok(groups(private)?
        .into_iter()
        .find(|group| group.name.to_lowercase() == name))
}

/// All memberships and statuses.
#[derive(Debug)]
pub(crate) struct Roster {
    memberships: BTreeMap<(Account, AudienceId), Membership>,
    statuses: BTreeMap<Account, Status>,
    /// The user's devices whose decisions count; `None` if those of all do.
    trusted: Option<BTreeSet<Account>>,
    /// The only memberships that count, while the list is stale.
    confirmed: Option<crate::home::catch_up::Confirmed>,
    /// The accounts that have moved.
    suspended: BTreeSet<Account>,
}

/// A member's right to the keys of an audience that were created from `since` on.
#[derive(Clone, Copy, Debug)]
pub(super) struct Access {
    pub(super) audience: AudienceId,
    pub(super) since: Millis,
}

impl Access {
    pub(super) fn covers(&self, key: &AudienceKey) -> bool {
        key.audience == self.audience && key.created >= self.since
    }
}

impl Roster {
    pub(crate) fn load(private: Private<'_>, own: Account) -> Result<Self, StoreError> {
        let memberships = private.memberships()?.into_iter();
        let statuses = private.statuses()?.into_iter();
        Ok(Self {
            memberships: memberships
                .map(|one| ((one.account, one.audience), one))
                .collect(),
            statuses: statuses.map(|one| (one.account, one)).collect(),
            trusted: trusted_devices(private, own)?,
            confirmed: CatchUp::of(private).confirmed_friends()?,
            suspended: successors::all(private)?
                .into_iter()
                .filter(successors::Move::is_suspended)
                .map(|one| one.account)
                .collect(),
        })
    }

    /// Every account that has a state.
    pub(crate) fn accounts(&self) -> BTreeMap<Account, FriendState> {
        let added = self.memberships.keys().map(|(account, _)| account);
        let with_state = |account: &Account| Some((*account, self.state(*account)?));
        added
            .chain(self.statuses.keys())
            .filter_map(with_state)
            .collect()
    }

    pub(crate) fn state(&self, account: Account) -> Option<FriendState> {
        let mine = self.memberships.get(&(account, AudienceId::FRIENDS));
        state(mine, self.statuses.get(&account))
    }

    /// An account's active memberships. Those in groups end with the friendship.
    pub(crate) fn memberships_of(&self, account: Account) -> impl Iterator<Item = &Membership> {
        let friendship = self.memberships.get(&(account, AudienceId::FRIENDS));
        let since = friendship.filter(|one| one.active).map(|one| one.since);
        let range = (account, AudienceId::FRIENDS)..=(account, AudienceId([255; 16]));
        let all = self.memberships.range(range).map(|(_, one)| one);
        all.filter(move |one| one.active && since.is_some_and(|since| one.since >= since))
    }

    /// An account's active membership in an audience.
    pub(crate) fn membership(&self, account: Account, audience: AudienceId) -> Option<&Membership> {
        self.memberships_of(account)
            .find(|one| one.audience == audience)
    }

    /// The active memberships of an audience, including those of friends who have not accepted yet.
    pub(crate) fn members(&self, audience: AudienceId) -> impl Iterator<Item = &Membership> {
        let listed = self
            .memberships
            .keys()
            .filter(move |(_, of)| *of == audience);
        listed.filter_map(move |(account, _)| self.membership(*account, audience))
    }

    /// Whether a membership is current, and no revoked device has written or passed it on.
    pub(crate) fn is_confirmed(&self, one: &Membership) -> bool {
        let trusted = self.trusted.as_ref();
        trusted.is_none_or(|trusted| one.devices.iter().all(|device| trusted.contains(device)))
            && self
                .confirmed
                .as_ref()
                .is_none_or(|all| all.contains(&(one.account, one.audience)))
    }

    /// Whether one of an account's memberships is not confirmed.
    pub(crate) fn is_unconfirmed(&self, account: Account) -> bool {
        self.memberships_of(account)
            .any(|one| !self.is_confirmed(one))
    }

    /// The audiences whose keys an account gets: none unless it is a confirmed friend and has not moved.
    pub(super) fn access(&self, account: Account) -> Vec<Access> {
        let friendship = self.membership(account, AudienceId::FRIENDS);
        if self.state(account) != Some(FriendState::Friends)
            || !friendship.is_some_and(|one| self.is_confirmed(one))
            || self.suspended.contains(&account)
        {
            return Vec::new();
        }
        let confirmed = self
            .memberships_of(account)
            .filter(|one| self.is_confirmed(one));
        let access = confirmed.map(|one| Access {
            audience: one.audience,
            since: if one.history { 0 } else { one.since },
        });
        let audience = AudienceId::direct(account);
        access.chain([Access { audience, since: 0 }]).collect()
    }

    /// Whether an account gets the current key of an audience.
    pub(crate) fn reads(&self, account: Account, audience: AudienceId) -> bool {
        self.access(account)
            .iter()
            .any(|one| one.audience == audience)
    }
}

/// The number of accounts with a membership that the user has yet to confirm.
pub(crate) fn unconfirmed(private: Private<'_>, own: Account) -> Result<usize, StoreError> {
    if !CatchUp::of(private).has_stale_friends()? && trusted_devices(private, own)?.is_none() {
        return Ok(0);
    }
    let roster = Roster::load(private, own)?;
    Ok(roster
        .accounts()
        .into_keys()
        .filter(|account| roster.is_unconfirmed(*account))
        .count())
}

fn trusted_devices(
    private: Private<'_>,
    own: Account,
) -> Result<Option<BTreeSet<Account>>, StoreError> {
    let devices = OwnDevices::load(private, own)?;
    let needs_approval = vault::is_off(private)?;
    if devices.epoch == 0 && !needs_approval && !devices.has_unapproved() {
        return Ok(None);
    }
    // Without a vault, the recovery phrase must not gain access by adding a friend.
    let current = device_trust::devices(private, own, devices.epoch)?.into_keys();
    let counts = |device: &Account| match devices.approval(*device) {
        DeviceApproval::Approved => true,
        DeviceApproval::Pending => !needs_approval,
        DeviceApproval::Denied => false,
    };
    Ok(Some(current.filter(counts).collect()))
}

/// Whether a stale list can be accepted: the feed has synced, and all changes were decrypted or
/// there is nothing to confirm.
pub(super) fn is_complete(private: Private<'_>, own: Account) -> Result<bool, StoreError> {
    Ok(CatchUp::of(private).has_stale_friends()?
        && !CatchUp::of(private).is_unsynced()?
        && (CatchUp::of(private).complete_epoch()? == Some(device_trust::epoch(private, own)?)
            || unconfirmed(private, own)? == 0))
}
