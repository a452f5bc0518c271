//! The commands' side of the gate: asking the sources beforehand, and reporting what waits.

use clap::Args;
use ourspace_daemon::catch_up;
use ourspace_node::{
    api::{HeldItem, Intent, Node, Sent},
    home::running,
};
use ourspace_platform::task::block_on;

use super::context::Context;
use crate::failure::Failure;

/// The flag that takes an action past the gate.
#[derive(Clone, Copy, Debug, Default, Args)]
pub(crate) struct Anyway {
    /// Do not wait if this device cannot check who has joined or been removed
    #[arg(long)]
    anyway: bool,
}

impl Context {
    /// A [signing node](Self::signing_node) that has the sources' answer for an intent. The command must have no
    /// other one open.
    pub(crate) fn gated_node(&self, intent: Intent, flag: Anyway) -> Result<Node, Failure> {
        let node = self.read_only_node()?;
        let is_off = running::address(&self.home).is_none();
        let clearance = if is_off && node.gate().has_source(intent.clone()) {
            drop(node);
            catch_up::with_temporary_node(&self.home, intent).unwrap_or_else(|error| {
                tracing::debug!(%error, "could not start a node to ask your sources");
                None
            })
        } else {
            block_on(node.gate().ask(intent))
        };
        let node = self.signing_node()?.with_clearance(clearance);
        Ok(node.anyway(flag.anyway))
    }

    /// Passes the result of an action to `report`, or else prints what waits and why.
    pub(crate) fn report<T>(
        &self,
        sent: Sent<T>,
        report: impl FnOnce(T) -> Result<(), Failure>,
    ) -> Result<(), Failure> {
        let item = match sent {
            Sent::Done(value) => return report(value),
            Sent::Waiting(item) => item,
        };
        let HeldItem { id, kind, .. } = &*item;
        let text = match (&item.problem, item.waiting) {
            (Some(why), None) => format!("{kind} {id} was not sent: {why}\nsee `ourspace held`"),
            _ if !item.can_send => format!(
                "{kind} {id} is waiting behind a ban or a revocation, and goes by itself after that"
            ),
            (problem, why) => format!(
                "{kind} {id} is waiting to be sent: {}\nit goes by itself while your node runs; \
                 `ourspace held send {id}` sends it now",
                problem.as_deref().or(why).unwrap_or_default()
            ),
        };
        self.output.done(&item, &text)
    }
}
