//! Asking a peer for its GitTorrent port (`/ourspace/gittorrent/1`).
//!
//! The request is empty. The response is the port in two bytes, big-endian, or zero.

use std::{io, time::Duration};

use futures::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use libp2p::{
    StreamProtocol,
    request_response::{self, ProtocolSupport},
};

const NAME: StreamProtocol = StreamProtocol::new("/ourspace/gittorrent/1");
/// Timeout of one request.
const TIMEOUT: Duration = Duration::from_secs(5);

/// The protocol in a swarm.
pub(crate) type Behaviour = request_response::Behaviour<Codec>;

pub(crate) fn behaviour() -> Behaviour {
    let config = request_response::Config::default()
        .with_request_timeout(TIMEOUT)
        .with_max_concurrent_streams(8);
    Behaviour::new([(NAME, ProtocolSupport::Full)], config)
}

#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Codec;

impl request_response::Codec for Codec {
    type Protocol = StreamProtocol;
    type Request = ();
    type Response = u16;

    async fn read_request<T>(&mut self, _: &StreamProtocol, _: &mut T) -> io::Result<()>
    where
        T: AsyncRead + Unpin + Send,
    {
        Ok(())
    }

    async fn read_response<T>(&mut self, _: &StreamProtocol, stream: &mut T) -> io::Result<u16>
    where
        T: AsyncRead + Unpin + Send,
    {
        let mut port = [0; 2];
        stream.read_exact(&mut port).await?;
        Ok(u16::from_be_bytes(port))
    }

    async fn write_request<T>(&mut self, _: &StreamProtocol, _: &mut T, (): ()) -> io::Result<()>
    where
        T: AsyncWrite + Unpin + Send,
    {
        Ok(())
    }

    async fn write_response<T>(
        &mut self,
        _: &StreamProtocol,
        to: &mut T,
        port: u16,
    ) -> io::Result<()>
    where
        T: AsyncWrite + Unpin + Send,
    {
        to.write_all(&port.to_be_bytes()).await
    }
}
