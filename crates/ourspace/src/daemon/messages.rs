//! Starts the message service and its Tox helper.

use std::{env, sync::Arc};

use ourspace_node::{
    api::Node,
    messages::{Inputs, Messenger, tox_secret},
};
use ourspace_protocol::seams::Tox;
use ourspace_tox::{BootstrapNode, Config, Supervisor};
use tokio::task::spawn_blocking;
use tokio_util::sync::CancellationToken;

use crate::failure::Failure;

/// The file in the data directory that remembers Tox nodes.
const PROFILE: &str = "tox.profile";

/// The settings of a Tox client.
#[derive(Clone, Debug)]
pub(crate) struct ToxOptions {
    pub(crate) nodes: Vec<BootstrapNode>,
    /// Whether it also uses the nodes of its last run, which may be anywhere.
    pub(crate) remembers: bool,
    pub(crate) local: bool,
}

fn start_tox(
    node: &Node,
    messenger: Arc<Messenger>,
    options: ToxOptions,
) -> Result<Box<dyn Tox>, Failure> {
    let config = Config {
        secret: tox_secret(node.home())?,
        profile: options.remembers.then(|| node.home().path().join(PROFILE)),
        nodes: options.nodes,
        local: options.local,
    };
    let report = move |event| messenger.report(event);
    Ok(Box::new(Supervisor::start(
        env::current_exe()?,
        config,
        report,
    )))
}

/// Runs the service until `stop`.
pub(crate) async fn run(
    node: Node,
    (messenger, inputs): (Arc<Messenger>, Inputs),
    tox: Option<ToxOptions>,
    stop: CancellationToken,
) {
    let handle = Arc::clone(&messenger);
    let service = spawn_blocking(move || {
        let started = tox
            .map(|options| start_tox(&node, handle, options))
            .transpose();
        let log = |error: &Failure| tracing::warn!(error = error.text(), "could not start Tox");
        if let Err(error) = node.run_messenger(inputs, started.inspect_err(log).ok().flatten()) {
            tracing::debug!(%error, "the message service stopped");
        }
    });
    stop.cancelled().await;
    drop(tokio::join!(
        spawn_blocking(move || messenger.stop()),
        service
    ));
}
