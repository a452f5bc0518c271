//! The adapters behind payments and names, and the context that their operations run in.

use std::{fmt, sync::Arc, time::Duration};

use ourspace_platform::IN_BROWSER;
use ourspace_protocol::{
    seams::{ChainError, Dns, Ethereum, Web},
    time::Millis,
};
use tokio::runtime::Handle;
use tokio_util::sync::CancellationToken;

use crate::home::Home;

/// Access to chains, DNS and websites.
#[derive(Clone)]
pub struct Services {
    /// RPC endpoints.
    pub ethereum: Arc<dyn Ethereum>,
    /// The DNS resolver.
    pub dns: Arc<dyn Dns>,
    /// The HTTP client.
    pub web: Arc<dyn Web>,
    /// Whether the adapters reach only this computer. Websites may then be on it.
    pub local: bool,
    /// Whether the adapters connect through Tor, which takes longer.
    pub tor_only: bool,
    /// The runtime that drives the adapters. It is multi-threaded, except in the browser app.
    pub runtime: Handle,
    /// Ends all waiting at shutdown.
    pub stop: CancellationToken,
}

impl fmt::Debug for Services {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Services").finish_non_exhaustive()
    }
}

/// The network cannot be used: the node is shutting down, or its data directory is read-only.
#[derive(Clone, Copy, Debug, thiserror::Error)]
#[error("the node is offline or shutting down")]
pub struct Offline;

impl From<Offline> for ChainError {
    fn from(offline: Offline) -> Self {
        Self::Other(offline.to_string())
    }
}

/// What an operation that uses the network works with. Use it only in offloaded work.
#[derive(Clone, Copy)]
pub(crate) struct Online<'a> {
    pub(crate) home: &'a Home,
    pub(crate) services: &'a Services,
    pub(crate) now: Millis,
}

impl Online<'_> {
    pub(crate) fn ethereum(&self) -> &dyn Ethereum {
        &*self.services.ethereum
    }

    pub(crate) fn wait<T>(&self, work: impl Future<Output = T>) -> Result<T, Offline> {
        let Services { runtime, stop, .. } = self.services;
        runtime
            .block_on(stop.run_until_cancelled(work))
            .ok_or(Offline)
    }

    /// Like [`wait`](Self::wait), for code that the browser app runs too.
    pub(crate) async fn run<T>(&self, work: impl Future<Output = T>) -> Result<T, Offline> {
        match IN_BROWSER {
            true => Ok(work.await),
            false => self.wait(work),
        }
    }

    pub(crate) async fn call<T>(
        &self,
        call: impl Future<Output = Result<T, ChainError>>,
    ) -> Result<T, ChainError> {
        self.run(call).await?
    }

    pub(crate) async fn sleep(&self, time: Duration) -> Result<(), Offline> {
        self.run(async { tokio::time::sleep(time).await }).await
    }
}
