//! Security notifications. They are about an account instead of an item, and no mute hides them.

use ourspace_protocol::{account::Account, feed::model::ItemId, hash::sha256, time::Millis};
use ourspace_store::{PrivateNotice, StoreError, Writer};

/// The account has moved to its successor.
pub(crate) const MOVED: &str = "moved";
/// Someone claims to continue the account, and the user has to decide.
pub(crate) const MOVE_CONFLICT: &str = "move_conflict";
/// The user's own account has a successor.
pub(crate) const RECOVERED: &str = "recovered";
/// A device has joined the user's account.
pub(crate) const NEW_DEVICE: &str = "new_device";
/// A device has joined the account of a friend or contact.
pub(crate) const FRIEND_DEVICE: &str = "friend_device";
/// The vault was turned on elsewhere, after it had been turned off.
pub(crate) const VAULT_ON: &str = "vault_on";
/// The account has made the user its guardian.
pub(crate) const GUARDIAN: &str = "guardian";
/// The account is releasing its share of the user's successor phrase.
pub(crate) const GUARDIAN_RELEASE: &str = "guardian_release";
/// The friends of a restored list get keys again. The mirrors may have lacked a removal.
pub(crate) const FRIENDS_RESTORED: &str = "friends_restored";

/// The reason of every alert.
pub(crate) const REASONS: [&str; 9] = [
    MOVED,
    MOVE_CONFLICT,
    RECOVERED,
    NEW_DEVICE,
    FRIEND_DEVICE,
    VAULT_ON,
    GUARDIAN,
    GUARDIAN_RELEASE,
    FRIENDS_RESTORED,
];

/// Notifies the user. It replaces the last alert with this reason about this account.
pub(crate) fn raise(
    writer: &Writer<'_>,
    own: Account,
    reason: &str,
    account: Account,
    now: Millis,
) -> Result<(), StoreError> {
    let private = writer.private();
    let name = format!("alerts/{reason}/{account}");
    if let Some(last) = writer.setting(&name)? {
        private.delete_notice((account, last))?;
    }
    // The account must not foresee the ID, because deleting an item with it would delete the alert.
    let hash = sha256(format!("{name}/{now}/{}", private.generation()?).as_bytes());
    let id = ItemId(hash.first_chunk().copied().unwrap_or_default());
    writer.put_setting(&name, &id)?;
    let reason = reason.to_owned();
    private.put_notice(
        own,
        &PrivateNotice {
            key: (account, id),
            reason,
            about: None,
            date: now,
            came: now,
        },
    )
}
