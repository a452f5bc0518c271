//! The HTTPS server of a mirror (decision 0063): its users' websites, and libp2p over WebSockets.

mod acme;
mod app;
mod certificate;
mod server;
mod state;
mod turn;

pub(crate) use server::Server;
pub(crate) use state::Https;
