//! The handle of a running node, and its shutdown.

use std::{fmt, future::pending, pin::pin, sync::Arc};

use futures::{FutureExt as _, future::FusedFuture as _};
use ourspace_node::{api::Node, home::running::Running as NodeLock};
use ourspace_web::AppRouter;
use tokio::runtime::Runtime;
use tokio_util::sync::CancellationToken;

use crate::{
    control::Control,
    known_peers, shutdown,
    supervisor::{Stage, Supervisor},
    tor::TorSwitch,
};

/// Owns a node's tasks, and ends them all when it is dropped.
pub(crate) struct Executor {
    pub(crate) supervisor: Supervisor,
    pub(crate) router: AppRouter,
    pub(crate) stop: CancellationToken,
    pub(crate) runtime: Runtime,
}

impl Drop for Executor {
    fn drop(&mut self) {
        self.stop.cancel();
        self.runtime.block_on(self.supervisor.stop(Stage::Network));
        // The router and the node refer to each other, which would keep the store locked.
        self.router.close();
    }
}

/// A running node. Dropping it [stops](Self::stop) the node.
pub struct Handle {
    // Dropped in this order: the tasks, the store, the lock.
    pub(crate) executor: Executor,
    pub(crate) node: Arc<Node>,
    /// `None` on a read-only disk.
    pub(crate) control: Option<Control>,
    pub(crate) _lock: Option<NodeLock>,
    pub(crate) app_link: String,
    pub(crate) app_port: u16,
    pub(crate) feed_url: String,
    pub(crate) mastodon_url: Option<String>,
    /// False for a node that only catches up for a command.
    pub(crate) uploads_backups: bool,
}

impl fmt::Debug for Handle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Handle({})", self.node.account())
    }
}

impl Handle {
    /// The API that the web app uses too.
    #[must_use]
    pub fn node(&self) -> &Node {
        &self.node
    }

    /// The link that signs a browser in to the app. It is a secret.
    #[must_use]
    pub fn app_link(&self) -> &str {
        &self.app_link
    }

    /// The port of the app and the HTTP API.
    #[must_use]
    pub fn app_port(&self) -> u16 {
        self.app_port
    }

    /// The URL of the user's feed on this computer.
    #[must_use]
    pub fn feed_url(&self) -> &str {
        &self.feed_url
    }

    /// The URL of the Mastodon API, if the options have a port for it.
    #[must_use]
    pub fn mastodon_url(&self) -> Option<&str> {
        self.mastodon_url.as_deref()
    }

    /// The multiaddrs at which peers reach the node, those beyond loopback first.
    #[must_use]
    pub fn listen_addresses(&self) -> Vec<String> {
        let listen = |control: &Control| self.runtime().block_on(control.parts.listening());
        self.control.as_ref().map(listen).unwrap_or_default()
    }

    /// The node's async runtime.
    #[must_use]
    pub fn runtime(&self) -> &tokio::runtime::Handle {
        self.executor.runtime.handle()
    }

    /// The token that `ourspace stop` and the app's button cancel. The program should then call
    /// [`stop`](Self::stop).
    #[must_use]
    pub fn stop_token(&self) -> &CancellationToken {
        &self.executor.stop
    }

    /// Yields at once, and then after new posts or notifications, until a stop is requested. Changes
    /// that arrive in the meantime count as one.
    pub fn updates(&self) -> impl Iterator<Item = ()> {
        let mut events = self.node.daemon().events().map(|events| events.hear());
        std::iter::once(()).chain(std::iter::from_fn(move || {
            let events = events.as_mut()?;
            // An error only says that there were many.
            self.runtime()
                .block_on(self.stop_token().run_until_cancelled(events.recv()))
                .map(drop)?;
            *events = events.resubscribe();
            Some(())
        }))
    }

    /// Waits until the system clock is set back by more than a minute. The program should then restart
    /// the node, whose deadlines are wall-clock times and would wait for the clock to catch up.
    pub async fn clock_set_back(&self) {
        match &self.control {
            Some(control) => control.clock_set_back.cancelled().await,
            None => pending().await,
        }
    }

    /// Waits until the user turns encryption at rest on or off, which takes effect when the program restarts the node.
    pub async fn restart_requested(&self) {
        match &self.control {
            Some(control) => control.restart.cancelled().await,
            None => pending().await,
        }
    }

    #[must_use]
    pub fn tor(&self) -> Option<&TorSwitch> {
        Some(&self.control.as_ref()?.parts.uplink.tor)
    }

    #[must_use]
    pub fn gittorrent_url(&self) -> Option<String> {
        self.control
            .as_ref()?
            .parts
            .uplink
            .gittorrent
            .as_ref()?
            .view()
            .url
    }

    /// Makes a running service panic, for a test.
    pub fn inject_panic(&self, service: &str) {
        drop(
            self.executor
                .supervisor
                .health
                .faults
                .send(service.to_owned()),
        );
    }

    /// Gives a connected mirror up to 20 seconds to get the backup's last changes, and up to four for a new
    /// version of the feed. Peers get four more to receive recent posts. Then it stops all services, and
    /// releases the data directory.
    pub fn stop(self) {}

    /// Like [`stop`](Self::stop), but waits for peers only until `interrupt` completes.
    pub fn stop_by(mut self, interrupt: impl Future) {
        self.shut_down(interrupt);
    }

    fn shut_down(&mut self, interrupt: impl Future) {
        let Some(Control { parts, offline, .. }) = self.control.take() else {
            return;
        };
        let Executor {
            supervisor,
            stop,
            runtime,
            ..
        } = &mut self.executor;
        stop.cancel();
        let node = Arc::clone(&self.node);
        let uploads_backups = self.uploads_backups;
        runtime.block_on(async {
            let mut interrupt = pin!(interrupt.map(drop).fuse());
            tokio::select! {
                () = shutdown::finish_uploads(node, uploads_backups) => {}
                () = &mut interrupt => {}
            }
            offline.cancel();
            supervisor.stop(Stage::Producers).await;
            if !interrupt.is_terminated() {
                tokio::select! {
                    () = shutdown::deliver_recent(&parts.home, &parts.node, &parts.inputs) => {}
                    () = interrupt => {}
                }
            }
            known_peers::save_all(&parts).await;
            supervisor.stop(Stage::Network).await;
        });
        // Old versions are served from snapshots, which pin the write-ahead log.
        parts.served.forget_past();
        shutdown::truncate_log(&parts.home);
    }
}

impl Drop for Handle {
    fn drop(&mut self) {
        self.shut_down(pending::<()>());
    }
}
