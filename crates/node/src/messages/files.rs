//! Puts the files of messages into the store, and reads them.

use std::io::{Read, Seek};

use ourspace_e2ee::{
    chat::{MAX_FILE, SMALL_FILE},
    file::{Cipher, Decryptor, Encryptor, FileKey},
};
use ourspace_media::{Heif, Kind};
use ourspace_protocol::{account::Account, feed::clean, tox::Peer};
use ourspace_store::{
    FileState, KeptFile, MessageBody, MessageFile, Private, Reader, Stage, StoreError,
    StoredMessage,
};

use super::{ChatError, MessageError};
use crate::{home::Home, publishing::attach};

const MAX_NAME: usize = 255;
/// The longest extension that a shortened name keeps.
const MAX_EXTENSION: usize = 16;
/// Downloads stop starting by themselves when a contact's unread files have this many bytes.
const MAX_UNREAD: u64 = 256 << 20;

/// A stored file of a message.
#[derive(Debug)]
pub struct OpenFile {
    /// Its name, which has no folders.
    pub name: String,
    /// Its ciphertext.
    pub ciphertext: KeptFile,
    /// Its key and size.
    pub cipher: Cipher,
}

impl OpenFile {
    /// Reads its plaintext from an offset on.
    #[must_use]
    pub fn reader(self, position: u64) -> Decryptor<KeptFile> {
        Decryptor::new(self.ciphertext, self.cipher, position)
    }
}

/// A file name that is safe to show and to save: one line, not hidden, and without folders.
pub(crate) fn name(given: &str) -> String {
    let last = given.rsplit(['/', '\\']).next().unwrap_or_default();
    let line = clean::line(last, usize::MAX).unwrap_or_default();
    let line = line.trim_start_matches(['.', ' ']);
    let (stem, extension) = line.split_at(
        line.rfind('.')
            .filter(|at| line.len() > MAX_NAME && line.len() - at <= MAX_EXTENSION)
            .unwrap_or(line.len()),
    );
    clean::line(stem, MAX_NAME - extension.len()).unwrap_or_else(|| "file".to_owned()) + extension
}

/// The text and body of a new message with a file that this device lacks.
pub(super) fn incoming(
    private: Private<'_>,
    peer: Peer,
    given: &str,
    size: u64,
    secret: Option<FileKey>,
) -> Result<(String, MessageBody), StoreError> {
    let state = match size <= SMALL_FILE && private.unread_file_bytes(peer)? + size <= MAX_UNREAD {
        true => FileState::Wanted,
        false => FileState::Offered,
    };
    Ok((
        name(given),
        MessageBody::File(MessageFile {
            size,
            state,
            secret,
        }),
    ))
}

/// A file that is ready to be sent.
pub(crate) struct Staged<'h> {
    /// Holds its ciphertext.
    pub(crate) stage: Stage<'h>,
    pub(crate) body: MessageBody,
    /// Its new extension, if it was converted.
    pub(crate) extension: Option<&'static str>,
    /// The name of its codec, if some browsers cannot play that.
    pub(crate) unplayable_codec: Option<&'static str>,
}

/// Encrypts a file of the user's. Unless it is to be the `original`, a photo or a video loses its
/// metadata, or is refused. HEIC and AVIF are converted for that.
pub(crate) fn stage(
    home: &Home,
    mut input: impl Read + Seek,
    original: bool,
) -> Result<Staged<'_>, MessageError> {
    match input.seek(std::io::SeekFrom::End(0))? {
        0 => return Err(MessageError::EmptyFile),
        1..=MAX_FILE => input.rewind()?,
        _ => return Err(MessageError::FileTooLarge),
    }
    let mut start = Vec::new();
    input.by_ref().take(attach::HEAD).read_to_end(&mut start)?;
    let is_heif = Heif::of(&start).is_some();
    if original || !is_heif && !ourspace_media::may_have_location(&start) {
        return encrypt(home, start.as_slice().chain(input).take(MAX_FILE), None);
    }
    if !is_heif
        && ourspace_media::sniff(&start)
            .map_err(MessageError::Photo)?
            .kind
            != Kind::Picture
    {
        let (copy, stream) = attach::cleaned(home.path(), input).map_err(MessageError::Photo)?;
        return Ok(Staged {
            unplayable_codec: stream.unplayable,
            ..encrypt(home, copy.take(MAX_FILE), None)?
        });
    }
    input
        .take(ourspace_media::PICTURE_BYTES)
        .read_to_end(&mut start)?;
    let photo = attach::decodable(start)
        .and_then(|photo| ourspace_media::without_metadata(&photo))
        .map_err(MessageError::Photo)?;
    let converted = ourspace_media::sniff(&photo).ok().filter(|_| is_heif);
    encrypt(
        home,
        photo.as_slice(),
        converted.map(|media| media.extension),
    )
}

/// Encrypts a recording, without its metadata.
pub(crate) fn stage_voice(
    home: &Home,
    mut input: impl Read + Seek,
) -> Result<Staged<'_>, ChatError> {
    if input.seek(std::io::SeekFrom::End(0))? > SMALL_FILE {
        return Err(ChatError::Voice);
    }
    match attach::cleaned(home.path(), input) {
        Ok((copy, stream)) if stream.clean.media.kind == Kind::Audio => {
            Ok(encrypt(home, copy, Some(stream.clean.media.extension))?)
        }
        Err(ourspace_media::MediaError::Write(error)) => Err(error.into()),
        _ => Err(ChatError::Voice),
    }
}

fn encrypt<'h>(
    home: &'h Home,
    mut input: impl Read,
    extension: Option<&'static str>,
) -> Result<Staged<'h>, MessageError> {
    let mut stage = home.store().stage()?;
    let (secret, size) = attach::encrypt(&mut stage, &mut input)?;
    Ok(Staged {
        stage,
        body: stored(size, secret),
        extension,
        unplayable_codec: None,
    })
}

/// Whether a message's file is from another Tox client, which cannot be asked for it.
pub(crate) fn is_foreign(message: &StoredMessage) -> bool {
    message
        .body
        .file()
        .is_some_and(|file| file.secret.is_none())
}

/// Whether an account's devices exchange a message's file over Tox. A group's files go through its holders.
pub(super) fn is_shared_with(
    private: Private<'_>,
    own: Account,
    account: Account,
    message: &StoredMessage,
) -> Result<bool, StoreError> {
    Ok(match message.peer {
        Peer::Group(_) => false,
        peer => account == own || peer == Peer::Account(account) && private.is_contact(peer)?,
    })
}

fn stored(size: u64, secret: FileKey) -> MessageBody {
    MessageBody::File(MessageFile {
        size,
        state: FileState::Stored,
        secret: Some(secret),
    })
}

/// Opens the ciphertext that a message names, whatever the state of its download.
fn ciphertext(
    reader: &Reader<'_>,
    message: &StoredMessage,
) -> Result<Option<OpenFile>, StoreError> {
    let Some(MessageFile {
        size,
        secret: Some(secret),
        ..
    }) = message.body.file()
    else {
        return Ok(None);
    };
    Ok(reader.file(secret.cid)?.map(|ciphertext| OpenFile {
        name: message.text.clone(),
        ciphertext,
        cipher: Cipher {
            key: secret.key.clone(),
            size: *size,
        },
    }))
}

/// Opens a message's file, if it has been downloaded.
pub(crate) fn open(
    reader: &Reader<'_>,
    message: &StoredMessage,
) -> Result<Option<OpenFile>, StoreError> {
    match message.body.file() {
        Some(file) if file.state == FileState::Stored => ciphertext(reader, message),
        _ => Ok(None),
    }
}

/// Whether a message's file has been downloaded, and is still there: a backup can lack it.
pub(crate) fn is_stored(private: Private<'_>, file: &MessageFile) -> Result<bool, StoreError> {
    let secret = file
        .secret
        .as_ref()
        .filter(|_| file.state == FileState::Stored);
    secret.map_or(Ok(false), |secret| private.has_file(secret.cid))
}

/// Whether a feed has brought a message's file. The key must fit, or naming a CID would reveal
/// whether this device has it.
pub(super) fn is_mirrored(reader: &Reader<'_>, message: &StoredMessage) -> bool {
    let file = ciphertext(reader, message).ok().flatten();
    file.is_some_and(|file| {
        let last = file.cipher.size - 1;
        file.reader(last).read_exact(&mut [0]).is_ok()
    })
}

/// Stores a complete download. It fails unless it encrypts to the CID that the message names.
pub(crate) fn store(
    home: &Home,
    message: &StoredMessage,
    download: impl Read,
) -> Result<(), MessageError> {
    let file = message.body.file().ok_or(MessageError::NotFound)?;
    let key = match &file.secret {
        Some(secret) => secret.key.clone(),
        None => attach::rng()?.key(),
    };
    let mut stage = home.store().stage()?;
    let cid = stage.add(&mut Encryptor::new(download, key.clone()))?.cid;
    if file.secret.as_ref().is_some_and(|secret| secret.cid != cid) {
        return Err(MessageError::NotDownloaded);
    }
    Ok(home.store().write(|writer| {
        writer.keep(stage)?;
        writer
            .private()
            .put_body(message.number, &stored(file.size, FileKey { cid, key }))?;
        // The message may have been deleted meanwhile.
        writer.release(cid)
    })?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_lose_their_folders_and_invisible_characters() {
        for (given, expected) in [
            ("Grüße 1.tar.gz", "Grüße 1.tar.gz"),
            ("../../.ssh/id", "id"),
            ("C:\\Users\\a\\b.txt", "b.txt"),
            ("\u{202e}. .bashrc", "bashrc"),
            ("a\r\nb\0.txt", "a b .txt"),
            ("..", "file"),
            ("folder/", "file"),
        ] {
            assert_eq!(name(given), expected);
        }
        assert_eq!(name(&"ü".repeat(200)).len(), 254);
    }

    #[test]
    fn a_long_name_keeps_its_extension() {
        assert_eq!(
            name(&("議".repeat(93) + ".docx")),
            "議".repeat(83) + ".docx"
        );
    }
}
