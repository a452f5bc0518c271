//! Whether a feed's media are wanted, and whether any are still missing.

use ourspace_protocol::account::Account;
use ourspace_store::{Tree, TreeState};

use super::{error::MirrorError, quotas::Quotas, take::wanted};
use crate::home::Home;

/// Whether a feed that was mirrored names no media, so that there is nothing to ask anybody for.
///
/// # Errors
/// [`MirrorError`] of the store.
pub fn names_no_media(home: &Home, account: Account) -> Result<bool, MirrorError> {
    let reader = home.store().read()?;
    Ok(!reader.trees(account)?.iter().any(is_open) && reader.media(account)?.files == 0)
}

/// Whether something of an account is to be fetched that its records name: trees, or media.
///
/// # Errors
/// As [`wants_media`].
pub fn is_missing(home: &Home, account: Account) -> Result<bool, MirrorError> {
    let lacks = !wanted(home, account)?.is_empty();
    Ok(lacks || wants_media(home, account)? && home.store().read()?.lacks_media(account)?)
}

/// Whether media of an account are wanted here.
///
/// # Errors
/// [`MirrorError::NotFollowed`], [`MirrorError::DeniedAccount`], of the store.
pub fn wants_media(home: &Home, account: Account) -> Result<bool, MirrorError> {
    Ok(budget(home, account, Quotas::default())?.is_some())
}

/// Bytes that may be kept of an account; none where no media are fetched.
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

/// Whether media of a tree may still be to come.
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
