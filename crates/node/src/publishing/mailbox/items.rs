//! Looks up items in stored feeds and notices.
//!
//! Notices are verified on receipt and again when read. A feed's copy of an item takes precedence,
//! and deleted items are never returned.

use ourspace_protocol::{
    account::Account,
    announcement::Announcement,
    feed::{
        model::{Item, ItemId},
        state::FeedState as _,
    },
    notice::{FOLLOW, Notice},
    time::MAX_MILLIS,
    verify::{Context, KnownGrants},
};
use ourspace_store::{KeptNotice, Reader};

use crate::reading::read::ReadError;

/// Reads notices and items.
pub(crate) struct ItemReader<'r, 's> {
    reader: &'r Reader<'s>,
    known: KnownGrants,
}

impl<'r, 's> ItemReader<'r, 's> {
    pub(crate) fn new(reader: &'r Reader<'s>) -> Self {
        Self {
            reader,
            known: KnownGrants::new(),
        }
    }

    /// Returns a notice's item: `Some(None)` for a follow, `None` if the notice is hidden.
    #[expect(
        clippy::option_option,
        reason = "a notice that is shown may have no item"
    )]
    pub(crate) fn item(&mut self, kept: &KeptNotice) -> Result<Option<Option<Item>>, ReadError> {
        let (account, id) = kept.key;
        if id == FOLLOW {
            return Ok(Some(None));
        }
        if self.reader.feed(account)?.tombstone(id)?.is_some() {
            return Ok(None);
        }
        if let Some(item) = self.reader.item(account, id)? {
            return Ok(Some(Some(item)));
        }
        // A revoked epoch's item that is not in the feed is presumed to be from a stolen device.
        let epoch = self.reader.heads(account)?.epoch();
        Ok(self.of_notice(kept, epoch).map(Some))
    }

    fn of_notice(&mut self, kept: &KeptNotice, highest_epoch: u64) -> Option<Item> {
        let context = Context {
            now: MAX_MILLIS,
            highest_epoch,
        };
        let delta = Some(kept.delta.as_slice());
        let announcement = Announcement::check(&kept.record, delta, context, &mut self.known);
        let notice = Notice::of(announcement.ok()?).ok()?;
        notice.item(kept.key.1).cloned()
    }

    /// Finds an item in a stored feed or a notice.
    pub(crate) fn find(&mut self, account: Account, id: ItemId) -> Result<Option<Item>, ReadError> {
        if let Some(item) = self.reader.item(account, id)? {
            return Ok(Some(item).filter(|item| !ourspace_protocol::carrier::is_carrier(item)));
        }
        match self.reader.notice_of((account, id))? {
            Some(kept) => Ok(self.item(&kept)?.flatten()),
            None => Ok(None),
        }
    }
}
