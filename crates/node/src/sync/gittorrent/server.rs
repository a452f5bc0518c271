//! Serves connections to the GitTorrent port: the record service, or a BitTorrent peer.

use std::{io, sync::Arc, time::Duration};

use futures::{AsyncReadExt as _, AsyncWriteExt as _, io::BufReader};
use ourspace_protocol::{
    account::Account,
    gittorrent::{
        manifest::Version,
        object::Id,
        request::{GREETING, INLINE_BYTES, REQUEST_BYTES, Request, WAIT_SECONDS},
    },
    seams::{Content as _, Stream},
};
use tokio::{sync::Semaphore, time::timeout};

use super::{
    client::{Client, STALL_TIMEOUT, read_frame, write_frame},
    error::blocking,
    library::Library,
    source::Source,
    torrents::Torrents,
};

/// The start of a BitTorrent handshake (BEP 3).
const BITTORRENT: [u8; 20] = *b"\x13BitTorrent protocol";
/// Timeout for a handshake or a request.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);
/// How long a request for the user's manifest waits for the newest post to be committed.
const COMMIT_TIMEOUT: Duration = Duration::from_secs(3);
/// Clients that may wait for a commit. The rest of the connections stay free for transfers.
const WAITING: usize = 384;
/// Requests that read from the disk at once.
const READS: usize = 4;
/// The buffer for a peer's download.
const BUFFER_BYTES: usize = 64 * 1024;

/// The server behind the GitTorrent port.
pub struct Server {
    pub(super) torrents: Arc<Torrents>,
    pub(super) port: u16,
    client: Client,
    waiting: Semaphore,
    reads: Semaphore,
}

impl std::fmt::Debug for Server {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_tuple("Server").field(&self.port).finish()
    }
}

impl Server {
    pub(super) fn new(torrents: Torrents, port: u16, client: Client) -> Self {
        Self {
            torrents: Arc::new(torrents),
            port,
            client,
            waiting: Semaphore::new(WAITING),
            reads: Semaphore::new(READS),
        }
    }

    pub(super) fn library(&self) -> &Arc<Library> {
        &self.torrents.sources.library
    }

    /// Serves one connection.
    ///
    /// # Errors
    /// If the peer sends something else, is too slow, or asks for an unknown torrent.
    pub async fn serve(&self, mut stream: Box<dyn Stream>) -> io::Result<()> {
        let mut greeting = [0; 20];
        timeout(REQUEST_TIMEOUT, stream.read_exact(&mut greeting)).await??;
        match greeting {
            BITTORRENT => self.forward(stream).await,
            GREETING => {
                let bytes = timeout(REQUEST_TIMEOUT, read_frame(&mut stream, REQUEST_BYTES));
                let response = match Request::from_bytes(&bytes.await??) {
                    Ok(Request::Wait(account, version)) => tokio::select! {
                        response = self.wait(account, version) => response,
                        // The client has gone.
                        _ = stream.read(&mut greeting) => return Ok(()),
                    },
                    Ok(request) => self.answer(request).await,
                    Err(_) => None,
                };
                let response = response.unwrap_or_default();
                timeout(STALL_TIMEOUT, write_frame(&mut stream, &[], &response)).await?
            }
            _ => Err(io::ErrorKind::InvalidData.into()),
        }
    }

    /// Loads the torrent that a peer asks for, and connects the peer with the BitTorrent client.
    async fn forward(&self, mut peer: Box<dyn Stream>) -> io::Result<()> {
        let mut reserved = [0; 8];
        let mut infohash = [0; 20];
        timeout(REQUEST_TIMEOUT, peer.read_exact(&mut reserved)).await??;
        timeout(REQUEST_TIMEOUT, peer.read_exact(&mut infohash)).await??;
        let source = self.torrents.find(Id(infohash));
        let source = source.ok_or(io::ErrorKind::NotFound)?;
        let _loaded = (self.torrents.load(&source).await).map_err(io::Error::other)?;
        let mut seeder = self.client.dial(self.torrents.seeder.address()).await?;
        let handshake = [&BITTORRENT[..], &reserved, &infohash].concat();
        seeder.write_all(&handshake).await?;
        let (from_peer, mut to_peer) = peer.split();
        let (from_seeder, mut to_seeder) = seeder.split();
        let from_seeder = BufReader::with_capacity(BUFFER_BYTES, from_seeder);
        tokio::select! {
            copied = futures::io::copy(from_peer, &mut to_seeder) => copied.map(drop),
            copied = futures::io::copy_buf(from_seeder, &mut to_peer) => copied.map(drop),
        }
    }

    async fn wait(&self, account: Account, known: Version) -> Option<Vec<u8>> {
        let _permit = self.waiting.try_acquire().ok()?;
        let library = self.library();
        let mut changes = self.library().subscribe();
        let newer = async {
            while library.public(account)?.manifest.version() <= known {
                changes.changed().await.ok()?;
            }
            Some(vec![1])
        };
        timeout(Duration::from_secs(WAIT_SECONDS), newer)
            .await
            .ok()?
    }

    async fn answer(&self, request: Request) -> Option<Vec<u8>> {
        match request {
            Request::Manifest(account) => self.manifest(account).await,
            Request::Wait(account, version) => self.wait(account, version).await,
            Request::Entries {
                account,
                started,
                offset,
                length,
            } => {
                let history = self.library().public(account)?;
                let manifest = history.manifest.get();
                let is_within = offset.checked_add(length)? <= manifest.bytes();
                (manifest.started == started && length <= INLINE_BYTES && is_within)
                    .then_some(())?;
                let mut bytes = vec![0; length as usize];
                history.log.read_at(offset, &mut bytes).ok().map(|()| bytes)
            }
            Request::Pack(account, infohash) => {
                let source = Source::pack(&self.library().public(account)?.manifest, infohash)?;
                Some(
                    self.torrents
                        .load(&source)
                        .await
                        .ok()?
                        .torrent
                        .pieces()
                        .to_vec(),
                )
            }
            Request::File(account, path) => {
                let source = Source::Media { account, path };
                let torrent = self.torrents.load(&source).await.ok()?.torrent;
                Some([&torrent.size().to_be_bytes(), torrent.pieces()].concat())
            }
            Request::Block(cid) => {
                let _permit = self.reads.acquire().await;
                let sources = Arc::clone(&self.torrents.sources);
                let block = blocking(move || {
                    let Library { home, own, .. } = &*sources.library;
                    let is_media = home.store().read()?.is_open_file(*own, &cid)?;
                    Ok(is_media.then(|| sources.served.get(&cid).ok()?).flatten())
                });
                block.await.ok()?
            }
        }
    }

    async fn manifest(&self, account: Account) -> Option<Vec<u8>> {
        let library = self.library();
        let mut changes = self.library().subscribe();
        if account == library.own {
            let heads = library.home.store().read().ok()?.heads(account).ok()?;
            let newest = heads.newest()?.order();
            let committed = changes.wait_for(|all| {
                (all.get(&account)).is_some_and(|it| it.history.manifest.record().order() >= newest)
            });
            drop(timeout(COMMIT_TIMEOUT, committed).await);
        }
        Some(library.public(account)?.manifest.as_bytes().to_vec())
    }
}
