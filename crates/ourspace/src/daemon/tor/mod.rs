//! Tor for the running node and for commands.

mod command;
mod directory;
mod service;

pub(crate) use command::CommandEgress;
pub(crate) use directory::OnionDirectory;
pub(crate) use service::{TorService, TorSwitch};

use std::{env, io, path::Path};

use ourspace_tor::{Options, Sockets};

/// The options of a Tor client without an onion service.
fn options(home: &Path, local: bool) -> io::Result<Options> {
    Ok(Options {
        program: env::current_exe()?,
        state: home.canonicalize()?.join("tor"),
        sockets: Sockets::new()?,
        local,
        key: None,
        on_demand: false,
    })
}
