//! The heartbeat, which detects what sends no event on every system: a resume from sleep, a clock
//! change, and a commit by a process that did not notify the node.

use std::{
    sync::mpsc::{self, RecvTimeoutError},
    time::{Duration, Instant},
};

use ourspace_node::sync::network::Input;
use ourspace_protocol::time::Millis;
use tokio::{runtime::Handle, task::spawn_blocking};
use tokio_util::sync::CancellationToken;

use crate::{clock::now, control::Control, error::Result};

const INTERVAL: Duration = Duration::from_secs(2);
/// How often the caches that a burst of work has filled are freed.
const RELEASE_INTERVAL: Duration = Duration::from_mins(3);
/// After a longer gap between two beats, peers have timed the node's connections out.
const SLEEP_THRESHOLD: Millis = 30_000;
/// A clock that is set back by less is waited out.
const SET_BACK_THRESHOLD: Millis = 60_000;

/// The heartbeat has its own thread, which wakes once per beat; a Tokio timer would wake twice.
pub(super) async fn run(control: Control, stop: CancellationToken) -> Result<()> {
    let (_alive, ended) = mpsc::channel::<()>();
    let thread = spawn_blocking(move || {
        let mut previous = now();
        let mut latest = now();
        let mut last_release = Instant::now();
        while ended.recv_timeout(INTERVAL) == Err(RecvTimeoutError::Timeout) {
            let now = now();
            let parts = &control.parts;
            if now + SET_BACK_THRESHOLD < latest {
                control.clock_set_back.cancel();
            } else if now > previous + SLEEP_THRESHOLD {
                tracing::info!("resumed from sleep; reconnecting");
                Handle::current().block_on(parts.node.resume());
                // Timers stand still during sleep, so every service checks its deadlines.
                parts.home.changes().notify();
                drop(parts.inputs.try_send(Input::Again));
            }
            (previous, latest) = (now, latest.max(now));
            control.detect_changes();
            if last_release.elapsed() >= RELEASE_INTERVAL {
                last_release = Instant::now();
                if let Err(error) = parts.home.store().release_memory() {
                    tracing::debug!(%error, "could not free the store's caches");
                }
            }
        }
    });
    Ok(stop.run_until_cancelled(thread).await.unwrap_or(Ok(()))?)
}
