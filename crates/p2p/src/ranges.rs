//! Large text blocks in ranges, for circuits with a small data limit (`/ourspace/range/1`).
//!
//! A page of a feed can have 512 KiB, a stock relay closes a circuit after 128 KiB, and bitswap
//! cannot resume a block. So such a block is fetched 32 KiB at a time, across circuits.

use std::{io, time::Duration};

use futures::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use libp2p::{
    StreamProtocol,
    request_response::{self, ProtocolSupport},
};
use ourspace_protocol::{dag::Cid, limits};

use crate::circuits::LARGEST_BLOCK;

const NAME: StreamProtocol = StreamProtocol::new("/ourspace/range/1");
/// Bytes of one range.
const RANGE_BYTES: usize = 32 * 1024;
/// Timeout of one request.
const TIMEOUT: Duration = Duration::from_secs(20);

/// The protocol in a swarm.
pub(crate) type Behaviour = request_response::Behaviour<Codec>;

pub(crate) fn behaviour() -> Behaviour {
    let config = request_response::Config::default()
        .with_request_timeout(TIMEOUT)
        .with_max_concurrent_streams(8);
    Behaviour::new([(NAME, ProtocolSupport::Full)], config)
}

/// A block, and where in it the range starts.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Request {
    pub(crate) cid: Cid,
    pub(crate) offset: u32,
}

/// A range, and the length of the whole block. Both are empty for a block that is not served.
#[derive(Debug, Default)]
pub(crate) struct Response {
    total: u32,
    bytes: Vec<u8>,
}

impl Response {
    /// The answer for a block. Small blocks are left to bitswap.
    pub(crate) fn of(block: &[u8], offset: u32) -> Self {
        let rest = block.get(offset as usize..);
        match (rest, u32::try_from(block.len())) {
            (Some(rest), Ok(total)) if block.len() > LARGEST_BLOCK => Self {
                total,
                bytes: rest.iter().take(RANGE_BYTES).copied().collect(),
            },
            _ => Self::default(),
        }
    }

    /// Appends the range to a block; says whether that is complete. None if the answer is no part of it.
    pub(crate) fn append_to(&self, block: &mut Vec<u8>) -> Option<bool> {
        let total = Some(self.total as usize).filter(|total| *total <= limits::CHUNK_BYTES)?;
        let expected = total.checked_sub(block.len())?.min(RANGE_BYTES);
        (expected > 0 && self.bytes.len() == expected).then(|| {
            block.extend(&self.bytes);
            block.len() == total
        })
    }
}

/// Fixed-size fields, numbers in big-endian order (spec 8.9).
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Codec;

async fn read_number(stream: &mut (impl AsyncRead + Unpin)) -> io::Result<u32> {
    let mut number = [0; 4];
    stream.read_exact(&mut number).await?;
    Ok(u32::from_be_bytes(number))
}

impl request_response::Codec for Codec {
    type Protocol = StreamProtocol;
    type Request = Request;
    type Response = Response;

    async fn read_request<T>(&mut self, _: &StreamProtocol, stream: &mut T) -> io::Result<Request>
    where
        T: AsyncRead + Unpin + Send,
    {
        let mut cid = [0; 36];
        stream.read_exact(&mut cid).await?;
        let cid = Cid::from_bytes(&cid).map_err(io::Error::other)?;
        let offset = read_number(stream).await?;
        Ok(Request { cid, offset })
    }

    async fn read_response<T>(&mut self, _: &StreamProtocol, stream: &mut T) -> io::Result<Response>
    where
        T: AsyncRead + Unpin + Send,
    {
        let total = read_number(stream).await?;
        let length = read_number(stream).await? as usize;
        if length > RANGE_BYTES {
            return Err(io::ErrorKind::InvalidData.into());
        }
        let mut bytes = vec![0; length];
        stream.read_exact(&mut bytes).await?;
        Ok(Response { total, bytes })
    }

    async fn write_request<T>(
        &mut self,
        _: &StreamProtocol,
        stream: &mut T,
        request: Request,
    ) -> io::Result<()>
    where
        T: AsyncWrite + Unpin + Send,
    {
        let bytes = [&request.cid.to_bytes()[..], &request.offset.to_be_bytes()].concat();
        stream.write_all(&bytes).await
    }

    async fn write_response<T>(
        &mut self,
        _: &StreamProtocol,
        stream: &mut T,
        response: Response,
    ) -> io::Result<()>
    where
        T: AsyncWrite + Unpin + Send,
    {
        let length = u32::try_from(response.bytes.len()).map_err(io::Error::other)?;
        let head = [response.total.to_be_bytes(), length.to_be_bytes()].concat();
        stream.write_all(&[head, response.bytes].concat()).await
    }
}

/// Reads bytes as a request and as a response, as a node would; returns the length of the range in
/// them, if they are the first one of a block.
#[must_use]
pub fn first_range(bytes: &[u8]) -> Option<usize> {
    use futures::FutureExt as _;
    use request_response::Codec as _;
    drop(Codec.read_request(&NAME, &mut &*bytes).now_or_never());
    let response = Codec.read_response(&NAME, &mut &*bytes).now_or_never()?;
    let mut block = Vec::new();
    response.ok()?.append_to(&mut block)?;
    Some(block.len())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ranges_add_up_to_the_block_and_wrong_ones_are_refused() {
        let block: Vec<u8> = (0..100_000_u32).map(|at| (at % 251) as u8).collect();
        let mut bytes = Vec::new();
        loop {
            let range = Response::of(&block, bytes.len() as u32);
            if range.append_to(&mut bytes).unwrap() {
                break;
            }
        }
        assert_eq!(bytes, block);
        let response = |total, length| Response {
            total,
            bytes: vec![0; length],
        };
        for wrong in [
            Response::of(&block[..LARGEST_BLOCK], 0),
            Response::of(&block, 200_000),
            response(100_000, 1),
            response(u32::MAX, RANGE_BYTES),
        ] {
            assert_eq!(wrong.append_to(&mut Vec::new()), None);
        }
    }
}
