//! The one owner of the question "has this data directory caught up?" (decision 0057).
//!
//! A data directory comes back by a restore, a file copy or a disk image, and may then lack posts and
//! removals. Callers ask [`CatchUp`] what they may do, and report events to [`transitions`]. No other module
//! sees the stored flags, which are partly independent.
//!
//! | [`Reason`] | public post | friends-only post; message | revocation | announcing, background signing, backup upload |
//! |---|---|---|---|---|
//! | `RestoredKey` | refused | waits; refused | refused | nothing can be signed |
//! | `Restored` | yes | waits; refused | refused | yes |
//! | `Copied` | stays here | stays here | yes | waits |
//!
//! Apart from those pauses, the friend list is *stale* from a restore or a copy until the user confirms it. Only
//! a restore as a new device also accepts the word of a *witness*: one of the user's mirrors or devices.
//! Unconfirmed friends get no keys.

mod flags;
pub(crate) mod transitions;

use std::collections::BTreeSet;

use ourspace_e2ee::message::AudienceId;
use ourspace_protocol::{account::Account, time::Millis};
use ourspace_store::{Private, StoreError};
use serde::{Deserialize, Serialize};

use self::flags::{BEHIND, COMPLETE, COPIED, RIVAL, RIVAL_WINDOW, STALE, UNSYNCED};

/// The devices that may have signed missing posts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Behind {
    /// This device's key, so publishing is blocked.
    Own,
    /// Only other devices, so revoking is blocked.
    Others,
}

/// Why something waits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Reason {
    /// It was restored with the backup's device key, which may have signed newer posts.
    RestoredKey,
    /// It was restored as a new device.
    Restored,
    /// It came back from a file copy or a disk image.
    Copied,
}

/// Memberships, by member and audience.
pub(crate) type Confirmed = BTreeSet<(Account, AudienceId)>;

/// What this device may do. Each method reads only the flags that it needs.
#[derive(Clone, Copy, Debug)]
pub(crate) struct CatchUp<'p>(Private<'p>);

impl<'p> CatchUp<'p> {
    pub(crate) fn of(private: Private<'p>) -> Self {
        Self(private)
    }

    fn has(self, flag: &str) -> Result<bool, StoreError> {
        Ok(self.0.setting::<bool>(flag)?.is_some())
    }

    /// The devices whose newer posts a restore is still looking for.
    pub(crate) fn behind(self) -> Result<Option<Behind>, StoreError> {
        self.0.setting(BEHIND)
    }

    /// The pause, if there is one.
    pub(crate) fn reason(self) -> Result<Option<Reason>, StoreError> {
        Ok(match self.behind()? {
            Some(Behind::Own) => Some(Reason::RestoredKey),
            _ if !self.may_announce()? => Some(Reason::Copied),
            Some(Behind::Others) => Some(Reason::Restored),
            None => None,
        })
    }

    /// Whether a new record would supersede no unseen one of this device's key.
    pub(crate) fn may_publish(self) -> Result<bool, StoreError> {
        Ok(self.behind()? != Some(Behind::Own))
    }

    /// Whether it may publish carriers: friends-only posts, keys and messages.
    pub(crate) fn may_encrypt(self) -> Result<bool, StoreError> {
        Ok(self.behind()?.is_none())
    }

    /// Whether it may sign a revocation, which fixes the set of retained posts.
    pub(crate) fn may_revoke(self) -> Result<bool, StoreError> {
        Ok(self.behind()?.is_none())
    }

    /// Whether new records may leave this device.
    pub(crate) fn may_announce(self) -> Result<bool, StoreError> {
        Ok(!self.has(COPIED)?)
    }

    /// A copy does not know the last serial number, and two running copies would rotate forever.
    pub(crate) fn may_rotate_prekey(self, now: Millis) -> Result<bool, StoreError> {
        Ok(self.may_announce()? && !self.has_rival(now)?)
    }

    /// Whether another copy has published within the last hour, while this one was in use.
    pub(crate) fn has_rival(self, now: Millis) -> Result<bool, StoreError> {
        let last: Option<Millis> = self.0.setting(RIVAL)?;
        Ok(last.is_some_and(|last| last.abs_diff(now) < RIVAL_WINDOW))
    }

    /// The only memberships that count while the friend list is stale; `None` if it is not.
    pub(crate) fn confirmed_friends(self) -> Result<Option<Confirmed>, StoreError> {
        self.0.setting(STALE)
    }

    pub(crate) fn has_stale_friends(self) -> Result<bool, StoreError> {
        Ok(self.confirmed_friends()?.is_some())
    }

    /// The last epoch in which this device has the whole friend list.
    pub(crate) fn complete_epoch(self) -> Result<Option<u64>, StoreError> {
        Ok(self.0.setting::<Option<u64>>(COMPLETE)?.flatten())
    }

    /// Whether the user's feed has yet to be compared with that of a peer.
    pub(crate) fn is_unsynced(self) -> Result<bool, StoreError> {
        Ok(self.unverified_devices()?.is_some())
    }

    /// The devices that may have been revoked since the data was saved; `None` once the feed has synced.
    pub(crate) fn unverified_devices(self) -> Result<Option<Vec<Account>>, StoreError> {
        self.0.setting(UNSYNCED)
    }
}
