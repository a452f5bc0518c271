//! Lets a command catch up with the user's other devices while no node is running.

use std::path::Path;

use ourspace_node::{api::Otherwise, hosting::HostError};
use ourspace_platform::task::block_on;

use crate::{Options, error::Result, net::is_local_mode, start};

/// Runs a node that only dials the user's mirrors and known peers, until it has caught up or has given up.
/// Returns the result of [`catch_up`](ourspace_node::api::OwnFeed::catch_up), unless the node fails to start.
pub fn with_temporary_node(home: &Path) -> Result<std::result::Result<bool, HostError>> {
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
    // The merge has announced a record, whose tree the mirror has yet to fetch.
    handle.stop();
    Ok(has_caught_up)
}
