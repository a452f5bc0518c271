//! Work that blocks on the disk or the CPU.
//!
//! It gets a thread of its own, except in the browser, where it is an ordinary task and must never
//! wait for another one. So work that also waits for the network is `async`, and goes to [`offload`].

use std::{
    cell::Cell,
    future::poll_fn,
    panic::{AssertUnwindSafe, catch_unwind, resume_unwind},
    pin::pin,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
        mpsc::{Receiver, RecvTimeoutError, TryRecvError},
    },
    task::{Context, Poll, Wake, Waker},
    thread::{self, Thread},
    time::Duration,
};

use tokio::{
    runtime::Handle,
    sync::{Notify, oneshot},
    task::{JoinHandle, JoinSet},
};

use crate::IN_BROWSER;

thread_local! {
    /// Whether this thread is in [`block_on`].
    static MAY_BLOCK: Cell<bool> = const { Cell::new(false) };
}

/// Whether the running future may block: it is offloaded or in [`block_on`], or there are no threads.
#[must_use]
pub fn may_block() -> bool {
    IN_BROWSER || MAY_BLOCK.get()
}

/// Runs an `async` function that blocks on a new thread, whichever executor awaits it. A panic is passed on, and
/// dropping the returned future cancels the function at its next `await`.
pub async fn on_thread<T: Send + 'static>(work: impl AsyncFnOnce() -> T + Send + 'static) -> T {
    let (mut sender, result) = oneshot::channel();
    let runtime = Handle::try_current();
    thread::spawn(move || {
        let _entered = runtime.as_ref().map(Handle::enter);
        let outcome = catch_unwind(AssertUnwindSafe(|| {
            let mut work = pin!(work());
            block_on(poll_fn(|context| match sender.poll_closed(context) {
                Poll::Ready(()) => Poll::Ready(None),
                Poll::Pending => work.as_mut().poll(context).map(Some),
            }))
        }));
        if let Some(outcome) = outcome.transpose() {
            sender.send(outcome).ok();
        }
    });
    let result = result.await.unwrap_or_else(|error| Err(Box::new(error)));
    result.unwrap_or_else(|panic| resume_unwind(panic))
}

/// Runs a function that blocks.
pub fn spawn_blocking<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> JoinHandle<T> {
    if IN_BROWSER {
        // Boxing compiles the task once for each `T`, not for each closure.
        spawn_boxed(Box::new(work))
    } else {
        tokio::task::spawn_blocking(work)
    }
}

fn spawn_boxed<T: Send + 'static>(work: Box<dyn FnOnce() -> T + Send>) -> JoinHandle<T> {
    tokio::spawn(async { work() })
}

/// [`spawn_blocking`] in a set.
pub fn spawn_blocking_in<T: Send + 'static>(
    set: &mut JoinSet<T>,
    work: impl FnOnce() -> T + Send + 'static,
) {
    if IN_BROWSER {
        set.spawn(async { work() });
    } else {
        set.spawn_blocking(work);
    }
}

/// Runs a future that blocks between its awaits.
pub fn offload<T: Send + 'static>(work: impl Future<Output = T> + Send + 'static) -> JoinHandle<T> {
    if IN_BROWSER {
        tokio::spawn(work)
    } else {
        tokio::task::spawn_blocking(|| block_on(work))
    }
}

/// [`offload`] in a set.
pub fn offload_in<T: Send + 'static>(
    set: &mut JoinSet<T>,
    work: impl Future<Output = T> + Send + 'static,
) {
    if IN_BROWSER {
        set.spawn(work);
    } else {
        set.spawn_blocking(|| block_on(work));
    }
}

/// Like [`block_on`], but in the browser it polls the future once, and drops it unless it is ready.
pub fn try_block_on<T>(work: impl Future<Output = T>) -> Option<T> {
    if IN_BROWSER {
        match pin!(work).poll(&mut Context::from_waker(Waker::noop())) {
            Poll::Ready(value) => Some(value),
            Poll::Pending => None,
        }
    } else {
        Some(block_on(work))
    }
}

/// Starts a thread. In the browser it does the work at once, and returns `None`.
pub fn spawn_thread(work: impl FnOnce() + Send + 'static) -> Option<thread::JoinHandle<()>> {
    if IN_BROWSER {
        work();
        None
    } else {
        Some(thread::spawn(work))
    }
}

/// Receives from a channel in offloaded work. Senders notify `sent`; the wait may end early.
pub async fn recv_timeout<T>(
    receiver: &mut Receiver<T>,
    sent: &Notify,
    time: Duration,
) -> Result<T, RecvTimeoutError> {
    if !IN_BROWSER {
        return receiver.recv_timeout(time);
    }
    tokio::task::yield_now().await;
    if let Ok(value) = receiver.try_recv() {
        return Ok(value);
    }
    tokio::time::timeout(time, sent.notified()).await.ok();
    receiver.try_recv().map_err(|error| match error {
        TryRecvError::Empty => RecvTimeoutError::Timeout,
        TryRecvError::Disconnected => RecvTimeoutError::Disconnected,
    })
}

/// Pauses offloaded work, or work in [`block_on`], which may have no runtime.
pub async fn sleep(time: Duration) {
    if IN_BROWSER {
        tokio::time::sleep(time).await;
    } else {
        thread::sleep(time);
    }
}

/// Waits for a future on this thread, in code that the browser app does not run. Unlike the executors of
/// Tokio and `futures`, it lets the future call them, or itself.
pub fn block_on<T>(work: impl Future<Output = T>) -> T {
    let signal = Arc::new(Signal {
        thread: thread::current(),
        is_woken: AtomicBool::new(false),
    });
    let waker = Waker::from(Arc::clone(&signal));
    let mut work = pin!(work);
    loop {
        let outer = MAY_BLOCK.replace(true);
        let poll = work.as_mut().poll(&mut Context::from_waker(&waker));
        MAY_BLOCK.set(outer);
        if let Poll::Ready(value) = poll {
            return value;
        }
        while !signal.is_woken.swap(false, Ordering::Acquire) {
            thread::park();
        }
    }
}

struct Signal {
    thread: Thread,
    /// Whether the waker was called. The thread's park token is not enough, because a nested wait can consume it.
    is_woken: AtomicBool,
}

impl Wake for Signal {
    fn wake(self: Arc<Self>) {
        self.is_woken.store(true, Ordering::Release);
        self.thread.unpark();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dropping_the_future_cancels_the_work_on_its_thread() {
        let (sender, received) = std::sync::mpsc::channel();
        let mut future = Box::pin(on_thread(async move || {
            sender.send(()).unwrap();
            std::future::pending::<()>().await;
        }));
        assert!(
            future
                .as_mut()
                .poll(&mut Context::from_waker(Waker::noop()))
                .is_pending()
        );
        let wait = || received.recv_timeout(Duration::from_secs(30));
        assert_eq!(wait(), Ok(()));
        drop(future);
        assert_eq!(wait(), Err(RecvTimeoutError::Disconnected));
    }

    #[test]
    fn a_wake_up_survives_a_nested_wait() {
        let (sender, done) = std::sync::mpsc::channel();
        let mut is_first = true;
        thread::spawn(move || {
            block_on(poll_fn(|cx| {
                if !std::mem::take(&mut is_first) {
                    return Poll::Ready(sender.send(()));
                }
                cx.waker().wake_by_ref();
                thread::park();
                Poll::Pending
            }))
        });
        assert_eq!(done.recv_timeout(Duration::from_secs(30)), Ok(()));
    }
}
