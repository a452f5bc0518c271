//! Lists of people, each with a timeline of its own. Lists are never published.

use std::collections::{BTreeMap, BTreeSet};

use ourspace_protocol::account::Account;
use ourspace_store::{Reader, StoreError, Writer};

/// The setting that holds the lists.
const LISTS: &str = "web.lists";
/// The most lists.
const MAX_LISTS: usize = 32;
/// The most members of a list.
pub const LIST_MEMBERS: usize = 100;
/// The most characters of a list's name.
pub const LIST_NAME_CHARS: usize = 40;

/// Why a list was not renamed.
pub const LIST_NOT_RENAMED: &str = "the list must exist, and its new name needs 1 to 40 characters and must differ from the others";

/// The members of each list, by its name.
pub type Lists = BTreeMap<String, BTreeSet<Account>>;

pub(crate) fn all(reader: &Reader<'_>) -> Result<Lists, StoreError> {
    Ok(reader.setting(LISTS)?.unwrap_or_default())
}

/// Changes the lists unless a limit would be exceeded, and returns whether it did.
pub(crate) fn change(
    writer: &Writer<'_>,
    change: impl FnOnce(&mut Lists),
) -> Result<bool, StoreError> {
    let mut lists: Lists = writer.setting(LISTS)?.unwrap_or_default();
    change(&mut lists);
    lists.retain(|_, people| !people.is_empty());
    let short = |name: &String| (1..=LIST_NAME_CHARS).contains(&name.chars().count());
    let fits = lists.len() <= MAX_LISTS
        && lists.keys().all(short)
        && lists.values().all(|people| people.len() <= LIST_MEMBERS);
    if fits {
        writer.put_setting(LISTS, &lists)?;
    }
    Ok(fits)
}
