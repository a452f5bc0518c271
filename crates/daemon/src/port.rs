//! Port selection. A data directory keeps the ports that it first got, so that bookmarks and peers
//! find the same node again when several run on one computer.

use std::{
    collections::BTreeMap,
    fs, io,
    net::{Ipv4Addr, SocketAddr},
    path::Path,
};

use ourspace_platform::fs::private_file;

use crate::{
    error::Result,
    net::{Listener, Net},
};

/// Not in the database, because a restored copy on the same computer needs other ports.
const FILE: &str = "ports.json";
/// A home's own port, and the one that it uses while that is taken.
const REMEMBERED: usize = 2;

/// For each usual port, those that the data directory uses instead.
type Ports = BTreeMap<u16, Vec<u16>>;

/// A port to listen on. Unless one was requested, any free one will do.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Port {
    pub(crate) requested: Option<u16>,
    pub(crate) usual: u16,
}

impl Port {
    /// A default port with no user override.
    pub(crate) fn usual(usual: u16) -> Self {
        let requested = None;
        Self { requested, usual }
    }

    /// The ports to try, in order; 0 is any.
    pub(crate) fn candidates(self, home: &Path) -> Vec<u16> {
        match (self.requested, read(home).remove(&self.usual)) {
            (Some(port), _) => vec![port],
            (None, Some(own)) => [own, vec![0]].concat(),
            (None, None) => vec![self.usual, 0],
        }
    }

    /// Saves the port that was got for the next start. Failing to only costs that.
    pub(crate) fn remember(self, home: &Path, port: u16) {
        let mut all = read(home);
        let own = all.entry(self.usual).or_default();
        if self.requested.is_some() || port == 0 || own.contains(&port) {
            return;
        }
        own.truncate(REMEMBERED - 1);
        own.push(port);
        let mut options = private_file();
        options.write(true).create(true).truncate(true);
        let file = options.open(home.join(FILE));
        if let Err(error) = file.and_then(|file| Ok(serde_json::to_writer(file, &all)?)) {
            tracing::debug!(%error, "could not save the ports");
        }
    }

    /// Listens at an address of this machine, and remembers the port if the data directory exists.
    pub(crate) async fn listen(self, host: Ipv4Addr, home: &Path) -> Result<Listener> {
        let mut failure = String::new();
        for port in self.candidates(home) {
            match Net.listen(SocketAddr::from((host, port))).await {
                Ok(listener) => {
                    self.remember(home, listener.local_addr()?.port());
                    return Ok(listener);
                }
                Err(error) if error.kind() == io::ErrorKind::AddrInUse => {
                    failure = format!(
                        "cannot listen on port {port}: it is already in use; choose another port"
                    );
                }
                Err(error) => {
                    failure = format!("cannot listen on port {port}: {error}; choose another port");
                    // Windows refuses the ports that Hyper-V or WSL reserve.
                    if error.kind() != io::ErrorKind::PermissionDenied {
                        break;
                    }
                }
            }
        }
        Err(anyhow::Error::msg(failure))
    }
}

fn read(home: &Path) -> Ports {
    let bytes = fs::read(home.join(FILE)).unwrap_or_default();
    serde_json::from_slice(&bytes).unwrap_or_default()
}
