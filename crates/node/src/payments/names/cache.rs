//! Stored lookups, and what follows from them without the network.

use ourspace_protocol::{
    account::Account,
    feed::{model::Profile, state::FeedState as _},
    name::Name,
    time::Millis,
};
use ourspace_store::{Reader, StoreError};
use serde::{Deserialize, Serialize};

use super::report::Source;
use crate::{
    home::Home, identity::successors, payments::warning::Warning, reading::read::ReadError,
};

const PREFIX: &str = "name/";
/// How long a name stays verified while its source is unreachable: seven days.
const GRACE: Millis = 7 * 24 * 3_600_000;
/// The names of a profile that are checked and shown, from the first on.
const MAX_CLAIMS: usize = 4;

/// What is known about a name.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Entry {
    pub(crate) name: Name,
    /// The account of the last conclusive lookup.
    pub(super) target: Option<Target>,
    /// When it is looked up again.
    pub(crate) next_check: Millis,
    /// The account that the user knows by this name, and since when.
    pub(crate) bound: Option<(Account, Millis)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Target {
    pub(super) account: Account,
    pub(super) source: Source,
    pub(super) seen: Millis,
}

impl Entry {
    /// The account that the name points to, if that is recent enough to act on.
    pub(crate) fn account(&self, now: Millis) -> Option<Account> {
        let recent = |target: &Target| now < target.seen.saturating_add(GRACE);
        self.target.filter(recent).map(|target| target.account)
    }

    /// The warning if the name has left the account that it is bound to.
    pub(crate) fn moved(&self) -> Option<Warning> {
        let previous = self.bound?.0;
        let account = self.target?.account;
        let name = self.name.clone();
        (previous != account).then_some(Warning::NameMoved {
            name,
            previous,
            account,
        })
    }
}

pub(crate) fn get(reader: &Reader<'_>, name: &Name) -> Result<Option<Entry>, StoreError> {
    reader.setting(&format!("{PREFIX}{name}"))
}

/// Changes an entry, which is created if needed.
pub(super) fn update(
    home: &Home,
    name: &Name,
    change: impl FnOnce(&mut Entry),
) -> Result<(), ReadError> {
    let key = format!("{PREFIX}{name}");
    home.write(|writer| {
        let mut entry = writer.setting(&key)?.unwrap_or_else(|| Entry {
            name: name.clone(),
            target: None,
            next_check: 0,
            bound: None,
        });
        change(&mut entry);
        Ok(writer.put_setting(&key, &entry)?)
    })
}

/// The followed account that the user knows by this name.
pub(crate) fn followed(reader: &Reader<'_>, name: &Name) -> Result<Option<Account>, StoreError> {
    match get(reader, name)?.and_then(|entry| entry.bound) {
        Some((account, _)) => Ok(reader.follow(account)?.map(|_| account)),
        None => Ok(None),
    }
}

/// Binds a name to the account that the user chose by it, unless it belongs to a follow.
pub(crate) fn bind(
    home: &Home,
    name: &Name,
    account: Account,
    now: Millis,
) -> Result<(), ReadError> {
    let reader = home.store().read()?;
    let bound = get(&reader, name)?.and_then(|entry| entry.bound);
    if bound.is_some_and(|(bound, _)| bound == account) || followed(&reader, name)?.is_some() {
        return Ok(());
    }
    drop(reader);
    update(home, name, |entry| entry.bound = Some((account, now)))
}

/// The names that a profile claims.
pub(crate) fn claims(profile: &Profile) -> impl Iterator<Item = Name> {
    let names = profile.names.value.iter().take(MAX_CLAIMS);
    names.filter_map(|name| name.parse().ok())
}

/// Whether an account's stored profile claims a name.
pub(crate) fn is_claimed(
    reader: &Reader<'_>,
    account: Account,
    name: &Name,
) -> Result<bool, ReadError> {
    Ok(claims(&reader.feed(account)?.profile()?).any(|claim| claim == *name))
}

/// The first of a profile's names that pointed back to its account when it was last checked.
pub(crate) fn verified(
    reader: &Reader<'_>,
    account: Account,
    profile: &Profile,
) -> Result<Option<Name>, StoreError> {
    for name in claims(profile) {
        let target = get(reader, &name)?.and_then(|entry| entry.target);
        if target.is_some_and(|target| target.account == account) {
            return Ok(Some(name));
        }
    }
    Ok(None)
}

/// What is known against an account and the names that point or pointed to it.
pub(crate) fn warnings(
    reader: &Reader<'_>,
    own: Account,
    account: Account,
) -> Result<Vec<Warning>, ReadError> {
    let successor = successors::known(reader, account)?;
    let mut warnings = Vec::from_iter(successor.map(|account| Warning::Successor { account }));
    let entries: Vec<Entry> = reader.settings_under(PREFIX)?;
    for entry in &entries {
        let is_target = entry.target.is_some_and(|target| target.account == account);
        let since = entry
            .bound
            .filter(|(bound, _)| *bound == account)
            .map(|(_, since)| since);
        if is_target || since.is_some() {
            warnings.extend(entry.moved());
        }
        if !is_target || account == own {
            continue;
        }
        // Of two similar names, the one that the user has known for longer is not the suspect.
        for other in entries
            .iter()
            .filter(|other| entry.name.looks_like(&other.name))
        {
            if let Some((owner, known)) = other.bound
                && owner != account
                && since.is_none_or(|since| known < since)
                && (owner == own || reader.follow(owner)?.is_some())
            {
                let name = other.name.clone();
                warnings.push(Warning::LookAlike {
                    name,
                    account: owner,
                });
            }
        }
    }
    warnings.sort_by_key(|warning| matches!(warning, Warning::LookAlike { .. }));
    Ok(warnings)
}
