//! Password-encrypted account key: Web3 Secret Storage, version 3.
//!
//! This is the Ethereum wallet format (the "Web3 Secret Storage Definition"), so files are
//! interchangeable with geth, eth-account, ethers and other implementations. New files use scrypt
//! with N 2^18, r 8, p 1 and AES-128-CTR; scrypt and PBKDF2 files from other programs are read
//! within the limits of [`KdfError`].
//!
//! Passwords are used as their UTF-8 bytes. Programs that normalise them first (ethers: NFKC) get
//! the same bytes for ASCII and for text in composed form.

mod format;

use std::path::{Path, PathBuf};

use aes::Aes128;
use ctr::cipher::{KeyIvInit as _, StreamCipher as _};
use ourspace_protocol::{account::Account, hash::keccak256};
use zeroize::Zeroizing;

use crate::{
    files::{self, FileError},
    kdf::{Kdf, KdfError},
    key::{KeyError, SecretKey},
    random::{self, RandomError},
};
use format::Contents;

/// Maximum keystore size in bytes. A typical one has about 500.
pub const KEYSTORE_BYTES: u64 = 64 * 1024;

/// Why a keystore could not be created or opened.
#[derive(Debug, thiserror::Error)]
pub enum KeystoreError {
    /// The password is wrong or the file was modified; the two are indistinguishable.
    #[error("wrong password (or the keystore was modified)")]
    WrongPassword,
    /// Invalid JSON, or a field is missing or has the wrong type.
    #[error("the keystore is damaged or is not a Web3 Secret Storage file: {what}")]
    Malformed {
        /// A description of the expected value. Never quotes the file.
        what: String,
    },
    /// An unsupported version, cipher or key derivation function.
    #[error("unsupported keystore {what}")]
    Unsupported {
        /// The unsupported feature.
        what: &'static str,
    },
    #[error(transparent)]
    Parameters(#[from] KdfError),
    /// The password is correct, but the key does not match the file's address.
    #[error("the keystore is damaged: its key belongs to {found}, not {stated}")]
    AddressDiffers {
        /// The address in the file.
        stated: Account,
        /// The address of the key.
        found: Account,
    },
    /// The decrypted bytes are not a valid key.
    #[error("the keystore is damaged: {0}")]
    Key(#[from] KeyError),
    #[error(transparent)]
    Random(#[from] RandomError),
    #[error(transparent)]
    File(#[from] FileError),
    /// An error other than a wrong password, with the file's path.
    #[error("{}: {what}{}", path.display(), remedy(path))]
    In {
        /// The file.
        path: PathBuf,
        /// The underlying error.
        #[source]
        what: Box<Self>,
    },
}

/// What to do about a damaged keystore, if it is that of a data directory.
fn remedy(path: &Path) -> &'static str {
    match path.ends_with("keys/account.json") {
        true => "; to replace it, run `ourspace password` and enter your recovery phrase",
        false => "",
    }
}

impl KeystoreError {
    /// Adds the path to an error about the file's content, unless it has one.
    fn of(self, path: &Path) -> Self {
        match self {
            Self::WrongPassword | Self::File(_) | Self::Random(_) | Self::In { .. } => self,
            what => Self::In {
                path: path.to_owned(),
                what: Box::new(what),
            },
        }
    }
}

/// Encrypts a key and returns the keystore's JSON.
///
/// Deliberately takes 256 MiB and about half a second.
///
/// # Errors
/// [`KeystoreError::Random`] if the system RNG fails.
pub fn encrypt(key: &SecretKey, password: &str) -> Result<Vec<u8>, KeystoreError> {
    let salt = random::bytes::<32>()?;
    let iv = random::bytes::<16>()?;
    let id = random::bytes::<16>()?;
    let kdf = Kdf::for_password(password);
    let derived = kdf.derive(password, salt.as_slice())?;
    let mut ciphertext = *key.expose();
    apply_cipher(&derived, &iv, &mut ciphertext);
    let contents = Contents {
        kdf,
        salt: salt.to_vec(),
        iv: *iv,
        ciphertext,
        mac: mac(&derived, &ciphertext),
        address: Some(key.address()),
    };
    Ok(contents.to_json(*id))
}

/// Decrypts a keystore.
///
/// # Errors
/// [`KeystoreError`]; a wrong password is [`KeystoreError::WrongPassword`].
pub fn decrypt(json: &[u8], password: &str) -> Result<SecretKey, KeystoreError> {
    let contents = Contents::parse(json)?;
    let derived = contents.kdf.derive(password, &contents.salt)?;
    if !same(&mac(&derived, &contents.ciphertext), &contents.mac) {
        return Err(KeystoreError::WrongPassword);
    }
    let mut secret = Zeroizing::new(contents.ciphertext);
    apply_cipher(&derived, &contents.iv, &mut secret);
    let key = SecretKey::from_bytes(&secret)?;
    // The MAC covers neither the IV nor the address.
    match contents.address {
        Some(stated) if stated != key.address() => Err(KeystoreError::AddressDiffers {
            stated,
            found: key.address(),
        }),
        _ => Ok(key),
    }
}

/// The keystore's address field, which is unverified until [`decrypt`] succeeds.
///
/// # Errors
/// [`KeystoreError::Malformed`] and [`KeystoreError::Unsupported`].
pub fn stated_address(json: &[u8]) -> Result<Option<Account>, KeystoreError> {
    Ok(Contents::parse(json)?.address)
}

/// The address field of a keystore file, or `None` if the file does not exist.
///
/// # Errors
/// As [`stated_address`], and [`KeystoreError::File`].
pub fn stated_in(path: &Path) -> Result<Option<Account>, KeystoreError> {
    match files::read(path, KEYSTORE_BYTES) {
        Ok((json, _)) => stated_address(&json).map_err(|error| error.of(path)),
        Err(error) if error.is_not_found() => Ok(None),
        Err(error) => Err(error.into()),
    }
}

/// Encrypts a key to a new file with mode 0600. Never overwrites a file.
///
/// # Errors
/// [`KeystoreError::File`] and [`KeystoreError::Random`].
pub fn create(path: &Path, key: &SecretKey, password: &str) -> Result<(), KeystoreError> {
    Ok(files::write_new(path, &encrypt(key, password)?)?)
}

/// Encrypts a key and replaces the existing file, to change the password.
///
/// # Errors
/// [`KeystoreError::File`] and [`KeystoreError::Random`].
pub fn replace(path: &Path, key: &SecretKey, password: &str) -> Result<(), KeystoreError> {
    Ok(files::replace(path, &encrypt(key, password)?)?)
}

/// Reads and decrypts a keystore file.
pub fn open(path: &Path, password: &str) -> Result<SecretKey, KeystoreError> {
    decrypt(&files::read(path, KEYSTORE_BYTES)?.0, password).map_err(|error| error.of(path))
}

/// AES-128-CTR under the first half of the derived key, in place; it is its own inverse.
fn apply_cipher(derived: &[u8; 32], iv: &[u8; 16], bytes: &mut [u8; 32]) {
    let mut key = Zeroizing::new([0; 16]);
    key.copy_from_slice(&derived[..16]);
    ctr::Ctr128BE::<Aes128>::new((&*key).into(), iv.into()).apply_keystream(bytes);
}

/// Keccak-256 of the second half of the derived key and the ciphertext.
fn mac(derived: &[u8; 32], ciphertext: &[u8; 32]) -> [u8; 32] {
    let mut whole = Zeroizing::new([0; 48]);
    whole[..16].copy_from_slice(&derived[16..]);
    whole[16..].copy_from_slice(ciphertext);
    keccak256(whole.as_slice())
}

/// Compares in constant time.
fn same(a: &[u8; 32], b: &[u8; 32]) -> bool {
    a.iter().zip(b).fold(0, |sum, (a, b)| sum | (a ^ b)) == 0
}

#[cfg(test)]
mod tests;
