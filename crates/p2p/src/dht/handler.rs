//! The DHT's streams on one connection. Each carries one request and its response.

use std::{
    collections::VecDeque,
    io,
    pin::pin,
    task::{Context, Poll},
    time::Duration,
};

use either::Either;
use futures::{
    StreamExt as _,
    channel::oneshot,
    future::{self, BoxFuture},
    stream::FuturesUnordered,
};
use futures_timer::Delay;
use libp2p::{
    Stream, StreamProtocol,
    core::upgrade::{DeniedUpgrade, ReadyUpgrade},
    swarm::{
        ConnectionHandler, ConnectionHandlerEvent, SubstreamProtocol,
        handler::{ConnectionEvent, FullyNegotiatedInbound, FullyNegotiatedOutbound},
    },
};
use ourspace_protocol::machine::dht::RequestId;

use super::{
    NAME,
    wire::{ADD_PROVIDER, Message},
};
use crate::ip_rate_limit::Pace;

/// The most open streams of this node, which is what libp2p's Kademlia takes, and of the other.
const MAX_OUTBOUND: usize = 32;
const MAX_INBOUND: usize = 64;

#[derive(Debug)]
pub(crate) enum Order {
    Send(RequestId, Message),
    /// Whether to take requests.
    Serve(bool),
}

#[derive(Debug)]
pub(crate) enum Report {
    /// A request, and the channel for its response. Dropping that ends the stream without one.
    Request(Message, oneshot::Sender<Message>),
    /// The response to a request, or `None` if it has failed.
    Response(RequestId, Option<Message>),
}

pub(crate) struct Handler {
    serves: bool,
    timeout: Duration,
    /// Requests over the rate limit stay unread, which slows their sender.
    pace: Pace,
    queued: VecDeque<(RequestId, Message)>,
    opening: usize,
    outbound: FuturesUnordered<BoxFuture<'static, Report>>,
    reading: FuturesUnordered<BoxFuture<'static, Option<(Message, Stream)>>>,
    responding: FuturesUnordered<BoxFuture<'static, Option<()>>>,
}

async fn within<T>(timeout: Duration, work: impl Future<Output = io::Result<T>>) -> Option<T> {
    match future::select(pin!(work), Delay::new(timeout)).await {
        future::Either::Left((result, _)) => result.ok(),
        future::Either::Right(_) => None,
    }
}

async fn exchange(mut stream: Stream, request: Message) -> io::Result<Message> {
    request.write(&mut stream).await?;
    match Message::read(&mut stream).await {
        // It has no response, so the stream's end acknowledges it.
        Err(_) if request.kind == ADD_PROVIDER => Ok(Message::default()),
        Ok(response) if response.kind != request.kind => Err(io::ErrorKind::InvalidData.into()),
        result => result,
    }
}

impl Handler {
    pub(super) fn new(serves: bool, timeout: Duration, pace: Pace) -> Self {
        Self {
            serves,
            timeout,
            pace,
            queued: VecDeque::new(),
            opening: 0,
            outbound: FuturesUnordered::new(),
            reading: FuturesUnordered::new(),
            responding: FuturesUnordered::new(),
        }
    }

    fn poll_requests(&mut self, cx: &mut Context<'_>) -> Option<Report> {
        while let Poll::Ready(Some(_)) = self.responding.poll_next_unpin(cx) {}
        while !self.reading.is_empty()
            && self.pace.poll(cx).is_ready()
            && let Poll::Ready(Some(read)) = self.reading.poll_next_unpin(cx)
        {
            self.pace.pay(1);
            if let Some((request, mut stream)) = read {
                let (sender, response) = oneshot::channel::<Message>();
                let respond = async move {
                    match response.await {
                        Ok(response) => response.write(&mut stream).await,
                        Err(_) => futures::AsyncWriteExt::close(&mut stream).await,
                    }
                };
                self.responding
                    .push(Box::pin(within(self.timeout, respond)));
                return Some(Report::Request(request, sender));
            }
        }
        None
    }
}

impl ConnectionHandler for Handler {
    type FromBehaviour = Order;
    type ToBehaviour = Report;
    type InboundProtocol = Either<ReadyUpgrade<StreamProtocol>, DeniedUpgrade>;
    type OutboundProtocol = ReadyUpgrade<StreamProtocol>;
    type InboundOpenInfo = ();
    type OutboundOpenInfo = (RequestId, Message);

    fn listen_protocol(&self) -> SubstreamProtocol<Self::InboundProtocol> {
        let upgrade = match self.serves {
            true => Either::Left(ReadyUpgrade::new(NAME)),
            false => Either::Right(DeniedUpgrade),
        };
        SubstreamProtocol::new(upgrade, ())
    }

    fn poll(
        &mut self,
        cx: &mut Context<'_>,
    ) -> Poll<ConnectionHandlerEvent<Self::OutboundProtocol, Self::OutboundOpenInfo, Report>> {
        if let Poll::Ready(Some(report)) = self.outbound.poll_next_unpin(cx) {
            return Poll::Ready(ConnectionHandlerEvent::NotifyBehaviour(report));
        }
        if self.opening + self.outbound.len() < MAX_OUTBOUND
            && let Some(request) = self.queued.pop_front()
        {
            self.opening += 1;
            let protocol = SubstreamProtocol::new(ReadyUpgrade::new(NAME), request);
            let protocol = protocol.with_timeout(self.timeout);
            return Poll::Ready(ConnectionHandlerEvent::OutboundSubstreamRequest { protocol });
        }
        match self.poll_requests(cx) {
            Some(report) => Poll::Ready(ConnectionHandlerEvent::NotifyBehaviour(report)),
            None => Poll::Pending,
        }
    }

    fn on_behaviour_event(&mut self, order: Order) {
        match order {
            Order::Send(id, request) => self.queued.push_back((id, request)),
            Order::Serve(serves) => self.serves = serves,
        }
    }

    fn on_connection_event(
        &mut self,
        event: ConnectionEvent<
            '_,
            Self::InboundProtocol,
            Self::OutboundProtocol,
            (),
            Self::OutboundOpenInfo,
        >,
    ) {
        let timeout = self.timeout;
        match event {
            ConnectionEvent::FullyNegotiatedInbound(FullyNegotiatedInbound {
                protocol: future::Either::Left(mut stream),
                ..
            }) if self.reading.len() + self.responding.len() < MAX_INBOUND => {
                let read = async move { Ok((Message::read(&mut stream).await?, stream)) };
                self.reading.push(Box::pin(within(timeout, read)));
            }
            ConnectionEvent::FullyNegotiatedOutbound(FullyNegotiatedOutbound {
                protocol: stream,
                info: (id, request),
            }) => {
                self.opening -= 1;
                self.outbound.push(Box::pin(async move {
                    Report::Response(id, within(timeout, exchange(stream, request)).await)
                }));
            }
            ConnectionEvent::DialUpgradeError(error) => {
                self.opening -= 1;
                let report = Report::Response(error.info.0, None);
                self.outbound.push(Box::pin(future::ready(report)));
            }
            _ => {}
        }
    }
}
