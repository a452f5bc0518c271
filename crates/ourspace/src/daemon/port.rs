//! Port selection for the HTTP servers.

use std::{
    io,
    net::{Ipv4Addr, SocketAddr},
};

use crate::{
    failure::Failure,
    net::{Listener, Net},
};

/// Where pages are served. A port that was not asked for is any that is free, where it is taken.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Port {
    pub(crate) requested: Option<u16>,
    pub(crate) usual: u16,
}

impl Port {
    /// One that nobody has asked for.
    pub(crate) fn usual(usual: u16) -> Self {
        let requested = None;
        Self { requested, usual }
    }

    /// Listens there at an address of this machine.
    pub(crate) async fn listen(self, host: Ipv4Addr) -> Result<Listener, Failure> {
        let at = |port| SocketAddr::from((host, port));
        let first = self.requested.unwrap_or(self.usual);
        match Net.listen(at(first)).await {
            Ok(listener) => Ok(listener),
            Err(error) if error.kind() == io::ErrorKind::AddrInUse && self.requested.is_none() => {
                Ok(Net.listen(at(0)).await?)
            }
            Err(error) => Err(Failure::refused(format!(
                "cannot listen on port {first}: {error}; choose another port"
            ))),
        }
    }
}
