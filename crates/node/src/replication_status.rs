//! Tracks the time up to which the user's posts are replicated on another node.
//!
//! A node pushes each new version immediately to connected mirrors of the user's feed. Anything
//! signed some time before such a connection was observed therefore counts as replicated; anything
//! signed later is pending. Readers that do not identify themselves are not counted.

use ourspace_protocol::{account::Account, time::Millis};
use ourspace_store::{Reader, StoreError, Writer};

use crate::home::{Home, HomeError};

/// The setting that holds it.
const REACHED: &str = "node.reached";
/// A connection that is still there so long after something was sent has carried it: of one that has broken nobody knows
/// at once.
const CARRIED: Millis = 35_000;
/// For so long a new post is on its way, and nothing is said of it.
pub const UNDER_WAY: Millis = 45_000;

/// When the newest version was signed that somebody else has; 0 when nobody has any, and none where that is not known.
///
/// # Errors
/// [`StoreError`] of the database.
pub fn reached(reader: &Reader<'_>) -> Result<Option<Millis>, StoreError> {
    reader.setting(REACHED)
}

fn note(home: &Home, signed: Millis) -> Result<(), StoreError> {
    let note = |writer: &Writer<'_>| writer.put_setting(REACHED, &signed);
    home.store().write(note)
}

/// Looks whether somebody has the newest version by now; `mirrors` says how many are there who keep a feed. Gives
/// whether a page may say something else for that.
///
/// # Errors
/// [`HomeError`].
pub(crate) fn look(
    home: &Home,
    mirrors: &dyn Fn(Account) -> u32,
    now: Millis,
) -> Result<bool, HomeError> {
    let own = home.account()?;
    let (reached, newest, posts) = {
        let reader = home.store().read()?;
        let heads = reader.heads(own)?;
        let newest = heads.newest().map_or(0, |head| head.record().timestamp);
        (reached(&reader)?, newest, reader.counts(own)?.posts)
    };
    if reached.is_none() && posts == 0 {
        // In a new account nobody has anything.
        note(home, 0)?;
        return Ok(false);
    }
    let known = reached.is_some_and(|reached| newest <= reached);
    if known || newest.saturating_add(CARRIED) > now || mirrors(own) == 0 {
        return Ok(false);
    }
    note(home, newest)?;
    Ok(newest.saturating_add(UNDER_WAY) <= now)
}
