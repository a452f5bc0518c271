//! Pauses media downloads, for example on a slow or metered connection. Text still syncs.

use ourspace_store::StoreError;

use super::error::MirrorError;
use crate::home::Home;

/// The setting that pauses media downloads.
const PAUSED: &str = "node.media_paused";

/// Pauses or resumes all media downloads. A running transfer stops within a few chunks.
///
/// # Errors
/// [`MirrorError`] if the store fails.
pub fn pause(home: &Home, paused: bool) -> Result<(), MirrorError> {
    home.store().write(|writer| {
        writer.put_setting(PAUSED, &paused)?;
        if !paused {
            writer.reopen_trees()?;
        }
        Ok(())
    })
}

pub(crate) fn is_paused(home: &Home) -> Result<bool, StoreError> {
    Ok(home.store().read()?.setting(PAUSED)?.unwrap_or(false))
}
