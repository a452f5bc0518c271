//! Copies bytes between a local socket and a Tor stream.

use std::{io, time::Duration};

use arti_client::DataStream;
use ourspace_platform::ipc;
use tokio::{
    io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _},
    time::timeout,
};

/// Bytes copied at once.
const BUFFER: usize = 16 * 1024;
/// A stream is closed if its receiver takes no buffer for this long.
const STALL_TIMEOUT: Duration = Duration::from_secs(120);

/// Copies both ways until either side closes. Tor streams cannot be half-closed.
pub(super) async fn pump(local: ipc::Stream, remote: DataStream) -> io::Result<()> {
    let (mut local_in, mut local_out) = tokio::io::split(local);
    let (mut remote_in, mut remote_out) = remote.split();
    let copied = tokio::select! {
        copied = copy(&mut local_in, &mut remote_out) => copied,
        copied = copy(&mut remote_in, &mut local_out) => copied,
    };
    drop(timeout(STALL_TIMEOUT, remote_out.shutdown()).await);
    copied
}

async fn copy(
    from: &mut (impl AsyncRead + Unpin),
    to: &mut (impl AsyncWrite + Unpin),
) -> io::Result<()> {
    let mut buffer = vec![0; BUFFER];
    loop {
        let length = from.read(&mut buffer).await?;
        if length == 0 {
            return Ok(());
        }
        // arti holds back a partly filled cell until it is flushed.
        let send = async {
            to.write_all(&buffer[..length]).await?;
            to.flush().await
        };
        timeout(STALL_TIMEOUT, send).await??;
    }
}
