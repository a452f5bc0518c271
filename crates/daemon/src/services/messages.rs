//! Runs the message service and its Tox helper.

use std::sync::{Arc, Mutex, PoisonError};

use ourspace_node::{
    api::Node,
    messages::{Inputs, Messenger, tox_secret},
};
use ourspace_protocol::seams::Tox;
use ourspace_services::delivery::watch_for_messages;
use ourspace_tox::{Config, Supervisor};
use tokio::task::spawn_blocking;
use tokio_util::sync::CancellationToken;

use crate::{
    control::Control,
    error::{Describe as _, Result},
    options::Options,
};

/// The file in the data directory that remembers Tox nodes.
const PROFILE: &str = "tox.profile";

#[derive(Clone)]
pub(super) struct Messages {
    node: Arc<Node>,
    messenger: Arc<Messenger>,
    /// `None` if Tox is off.
    tox: Option<Options>,
    /// Keeps a restart from overlapping with the thread and the Tox helper of the failed run.
    running: Arc<Mutex<()>>,
}

/// Ends the service's thread, however its task ends.
struct ResetOnDrop(Arc<Messenger>);

impl Drop for ResetOnDrop {
    fn drop(&mut self) {
        drop(self.0.reset());
    }
}

impl Messages {
    pub(super) fn new(node: Arc<Node>, control: &Control, options: &Options) -> Self {
        let has_tox = options.tox && !control.parts.uplink.tor.egress.tor_only;
        Self {
            node,
            messenger: Arc::clone(&control.messenger),
            tox: has_tox.then(|| options.clone()),
            running: Arc::default(),
        }
    }

    pub(super) async fn run(self, stop: CancellationToken) -> Result<()> {
        let messenger = Arc::clone(&self.messenger);
        let inputs = messenger.reset();
        let _reset = ResetOnDrop(Arc::clone(&messenger));
        let watcher = watch_for_messages(self.node.home());
        let mut thread = spawn_blocking(move || self.serve(inputs));
        tokio::select! {
            result = &mut thread => return result?,
            _ = stop.run_until_cancelled(messenger.forward_changes(watcher)) => {}
        }
        spawn_blocking(move || messenger.stop()).await?;
        if let Err(error) = thread.await? {
            tracing::debug!(%error, "could not publish messages before shutdown");
        }
        Ok(())
    }

    fn serve(&self, inputs: Inputs) -> Result<()> {
        let _running = self.running.lock().unwrap_or_else(PoisonError::into_inner);
        let log =
            |error: &anyhow::Error| tracing::warn!(error = error.describe(), "could not start Tox");
        let tox = self
            .tox
            .as_ref()
            .and_then(|options| self.start_tox(options).inspect_err(log).ok());
        Ok(self.node.messages().run(inputs, tox)?)
    }

    fn start_tox(&self, options: &Options) -> Result<Box<dyn Tox>> {
        let home = self.node.home();
        let messenger = Arc::clone(&self.messenger);
        let is_public = options.uses_well_known_hosts() && options.tox_nodes.is_empty();
        let config = Config {
            secret: tox_secret(home)?,
            // The nodes of the last run may be anywhere.
            profile: is_public.then(|| home.path().join(PROFILE)),
            nodes: match is_public {
                true => ourspace_tox::public_nodes(),
                false => options.tox_nodes.clone(),
            },
            local: options.local,
        };
        let report = move |event| messenger.report(event);
        Ok(Box::new(Supervisor::start(
            options.program.clone(),
            config,
            report,
        )))
    }
}
