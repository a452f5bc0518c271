//! The record service's client, and the search for an account's seeders.

use std::{cmp::Reverse, collections::HashSet, io, net::SocketAddr, sync::Arc, time::Duration};

use futures::{
    AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _, StreamExt as _, future::ready,
    stream,
};
use ourspace_protocol::{
    account::Account,
    gittorrent::{
        Invalid,
        manifest::{MANIFEST_BYTES, VerifiedManifest},
        request::{GREETING, Request},
    },
    seams::{Dial, Downloader, Net, PeerSearch, Stream, Swarm},
    verify::Context,
};
use tokio::time::{Instant, timeout, timeout_at};

use super::error::{GitTorrentError, Result};
use crate::sync::network::Clock;

/// Timeout for connecting.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);
/// Timeout for a manifest. Its author may have to commit first.
const MANIFEST_TIMEOUT: Duration = Duration::from_secs(6);
/// Timeout for other responses, and for each piece of a torrent.
pub(super) const STALL_TIMEOUT: Duration = Duration::from_secs(45);
/// Timeout for a whole search.
const SEARCH_TIMEOUT: Duration = Duration::from_secs(30);
/// How long a search waits for newer manifests after the first one.
const SETTLE: Duration = Duration::from_millis(1500);
/// Addresses that a search tries: at once, and in all.
const PROBES: usize = 96;
const ADDRESSES: usize = 600;
/// Manifests that a search returns, and seeders of each.
const MANIFESTS: usize = 3;
const SEEDERS: usize = 8;

/// The adapters that GitTorrent downloads with.
#[derive(Clone)]
pub struct Client {
    /// Direct connections.
    pub net: Arc<dyn Net>,
    /// The directories of seeders.
    pub swarm: Arc<dyn Swarm>,
    /// The BitTorrent client.
    pub downloader: Arc<dyn Downloader>,
    /// The clock.
    pub clock: Clock,
}

impl std::fmt::Debug for Client {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Client").finish_non_exhaustive()
    }
}

/// A manifest, and the seeders that offer it.
#[derive(Clone, Debug)]
pub struct Offer {
    /// The manifest.
    pub manifest: VerifiedManifest,
    /// The seeders, fastest first.
    pub seeders: Vec<SocketAddr>,
}

impl Client {
    pub(super) async fn dial(&self, peer: SocketAddr) -> io::Result<Box<dyn Stream>> {
        let host = peer.ip().to_string();
        let dial = self.net.dial(Dial {
            host: &host,
            port: peer.port(),
            // A `Swarm` returns only addresses that are safe to dial.
            private: true,
        });
        timeout(CONNECT_TIMEOUT, dial).await?
    }

    /// Sends one request. The response has at least one byte and at most `limit`.
    pub(super) async fn ask(
        &self,
        peer: SocketAddr,
        request: &Request,
        limit: usize,
        wait: Duration,
    ) -> io::Result<Vec<u8>> {
        let mut stream = self.dial(peer).await?;
        let exchange = async {
            write_frame(&mut stream, &GREETING, &request.to_bytes()).await?;
            read_frame(&mut stream, limit).await
        };
        let response = Some(timeout(wait, exchange).await??).filter(|it| !it.is_empty());
        Ok(response.ok_or(io::ErrorKind::NotFound)?)
    }

    /// The first response of any seeder that `check` accepts.
    pub(super) async fn ask_any<T>(
        &self,
        seeders: &[SocketAddr],
        request: &Request,
        limit: usize,
        check: impl Fn(Vec<u8>) -> Option<T>,
    ) -> Result<T> {
        for seeder in seeders {
            let response = self.ask(*seeder, request, limit, STALL_TIMEOUT).await;
            if let Some(accepted) = response.ok().and_then(&check) {
                return Ok(accepted);
            }
        }
        Err(GitTorrentError::Stalled)
    }

    async fn probe(&self, peer: SocketAddr, account: Account) -> Option<Result<Offer, Invalid>> {
        let request = Request::Manifest(account);
        let bytes = self
            .ask(peer, &request, MANIFEST_BYTES, MANIFEST_TIMEOUT)
            .await
            .ok()?;
        let context = Context {
            now: (self.clock)(),
            highest_epoch: 0,
        };
        let seeders = vec![peer];
        let manifest = VerifiedManifest::verify(&bytes, account, context);
        Some(manifest.map(|manifest| Offer { manifest, seeders }))
    }

    /// Asks `known` and whatever `search` finds for an account's manifest. The newest comes first.
    ///
    /// # Errors
    /// [`GitTorrentError::NoSeeder`], or the reason for rejecting the only manifests on offer.
    pub async fn search(
        &self,
        account: Account,
        known: Vec<SocketAddr>,
        search: Option<Box<dyn PeerSearch>>,
    ) -> Result<Vec<Offer>> {
        let found = stream::unfold(search, |mut search| async {
            Some((search.as_mut()?.next().await?, search))
        });
        let mut seen = HashSet::new();
        let peers = stream::iter(known).chain(found);
        let peers = peers
            .filter(|peer| ready(seen.insert(*peer)))
            .take(ADDRESSES);
        let probes = peers.map(|peer| self.probe(peer, account));
        let mut probes = probes.buffer_unordered(PROBES).boxed();
        let mut offers = Vec::<Offer>::new();
        let mut error = GitTorrentError::NoSeeder(account);
        let mut deadline = Instant::now() + SEARCH_TIMEOUT;
        while let Ok(Some(answer)) = timeout_at(deadline, probes.next()).await {
            match answer {
                Some(Ok(new)) => {
                    deadline = deadline.min(Instant::now() + SETTLE);
                    match offers.iter_mut().find(|it| it.manifest == new.manifest) {
                        Some(same) if same.seeders.len() >= SEEDERS => {}
                        Some(same) => same.seeders.extend(new.seeders),
                        None => offers.push(new),
                    }
                }
                Some(Err(invalid)) => error = invalid.into(),
                None => {}
            }
        }
        offers.sort_by_key(|offer| Reverse(offer.manifest.version()));
        offers.truncate(MANIFESTS);
        Some(offers).filter(|all| !all.is_empty()).ok_or(error)
    }
}

/// Writes a frame, in one packet with what precedes it.
pub(super) async fn write_frame(
    stream: &mut (impl AsyncWrite + Unpin),
    prefix: &[u8],
    bytes: &[u8],
) -> io::Result<()> {
    let length = u32::try_from(bytes.len()).map_err(io::Error::other)?;
    let frame = [prefix, &length.to_be_bytes(), bytes].concat();
    stream.write_all(&frame).await
}

/// Reads a frame of at most `limit` bytes.
pub(super) async fn read_frame(
    stream: &mut (impl AsyncRead + Unpin),
    limit: usize,
) -> io::Result<Vec<u8>> {
    let mut length = [0; 4];
    stream.read_exact(&mut length).await?;
    let length = Some(u32::from_be_bytes(length) as usize).filter(|length| *length <= limit);
    let mut bytes = vec![0; length.ok_or(io::ErrorKind::InvalidData)?];
    stream.read_exact(&mut bytes).await?;
    Ok(bytes)
}
