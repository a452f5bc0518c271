//! The public HTTP server, which serves the user's feed and pinned feeds.
//!
//! Any client that can reach this machine may read them. The server listens only while the user has
//! it enabled.

use std::{net::Ipv4Addr, sync::Arc};

use ourspace_web::{Hosts, Site};
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use super::WebServer;
use crate::{
    egress::Egress,
    error::{self, Describe as _},
    port::Port,
};

/// The port that is tried first.
const PORT: u16 = 7880;

/// The public HTTP server, which can be enabled and disabled at runtime.
pub(crate) struct PublicServer {
    site: Arc<Site>,
    /// Listen on loopback only.
    local: bool,
    tor_only: bool,
    open: watch::Sender<Option<WebServer>>,
}

impl PublicServer {
    /// Creates a disabled server.
    pub(crate) fn new(site: Arc<Site>, egress: &Egress) -> Self {
        Self {
            site,
            local: egress.local,
            tor_only: egress.tor_only,
            open: watch::Sender::new(None),
        }
    }

    /// The listen port; `None` while disabled.
    pub(crate) fn port(&self) -> Option<u16> {
        self.open.borrow().as_ref().map(|one| one.address.port())
    }

    /// Enables or disables the server. Returns its port.
    pub(crate) async fn set(&self, on: bool) -> Result<Option<u16>, String> {
        if on && self.tor_only {
            return Err(
                "in Tor-only mode, your public page is at your onion address only".to_owned(),
            );
        }
        if on == self.port().is_some() {
            return Ok(self.port());
        }
        let mut next = None;
        if on {
            let host = match self.local {
                true => Ipv4Addr::LOCALHOST,
                false => Ipv4Addr::UNSPECIFIED,
            };
            let server = WebServer::bind_on(host, Port::usual(PORT), self.site.home().path()).await;
            next = Some(server.map_err(|failure| failure.describe())?);
        }
        self.open.send_replace(next);
        Ok(self.port())
    }

    /// The supervised service, which serves while the server is enabled.
    pub(crate) async fn run(self: Arc<Self>, stop: CancellationToken) -> error::Result<()> {
        let mut changes = self.open.subscribe();
        while !stop.is_cancelled() {
            let server = changes.borrow_and_update().clone();
            let router = Arc::clone(&self.site).router(Hosts::any());
            let end = stop.child_token();
            let serve = async {
                match server {
                    Some(server) => server.serve(router, end.clone()).await,
                    None => Ok(()),
                }
            };
            let wait = async {
                stop.run_until_cancelled(changes.changed()).await;
                end.cancel();
                Ok(())
            };
            tokio::try_join!(serve, wait)?;
        }
        Ok(())
    }
}
