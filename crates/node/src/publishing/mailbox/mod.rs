//! Mailboxes: stores incoming notices and reads the items that they carry.
//!
//! This node holds a mailbox for the user's account, each public follow and each friend.
//! Incoming notices are verified and bounded. The user's own items about other accounts are
//! recorded in the transaction that publishes them. The `notices` module handles delivery.

mod book;
mod items;

pub use book::unheard;
pub(crate) use book::{Concerned, Handed, OpenMailbox, Taken, concerned, note, take};
pub(crate) use items::{find_item, notice_item};

use std::collections::BTreeSet;

use ourspace_protocol::account::Account;

use crate::{HomeError, home::Home};

/// The setting with the demo accounts. Notices to and from them stay out of mailboxes, which peers mirror.
pub(crate) const DEMO_SETTING: &str = "web.neighbours";

/// The accounts whose mailboxes this node holds: those whose feeds it serves.
pub(crate) fn kept(home: &Home) -> Result<BTreeSet<Account>, HomeError> {
    let follows = home.store().read()?.follow_modes()?;
    let mut kept = &follows.public | &follows.shared;
    kept.insert(home.account()?);
    Ok(kept)
}
