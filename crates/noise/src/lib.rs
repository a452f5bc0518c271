//! libp2p's Noise encryption, compiled once for every kind of connection.
//!
//! Generic code is compiled in the crate that uses it, and Noise touches every byte of a connection.
//! This crate is optimized in every profile, so that `ourspace-p2p` need not be (decision 0056).

mod coalesce;

use std::{fmt, iter::Once};

use futures::{
    AsyncRead, AsyncWrite, FutureExt as _, TryFutureExt as _, future::BoxFuture, io::BufReader,
};
use libp2p::{
    PeerId,
    core::{
        UpgradeInfo,
        upgrade::{InboundConnectionUpgrade, OutboundConnectionUpgrade},
    },
    identity::Keypair,
    noise::{Config, Error},
};

use self::coalesce::Coalescing;

/// The size of the read buffer. Without it, Noise would make a system call for every 8 KiB.
const READ_BYTES: usize = 32 * 1024;

/// A byte stream.
pub trait Connection: AsyncRead + AsyncWrite + Send + Unpin + 'static {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin + 'static> Connection for T {}

type Secured = (PeerId, Box<dyn Connection>);
type Handshake = BoxFuture<'static, Result<Secured, Error>>;

/// The upgrade that authenticates a peer and encrypts its connection.
#[derive(Clone)]
pub struct Noise(Config);

impl Noise {
    /// # Errors
    /// If the key cannot sign.
    pub fn new(key: &Keypair) -> Result<Self, Error> {
        Config::new(key).map(Self)
    }

    fn respond(self, connection: Box<dyn Connection>, protocol: &'static str) -> Handshake {
        let handshake = self
            .0
            .upgrade_inbound(BufReader::with_capacity(READ_BYTES, connection), protocol);
        handshake
            .map_ok(|(peer, output)| erase(peer, output))
            .boxed()
    }

    fn initiate(self, connection: Box<dyn Connection>, protocol: &'static str) -> Handshake {
        let handshake = self
            .0
            .upgrade_outbound(BufReader::with_capacity(READ_BYTES, connection), protocol);
        handshake
            .map_ok(|(peer, output)| erase(peer, output))
            .boxed()
    }
}

fn erase(peer: PeerId, connection: impl Connection) -> Secured {
    (peer, Box::new(Coalescing::new(connection)))
}

impl fmt::Debug for Noise {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Noise").finish_non_exhaustive()
    }
}

impl UpgradeInfo for Noise {
    type Info = &'static str;
    type InfoIter = Once<Self::Info>;

    fn protocol_info(&self) -> Self::InfoIter {
        self.0.protocol_info()
    }
}

impl<C: Connection> InboundConnectionUpgrade<C> for Noise {
    type Output = Secured;
    type Error = Error;
    type Future = Handshake;

    fn upgrade_inbound(self, connection: C, protocol: Self::Info) -> Handshake {
        self.respond(Box::new(connection), protocol)
    }
}

impl<C: Connection> OutboundConnectionUpgrade<C> for Noise {
    type Output = Secured;
    type Error = Error;
    type Future = Handshake;

    fn upgrade_outbound(self, connection: C, protocol: Self::Info) -> Handshake {
        self.initiate(Box::new(connection), protocol)
    }
}
