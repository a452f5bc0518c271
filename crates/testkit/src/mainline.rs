//! A local Mainline DHT of `mainline` nodes.

use anyhow::{Context as _, Result};

/// A local DHT, stopped on drop.
pub struct MainlineNet {
    net: mainline::Testnet,
}

impl std::fmt::Debug for MainlineNet {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("MainlineNet")
            .field("nodes", &self.net.bootstrap)
            .finish()
    }
}

impl MainlineNet {
    /// Starts `nodes` interconnected nodes.
    ///
    /// # Errors
    /// If their sockets cannot be opened.
    pub fn new(nodes: usize) -> Result<Self> {
        let net = mainline::Testnet::builder(nodes).build();
        Ok(Self {
            net: net.context("no Mainline DHT on this machine")?,
        })
    }

    /// Stops the last `count` nodes. The others still name them, so lookups wait for a timeout.
    pub fn stop_nodes(&mut self, count: usize) {
        let left = self.net.nodes.len().saturating_sub(count);
        self.net.nodes.truncate(left);
    }

    /// One node's address, as `host:port`.
    #[must_use]
    pub fn address(&self) -> &str {
        self.net.bootstrap.first().map_or("", String::as_str)
    }
}
