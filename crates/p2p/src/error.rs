//! Node errors.

use std::{error::Error, fmt::Display, io};

/// An error in starting a node or running a command.
#[derive(Debug, thiserror::Error)]
pub enum NodeError {
    /// The node's key is invalid.
    #[error("invalid node key: {0}")]
    Key(String),
    /// Not a multiaddr.
    #[error("{0:?} is not a peer address ({1}); example: /ip4/192.0.2.7/tcp/4011/p2p/12D3Koo…")]
    Address(String, String),
    /// A listen address is unavailable.
    #[error("cannot listen on {0}: {1}; another program may be using the port")]
    Listen(String, String),
    /// Multicast DNS is unavailable.
    #[error("cannot discover peers on the local network: {0}")]
    Mdns(io::Error),
    /// The node has stopped.
    #[error("the node has stopped")]
    Stopped,
}

impl NodeError {
    /// Builds a listen error from the root cause, since the transport wrappers have empty messages.
    pub(crate) fn listen(address: impl Display, error: &dyn Error) -> Self {
        let mut reason = error;
        while let Some(deeper) = reason.source() {
            reason = deeper;
        }
        Self::Listen(address.to_string(), reason.to_string())
    }
}
