//! Yamux settings that let other implementations send blocks over TCP.

use libp2p::yamux;

/// Maximum streams per connection. Chosen to bound the windows (see [`muxer`]); each protocol
/// limits its own streams.
const STREAMS: usize = 4093;

/// Yamux configuration for connections that receive blocks.
///
/// Yamux reserves 256 KiB of its 1 GiB per allowed stream, which leaves a connection's windows only
/// 768 KiB to grow by. So a peer cannot make us buffer a gigabyte, and no window exceeds 1 MiB. The
/// latter matters for Helia: js-libp2p sends a whole window in one frame, and our yamux (0.14)
/// drops the connection on a frame above 1 MiB.
#[must_use]
pub fn muxer() -> yamux::Config {
    let mut config = yamux::Config::default();
    config.set_max_num_streams(STREAMS);
    config
}
