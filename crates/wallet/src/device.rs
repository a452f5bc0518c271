//! The device key file, readable only by its owner.
//!
//! A node must be able to publish after an unattended restart, so the key has no password of its own.
//! It is encrypted if its data directory is, and a file that others can read is rejected. A stolen
//! device key becomes useless at the account's next epoch.

use std::path::{Path, PathBuf};

use data_encoding::HEXLOWER;
use ourspace_protocol::account::Account;
use serde::{Deserialize, Serialize};
use zeroize::Zeroizing;

use crate::{
    files::{self, FileError},
    key::{KeyError, SecretKey},
};

/// File format version.
const VERSION: u32 = 1;
/// Maximum size of a device key file in bytes; a real one is about 150.
const DEVICE_BYTES: u64 = 4096;

/// An error creating or loading a device key.
#[derive(Debug, thiserror::Error)]
pub enum DeviceError {
    /// Other users can read or write the file.
    #[error(
        "{path} is accessible to other users (permissions {mode:03o}); run `chmod 600 {path}`, \
         and revoke this device if anyone else may have read the file",
        path = path.display()
    )]
    Permissions {
        /// Path of the key file.
        path: PathBuf,
        /// Its permission bits.
        mode: u32,
    },
    /// The file is not a device key, or is corrupt.
    #[error(
        "{} is damaged ({what}); restore it from a backup, or move it elsewhere and link this \
         device again",
        path.display()
    )]
    Damaged {
        /// Path of the key file.
        path: PathBuf,
        /// Description of the problem; never includes file contents.
        what: &'static str,
    },
    /// The format version is newer than supported.
    #[error("{} was written by a newer version of OurSpace; update OurSpace", path.display())]
    Newer {
        /// Path of the key file.
        path: PathBuf,
    },
    #[error(transparent)]
    Key(#[from] KeyError),
    /// See [`FileError`]; use [`FileError::is_not_found`] to detect a missing key.
    #[error(transparent)]
    File(#[from] FileError),
}

#[derive(Serialize, Deserialize)]
struct Contents {
    version: u32,
    address: Account,
    secret: Zeroizing<String>,
}

/// Generates a device key and writes it to a new file with mode 0600. Never overwrites a file.
///
/// # Errors
/// [`DeviceError::Key`] if randomness is unavailable; [`DeviceError::File`] if the write fails.
pub fn create(path: &Path) -> Result<SecretKey, DeviceError> {
    let key = SecretKey::generate()?;
    save(path, &key).map(|()| key)
}

/// Like [`create`], for a given key.
pub fn save(path: &Path, key: &SecretKey) -> Result<(), DeviceError> {
    let secret = Zeroizing::new(HEXLOWER.encode(key.expose()));
    let contents = Contents {
        version: VERSION,
        address: key.address(),
        secret,
    };
    let mut json = Zeroizing::new(Vec::with_capacity(DEVICE_BYTES as usize));
    serde_json::to_writer_pretty(&mut *json, &contents).map_err(|error| FileError::Write {
        path: path.to_owned(),
        source: error.into(),
    })?;
    json.push(b'\n');
    Ok(files::write_new(path, &files::encode(path, &json)?)?)
}

/// Loads a device key.
///
/// # Errors
/// [`DeviceError`], whose message explains how to recover.
pub fn load(path: &Path) -> Result<SecretKey, DeviceError> {
    let (json, mode) = files::read(path, DEVICE_BYTES)?;
    if mode & 0o077 != 0 {
        return Err(DeviceError::Permissions {
            path: path.to_owned(),
            mode,
        });
    }
    let damaged = |what| DeviceError::Damaged {
        path: path.to_owned(),
        what,
    };
    let contents: Contents =
        serde_json::from_slice(&json).map_err(|_| damaged("not a device key file"))?;
    if contents.version > VERSION {
        return Err(DeviceError::Newer {
            path: path.to_owned(),
        });
    }
    let mut secret = Zeroizing::new([0; 32]);
    match HEXLOWER.decode_len(contents.secret.len()) {
        Ok(32) => {}
        _ => return Err(damaged("the secret has the wrong length")),
    }
    HEXLOWER
        .decode_mut(contents.secret.as_bytes(), secret.as_mut_slice())
        .map_err(|_| damaged("the secret is not hexadecimal"))?;
    let key =
        SecretKey::from_bytes(&secret).map_err(|_| damaged("the secret is not a valid key"))?;
    if key.address() != contents.address {
        return Err(damaged("the secret does not match the address"));
    }
    Ok(key)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::{fs, os::unix::fs::PermissionsExt as _};

    fn device() -> (tempfile::TempDir, PathBuf, SecretKey) {
        let home = tempfile::tempdir().unwrap();
        let path = home.path().join("device.json");
        let key = create(&path).unwrap();
        (home, path, key)
    }

    #[test]
    fn device_key_round_trips() {
        let (_home, path, key) = device();
        assert_eq!(
            fs::metadata(&path).unwrap().permissions().mode() & 0o777,
            0o600
        );
        assert_eq!(load(&path).unwrap().expose(), key.expose());
        assert!(matches!(
            create(&path),
            Err(DeviceError::File(FileError::Exists { .. }))
        ));
        assert_eq!(load(&path).unwrap().expose(), key.expose());
    }

    #[test]
    fn key_file_with_loose_permissions_is_rejected() {
        let (_home, path, _key) = device();
        for mode in [0o640, 0o604, 0o660, 0o644, 0o620, 0o610, 0o777] {
            fs::set_permissions(&path, fs::Permissions::from_mode(mode)).unwrap();
            let error = load(&path).unwrap_err();
            let text = error.to_string();
            assert!(matches!(error, DeviceError::Permissions { .. }));
            assert!(
                text.contains(&format!("`chmod 600 {}`", path.display())),
                "{text}"
            );
            assert!(text.contains(&format!("{mode:o}")), "{text}");
        }
        for mode in [0o600, 0o400] {
            fs::set_permissions(&path, fs::Permissions::from_mode(mode)).unwrap();
            load(&path).unwrap();
        }
    }

    #[test]
    fn corrupt_file_is_rejected_without_leaking_the_key() {
        let (_home, path, key) = device();
        let whole = fs::read(&path).unwrap();
        let secret = HEXLOWER.encode(key.expose());
        let refused = |bytes: &[u8]| {
            fs::write(&path, bytes).unwrap();
            let error = load(&path).unwrap_err();
            let text = format!("{error} {error:?}");
            assert!(
                !text.contains(&secret[..6]) && !text.contains(&secret[58..]),
                "{text}"
            );
            assert!(matches!(
                error,
                DeviceError::Damaged { .. } | DeviceError::Newer { .. }
            ));
        };
        // The last two bytes are the closing brace and the newline.
        for end in 0..whole.len() - 1 {
            refused(&whole[..end]);
        }
        let text = String::from_utf8(whole).unwrap();
        let start = text.find(&secret).unwrap();
        for at in start..start + 64 {
            let mut changed = text.clone();
            let other = if &text[at..=at] == "0" { "1" } else { "0" };
            changed.replace_range(at..=at, other);
            refused(changed.as_bytes());
        }
        refused(text.replace("\"version\": 1", "\"version\": 2").as_bytes());
        refused(
            text.replace("\"version\": 1", &format!("\"version\": \"{secret}\""))
                .as_bytes(),
        );
        refused(text.replace(&secret, &"0".repeat(64)).as_bytes());
        refused(text.replace(&secret, &"f".repeat(64)).as_bytes());
    }

    #[test]
    fn missing_file_is_reported_as_not_found() {
        let home = tempfile::tempdir().unwrap();
        let error = load(&home.path().join("device.json")).unwrap_err();
        assert!(matches!(error, DeviceError::File(error) if error.is_not_found()));
    }
}
