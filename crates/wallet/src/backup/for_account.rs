//! Backups under a random key, which is encrypted to the account key. There is no password to guess.

use std::io::{self, Read, Write};

use chacha20poly1305::{ChaCha20Poly1305, KeyInit as _};
use ourspace_platform::at_rest::StorageKey;
use ourspace_protocol::grant::SignedGrant;

use super::{BackupError, MAGIC, Sealer, TAG_BYTES, fill, open_chunks, seal_chunks};
use crate::{SecretKey, storage_key};

const VERSION: u8 = 0x82;

fn sealer(key: &StorageKey) -> Sealer {
    Sealer {
        cipher: ChaCha20Poly1305::new((&*key.0).into()),
        header: [&MAGIC[..], &[VERSION]].concat(),
    }
}

/// Encrypts for the signer of a grant, and returns the wrapped key.
pub fn seal(
    content: &mut impl Read,
    sealed: &mut impl Write,
    grant: &SignedGrant,
) -> Result<String, BackupError> {
    let key = StorageKey::generate().map_err(BackupError::Write)?;
    seal_chunks(content, sealed, &sealer(&key))?;
    storage_key::wrap_for_account(&key, grant)
        .ok_or_else(|| BackupError::Write(io::Error::other("the key could not be wrapped")))
}

/// Like [`open`](super::open). It does not show who made the backup.
pub fn open(
    sealed: &mut impl Read,
    content: &mut impl Write,
    wrapped: &str,
    account: &SecretKey,
) -> Result<u64, BackupError> {
    let sealer = sealer(
        &storage_key::unwrap_for_account(wrapped, account).ok_or(BackupError::Damaged { at: 0 })?,
    );
    let mut header = [0; MAGIC.len() + 1 + TAG_BYTES];
    fill(sealed, &mut header)?;
    if !header.starts_with(&sealer.header) {
        return Err(BackupError::Newer(header[MAGIC.len()]));
    }
    open_chunks(sealed, content, &sealer)
}
