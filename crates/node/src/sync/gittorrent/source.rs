//! The files that are seeded, read straight from the logs and the store.

use std::{
    collections::VecDeque,
    io,
    sync::{Arc, Mutex},
};

use ourspace_protocol::{
    account::Account,
    dag::{
        BlockSource, Cid, entries,
        read::{FileReader, ReadLimits},
    },
    feed::check::forms::media_cid,
    gittorrent::{
        manifest::VerifiedManifest,
        object::Id,
        torrent::{PIECE_BYTES, Torrent},
    },
    seams::Content,
    time::Millis,
};
use serde::{Deserialize, Serialize};

use super::{
    error::{GitTorrentError, Result},
    library::{Library, lock},
    log::{PackFile, torrent_of},
    media::file_name,
};

/// Pieces of media that stay in memory, because peers ask for 16 KiB at a time.
const CACHED_PIECES: usize = 16;

/// A file that can be seeded.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) enum Source {
    /// A range of a history's log, as a pack or, with a head, as a bundle.
    Entries {
        account: Account,
        started: Millis,
        name: String,
        range: (u64, u64),
        objects: u64,
        head: Option<Id>,
    },
    /// The media file at a path of a feed's tree.
    Media { account: Account, path: String },
}

impl Source {
    /// One of a manifest's packs.
    pub(super) fn pack(of: &VerifiedManifest, infohash: Id) -> Option<Self> {
        let (start, pack) = of.get().placed().find(|(_, it)| it.infohash == infohash)?;
        Some(Self::Entries {
            account: of.account(),
            started: of.get().started,
            name: pack.file_name(),
            range: (start, start + pack.bytes),
            objects: pack.objects,
            head: None,
        })
    }

    /// A whole history, as a git bundle.
    pub(super) fn bundle(of: &VerifiedManifest) -> Self {
        let account = of.account();
        let manifest = of.get();
        Self::Entries {
            account,
            started: manifest.started,
            name: format!("{account}.bundle"),
            range: (0, manifest.bytes()),
            objects: manifest.total(|pack| pack.objects),
            head: Some(manifest.head),
        }
    }
}

type Pieces = Mutex<VecDeque<((Cid, u64), Arc<Vec<u8>>)>>;

/// Opens sources. Its methods block.
pub(super) struct Sources {
    pub(super) library: Arc<Library>,
    /// The blocks that may be served, which applies the deny-lists.
    pub(super) served: Arc<dyn BlockSource + Send + Sync>,
    pieces: Arc<Pieces>,
}

impl Sources {
    pub(super) fn new(library: Arc<Library>, served: Arc<dyn BlockSource + Send + Sync>) -> Self {
        Self {
            library,
            served,
            pieces: Arc::default(),
        }
    }

    /// Whether a source exists and may be seeded.
    pub(super) fn is_available(&self, source: &Source) -> bool {
        match source {
            Source::Entries {
                account, started, ..
            } => (self.library.public(*account))
                .is_some_and(|it| it.manifest.get().started == *started),
            Source::Media { account, path } => {
                self.media(*account, path).is_ok_and(|it| it.is_some())
            }
        }
    }

    /// The CID of a stored file that the current tree of a public feed has at a path.
    fn media(&self, account: Account, path: &str) -> Result<Option<Cid>> {
        let reader = self.library.home.store().read()?;
        let is_public = account == self.library.own
            || reader.follow(account)?.is_some_and(|follow| !follow.quiet);
        let root = reader.root(account)?;
        let Some(root) = root.filter(|_| is_public && media_cid(path).is_some()) else {
            return Ok(None);
        };
        let Some(link) = entries::lookup(&reader, root, path)? else {
            return Ok(None);
        };
        Ok((reader.has_file(link.cid)? && !reader.denies(&link.cid)?).then_some(link.cid))
    }

    /// Reads and hashes a source.
    pub(super) fn open(&self, source: &Source) -> Result<(Torrent, Arc<dyn Content>)> {
        let unavailable =
            |what| GitTorrentError::Unavailable(format!("this node does not have {what}"));
        match source {
            Source::Entries {
                account,
                name,
                range,
                objects,
                head,
                ..
            } => {
                let history = self.library.public(*account);
                let history = history.filter(|_| self.is_available(source));
                let history = history.ok_or_else(|| unavailable("that history"))?;
                let mut file = PackFile::new(&history.log, range.0..range.1, *objects)?;
                if let Some(head) = head {
                    file = file.into_bundle(*head);
                }
                Ok((torrent_of(name, file.size(), &file)?, Arc::new(file)))
            }
            Source::Media { account, path } => {
                let cid = self.media(*account, path)?;
                let cid =
                    cid.ok_or_else(|| unavailable("the file, or follows its author privately"))?;
                let file = MediaFile {
                    cid,
                    reader: FileReader::open(&*self.served, cid, ReadLimits::default())?,
                    served: Arc::clone(&self.served),
                    pieces: Arc::clone(&self.pieces),
                };
                let torrent = torrent_of(file_name(path), file.reader.size(), &file)?;
                Ok((torrent, Arc::new(file)))
            }
        }
    }

    pub(super) fn clear_cache(&self) {
        lock(&self.pieces).clear();
    }
}

struct MediaFile {
    cid: Cid,
    reader: FileReader,
    served: Arc<dyn BlockSource + Send + Sync>,
    pieces: Arc<Pieces>,
}

impl MediaFile {
    /// The piece at an offset. `keep` caches it for the reads that follow.
    fn piece(&self, start: u64, keep: bool) -> io::Result<Arc<Vec<u8>>> {
        let key = (self.cid, start);
        if let Some((_, piece)) = lock(&self.pieces).iter().find(|(it, _)| *it == key) {
            return Ok(Arc::clone(piece));
        }
        let mut chunks = self
            .reader
            .chunks(&*self.served, start..start + PIECE_BYTES);
        let piece = chunks.next().ok_or(io::ErrorKind::UnexpectedEof)?;
        let piece = Arc::new(piece.map_err(io::Error::other)?);
        if keep {
            let mut pieces = lock(&self.pieces);
            pieces.truncate(CACHED_PIECES - 1);
            pieces.push_front((key, Arc::clone(&piece)));
        }
        Ok(piece)
    }
}

impl Content for MediaFile {
    /// Reads within one piece, which is all that BitTorrent does.
    fn read_at(&self, offset: u64, buffer: &mut [u8]) -> io::Result<()> {
        let within = offset % PIECE_BYTES;
        let piece = self.piece(offset - within, (buffer.len() as u64) < PIECE_BYTES)?;
        let part = piece
            .get(within as usize..)
            .and_then(|it| it.get(..buffer.len()));
        buffer.copy_from_slice(part.ok_or(io::ErrorKind::UnexpectedEof)?);
        Ok(())
    }
}
