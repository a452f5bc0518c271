//! The media cache. The node downloads a file when it is first shown, so the browser contacts no
//! other host. Files are never decoded here.

use std::{
    fs::{self, File},
    io::{self, Read as _},
    path::{Path, PathBuf},
    time::{Duration, SystemTime},
};

use ourspace_protocol::seams::WebAsk;

use super::connection::Client;
use crate::home::Home;

/// The size limits of the cache, an image, and any other file.
pub(crate) const MAX_BYTES: u64 = 256_000_000;
const IMAGE_BYTES: u64 = 20_000_000;
const FILE_BYTES: u64 = 100_000_000;
/// The least that a file counts for, which limits their number.
const BLOCK_BYTES: u64 = 16 * 1024;
const TIMEOUT: Duration = Duration::from_mins(5);

/// A media file of another network.
#[derive(Debug)]
pub enum RemoteFile {
    /// The file, and the extension that fits its content.
    Ready(File, &'static str),
    /// It is still being downloaded.
    Pending,
    /// It could not be downloaded, or is not an image, audio or video.
    Unavailable,
}

pub(crate) fn folder(home: &Home) -> PathBuf {
    home.path().join("media-cache")
}

pub(crate) fn open(path: &Path) -> Option<RemoteFile> {
    let file = File::open(path).ok()?;
    let mut head = Vec::new();
    (&file).take(8192).read_to_end(&mut head).ok()?;
    Some(RemoteFile::Ready(
        file,
        ourspace_media::sniff(&head).ok()?.extension,
    ))
}

pub(crate) fn download(client: &mut Client<'_>, url: &str, to: &Path) -> io::Result<()> {
    let (url, private) = client.locate(url).map_err(io::Error::other)?;
    let online = client.online;
    let folder = folder(client.online.home);
    fs::create_dir_all(&folder)?;
    if Home::free(&folder)? < 2 * MAX_BYTES {
        return Err(io::ErrorKind::StorageFull.into());
    }
    let limit = if to.extension().is_some_and(|one| one == "jpg") {
        IMAGE_BYTES
    } else {
        FILE_BYTES
    };
    let ask = WebAsk {
        url: &url,
        accept: "*/*",
        etag: None,
        last_modified: None,
        limit,
        private,
    };
    let mut file = tempfile::NamedTempFile::new_in(&folder)?;
    let fetch =
        async { tokio::time::timeout(TIMEOUT, online.services.web.fetch(ask, &mut file)).await };
    online
        .wait(fetch)
        .map_err(io::Error::other)??
        .map_err(io::Error::other)?;
    open(file.path()).ok_or(io::ErrorKind::InvalidData)?;
    ourspace_platform::fs::persist(file, to, tempfile::NamedTempFile::persist)?;
    trim(&folder, MAX_BYTES);
    Ok(())
}

/// The cached files with their dates and sizes.
pub(crate) fn list(folder: &Path) -> Vec<(SystemTime, u64, PathBuf)> {
    let describe = |entry: fs::DirEntry| {
        let metadata = entry.metadata().ok()?;
        Some((
            metadata.modified().ok()?,
            metadata.len().max(BLOCK_BYTES),
            entry.path(),
        ))
    };
    fs::read_dir(folder)
        .into_iter()
        .flatten()
        .flatten()
        .filter_map(describe)
        .collect()
}

/// Deletes the oldest files beyond a total size.
pub(crate) fn trim(folder: &Path, limit: u64) {
    let mut files = list(folder);
    let mut total = 0;
    files.sort_unstable();
    for (_, size, path) in files.into_iter().rev() {
        total += size;
        if total > limit {
            drop(fs::remove_file(path));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_oldest_files_are_evicted() {
        let folder = tempfile::tempdir().unwrap();
        for (name, age) in [("old", 9), ("new", 1), ("middle", 5)] {
            let file = File::create(folder.path().join(name)).unwrap();
            file.set_len(100_000).unwrap();
            file.set_modified(SystemTime::UNIX_EPOCH + Duration::from_secs(10 - age))
                .unwrap();
        }
        trim(folder.path(), 250_000);
        assert_eq!(
            ["old", "middle", "new"].map(|name| folder.path().join(name).exists()),
            [false, true, true]
        );
    }
}
