//! The backup that a mirror keeps (spec 15.11): compressed, without media, and encrypted to the account key.

use std::{
    fs::File,
    io::{self, BufRead as _, BufReader, Read, Seek as _, SeekFrom},
    path::Path,
};

use flate2::{Compression, read::GzEncoder, write::GzDecoder};
use ourspace_protocol::{
    grant::SignedGrant,
    hash::Sha256,
    host::{Blob, backup::Descriptor},
    time::Millis,
};
use ourspace_store::StoreError;
use ourspace_wallet::{
    SecretKey,
    backup::{BackupError as SealError, for_account},
};

use super::{
    BackupError, Restored,
    increments::{Increments, LINEAGE},
    pipe,
    restore::{self, ByAccountKey, restore_with},
    sources::Sources,
};
use crate::{account::phrases, home::Home};

pub(crate) fn hash(source: impl Read) -> io::Result<Blob> {
    let mut source = BufReader::with_capacity(1 << 16, source);
    let mut hash = Sha256::default();
    while !source.fill_buf()?.is_empty() {
        hash.update(source.buffer());
        source.consume(source.buffer().len());
    }
    Ok(Blob(hash.finish().into()))
}

/// Whether a download is the backup that a descriptor names.
fn has_hash(file: &mut File, descriptor: &Descriptor) -> io::Result<bool> {
    file.rewind()?;
    Ok(hash(file)? == descriptor.hash)
}

/// Writes a full backup to an anonymous temporary file.
pub(crate) fn create(
    home: &Home,
    grant: &SignedGrant,
    now: Millis,
) -> Result<(File, Descriptor), BackupError> {
    // A copy of a damaged database must not replace a good backup.
    if !home.store().read()?.integrity()?.is_empty() {
        return Err(StoreError::Damaged {
            what: "database".to_owned(),
        }
        .into());
    }
    let failed = || BackupError::file("write to", home.path());
    let mut file = tempfile::tempfile_in(home.path()).map_err(failed())?;
    let descriptor = append(home, grant, &mut file, false, now)?;
    file.rewind().map_err(failed())?;
    Ok((file, descriptor))
}

/// Writes the ciphertext of a full backup from the file's position on.
pub(super) fn append(
    home: &Home,
    grant: &SignedGrant,
    file: &mut File,
    media: bool,
    now: Millis,
) -> Result<Descriptor, BackupError> {
    let stored = home.store().read()?.setting(LINEAGE)?;
    let lineage = stored.unwrap_or(grant.grant.device);
    if stored.is_none() {
        home.store()
            .write(|writer| writer.put_setting(LINEAGE, &lineage))?;
    }
    // A stolen recovery phrase must not lead to guesses of the password. Opening this backup takes that phrase.
    let sources = Sources::collect(
        home,
        home.path(),
        media,
        &[
            &phrases::recovery_setting(home.account()?),
            "account.json",
            "storage.json",
        ],
    )?;
    let manifest = sources.manifest(home, media, now)?;
    let failed = || BackupError::file("write to", home.path());
    let start = file.stream_position().map_err(failed())?;
    let level = match media || manifest.storage_key.is_some() {
        true => Compression::none(),
        false => Compression::new(3),
    };
    let key = pipe::through(
        |writer| sources.write(&manifest, writer, &mut |_, _| {}),
        |reader| {
            Ok(for_account::seal(
                &mut GzEncoder::new(reader, level),
                file,
                grant,
            )?)
        },
    )?;
    let size = file.stream_position().map_err(failed())? - start;
    file.seek(SeekFrom::Start(start)).map_err(failed())?;
    Ok(Descriptor {
        created: now,
        size,
        hash: hash(file).map_err(failed())?,
        key,
        lineage,
        messages: home.store().read()?.lasting_messages(u32::MAX)?.into(),
        extends: None,
    })
}

/// Fails if nothing can be restored to a directory.
pub(crate) fn check_free(home: &Path) -> Result<(), BackupError> {
    restore::check_free(home).map(drop)
}

/// A downloaded backup whose descriptor is verified.
pub(crate) struct Download {
    pub(crate) file: File,
    pub(crate) descriptor: Descriptor,
    pub(crate) increments: Increments,
}

/// Restores a backup with its increments. `password` becomes that of the account key.
pub(crate) fn restore(
    home: &Path,
    Download {
        mut file,
        descriptor,
        increments,
    }: Download,
    key: &SecretKey,
    password: &str,
    now: Millis,
    old_device: super::OldDevice,
) -> Result<Restored, BackupError> {
    if !has_hash(&mut file, &descriptor).map_err(SealError::Read)? {
        return Err(BackupError::Archive(
            "it is not what your device signed; if that has just sent a new one, try again"
                .to_owned(),
        ));
    }
    file.rewind().map_err(SealError::Read)?;
    let unlocked = ByAccountKey {
        key,
        increments: Some(increments),
    };
    restore_with(home, password, Some(unlocked), now, old_device, |writer| {
        decrypt(&mut file, &descriptor, key, writer)
    })
}

/// Decrypts and decompresses the ciphertext from the file's position on.
pub(super) fn decrypt(
    file: &mut File,
    descriptor: &Descriptor,
    key: &SecretKey,
    archive: &mut dyn io::Write,
) -> Result<(), BackupError> {
    let mut archive = GzDecoder::new(archive);
    for_account::open(file, &mut archive, &descriptor.key, key)?;
    Ok(archive.try_finish().map_err(SealError::Write)?)
}
