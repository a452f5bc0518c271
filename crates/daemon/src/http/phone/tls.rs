//! HTTPS with a self-signed certificate.

use std::{
    collections::VecDeque,
    io,
    net::{Ipv4Addr, SocketAddr},
    path::Path,
    sync::Arc,
    time::Duration,
};

use ourspace_node::account::access;
use ourspace_protocol::{hash::sha256, seams::is_public, time::Millis};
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

const DAY: Millis = 24 * 60 * 60 * 1000;
/// Apple accepts certificates that are valid for at most 825 days.
const LIFETIME: Millis = 820 * DAY;
/// An older certificate is replaced when its listener starts.
const RENEW_AFTER: Millis = 730 * DAY;

/// The certificate of one address. It is kept, because browsers remember the one that was accepted.
pub(super) struct Certificate {
    der: CertificateDer<'static>,
    key: PrivateKeyDer<'static>,
}

impl Certificate {
    pub(super) fn load_or_create(folder: &Path, address: Ipv4Addr, now: Millis) -> Result<Self> {
        let path = folder.join(format!("{address}.pem"));
        // The file's first line is the start of the validity period.
        let bytes = ourspace_platform::at_rest::read(&path).unwrap_or_default();
        let text = String::from_utf8_lossy(&bytes);
        let age = text
            .lines()
            .next()
            .and_then(|line| now.checked_sub(line.parse().ok()?));
        if age.is_some_and(|age| age < RENEW_AFTER)
            && let Ok(stored) = Self::parse(text.as_bytes())
        {
            return Ok(stored);
        }
        let key = KeyPair::generate()?;
        let mut params = CertificateParams::new([address.to_string()])?;
        params
            .distinguished_name
            .push(DnType::CommonName, "OurSpace");
        params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
        let start = now.saturating_sub(DAY);
        params.not_before = rcgen::date_time_ymd(1970, 1, 1) + Duration::from_millis(start);
        params.not_after = params.not_before + Duration::from_millis(LIFETIME);
        let pem = format!(
            "{start}\n{}{}",
            params.self_signed(&key)?.pem(),
            key.serialize_pem()
        );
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_certificate_lasts_820_days_and_is_renewed_before_that() {
        let folder = tempfile::tempdir().unwrap();
        // Day 20,455 is 2 January 2026.
        let on = |day: u64| {
            Certificate::load_or_create(folder.path(), Ipv4Addr::LOCALHOST, (20_455 + day) * DAY)
                .unwrap()
                .der
        };
        let first = on(0);
        let der = String::from_utf8_lossy(&first);
        assert!(der.contains("260101000000Z") && der.contains("280331000000Z"));
        assert_eq!(on(700), first);
        let second = on(750);
        assert_ne!(second, first);
        assert_ne!(
            on(0),
            second,
            "one from a clock that was ahead is not valid yet"
        );
    }
}
