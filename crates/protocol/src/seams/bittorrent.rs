//! BitTorrent: finding seeders, and transferring torrents.

use core::net::SocketAddr;
use std::{io, sync::Arc};

use super::BoxFuture;
use crate::{
    account::Account,
    gittorrent::{object::Id, torrent::Torrent},
};

/// The bytes of a file that is seeded.
pub trait Content: Send + Sync {
    /// Fills `buffer` from an offset. This method blocks.
    ///
    /// # Errors
    /// If the bytes are gone or may no longer be served.
    fn read_at(&self, offset: u64, buffer: &mut [u8]) -> io::Result<()>;
}

/// A torrent that is being downloaded into a temporary file. Dropping it ends that.
pub trait Download: Send {
    /// The bytes at an offset, which get priority. They match the torrent's piece hashes. It waits
    /// for ever if no peer has them.
    ///
    /// # Errors
    /// Those of the temporary file.
    fn read(&mut self, offset: u64, length: usize) -> BoxFuture<'_, io::Result<Vec<u8>>>;
}

/// A BitTorrent client that downloads.
pub trait Downloader: Send + Sync {
    /// Starts a download. It connects to no other hosts than those of `peers`.
    ///
    /// # Errors
    /// If the temporary file cannot be created.
    fn start<'a>(
        &'a self,
        torrent: &'a Torrent,
        peers: &'a [SocketAddr],
    ) -> BoxFuture<'a, io::Result<Box<dyn Download>>>;
}

/// A BitTorrent client that seeds. It listens on loopback, behind the record service.
pub trait Seeder: Send + Sync {
    /// The address to which peers' connections are forwarded.
    fn address(&self) -> SocketAddr;

    /// Checks a file against its torrent and seeds it. Adding it again is harmless.
    ///
    /// # Errors
    /// If the client has stopped.
    fn add<'a>(
        &'a self,
        torrent: &'a Torrent,
        content: Arc<dyn Content>,
    ) -> BoxFuture<'a, io::Result<()>>;

    /// Stops seeding a torrent, and closes its connections.
    fn remove(&self, infohash: Id) -> BoxFuture<'_, ()>;
}

/// A key under which seeders are announced.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum SwarmKey {
    /// The record services that have an account's history.
    Account(Account),
    /// The peers of one torrent, which may be stock clients.
    Torrent(Id),
}

/// A search in progress. Dropping it ends it.
pub trait PeerSearch: Send {
    /// The next address. It is safe to dial, and otherwise untrusted.
    fn next(&mut self) -> BoxFuture<'_, Option<SocketAddr>>;
}

/// The directories of seeders.
pub trait Swarm: Send + Sync {
    /// Searches for an account's seeders. `thorough` also looks for OurSpace peers that are not
    /// connected yet.
    fn find(&self, account: Account, thorough: bool) -> Box<dyn PeerSearch>;

    /// Announces this node's port under a key; says whether that worked.
    fn announce(&self, key: SwarmKey, port: u16) -> BoxFuture<'_, bool>;
}
