//! The ways out of a command: through the running node's Tor client, or else one of its own.

use std::{
    io::{self, IsTerminal as _, Write as _},
    path::Path,
    time::Duration,
};

use ourspace_node::{Home, sync::tor::TorView};
use ourspace_protocol::seams::TorState;
use ourspace_tor::{Options, Snapshot, Tor};
use tokio::{
    runtime::{Builder, Runtime},
    task::JoinHandle,
    time::timeout,
};
use tokio_util::sync::CancellationToken;

use crate::{egress::Egress, error::Result, net::is_local_mode};

/// How long a command waits for Tor to bootstrap.
const BOOTSTRAP_TIMEOUT: Duration = Duration::from_secs(120);

/// A command's ways out, and the runtime that drives them. Dropping it ends its Tor helper.
#[derive(Debug)]
pub struct CommandEgress {
    pub egress: Egress,
    pub runtime: Runtime,
    helper: Option<(CancellationToken, JoinHandle<()>)>,
}

impl CommandEgress {
    /// `node` is the running node's Tor client. In a Tor-only home this waits for the bootstrap; if
    /// that fails, every dial says why.
    pub fn new(home: &Path, program: &Path, local: bool, node: Option<Snapshot>) -> Result<Self> {
        let TorView { only, enabled, .. } = match home.try_exists()? {
            true => TorView::stored(&Home::open_reader(home)?)?,
            // `verify URL` needs no data directory.
            false => TorView::default(),
        };
        let runtime = Builder::new_multi_thread()
            .worker_threads(2)
            .enable_all()
            .build()?;
        let node = node.filter(|node| node.status.state != TorState::Off);
        let own = enabled && node.is_none();
        let tor = node.map(Tor::attached).unwrap_or_default();
        let mut helper = None;
        if own {
            let stop = CancellationToken::new();
            let options = Options {
                on_demand: !only,
                ..super::options(home, program, local || is_local_mode())?
            };
            helper = Some((stop.clone(), runtime.spawn(tor.run(options, stop))));
        }
        if own && only {
            runtime.block_on(bootstrap(&tor));
        }
        let egress = Egress {
            local,
            tor_only: only,
            tor,
        };
        Ok(Self {
            egress,
            runtime,
            helper,
        })
    }
}

impl Drop for CommandEgress {
    fn drop(&mut self) {
        if let Some((stop, task)) = self.helper.take() {
            stop.cancel();
            drop(self.runtime.block_on(task));
        }
    }
}

/// Waits until Tor is ready or has a problem, and shows its progress on a terminal.
pub(crate) async fn bootstrap(tor: &Tor) {
    let show = |text: &str| {
        if io::stderr().is_terminal() {
            drop(write!(io::stderr(), "\r\x1b[K{text}"));
        }
    };
    let mut changes = tor.subscribe();
    let settled = changes.wait_for(|state| {
        show(&format!("Connecting to Tor: {}%", state.status.progress));
        !state.status.is_starting()
    });
    drop(timeout(BOOTSTRAP_TIMEOUT, settled).await);
    show("");
}
