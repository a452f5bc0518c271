//! The accept loop. Unlike the app's, it faces the internet, and so limits each client by its address.

use std::{
    collections::{BTreeMap, VecDeque},
    convert::Infallible,
    net::{IpAddr, Ipv6Addr, SocketAddr},
    sync::Arc,
    time::Duration,
};

use axum::{
    body::Body,
    response::{IntoResponse as _, Response},
};
use futures::future::select_all;
use hyper::{Request, body::Incoming, server::conn::http1, service::service_fn};
use hyper_util::rt::{TokioIo, TokioTimer};
use ourspace_http::websocket;
use ourspace_node::{Home, api::Node};
use ourspace_p2p::WebSockets;
use ourspace_services::host_calls::PEER_PATH;
use ourspace_web::{MirrorSite, Site};
use tokio::{
    io::{AsyncBufReadExt as _, AsyncRead, AsyncWrite},
    net::TcpStream,
    task::{AbortHandle, JoinSet},
    time::{sleep, timeout},
};
use tokio_rustls::{
    TlsAcceptor,
    rustls::{ServerConfig, crypto::ring},
};
use tokio_util::sync::CancellationToken;

use super::{
    certificate::ACME_ALPN,
    state::{Https, INSTANCE_PATH},
    turn,
};
use crate::{egress::Egress, error::Result};

/// The most open connections. Beyond that, the client with the most loses its oldest. WebSockets count in
/// libp2p's limits instead.
const CONNECTIONS: usize = 512;
/// The timeout of a TLS handshake, of a request's headers, and of an idle connection.
const HEADER_TIMEOUT: Duration = Duration::from_secs(10);
/// How long a client may leave a response unread.
const WRITE_TIMEOUT: Duration = Duration::from_secs(60);
const BUFFER_BYTES: usize = 32 * 1024;
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);

/// An IPv4 address, or the /56 of an IPv6 one.
fn subscriber(ip: IpAddr) -> IpAddr {
    match ip {
        IpAddr::V6(ip) => Ipv6Addr::from_bits(ip.to_bits() >> 72 << 72).into(),
        IpAddr::V4(_) => ip,
    }
}

#[derive(Default)]
struct Connections {
    tasks: JoinSet<Result<()>>,
    /// Each client's connections, oldest first. Some may have ended.
    by_client: BTreeMap<IpAddr, VecDeque<AbortHandle>>,
    listed: usize,
}

impl Connections {
    fn spawn(&mut self, client: IpAddr, task: impl Future<Output = Result<()>> + Send + 'static) {
        while self.tasks.try_join_next().is_some() {}
        if self.listed >= CONNECTIONS {
            self.by_client.retain(|_, all| {
                all.retain(|one| !one.is_finished());
                !all.is_empty()
            });
            self.listed = self.by_client.values().map(VecDeque::len).sum();
        }
        if self.listed >= CONNECTIONS
            && let Some(oldest) = self
                .by_client
                .values_mut()
                .max_by_key(|all| all.len())
                .and_then(VecDeque::pop_front)
        {
            oldest.abort();
            self.listed -= 1;
        }
        self.by_client
            .entry(subscriber(client))
            .or_default()
            .push_back(self.tasks.spawn(task));
        self.listed += 1;
    }
}

pub(crate) struct Server {
    https: Arc<Https>,
    site: Arc<MirrorSite>,
    websockets: WebSockets,
    peer: String,
    home: Arc<Home>,
    egress: Egress,
}

impl Server {
    pub(crate) fn new(
        https: &Arc<Https>,
        node: &Arc<Node>,
        feeds: &Arc<Site>,
        websockets: WebSockets,
        peer: String,
        egress: Egress,
    ) -> Self {
        let site = MirrorSite::new(
            Arc::clone(node),
            Arc::clone(feeds),
            https.options.origin(),
            https.options.downloads.clone(),
        );
        Self {
            https: Arc::clone(https),
            site: Arc::new(site),
            peer,
            websockets,
            home: Arc::clone(node.home()),
            egress,
        }
    }

    pub(crate) async fn run(self: Arc<Self>, stop: CancellationToken) -> Result<()> {
        let mut config = ServerConfig::builder_with_provider(Arc::new(ring::default_provider()))
            .with_safe_default_protocol_versions()?
            .with_no_client_auth()
            .with_cert_resolver(self.https.certificates.clone());
        config.alpn_protocols = vec![
            b"http/1.1".to_vec(),
            ACME_ALPN.to_vec(),
            turn::ALPN.to_vec(),
        ];
        let tls = TlsAcceptor::from(Arc::new(config));
        let mut connections = Connections::default();
        let accept = || {
            select_all(
                self.https
                    .listeners
                    .iter()
                    .map(|one| Box::pin(one.accept())),
            )
        };
        while let Some((accepted, ..)) = stop.run_until_cancelled(accept()).await {
            let Ok((stream, mut client)) = accepted else {
                sleep(ACCEPT_PAUSE).await;
                continue;
            };
            client.set_ip(client.ip().to_canonical());
            // A proxy is trusted to name its clients, so nobody else may use its port.
            let is_proxy = |proxy: &ipnet::IpNet| proxy.contains(&client.ip());
            let proxies = &self.https.proxies;
            if !proxies.is_empty() && !proxies.iter().any(is_proxy) {
                continue;
            }
            connections.spawn(
                client.ip(),
                Arc::clone(&self).connection(tls.clone(), stream, client),
            );
        }
        Ok(())
    }

    fn is_proxied(&self) -> bool {
        self.https.options.proxy_port.is_some()
    }

    async fn connection(
        self: Arc<Self>,
        tls: TlsAcceptor,
        stream: TcpStream,
        client: SocketAddr,
    ) -> Result<()> {
        stream.set_nodelay(true)?;
        ourspace_platform::tcp::set_user_timeout(&(&stream).into(), WRITE_TIMEOUT)?;
        if self.is_proxied() {
            return self.serve(stream, client).await;
        }
        let local = stream.local_addr()?.ip().to_canonical();
        let mut stream = timeout(HEADER_TIMEOUT, tls.accept(stream)).await??;
        match turn::is_stun(timeout(HEADER_TIMEOUT, stream.fill_buf()).await??) {
            true => turn::forward(stream, local, Arc::clone(&self.home), &self.egress).await,
            false => self.serve(stream, client).await,
        }
    }

    async fn serve(
        &self,
        stream: impl AsyncRead + AsyncWrite + Send + Unpin + 'static,
        client: SocketAddr,
    ) -> Result<()> {
        let service = service_fn(|request| async move {
            Ok::<_, Infallible>(self.respond(request, client).await)
        });
        Ok(http1::Builder::new()
            .timer(TokioTimer::new())
            .header_read_timeout(HEADER_TIMEOUT)
            .max_buf_size(BUFFER_BYTES)
            .serve_connection(TokioIo::new(stream), service)
            .with_upgrades()
            .await?)
    }

    async fn respond(&self, mut request: Request<Incoming>, mut client: SocketAddr) -> Response {
        if self.is_proxied()
            && let Some(ip) = forwarded_for(&request)
        {
            client.set_ip(ip);
        }
        if let Some(response) = super::app::respond(&self.https, &request) {
            return response;
        }
        if let Some((response, stream)) = websocket::accept(&mut request) {
            let websockets = self.websockets.clone();
            tokio::spawn(
                async move { stream.await.map(|stream| websockets.accept(stream, client)) },
            );
            return response;
        }
        match request.uri().path() {
            INSTANCE_PATH => return Response::new(self.https.instance.clone().into()),
            PEER_PATH => {
                return ([("access-control-allow-origin", "*")], self.peer.clone()).into_response();
            }
            _ => {}
        }
        self.site
            .respond(request.map(Body::new), subscriber(client.ip()))
            .await
    }
}

/// The client's address as a reverse proxy forwards it. Only the last entry is the proxy's own; a client can
/// invent the others.
fn forwarded_for(request: &Request<Incoming>) -> Option<IpAddr> {
    let header = request
        .headers()
        .get_all("x-forwarded-for")
        .iter()
        .next_back()?;
    header
        .to_str()
        .ok()?
        .rsplit(',')
        .next()?
        .trim()
        .parse()
        .ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_flood_from_one_network_closes_only_its_own_connections() {
        let mut connections = Connections::default();
        let visitor = IpAddr::from([192, 0, 2, 1]);
        connections.spawn(visitor, std::future::pending());
        for host in 0..5_120 {
            connections.spawn(
                [0x2001, 0xdb8, 0, 0, 0, 0, 0, host].into(),
                std::future::pending(),
            );
        }
        assert_eq!(
            Vec::from_iter(connections.by_client.values().map(VecDeque::len)),
            [1, CONNECTIONS - 1]
        );
    }
}
