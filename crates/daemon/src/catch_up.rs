//! Lets a command ask this device's sources while no node is running.

use std::path::Path;

use ourspace_node::api::{Clearance, Intent};
use ourspace_platform::task::block_on;

use crate::{Options, error::Result, net::is_local_mode, start};

/// Runs a node that only dials the user's mirrors and known peers, until it has
/// [asked](ourspace_node::api::Gate::ask) them or has given up.
pub fn with_temporary_node(home: &Path, intent: Intent) -> Result<Option<Clearance>> {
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
    let clearance = block_on(handle.node().gate().ask(intent));
    // The merge has announced a record, whose tree the mirror has yet to fetch.
    handle.stop();
    Ok(clearance)
}
