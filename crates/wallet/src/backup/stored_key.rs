//! The key of automatic backups, which is derived from the password once and kept in a file.

use std::{
    fmt,
    io::{Read, Write},
    path::Path,
};

use chacha20poly1305::{ChaCha20Poly1305, KeyInit as _};
use ourspace_platform::at_rest::SEAL_BYTES;
use ourspace_protocol::hash::sha256;
use zeroize::Zeroizing;

use super::{BackupError, MAGIC, STORED_KEY, Sealer, seal_chunks};
use crate::{
    files::{self, FileError},
    kdf::Kdf,
    random,
};

const SALT_BYTES: usize = 32;
const FILE_BYTES: usize = SALT_BYTES + 32 + 4;

/// Seals backups that a password opens. It has a salt of its own, so it does not open the keystore.
pub struct BackupKey(Zeroizing<Vec<u8>>);

impl fmt::Debug for BackupKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("BackupKey(..)")
    }
}

impl BackupKey {
    /// Derives a new one, which takes as long as opening a backup.
    ///
    /// # Errors
    /// [`BackupError::Random`], [`BackupError::Parameters`].
    pub fn new(password: &str) -> Result<Self, BackupError> {
        let salt = random::bytes::<SALT_BYTES>()?;
        Self::with_salt(salt.as_slice(), password, Kdf::for_password(password))
    }

    pub(super) fn with_salt(salt: &[u8], password: &str, kdf: Kdf) -> Result<Self, BackupError> {
        let key = kdf.derive(password, salt)?;
        Ok(Self(Zeroizing::new([salt, &*key].concat())))
    }

    pub(super) fn sealer(&self, file_salt: &[u8]) -> Sealer {
        let (salt, key) = self.0.split_at(SALT_BYTES);
        let key = Zeroizing::new(sha256(&Zeroizing::new([key, file_salt].concat())));
        Sealer {
            cipher: ChaCha20Poly1305::new((&*key).into()),
            header: [&MAGIC[..], &[STORED_KEY], salt, file_salt].concat(),
        }
    }

    /// Like [`seal`](super::seal), without the password.
    ///
    /// # Errors
    /// [`BackupError::Read`], [`BackupError::Write`], [`BackupError::Random`].
    pub fn seal(
        &self,
        content: &mut impl Read,
        sealed: &mut impl Write,
    ) -> Result<u64, BackupError> {
        seal_chunks(
            content,
            sealed,
            &self.sealer(random::bytes::<32>()?.as_slice()),
        )
    }

    /// Writes it to a private file. A checksum follows it, because a damaged key would seal backups
    /// that nothing opens.
    pub fn save(&self, path: &Path) -> Result<(), FileError> {
        let content = Zeroizing::new([&self.0[..], &sha256(&self.0)[..4]].concat());
        files::replace(path, &files::encode(path, &content)?)
    }

    /// Reads it back; `None` if the file is missing or damaged.
    #[must_use]
    pub fn load(path: &Path) -> Option<Self> {
        let (bytes, _) = files::read(path, (FILE_BYTES + SEAL_BYTES) as u64).ok()?;
        let (key, checksum) = bytes.split_last_chunk::<4>()?;
        let is_intact = bytes.len() == FILE_BYTES && sha256(key).starts_with(checksum);
        is_intact.then(|| Self(Zeroizing::new(key.to_vec())))
    }
}
