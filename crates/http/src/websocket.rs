//! A byte stream in the binary messages of a WebSocket, as libp2p sends it.

use std::time::Duration;

use futures::{SinkExt as _, StreamExt as _};
use hyper::{Request, Response, upgrade::Upgraded};
use hyper_util::rt::TokioIo;
use ourspace_protocol::seams::{BoxFuture, Stream};
use tokio::{
    io::{AsyncReadExt as _, AsyncWriteExt as _, DuplexStream},
    time::timeout,
};
use tokio_tungstenite::{
    WebSocketStream,
    tungstenite::{
        Bytes, Message,
        handshake::server::create_response_with_body,
        protocol::{Role, WebSocketConfig},
    },
};
use tokio_util::compat::TokioAsyncReadCompatExt as _;

/// The largest message. A Nostr list of 5,000 follows fits.
const MESSAGE_BYTES: usize = 512 * 1024;
const BUFFER_BYTES: usize = 16 * 1024;
/// The interval between pings. Proxies close connections that are silent for a minute.
const PING_INTERVAL: Duration = Duration::from_secs(25);
const IDLE_TIMEOUT: Duration = Duration::from_secs(60);

/// A stream that opens once the response to its handshake has been sent.
pub type Accepted = BoxFuture<'static, hyper::Result<Box<dyn Stream>>>;

/// Accepts a request if it is a WebSocket handshake.
pub fn accept<B, R: Default>(request: &mut Request<B>) -> Option<(Response<R>, Accepted)> {
    let response = create_response_with_body(request, R::default).ok()?;
    let upgrade = hyper::upgrade::on(request);
    Some((
        response,
        Box::pin(async { Ok(byte_stream(upgrade.await?, Role::Server)) }),
    ))
}

pub(crate) async fn framed(stream: Upgraded, role: Role) -> WebSocketStream<TokioIo<Upgraded>> {
    let config = WebSocketConfig::default()
        .read_buffer_size(BUFFER_BYTES)
        .max_message_size(Some(MESSAGE_BYTES))
        .max_frame_size(Some(MESSAGE_BYTES));
    WebSocketStream::from_raw_socket(TokioIo::new(stream), role, Some(config)).await
}

pub(crate) fn byte_stream(stream: Upgraded, role: Role) -> Box<dyn Stream> {
    let (ours, theirs) = tokio::io::duplex(4 * BUFFER_BYTES);
    tokio::spawn(copy(stream, role, ours));
    Box::new(theirs.compat())
}

/// Copies in both directions until either side closes or stalls.
async fn copy(stream: Upgraded, role: Role, pipe: DuplexStream) -> Option<()> {
    let (mut sink, mut messages) = framed(stream, role).await.split();
    let (mut reader, mut writer) = tokio::io::split(pipe);
    let receive = async {
        loop {
            match timeout(IDLE_TIMEOUT, messages.next()).await.ok()??.ok()? {
                Message::Binary(bytes) => writer.write_all(&bytes).await.ok()?,
                Message::Ping(_) | Message::Pong(_) => {}
                _ => return None,
            }
        }
    };
    let send = async {
        let mut buffer = vec![0; BUFFER_BYTES];
        // Pings go out even while data is being sent, because a browser sends none of its own.
        let mut pings = tokio::time::interval(PING_INTERVAL);
        pings.reset();
        loop {
            let message = tokio::select! {
                read = reader.read(&mut buffer) => Message::binary(buffer.get(..read.ok().filter(|count| *count > 0)?)?.to_vec()),
                _ = pings.tick() => Message::Ping(Bytes::new()),
            };
            timeout(IDLE_TIMEOUT, sink.send(message)).await.ok()?.ok()?;
        }
    };
    tokio::select! {
        ended = receive => ended,
        ended = send => ended,
    }
}
