//! Per-peer and global resource limits.

use std::time::Duration;

/// Bitswap limits. The defaults suit a home computer.
#[derive(Clone, Copy, Debug)]
pub struct Limits {
    /// Maximum queued wants per peer.
    pub wants_of_a_peer: usize,
    /// Maximum block bytes read but not yet sent, per peer.
    pub bytes_to_a_peer: usize,
    /// The same for all peers together; above it a peer gets one block at a time.
    pub bytes_to_all: usize,
    /// Maximum concurrent reads from the block source.
    pub reads: usize,
    /// Maximum inbound streams per connection.
    pub streams: usize,
    /// Maximum outstanding bytes requested from one provider.
    pub bytes_from_a_provider: usize,
    /// Inactivity timeout for a provider with outstanding wants.
    pub patience: Duration,
    /// How long to wait for more providers when no known one has a block.
    pub search: Duration,
    /// Timeout for a peer that reads none of the data it requested.
    pub slow_reader: Duration,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            wants_of_a_peer: 4096,
            bytes_to_a_peer: 4 * 1024 * 1024,
            bytes_to_all: 64 * 1024 * 1024,
            reads: 4,
            streams: 128,
            bytes_from_a_provider: 16 * 1024 * 1024,
            patience: Duration::from_secs(3),
            search: Duration::from_secs(10),
            slow_reader: Duration::from_secs(60),
        }
    }
}
