//! Turning encryption at rest on and off.

use std::sync::LazyLock;

use ourspace_platform::{
    at_rest::{Phase, is_encrypted},
    keyring,
};
use ourspace_store::StoreError;
use ourspace_wallet::strength::Strength;

use super::{Node, settings::ENCRYPTION_DECLINED};
use crate::{
    account::{
        access::{AccessError, Channel},
        encryption::{self, Encryption, EncryptionError},
    },
    home::disk::{self, Space},
    identity::IdentityError,
};

/// Room for the key files, the network cache and the log.
const SPARE_BYTES: u64 = 4_000_000;

impl Node {
    /// Whether the data directory is encrypted.
    pub fn encryption(&self) -> Result<Encryption, StoreError> {
        encryption::state(self.home().path())
    }

    /// Turns encryption on or off. A running node restarts for that; without one, call
    /// [`encryption::finish`]. A device without the account key gets `password` as its own.
    ///
    /// # Errors
    /// [`EncryptionError`]; nothing has changed.
    pub fn set_encryption(
        &self,
        on: bool,
        password: &str,
        channel: Channel,
    ) -> Result<Encryption, EncryptionError> {
        let home = self.home();
        if is_encrypted(home.path()) {
            encryption::unlock(home.path(), password, channel, self.now())?;
        } else if self.access().has_password() {
            self.access().unlock(password, channel)?;
        } else if Strength::of(password) == Strength::TooWeak {
            return Err(AccessError::WeakPassword.into());
        }
        let state = self.encryption()?;
        if state.on == on && !state.pending {
            return Ok(state);
        }
        // Each encrypted page has a nonce and a tag.
        let needed = disk::database_bytes(home.path()) / 50 * 51 + SPARE_BYTES;
        if Space::of(home.path()).is_some_and(|space| space.free < needed) {
            return Err(EncryptionError::Space(needed.div_ceil(1_000_000)));
        }
        home.store().check()?;
        match on {
            true => encryption::request(home, &encryption::any_grant(home)?, password)?,
            false => encryption::set_phase(home, Phase::Decrypting)?,
        }
        // A user who has chosen is not asked again.
        ENCRYPTION_DECLINED
            .set(home, &true)
            .map_err(IdentityError::from)?;
        let state = self.encryption()?;
        self.daemon().restart();
        Ok(state)
    }

    /// Whether to suggest encryption: it is off, it would need no password at start, and the user has not declined.
    #[must_use]
    pub fn offers_encryption(&self) -> bool {
        static HAS_KEYRING: LazyLock<bool> = LazyLock::new(|| keyring::check().is_ok());
        !is_encrypted(self.home().path())
            && ENCRYPTION_DECLINED
                .get(self.home())
                .is_ok_and(|declined| !declined)
            && *HAS_KEYRING
    }
}
