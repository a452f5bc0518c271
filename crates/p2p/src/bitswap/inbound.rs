//! Reads messages from inbound streams. A peer may use many streams (Kubo opens one per message)
//! and send many messages on each.

use std::{
    io,
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicU64, Ordering},
    },
};

use futures::{
    AsyncRead, AsyncReadExt as _, FutureExt as _, StreamExt as _,
    future::ready,
    io::{BufReader, Cursor},
    stream::{self, BoxStream},
};
use prost::bytes::BytesMut;
use tokio::sync::Semaphore;

use super::message::{MESSAGE_BYTES, Message, MessageError};

/// Messages up to this many bytes are read immediately; larger ones wait for a permit.
const SMALL: usize = 64 * 1024;
/// Maximum large messages read concurrently per connection.
const MAX_LARGE_READS: usize = 4;
/// Message size limit in bytes for a peer that was never asked for blocks, and so only sends wants.
const UNSOLICITED_BYTES: usize = 1024 * 1024;

/// Why a stream ends.
#[derive(Debug)]
pub(super) enum Broken {
    /// The connection failed or the peer closed the stream; harmless.
    Io,
    /// Like `Io`, but this many bytes into a message.
    Cut(usize),
    /// An invalid message, and the number of bytes read.
    Message(MessageError, usize),
}

impl From<io::Error> for Broken {
    fn from(_: io::Error) -> Self {
        Self::Io
    }
}

/// State shared by a connection's streams.
#[derive(Clone, Debug)]
pub(super) struct Gate {
    /// Bytes received, which shows progress during a long message.
    pub(super) arrived: Arc<AtomicU64>,
    /// Whether blocks were ever requested from this peer.
    pub(super) expects: Arc<AtomicBool>,
    large: Arc<Semaphore>,
}

impl Gate {
    pub(super) fn new(arrived: Arc<AtomicU64>) -> Self {
        Self {
            arrived,
            expects: Arc::default(),
            large: Arc::new(Semaphore::new(MAX_LARGE_READS)),
        }
    }
}

/// A message and its wire size in bytes.
pub(super) type Framed = (Message, usize);

/// Yields messages until the end of the stream or the first error.
pub(super) fn messages<R>(stream: R, gate: Gate) -> BoxStream<'static, Result<Framed, Broken>>
where
    R: AsyncRead + Send + Unpin + 'static,
{
    let reader = BufReader::with_capacity(4096, stream);
    let read = |state: Option<(BufReader<R>, Gate)>| async move {
        let (mut reader, gate) = state?;
        match next(&mut reader, &gate).await {
            Ok(Some(message)) => Some((Ok(message), Some((reader, gate)))),
            Ok(None) => None,
            Err(broken) => Some((Err(broken), None)),
        }
    };
    stream::unfold(Some((reader, gate)), read).boxed()
}

/// Decodes the messages in one stream's bytes, stopping at the first error.
#[must_use]
pub fn messages_of(bytes: &[u8]) -> Vec<Message> {
    let gate = Gate::new(Arc::default());
    gate.expects.store(true, Ordering::Relaxed);
    let read = messages(Cursor::new(bytes.to_vec()), gate);
    let read = read.filter_map(|one| ready(one.ok().map(|(message, _)| message)));
    read.collect().now_or_never().unwrap_or_default()
}

async fn next<R>(reader: &mut R, gate: &Gate) -> Result<Option<Framed>, Broken>
where
    R: AsyncRead + Unpin,
{
    let Some(length) = read_length(reader).await? else {
        return Ok(None);
    };
    let expects = gate.expects.load(Ordering::Relaxed);
    if length
        > if expects {
            MESSAGE_BYTES
        } else {
            UNSOLICITED_BYTES
        }
    {
        return Err(Broken::Message(MessageError::TooLong(length), 0));
    }
    // The semaphore is never closed, so this cannot fail.
    let _place = match length > SMALL {
        true => gate.large.acquire().await.ok(),
        false => None,
    };
    let mut bytes = BytesMut::zeroed(length.min(SMALL));
    fill(reader, &mut bytes, 0, gate).await?;
    if length > SMALL {
        // After this much data, trust the declared length. A zeroed allocation of the full size
        // would fetch new pages from the kernel for each message.
        bytes.resize(length, 0);
        fill(reader, &mut bytes, SMALL, gate).await?;
    }
    let message = Message::decode(bytes.freeze()).map_err(|why| Broken::Message(why, length))?;
    Ok(Some((message, length)))
}

/// Fills `bytes` from offset `there`.
async fn fill<R>(
    reader: &mut R,
    bytes: &mut [u8],
    mut there: usize,
    gate: &Gate,
) -> Result<(), Broken>
where
    R: AsyncRead + Unpin,
{
    while there < bytes.len() {
        let Ok(read @ 1..) = reader.read(&mut bytes[there..]).await else {
            return Err(Broken::Cut(there));
        };
        gate.arrived.fetch_add(read as u64, Ordering::Relaxed);
        there += read;
    }
    Ok(())
}

/// Reads a length prefix, or returns `None` at the end of the stream.
async fn read_length<R>(reader: &mut R) -> Result<Option<usize>, Broken>
where
    R: AsyncRead + Unpin,
{
    let mut length = 0;
    for shift in [0, 7, 14, 21, 28] {
        let mut byte = [0];
        if reader.read(&mut byte).await? == 0 {
            return if shift == 0 {
                Ok(None)
            } else {
                Err(Broken::Io)
            };
        }
        length |= usize::from(byte[0] & 0x7f) << shift;
        if byte[0] & 0x80 == 0 {
            return Ok(Some(length));
        }
    }
    Err(Broken::Message(MessageError::TooLong(length), 0))
}

#[cfg(test)]
mod tests {
    use futures::executor::block_on;
    use ourspace_protocol::dag::Codec;

    use super::*;
    use crate::bitswap::message::{Payload, Version};

    fn gate(expects: bool) -> Gate {
        let gate = Gate::new(Arc::default());
        gate.expects.store(expects, Ordering::Relaxed);
        gate
    }

    fn message(size: usize) -> Message {
        Message {
            blocks: vec![Payload {
                codec: Codec::Raw,
                v0: false,
                data: vec![7; size].into(),
            }],
            ..Message::default()
        }
    }

    fn read(bytes: Vec<u8>, gate: Gate) -> Vec<Result<Framed, Broken>> {
        block_on(messages(Cursor::new(bytes), gate).collect())
    }

    #[test]
    fn one_stream_yields_multiple_messages() {
        let all: Vec<Message> = [0, 10, SMALL, 2 << 20].map(message).into();
        let bytes = all
            .iter()
            .flat_map(|one| one.encode(Version::V1_2))
            .collect::<Vec<_>>();
        let bytes = bytes.concat();
        let gate = gate(true);
        let read = read(bytes, gate.clone());
        let read: Vec<Message> = read.into_iter().map(|one| one.unwrap().0).collect();
        assert_eq!(read, all);
        assert!(gate.arrived.load(Ordering::Relaxed) > 2 << 20);
    }

    #[test]
    fn truncated_message_or_invalid_length_ends_the_stream() {
        let whole = message(100).encode(Version::V1_2).concat();
        for cut in 1..whole.len() {
            let read = read(whole[..cut].to_vec(), gate(true));
            assert!(
                matches!(read[..], [Err(Broken::Cut(came))] if came == cut - 1),
                "{cut}"
            );
        }
        for length in [&[0xff, 0xff, 0xff, 0x7f][..], &[0xff; 9]] {
            let read = read(length.to_vec(), gate(true));
            assert!(matches!(read[..], [Err(Broken::Message(..))]), "{length:?}");
        }
    }

    #[test]
    fn large_unsolicited_message_is_rejected() {
        let bytes = message(2 << 20).encode(Version::V1_2).concat();
        let read = read(bytes, gate(false));
        let [Err(Broken::Message(MessageError::TooLong(_), 0))] = read[..] else {
            panic!("{read:?}");
        };
    }
}
