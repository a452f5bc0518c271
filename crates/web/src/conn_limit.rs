//! The connection limit: counts open connections and, when full, evicts the longest idle one.

use std::{
    collections::BTreeMap,
    io::{self, IoSlice},
    pin::Pin,
    sync::{
        Arc, Mutex, MutexGuard, PoisonError,
        atomic::{AtomicBool, Ordering},
    },
    task::{Context, Poll},
};

use axum::body::{Body, Bytes};
use http_body::{Body as HttpBody, Frame, SizeHint};
use tokio::{
    io::{AsyncRead, AsyncWrite, ReadBuf},
    sync::Notify,
};

/// Limits the number of open connections.
#[derive(Debug)]
pub(crate) struct ConnLimit {
    most: usize,
    table: Mutex<Table>,
    /// Notified when a connection closes or a response finishes.
    changed: Notify,
}

/// Slot usage.
#[derive(Debug, Default)]
struct Table {
    /// A counter that orders connections by when they became idle.
    moment: u64,
    taken: usize,
    /// Idle connections, longest idle first.
    idle: BTreeMap<u64, Arc<Connection>>,
}

/// Shared state of one connection, with the signal that evicts it.
#[derive(Debug, Default)]
struct Connection {
    leave: Notify,
    asked: AtomicBool,
    at: Mutex<At>,
}

/// A connection's activity.
#[derive(Debug, Default)]
struct At {
    /// Responses in progress.
    answers: usize,
    /// The last response may not be flushed yet.
    unsent: bool,
    /// The counter value at which it became idle.
    since: Option<u64>,
    /// It no longer counts toward the limit.
    gone: bool,
}

impl ConnLimit {
    /// Creates a limit of `most` connections.
    pub(crate) fn new(most: usize) -> Self {
        Self {
            most,
            table: Mutex::default(),
            changed: Notify::new(),
        }
    }

    /// Acquires a slot. If all are taken, evicts the longest idle connection, or waits for one to
    /// become idle.
    pub(crate) async fn take(self: &Arc<Self>) -> Slot {
        loop {
            // Subscribe before checking, to avoid a lost wakeup.
            let changed = self.changed.notified();
            if self.try_acquire() {
                return Slot::new(Arc::clone(self));
            }
            changed.await;
        }
    }

    /// Takes a slot if one is free or can be freed by eviction.
    fn try_acquire(&self) -> bool {
        let mut table = locked(&self.table);
        if table.taken >= self.most {
            let Some((_, longest)) = table.idle.pop_first() else {
                return false;
            };
            let mut at = locked(&longest.at);
            (at.since, at.gone) = (None, true);
            longest.leave.notify_one();
            table.taken -= 1;
        }
        table.taken += 1;
        true
    }

    /// Waits until all slots are released.
    pub(crate) async fn empty(&self) {
        loop {
            let changed = self.changed.notified();
            if locked(&self.table).taken == 0 {
                return;
            }
            changed.await;
        }
    }

    /// Updates a connection's activity.
    fn note(&self, guest: &Arc<Connection>, change: impl FnOnce(&mut At)) {
        let mut table = locked(&self.table);
        let mut at = locked(&guest.at);
        let was_gone = at.gone;
        change(&mut at);
        if let Some(since) = at.since.take() {
            table.idle.remove(&since);
        }
        if was_gone {
            return;
        }
        if at.gone {
            table.taken -= 1;
        } else if at.answers == 0 && !at.unsent {
            table.moment += 1;
            let moment = table.moment;
            at.since = Some(moment);
            table.idle.insert(moment, Arc::clone(guest));
        }
        drop((at, table));
        self.changed.notify_waiters();
    }
}

fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// One connection's slot under the limit, released on drop.
#[derive(Debug)]
pub(crate) struct Slot {
    conn_limit: Arc<ConnLimit>,
    guest: Arc<Connection>,
}

impl Slot {
    fn new(conn_limit: Arc<ConnLimit>) -> Self {
        let guest = Arc::default();
        conn_limit.note(&guest, |_| {});
        Self { conn_limit, guest }
    }

    /// Marks a response as in progress until the returned guard is dropped.
    pub(crate) fn turn(&self) -> Turn {
        self.guest.asked.store(true, Ordering::Relaxed);
        self.conn_limit.note(&self.guest, |at| at.answers += 1);
        Turn {
            conn_limit: Arc::clone(&self.conn_limit),
            guest: Arc::clone(&self.guest),
        }
    }

    /// Wraps the connection's stream to detect when a response is fully sent.
    pub(crate) fn stream<S>(&self, stream: S) -> TrackedStream<S> {
        TrackedStream {
            stream,
            conn_limit: Arc::clone(&self.conn_limit),
            guest: Arc::clone(&self.guest),
        }
    }

    /// Whether the connection has received a request.
    pub(crate) fn has_request(&self) -> bool {
        self.guest.asked.load(Ordering::Relaxed)
    }

    /// Waits until this connection is evicted.
    pub(crate) async fn evicted(&self) {
        self.guest.leave.notified().await;
    }
}

impl Drop for Slot {
    fn drop(&mut self) {
        self.conn_limit.note(&self.guest, |at| at.gone = true);
    }
}

/// Guard for a response in progress.
#[derive(Debug)]
pub(crate) struct Turn {
    conn_limit: Arc<ConnLimit>,
    guest: Arc<Connection>,
}

impl Drop for Turn {
    fn drop(&mut self) {
        self.conn_limit.note(&self.guest, |at| {
            at.answers -= 1;
            at.unsent = true;
        });
    }
}

/// A stream that marks its connection's responses as sent when it is flushed.
#[derive(Debug)]
pub(crate) struct TrackedStream<S> {
    stream: S,
    conn_limit: Arc<ConnLimit>,
    guest: Arc<Connection>,
}

impl<S: AsyncRead + Unpin> AsyncRead for TrackedStream<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_read(context, buffer)
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for TrackedStream<S> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write(context, bytes)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write_vectored(context, bytes)
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }

    // hyper flushes only after draining its write buffer.
    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        let flushed = Pin::new(&mut self.stream).poll_flush(context);
        if flushed.is_ready() && locked(&self.guest.at).unsent {
            self.conn_limit.note(&self.guest, |at| at.unsent = false);
        }
        flushed
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(context)
    }
}

/// A body that keeps its response in progress until hyper has consumed it.
#[derive(Debug)]
pub(crate) struct Answered {
    body: Body,
    _turn: Turn,
}

impl Answered {
    pub(crate) fn new(body: Body, turn: Turn) -> Self {
        Self { body, _turn: turn }
    }
}

impl HttpBody for Answered {
    type Data = Bytes;
    type Error = axum::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, axum::Error>>> {
        Pin::new(&mut self.body).poll_frame(context)
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}
