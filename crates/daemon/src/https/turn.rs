//! TURN over TLS on the HTTPS port, for networks that allow nothing else. The mirror ends TLS, and coturn gets the stream.

use std::{net::IpAddr, sync::Arc};

use anyhow::Context as _;
use ourspace_node::{Home, hosting::TurnServer};
use ourspace_platform::task::spawn_blocking;
use ourspace_protocol::seams::Dial;
use tokio::io::{AsyncRead, AsyncWrite, copy_bidirectional};
use tokio_util::compat::FuturesAsyncReadCompatExt as _;

use crate::{
    egress::{Egress, Purpose},
    error::Result,
};

/// The ALPN identifier of TURN (RFC 7443), which some clients send.
pub(super) const ALPN: &[u8] = b"stun.turn";

/// Whether a stream starts with a STUN message (RFC 7983, section 7). An HTTP request starts with a letter.
pub(super) fn is_stun(start: &[u8]) -> bool {
    matches!(start, [0..=3, ..])
}

/// Connects a client to the mirror's TURN server. That relays from the address at which it was reached, so this
/// dials the `local` one that the client has reached, and not loopback.
pub(super) async fn forward(
    mut client: impl AsyncRead + AsyncWrite + Unpin,
    local: IpAddr,
    home: Arc<Home>,
    egress: &Egress,
) -> Result<()> {
    let server = spawn_blocking(move || TurnServer::load(&home)).await??;
    let TurnServer { name, port, .. } = server.context("this mirror has no TURN server")?;
    let net = egress.net(Purpose::Services);
    let local = local.to_string();
    let [here, by_name] = [&local, &name].map(|host| Dial {
        host,
        port,
        private: true,
    });
    // A mirror in a container has another address than its coturn.
    let server = match net.dial(here).await {
        Ok(stream) => stream,
        Err(_) => net.dial(by_name).await?,
    };
    copy_bidirectional(&mut client, &mut server.compat()).await?;
    Ok(())
}
