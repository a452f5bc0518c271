//! Looks up items in stored feeds and notices.
//!
//! Notices were verified on receipt, so only their hash and epoch are checked. A feed's copy of an item takes precedence,
//! and deleted items are never returned.

use ourspace_protocol::{
    account::Account,
    delta::Delta,
    feed::{
        model::{Item, ItemId},
        state::FeedState as _,
    },
    notice::FOLLOW,
    record::SignedRecord,
};
use ourspace_store::{KeptNotice, Reader};

use crate::reading::read::ReadError;

/// Returns a notice's item: `Some(None)` for a follow, `None` if the notice is hidden.
#[expect(
    clippy::option_option,
    reason = "a notice that is shown may have no item"
)]
pub(crate) fn notice_item(
    reader: &Reader<'_>,
    kept: &KeptNotice,
) -> Result<Option<Option<Item>>, ReadError> {
    let (account, id) = kept.key;
    if id == FOLLOW {
        return Ok(Some(None));
    }
    if reader.feed(account)?.tombstone(id)?.is_some() {
        return Ok(None);
    }
    if let Some(item) = reader.item(account, id)? {
        return Ok(Some(Some(item)));
    }
    // A revoked epoch's item that is not in the feed is presumed to be from a stolen device.
    let epoch = reader.heads(account)?.epoch();
    Ok(of_notice(kept, epoch).map(Some))
}

/// Finds an item in a stored feed or a notice.
pub(crate) fn find_item(
    reader: &Reader<'_>,
    account: Account,
    id: ItemId,
) -> Result<Option<Item>, ReadError> {
    if let Some(item) = reader.item(account, id)? {
        return Ok(Some(item).filter(|item| !ourspace_protocol::carrier::is_carrier(item)));
    }
    match reader.notice_of((account, id))? {
        Some(kept) => Ok(notice_item(reader, &kept)?.flatten()),
        None => Ok(None),
    }
}

fn of_notice(kept: &KeptNotice, highest_epoch: u64) -> Option<Item> {
    let record = SignedRecord::from_bytes(&kept.record).ok()?.record;
    let delta = Delta::from_bytes(&kept.delta, &record.delta).ok()?;
    let mut items = delta.changes.items.into_iter();
    items.find(|item| item.id == kept.key.1 && record.epoch >= highest_epoch)
}
