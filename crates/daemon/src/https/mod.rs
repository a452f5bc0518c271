//! The HTTPS server of a mirror (decision 0063): its users' websites, and libp2p over WebSockets.

mod acme;
mod certificate;
mod server;
mod state;

pub(crate) use server::Server;
pub(crate) use state::Https;

/// The path at which a mirror names its peer ID.
pub(crate) const PEER_PATH: &str = "/.well-known/ourspace/peer";
