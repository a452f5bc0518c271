//! The phrases that a new user has yet to write down.

use ourspace_platform::{IN_BROWSER, fs::wipe_after};
use ourspace_store::StoreError;
use ourspace_wallet::SecretKey;

use super::Node;
use crate::{
    account::phrases::{self, Phrases},
    home::HomeError,
};

/// Methods fail with a [`HomeError`].
impl Node {
    /// Whether the user has yet to write down their phrases. No receive code is shown until then.
    pub fn has_pending_phrases(&self) -> Result<bool, HomeError> {
        Ok(phrases::are_pending(
            &self.home().store().read()?,
            self.account(),
        )?)
    }

    /// Those phrases.
    pub fn pending_phrases(&self, key: &SecretKey) -> Result<Option<Phrases>, HomeError> {
        Ok(phrases::open(&self.home().store().read()?, key)?)
    }

    /// Erases them, once the user has shown that they are written down.
    pub fn confirm_phrases(&self) -> Result<(), HomeError> {
        phrases::erase(self.home(), self.account())?;
        self.erase_unprotected_key()
    }

    /// In the browser app, where no password protects the account key, erases it once the phrases are written down.
    #[doc(hidden)]
    pub fn erase_unprotected_key(&self) -> Result<(), HomeError> {
        let path = self.home().keystore_path();
        if IN_BROWSER && path.exists() && !self.has_pending_phrases()? {
            wipe_after(&path, || std::fs::remove_file(&path)).map_err(StoreError::Input)?;
        }
        Ok(())
    }
}
