//! Runs the helper process, and restarts it when it fails, ends or hangs.

use std::{io, path::PathBuf, process::Stdio, time::Duration};

use ourspace_platform::{fs::private_temp_dir, process::detach};
use ourspace_protocol::{
    backoff::Backoff,
    seams::{TorProblem, TorState, TorStatus},
};
use tempfile::TempDir;
use tokio::{
    io::BufReader,
    process::{Child, Command},
    time::{Instant, sleep, timeout},
};
use tokio_util::sync::CancellationToken;

use crate::{
    handle::{Snapshot, Tor},
    helper,
    wire::{self, DIAL_SOCKET, HEARTBEAT, Launch, OnionKey},
};

/// The first and the longest pause before a restart.
const BACKOFF: Backoff = Backoff::from_millis(1_000, 30_000);
/// A helper that reports nothing for this long has hung.
const HANG_TIMEOUT: Duration = HEARTBEAT.saturating_mul(4);
/// How long the helper may take to save its state and exit.
const EXIT_TIMEOUT: Duration = Duration::from_secs(3);

/// The private folder for the Unix sockets between a process and its helper.
#[derive(Debug)]
pub struct Sockets(TempDir);

impl Sockets {
    /// Creates it among the temporary files, because socket paths must be short.
    ///
    /// # Errors
    /// If the folder cannot be created.
    pub fn new() -> io::Result<Self> {
        private_temp_dir(&std::env::temp_dir(), "ourspace-tor-").map(Self)
    }

    /// Where to listen for the streams to one port of the onion service.
    #[must_use]
    pub fn port(&self, port: u16) -> PathBuf {
        wire::port_socket(self.0.path(), port)
    }
}

/// How to run Tor.
#[derive(Debug)]
pub struct Options {
    /// The program, which calls [`helper::run`] when it is given [`helper::ARGUMENT`].
    pub program: PathBuf,
    /// The optional arti configuration file. `OURSPACE_TOR_CONFIG` overrides it.
    pub config: PathBuf,
    /// The folder for guards, keys and the directory cache. It is created if needed.
    pub state: PathBuf,
    /// The folder for sockets.
    pub sockets: Sockets,
    /// Refuse any Tor network that is not on this computer.
    pub local: bool,
    /// The key of the onion service; `None` for a client.
    pub key: Option<OnionKey>,
    /// Launch the helper at the first dial instead of at once.
    pub on_demand: bool,
}

impl Tor {
    /// Runs Tor until `stop`. Dials wait for it from this call on, even before the future is polled.
    pub fn run(
        &self,
        options: Options,
        stop: CancellationToken,
    ) -> impl Future<Output = ()> + use<> {
        let tor = self.clone();
        tor.expect_start();
        async move {
            if options.on_demand {
                stop.run_until_cancelled(tor.wanted.notified()).await;
            }
            let mut pause = BACKOFF.first;
            while !stop.is_cancelled() {
                let started = Instant::now();
                let Some(failure) = tor.run_helper(&options, &stop).await else {
                    break;
                };
                tor.report(failure, None);
                if started.elapsed() > BACKOFF.max {
                    pause = BACKOFF.first;
                }
                stop.run_until_cancelled(sleep(pause)).await;
                pause = BACKOFF.after(pause);
            }
            tor.report(TorStatus::default(), None);
        }
    }

    /// Makes dials wait for a coming [`run`](Self::run) instead of failing because Tor is off.
    pub fn expect_start(&self) {
        let status = TorStatus {
            state: TorState::Connecting,
            ..TorStatus::default()
        };
        self.report(status, None);
    }

    /// Reports that Tor could not be run at all.
    pub fn fail(&self, detail: String) {
        self.report(TorStatus::failed(TorProblem::Other, detail), None);
    }

    fn report(&self, status: TorStatus, socket: Option<PathBuf>) {
        let new = Snapshot { status, socket };
        self.state
            .send_if_modified(|old| std::mem::replace(old, new.clone()) != new);
    }

    /// Runs one helper. Returns why it ended, or `None` if it was told to stop.
    async fn run_helper(&self, options: &Options, stop: &CancellationToken) -> Option<TorStatus> {
        let stopped = |why: String| TorStatus::failed(TorProblem::Stopped, why);
        let mut child = match spawn(options) {
            Ok(child) => child,
            Err(error) => return Some(stopped(format!("could not start its process: {error}"))),
        };
        let ended = stop
            .run_until_cancelled(self.watch(&mut child, options))
            .await;
        // Closing its input asks the helper to exit and to remove the sockets, which a restart needs.
        let input = child.stdin.take().filter(|_| ended.is_some());
        let exit = timeout(EXIT_TIMEOUT, child.wait()).await;
        if exit.is_err() && child.kill().await.is_err() {
            tracing::warn!("could not end the Tor helper");
        }
        drop(input);
        Some(ended?.unwrap_or_else(|_| match exit {
            Ok(Ok(status)) => stopped(format!("its process ended with {status}")),
            _ => stopped("its process stopped responding".to_owned()),
        }))
    }

    /// Passes on the helper's status until it reports a failure.
    async fn watch(&self, child: &mut Child, options: &Options) -> io::Result<TorStatus> {
        let (Some(input), Some(output)) = (child.stdin.as_mut(), child.stdout.take()) else {
            return Err(io::ErrorKind::BrokenPipe.into());
        };
        let sockets = options.sockets.0.path();
        let launch = Launch {
            config: options.config.clone(),
            state: options.state.clone(),
            sockets: sockets.to_owned(),
            local: options.local,
            key: options.key.clone(),
        };
        wire::write(input, &launch).await?;
        let mut output = BufReader::new(output);
        loop {
            let status: TorStatus = timeout(HANG_TIMEOUT, wire::read(&mut output)).await??;
            if status.state == TorState::Failed {
                return Ok(status);
            }
            self.report(status, Some(sockets.join(DIAL_SOCKET)));
        }
    }
}

fn spawn(options: &Options) -> io::Result<Child> {
    let mut command = Command::new(&options.program);
    // Ctrl-C must not reach it: it saves its guards when the node closes its input.
    detach(command.as_std_mut());
    command
        .arg(helper::ARGUMENT)
        .env_remove("OURSPACE_PASSWORD")
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
}
