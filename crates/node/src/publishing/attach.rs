//! Converts a user's local files into feed files and attachment descriptions.
//!
//! The media crate detects the type from the content, never the name, and strips everything but the
//! image or audio data. Files stay staged in the store until their item is published.

mod convert;
mod warning;

use std::{
    fs::{self, File},
    io::{self, Read, Seek},
    path::{Path, PathBuf},
};

use data_encoding::BASE64;
use ourspace_media::{
    Encoded, H264_IN_WEBM, Heif, Kind, MediaError, PICTURE_BYTES, Picture, Stream,
};
use ourspace_protocol::{
    feed::{
        clean,
        model::{Attachment, File as FeedFile},
    },
    limits,
    time::{Millis, year_month},
};
use ourspace_store::{Stage, StoreError};

pub use self::{convert::decodable, warning::MediaWarning};
use crate::home::Home;

use ourspace_e2ee::{
    Rng,
    file::{Encryptor, FileKey},
    post::FileKeys,
};
use ourspace_protocol::{carrier, dag::Cid};

/// Leading bytes read to detect a file's type.
pub const HEAD: u64 = 8 * 1024;

/// The longest side of a WebP image, and the shorter side below which text is hard to read.
const WEBP_SIDE: u32 = 16_383;
const READABLE_SIDE: u32 = 600;

/// A file could not be attached. Nothing of it is stored.
#[derive(Debug, thiserror::Error)]
pub enum AttachError {
    /// There is no such file.
    #[error("file not found: {}", .0.display())]
    Absent(PathBuf),
    /// The path is a directory, device or pipe.
    #[error("{} is {what}, not a file; give the path of a file", path.display())]
    NotAFile {
        /// The given path.
        path: PathBuf,
        /// Its actual type.
        what: &'static str,
    },
    /// The file could not be opened or read.
    #[error("could not read {}: {source}", path.display())]
    Read {
        /// The file.
        path: PathBuf,
        /// The underlying error.
        source: io::Error,
    },
    /// The file is unsupported or damaged.
    #[error(transparent)]
    Media(MediaError),
    /// The alt text is too long.
    #[error("the alt text is too long ({0} bytes, limit {max}); shorten it", max = limits::ALT_BYTES)]
    Alt(usize),
    /// The file could not be stored.
    #[error(transparent)]
    Store(#[from] StoreError),
}

impl From<MediaError> for AttachError {
    fn from(error: MediaError) -> Self {
        match error {
            MediaError::Write(error) if is_full(&error) => Self::Store(StoreError::Full),
            error => Self::Media(error),
        }
    }
}

fn is_full(error: &io::Error) -> bool {
    matches!(
        error.kind(),
        io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded
    )
}

/// Opens a file to attach. Never blocks, as opening a pipe would.
///
/// # Errors
/// [`AttachError::Absent`], [`AttachError::NotAFile`], [`AttachError::Read`].
pub fn open(path: &Path) -> Result<File, AttachError> {
    let failed = |source: io::Error| match source.kind() {
        io::ErrorKind::NotFound => AttachError::Absent(path.to_owned()),
        _ => AttachError::Read {
            path: path.to_owned(),
            source,
        },
    };
    let found = fs::metadata(path).map_err(failed)?;
    if !found.is_file() {
        return Err(AttachError::NotAFile {
            path: path.to_owned(),
            what: if found.is_dir() {
                "a folder"
            } else {
                "a pipe or a device"
            },
        });
    }
    File::open(path).map_err(failed)
}

/// What a file that begins with these [`HEAD`] bytes would be attached as.
///
/// # Errors
/// [`MediaError`] if its format is not supported, or needs a decoder that is not installed.
pub fn kind(head: &[u8]) -> Result<Kind, MediaError> {
    match Heif::of(head) {
        Some(heif) => convert::check(heif).map(|()| Kind::Picture),
        None => ourspace_media::sniff(head).map(|media| media.kind),
    }
}

/// Stages the attachments of one item.
#[derive(Debug)]
pub struct Attacher<'h> {
    stage: Stage<'h>,
    /// Location of unnamed temporary copies, on the data directory's disk.
    scratch: &'h Path,
    /// The target directory in the feed's tree.
    folder: String,
    /// The keys of the files so far, if they are encrypted.
    keys: Option<FileKeys>,
    /// The warning about the last file.
    warning: Option<MediaWarning>,
}

impl<'h> Attacher<'h> {
    /// Creates an attacher for an item with this date, or for the profile.
    ///
    /// # Errors
    /// [`AttachError::Store`] if the data directory was opened read-only.
    pub fn new(home: &'h Home, date: Millis) -> Result<Self, AttachError> {
        let (year, month) = year_month(date);
        Ok(Self {
            stage: home.store().stage()?,
            scratch: home.path(),
            folder: format!("media/{year:04}/{month:02}"),
            keys: None,
            warning: None,
        })
    }

    /// Like [`new`](Self::new), but only ciphertext is staged.
    pub(crate) fn encrypting(home: &'h Home, date: Millis) -> Result<Self, AttachError> {
        let keys = Some(FileKeys::new());
        Ok(Self {
            keys,
            ..Self::new(home, date)?
        })
    }

    /// The staged files, and their keys if they are encrypted.
    pub(crate) fn finish_with_keys(self) -> (Stage<'h>, FileKeys) {
        (self.stage, self.keys.unwrap_or_default())
    }

    /// Sets the item date for subsequent files.
    pub fn date(&mut self, date: Millis) {
        let (year, month) = year_month(date);
        self.folder = format!("media/{year:04}/{month:02}");
    }

    /// Adds an image, audio or video file. With `original`, an image's original is stored without
    /// metadata alongside its smaller variants.
    ///
    /// # Errors
    /// [`AttachError`], with advice for the user. Previously added files stay staged.
    pub fn add(
        &mut self,
        mut input: impl Read + Seek,
        alt: &str,
        original: bool,
    ) -> Result<Attachment, AttachError> {
        let alt = description(alt)?;
        self.warning = None;
        let mut attachment = match kind(&head(&mut input)?)? {
            Kind::Picture => {
                let bytes = decodable(whole(input)?)?;
                let picture = ourspace_media::picture(&bytes, original)?;
                let Encoded { width, height, .. } = picture.wide;
                let is_narrow = width.max(height) == WEBP_SIDE && width.min(height) < READABLE_SIDE;
                self.warning = (is_narrow && !original)
                    .then_some(MediaWarning::Narrow)
                    .or(ourspace_media::is_hdr(&bytes).then_some(MediaWarning::Hdr));
                self.picture(&picture)?
            }
            Kind::Video | Kind::Audio => {
                let (copy, stream) = self.playable(input)?;
                self.warning = stream.unplayable.map(MediaWarning::Codec);
                self.stream(copy, &stream)?
            }
        };
        attachment.alt = alt;
        Ok(attachment)
    }

    /// Like [`add`](Self::add), for a file from a web host: no other program gets to see it.
    ///
    /// # Errors
    /// As [`add`](Self::add).
    pub fn add_remote(
        &mut self,
        mut input: impl Read + Seek,
        alt: &str,
    ) -> Result<Attachment, AttachError> {
        let alt = description(alt)?;
        let attachment = match ourspace_media::sniff(&head(&mut input)?)?.kind {
            Kind::Picture => self.picture(&ourspace_media::remote_picture(&whole(input)?)?)?,
            Kind::Video | Kind::Audio => {
                let (copy, stream) = cleaned(self.scratch, input)?;
                self.stream(copy, &stream)?
            }
        };
        Ok(Attachment { alt, ..attachment })
    }

    /// The warning about the file that [`add`](Self::add) took last, if there is one.
    #[must_use]
    pub fn warning(&self) -> Option<MediaWarning> {
        self.warning
    }

    /// Adds an avatar, cropped to a square.
    ///
    /// # Errors
    /// As [`add`](Self::add); audio and video are rejected.
    pub fn add_avatar(&mut self, input: impl Read + Seek) -> Result<Attachment, AttachError> {
        let picture = ourspace_media::avatar(&decodable(whole(input)?)?)?;
        self.picture(&picture)
    }

    /// Adds a profile banner.
    ///
    /// # Errors
    /// As [`add`](Self::add); audio and video are rejected.
    pub fn add_banner(&mut self, input: impl Read + Seek) -> Result<Attachment, AttachError> {
        let picture = ourspace_media::banner(&decodable(whole(input)?)?)?;
        self.picture(&picture)
    }

    /// Returns the staged files for [`publish_with`](crate::publishing::publish::publish_with).
    #[must_use]
    pub fn finish(self) -> Stage<'h> {
        self.stage
    }

    fn picture(&mut self, picture: &Picture) -> Result<Attachment, AttachError> {
        let mut attachment = Attachment::new(self.encoded(&picture.wide)?, "");
        attachment.thumbhash = Some(BASE64.encode(&picture.thumbhash));
        if let Some(small) = &picture.small {
            attachment.variants.push(self.encoded(small)?);
        }
        if let Some(original) = &picture.original {
            attachment.original = Some(self.encoded(original)?);
        }
        Ok(attachment)
    }

    fn encoded(&mut self, encoded: &Encoded) -> Result<FeedFile, AttachError> {
        let pixels = Some((encoded.width, encoded.height));
        self.keep(
            &mut encoded.bytes.as_slice(),
            encoded.mime,
            encoded.extension,
            pixels,
        )
    }

    /// Like [`cleaned`], but a browser's H.264 recording becomes an MP4 if it can.
    fn playable(&self, input: impl Read + Seek) -> Result<(File, Stream), MediaError> {
        let (mut copy, stream) = cleaned(self.scratch, input)?;
        if stream.unplayable == Some(H264_IN_WEBM) {
            if let Some(Ok(mp4)) =
                convert::remux(&copy, self.scratch).map(|mp4| cleaned(self.scratch, mp4))
            {
                return Ok(mp4);
            }
            copy.rewind().map_err(MediaError::Write)?;
        }
        Ok((copy, stream))
    }

    fn stream(&mut self, mut copy: File, stream: &Stream) -> Result<Attachment, AttachError> {
        let media = stream.clean.media;
        let pixels = stream.clean.pixels;
        let file = self.keep(&mut copy, media.mime, media.extension, pixels)?;
        let mut attachment = Attachment::new(file, "");
        attachment.duration = stream.clean.duration.filter(|ms| *ms > 0);
        Ok(attachment)
    }

    /// Adds a file that another attacher has prepared.
    pub(crate) fn copy(
        &mut self,
        mut input: impl Read,
        file: &FeedFile,
    ) -> Result<FeedFile, AttachError> {
        let extension = file.path.rsplit('.').next().unwrap_or_default();
        self.keep(&mut input, &file.mime, extension, file.pixels)
    }

    fn keep(
        &mut self,
        input: &mut dyn Read,
        mime: &str,
        extension: &str,
        pixels: Option<(u32, u32)>,
    ) -> Result<FeedFile, AttachError> {
        let (name, size) = match &mut self.keys {
            None => self.stage.add(input).map(|dag| (dag.cid, dag.size))?,
            Some(keys) => {
                // An item names its files by CID. This one is random and addresses nothing.
                let (key, size) = encrypt(&mut self.stage, input)?;
                let name = Cid::from_digest(carrier::codec_of(size), rng()?.bytes());
                keys.insert(format!("{}/{name}.{extension}", self.folder), key);
                (name, size)
            }
        };
        Ok(FeedFile {
            path: format!("{}/{name}.{extension}", self.folder),
            size,
            mime: mime.to_owned(),
            pixels,
        })
    }
}

/// A copy of video or audio without metadata, at its start.
pub(crate) fn cleaned(
    scratch: &Path,
    input: impl Read + Seek,
) -> Result<(File, Stream), MediaError> {
    let mut copy = tempfile::tempfile_in(scratch).map_err(MediaError::Write)?;
    let mut out = io::BufWriter::with_capacity(256 * 1024, &mut copy);
    let stream = ourspace_media::clean_stream(input, &mut out)?;
    out.into_inner()
        .map_err(|error| MediaError::Write(error.into_error()))?;
    copy.rewind().map_err(MediaError::Write)?;
    Ok((copy, stream))
}

/// Stages the ciphertext of a file under a new key, and returns the size of the plaintext too.
pub(crate) fn encrypt(
    stage: &mut Stage<'_>,
    input: &mut dyn Read,
) -> Result<(FileKey, u64), StoreError> {
    let key = rng()?.key();
    let mut ciphertext = Encryptor::new(input, key.clone());
    let cid = stage.add(&mut ciphertext)?.cid;
    Ok((FileKey { cid, key }, ciphertext.size()))
}

/// A generator that the operating system has seeded.
pub(crate) fn rng() -> Result<Rng, StoreError> {
    random_seed().map(Rng::new)
}

/// Random bytes from the operating system.
pub(crate) fn random_seed() -> Result<[u8; 32], StoreError> {
    let mut seed = [0; 32];
    getrandom::fill(&mut seed).map_err(|error| StoreError::File {
        doing: "read",
        path: "the system's random number generator".into(),
        source: io::Error::other(error.to_string()),
    })?;
    Ok(seed)
}

fn description(alt: &str) -> Result<String, AttachError> {
    let alt = clean::text(alt.trim());
    if alt.len() > limits::ALT_BYTES {
        return Err(AttachError::Alt(alt.len()));
    }
    Ok(alt)
}

/// The first [`HEAD`] bytes. The input is left at its start.
fn head(input: &mut (impl Read + Seek)) -> Result<Vec<u8>, MediaError> {
    let mut head = Vec::new();
    input.rewind().map_err(MediaError::Read)?;
    let read = input.by_ref().take(HEAD).read_to_end(&mut head);
    read.and_then(|_| input.rewind())
        .map_err(MediaError::Read)?;
    Ok(head)
}

/// Reads a whole image, stopping one byte past the limit so that an oversized one is rejected.
pub fn whole(input: impl Read) -> Result<Vec<u8>, AttachError> {
    let mut bytes = Vec::new();
    let mut limited = input.take(PICTURE_BYTES + 1);
    limited.read_to_end(&mut bytes).map_err(MediaError::Read)?;
    Ok(bytes)
}
