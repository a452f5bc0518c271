//! The browser app's only transport: WebSockets to mirrors.

use std::{
    io,
    pin::Pin,
    task::{Context, Poll},
};

use futures::{AsyncRead, AsyncWrite, TryStreamExt as _};
use ourspace_protocol::seams::{BoxFuture, Dial, Net, Stream, Web, WebAnswer, WebAsk, WebError};

use crate::{
    ffi::Operation,
    worker::{Handle, call, notify},
};

const MESSAGE_BYTES: usize = 64 * 1024;

pub(crate) struct BrowserNet;

impl Net for BrowserNet {
    fn dial<'a>(&'a self, to: Dial<'a>) -> BoxFuture<'a, io::Result<Box<dyn Stream>>> {
        Box::pin(async move {
            let url = format!("wss://{}:{}/", to.host, to.port);
            let handle: Handle =
                serde_json::from_slice(&call(Operation::Connect, 0, url.as_bytes()).await?)?;
            let incoming = Box::pin(Box::pin(handle.incoming()).into_async_read());
            Ok(Box::new(Socket { handle, incoming }) as Box<dyn Stream>)
        })
    }
}

impl Web for BrowserNet {
    fn fetch<'a>(
        &'a self,
        _ask: WebAsk<'a>,
        _body: &'a mut (dyn io::Write + Send),
    ) -> BoxFuture<'a, Result<WebAnswer, WebError>> {
        let text =
            "a browser cannot read other websites; use OurSpace on a computer for this".to_owned();
        Box::pin(async {
            Err(WebError {
                text,
                wait: None,
                too_large: false,
            })
        })
    }
}

/// A WebSocket as a byte stream. Writes never wait: the browser queues them, and Yamux's windows bound that
/// queue. Reads report failures.
struct Socket {
    handle: Handle,
    incoming: Pin<Box<dyn AsyncRead + Send>>,
}

impl AsyncRead for Socket {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &mut [u8],
    ) -> Poll<io::Result<usize>> {
        self.incoming.as_mut().poll_read(cx, buffer)
    }
}

impl AsyncWrite for Socket {
    fn poll_write(
        self: Pin<&mut Self>,
        _: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        let length = bytes.len().min(MESSAGE_BYTES);
        notify(Operation::Write, self.handle.0, &bytes[..length]);
        Poll::Ready(Ok(length))
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_close(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        notify(Operation::Close, self.handle.0, &[]);
        Poll::Ready(Ok(()))
    }
}
