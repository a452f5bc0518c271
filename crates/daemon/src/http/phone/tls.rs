//! HTTPS with a self-signed certificate.

use std::{
    collections::VecDeque,
    fs, io,
    net::{Ipv4Addr, SocketAddr},
    path::Path,
    sync::Arc,
    time::Duration,
};

use ourspace_node::access;
use ourspace_protocol::{hash::sha256, seams::is_public};
use rcgen::{CertificateParams, DnType, ExtendedKeyUsagePurpose, KeyPair};
use tokio::{
    net::TcpStream,
    task::{AbortHandle, JoinSet},
    time::timeout,
};
use tokio_rustls::{
    TlsAcceptor,
    rustls::{
        ServerConfig,
        crypto::ring,
        pki_types::{CertificateDer, PrivateKeyDer, pem::PemObject as _},
    },
    server::TlsStream,
};

use crate::{error::Result, net};

const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(10);
/// Beyond this many unfinished handshakes, the oldest is dropped.
const MAX_HANDSHAKES: usize = 64;

/// The certificate of one address. It is kept, because browsers remember the one that was accepted.
pub(super) struct Certificate {
    der: CertificateDer<'static>,
    key: PrivateKeyDer<'static>,
}

impl Certificate {
    pub(super) fn load_or_create(folder: &Path, address: Ipv4Addr) -> Result<Self> {
        let path = folder.join(format!("{address}.pem"));
        if let Ok(stored) = Self::parse(&fs::read(&path).unwrap_or_default()) {
            return Ok(stored);
        }
        let (key, mut params) = (
            KeyPair::generate()?,
            CertificateParams::new([address.to_string()])?,
        );
        params
            .distinguished_name
            .push(DnType::CommonName, "OurSpace");
        params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
        let pem = params.self_signed(&key)?.pem() + &key.serialize_pem();
        access::save(&path, pem.as_bytes())?;
        Self::parse(pem.as_bytes())
    }

    fn parse(pem: &[u8]) -> Result<Self> {
        Ok(Self {
            der: CertificateDer::from_pem_slice(pem)?,
            key: PrivateKeyDer::from_pem_slice(pem)?,
        })
    }

    /// The SHA-256 fingerprint, as browsers show it.
    pub(super) fn fingerprint(&self) -> String {
        sha256(&self.der)
            .map(|byte| format!("{byte:02X}"))
            .join(":")
    }
}

type Connection = (TlsStream<TcpStream>, SocketAddr);

/// Accepts TLS connections from private addresses. Handshakes run concurrently.
pub(super) struct Listener {
    tcp: net::Listener,
    acceptor: TlsAcceptor,
    handshakes: JoinSet<io::Result<Connection>>,
    oldest_first: VecDeque<AbortHandle>,
}

impl Listener {
    pub(super) fn new(tcp: net::Listener, certificate: Certificate) -> Result<Self> {
        let config = ServerConfig::builder_with_provider(Arc::new(ring::default_provider()))
            .with_safe_default_protocol_versions()?
            .with_no_client_auth()
            .with_single_cert(vec![certificate.der], certificate.key)?;
        Ok(Self {
            tcp,
            acceptor: Arc::new(config).into(),
            handshakes: JoinSet::new(),
            oldest_first: VecDeque::new(),
        })
    }

    fn start_handshake(&mut self, stream: TcpStream, peer: SocketAddr) {
        // A router that forwards every port must not put the password form on the internet.
        if is_public(peer.ip()) {
            return;
        }
        self.oldest_first.retain(|one| !one.is_finished());
        if self.oldest_first.len() >= MAX_HANDSHAKES
            && let Some(oldest) = self.oldest_first.pop_front()
        {
            oldest.abort();
        }
        let acceptor = self.acceptor.clone();
        self.oldest_first
            .push_back(self.handshakes.spawn(async move {
                stream.set_nodelay(true)?;
                Ok((
                    timeout(HANDSHAKE_TIMEOUT, acceptor.accept(stream)).await??,
                    peer,
                ))
            }));
    }
}

impl axum::serve::Listener for Listener {
    type Io = TlsStream<TcpStream>;
    type Addr = SocketAddr;

    async fn accept(&mut self) -> Connection {
        loop {
            tokio::select! {
                biased;
                Some(done) = self.handshakes.join_next() => if let Ok(Ok(connection)) = done {
                    return connection;
                },
                (stream, peer) = axum::serve::Listener::accept(&mut self.tcp) => {
                    self.start_handshake(stream, peer);
                }
            }
        }
    }

    fn local_addr(&self) -> io::Result<SocketAddr> {
        self.tcp.local_addr()
    }
}
