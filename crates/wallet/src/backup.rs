//! The backup container: password-based streaming encryption for data of any size.
//!
//! ```text
//! header  "OurSpace backup\n" (16 bytes) | version 1 (1 byte) | salt (32 bytes)
//! check   tag (16 bytes): the header sealed with no content, nonce all 0xff
//! chunks  64 KiB each, the last one 0 to 64 KiB, each followed by its tag (16 bytes)
//! ```
//! The key is scrypt (N 2^18, r 8, p 1) of the password and the salt. Every backup has a fresh
//! salt, so the nonce can be a counter: three zero bytes, the chunk number (8 bytes, big-endian),
//! and 1 for the last chunk or 0 otherwise. Each chunk is encrypted with ChaCha20-Poly1305 (RFC
//! 8439), with the header as associated data. A wrong password is detected immediately, and
//! modified, reordered, missing, added or truncated chunks are detected where they occur. The last
//! chunk is empty only if there is no content.
//!
//! An automatic backup has the version byte 0x81 and a second salt after the first. Its key is
//! SHA-256 of the scrypt key and that salt, so a [`BackupKey`] can seal many without the password.
//!
//! The version fixes the scrypt parameters. They are not stored, so a crafted file cannot make
//! decryption more expensive.

pub mod for_account;
mod stored_key;

use std::io::{self, Read, Write};

use chacha20poly1305::{ChaCha20Poly1305, KeyInit as _, Nonce, aead::AeadInOut as _};
use zeroize::Zeroizing;

use crate::{
    kdf::{Kdf, KdfError},
    random::{self, RandomError},
};

pub use stored_key::BackupKey;

const MAGIC: &[u8; 16] = b"OurSpace backup\n";
/// Format version.
const VERSION: u8 = 1;

/// The version byte of a backup that was sealed with a [`BackupKey`].
const STORED_KEY: u8 = 0x81;
/// Bytes of magic, version and salt.
const HEADER_BYTES: usize = 16 + 1 + 32;
/// Plaintext bytes per chunk.
const CHUNK_BYTES: usize = 64 * 1024;
/// Bytes of a Poly1305 tag.
const TAG_BYTES: usize = 16;
/// Nonce of the password check. Distinct from all chunk nonces, which start with zeros.
const CHECK_NONCE: [u8; 12] = [0xff; 12];

/// An error creating or opening a backup.
#[derive(Debug, thiserror::Error)]
pub enum BackupError {
    /// The content could not be read.
    #[error("could not read: {0}")]
    Read(#[source] io::Error),
    /// The result could not be written.
    #[error("could not write: {0}")]
    Write(#[source] io::Error),
    /// The magic bytes do not match.
    #[error("this is not an OurSpace backup")]
    NotABackup,
    /// The format version is newer than supported.
    #[error(
        "the backup uses format version {0}, but this version of OurSpace reads version {VERSION}; update OurSpace"
    )]
    Newer(u8),
    /// The password is wrong or the header was altered; the two are indistinguishable.
    #[error("wrong password (or the start of the backup is damaged)")]
    WrongPassword,
    /// A chunk is modified, reordered, missing or truncated.
    #[error("the backup is damaged or truncated in the 64 KiB starting at content byte {at}")]
    Damaged {
        /// Plaintext offset of the damaged chunk.
        at: u64,
    },
    /// The end is missing.
    #[error("the backup is incomplete: it ends after {at} bytes of content; copy it again")]
    Truncated {
        /// Plaintext bytes present.
        at: u64,
    },
    /// Extra data follows the last chunk.
    #[error("the backup has extra data after its end (content byte {at})")]
    Trailing {
        /// Plaintext length.
        at: u64,
    },
    #[error(transparent)]
    Parameters(#[from] KdfError),
    #[error(transparent)]
    Random(#[from] RandomError),
}

/// Encrypts all of `content` into `sealed` and returns the plaintext length.
///
/// Key derivation takes 256 MiB and about half a second; encryption then uses a constant 128 KiB.
/// The caller must sync the output.
///
/// # Errors
/// [`BackupError::Read`], [`BackupError::Write`], [`BackupError::Random`].
pub fn seal(
    content: &mut impl Read,
    sealed: &mut impl Write,
    password: &str,
) -> Result<u64, BackupError> {
    let mut header = [0; HEADER_BYTES];
    header[..16].copy_from_slice(MAGIC);
    header[16] = VERSION;
    header[17..].copy_from_slice(random::bytes::<32>()?.as_slice());
    let sealer = Sealer::new(header, password, Kdf::for_password(password))?;
    seal_chunks(content, sealed, &sealer)
}

/// Decrypts a backup into `content` and returns the plaintext length.
///
/// Each chunk is authenticated before it is written, but truncation is detected only at the end. On
/// error, the caller must discard the output.
///
/// # Errors
/// [`BackupError`]. On [`BackupError::WrongPassword`], nothing was written.
pub fn open(
    sealed: &mut impl Read,
    content: &mut impl Write,
    password: &str,
) -> Result<u64, BackupError> {
    let mut header = [0; HEADER_BYTES];
    let found = fill(sealed, &mut header)?;
    if !header[..found].starts_with(MAGIC) {
        return Err(BackupError::NotABackup);
    }
    if found > 16 && ![VERSION, STORED_KEY].contains(&header[16]) {
        return Err(BackupError::Newer(header[16]));
    }
    let mut check = [0; TAG_BYTES];
    let mut salt = vec![0; if header[16] == STORED_KEY { 32 } else { 0 }];
    if found < HEADER_BYTES
        || fill(sealed, &mut salt)? < salt.len()
        || fill(sealed, &mut check)? < TAG_BYTES
    {
        return Err(BackupError::Truncated { at: 0 });
    }
    let unlock = |kdf| {
        let sealer = match header[16] {
            STORED_KEY => BackupKey::with_salt(&header[17..], password, kdf)?.sealer(&salt),
            _ => Sealer::new(header, password, kdf)?,
        };
        let opens = sealer.opens(CHECK_NONCE, &mut check.to_vec());
        opens.then_some(sealer).ok_or(BackupError::WrongPassword)
    };
    let kdf = Kdf::for_password(password);
    let sealer = match unlock(kdf) {
        // The header names no cost, and older releases used the standard one for every password.
        Err(BackupError::WrongPassword) if kdf != Kdf::STANDARD => unlock(Kdf::STANDARD),
        result => result,
    }?;
    open_chunks(sealed, content, &sealer)
}

fn seal_chunks(
    content: &mut impl Read,
    sealed: &mut impl Write,
    sealer: &Sealer,
) -> Result<u64, BackupError> {
    let mut put = |bytes: &[u8]| sealed.write_all(bytes).map_err(BackupError::Write);
    let mut check = Vec::with_capacity(TAG_BYTES);
    sealer.seal(CHECK_NONCE, &mut check)?;
    put(&sealer.header)?;
    put(&check)?;
    let mut chunk = Buffer::new();
    let mut next = Buffer::new();
    let mut total = chunk.read(content, CHUNK_BYTES)? as u64;
    for number in 0.. {
        let more = next.read(content, CHUNK_BYTES)?;
        sealer.seal(nonce(number, more == 0), &mut chunk.bytes)?;
        put(&chunk.bytes)?;
        if more == 0 {
            break;
        }
        total += more as u64;
        std::mem::swap(&mut chunk, &mut next);
    }
    sealed.flush().map_err(BackupError::Write)?;
    Ok(total)
}

fn open_chunks(
    sealed: &mut impl Read,
    content: &mut impl Write,
    sealer: &Sealer,
) -> Result<u64, BackupError> {
    let mut chunk = Buffer::new();
    let mut next = Buffer::new();
    let mut at = 0;
    chunk.read(sealed, CHUNK_BYTES + TAG_BYTES)?;
    for number in 0.. {
        let more = next.read(sealed, CHUNK_BYTES + TAG_BYTES)?;
        let last = more == 0;
        if !sealer.opens(nonce(number, last), &mut chunk.bytes) {
            return Err(sealer.diagnose(number, last, at, &mut chunk.bytes));
        }
        content
            .write_all(&chunk.bytes)
            .map_err(BackupError::Write)?;
        at += chunk.bytes.len() as u64;
        if last {
            break;
        }
        std::mem::swap(&mut chunk, &mut next);
    }
    content.flush().map_err(BackupError::Write)?;
    Ok(at)
}

/// The password-keyed cipher and the header that it authenticates.
struct Sealer {
    cipher: ChaCha20Poly1305,
    header: Vec<u8>,
}

impl Sealer {
    fn new(header: [u8; HEADER_BYTES], password: &str, kdf: Kdf) -> Result<Self, BackupError> {
        let key = kdf.derive(password, &header[17..])?;
        Ok(Self {
            cipher: ChaCha20Poly1305::new((&*key).into()),
            header: header.to_vec(),
        })
    }

    /// Encrypts in place and appends the tag.
    fn seal(&self, nonce: [u8; 12], bytes: &mut Vec<u8>) -> Result<(), BackupError> {
        self.cipher
            .encrypt_in_place(&Nonce::from(nonce), &self.header, bytes)
            .map_err(|_| BackupError::Write(io::ErrorKind::FileTooLarge.into()))
    }

    /// Decrypts in place and strips the tag. Leaves `bytes` unchanged if authentication fails.
    fn opens(&self, nonce: [u8; 12], bytes: &mut Vec<u8>) -> bool {
        self.cipher
            .decrypt_in_place(&Nonce::from(nonce), &self.header, bytes)
            .is_ok()
    }

    /// Determines why a chunk failed authentication.
    fn diagnose(&self, number: u64, last: bool, at: u64, bytes: &mut Vec<u8>) -> BackupError {
        if bytes.len() < TAG_BYTES {
            return BackupError::Truncated { at };
        }
        if !self.opens(nonce(number, !last), bytes) {
            return BackupError::Damaged { at };
        }
        let at = at + bytes.len() as u64;
        if last {
            BackupError::Truncated { at }
        } else {
            BackupError::Trailing { at }
        }
    }
}

fn nonce(number: u64, last: bool) -> [u8; 12] {
    let mut nonce = [0; 12];
    nonce[3..11].copy_from_slice(&number.to_be_bytes());
    nonce[11] = u8::from(last);
    nonce
}

/// Buffer for one chunk and its tag, never reallocated and zeroized on drop.
struct Buffer {
    bytes: Zeroizing<Vec<u8>>,
}

impl Buffer {
    fn new() -> Self {
        Self {
            bytes: Zeroizing::new(Vec::with_capacity(CHUNK_BYTES + TAG_BYTES)),
        }
    }

    /// Reads `most` bytes, or fewer at EOF, and returns the count.
    fn read(&mut self, from: &mut impl Read, most: usize) -> Result<usize, BackupError> {
        self.bytes.resize(most, 0);
        let found = fill(from, &mut self.bytes)?;
        self.bytes.truncate(found);
        Ok(found)
    }
}

/// Reads until `bytes` is full or EOF, and returns the count.
fn fill(from: &mut impl Read, bytes: &mut [u8]) -> Result<usize, BackupError> {
    let mut found = 0;
    while found < bytes.len() {
        match from.read(&mut bytes[found..]) {
            Ok(0) => break,
            Ok(read) => found += read,
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Err(error) => return Err(BackupError::Read(error)),
        }
    }
    Ok(found)
}

#[cfg(test)]
mod tests;
