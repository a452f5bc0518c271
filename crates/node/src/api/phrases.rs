//! The phrases that a new user has yet to write down.

use ourspace_platform::{IN_BROWSER, fs::wipe_after};
use ourspace_store::StoreError;
use ourspace_wallet::{Mnemonic, SecretKey};

use crate::{
    account::phrases::{self, Phrases},
    handle::{PendingPhrases, PhraseSteps},
    home::HomeError,
};

/// Methods fail with a [`HomeError`].
impl PendingPhrases<'_> {
    /// Whether the user has yet to write down their phrases. No receive code is shown until then.
    pub fn are_pending(self) -> Result<bool, HomeError> {
        Ok(phrases::are_pending(
            &self.0.home().store().read()?,
            self.0.account(),
        )?)
    }

    /// Those phrases.
    pub fn pending(self, key: &SecretKey) -> Result<Option<Phrases>, HomeError> {
        let [own, successor] = phrases::open(&self.0.home().store().read()?, key)?;
        Ok(own.map(|own| std::iter::once(own).chain(successor).collect()))
    }

    /// Erases them, once the user has shown that they are written down.
    pub fn confirm(self) -> Result<(), HomeError> {
        phrases::erase(self.0.home(), self.0.account())?;
        self.erase_unprotected_key()
    }

    /// In the browser app, where no password protects the account key, erases it once the phrases are written down.
    pub fn erase_unprotected_key(self) -> Result<(), HomeError> {
        let path = self.0.home().keystore_path();
        if IN_BROWSER && path.exists() && !self.are_pending()? {
            wipe_after(&path, || std::fs::remove_file(&path)).map_err(StoreError::Input)?;
        }
        Ok(())
    }
}

/// The recovery phrase comes first, and the successor phrase can wait.
impl PhraseSteps<'_> {
    /// Whether a phrase has yet to be saved.
    pub fn has_next(self) -> Result<bool, HomeError> {
        let reader = self.0.home().store().read()?;
        Ok(phrases::is_any_pending(&reader, self.0.account())?)
    }

    /// The phrase to save next.
    pub fn next(self, key: &SecretKey) -> Result<Option<Mnemonic>, HomeError> {
        let [own, successor] = phrases::open(&self.0.home().store().read()?, key)?;
        Ok(own.or(successor))
    }

    /// Erases that phrase if the user's copy is equal to it, and returns whether it is.
    pub fn confirm(self, key: &SecretKey, copy: &Mnemonic) -> Result<bool, HomeError> {
        if self
            .next(key)?
            .is_none_or(|next| next.entropy() != copy.entropy())
        {
            return Ok(false);
        }
        match self.0.phrases().are_pending()? {
            true => phrases::erase_recovery_phrase(self.0.home(), key)?,
            false => phrases::erase(self.0.home(), self.0.account())?,
        }
        self.0.phrases().erase_unprotected_key().map(|()| true)
    }
}
