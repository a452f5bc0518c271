//! The Bitswap connection handler: reads from all inbound streams and writes to one outbound
//! stream. Runs in the connection's task; blocks are hashed on other threads.

use std::{
    collections::VecDeque,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    task::{Context, Poll},
    time::Duration,
};

use futures::{
    FutureExt as _, StreamExt as _,
    stream::{BoxStream, FuturesUnordered, SelectAll},
};
use futures_timer::Delay;
use libp2p::{
    Stream,
    swarm::{
        ConnectionHandler, ConnectionHandlerEvent, StreamUpgradeError, SubstreamProtocol,
        handler::{ConnectionEvent, DialUpgradeError, FullyNegotiatedOutbound},
    },
};
use ourspace_platform::task::spawn_blocking;
use ourspace_protocol::dag::Block;
use tokio::task::JoinHandle;

use super::{
    client::Received,
    inbound::{self, Broken, Framed, Gate},
    limits::Limits,
    message::{Ask, Entry, Message, MessageError, Name, Payload},
    outbound::{Left, Outgoing, Writer},
    protocol::Protocol,
};
use crate::ip_rate_limit::Pace;

/// Maximum messages being hashed; reading pauses at this limit.
const CHECKS: usize = 8;
/// Up to this many bytes are hashed inline, which is faster than a thread handoff.
const INLINE_HASH_BYTES: usize = 16 * 1024;
/// Keep-alive after a peer requests or reads data. It will likely continue soon, yet with small
/// blocks the connection looks idle nearly all the time.
const KEEP_ALIVE: Duration = Duration::from_secs(10);
/// Consecutive stream failures after which the peer is unusable.
const TRIES: u32 = 3;
/// Base rate limit cost of a message, in wants.
const MESSAGE_COST: usize = 4;
/// Extra cost of a want for an absent block. Each takes a disk lookup, and honest peers send few.
const MISS_COST: usize = 19;
/// Useless bytes that cost as much as one want. Disconnecting is not enough, since the sender can
/// return with a new key.
const WASTE: usize = 64;

/// Commands from the `Behaviour` to a connection handler.
#[derive(Debug)]
pub enum ToHandler {
    /// Send a message that carries this many block bytes.
    Send(Box<Message>, usize),
    /// Whether to keep the connection alive while idle.
    Need(bool),
    /// This many of the peer's wants were for absent blocks.
    Absent(usize),
    /// The peer sent this many unsolicited bytes.
    Unasked(usize),
    /// Discard the send queue, which the peer no longer expects.
    Drop,
}

/// Events from a connection handler to the `Behaviour`.
#[derive(Debug)]
pub enum FromHandler {
    /// A new connection, with its counter of received bytes.
    New(Arc<AtomicU64>),
    /// A message arrived.
    Received(Box<Incoming>),
    /// Block bytes and message bytes that were sent or discarded.
    Left(usize, usize),
    /// The peer does not support Bitswap, or its streams keep failing.
    Unusable,
    /// The peer violated the protocol.
    Wrong(Wrong),
}

/// A message with its blocks hashed.
#[derive(Debug)]
pub struct Incoming {
    /// The peer's wants.
    pub(super) entries: Vec<Entry>,
    /// Whether `entries` is the full wantlist.
    pub(super) full: bool,
    /// Wants dropped for exceeding the per-peer limit.
    pub(super) left_out: usize,
    /// Blocks and presences.
    pub(super) received: Received,
    /// Bytes on the wire.
    pub(super) wire: usize,
}

/// A connection-level protocol violation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Wrong {
    /// The peer sent an invalid message.
    Message(MessageError),
    /// The peer opened too many streams.
    Streams,
    /// The peer is not reading the blocks that it requested.
    Slow,
}

enum Out {
    Closed,
    Opening,
    Open(Box<Writer<Stream>>),
}

/// The Bitswap handler for one connection.
pub struct Handler {
    limits: Limits,
    gate: Gate,
    inbound: SelectAll<BoxStream<'static, Result<Framed, Broken>>>,
    checks: FuturesUnordered<JoinHandle<Incoming>>,
    sending: Sending,
    needed: bool,
    /// Keep-alive timer.
    awake: Option<Delay>,
    pace: Pace,
    events: VecDeque<FromHandler>,
}

/// The outbound stream and its queue.
struct Sending {
    out: Out,
    queue: VecDeque<Outgoing>,
    /// Consecutive outbound stream failures.
    tries: u32,
    /// Deadline for write progress while data is queued.
    deadline: Option<Delay>,
}

impl std::fmt::Debug for Handler {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Handler")
            .field("streams", &self.inbound.len())
            .field("queue", &self.sending.queue.len())
            .finish_non_exhaustive()
    }
}

impl Handler {
    pub(super) fn new(limits: Limits, pace: Pace) -> Self {
        let arrived = Arc::<AtomicU64>::default();
        Self {
            limits,
            gate: Gate::new(Arc::clone(&arrived)),
            inbound: SelectAll::new(),
            checks: FuturesUnordered::new(),
            sending: Sending {
                out: Out::Closed,
                queue: VecDeque::new(),
                tries: 0,
                deadline: None,
            },
            needed: false,
            awake: None,
            pace,
            events: VecDeque::from([FromHandler::New(arrived)]),
        }
    }

    /// Reads messages, offloading the hashing of large ones.
    fn poll_inbound(&mut self, cx: &mut Context<'_>) -> Poll<FromHandler> {
        loop {
            if let Poll::Ready(Some(done)) = self.checks.poll_next_unpin(cx) {
                let Ok(incoming) = done else { continue };
                return Poll::Ready(FromHandler::Received(Box::new(incoming)));
            }
            if self.checks.len() >= CHECKS || self.pace.poll(cx).is_pending() {
                return Poll::Pending;
            }
            match self.inbound.poll_next_unpin(cx) {
                Poll::Ready(Some(Ok((message, wire)))) => {
                    self.wake();
                    let bytes: usize = message.blocks.iter().map(|block| block.data.len()).sum();
                    let beside = wire.saturating_sub(bytes) / WASTE;
                    self.pace
                        .pay(message.entries.len().max(beside) + MESSAGE_COST);
                    let most = self.limits.wants_of_a_peer;
                    if bytes > INLINE_HASH_BYTES {
                        let check = spawn_blocking(move || check(message, wire, most));
                        self.checks.push(check);
                        continue;
                    }
                    let incoming = Box::new(check(message, wire, most));
                    return Poll::Ready(FromHandler::Received(incoming));
                }
                Poll::Ready(Some(Err(Broken::Message(error, bytes)))) => {
                    self.pace.pay(bytes / WASTE + MESSAGE_COST);
                    return Poll::Ready(FromHandler::Wrong(Wrong::Message(error)));
                }
                // A provider's stream may break in the middle of a block.
                Poll::Ready(Some(Err(Broken::Cut(bytes)))) if !self.needed => {
                    self.pace.pay(bytes / WASTE + MESSAGE_COST);
                }
                Poll::Ready(Some(Err(Broken::Io | Broken::Cut(_)))) => {}
                Poll::Ready(None) | Poll::Pending => return Poll::Pending,
            }
        }
    }

    fn poll_outbound(&mut self, cx: &mut Context<'_>) -> Poll<FromHandler> {
        let Out::Open(writer) = &mut self.sending.out else {
            return Poll::Pending;
        };
        let mut progress = false;
        let polled = writer.poll(&mut self.sending.queue, &mut progress, cx);
        if progress {
            self.sending.deadline = None;
        }
        match polled {
            Poll::Ready(Ok(Left { blocks, wire })) => {
                self.sending.tries = 0;
                self.wake();
                Poll::Ready(FromHandler::Left(blocks, wire))
            }
            Poll::Ready(Err(error)) => {
                tracing::debug!("bitswap stream failed: {error}");
                self.broke();
                Poll::Pending
            }
            Poll::Pending => self.poll_deadline(cx),
        }
    }

    fn wake(&mut self) {
        self.awake.get_or_insert_with(|| Delay::new(KEEP_ALIVE));
    }

    fn poll_deadline(&mut self, cx: &mut Context<'_>) -> Poll<FromHandler> {
        if self.sending.queue.is_empty() {
            self.sending.deadline = None;
            return Poll::Pending;
        }
        let after = self.limits.slow_reader;
        let deadline = self
            .sending
            .deadline
            .get_or_insert_with(|| Delay::new(after));
        if deadline.poll_unpin(cx).is_pending() {
            return Poll::Pending;
        }
        self.sending.deadline = None;
        self.sending.out = Out::Closed;
        self.drop_queue();
        Poll::Ready(FromHandler::Wrong(Wrong::Slow))
    }

    /// Handles a stream failure. Unsent messages are retried on a new stream, up to `TRIES`
    /// attempts.
    fn broke(&mut self) {
        self.sending.out = Out::Closed;
        self.sending.tries += 1;
        if self.sending.tries >= TRIES {
            self.sending.tries = 0;
            self.drop_queue();
            self.events.push_back(FromHandler::Unusable);
        }
    }

    fn drop_queue(&mut self) {
        let bytes = self.sending.queue.drain(..).map(|(_, bytes)| bytes).sum();
        self.events.push_back(FromHandler::Left(bytes, 0));
    }

    fn failed(&mut self, error: &StreamUpgradeError<std::convert::Infallible>) {
        if matches!(error, StreamUpgradeError::NegotiationFailed) {
            self.sending.tries = TRIES;
        }
        self.broke();
    }
}

impl ConnectionHandler for Handler {
    type FromBehaviour = ToHandler;
    type ToBehaviour = FromHandler;
    type InboundProtocol = Protocol;
    type OutboundProtocol = Protocol;
    type InboundOpenInfo = ();
    type OutboundOpenInfo = ();

    fn listen_protocol(&self) -> SubstreamProtocol<Protocol> {
        SubstreamProtocol::new(Protocol, ())
    }

    fn connection_keep_alive(&self) -> bool {
        self.needed
            || self.awake.is_some()
            || !self.sending.queue.is_empty()
            || !self.checks.is_empty()
    }

    fn poll(
        &mut self,
        cx: &mut Context<'_>,
    ) -> Poll<ConnectionHandlerEvent<Protocol, (), FromHandler>> {
        if let Some(awake) = &mut self.awake
            && awake.poll_unpin(cx).is_ready()
        {
            self.awake = None;
        }
        if let Some(event) = self.events.pop_front() {
            return Poll::Ready(ConnectionHandlerEvent::NotifyBehaviour(event));
        }
        if let Poll::Ready(event) = self.poll_outbound(cx) {
            return Poll::Ready(ConnectionHandlerEvent::NotifyBehaviour(event));
        }
        if let Poll::Ready(event) = self.poll_inbound(cx) {
            return Poll::Ready(ConnectionHandlerEvent::NotifyBehaviour(event));
        }
        if let Some(event) = self.events.pop_front() {
            return Poll::Ready(ConnectionHandlerEvent::NotifyBehaviour(event));
        }
        if matches!(self.sending.out, Out::Closed) && !self.sending.queue.is_empty() {
            self.sending.out = Out::Opening;
            let protocol = SubstreamProtocol::new(Protocol, ());
            return Poll::Ready(ConnectionHandlerEvent::OutboundSubstreamRequest { protocol });
        }
        Poll::Pending
    }

    fn on_behaviour_event(&mut self, event: ToHandler) {
        match event {
            ToHandler::Send(message, bytes) => {
                if message.entries.iter().any(|entry| entry.ask == Ask::Block) {
                    self.gate.expects.store(true, Ordering::Relaxed);
                }
                self.sending.queue.push_back((*message, bytes));
            }
            ToHandler::Absent(wants) => self.pace.pay(wants * MISS_COST),
            ToHandler::Unasked(bytes) => self.pace.pay(bytes / WASTE),
            ToHandler::Drop => {
                self.sending.out = Out::Closed;
                self.drop_queue();
            }
            ToHandler::Need(needed) => {
                self.needed = needed;
                // Blocks requested on another connection may arrive on this one.
                self.gate.expects.fetch_or(needed, Ordering::Relaxed);
            }
        }
    }

    fn on_connection_event(&mut self, event: ConnectionEvent<'_, Protocol, Protocol>) {
        match event {
            ConnectionEvent::FullyNegotiatedInbound(inbound) => {
                let (mut stream, _) = inbound.protocol;
                if self.inbound.len() >= self.limits.streams {
                    self.events.push_back(FromHandler::Wrong(Wrong::Streams));
                    return;
                }
                stream.ignore_for_keep_alive();
                let messages = inbound::messages(stream, self.gate.clone());
                self.inbound.push(messages);
            }
            ConnectionEvent::FullyNegotiatedOutbound(FullyNegotiatedOutbound {
                protocol: (mut stream, version),
                ..
            }) => {
                stream.ignore_for_keep_alive();
                self.sending.out = Out::Open(Box::new(Writer::new(stream, version)));
            }
            ConnectionEvent::DialUpgradeError(DialUpgradeError { error, .. }) => {
                self.failed(&error);
            }
            _ => {}
        }
    }
}

/// Hashes a message's blocks and truncates its wants to `most_wants`.
fn check(mut message: Message, wire: usize, most_wants: usize) -> Incoming {
    let left_out = message.entries.len().saturating_sub(most_wants);
    message.entries.truncate(most_wants);
    let blocks: Vec<Block> = message
        .blocks
        .into_iter()
        .map(Payload::into_block)
        .collect();
    let known = |(name, here)| match name {
        Name::Known { cid, .. } => Some((cid, here)),
        Name::Other(_) => None,
    };
    let received = Received {
        blocks,
        foreign: message.foreign,
        presences: message.presences.into_iter().filter_map(known).collect(),
    };
    Incoming {
        entries: message.entries,
        full: message.full,
        left_out,
        received,
        wire,
    }
}
