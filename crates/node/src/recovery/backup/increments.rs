//! The increments of a backup on a mirror (spec 15.11): the rows that have changed, sealed like the backup.

use std::{
    fs::File,
    io::{self, BufReader, Read as _, Seek as _, SeekFrom},
    path::Path,
};

use flate2::{
    Compression,
    read::{GzDecoder, GzEncoder},
};
use ourspace_protocol::{
    account::Account,
    grant::SignedGrant,
    hash::sha256,
    host::{
        Blob,
        backup::{Descriptor, INCREMENT_BYTES, MAX_INCREMENTS, Position},
    },
    time::Millis,
};
use ourspace_store::Store;
use ourspace_wallet::{
    SecretKey,
    backup::{BackupError as SealError, for_account},
};
use zeroize::Zeroizing;

use super::BackupError;
use crate::home::Home;

pub(super) const LINEAGE: &str = "backup.lineage";

/// The fields of a new increment's descriptor that do not follow from its content.
pub(crate) struct Header {
    pub(crate) position: Position,
    pub(crate) created: Millis,
    pub(crate) messages: u64,
}

/// Compresses and encrypts an increment.
pub(crate) fn seal(
    home: &Home,
    grant: &SignedGrant,
    header: Header,
    json: &[u8],
) -> Result<(Vec<u8>, Descriptor), BackupError> {
    let mut sealed = Vec::new();
    let mut compressed = GzEncoder::new(json, Compression::default());
    let key = for_account::seal(&mut compressed, &mut sealed, grant)?;
    let lineage = home.store().read()?.setting(LINEAGE)?;
    let descriptor = Descriptor {
        created: header.created,
        size: sealed.len() as u64,
        hash: Blob(sha256(&sealed).into()),
        key,
        lineage: lineage.unwrap_or(grant.grant.device),
        messages: header.messages,
        extends: Some(header.position),
    };
    Ok((sealed, descriptor))
}

/// Downloaded increments whose descriptors are verified.
pub(crate) struct Increments {
    log: File,
    /// Each increment's descriptor, with the offset of its ciphertext.
    all: Vec<(Descriptor, u64)>,
}

fn altered() -> BackupError {
    BackupError::Archive(
        "its newest changes are not what your device signed; if that has just sent more, try again"
            .to_owned(),
    )
}

/// The descriptors in a log that a device has signed for the backup with a hash, and where each ciphertext starts.
pub fn index(
    mut log: impl io::Read + io::Seek,
    device: Account,
    backup: &Blob,
) -> Result<Vec<(Descriptor, u64)>, BackupError> {
    let length = log.seek(SeekFrom::End(0)).map_err(SealError::Read)?;
    let mut all = Vec::new();
    let mut offset = 0;
    for number in 1..=MAX_INCREMENTS {
        if offset >= length {
            break;
        }
        log.seek(SeekFrom::Start(offset)).map_err(SealError::Read)?;
        let signed = read_descriptor(&mut log).map_err(|_| altered())?;
        let position = Position {
            backup: backup.clone(),
            number,
        };
        let (descriptor, _) = Descriptor::verify(&signed)
            .filter(|(one, grant)| grant.device == device && one.size <= INCREMENT_BYTES)
            .filter(|(one, _)| one.extends == Some(position))
            .ok_or_else(altered)?;
        let start = offset + 2 + signed.len() as u64;
        offset = start + descriptor.size;
        all.push((descriptor, start));
    }
    Ok(all)
}

impl Increments {
    /// Reads a mirror's log of the increments that a device has signed for a backup. It must have `count` or more.
    pub(crate) fn read(
        log: File,
        device: Account,
        backup: &Descriptor,
        count: u32,
    ) -> Result<Self, BackupError> {
        let all = index(BufReader::new(&log), device, &backup.hash)?;
        match all.len() >= count as usize {
            true => Ok(Self { log, all }),
            false => Err(altered()),
        }
    }

    /// When the last increment was made.
    pub(super) fn created(&self) -> Option<Millis> {
        self.all.last().map(|(one, _)| one.created)
    }

    /// Applies the increments to the backup that is unpacked in `home`.
    pub(super) fn apply(&self, home: &Path, key: &SecretKey) -> Result<(), BackupError> {
        if self.all.is_empty() {
            return Ok(());
        }
        let opened = self
            .all
            .iter()
            .map(|(one, start)| self.open(one, *start, key));
        Store::apply_increments(home, opened)
    }

    fn open(
        &self,
        descriptor: &Descriptor,
        start: u64,
        key: &SecretKey,
    ) -> Result<Vec<u8>, BackupError> {
        let mut log = &self.log;
        let mut sealed = Vec::new();
        log.seek(SeekFrom::Start(start))
            .and_then(|_| log.take(descriptor.size).read_to_end(&mut sealed))
            .map_err(SealError::Read)?;
        if sha256(&sealed)[..] != descriptor.hash.0 {
            return Err(altered());
        }
        let mut compressed = Zeroizing::new(Vec::new());
        for_account::open(&mut &sealed[..], &mut *compressed, &descriptor.key, key)?;
        let mut json = Vec::new();
        let mut limited = GzDecoder::new(&compressed[..]).take(INCREMENT_BYTES);
        limited.read_to_end(&mut json).map_err(|_| altered())?;
        Ok(json)
    }
}

/// Reads the length and the bytes of a descriptor, with which a mirror's files and increments begin.
pub(crate) fn read_descriptor(from: &mut impl io::Read) -> io::Result<Vec<u8>> {
    let mut length = [0; 2];
    from.read_exact(&mut length)?;
    let mut descriptor = vec![0; u16::from_be_bytes(length).into()];
    from.read_exact(&mut descriptor)?;
    Ok(descriptor)
}
