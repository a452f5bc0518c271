//! Catches up with the user's other devices when the node starts, and after a restore.

use std::{sync::Arc, time::Duration};

use super::run_offloaded;
use crate::{
    api::Node,
    home::{catch_up::CatchUp, changes::Startup},
    hosting::{HostCall, HostError, NodeAddresses},
};

const MIN_INTERVAL: Duration = Duration::from_millis(500);

impl Node {
    pub(super) async fn watch_own_feed(self: &Arc<Self>) {
        let changes = self.home().changes();
        let has_others = self.run_job(|node| node.own_feed().has_other_devices());
        if has_others.await == Some(true) {
            changes.set_starting(Startup::OtherDevices, true);
            let node = Arc::clone(self);
            run_offloaded(async move { node.own_feed().fetch(None).await }).await;
        }
        changes.set_starting(Startup::OtherDevices, false);
        let mut watcher = changes.watch_all(MIN_INTERVAL);
        loop {
            let node = Arc::clone(self);
            if run_offloaded(async move { node.settle_own_feed().await }).await == Some(true) {
                return;
            }
            watcher.wait().await;
        }
    }

    /// Gives a restore its witness, and then publishes this device's peer ID. True once both are done.
    async fn settle_own_feed(&self) -> Result<bool, HostError> {
        let home = self.home();
        let feed = self.own_feed();
        let is_unsynced = CatchUp::of(home.store().read()?.private()?).is_unsynced()?;
        let lacks_witness = is_unsynced && !home.changes().has_witness();
        if lacks_witness && feed.is_witness_connected()? {
            feed.fetch(None).await?;
        }
        let node: NodeAddresses = self.host_call(HostCall::Addresses)?;
        let is_announced = home.may_sign_unasked()? && feed.announce_peer(&node.peer).is_ok();
        Ok(is_announced && !lacks_witness)
    }
}
