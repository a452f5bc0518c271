//! Mailboxes: stores incoming notices and reads the items that they carry.
//!
//! This node holds a mailbox for the user's account and for each publicly followed account.
//! Incoming notices are verified and bounded. The user's own items about other accounts are
//! recorded in the transaction that publishes them. The `notices` module handles delivery.

mod book;
mod items;

pub use book::unheard;
pub(crate) use book::{Concerned, Handed, Place, concerned, note, take};
pub(crate) use items::Desk;

use std::collections::BTreeSet;

use ourspace_protocol::account::Account;

use crate::{HomeError, home::Home};

/// Whose mailboxes this home keeps: its own, and those of its public follows.
pub(crate) fn kept(home: &Home) -> Result<BTreeSet<Account>, HomeError> {
    let reader = home.store().read()?;
    let public = reader.follows()?.into_iter().filter(|follow| !follow.quiet);
    let mut kept: BTreeSet<Account> = public.map(|follow| follow.account).collect();
    kept.insert(home.account()?);
    Ok(kept)
}
