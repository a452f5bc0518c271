//! Lets a command catch up with the user's other devices while no node is running.

use std::path::Path;

use ourspace_node::api::Otherwise;
use ourspace_platform::task::block_on;

use crate::{Options, error::Result, net::is_local_mode, start};

/// Runs a node that only dials the user's mirrors and known peers, until it has caught up or has given up.
/// Returns whether it has caught up.
pub fn with_temporary_node(home: &Path) -> Result<bool> {
    let options = Options {
        local: is_local_mode(),
        mdns: false,
        upnp: false,
        relay: false,
        well_known_hosts: false,
        ipfs: false,
        mainline: false,
        sync_only: true,
        ..Options::local()
    };
    let handle = start(home, options)?;
    let has_caught_up = block_on(handle.node().own_feed().catch_up(Otherwise::Send));
    handle.stop_by(async {});
    Ok(has_caught_up?)
}
