//! Deleting: a tombstone for ever instead of the item.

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
    publish::{PublishError, Published, When, publish_as},
};

/// Deletions that concern others, in one version: a larger delta may be too large for a notice, and whoever was
/// answered would go on showing the answer.
const TOLD: usize = 100;

/// Deletes items of the own feed, all of them or none.
///
/// Whoever keeps the feed drops them when they see the tombstone; nobody can be made to
/// forget.
///
/// # Errors
/// [`PublishError`]; nothing is changed then.
pub fn delete(home: &Home, now: Millis, ids: &[ItemId]) -> Result<Published, PublishError> {
    let identity = Identity::load(home)?;
    home.store().write(|writer| {
        let feed = writer.feed(identity.account)?;
        let (mut told, mut rest) = (Vec::new(), Vec::new());
        for &id in ids.iter().collect::<BTreeSet<_>>() {
            let item = newest(&feed, id)?;
            let apart = ids.len() > TOLD && !notice::concerned(&item).is_empty();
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
        for some in told.chunks(TOLD) {
            published = publish(some)?;
        }
        Ok(published)
    })
}
