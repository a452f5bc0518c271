//! Ids for new items.

use ourspace_protocol::feed::{model::ItemId, state::FeedState};

use crate::publishing::publish::PublishError;

/// A random ID that the feed has never used.
///
/// # Errors
/// [`PublishError::Store`] if reading the feed fails, [`PublishError::Refused`] if no
/// randomness is available.
pub fn fresh_id(feed: &dyn FeedState) -> Result<ItemId, PublishError> {
    loop {
        let mut id = ItemId([0; 10]);
        getrandom::fill(&mut id.0).map_err(|error| {
            PublishError::refused(format!(
                "could not get random numbers from the operating system ({error})"
            ))
        })?;
        if feed.versions(id)?.is_empty() && feed.tombstone(id)?.is_none() {
            return Ok(id);
        }
    }
}
