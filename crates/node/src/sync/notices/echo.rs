//! Counts the locally known replies and reactions to an item.

use std::collections::BTreeSet;

use ourspace_protocol::{
    account::Account,
    feed::model::{Item, ItemId},
    notice::Reason,
};
use ourspace_store::Reader;

use crate::{publishing::mailbox::find_item, reading::read::ReadError};

/// Maximum responses examined per item, which is more than its archive and the mailbox have.
const MAX_RESPONSES: usize = 25_000;

/// An item's locally known reply and reaction counts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Echo {
    /// The number of replies.
    pub replies: u64,
    /// The number of reposts and quotes.
    pub passed_on: u64,
    /// The number of accounts that like it.
    pub likes: u64,
    /// The user's like.
    pub own_like: Option<ItemId>,
    /// The user's repost.
    pub own_repost: Option<ItemId>,
}

/// Counts an item's replies and reactions, as seen by the account `own`.
pub fn echo(
    reader: &Reader<'_>,
    own: Account,
    (account, id): (Account, ItemId),
) -> Result<Echo, ReadError> {
    let (replies, reactions) = reader.reply_count_and_reactions((account, id), MAX_RESPONSES)?;
    let mut echo = Echo {
        replies,
        ..Echo::default()
    };
    let mut fans = BTreeSet::new();
    for answer in reactions {
        let (by, answer_id) = answer.by;
        let own = (by == own).then_some(answer_id);
        match answer.reason {
            Reason::Quote => echo.passed_on += 1,
            Reason::Repost => {
                echo.passed_on += 1;
                echo.own_repost = echo.own_repost.or(own);
            }
            Reason::Like => {
                // Several emoji from one account count as one like.
                echo.likes += u64::from(fans.insert(by));
                echo.own_like = echo.own_like.or(own);
            }
            Reason::Reply | Reason::Thread | Reason::Vote | Reason::Mention | Reason::Follow => {}
        }
    }
    Ok(echo)
}

/// Finds an item in a stored feed or a notice.
pub fn known(reader: &Reader<'_>, account: Account, id: ItemId) -> Result<Option<Item>, ReadError> {
    find_item(reader, account, id)
}
