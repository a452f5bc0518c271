//! Encrypted media: independent chunks of 64 KiB under a random key, so that a player can seek.
//!
//! The post states the plaintext's size, which rules out truncation. Zeros pad the plaintext.

use std::io::{self, Read};

use ourspace_protocol::dag::Cid;
use serde::{Deserialize, Serialize};

use crate::{Invalid, Key, key::TAG_BYTES};

const CHUNK: u64 = 64 * 1024;
const SEALED_CHUNK: u64 = CHUNK + TAG_BYTES as u64;
const MIN_PADDED: u64 = 4096;

/// The Padmé size (Nikitin et al., 2019): at most 12% more, and 3% above 64 KiB.
fn padded_size(size: u64) -> u64 {
    let size = size.max(MIN_PADDED);
    let exponent = size.ilog2();
    let step = 1 << (exponent - exponent.ilog2() - 1);
    size.div_ceil(step).saturating_mul(step)
}

/// The key and the ciphertext of a media file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FileKey {
    /// The CID of the ciphertext.
    pub cid: Cid,
    /// The key.
    pub key: Key,
}

/// The size of the ciphertext of a file.
#[must_use]
pub fn encrypted_size(size: u64) -> u64 {
    let padded = padded_size(size);
    padded.saturating_add(padded.div_ceil(CHUNK) * TAG_BYTES as u64)
}

/// Reads the ciphertext of its input, holding one chunk at a time.
#[derive(Debug)]
pub struct Encryptor<R> {
    input: R,
    key: Key,
    /// The size of the input so far, and whether that is all of it.
    size: u64,
    at_end: bool,
    chunks: u64,
    chunk: io::Cursor<Vec<u8>>,
}

impl<R: Read> Encryptor<R> {
    /// Encrypts `input` with a key that encrypts nothing else.
    pub fn new(input: R, key: Key) -> Self {
        Self {
            input,
            key,
            size: 0,
            at_end: false,
            chunks: 0,
            chunk: io::Cursor::new(Vec::with_capacity(SEALED_CHUNK as usize)),
        }
    }

    /// The size of the plaintext, once everything has been read.
    pub fn size(&self) -> u64 {
        self.size
    }

    fn next_chunk(&mut self) -> io::Result<()> {
        self.chunk.set_position(0);
        let chunk = self.chunk.get_mut();
        chunk.clear();
        if !self.at_end {
            self.size += self.input.by_ref().take(CHUNK).read_to_end(chunk)? as u64;
            self.at_end = (chunk.len() as u64) < CHUNK;
        }
        if self.at_end {
            let rest = padded_size(self.size).saturating_sub(self.chunks * CHUNK);
            chunk.resize(rest.min(CHUNK) as usize, 0);
        }
        if !chunk.is_empty() {
            self.key
                .seal(self.chunks, &[], chunk)
                .map_err(io::Error::other)?;
            self.chunks += 1;
        }
        Ok(())
    }
}

impl<R: Read> Read for Encryptor<R> {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        if self.chunk.position() >= self.chunk.get_ref().len() as u64 {
            self.next_chunk()?;
        }
        self.chunk.read(out)
    }
}

/// The key and the size of an encrypted file, for random access.
#[derive(Clone, Debug)]
pub struct Cipher {
    /// The key.
    pub key: Key,
    /// The size of the plaintext.
    pub size: u64,
}

impl Cipher {
    /// The offset and the length of the ciphertext chunk that holds a plaintext offset.
    #[must_use]
    pub fn locate(&self, at: u64) -> (u64, usize) {
        let start = (at / CHUNK).saturating_mul(SEALED_CHUNK);
        let length = encrypted_size(self.size).saturating_sub(start);
        (start, length.min(SEALED_CHUNK) as usize)
    }

    /// Decrypts that chunk, and returns its plaintext from `at` on, without padding.
    pub fn decrypt(&self, at: u64, mut chunk: Vec<u8>) -> Result<Vec<u8>, Invalid> {
        self.key.open(at / CHUNK, &[], &mut chunk)?;
        let rest = self.size.saturating_sub(at - at % CHUNK);
        chunk.truncate(rest.min(CHUNK) as usize);
        chunk.drain(..chunk.len().min((at % CHUNK) as usize));
        Ok(chunk)
    }
}

/// Reads the plaintext of a seekable ciphertext. Only authenticated bytes are returned.
#[derive(Debug)]
pub struct Decryptor<R> {
    input: R,
    cipher: Cipher,
    position: u64,
    /// The rest of the current chunk, from `position` on.
    chunk: io::Cursor<Vec<u8>>,
}

impl<R: Read + io::Seek> Decryptor<R> {
    /// Decrypts `input` from the plaintext offset `position` on.
    pub fn new(input: R, cipher: Cipher, position: u64) -> Self {
        let chunk = io::Cursor::default();
        Self {
            input,
            cipher,
            position,
            chunk,
        }
    }
}

impl<R: Read + io::Seek> Read for Decryptor<R> {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        if self.position >= self.cipher.size {
            return Ok(0);
        }
        if self.chunk.position() >= self.chunk.get_ref().len() as u64 {
            let (start, length) = self.cipher.locate(self.position);
            let mut chunk = std::mem::take(&mut self.chunk).into_inner();
            chunk.resize(length, 0);
            self.input.seek(io::SeekFrom::Start(start))?;
            self.input.read_exact(&mut chunk)?;
            let chunk = self.cipher.decrypt(self.position, chunk);
            self.chunk = io::Cursor::new(chunk.map_err(io::Error::other)?);
        }
        let read = self.chunk.read(out)?;
        self.position += read as u64;
        Ok(read)
    }
}
