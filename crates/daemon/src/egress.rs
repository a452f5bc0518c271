//! Decides, for every outgoing connection, between this computer's own sockets and Tor.
//!
//! In a Tor-only home it has no direct dialer.

use std::{io, sync::Arc};

use ourspace_p2p::TorOptions;
use ourspace_protocol::{
    onion::is_onion_host,
    seams::{self, BoxFuture, Dial, Stream},
};
use ourspace_tor::Tor;

use crate::net::{Net, ThisMachine};

/// What connections are for. Those of different purposes never share a Tor circuit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Purpose {
    /// Followed feeds on web hosts.
    Feeds,
    /// Link previews, names and RPC.
    Services,
    /// Accounts on other social networks.
    Social,
    /// libp2p.
    Peers,
}

/// The ways out of this process.
#[derive(Clone, Debug)]
pub struct Egress {
    /// Direct connections reach only this computer.
    pub local: bool,
    /// There are no direct connections.
    pub tor_only: bool,
    pub tor: Tor,
}

impl Egress {
    pub(crate) fn net(&self, purpose: Purpose) -> Arc<dyn seams::Net> {
        let direct: Option<Box<dyn seams::Net>> = match self {
            Self { tor_only: true, .. } => None,
            _ if purpose == Purpose::Peers => None,
            Self { local: true, .. } => Some(Box::new(ThisMachine)),
            _ => Some(Box::new(Net)),
        };
        Arc::new(Route {
            direct,
            tor: self.tor.clone(),
            purpose,
        })
    }

    /// The options of libp2p's Tor transport. `on` is whether it dials onion addresses at once.
    pub(crate) fn for_peers(&self, on: bool) -> TorOptions {
        TorOptions {
            net: self.net(Purpose::Peers),
            on,
            only: self.tor_only,
        }
    }
}

struct Route {
    direct: Option<Box<dyn seams::Net>>,
    tor: Tor,
    purpose: Purpose,
}

impl seams::Net for Route {
    fn dial<'a>(&'a self, to: Dial<'a>) -> BoxFuture<'a, io::Result<Box<dyn Stream>>> {
        if let Some(direct) = self.direct.as_ref().filter(|_| !is_onion_host(to.host)) {
            return direct.dial(to);
        }
        // Each web host has its own circuits. Peers share theirs, since all see the same peer ID.
        let isolation = match self.purpose {
            Purpose::Peers => "peers".to_owned(),
            purpose => format!("{purpose:?} {}", to.host),
        };
        Box::pin(async move { self.tor.dial(to.host, to.port, &isolation).await })
    }
}
