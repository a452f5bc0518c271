//! Waits for a file that another program holds open.

use std::{
    io, thread,
    time::{Duration, Instant},
};

/// How long a rename waits for a virus scanner or a reader to close the file.
const BUSY_TIMEOUT: Duration = Duration::from_secs(3);
const BUSY_INTERVAL: Duration = Duration::from_millis(10);

pub(crate) fn while_busy<T>(
    is_busy: fn(&io::Error) -> bool,
    mut rename: impl FnMut() -> io::Result<T>,
) -> io::Result<T> {
    let start = Instant::now();
    loop {
        match rename() {
            Err(error) if is_busy(&error) && start.elapsed() < BUSY_TIMEOUT => {
                thread::sleep(BUSY_INTERVAL);
            }
            result => return result,
        }
    }
}
