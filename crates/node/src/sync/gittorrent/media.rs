//! Reads the blocks of a feed's media from their torrents.
//!
//! Media torrents are not signed. A seeder sends the piece hashes, and each piece is a block that
//! is checked against its CID.

use std::{
    net::SocketAddr,
    sync::{Arc, Mutex},
};

use futures::{StreamExt as _, stream::FuturesUnordered};
use ourspace_protocol::{
    account::Account,
    dag::{Block, entries},
    gittorrent::{
        request::{INLINE_BYTES, Request},
        torrent::{PIECE_BYTES, Torrent, hashes_len},
    },
    limits,
    seams::{Download, Want},
};
use tokio::time::timeout;

use super::{client::STALL_TIMEOUT, error::blocking, follower::Follower, library::lock};

/// Seeders that one file is downloaded from.
const SEEDERS: usize = 4;

/// Downloads one file at a time.
pub(super) struct MediaReader {
    follower: Arc<Follower>,
    account: Account,
    /// Shared by a session's readers. A seeder that fails is removed.
    seeders: Arc<Mutex<Vec<SocketAddr>>>,
    open: Option<Open>,
}

struct Open {
    path: Arc<str>,
    size: u64,
    /// The seeder that sent the piece hashes.
    source: SocketAddr,
    download: Box<dyn Download>,
}

impl MediaReader {
    pub(super) fn new(
        follower: Arc<Follower>,
        account: Account,
        seeders: Arc<Mutex<Vec<SocketAddr>>>,
    ) -> Self {
        Self {
            follower,
            account,
            seeders,
            open: None,
        }
    }

    pub(super) async fn block(&mut self, want: &Want) -> Option<Block> {
        // Inner nodes have no place, and neither do encrypted files, which are not in the tree.
        while let Some((path, offset)) = &want.place {
            if self.open.as_ref().is_none_or(|open| open.path != *path) {
                self.open = None;
                let Some(limit) = self.size_limit(path).await.filter(|it| *it > INLINE_BYTES)
                else {
                    break;
                };
                self.open = Some(self.start(path, limit).await?);
            }
            let mut open = self.open.take()?;
            let length = PIECE_BYTES.min(open.size.saturating_sub(*offset));
            let read = timeout(STALL_TIMEOUT, open.download.read(*offset, length as usize));
            let bytes = read.await.ok().and_then(Result::ok);
            if let Some(block) = bytes.and_then(|bytes| Block::check(want.cid, bytes).ok()) {
                self.open = (offset + length < open.size).then_some(open);
                return Some(block);
            }
            lock(&self.seeders).retain(|seeder| *seeder != open.source);
        }
        let seeders = lock(&self.seeders).clone();
        let request = Request::Block(want.cid);
        let check = |bytes| Block::check(want.cid, bytes).ok();
        let response =
            (self.follower.client).ask_any(&seeders, &request, limits::CHUNK_BYTES, check);
        response.await.ok()
    }

    /// The size that the signed tree gives a file, including its inner nodes.
    async fn size_limit(&mut self, path: &Arc<str>) -> Option<u64> {
        let home = Arc::clone(&self.follower.library.home);
        let account = self.account;
        let path = Arc::clone(path);
        let link = blocking(move || {
            let reader = home.store().read()?;
            let link = reader
                .root(account)?
                .map(|it| entries::lookup(&reader, it, &path));
            Ok(link.transpose()?.flatten())
        });
        Some(link.await.ok()??.tsize)
    }

    /// Starts a download with the first piece hashes that arrive. The request also makes each
    /// seeder load the torrent, so the slower ones go on.
    async fn start(&mut self, path: &Arc<str>, limit: u64) -> Option<Open> {
        self.follower.library.quarantine().ok()?;
        let seeders = lock(&self.seeders).clone();
        for seeders in seeders.chunks(SEEDERS) {
            let ask = |seeder: &SocketAddr| {
                let client = self.follower.client.clone();
                let seeder = *seeder;
                let request = Request::File(self.account, path.to_string());
                let max_bytes = 8 + hashes_len(limit);
                tokio::spawn(async move {
                    (
                        seeder,
                        client.ask(seeder, &request, max_bytes, STALL_TIMEOUT).await,
                    )
                })
            };
            let mut responses: FuturesUnordered<_> = seeders.iter().map(ask).collect();
            while let Some(Ok((source, response))) = responses.next().await {
                let torrent = response.ok().and_then(|bytes| parse(path, &bytes));
                if let Some(torrent) = torrent.filter(|torrent| torrent.size() <= limit) {
                    let download = self.follower.client.downloader.start(&torrent, seeders);
                    return Some(Open {
                        path: Arc::clone(path),
                        size: torrent.size(),
                        source,
                        download: download.await.ok()?,
                    });
                }
            }
        }
        None
    }
}

/// The torrent's name for the file at a path.
pub(super) fn file_name(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path)
}

/// Decodes the response to [`Request::File`].
fn parse(path: &str, response: &[u8]) -> Option<Torrent> {
    let (size, pieces) = response.split_first_chunk()?;
    Torrent::new(file_name(path), u64::from_be_bytes(*size), pieces.to_vec()).ok()
}
