//! Tracks the time up to which the user's posts are replicated on another node.
//!
//! A node pushes each new version immediately to connected mirrors of the user's feed. Anything
//! signed some time before such a connection was observed therefore counts as replicated; anything
//! signed later is pending. Readers that do not identify themselves are not counted. An always-on mirror confirms each version.

use ourspace_protocol::{account::Account, time::Millis};
use ourspace_store::{Reader, StoreError, Writer};

use crate::home::{Home, HomeError, catch_up::CatchUp, held::REACHED};

/// Present once a mirror of the user's feed has been connected.
const MIRRORED: &str = "node.mirrored";
/// A message counts as delivered if the connection outlives it by this long. Broken connections
/// take time to detect.
const CARRIED: Millis = 35_000;
/// Grace period before a new post is reported as not replicated.
pub const UNDER_WAY: Millis = 45_000;

/// Returns the timestamp of the newest replicated version: 0 if there is none, `None` if unknown.
///
/// # Errors
/// [`StoreError`] if the database fails.
pub fn reached(reader: &Reader<'_>) -> Result<Option<Millis>, StoreError> {
    reader.setting(REACHED)
}

/// Whether any peer may have a record of the user's.
pub(crate) fn was_mirrored(reader: &Reader<'_>) -> Result<bool, StoreError> {
    Ok(reached(reader)? > Some(0) || reader.setting::<bool>(MIRRORED)?.is_some())
}

/// The timestamp of the newest version, unless that is replicated.
pub(crate) fn pending(reader: &Reader<'_>, own: Account) -> Result<Option<Millis>, StoreError> {
    let reached = reached(reader)?;
    Ok(reader
        .heads(own)?
        .newest()
        .map(|head| head.record().timestamp)
        .filter(|newest| Some(*newest) > reached))
}

/// Records that the version with this timestamp is replicated.
pub(crate) fn note(home: &Home, signed: Millis) -> Result<(), StoreError> {
    let note = |writer: &Writer<'_>| writer.put_setting(REACHED, &signed);
    home.store().write(note)
}

/// When the newest version is old enough to count as replicated, if that is in the future.
pub(crate) fn deadline(home: &Home, now: Millis) -> Option<Millis> {
    let own = home.account().ok()?;
    let heads = home.store().read().ok()?.heads(own).ok()?;
    Some(heads.newest()?.record().timestamp.saturating_add(CARRIED)).filter(|at| *at > now)
}

/// Checks whether the newest version is now replicated; `mirrors` counts a feed's connected
/// mirrors. Returns whether open pages may need a refresh.
pub(crate) fn look(
    home: &Home,
    mirrors: &dyn Fn(Account) -> u32,
    now: Millis,
) -> Result<bool, HomeError> {
    let own = home.account()?;
    if !was_mirrored(&home.store().read()?)? && mirrors(own) > 0 {
        home.store()
            .write(|writer| writer.put_setting(MIRRORED, &true))?;
    }
    let (reached, newest, posts) = {
        let reader = home.store().read()?;
        let heads = reader.heads(own)?;
        let newest = heads.newest().map_or(0, |head| head.record().timestamp);
        (reached(&reader)?, newest, reader.counts(own)?.posts)
    };
    if reached.is_none() && posts == 0 {
        // A new account is known to have no replicas.
        note(home, 0)?;
        return Ok(false);
    }
    let known = reached.is_some_and(|reached| newest <= reached);
    if known || newest.saturating_add(CARRIED) > now || mirrors(own) == 0 {
        return Ok(false);
    }
    // A paused copy has pushed nothing.
    if !CatchUp::of(home.store().read()?.private()?).may_announce()? {
        return Ok(false);
    }
    note(home, newest)?;
    Ok(newest.saturating_add(UNDER_WAY) <= now)
}
