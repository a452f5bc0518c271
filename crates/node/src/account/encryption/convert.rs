//! Brings a data directory's files into the state that its header asks for. Every step can be repeated.

use std::{fs, io, path::Path};

use ourspace_platform::{
    at_rest::{self, Header, Phase},
    fs::{sync_dir, wipe_after},
};
use ourspace_store::{Store, StoreError};

use crate::home::{FORMER_DEVICE_KEY, Home, copies};

/// The key files, besides the certificates in `access`.
const KEY_FILES: [&str; 5] = [
    "keys/device.json",
    FORMER_DEVICE_KEY,
    "keys/chat.json",
    "keys/backup.key",
    "access/state.json",
];
/// Copies of keys, which are made again when they are needed.
const COPIES: [&str; 5] = [
    "tox.profile",
    "tor/state/keystore",
    "tor/state/hss",
    "access/tor/state/keystore",
    "access/tor/state/hss",
];

pub(super) fn failed(home: &Path) -> impl Fn(io::Error) -> StoreError {
    move |source| StoreError::File {
        doing: "open",
        path: home.to_owned(),
        source,
    }
}

/// Reads the header. Its phase goes back to `Encrypting` if an older, unencrypted copy was restored over the files.
pub(super) fn header(home: &Path) -> Result<Option<Header>, StoreError> {
    let mut header = Header::read(home).map_err(failed(home))?;
    if let Some(header) = &mut header
        && header.phase == Phase::Encrypted
        && Store::is_unencrypted(home)
    {
        header.phase = Phase::Encrypting;
    }
    Ok(header)
}

/// Finishes a conversion that was requested or interrupted. No node may be running.
///
/// # Errors
/// [`StoreError`]. If the database is unchanged, the request is withdrawn.
pub fn finish(home: &Home) -> Result<(), StoreError> {
    let header = header(home.path())?;
    let Some(mut header) = header.filter(|one| one.phase != Phase::Encrypted) else {
        return Ok(());
    };
    // Converting replaces the files, which would make the data directory look like a copy.
    home.store()
        .write(|writer| writer.remove_setting(copies::FINGERPRINT))?;
    let result = convert(home, &header);
    if result.is_err() {
        header.phase = match Store::is_unencrypted(home.path()) {
            true => Phase::Decrypting,
            false => Phase::Encrypting,
        };
        header.save(home.path()).map_err(failed(home.path()))?;
        convert(home, &header)?;
    }
    result.and(home.check_copy())
}

fn convert(home: &Home, header: &Header) -> Result<(), StoreError> {
    home.store().convert()?;
    convert_files(home.path(), header).map_err(|source| StoreError::File {
        doing: "rewrite the key files of",
        path: home.path().to_owned(),
        source,
    })
}

fn convert_files(home: &Path, header: &Header) -> io::Result<()> {
    let mut files = KEY_FILES.map(|name| home.join(name)).to_vec();
    let folders = ["keys", "access"].map(|name| fs::read_dir(home.join(name)));
    for entry in folders.into_iter().flatten().flatten().flatten() {
        match entry.file_name().to_string_lossy() {
            name if name.ends_with(".pem") => files.push(entry.path()),
            // A leftover of an interrupted write.
            name if name.starts_with(".tmp") || name.ends_with(".new") => wipe(&entry.path())?,
            _ => {}
        }
    }
    for file in files.iter().filter(|file| file.exists()) {
        let content = at_rest::read(file)?;
        // A damaged file stays as it is.
        if !content.is_empty() {
            wipe_after(file, || at_rest::save(file, &content))?;
        }
    }
    for name in COPIES {
        wipe(&home.join(name))?;
    }
    if header.phase == Phase::Encrypting {
        return Header {
            phase: Phase::Encrypted,
            ..header.clone()
        }
        .save(home);
    }
    let key = header.key()?;
    Header::remove(home)?;
    sync_dir(home.join("keys"))?;
    if let Err(error) = key.remove_from_keyring() {
        tracing::debug!(%error, "could not delete the storage key");
    }
    Ok(())
}

/// Overwrites and removes a file or a folder, if it exists.
fn wipe(path: &Path) -> io::Result<()> {
    match fs::symlink_metadata(path) {
        Ok(found) if found.is_dir() => {
            for entry in fs::read_dir(path)? {
                wipe(&entry?.path())?;
            }
            fs::remove_dir(path)
        }
        Ok(_) => wipe_after(path, || fs::remove_file(path)),
        Err(_) => Ok(()),
    }
}
