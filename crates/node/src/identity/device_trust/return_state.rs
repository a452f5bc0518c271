//! What a device that was set up from the account key alone has yet to do.

use ourspace_protocol::time::Millis;
use ourspace_store::{Private, StoreError, Writer};
use serde::{Deserialize, Serialize};

use super::{SETTING, Trust};

/// What the user has said about the account's earlier devices.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum EarlierDevices {
    /// All are lost, and are revoked.
    Lost,
    /// Nothing. They are revoked unless one turns out to be in use, and then the user is asked.
    Unknown,
    /// The user still has one. All stay.
    Kept,
}

/// The state of a return by phrase or key file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Return {
    pub(crate) earlier: EarlierDevices,
    /// Whether a renewal or a revocation may still be due.
    pub(crate) needs_key: bool,
    /// Whether the account may have a default audience that this device has not read yet.
    pub(crate) awaits_default: bool,
    /// Whether the user was shown a successor phrase that does not count. A grant that the node makes no longer shows that.
    pub(crate) has_void_successor: bool,
    /// When the phrase restored a backup, if it did. The restore decides about the earlier devices.
    #[serde(default)]
    pub(crate) restored: Option<Millis>,
}

impl Return {
    /// `is_known` says that the key has had an account, and is not just any wallet's.
    #[must_use]
    pub fn new(earlier: EarlierDevices, is_known: bool) -> Self {
        Self {
            earlier,
            needs_key: true,
            awaits_default: is_known,
            has_void_successor: false,
            restored: None,
        }
    }

    /// The state after a restore, whose backup may be older than the account's last revocation.
    pub(crate) fn after_restore(now: Millis) -> Self {
        Self {
            restored: Some(now),
            ..Self::new(EarlierDevices::Kept, false)
        }
    }
}

pub(crate) fn returning(private: Private<'_>) -> Result<Option<Return>, StoreError> {
    let trust: Option<Trust> = private.setting(SETTING)?;
    Ok(trust.and_then(|trust| trust.returning))
}

/// The state, and when the return began.
pub(crate) fn returning_since(
    private: Private<'_>,
) -> Result<Option<(Return, Millis)>, StoreError> {
    let trust: Option<Trust> = private.setting(SETTING)?;
    Ok(trust.and_then(|trust| {
        let state = trust.returning?;
        Some((state, state.restored.or(trust.joined)?))
    }))
}

pub(crate) fn update_return(
    writer: &Writer<'_>,
    change: impl FnOnce(Option<Return>) -> Option<Return>,
) -> Result<(), StoreError> {
    let Some(mut trust) = writer.setting::<Trust>(SETTING)? else {
        return Ok(());
    };
    trust.returning = change(trust.returning);
    trust.store(writer)
}
