//! Streams a stored file as a response body. A blocking thread reads a few chunks ahead of the
//! client.

use std::{
    io::{self, Read, Seek, SeekFrom},
    ops::Range,
    pin::Pin,
    task::{Context, Poll},
};

use axum::body::{Body, Bytes};
use futures::stream;
use http_body::Frame;
use ourspace_node::{api::KeptFile, sync::network::Playing};
use ourspace_platform::task::offload;
use tokio::sync::mpsc;

use ourspace_node::people::friends::{Cipher, DecryptingStream, Decryptor};

/// Chunk size in bytes.
const CHUNK_BYTES: usize = 256 * 1024;
/// Chunks to read ahead.
const READ_AHEAD: usize = 2;

/// A range of a stored file, or with a `cipher` a range of its plaintext.
pub(crate) fn stored(file: KeptFile, cipher: Option<Cipher>, range: Range<u64>) -> Body {
    let (sender, receiver) = mpsc::channel(READ_AHEAD);
    offload(async move {
        let cid = file.cid();
        let length = range.end - range.start;
        let sent = match cipher {
            Some(cipher) => send(Decryptor::new(file, cipher, range.start), length, &sender).await,
            None => send_range(file, range, &sender).await,
        };
        if let Err(error) = sent {
            tracing::error!(%error, %cid, "could not read a stored file");
            // `Content-Length` was already promised, so abort the connection.
            sender.send(Err(error)).await.ok();
        }
    });
    Body::new(Chunks(receiver))
}

/// A range of an ordinary file.
pub(crate) fn on_disk(file: std::fs::File, range: Range<u64>) -> Body {
    let (sender, receiver) = mpsc::channel(READ_AHEAD);
    offload(async move {
        if let Err(error) = send_range(file, range, &sender).await {
            sender.send(Err(error)).await.ok();
        }
    });
    Body::new(Chunks(receiver))
}

async fn send_range(
    mut file: impl Read + Seek,
    range: Range<u64>,
    to: &mpsc::Sender<io::Result<Bytes>>,
) -> io::Result<()> {
    file.seek(SeekFrom::Start(range.start))?;
    send(file, range.end - range.start, to).await
}

async fn send(
    mut file: impl Read,
    mut rest: u64,
    to: &mpsc::Sender<io::Result<Bytes>>,
) -> io::Result<()> {
    while rest > 0 {
        let length = usize::try_from(rest)
            .unwrap_or(CHUNK_BYTES)
            .min(CHUNK_BYTES);
        let mut piece = vec![0; length];
        file.read_exact(&mut piece)?;
        rest -= length as u64;
        if to.send(Ok(Bytes::from(piece))).await.is_err() {
            // The client disconnected.
            return Ok(());
        }
    }
    Ok(())
}

/// A file that is streamed from peers.
pub(crate) enum Remote {
    Plain(Box<Playing>),
    Encrypted(Box<DecryptingStream>),
}

/// A range of such a file.
pub(crate) fn remote(file: Remote, range: Range<u64>) -> Body {
    let pieces = stream::try_unfold((file, range), |(mut file, mut range)| async {
        if range.is_empty() {
            return Ok(None);
        }
        let piece = match &mut file {
            Remote::Plain(file) => file.read(range.start).await.map_err(io::Error::other)?,
            Remote::Encrypted(file) => Some(file.read(range.start).await?),
        };
        let mut piece = Bytes::from(piece.ok_or(io::ErrorKind::UnexpectedEof)?);
        let rest = usize::try_from(range.end - range.start).unwrap_or(usize::MAX);
        piece.truncate(rest);
        range.start += piece.len() as u64;
        Ok::<_, io::Error>(Some((piece, (file, range))))
    });
    Body::from_stream(pieces)
}

struct Chunks(mpsc::Receiver<io::Result<Bytes>>);

impl http_body::Body for Chunks {
    type Data = Bytes;
    type Error = io::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<io::Result<Frame<Bytes>>>> {
        let piece = self.0.poll_recv(context);
        piece.map(|piece| piece.map(|piece| piece.map(Frame::data)))
    }
}
