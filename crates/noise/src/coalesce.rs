//! Joins small writes into one packet.
//!
//! Yamux flushes after every frame, and a packet's headers and acknowledgment are larger than most frames. So a flush
//! waits until the runtime has no other work that is ready, which adds no delay on an idle machine.

use std::{
    io,
    pin::{Pin, pin},
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    task::{Context, Poll, Wake, Waker, ready},
};

use futures::{AsyncRead, AsyncWrite, task::AtomicWaker};

/// With this many unflushed bytes, a flush does not wait.
const FULL_BYTES: usize = 8 * 1024;

/// A buffered stream whose flushes wait for further writes.
pub(crate) struct Coalescing<T> {
    stream: T,
    unflushed: usize,
    turn: Option<Arc<Turn>>,
}

/// The wait of one flush.
#[derive(Default)]
struct Turn {
    has_come: AtomicBool,
    task: AtomicWaker,
}

impl Wake for Turn {
    fn wake(self: Arc<Self>) {
        self.has_come.store(true, Ordering::Release);
        self.task.wake();
    }
}

impl Turn {
    fn new() -> Arc<Self> {
        let turn = Arc::<Self>::default();
        let waker = Waker::from(Arc::clone(&turn));
        // The first poll hands the waker to the scheduler. A second one would be ready at once, so it cannot tell the time.
        if pin!(tokio::task::yield_now())
            .poll(&mut Context::from_waker(&waker))
            .is_ready()
        {
            waker.wake();
        }
        turn
    }

    fn poll(&self, cx: &Context<'_>) -> Poll<()> {
        self.task.register(cx.waker());
        match self.has_come.load(Ordering::Acquire) {
            true => Poll::Ready(()),
            false => Poll::Pending,
        }
    }
}

impl<T> Coalescing<T> {
    pub(crate) fn new(stream: T) -> Self {
        Self {
            stream,
            unflushed: 0,
            turn: None,
        }
    }
}

impl<T: AsyncRead + Unpin> AsyncRead for Coalescing<T> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &mut [u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_read(cx, buffer)
    }
}

impl<T: AsyncWrite + Unpin> AsyncWrite for Coalescing<T> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        let written = ready!(Pin::new(&mut self.stream).poll_write(cx, bytes))?;
        self.unflushed = self.unflushed.saturating_add(written);
        Poll::Ready(Ok(written))
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        if (1..FULL_BYTES).contains(&self.unflushed) {
            ready!(self.turn.get_or_insert_with(Turn::new).poll(cx));
        }
        self.unflushed = 0;
        self.turn = None;
        Pin::new(&mut self.stream).poll_flush(cx)
    }

    fn poll_close(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_close(cx)
    }
}
