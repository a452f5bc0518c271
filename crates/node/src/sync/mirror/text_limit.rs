//! On an always-on mirror, limits the text of a feed to the quota of the users for whom it is kept.

use std::collections::HashMap;

use ourspace_protocol::{account::Account, dag::Link, feed::set::Changes};
use ourspace_store::{Reader, StoreError};

use super::error::MirrorError;
use crate::home::Home;

const REFUSED: &str = "host.refused/";

/// The name of the setting that records by how many bytes an account's last refused tree would have grown its feed.
pub(crate) fn setting(account: Account) -> String {
    format!("{REFUSED}{account}")
}

fn room(reader: &Reader<'_>, account: Account) -> Result<u64, StoreError> {
    Ok(reader
        .private()?
        .hosted_limits(account)?
        .map_or(u64::MAX, |(text, _)| text))
}

/// Whether the quota admits a delta. A delta is small, so any free space is enough. Deletions always pass.
pub(super) fn admits(home: &Home, account: Account, changes: &Changes) -> Result<bool, StoreError> {
    Ok(changes.items.is_empty() || room(&home.store().read()?, account)? > 0)
}

/// The size of the sources in a directory that its new version has changed or removed.
pub(super) fn replaced_bytes(old: &HashMap<String, Link>, new: &HashMap<String, Link>) -> u64 {
    let replaced = old
        .iter()
        .filter(|(name, link)| name.ends_with(".json") && new.get(*name) != Some(link));
    replaced
        .map(|(_, link)| link.tsize)
        .fold(0, u64::saturating_add)
}

/// Checks that `growth` more bytes fit the quota. If not, fails with `MirrorError::Paused`, so the fetch is retried.
pub(super) fn check(home: &Home, account: Account, growth: u64) -> Result<(), MirrorError> {
    if growth <= room(&home.store().read()?, account)? {
        return Ok(());
    }
    home.store()
        .write(|writer| writer.put_setting(&setting(account), &(account, growth)))?;
    Err(MirrorError::Paused)
}

/// The feeds that are out of date because their new version exceeds the quota.
pub(crate) fn held_up(reader: &Reader<'_>) -> Result<Vec<Account>, StoreError> {
    let mut all = Vec::new();
    for (account, growth) in reader.settings_under::<(Account, u64)>(REFUSED)? {
        if growth > room(reader, account)?
            && !super::records::wanted_in(reader, account)?.is_empty()
        {
            all.push(account);
        }
    }
    Ok(all)
}
