//! Telling a peer of successions (`/ourspace/succession/1`, spec 6.4).
//!
//! The request is a list of claims, each after its length in two bytes. The response is empty. A node
//! never asks about an account, so it does not reveal whom it follows quietly.

use std::{io, time::Duration};

use futures::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use libp2p::{
    StreamProtocol,
    request_response::{self, ProtocolSupport},
};
use ourspace_protocol::succession::{self, MAX_LIST_BYTES};

const NAME: StreamProtocol = StreamProtocol::new("/ourspace/succession/1");
const TIMEOUT: Duration = Duration::from_secs(30);

/// The protocol in a swarm.
pub(crate) type Behaviour = request_response::Behaviour<Codec>;

pub(crate) fn behaviour() -> Behaviour {
    let config = request_response::Config::default()
        .with_request_timeout(TIMEOUT)
        .with_max_concurrent_streams(4);
    Behaviour::new([(NAME, ProtocolSupport::Full)], config)
}

#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Codec;

impl request_response::Codec for Codec {
    type Protocol = StreamProtocol;
    type Request = Vec<Vec<u8>>;
    type Response = ();

    async fn read_request<T>(
        &mut self,
        _: &StreamProtocol,
        stream: &mut T,
    ) -> io::Result<Self::Request>
    where
        T: AsyncRead + Unpin + Send,
    {
        let mut bytes = Vec::new();
        stream
            .take(MAX_LIST_BYTES as u64)
            .read_to_end(&mut bytes)
            .await?;
        Ok(succession::unpack(&bytes).map(<[u8]>::to_vec).collect())
    }

    async fn read_response<T>(&mut self, _: &StreamProtocol, _: &mut T) -> io::Result<()>
    where
        T: AsyncRead + Unpin + Send,
    {
        Ok(())
    }

    async fn write_request<T>(
        &mut self,
        _: &StreamProtocol,
        to: &mut T,
        claims: Self::Request,
    ) -> io::Result<()>
    where
        T: AsyncWrite + Unpin + Send,
    {
        to.write_all(&succession::pack(&claims)).await
    }

    async fn write_response<T>(&mut self, _: &StreamProtocol, _: &mut T, (): ()) -> io::Result<()>
    where
        T: AsyncWrite + Unpin + Send,
    {
        Ok(())
    }
}
