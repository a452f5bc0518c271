//! The HTTP servers: the app and the feed on loopback, the app for phones, the Mastodon API and the public page.

pub(crate) mod mastodon;
pub(crate) mod phone;
pub(crate) mod public_server;

use std::{
    io,
    net::{Ipv4Addr, Ipv6Addr, SocketAddr},
    path::Path,
    sync::Arc,
};

use axum::Router;
use ourspace_web::Key;
use tokio::sync::Mutex;
use tokio_util::sync::CancellationToken;

use crate::{
    error::Result,
    net::{Listener, Net},
    port::Port,
};

/// An HTTP server, by default on a loopback port.
#[derive(Clone, Debug)]
pub(crate) struct WebServer {
    pub(crate) address: SocketAddr,
    /// The same port on `::1`, where browsers try names under `localhost` first.
    second: Option<SocketAddr>,
    /// The first run takes them, and later ones bind the addresses again.
    listeners: Arc<Mutex<Vec<Listener>>>,
}

impl WebServer {
    pub(crate) async fn bind(port: Port, home: &Path) -> Result<Self> {
        Self::bind_on(Ipv4Addr::LOCALHOST, port, home).await
    }

    /// Binds the app's port on both loopback addresses, so that no other program can answer for its name.
    pub(crate) async fn bind_app(port: Port, home: &Path) -> Result<Self> {
        let mut server = Self::bind(port, home).await?;
        let second = SocketAddr::from((Ipv6Addr::LOCALHOST, server.address.port()));
        match Net.listen(second).await {
            Ok(listener) => {
                server.listeners.lock().await.push(listener);
                server.second = Some(second);
            }
            Err(error) if error.kind() == io::ErrorKind::AddrInUse => {
                anyhow::bail!(
                    "another program listens on {second}; stop it, or choose another --port"
                );
            }
            Err(error) => tracing::debug!(%error, "this computer has no IPv6"),
        }
        Ok(server)
    }

    async fn bind_on(host: Ipv4Addr, port: Port, home: &Path) -> Result<Self> {
        let listener = port.listen(host, home).await?;
        Ok(Self {
            address: listener.local_addr()?,
            second: None,
            listeners: Arc::new(Mutex::new(vec![listener])),
        })
    }

    pub(crate) async fn serve(self, router: Router, stop: CancellationToken) -> Result<()> {
        let mut listeners = std::mem::take(&mut *self.listeners.lock().await);
        if listeners.is_empty() {
            for address in std::iter::once(self.address).chain(self.second) {
                listeners.push(Net.listen(address).await?);
            }
        }
        let serve = |listener| {
            ourspace_web::serve(listener, router.clone(), stop.clone().cancelled_owned())
        };
        futures::future::join_all(listeners.into_iter().map(serve)).await;
        Ok(())
    }
}

/// Generates a random app key.
pub fn new_key() -> Result<Key> {
    let mut random = [0; 32];
    getrandom::fill(&mut random).map_err(anyhow::Error::msg)?;
    Ok(Key::new(random))
}
