//! Process information in the browser, where there is only one process.

use std::{
    io,
    sync::LazyLock,
    time::{Duration, Instant},
};

/// The process ID.
#[must_use]
pub fn id() -> u32 {
    1
}

/// The time since the first call. A browser does not report CPU time.
#[must_use]
pub fn thread_time() -> Duration {
    static START: LazyLock<Instant> = LazyLock::new(Instant::now);
    START.elapsed()
}

/// Does nothing, since there is no other thread.
pub fn lower_thread_priority() -> io::Result<()> {
    Ok(())
}
