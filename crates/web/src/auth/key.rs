//! The app's secret key, from which the sign-in code and the session cookie are derived.
//!
//! The code is part of the link that the program prints, and the browser exchanges it for the
//! cookie. Neither reveals the other, or the key.

use ourspace_node::{
    Home,
    api::{StoreError, settings},
};
use ourspace_protocol::hash::sha256;

/// The app's secret key.
#[derive(Clone)]
pub struct Key([u8; 32]);

impl std::fmt::Debug for Key {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Key(…)")
    }
}

impl Key {
    /// Creates a key from 32 random bytes.
    #[must_use]
    pub const fn new(random: [u8; 32]) -> Self {
        Self(random)
    }

    /// Returns the data directory's key, storing this one if it has none, so that browsers stay
    /// signed in.
    ///
    /// # Errors
    /// [`StoreError`] if the database fails. A read-only data directory without a key does not
    /// store this one.
    pub fn of(self, home: &Home) -> Result<Self, StoreError> {
        settings::app_key(home, self.0).map(Self)
    }

    /// Stores this key, invalidating earlier sign-in links and cookies. API tokens remain valid.
    ///
    /// # Errors
    /// [`StoreError`] if the database fails or is read-only.
    pub fn replace(&self, home: &Home) -> Result<(), StoreError> {
        settings::replace_app_key(home, self.0)
    }

    /// The code in the sign-in link.
    #[must_use]
    pub fn code(&self) -> String {
        self.derive("link")
    }

    /// The secret name at which a browser on this computer keeps its cookie.
    pub(super) fn host_name(&self) -> String {
        format!("{:.16}.localhost", hex(&sha256(self.code().as_bytes())))
    }

    pub(super) fn cookie(&self) -> String {
        self.derive("private cookie")
    }

    pub(super) fn is_code(&self, given: &str) -> bool {
        same(&self.code(), given)
    }

    pub(super) fn is_cookie(&self, given: &str) -> bool {
        same(&self.cookie(), given)
    }

    /// 128 bits in hexadecimal.
    fn derive(&self, purpose: &str) -> String {
        let digest = sha256(&[&self.0[..], purpose.as_bytes()].concat());
        hex(&digest[..16])
    }
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

/// Compares hashes, so that timing does not reveal where the strings differ.
fn same(one: &str, other: &str) -> bool {
    sha256(one.as_bytes()) == sha256(other.as_bytes())
}
