//! Connection setup: dialing, optional TLS and the HTTP handshake.

use std::{
    io,
    sync::{Arc, LazyLock, OnceLock},
};

use http_body_util::Full;
use hyper::{
    Request, Response,
    body::{Bytes, Incoming},
    client::conn::http1::{self, SendRequest},
    header::PROXY_AUTHORIZATION,
};
use hyper_util::rt::TokioIo;
use ourspace_protocol::seams::{Dial, Net};
use tokio::{
    io::{AsyncRead, AsyncWrite},
    task::JoinHandle,
};
use tokio_rustls::{
    TlsConnector,
    rustls::{
        ClientConfig, RootCertStore, crypto,
        pki_types::{CertificateDer, ServerName, pem::PemObject as _},
    },
};
use tokio_util::compat::FuturesAsyncReadCompatExt as _;

use super::{
    origin::Origin,
    proxy::{Proxies, Proxy},
};
use crate::error::HttpError;

/// Maximum number of response headers.
const HEADERS: usize = 100;
/// Maximum bytes of status line and headers, and of body read-ahead.
const BUFFER: usize = 64 * 1024;

/// The operating system's trust anchors, which include an organisation's own.
static SYSTEM_ROOTS: LazyLock<Vec<CertificateDer<'static>>> =
    LazyLock::new(|| rustls_native_certs::load_native_certs().certs);

/// A request as it is sent.
pub(super) type HttpRequest = Request<Full<Bytes>>;

/// A connection for one request at a time. Closes on drop, whatever the host does.
#[derive(Debug)]
pub(super) struct Connection {
    /// For plain HTTP, the proxy that forwards each request.
    forwarder: Option<(Proxy, String)>,
    sender: SendRequest<Full<Bytes>>,
    task: JoinHandle<()>,
}

impl Connection {
    /// Sends a request. The connection must outlive the response body.
    pub(super) async fn ask(
        &mut self,
        mut request: HttpRequest,
    ) -> hyper::Result<Response<Incoming>> {
        if let Some((proxy, authority)) = &self.forwarder {
            if let Ok(uri) = format!("http://{authority}{}", request.uri()).parse() {
                *request.uri_mut() = uri;
            }
            let login = proxy.authorization.clone();
            request
                .headers_mut()
                .extend(login.map(|login| (PROXY_AUTHORIZATION, login)));
        }
        self.sender.ready().await?;
        self.sender.send_request(request).await
    }

    /// Whether the connection can be reused.
    pub(super) fn is_open(&self) -> bool {
        !self.sender.is_closed()
    }
}

impl Drop for Connection {
    fn drop(&mut self) {
        self.task.abort();
    }
}

/// Opens connections.
#[derive(Clone)]
pub(super) struct Connector {
    net: Arc<dyn Net>,
    pub(super) proxies: Option<Proxies>,
    roots: RootCertStore,
    /// Built for the first TLS connection, because reading the system's certificates takes time.
    tls: Arc<OnceLock<TlsConnector>>,
}

impl std::fmt::Debug for Connector {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Connector")
    }
}

impl Connector {
    /// Trusts Mozilla's authorities, the system's, and `more`.
    pub(super) fn new(net: Arc<dyn Net>, more: &[CertificateDer<'_>]) -> io::Result<Self> {
        let mut roots = RootCertStore {
            roots: webpki_roots::TLS_SERVER_ROOTS.to_vec(),
        };
        for certificate in more {
            let added = roots.add(certificate.clone().into_owned());
            added.map_err(io::Error::other)?;
        }
        Ok(Self {
            net,
            proxies: None,
            roots,
            tls: Arc::default(),
        })
    }

    fn tls(&self) -> io::Result<&TlsConnector> {
        if let Some(tls) = self.tls.get() {
            return Ok(tls);
        }
        let mut roots = self.roots.clone();
        roots.add_parsable_certificates(SYSTEM_ROOTS.iter().cloned());
        let provider = Arc::new(crypto::ring::default_provider());
        let mut config = ClientConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()
            .map_err(io::Error::other)?
            .with_root_certificates(roots)
            .with_no_client_auth();
        config.alpn_protocols = vec![b"http/1.1".to_vec()];
        Ok(self.tls.get_or_init(|| Arc::new(config).into()))
    }

    pub(super) async fn connect(&self, to: &Origin) -> Result<Connection, HttpError> {
        let host = to.bare_host();
        let failed = |source: io::Error| match source.kind() {
            io::ErrorKind::PermissionDenied => HttpError::Private(host.to_owned()),
            _ => HttpError::Connect {
                host: host.to_owned(),
                source,
            },
        };
        let proxy = self.proxies.as_ref().map(|all| all.for_origin(to));
        let proxy = proxy.transpose().map_err(failed)?.flatten();
        let dial = Dial {
            host: proxy.as_ref().map_or(host, |proxy| &proxy.host),
            port: proxy.as_ref().map_or(to.port, |proxy| proxy.port),
            private: to.private || proxy.is_some(),
        };
        let dialled = self.net.dial(dial).await.map_err(|error| match &proxy {
            Some(proxy) => io::Error::other(format!("the proxy {}: {error}", proxy.host)),
            None => error,
        });
        let mut stream = dialled.map_err(failed)?.compat();
        if !to.secure {
            let mut connection = greet(to, stream).await?;
            connection.forwarder = proxy.map(|proxy| (proxy, to.authority()));
            return Ok(connection);
        }
        if let Some(proxy) = proxy {
            proxy.tunnel(&mut stream, to).await.map_err(failed)?;
        }
        let name = ServerName::try_from(host.to_owned());
        let name = name.map_err(|error| failed(io::Error::other(error)))?;
        let tls = self.tls().map_err(failed)?;
        let stream = tls.connect(name, stream).await.map_err(failed)?;
        greet(to, stream).await
    }
}

/// The certificates of a PEM file that can serve as trust anchors.
#[must_use]
pub fn certificates(pem: &[u8]) -> Vec<CertificateDer<'static>> {
    let all = CertificateDer::pem_slice_iter(pem).map_while(Result::ok);
    all.filter(|one| RootCertStore::empty().add(one.clone()).is_ok())
        .collect()
}

async fn greet<S>(to: &Origin, stream: S) -> Result<Connection, HttpError>
where
    S: AsyncRead + AsyncWrite + Send + Unpin + 'static,
{
    let shaken = http1::Builder::new()
        .max_headers(HEADERS)
        .max_header_size(BUFFER)
        .max_buf_size(BUFFER)
        .handshake(TokioIo::new(stream))
        .await;
    let (sender, connection) = shaken.map_err(|source| HttpError::Http {
        host: to.host.clone(),
        source,
    })?;
    let task = tokio::spawn(async move {
        if let Err(error) = connection.with_upgrades().await {
            tracing::trace!(%error, "connection to a web host closed");
        }
    });
    Ok(Connection {
        forwarder: None,
        sender,
        task,
    })
}
