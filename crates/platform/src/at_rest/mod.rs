//! Encryption at rest (decision 0059): the header of an encrypted data directory, and its key files.
//!
//! Each file shows by its first bytes whether it is encrypted, so a half-converted directory works.

mod key;

use std::{fs, io, path::Path};

pub use key::{SEAL_BYTES, StorageKey};
use serde::{Deserialize, Serialize};
use zeroize::Zeroizing;

/// The header's path in a data directory.
pub const HEADER: &str = "keys/storage.json";
/// A second copy of the header. Without either, not even the recovery phrase opens the data.
pub const SPARE_HEADER: &str = "keys/storage-copy.json";

/// The wrapped copies of a storage key.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Header {
    /// The key's [ID](StorageKey::id).
    pub id: String,
    /// How far the conversion is.
    pub phase: Phase,
    /// The key, wrapped for the account key.
    pub for_account: String,
    /// The key, wrapped by a password, on a device without the account key.
    pub for_password: Option<String>,
}

/// The state of a conversion.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Phase {
    /// Some files have yet to be encrypted.
    Encrypting,
    /// All files are encrypted.
    Encrypted,
    /// Some files have yet to be decrypted.
    Decrypting,
}

impl Header {
    /// Reads the header; `None` if the data directory is not encrypted.
    pub fn read(home: &Path) -> io::Result<Option<Self>> {
        if !is_encrypted(home) {
            let device = fs::read(home.join("keys/device.json")).unwrap_or_default();
            return if device.starts_with(key::MAGIC) {
                Err(lost_header())
            } else {
                Ok(None)
            };
        }
        match Self::read_file(&home.join(HEADER)) {
            Ok(header) => Ok(Some(header)),
            Err(error) => Self::read_file(&home.join(SPARE_HEADER))
                .map(Some)
                .map_err(|_| error),
        }
    }

    fn read_file(file: &Path) -> io::Result<Self> {
        match fs::read(file) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
            bytes => serde_json::from_slice(&bytes.unwrap_or_default()).map_err(|_| lost_header()),
        }
    }

    /// Writes both copies, each atomically.
    pub fn save(&self, home: &Path) -> io::Result<()> {
        let json = serde_json::to_vec_pretty(self)?;
        crate::fs::save(&home.join(HEADER), &json)?;
        crate::fs::save(&home.join(SPARE_HEADER), &json)
    }

    /// Writes a copy again if it is missing or damaged. The caller holds the write lock.
    pub fn repair(home: &Path) -> io::Result<()> {
        let [first, second] = [HEADER, SPARE_HEADER].map(|name| fs::read(home.join(name)).ok());
        if first == second {
            return Ok(());
        }
        Self::read(home)?.map_or(Ok(()), |header| header.save(home))
    }

    /// Deletes both copies.
    pub fn remove(home: &Path) -> io::Result<()> {
        let files = [SPARE_HEADER, HEADER].map(|name| home.join(name));
        let mut present = files.iter().filter(|file| file.exists());
        present.try_for_each(fs::remove_file)
    }

    /// The key, from memory or the keyring. Fails if only a password can unlock it.
    pub fn key(&self) -> io::Result<StorageKey> {
        StorageKey::find(&self.id).map_err(|error| {
            io::Error::other(format!(
                "it is encrypted, and {error}; it opens with your password (OURSPACE_PASSWORD)"
            ))
        })
    }
}

fn lost_header() -> io::Error {
    io::Error::other(format!(
        "it is encrypted, and {HEADER} is missing or damaged, as is {SPARE_HEADER}; put back a copy of either file, or restore a backup"
    ))
}

/// Whether a data directory is encrypted, at least in part.
#[must_use]
pub fn is_encrypted(home: &Path) -> bool {
    home.join(HEADER).exists() || home.join(SPARE_HEADER).exists()
}

/// The key for a data directory's new files; `None` if they are not to be encrypted.
pub fn write_key(home: &Path) -> io::Result<Option<StorageKey>> {
    let header = Header::read(home)?.filter(|one| one.phase != Phase::Decrypting);
    header.as_ref().map(Header::key).transpose()
}

/// The data directory of a key file, which is in one of its subfolders.
fn home_of(file: &Path) -> &Path {
    file.ancestors().nth(2).unwrap_or(file)
}

/// The bytes to write to a key file for this content: sealed, if the data directory is encrypted.
pub fn encode(file: &Path, content: &[u8]) -> io::Result<Zeroizing<Vec<u8>>> {
    let key = write_key(home_of(file))?;
    key.map_or_else(|| Ok(content.to_vec()), |key| key.seal(content))
        .map(Zeroizing::new)
}

/// Decodes the bytes of a key file. A damaged file gives empty content, which no reader accepts.
pub fn decode(file: &Path, bytes: Zeroizing<Vec<u8>>) -> io::Result<Zeroizing<Vec<u8>>> {
    if !bytes.starts_with(key::MAGIC) {
        return Ok(bytes);
    }
    let key = Header::read(home_of(file))?
        .ok_or_else(lost_header)?
        .key()?;
    Ok(key.open(&bytes).unwrap_or_default())
}

/// Reads a key file.
pub fn read(file: &Path) -> io::Result<Zeroizing<Vec<u8>>> {
    decode(file, Zeroizing::new(fs::read(file)?))
}

/// Replaces a key file atomically.
pub fn save(file: &Path, content: &[u8]) -> io::Result<()> {
    crate::fs::save(file, &encode(file, content)?)
}
