//! Deletes items by replacing them with permanent tombstones.

use std::collections::BTreeSet;

use ourspace_protocol::{
    feed::{
        model::{ItemId, Tombstone},
        set::Changes,
    },
    notice,
    time::Millis,
};

use super::edit::newest;
use crate::{
    home::Home,
    identity::Identity,
    publishing::publish::{PublishError, Published, When, publish_as},
};

/// Maximum deletions per feed version that need a notice. A larger delta might not fit in one, and
/// its recipient would keep showing the deleted reply.
const MAX_NOTIFIED: usize = 100;

/// Atomically deletes items from the user's feed.
///
/// Mirrors drop them when they see the tombstone, but cannot be forced to.
///
/// # Errors
/// [`PublishError`]; nothing is changed.
pub fn delete(home: &Home, now: Millis, ids: &[ItemId]) -> Result<Published, PublishError> {
    let identity = Identity::load(home)?;
    home.store().write(|writer| {
        let feed = writer.feed(identity.account)?;
        let mut told = Vec::new();
        let mut rest = Vec::new();
        for &id in ids.iter().collect::<BTreeSet<_>>() {
            let item = newest(&feed, id)?;
            let apart = ids.len() > MAX_NOTIFIED && !notice::concerned(&item).is_empty();
            if apart { &mut told } else { &mut rest }.push(Tombstone { date: now, id });
        }
        let publish = |tombstones: &[Tombstone]| {
            let changes = Changes {
                tombstones: tombstones.to_vec(),
                ..Changes::default()
            };
            publish_as(writer, &identity, When::at(now), None, |_| Ok(changes))
        };
        let mut published = publish(&rest)?;
        for some in told.chunks(MAX_NOTIFIED) {
            published = publish(some)?;
        }
        Ok(published)
    })
}
