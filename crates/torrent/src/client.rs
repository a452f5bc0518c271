//! Seeding and downloading with librqbit. Its DHT, trackers and local discovery are off, and it
//! has no files of its own: it reads from a [`Content`] and writes to an unnamed temporary file.

use std::{
    fmt,
    fs::File,
    io::{self, SeekFrom, Write as _},
    net::{Ipv4Addr, SocketAddr},
    path::{Path, PathBuf},
    pin::Pin,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    thread,
    time::Duration,
};

use anyhow::{Context as _, bail};
use librqbit::{
    AddTorrent, AddTorrentOptions, ListenerOptions, ManagedTorrent, ManagedTorrentShared, Session,
    SessionOptions, TorrentMetadata,
    api::TorrentIdOrHash,
    dht::Id20,
    storage::{BoxStorageFactory, StorageFactory, StorageFactoryExt as _, TorrentStorage},
};
use ourspace_platform::fs::FileExt as _;
use ourspace_protocol::{
    gittorrent::{
        object::Id,
        torrent::{PIECE_BYTES, Torrent},
    },
    seams::{BoxFuture, Content, Download, Downloader, Seeder},
};
use tokio::{
    io::{AsyncRead, AsyncReadExt as _, AsyncSeek, AsyncSeekExt as _},
    runtime::{Builder, Handle},
    sync::oneshot,
};

/// Connected peers of one torrent.
const PEERS: usize = 32;
/// The pause for each 16 KiB that arrives from before the first offset that was read. librqbit
/// always downloads a whole file, but that part has come over another transport.
const UNWANTED_PAUSE: Duration = Duration::from_millis(4);

fn options() -> SessionOptions {
    SessionOptions {
        dht: None,
        disable_trackers: true,
        disable_local_service_discovery: true,
        peer_limit: Some(PEERS),
        client_name_and_version: Some(concat!("OurSpace ", env!("CARGO_PKG_VERSION")).to_owned()),
        ..SessionOptions::default()
    }
}

/// A librqbit session on a thread of its own, which ends when this is dropped.
///
/// On a multi-threaded runtime, librqbit hands the worker over to another thread for every 16 KiB
/// that it reads or writes. Here it does that in place.
struct Running {
    session: Arc<Session>,
    runtime: Handle,
    _stop: oneshot::Sender<()>,
}

impl Running {
    async fn start(options: SessionOptions) -> io::Result<Self> {
        let (sender, started) = oneshot::channel();
        let run = async move {
            let (stop, stopped) = oneshot::channel();
            let session = Session::new_with_opts(PathBuf::new(), options).await;
            drop(sender.send(session.map(|session| Self {
                session,
                runtime: Handle::current(),
                _stop: stop,
            })));
            drop(stopped.await);
        };
        let thread = thread::Builder::new().name("bittorrent".to_owned());
        thread.spawn(|| {
            Builder::new_current_thread()
                .enable_all()
                .build()
                .map(|it| it.block_on(run))
        })?;
        let running = started.await.map_err(io::Error::other)?;
        running.map_err(io::Error::other)
    }

    async fn add(
        &self,
        torrent: &Torrent,
        storage: Storage,
        peers: &[SocketAddr],
    ) -> anyhow::Result<Arc<ManagedTorrent>> {
        let options = AddTorrentOptions {
            overwrite: true,
            initial_peers: Some(peers.to_vec()),
            storage_factory: Some(storage.boxed()),
            ..AddTorrentOptions::default()
        };
        let torrent = AddTorrent::from_bytes(torrent.to_bytes());
        let session = Arc::clone(&self.session);
        let add = async move { session.add_torrent(torrent, Some(options)).await };
        let added = self.runtime.spawn(add).await??;
        let handle = added.into_handle().context("the torrent was not added")?;
        handle.wait_until_initialized().await?;
        Ok(handle)
    }
}

/// A client that seeds on a loopback port.
pub struct Seeding {
    running: Running,
    address: SocketAddr,
}

impl fmt::Debug for Seeding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Seeding").field(&self.address).finish()
    }
}

impl Seeding {
    /// Starts it. `port` is the one that peers connect to, and `upnp` asks the router to forward it.
    ///
    /// # Errors
    /// If it cannot listen.
    pub async fn start(port: u16, upnp: bool) -> io::Result<Self> {
        let listen = ListenerOptions {
            listen_addr: (Ipv4Addr::LOCALHOST, 0).into(),
            announce_port: Some(port),
            enable_upnp_port_forwarding: upnp,
            ipv4_only: true,
            ..ListenerOptions::default()
        };
        let running = Running::start(SessionOptions {
            listen: Some(listen),
            ..options()
        });
        let running = running.await?;
        let address = running
            .session
            .listen_addr()
            .ok_or(io::ErrorKind::NotConnected)?;
        Ok(Self { running, address })
    }
}

impl Seeder for Seeding {
    fn address(&self) -> SocketAddr {
        self.address
    }

    fn add<'a>(
        &'a self,
        torrent: &'a Torrent,
        content: Arc<dyn Content>,
    ) -> BoxFuture<'a, io::Result<()>> {
        Box::pin(async move {
            let added = self.running.add(torrent, Storage::Seeded(content), &[]);
            if added.await.map_err(io::Error::other)?.stats().finished {
                return Ok(());
            }
            // It would download what is missing, from any address that a peer names.
            self.remove(torrent.infohash()).await;
            Err(io::Error::other("the file does not match its torrent"))
        })
    }

    fn remove(&self, infohash: Id) -> BoxFuture<'_, ()> {
        let id = TorrentIdOrHash::Hash(Id20::new(infohash.0));
        // It fails if the torrent is gone already.
        Box::pin(async move { drop(self.running.session.delete(id, false).await) })
    }
}

/// A client that downloads into a folder, and never uploads.
#[derive(Debug)]
pub struct Downloads {
    folder: PathBuf,
}

impl Downloads {
    /// Nothing is opened yet.
    #[must_use]
    pub fn new(folder: PathBuf) -> Self {
        Self { folder }
    }

    /// A session for one download. Its allowlist keeps peer exchange (BEP 11) from making it dial
    /// other hosts, such as those of the local network.
    async fn session(&self, peers: &[SocketAddr]) -> io::Result<Running> {
        let mut allowlist = tempfile::NamedTempFile::new_in(&self.folder)?;
        for ip in peers.iter().map(SocketAddr::ip) {
            writeln!(allowlist, "seeder:{ip}-{ip}")?;
        }
        let url = url::Url::from_file_path(std::path::absolute(allowlist.path())?);
        let url = url.map_err(|()| io::ErrorKind::InvalidFilename)?;
        Running::start(SessionOptions {
            allowlist_url: Some(url.into()),
            disable_upload: true,
            ..options()
        })
        .await
    }
}

impl Downloader for Downloads {
    fn start<'a>(
        &'a self,
        torrent: &'a Torrent,
        peers: &'a [SocketAddr],
    ) -> BoxFuture<'a, io::Result<Box<dyn Download>>> {
        Box::pin(async move {
            let target = Arc::new(Target {
                file: tempfile::tempfile_in(&self.folder)?,
                first_read: AtomicU64::new(u64::MAX),
            });
            let session = self.session(peers).await?;
            let storage = Storage::Downloaded(Arc::clone(&target));
            let stream = async { session.add(torrent, storage, peers).await?.stream(0).await };
            let download = Transfer {
                stream: Box::pin(stream.await.map_err(io::Error::other)?),
                target,
                _session: session,
            };
            Ok(Box::new(download) as Box<dyn Download>)
        })
    }
}

/// librqbit's `FileStream`, which it does not export.
trait FileStream: AsyncRead + AsyncSeek + Send {}

impl<T: AsyncRead + AsyncSeek + Send> FileStream for T {}

struct Transfer {
    stream: Pin<Box<dyn FileStream>>,
    target: Arc<Target>,
    _session: Running,
}

impl Download for Transfer {
    fn read(&mut self, offset: u64, length: usize) -> BoxFuture<'_, io::Result<Vec<u8>>> {
        Box::pin(async move {
            self.target.first_read.fetch_min(offset, Ordering::Relaxed);
            self.stream.seek(SeekFrom::Start(offset)).await?;
            let mut bytes = vec![0; length];
            self.stream.read_exact(&mut bytes).await?;
            Ok(bytes)
        })
    }
}

struct Target {
    file: File,
    /// The lowest offset that has been read.
    first_read: AtomicU64,
}

#[derive(Clone)]
enum Storage {
    Seeded(Arc<dyn Content>),
    Downloaded(Arc<Target>),
}

impl StorageFactory for Storage {
    type Storage = Self;

    fn create(&self, _: &ManagedTorrentShared, _: &TorrentMetadata) -> anyhow::Result<Self> {
        Ok(self.clone())
    }

    fn clone_box(&self) -> BoxStorageFactory {
        self.clone().boxed()
    }
}

impl TorrentStorage for Storage {
    fn pread_exact(&self, _: usize, offset: u64, buffer: &mut [u8]) -> anyhow::Result<()> {
        Ok(match self {
            Self::Seeded(content) => content.read_at(offset, buffer),
            Self::Downloaded(target) => target.file.read_exact_at(buffer, offset),
        }?)
    }

    fn pwrite_all(&self, _: usize, offset: u64, bytes: &[u8]) -> anyhow::Result<()> {
        let Self::Downloaded(target) = self else {
            bail!("a seeded file is read-only");
        };
        let piece_end = (offset / PIECE_BYTES + 1) * PIECE_BYTES;
        if (piece_end..u64::MAX).contains(&target.first_read.load(Ordering::Relaxed)) {
            thread::sleep(UNWANTED_PAUSE);
        }
        Ok(target.file.write_all_at(bytes, offset)?)
    }

    fn take(&self) -> anyhow::Result<Box<dyn TorrentStorage>> {
        Ok(Box::new(self.clone()))
    }

    // There are no files to create, size or remove.

    fn init(&mut self, _: &ManagedTorrentShared, _: &TorrentMetadata) -> anyhow::Result<()> {
        Ok(())
    }

    fn ensure_file_length(&self, _: usize, _: u64) -> anyhow::Result<()> {
        Ok(())
    }

    fn remove_file(&self, _: usize, _: &Path) -> anyhow::Result<()> {
        Ok(())
    }

    fn remove_directory_if_empty(&self, _: &Path) -> anyhow::Result<()> {
        Ok(())
    }
}
