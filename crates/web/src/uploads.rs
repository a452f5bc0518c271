//! Resumable uploads, which posts reference by ID. Received data survives a dropped connection, a
//! page reload and a restart.
//!
//! Each is a file in the data directory, named by its ID, which includes the total length.

use std::{
    fs::{self, File, OpenOptions},
    io::{self, Write as _},
    path::{Path, PathBuf},
    time::{Duration, SystemTime},
};

use axum::body::{Body, Bytes};
use futures::StreamExt as _;
use ourspace_platform::task::spawn_blocking;
use ourspace_protocol::time::Millis;

/// Subdirectory of the data directory.
const FOLDER: &str = "uploads";
/// Random characters in an ID, before the length.
const ID_CHARS: usize = 20;
/// Maximum file size in bytes, larger than any video.
pub(crate) const BYTES: u64 = 1 << 40;
/// Maximum pending uploads.
const MAX_PENDING: usize = 128;
/// Uploads that are inactive for this long are removed when the next one starts.
const IDLE_TIMEOUT: Duration = Duration::from_secs(7 * 24 * 60 * 60);

/// Why an upload or chunk was rejected.
#[derive(Debug, thiserror::Error)]
pub(crate) enum UploadError {
    #[error("upload not found: it was published, deleted, or expired after a week of inactivity")]
    Absent,
    #[error("this file is empty")]
    Empty,
    #[error("the file is too large: the limit is {BYTES} bytes")]
    Large,
    #[error("the upload exceeds its declared length of {length} bytes")]
    Longer { length: u64 },
    #[error(
        "{MAX_PENDING} uploads are already waiting to be published; publish or delete some first"
    )]
    Many,
    #[error("wrong upload offset: {here} bytes have been received; resume from there")]
    Elsewhere { here: u64 },
    #[error("this file is already being uploaded")]
    Busy,
    #[error("the upload is incomplete ({here} of {length} bytes); send the rest first")]
    Unfinished { here: u64, length: u64 },
    #[error(
        "the connection was lost; the data received so far is saved, so you can resume the upload"
    )]
    Broken,
    #[error(transparent)]
    Disk(#[from] io::Error),
}

/// A pending upload.
#[derive(Debug)]
pub(crate) struct Upload {
    path: PathBuf,
    /// Total file size in bytes.
    pub(crate) length: u64,
}

impl Upload {
    /// Starts an upload of `length` bytes in the data directory.
    pub(crate) fn begin(home: &Path, length: u64, now: Millis) -> Result<Self, UploadError> {
        match length {
            0 => return Err(UploadError::Empty),
            1..=BYTES => {}
            _ => return Err(UploadError::Large),
        }
        let folder = home.join(FOLDER);
        fs::create_dir_all(&folder)?;
        if tidy(&folder, now)? >= MAX_PENDING {
            return Err(UploadError::Many);
        }
        let (_, path) = tempfile::Builder::new()
            .prefix("")
            .rand_bytes(ID_CHARS)
            .suffix(&format!(".{length}"))
            .tempfile_in(&folder)?
            .keep()
            .map_err(|error| error.error)?;
        Ok(Self { path, length })
    }

    /// Looks up an upload by ID.
    pub(crate) fn find(home: &Path, id: &str) -> Result<Self, UploadError> {
        let named = id.split_once('.').filter(|(letters, _)| {
            letters.len() == ID_CHARS && letters.bytes().all(|byte| byte.is_ascii_alphanumeric())
        });
        let length = named.and_then(|(_, length)| length.parse::<u64>().ok());
        let length = length.ok_or(UploadError::Absent)?;
        let path = home.join(FOLDER).join(id);
        match path.is_file() {
            true => Ok(Self { path, length }),
            false => Err(UploadError::Absent),
        }
    }

    pub(crate) fn id(&self) -> &str {
        let name = self.path.file_name().and_then(|name| name.to_str());
        name.unwrap_or_default()
    }

    /// Bytes received so far.
    pub(crate) fn here(&self) -> Result<u64, UploadError> {
        Ok(fs::metadata(&self.path)?.len())
    }

    /// Appends `body` at offset `at`, which must be the current size. Returns the new size.
    pub(crate) async fn append(&self, at: u64, body: Body) -> Result<u64, UploadError> {
        let mut file = OpenOptions::new()
            .read(true)
            .append(true)
            .open(&self.path)?;
        if !ourspace_platform::lock::acquire(&file, Duration::ZERO)? {
            return Err(UploadError::Busy);
        }
        let mut here = self.here()?;
        if here != at {
            return Err(UploadError::Elsewhere { here });
        }
        let mut pieces = body.into_data_stream();
        while let Some(piece) = pieces.next().await {
            let piece = piece.map_err(|_| UploadError::Broken)?;
            here += piece.len() as u64;
            if here > self.length {
                let length = self.length;
                return Err(UploadError::Longer { length });
            }
            file = write(file, piece).await?;
        }
        Ok(here)
    }

    /// Opens the file, which must be complete.
    pub(crate) fn open(&self) -> Result<File, UploadError> {
        let here = self.here()?;
        let length = self.length;
        match here == length {
            true => Ok(File::open(&self.path)?),
            false => Err(UploadError::Unfinished { here, length }),
        }
    }

    pub(crate) fn remove(&self) -> Result<(), UploadError> {
        Ok(fs::remove_file(&self.path)?)
    }

    /// Removes a published upload. If that fails, it expires after a week.
    pub(crate) fn forget(&self) {
        if let Err(error) = self.remove() {
            tracing::warn!(%error, "could not remove a published upload");
        }
    }
}

/// Removes expired uploads and returns the number left.
fn tidy(folder: &Path, now: Millis) -> Result<usize, UploadError> {
    let since = SystemTime::UNIX_EPOCH + Duration::from_millis(now);
    let mut there = 0;
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        let touched = entry.metadata()?.modified()?;
        match since
            .duration_since(touched)
            .is_ok_and(|age| age > IDLE_TIMEOUT)
        {
            true => fs::remove_file(entry.path())?,
            false => there += 1,
        }
    }
    Ok(there)
}

/// Writes a body into an unnamed file, and stops one piece after the limit.
pub async fn spool<E: Into<axum::BoxError>>(
    body: impl futures::Stream<Item = Result<Bytes, E>>,
    home: &Path,
    limit: u64,
) -> io::Result<File> {
    let mut body = std::pin::pin!(body);
    let mut file = tempfile::tempfile_in(home)?;
    let mut length = 0;
    while length <= limit
        && let Some(piece) = body
            .next()
            .await
            .map(|piece| piece.map_err(io::Error::other))
    {
        let piece = piece?;
        length += piece.len() as u64;
        file = write(file, piece).await?;
    }
    Ok(file)
}

/// Writes a chunk on a blocking thread.
pub(crate) async fn write(mut file: File, piece: Bytes) -> io::Result<File> {
    let written = spawn_blocking(move || {
        file.write_all(&piece)?;
        Ok(file)
    });
    written.await.map_err(io::Error::other)?
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: Millis = 1_796_000_000_000;

    #[tokio::test]
    async fn upload_resumes_at_its_offset() {
        let home = tempfile::tempdir().unwrap();
        let upload = Upload::begin(home.path(), 6, NOW).unwrap();
        assert_eq!(upload.append(0, Body::from("abc")).await.unwrap(), 3);
        let again = Upload::find(home.path(), upload.id()).unwrap();
        assert!(matches!(
            again.open(),
            Err(UploadError::Unfinished { here: 3, length: 6 })
        ));
        let wrong = again.append(0, Body::from("abc")).await;
        assert!(matches!(wrong, Err(UploadError::Elsewhere { here: 3 })));
        let much = again.append(3, Body::from("defg")).await;
        assert!(matches!(much, Err(UploadError::Longer { length: 6 })));
        assert_eq!(again.append(3, Body::from("def")).await.unwrap(), 6);
        assert_eq!(io::read_to_string(again.open().unwrap()).unwrap(), "abcdef");
        again.remove().unwrap();
        assert!(matches!(
            Upload::find(home.path(), upload.id()),
            Err(UploadError::Absent)
        ));
    }

    #[test]
    fn upload_ids_cannot_traverse_paths() {
        let home = tempfile::tempdir().unwrap();
        fs::write(home.path().join("secret"), "x").unwrap();
        let letters = "a".repeat(ID_CHARS);
        for id in [
            "../secret",
            "",
            ".",
            &format!("{letters}.1/../../secret"),
            &letters,
        ] {
            assert!(
                matches!(Upload::find(home.path(), id), Err(UploadError::Absent)),
                "{id}"
            );
        }
    }

    #[test]
    fn abandoned_uploads_expire() {
        let home = tempfile::tempdir().unwrap();
        let year = 365 * 24 * 60 * 60 * 1000;
        let far = Millis::try_from(
            SystemTime::now()
                .duration_since(SystemTime::UNIX_EPOCH)
                .unwrap()
                .as_millis(),
        )
        .unwrap()
            + year;
        let old = Upload::begin(home.path(), 1, 0).unwrap();
        let new = Upload::begin(home.path(), 1, far).unwrap();
        assert!(Upload::find(home.path(), old.id()).is_err());
        assert!(Upload::find(home.path(), new.id()).is_ok());
        assert!(matches!(
            Upload::begin(home.path(), BYTES + 1, 0),
            Err(UploadError::Large)
        ));
        assert!(matches!(
            Upload::begin(home.path(), 0, 0),
            Err(UploadError::Empty)
        ));
    }
}
