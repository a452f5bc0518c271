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
    /// See [`KdfError`].
    #[error(transparent)]
    Parameters(#[from] KdfError),
    /// See [`RandomError`].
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
mod tests {
    use super::*;
    use std::sync::LazyLock;

    /// Uses a cheap KDF, since these tests cover only chunking.
    static SEALER: LazyLock<Sealer> = LazyLock::new(|| {
        let mut header = [7; HEADER_BYTES];
        header[..16].copy_from_slice(MAGIC);
        header[16] = VERSION;
        Sealer::new(header, "secret words", Kdf::pbkdf2(1).unwrap()).unwrap()
    });
    const START: usize = HEADER_BYTES + TAG_BYTES;
    const SEALED_CHUNK: usize = CHUNK_BYTES + TAG_BYTES;

    fn content(len: usize) -> Vec<u8> {
        (0..len).map(|at| (at % 251) as u8).collect()
    }

    fn sealed(len: usize) -> Vec<u8> {
        let mut sealed = Vec::new();
        let total = seal_chunks(&mut content(len).as_slice(), &mut sealed, &SEALER).unwrap();
        assert_eq!(total, len as u64);
        sealed
    }

    fn opened(mut chunks: &[u8]) -> Result<Vec<u8>, BackupError> {
        let mut content = Vec::new();
        let total = open_chunks(&mut chunks, &mut content, &SEALER)?;
        assert_eq!(total, content.len() as u64);
        Ok(content)
    }

    #[test]
    fn a_backup_with_the_test_password_opens_at_either_cost() {
        let password = crate::TEST_PASSWORD;
        let header = SEALER.header.as_slice().try_into().unwrap();
        for kdf in [Kdf::for_password(password), Kdf::STANDARD] {
            let sealer = Sealer::new(header, password, kdf).unwrap();
            let mut sealed = Vec::new();
            seal_chunks(&mut content(9).as_slice(), &mut sealed, &sealer).unwrap();
            let mut back = Vec::new();
            open(&mut sealed.as_slice(), &mut back, password).unwrap();
            assert_eq!(back, content(9));
        }
    }

    #[test]
    fn backup_decrypts_only_with_its_password() {
        let mut sealed = Vec::new();
        seal(&mut content(100_000).as_slice(), &mut sealed, "pässword").unwrap();
        assert_eq!(sealed.len(), START + 100_000 + 2 * TAG_BYTES);
        let mut back = Vec::new();
        open(&mut sealed.as_slice(), &mut back, "pässword").unwrap();
        assert_eq!(back, content(100_000));
        let mut back = Vec::new();
        let error = open(&mut sealed.as_slice(), &mut back, "password").unwrap_err();
        assert!(matches!(error, BackupError::WrongPassword), "{error}");
        assert!(back.is_empty());
        // Corrupt the salt, then the check tag.
        for at in [17, START - 1] {
            let mut changed = sealed.clone();
            changed[at] ^= 1;
            let error = open(&mut changed.as_slice(), &mut back, "pässword").unwrap_err();
            assert!(matches!(error, BackupError::WrongPassword), "{at}: {error}");
        }
        let mut again = Vec::new();
        seal(&mut content(100_000).as_slice(), &mut again, "pässword").unwrap();
        assert_ne!(
            sealed[START..],
            again[START..],
            "every backup has its own key"
        );
    }

    #[test]
    fn sizes_around_a_chunk_boundary_round_trip() {
        for len in [
            0,
            1,
            CHUNK_BYTES - 1,
            CHUNK_BYTES,
            CHUNK_BYTES + 1,
            3 * CHUNK_BYTES,
        ] {
            let sealed = sealed(len);
            let chunks = len.div_ceil(CHUNK_BYTES).max(1);
            assert_eq!(sealed.len(), START + len + chunks * TAG_BYTES);
            assert_eq!(opened(&sealed[START..]).unwrap(), content(len));
        }
    }

    #[test]
    fn header_is_checked_before_the_password() {
        let sealed = sealed(10);
        let error = |bytes: &[u8]| open(&mut &*bytes, &mut Vec::new(), "").unwrap_err();
        assert!(matches!(error(b""), BackupError::NotABackup));
        assert!(matches!(error(b"PK\x03\x04"), BackupError::NotABackup));
        for end in 0..START {
            let error = error(&sealed[..end]);
            if end < 16 {
                assert!(matches!(error, BackupError::NotABackup), "{end}: {error}");
            } else {
                assert!(
                    matches!(error, BackupError::Truncated { at: 0 }),
                    "{end}: {error}"
                );
            }
        }
        let mut newer = sealed;
        newer[16] = 2;
        assert!(matches!(error(&newer), BackupError::Newer(2)));
    }

    #[test]
    fn modified_bytes_are_detected() {
        let len = CHUNK_BYTES + 40;
        let whole = sealed(len)[START..].to_vec();
        for at in (0..whole.len())
            .step_by(3001)
            .chain(SEALED_CHUNK - 20..whole.len())
        {
            let mut changed = whole.clone();
            changed[at] ^= 0x80;
            let error = opened(&changed).unwrap_err();
            let start = if at < SEALED_CHUNK {
                0
            } else {
                CHUNK_BYTES as u64
            };
            assert!(
                matches!(error, BackupError::Damaged { at } if at == start),
                "byte {at}: {error}"
            );
        }
    }

    #[test]
    fn truncation_is_detected() {
        let whole = sealed(2 * CHUNK_BYTES + 100)[START..].to_vec();
        for end in (0..whole.len())
            .step_by(2003)
            .chain([SEALED_CHUNK - 1, SEALED_CHUNK + 15])
        {
            let error = opened(&whole[..end]).unwrap_err();
            let known = matches!(
                error,
                BackupError::Damaged { .. } | BackupError::Truncated { .. }
            );
            assert!(known, "{end}: {error}");
        }
        for chunks in 0..=2 {
            let error = opened(&whole[..chunks * SEALED_CHUNK]).unwrap_err();
            let there = (chunks * CHUNK_BYTES) as u64;
            assert!(
                matches!(error, BackupError::Truncated { at } if at == there),
                "{chunks} chunks: {error}"
            );
        }
    }

    #[test]
    fn chunks_cannot_be_moved_repeated_or_added() {
        let whole = sealed(3 * CHUNK_BYTES)[START..].to_vec();
        let chunks: Vec<&[u8]> = whole.chunks(SEALED_CHUNK).collect();
        for order in [&[1, 0, 2][..], &[0, 2], &[0, 0, 1, 2], &[1, 2], &[2]] {
            let moved: Vec<u8> = order.iter().flat_map(|at| chunks[*at]).copied().collect();
            assert!(
                matches!(opened(&moved), Err(BackupError::Damaged { .. })),
                "{order:?}"
            );
        }
        let mut longer = whole.clone();
        longer.push(0);
        let error = opened(&longer).unwrap_err();
        let end = 3 * CHUNK_BYTES as u64;
        assert!(
            matches!(error, BackupError::Trailing { at } if at == end),
            "{error}"
        );
    }

    #[test]
    fn write_errors_are_propagated() {
        struct Full;
        impl Write for Full {
            fn write(&mut self, _: &[u8]) -> io::Result<usize> {
                Err(io::ErrorKind::StorageFull.into())
            }
            fn flush(&mut self) -> io::Result<()> {
                Ok(())
            }
        }
        let error = seal_chunks(&mut content(9).as_slice(), &mut Full, &SEALER).unwrap_err();
        assert!(
            matches!(error, BackupError::Write(error) if error.kind() == io::ErrorKind::StorageFull)
        );
    }
}
