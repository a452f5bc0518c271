//! The single outbound stream to a peer, and its send queue.

use std::{
    collections::VecDeque,
    io,
    pin::Pin,
    task::{Context, Poll, ready},
};

use futures::AsyncWrite;
use prost::bytes::Bytes;

use super::message::{Message, Version};

/// Each write is a Yamux frame, for which the receiver allocates zeroed memory. Above this size, jemalloc
/// gets that from the kernel, with a fault for every page.
const MAX_WRITE: usize = 14 * 1024;

/// A queued message and the number of block bytes in it.
pub(super) type Outgoing = (Message, usize);

/// Byte counts of sent data.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Left {
    /// Bytes of blocks.
    pub(super) blocks: usize,
    /// Bytes of messages.
    pub(super) wire: usize,
}

/// A stream and the write progress of the first queued message.
#[derive(Debug)]
pub(super) struct Writer<W> {
    stream: W,
    version: Version,
    pieces: VecDeque<Bytes>,
    wire: usize,
    flushed: bool,
}

impl<W: AsyncWrite + Unpin> Writer<W> {
    pub(super) fn new(stream: W, version: Version) -> Self {
        Self {
            stream,
            version,
            pieces: VecDeque::new(),
            wire: 0,
            flushed: true,
        }
    }

    /// Writes the first queued message, and dequeues it only when complete so that it can be
    /// retried on another stream. Pending when the queue is empty and the stream is flushed.
    pub(super) fn poll(
        &mut self,
        queue: &mut VecDeque<Outgoing>,
        progress: &mut bool,
        cx: &mut Context<'_>,
    ) -> Poll<io::Result<Left>> {
        if self.pieces.is_empty()
            && let Some((message, _)) = queue.front()
        {
            self.pieces.extend(message.encode(self.version));
            self.wire = self.pieces.iter().map(Bytes::len).sum();
        }
        while let Some(piece) = self.pieces.front_mut() {
            if !piece.is_empty() {
                self.flushed = false;
                let written = ready!(
                    Pin::new(&mut self.stream).poll_write(cx, &piece[..piece.len().min(MAX_WRITE)])
                )?;
                if written == 0 {
                    return Poll::Ready(Err(io::ErrorKind::WriteZero.into()));
                }
                *progress = true;
                piece.advance_by(written);
            }
            if piece.is_empty() {
                self.pieces.pop_front();
            }
            if self.pieces.is_empty() {
                let (_, blocks) = queue.pop_front().unwrap_or_default();
                let wire = self.wire;
                return Poll::Ready(Ok(Left { blocks, wire }));
            }
        }
        if !self.flushed {
            ready!(Pin::new(&mut self.stream).poll_flush(cx))?;
            self.flushed = true;
        }
        Poll::Pending
    }
}

/// Drops written bytes from the front of a buffer.
trait Advance {
    fn advance_by(&mut self, count: usize);
}

impl Advance for Bytes {
    fn advance_by(&mut self, count: usize) {
        drop(self.split_to(count));
    }
}
