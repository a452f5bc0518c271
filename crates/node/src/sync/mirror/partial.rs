//! Limits what is kept of unfinished downloads, which no quota covers.

use std::{collections::HashMap, time::Duration};

use ourspace_protocol::{account::Account, dag::Cid};
use ourspace_store::{PartialFile, StoreError};

use crate::home::Home;

/// The most unfinished downloads of one feed, and the time after which one is given up.
const PER_FEED: usize = 2;
const LIFETIME: Duration = Duration::from_secs(30 * 24 * 3600);

/// The bytes that an earlier download of a file has left.
pub(super) fn size(home: &Home, account: Account, cid: Cid) -> u64 {
    let mut all = PartialFile::all(home.path()).into_iter();
    let found = all.find(|one| (one.account, one.cid) == (account, cid));
    found.map_or(0, |one| one.size)
}

/// Removes the unfinished downloads that are no longer wanted, too old or too many.
///
/// # Errors
/// [`StoreError`] if the database fails.
pub(crate) fn tidy(home: &Home) -> Result<(), StoreError> {
    let mut counts: HashMap<Account, usize> = HashMap::new();
    for file in PartialFile::all(home.path()) {
        let reader = home.store().read()?;
        let is_wanted = reader.uses_file(file.account, file.cid)?
            && !reader
                .follow(file.account)?
                .is_some_and(|follow| follow.text_only)
            && !reader.denies(&file.cid)?
            && !reader.has_file(file.cid)?;
        let count = counts.entry(file.account).or_default();
        *count += usize::from(is_wanted);
        let is_old = file.modified.elapsed().is_ok_and(|age| age > LIFETIME);
        if !is_wanted || is_old || *count > PER_FEED {
            file.remove();
        }
    }
    Ok(())
}
