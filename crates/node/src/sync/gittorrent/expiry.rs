//! The deadlines after a deletion.
//!
//! Git cannot forget a file, so a deleted item stays in a history until its author starts another.

use ourspace_protocol::{
    account::Account,
    feed::{
        model::Tombstone,
        state::{FeedState as _, Span},
    },
    gittorrent::manifest::VerifiedManifest,
    time::Millis,
};
use ourspace_store::Reader;

use super::{error::Result, history::History};

const HOUR: Millis = 60 * 60 * 1000;
/// The time between restarts, each of which makes every clone start over.
const RESTART_INTERVAL: Millis = 23 * HOUR;
/// The time after a deletion at which every node drops a history with the item.
const RETENTION: Millis = RESTART_INTERVAL + HOUR / 2;

/// An account's tombstones, oldest first.
pub(super) fn tombstones(reader: &Reader<'_>, account: Account) -> Result<Vec<Tombstone>> {
    let all = Span {
        after: None,
        until: None,
    };
    Ok(reader.feed(account)?.tombstones(all)?)
}

/// The time of the first deletion since a history started.
pub(super) fn first_deletion(reader: &Reader<'_>, of: &VerifiedManifest) -> Result<Option<Millis>> {
    let covered = usize::try_from(of.get().deletions).unwrap_or(usize::MAX);
    let tombstones = tombstones(reader, of.account())?;
    Ok(tombstones.get(covered).map(|tombstone| tombstone.date))
}

/// When the user's history is due to restart: at once, unless it has restarted within the interval.
pub(super) fn restart_at(reader: &Reader<'_>, own: &History) -> Result<Option<Millis>> {
    let due = |deleted: Millis| (own.restarted).map_or(0, |it| it.min(deleted) + RESTART_INTERVAL);
    Ok(first_deletion(reader, &own.manifest)?.map(due))
}

/// Whether a history has an item that was deleted too long ago, or is from before a revocation.
pub(super) fn has_expired(reader: &Reader<'_>, of: &VerifiedManifest, now: Millis) -> Result<bool> {
    Ok(
        of.record().record().epoch < reader.heads(of.account())?.epoch()
            || first_deletion(reader, of)?.is_some_and(|deleted| now >= deleted + RETENTION),
    )
}
