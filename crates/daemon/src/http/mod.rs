//! The HTTP servers: the app and the feed on loopback, the app for phones, the Mastodon API and the public page.

pub(crate) mod mastodon;
pub(crate) mod phone;
pub(crate) mod public_server;

use std::{
    net::{Ipv4Addr, SocketAddr},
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
    /// The first run takes it, and later ones bind the address again.
    listener: Arc<Mutex<Option<Listener>>>,
}

impl WebServer {
    pub(crate) async fn bind(port: Port, home: &Path) -> Result<Self> {
        Self::bind_on(Ipv4Addr::LOCALHOST, port, home).await
    }

    async fn bind_on(host: Ipv4Addr, port: Port, home: &Path) -> Result<Self> {
        let listener = port.listen(host, home).await?;
        Ok(Self {
            address: listener.local_addr()?,
            listener: Arc::new(Mutex::new(Some(listener))),
        })
    }

    pub(crate) async fn serve(self, router: Router, stop: CancellationToken) -> Result<()> {
        let listener = match self.listener.lock().await.take() {
            Some(listener) => listener,
            None => Net.listen(self.address).await?,
        };
        ourspace_web::serve(listener, router, stop.cancelled_owned()).await;
        Ok(())
    }
}

/// Generates a random app key.
pub fn new_key() -> Result<Key> {
    let mut random = [0; 32];
    getrandom::fill(&mut random).map_err(anyhow::Error::msg)?;
    Ok(Key::new(random))
}
