//! Request-response protocols whose messages are byte strings that end with their stream.

use std::{io, time::Duration};

use futures::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use libp2p::{
    StreamProtocol,
    request_response::{self, ProtocolSupport},
};

const TIMEOUT: Duration = Duration::from_secs(20);
/// The most requests in flight on a connection. A device keeps one open while it watches invitation links.
const MAX_STREAMS: usize = 8;

pub(crate) type Behaviour = request_response::Behaviour<Codec>;
pub(crate) type Event = request_response::Event<Vec<u8>, Vec<u8>>;

/// A protocol that reads at most `max_bytes` of a message.
pub(crate) fn behaviour(name: &'static str, max_bytes: usize) -> Behaviour {
    let config = request_response::Config::default()
        .with_request_timeout(TIMEOUT)
        .with_max_concurrent_streams(MAX_STREAMS);
    let protocol = (StreamProtocol::new(name), ProtocolSupport::Full);
    Behaviour::with_codec(Codec(max_bytes as u64), [protocol], config)
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Codec(u64);

impl request_response::Codec for Codec {
    type Protocol = StreamProtocol;
    type Request = Vec<u8>;
    type Response = Vec<u8>;

    async fn read_request<T: AsyncRead + Unpin + Send>(
        &mut self,
        _: &StreamProtocol,
        from: &mut T,
    ) -> io::Result<Vec<u8>> {
        let mut bytes = Vec::new();
        from.take(self.0).read_to_end(&mut bytes).await?;
        Ok(bytes)
    }

    async fn read_response<T: AsyncRead + Unpin + Send>(
        &mut self,
        name: &StreamProtocol,
        from: &mut T,
    ) -> io::Result<Vec<u8>> {
        self.read_request(name, from).await
    }

    async fn write_request<T: AsyncWrite + Unpin + Send>(
        &mut self,
        _: &StreamProtocol,
        to: &mut T,
        bytes: Vec<u8>,
    ) -> io::Result<()> {
        to.write_all(&bytes).await
    }

    async fn write_response<T: AsyncWrite + Unpin + Send>(
        &mut self,
        _: &StreamProtocol,
        to: &mut T,
        bytes: Vec<u8>,
    ) -> io::Result<()> {
        to.write_all(&bytes).await
    }
}
