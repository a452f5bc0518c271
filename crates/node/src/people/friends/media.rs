//! Decrypts a file while it is streamed from peers.

use std::io;

use ourspace_e2ee::file::Cipher;

use crate::sync::network::Playing;

/// The plaintext of an encrypted file that is not stored yet. It holds at most two blocks.
#[derive(Debug)]
pub struct DecryptingStream {
    source: Playing,
    cipher: Cipher,
    /// Ciphertext that has been fetched, and the offset of its first byte.
    buffer: Vec<u8>,
    start: u64,
}

impl DecryptingStream {
    /// Decrypts the ciphertext that `source` fetches.
    #[must_use]
    pub fn new(source: Playing, cipher: Cipher) -> Self {
        Self {
            source,
            cipher,
            buffer: Vec::new(),
            start: 0,
        }
    }

    /// The size of the plaintext.
    #[must_use]
    pub fn size(&self) -> u64 {
        self.cipher.size
    }

    /// The plaintext from `at` to the end of its chunk. Fails if no peer has the chunk, or it is not
    /// authentic.
    pub async fn read(&mut self, at: u64) -> io::Result<Vec<u8>> {
        let (start, length) = self.cipher.locate(at);
        let skip = start
            .checked_sub(self.start)
            .and_then(|skip| usize::try_from(skip).ok());
        let mut skip = skip.unwrap_or(usize::MAX).min(self.buffer.len());
        while self.buffer.len() - skip < length {
            self.buffer.drain(..skip);
            (self.start, skip) = (start, 0);
            let next = self.source.read(start + self.buffer.len() as u64).await;
            let next = next
                .map_err(io::Error::other)?
                .filter(|bytes| !bytes.is_empty());
            self.buffer
                .extend(next.ok_or(io::ErrorKind::UnexpectedEof)?);
        }
        let chunk = self
            .buffer
            .get(skip..skip + length)
            .unwrap_or_default()
            .to_vec();
        self.cipher.decrypt(at, chunk).map_err(io::Error::other)
    }
}
