//! The public HTTP server, which serves the user's feed and pinned feeds.
//!
//! Any client that can reach this machine may read them. The server listens only while the user has
//! it enabled.

use std::{
    net::{Ipv4Addr, SocketAddr},
    sync::{Arc, Mutex, PoisonError},
};

use ourspace_web::{Hosts, Site};
use tokio::runtime::Handle;
use tokio_util::sync::CancellationToken;

use crate::{egress::Egress, error::Describe as _, port::Port};

/// The port that is tried first.
const PORT: u16 = 7880;

/// The public HTTP server, which can be enabled and disabled at runtime.
pub(crate) struct PublicServer {
    site: Arc<Site>,
    runtime: Handle,
    /// Listen on loopback only.
    local: bool,
    tor_only: bool,
    stop: CancellationToken,
    open: Mutex<Option<(u16, CancellationToken)>>,
}

impl PublicServer {
    /// Creates a disabled server that shuts down with `stop`.
    pub(crate) fn new(site: Arc<Site>, egress: &Egress, stop: CancellationToken) -> Self {
        Self {
            site,
            runtime: Handle::current(),
            local: egress.local,
            tor_only: egress.tor_only,
            stop,
            open: Mutex::default(),
        }
    }

    /// The listen port; `None` while disabled.
    pub(crate) fn port(&self) -> Option<u16> {
        let open = self.open.lock().unwrap_or_else(PoisonError::into_inner);
        open.as_ref().map(|(port, _)| *port)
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
            let listener = Port::usual(PORT)
                .listen(host, self.site.home().path())
                .await;
            let listener = listener.map_err(|failure| failure.describe())?;
            let port = listener.local_addr().map(|at: SocketAddr| at.port());
            let stop = self.stop.child_token();
            let router = Arc::clone(&self.site).router(Hosts::any());
            let serving = ourspace_web::serve(listener, router, stop.clone().cancelled_owned());
            self.runtime.spawn(serving);
            next = Some((port.map_err(|error| error.to_string())?, stop));
        }
        let port = next.as_ref().map(|(port, _)| *port);
        let before = {
            let mut open = self.open.lock().unwrap_or_else(PoisonError::into_inner);
            std::mem::replace(&mut *open, next)
        };
        if let Some((_, stop)) = before {
            stop.cancel();
        }
        Ok(port)
    }
}
