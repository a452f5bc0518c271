//! The key of an encrypted data directory, and where a process finds it.

use std::{
    fmt, io,
    sync::{Mutex, MutexGuard, PoisonError},
};

use chacha20poly1305::{KeyInit as _, XChaCha20Poly1305, aead::Aead as _};
use data_encoding::HEXLOWER;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};
use zeroize::Zeroizing;

use crate::keyring::{self, KeyringError};

/// What a sealed file starts with. A nonce and the ciphertext follow.
pub(super) const MAGIC: &[u8] = b"OurSpace sealed 1\n";
const NONCE_BYTES: usize = 24;
/// How much longer sealing makes a file.
pub const SEAL_BYTES: usize = MAGIC.len() + NONCE_BYTES + 16;

/// The keys that this process has unlocked. A node thus keeps working when the keyring locks.
static CACHE: Mutex<Vec<StorageKey>> = Mutex::new(Vec::new());

fn cache() -> MutexGuard<'static, Vec<StorageKey>> {
    CACHE.lock().unwrap_or_else(PoisonError::into_inner)
}

/// A secret from which the keys of databases and sealed files are derived.
#[derive(Clone, Serialize, Deserialize)]
pub struct StorageKey(pub Zeroizing<[u8; 32]>);

impl fmt::Debug for StorageKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("StorageKey(..)")
    }
}

impl StorageKey {
    /// Generates a random key.
    pub fn generate() -> io::Result<Self> {
        let mut key = Zeroizing::new([0; 32]);
        getrandom::fill(&mut *key).map_err(io::Error::other)?;
        Ok(Self(key))
    }

    /// The key with these bytes; `None` unless there are 32.
    #[must_use]
    pub fn from_slice(bytes: &[u8]) -> Option<Self> {
        bytes.try_into().ok().map(Zeroizing::new).map(Self)
    }

    /// The key with an ID, from this process's memory or else from the keyring.
    pub fn find(id: &str) -> Result<Self, KeyringError> {
        let cached = cache().iter().find(|key| key.id() == id).cloned();
        cached.map_or_else(|| Self::from_keyring(id).inspect(Self::remember), Ok)
    }

    /// The key with an ID, from the keyring alone.
    pub fn from_keyring(id: &str) -> Result<Self, KeyringError> {
        Self::decode(id, &keyring::get(id)?)
    }

    /// Asks the keyring to unlock the key with an ID, and remembers it. The keyring may prompt the user.
    pub fn request(id: &str) -> Result<(), KeyringError> {
        Self::decode(id, &keyring::unlock(id)?).map(|key| key.remember())
    }

    fn decode(id: &str, secret: &[u8]) -> Result<Self, KeyringError> {
        let bytes = Zeroizing::new(HEXLOWER.decode(secret).unwrap_or_default());
        Self::from_slice(&bytes)
            .filter(|key| key.id() == id)
            .ok_or(KeyringError::NoEntry)
    }

    /// Caches the key, so that [`find`](Self::find) returns it until the process ends.
    pub fn remember(&self) {
        let mut cache = cache();
        cache.retain(|key| key.id() != self.id());
        cache.push(self.clone());
    }

    /// Stores the key in the keyring.
    pub fn add_to_keyring(&self) -> Result<(), KeyringError> {
        keyring::set(&self.id(), Zeroizing::new(HEXLOWER.encode(&*self.0)))
    }

    /// Deletes the key from the keyring.
    pub fn remove_from_keyring(&self) -> Result<(), KeyringError> {
        keyring::delete(&self.id())
    }

    /// The key's public ID, which also tells a wrong key from the right one.
    #[must_use]
    pub fn id(&self) -> String {
        HEXLOWER.encode(&self.derive("id")[..16])
    }

    /// The key of the databases, in hexadecimal.
    #[must_use]
    pub fn for_database(&self) -> Zeroizing<String> {
        Zeroizing::new(HEXLOWER.encode(&*self.derive("database")))
    }

    /// Encrypts a small file.
    pub fn seal(&self, plain: &[u8]) -> io::Result<Vec<u8>> {
        let mut nonce = [0; NONCE_BYTES];
        getrandom::fill(&mut nonce).map_err(io::Error::other)?;
        let sealed = self.cipher().encrypt((&nonce).into(), plain);
        Ok([
            MAGIC,
            &nonce,
            &sealed.map_err(|_| io::ErrorKind::FileTooLarge)?,
        ]
        .concat())
    }

    /// Decrypts a file; `None` if it is damaged or has another key.
    #[must_use]
    pub fn open(&self, sealed: &[u8]) -> Option<Zeroizing<Vec<u8>>> {
        let (nonce, rest) = sealed
            .strip_prefix(MAGIC)?
            .split_first_chunk::<NONCE_BYTES>()?;
        self.cipher()
            .decrypt(nonce.into(), rest)
            .ok()
            .map(Zeroizing::new)
    }

    fn cipher(&self) -> XChaCha20Poly1305 {
        XChaCha20Poly1305::new((&*self.derive("files")).into())
    }

    fn derive(&self, purpose: &str) -> Zeroizing<[u8; 32]> {
        let hash = Sha256::new_with_prefix(format!("ourspace/storage/1/{purpose}"));
        Zeroizing::new(hash.chain_update(self.0.as_slice()).finalize().into())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_sealed_file_opens_only_whole_and_with_its_key() {
        let key = StorageKey::generate().unwrap();
        let sealed = key.seal(b"secret").unwrap();
        assert_eq!(sealed.len(), 6 + SEAL_BYTES);
        assert_ne!(sealed, key.seal(b"secret").unwrap());
        assert_eq!(*key.open(&sealed).unwrap(), b"secret");
        assert!(StorageKey::generate().unwrap().open(&sealed).is_none());
        for at in 0..sealed.len() {
            let mut changed = sealed.clone();
            changed[at] ^= 1;
            assert!(key.open(&changed).or(key.open(&sealed[..at])).is_none());
        }
    }
}
