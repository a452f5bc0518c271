//! The running node: wiring of the adapters, bootstrap, the control socket, the web servers and
//! shutdown.

pub(crate) mod bootstrap;
pub(crate) mod control;
pub(crate) mod demo_process;
pub(crate) mod gittorrent;
pub(crate) mod in_process;
pub(crate) mod internet;
pub(crate) mod invite_link;
pub(crate) mod known_peers;
pub(crate) mod messages;
pub(crate) mod people;
pub(crate) mod phone;
pub(crate) mod port;
pub(crate) mod public_server;
pub(crate) mod resolve;
pub(crate) mod services;
pub(crate) mod setup_lock;
pub(crate) mod shutdown;
pub(crate) mod status;
pub(crate) mod tor;
pub(crate) mod web_server;
pub(crate) mod wiring;
