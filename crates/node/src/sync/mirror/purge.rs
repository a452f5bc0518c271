//! Deletes unwanted content and adds it to the deny-list.

use ourspace_protocol::{account::Account, dag::Cid};
use ourspace_store::denied_name;

use super::{error::MirrorError, space::media_of};
use crate::home::Home;

/// Content to remove permanently.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Purge {
    /// An account: its feed, its records, its media.
    Account(Account),
    /// A file or block.
    Cid(Cid),
}

/// Deletes content and adds it to the deny-list, so it is never fetched, stored or served again.
///
/// On return its bytes are gone from the data directory, except for a purged account's files that
/// the user's feed or another follow also uses. If a node is running, they remain for a few seconds
/// until it rewrites its packs ([`ourspace_store::Reader::purges`]). Content dropped earlier is
/// erased by the next [`ourspace_store::Store::free_space`].
///
/// # Errors
/// [`MirrorError::Own`] for the user's account, [`MirrorError::OwnFile`] for a file in its posts,
/// or another [`MirrorError`]. Nothing is changed.
pub fn purge(home: &Home, what: Purge) -> Result<(), MirrorError> {
    let own = home.account()?;
    if what == Purge::Account(own) {
        return Err(MirrorError::Own);
    }
    let media = match what {
        Purge::Account(account) => media_of(&home.store().read()?, account)?,
        Purge::Cid(_) => Vec::new(),
    };
    home.store().write(|writer| {
        match what {
            Purge::Account(account) => {
                // Purge before erasing the feed, which would leave unused files in their packs.
                for (cid, ..) in media {
                    let (_, others) = writer.uses_of_file(cid, account)?;
                    if !others {
                        writer.purge(cid)?;
                    }
                }
                writer.private().keep_name(account)?;
                writer.erase(account)?;
                writer.drop_notices_of(account)?;
                writer.deny_account(account, true)?;
            }
            Purge::Cid(cid) => {
                if writer.uses_of_file(cid, own)?.0 {
                    return Err(MirrorError::OwnFile);
                }
                writer.purge(cid)?;
                writer.purge_blocks(&cid)?;
                writer.deny(denied_name(&cid), true)?;
            }
        }
        Ok(writer.purge_dropped()?)
    })
}

/// Removes an entry from the deny-list.
///
/// # Errors
/// [`MirrorError::Store`].
pub fn unpurge(home: &Home, what: Purge) -> Result<(), MirrorError> {
    home.store().write(|writer| {
        match what {
            Purge::Account(account) => writer.deny_account(account, false)?,
            Purge::Cid(cid) => {
                writer.deny(denied_name(&cid), false)?;
                writer.reopen_trees()?;
            }
        }
        Ok(())
    })
}
