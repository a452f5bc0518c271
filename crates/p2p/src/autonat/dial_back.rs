//! Inbound dial-back streams (libp2p specs, autonat-v2: `/libp2p/autonat/2/dial-back`).
//!
//! libp2p-autonat 0.16 rereads a closed or failed stream in a busy loop, so a peer can pin a core
//! for five seconds by opening and closing one. This handler reads each stream once.

use std::{
    convert::Infallible,
    io,
    task::{Context, Poll},
    time::Duration,
};

use futures::{
    AsyncWriteExt as _, FutureExt as _, StreamExt as _, channel::oneshot, future::BoxFuture,
    stream::FuturesUnordered,
};
use libp2p::{
    Stream, StreamProtocol,
    core::upgrade::{DeniedUpgrade, ReadyUpgrade},
    swarm::{
        ConnectionHandler, ConnectionHandlerEvent, SubstreamProtocol,
        handler::{ConnectionEvent, FullyNegotiatedInbound},
    },
};

use super::{
    dial_request::within,
    message::{self, DialBack},
};

const NAME: StreamProtocol = StreamProtocol::new("/libp2p/autonat/2/dial-back");
/// Maximum concurrent streams per connection.
const STREAMS: usize = 2;
/// Timeout for a stream.
const TIMEOUT: Duration = Duration::from_secs(5);

/// A received nonce, and a channel for reporting whether it is valid.
#[derive(Debug)]
pub(crate) struct ReceivedNonce {
    pub(super) nonce: u64,
    pub(super) right: oneshot::Sender<bool>,
}

/// The handler for inbound connections.
pub(crate) struct DialBacks {
    /// A relayed dial-back proves nothing.
    direct: bool,
    reading: FuturesUnordered<BoxFuture<'static, Option<(Stream, u64)>>>,
    answering: FuturesUnordered<BoxFuture<'static, Option<()>>>,
}

impl DialBacks {
    pub(super) fn new(direct: bool) -> Self {
        Self {
            direct,
            reading: FuturesUnordered::new(),
            answering: FuturesUnordered::new(),
        }
    }
}

impl ConnectionHandler for DialBacks {
    type FromBehaviour = Infallible;
    type ToBehaviour = ReceivedNonce;
    type InboundProtocol = ReadyUpgrade<StreamProtocol>;
    type OutboundProtocol = DeniedUpgrade;
    type InboundOpenInfo = ();
    type OutboundOpenInfo = ();

    fn listen_protocol(&self) -> SubstreamProtocol<Self::InboundProtocol> {
        SubstreamProtocol::new(ReadyUpgrade::new(NAME), ())
    }

    fn poll(
        &mut self,
        cx: &mut Context<'_>,
    ) -> Poll<ConnectionHandlerEvent<DeniedUpgrade, (), ReceivedNonce>> {
        while let Poll::Ready(Some(_)) = self.answering.poll_next_unpin(cx) {}
        while let Poll::Ready(Some(read)) = self.reading.poll_next_unpin(cx) {
            let Some((stream, nonce)) = read else {
                continue;
            };
            let (right, told) = oneshot::channel();
            self.answering
                .push(within(TIMEOUT, answer(stream, told)).boxed());
            let told = ReceivedNonce { nonce, right };
            return Poll::Ready(ConnectionHandlerEvent::NotifyBehaviour(told));
        }
        Poll::Pending
    }

    fn on_behaviour_event(&mut self, event: Infallible) {
        match event {}
    }

    fn on_connection_event(
        &mut self,
        event: ConnectionEvent<'_, Self::InboundProtocol, Self::OutboundProtocol>,
    ) {
        if let ConnectionEvent::FullyNegotiatedInbound(FullyNegotiatedInbound {
            protocol: stream,
            ..
        }) = event
            && self.direct
            && self.reading.len() + self.answering.len() < STREAMS
        {
            self.reading.push(within(TIMEOUT, read(stream)).boxed());
        }
    }
}

async fn read(mut stream: Stream) -> io::Result<(Stream, u64)> {
    let DialBack { nonce } = message::read(&mut stream).await?;
    Ok((stream, nonce))
}

/// Acknowledges a valid nonce with an empty message.
async fn answer(mut stream: Stream, right: oneshot::Receiver<bool>) -> io::Result<()> {
    if right.await.is_ok_and(|right| right) {
        stream.write_all(&[0]).await?;
    }
    stream.close().await
}
