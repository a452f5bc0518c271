//! Whether a feed's media are wanted, and whether any are still missing.

use ourspace_protocol::account::Account;
use ourspace_store::{Tree, TreeState};

use super::{error::MirrorError, quotas::Quotas, records::wanted};
use crate::home::Home;

/// Whether a mirrored feed references no media, so there is nothing to request.
///
/// # Errors
/// [`MirrorError`] if the store fails.
pub fn names_no_media(home: &Home, account: Account) -> Result<bool, MirrorError> {
    let reader = home.store().read()?;
    Ok(!reader.trees(account)?.iter().any(is_open) && reader.media(account)?.files == 0)
}

/// Whether any trees or media that an account's records reference remain to be fetched.
///
/// # Errors
/// As [`wants_media`].
pub fn is_missing(home: &Home, account: Account) -> Result<bool, MirrorError> {
    let lacks = !wanted(home, account)?.is_empty();
    Ok(lacks || wants_media(home, account)? && home.store().read()?.lacks_media(account)?)
}

/// Whether this node downloads an account's media.
///
/// # Errors
/// [`MirrorError::NotFollowed`], [`MirrorError::DeniedAccount`], or a store error.
pub fn wants_media(home: &Home, account: Account) -> Result<bool, MirrorError> {
    Ok(budget(home, account, Quotas::default())?.is_some())
}

/// An account's media quota in bytes, or `None` if its media is not fetched.
pub(super) fn budget(
    home: &Home,
    account: Account,
    quotas: Quotas,
) -> Result<Option<u64>, MirrorError> {
    let reader = home.store().read()?;
    if reader.denies_account(account)? {
        return Err(MirrorError::DeniedAccount(account));
    }
    if home.account()? == account {
        return Ok(Some(u64::MAX));
    }
    let follow = reader
        .follow(account)?
        .ok_or(MirrorError::NotFollowed(account))?;
    Ok((!follow.text_only).then(|| follow.quota.unwrap_or(quotas.account)))
}

/// Whether a tree may still have media to fetch.
fn is_open(tree: &Tree) -> bool {
    tree.state == TreeState::Sources
}

pub(super) fn note_whole(home: &Home, account: Account) -> Result<(), MirrorError> {
    if !home.store().read()?.trees(account)?.iter().any(is_open) {
        return Ok(());
    }
    home.store().write(|writer| {
        for tree in writer.trees(account)?.iter().filter(|tree| is_open(tree)) {
            writer.put_tree_state(account, tree.root, TreeState::Whole)?;
        }
        Ok(())
    })
}
