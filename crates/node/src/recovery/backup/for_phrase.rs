//! A backup file that the recovery phrase opens (spec 15.14). A phone has no password, and too little memory for scrypt.
//!
//! It is a mirror's backup after its signed descriptor, and may include media.

use std::{
    fs::File,
    io::{self, Read, Seek as _, SeekFrom, Write as _},
    path::Path,
};

use ourspace_protocol::{
    account::Account,
    host::backup::{DESCRIPTOR_BYTES, Descriptor},
    time::Millis,
};
use ourspace_wallet::{SecretKey, backup::BackupError as SealError};

use super::{
    BackupError, Restored, finish, folder_of, for_mirror,
    increments::read_descriptor,
    note_damage,
    restore::{ByAccountKey, restore_with},
    unfinished,
};
use crate::{
    account::phrases,
    home::Home,
    identity::{Identity, IdentityError},
};

/// The magic bytes of every backup, and this kind's version byte.
const SIGNATURE: &[u8; 17] = b"OurSpace backup\n\x83";
/// The header has a fixed size, because the descriptor is known only after the ciphertext.
const CIPHERTEXT: SeekFrom = SeekFrom::Start((SIGNATURE.len() + 2 + DESCRIPTOR_BYTES) as u64);

#[derive(Debug, thiserror::Error)]
pub enum PhraseBackupError {
    #[error(
        "only your recovery phrase could open this backup, so write it down first: run `ourspace phrases`"
    )]
    PhrasePending,
    #[error("this backup is encrypted with a password; restore it without --mnemonic")]
    NeedsPassword,
    #[error("this is not the recovery phrase of {0}, whose backup this is")]
    WrongPhrase(Account),
    #[error("the backup is damaged or incomplete; copy it again")]
    Damaged,
    #[error(transparent)]
    Identity(IdentityError),
    #[error(transparent)]
    Backup(BackupError),
}

impl<E: Into<BackupError>> From<E> for PhraseBackupError {
    fn from(error: E) -> Self {
        Self::Backup(error.into())
    }
}

type Result<T> = std::result::Result<T, PhraseBackupError>;

/// Writes a backup to an empty file.
pub fn write(home: &Home, file: &mut File, media: bool, now: Millis) -> Result<()> {
    let Identity {
        account,
        grant,
        device,
        ..
    } = Identity::load(home).map_err(PhraseBackupError::Identity)?;
    if phrases::are_pending(&home.store().read()?, account)? {
        return Err(PhraseBackupError::PhrasePending);
    }
    note_damage(home, media)?;
    file.seek(CIPHERTEXT).map_err(SealError::Write)?;
    let descriptor = for_mirror::append(home, grant.get(), file, media, now)?;
    let signed = descriptor
        .sign(grant.get(), |digest| device.sign_digest(digest))
        .0;
    let header = [
        &SIGNATURE[..],
        &(signed.len() as u16).to_be_bytes(),
        &signed,
    ]
    .concat();
    let written = file.rewind().and_then(|()| file.write_all(&header));
    Ok(written.map_err(SealError::Write)?)
}

/// Saves a backup under a new name, once it is complete.
pub fn save(home: &Home, path: &Path, media: bool, now: Millis) -> Result<()> {
    ourspace_platform::fs::check_name(path).map_err(BackupError::file("write", path))?;
    let mut target = unfinished(path, folder_of(path))?;
    write(home, target.as_file_mut(), media, now)?;
    Ok(finish(target, path)?)
}

/// Whether a file is a backup of this kind. It is left at its start.
pub fn is_one(mut file: &File) -> io::Result<bool> {
    let mut start = Vec::new();
    file.take(SIGNATURE.len() as u64).read_to_end(&mut start)?;
    file.rewind()?;
    Ok(start == SIGNATURE)
}

/// Reads the header, and returns its verified descriptor and the account.
pub fn read_header(mut file: impl Read) -> Result<(Descriptor, Account)> {
    let mut start = [0; SIGNATURE.len()];
    let [magic @ .., version] = *SIGNATURE;
    if file.read_exact(&mut start).is_err() || !start.starts_with(&magic) {
        return Err(SealError::NotABackup.into());
    }
    match start {
        [.., found] if found < version => return Err(PhraseBackupError::NeedsPassword),
        [.., found] if found > version => return Err(BackupError::Newer.into()),
        _ => {}
    }
    let signed = read_descriptor(&mut file).unwrap_or_default();
    let (descriptor, grant) = Descriptor::verify(&signed).ok_or(PhraseBackupError::Damaged)?;
    Ok((descriptor, grant.account))
}

/// Restores a backup as a new device. `password` becomes that of the account key.
pub fn restore(
    home: &Path,
    mut file: File,
    key: SecretKey,
    password: &str,
    now: Millis,
    old_device: super::OldDevice,
) -> Result<Restored> {
    let (descriptor, account) = read_header(&file)?;
    if account != key.address() {
        return Err(PhraseBackupError::WrongPhrase(account));
    }
    let hash = file.seek(CIPHERTEXT).and_then(|_| for_mirror::hash(&file));
    if hash.map_err(SealError::Read)? != descriptor.hash {
        return Err(PhraseBackupError::Damaged);
    }
    file.seek(CIPHERTEXT).map_err(SealError::Read)?;
    let unlocked = ByAccountKey {
        key: &key,
        increments: None,
    };
    let restored = restore_with(home, password, Some(unlocked), now, old_device, |writer| {
        for_mirror::decrypt(&mut file, &descriptor, &key, writer)
    })?;
    crate::account::returning::hold(home, key);
    Ok(restored)
}
