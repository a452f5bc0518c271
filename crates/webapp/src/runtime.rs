//! Runs Tokio inside the browser's event loop.
//!
//! A turn runs tasks until none is ready. The runtime then sleeps until its next timer, which calls WASI's
//! `poll_oneoff`. The worker returns from that at once, ends the turn, and schedules the next one.
#![expect(unsafe_code, reason = "exports with unique names")]

use std::{
    sync::{
        LazyLock,
        atomic::{AtomicBool, Ordering::Relaxed},
    },
    time::Duration,
};

use tokio::{
    runtime::{Builder, Runtime},
    sync::Notify,
    time::sleep,
};

static IS_PARKED: AtomicBool = AtomicBool::new(false);
static END_OF_TURN: Notify = Notify::const_new();
#[expect(clippy::expect_used, reason = "only an I/O driver can fail to start")]
static RUNTIME: LazyLock<Runtime> = LazyLock::new(|| {
    Builder::new_current_thread()
        .enable_time()
        .on_thread_park(|| IS_PARKED.store(true, Relaxed))
        .on_thread_unpark(|| IS_PARKED.store(false, Relaxed))
        .build()
        .expect("a runtime")
});

pub(crate) fn start(main: impl Future<Output = ()> + Send + 'static) {
    RUNTIME.spawn(main);
    // Without a timer, the runtime would wait on a condition variable, which panics here.
    RUNTIME.spawn(async {
        loop {
            sleep(Duration::from_hours(1)).await;
        }
    });
}

#[unsafe(no_mangle)]
extern "C" fn ourspace_turn() {
    RUNTIME.block_on(END_OF_TURN.notified());
}

/// Reports a sleep. True if it is the runtime's, which ends the turn.
#[unsafe(no_mangle)]
extern "C" fn ourspace_sleep() -> bool {
    let is_parked = IS_PARKED.load(Relaxed);
    if is_parked {
        END_OF_TURN.notify_one();
    }
    is_parked
}
