//! A stream on which a holder pushes frames to a subscriber (`/ourspace/push/1`).
//!
//! It is a request whose response does not end: each frame follows its length in four bytes, big-endian.

use std::{io, time::Duration};

use futures::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use libp2p::{
    StreamProtocol,
    request_response::{self, ProtocolSupport},
};
use ourspace_protocol::host::MESSAGE_BYTES;
use tokio::sync::mpsc;

const NAME: StreamProtocol = StreamProtocol::new("/ourspace/push/1");
/// After this time, the subscriber opens another stream.
const LIFETIME: Duration = Duration::from_hours(24);
/// A peer has one stream in each direction, and another while it replaces that.
const MAX_STREAMS: usize = 8;
/// The frames that wait for a slow reader, on either side.
pub(crate) const QUEUE: usize = 16;

pub(crate) type Behaviour = request_response::Behaviour<Codec>;
pub(crate) type Event = request_response::Event<Request, Response>;

pub(crate) fn behaviour() -> Behaviour {
    let config = request_response::Config::default()
        .with_request_timeout(LIFETIME)
        .with_max_concurrent_streams(MAX_STREAMS);
    Behaviour::new([(NAME, ProtocolSupport::Full)], config)
}

#[derive(Debug)]
pub(crate) struct Request {
    pub(crate) bytes: Vec<u8>,
    /// At the subscriber: where the frames go.
    pub(crate) frames: Option<mpsc::Sender<Vec<u8>>>,
}

/// At the holder: the frames to send.
pub(crate) type Response = Option<mpsc::Receiver<Vec<u8>>>;

/// Each stream has its own copy, which keeps the request's channel for the response.
#[derive(Clone, Debug, Default)]
pub(crate) struct Codec(Option<mpsc::Sender<Vec<u8>>>);

async fn read_frame(from: &mut (impl AsyncRead + Unpin)) -> io::Result<Vec<u8>> {
    let mut length = [0; 4];
    from.read_exact(&mut length).await?;
    let length = u32::from_be_bytes(length) as usize;
    if length > MESSAGE_BYTES {
        return Err(io::ErrorKind::InvalidData.into());
    }
    let mut frame = vec![0; length];
    from.read_exact(&mut frame).await?;
    Ok(frame)
}

async fn write_frame(to: &mut (impl AsyncWrite + Unpin), frame: &[u8]) -> io::Result<()> {
    let length = u32::try_from(frame.len()).map_err(|_| io::ErrorKind::InvalidInput)?;
    to.write_all(&[&length.to_be_bytes(), frame].concat())
        .await?;
    to.flush().await
}

impl request_response::Codec for Codec {
    type Protocol = StreamProtocol;
    type Request = Request;
    type Response = Response;

    async fn read_request<T: AsyncRead + Unpin + Send>(
        &mut self,
        _: &StreamProtocol,
        from: &mut T,
    ) -> io::Result<Request> {
        let bytes = read_frame(from).await?;
        Ok(Request {
            bytes,
            frames: None,
        })
    }

    async fn write_request<T: AsyncWrite + Unpin + Send>(
        &mut self,
        _: &StreamProtocol,
        to: &mut T,
        request: Request,
    ) -> io::Result<()> {
        self.0 = request.frames;
        write_frame(to, &request.bytes).await
    }

    async fn read_response<T: AsyncRead + Unpin + Send>(
        &mut self,
        _: &StreamProtocol,
        from: &mut T,
    ) -> io::Result<Response> {
        while let Some(frames) = &self.0 {
            tokio::select! {
                () = frames.closed() => break,
                // An error shows that the subscriber has gone, which the next turn finds.
                frame = read_frame(from) => drop(frames.send(frame?).await),
            }
        }
        Ok(None)
    }

    async fn write_response<T: AsyncWrite + Unpin + Send>(
        &mut self,
        _: &StreamProtocol,
        to: &mut T,
        mut frames: Response,
    ) -> io::Result<()> {
        while let Some(frames) = &mut frames
            && let Some(frame) = frames.recv().await
        {
            write_frame(to, &frame).await?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use futures::{executor::block_on, io::Cursor};

    use super::*;

    #[test]
    fn a_frame_comes_back_unless_it_is_too_long_or_cut() {
        let round_trip = |length, cut| {
            let mut bytes = Vec::new();
            block_on(write_frame(&mut bytes, &vec![1; length])).unwrap();
            bytes.truncate(bytes.len() - cut);
            block_on(read_frame(&mut Cursor::new(bytes))).ok()
        };
        assert_eq!(round_trip(MESSAGE_BYTES, 0), Some(vec![1; MESSAGE_BYTES]));
        assert_eq!(
            [round_trip(MESSAGE_BYTES + 1, 0), round_trip(9, 1)],
            [None, None]
        );
    }
}
