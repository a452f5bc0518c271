//! What the node remembers about the network.

pub(crate) mod locations;
pub(crate) mod network;
