//! Tor for the running node and for commands.
//!
//! `service` runs the helper process while Tor is on, and passes its inbound streams to the public
//! site and to the Tor transport of `p2p`. `node::sync::tor` holds the mode and the key, and puts
//! the address into the record. See decision 0044.

mod command;
mod directory;
mod service;

pub use command::CommandEgress;
pub(crate) use command::bootstrap;
pub(crate) use directory::OnionDirectory;
pub(crate) use service::TorService;
pub use service::TorSwitch;

use std::{io, path::Path, sync::Arc};

use ourspace_node::{Home, sync::tor};
use ourspace_store::{NetworkStore, StoreError};
use ourspace_tor::{Options, Sockets};

use crate::clock::now;

/// Gives a restored Tor-only home the peers from its backup.
pub(crate) fn restore_peers(home: &Home, network_store: &NetworkStore) -> Result<(), StoreError> {
    match network_store.nodes(1)?.is_empty() {
        true => network_store.put_nodes(&tor::saved_peers(home)?, now()),
        false => Ok(()),
    }
}

/// Copies up to `most` of a Tor-only home's known peers to where backups have them.
pub(crate) async fn save_peers(home: Arc<Home>, network_store: Arc<NetworkStore>, most: usize) {
    let save = move || match home.is_tor_only()? {
        true => tor::save_peers(&home, network_store.nodes(most)?),
        false => Ok(()),
    };
    if let Ok(Err(error)) = tokio::task::spawn_blocking(save).await {
        tracing::warn!(%error, "could not save the known peers for backups");
    }
}

/// The options of a Tor client without an onion service.
pub(super) fn options(home: &Path, program: &Path, local: bool) -> io::Result<Options> {
    let home = home.canonicalize()?;
    Ok(Options {
        program: program.to_owned(),
        config: home.join("tor.toml"),
        state: home.join("tor"),
        sockets: Sockets::new()?,
        local,
        key: None,
        on_demand: false,
    })
}
