//! Runs the helper process, and restarts it when it dies or stops sending heartbeats.

use std::{
    env,
    io::{self, BufReader, Write as _},
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
    sync::{
        Arc, Condvar, Mutex, MutexGuard, PoisonError,
        atomic::{AtomicUsize, Ordering},
        mpsc::{self, Receiver, Sender},
    },
    thread::{self, JoinHandle},
    time::{Duration, Instant},
};

use ourspace_platform::process::detach;
use ourspace_protocol::{
    backoff::Backoff,
    seams::{Tox, ToxCommand, ToxEvent},
};

use crate::{config::Config, ffi::LIBRARY_VARIABLE, helper, pipe};

/// A helper that is silent for this long is killed.
const WATCHDOG: Duration = Duration::from_secs(10);
/// The delay before a restart doubles from the first to the last, which also applies while the
/// library is missing.
const BACKOFF: Backoff = Backoff::from_millis(500, 60_000);
/// Video, and then audio, is dropped while this many bytes wait for the helper.
const VIDEO_BACKLOG: usize = 1 << 20;
const AUDIO_BACKLOG: usize = 16 << 20;

/// The queue of the helper's standard input.
#[derive(Debug)]
struct Input {
    messages: Sender<Vec<u8>>,
    backlog: Arc<AtomicUsize>,
}

impl Input {
    fn send(&self, message: Vec<u8>, max_backlog: usize) {
        if self.backlog.load(Ordering::Relaxed) < max_backlog {
            self.backlog.fetch_add(message.len(), Ordering::Relaxed);
            // The helper has died, which is reported as an event.
            drop(self.messages.send(message));
        }
    }
}

#[derive(Debug, Default)]
struct State {
    /// The input of the running helper.
    input: Option<Input>,
    stopping: bool,
}

#[derive(Debug, Default)]
struct Shared {
    state: Mutex<State>,
    stopped: Condvar,
}

/// The owner of the helper process. Dropping it ends the helper and waits for that.
#[derive(Debug)]
pub struct Supervisor {
    shared: Arc<Shared>,
    thread: Option<JoinHandle<()>>,
}

impl Supervisor {
    /// Starts `program` as the helper. `report` gets its events, and may block to slow it down.
    pub fn start(
        program: PathBuf,
        config: Config,
        report: impl Fn(ToxEvent) + Send + 'static,
    ) -> Self {
        let shared = Arc::new(Shared::default());
        let own = Arc::clone(&shared);
        let thread = Some(thread::spawn(move || {
            own.supervise(&program, &config, &report)
        }));
        Self { shared, thread }
    }
}

impl Tox for Supervisor {
    fn send(&self, command: ToxCommand) {
        let max_backlog = match &command {
            ToxCommand::Media(frame) if frame.is_video() => VIDEO_BACKLOG,
            ToxCommand::Media(_) => AUDIO_BACKLOG,
            _ => usize::MAX,
        };
        if let (Ok(message), Some(input)) = (pipe::encode(&command), &self.shared.state().input) {
            input.send(message, max_backlog);
        }
    }
}

impl Drop for Supervisor {
    fn drop(&mut self) {
        *self.shared.state() = State {
            input: None,
            stopping: true,
        };
        self.shared.stopped.notify_all();
        drop(self.thread.take().map(JoinHandle::join));
    }
}

impl Shared {
    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn supervise(&self, program: &Path, config: &Config, report: &dyn Fn(ToxEvent)) {
        let mut delay = BACKOFF.first;
        while !self.state().stopping {
            let started = Instant::now();
            let is_missing = self.run(program, config, report).unwrap_or_else(|error| {
                tracing::warn!(%error, "could not run the Tox helper");
                false
            });
            if is_missing {
                delay = BACKOFF.max;
            } else if started.elapsed() > WATCHDOG {
                delay = BACKOFF.first;
            }
            if !is_missing && !self.state().stopping {
                tracing::warn!("the Tox helper stopped; restarting it");
                report(ToxEvent::Stopped);
            }
            drop(
                self.stopped
                    .wait_timeout_while(self.state(), delay, |state| !state.stopping),
            );
            delay = BACKOFF.after(delay);
        }
    }

    /// Runs one helper to its end, and returns whether the library is missing.
    fn run(&self, program: &Path, config: &Config, report: &dyn Fn(ToxEvent)) -> io::Result<bool> {
        let first = pipe::encode(config)?;
        let mut child = command(program).stdin(Stdio::piped()).spawn()?;
        let (input, events) = connect(&mut child);
        input.send(first, usize::MAX);
        {
            let mut state = self.state();
            state.input = Some(input).filter(|_| !state.stopping);
        }
        let mut is_missing = false;
        while let Ok(output) = events.recv_timeout(WATCHDOG) {
            if let Some(event) = output {
                is_missing |= event == ToxEvent::Missing;
                report(event);
            }
        }
        self.state().input = None;
        child.kill()?;
        child.wait().map(|_| is_missing)
    }
}

/// The helper gets no passwords from the environment. It has its own process group, so that Ctrl-C
/// reaches only the node, which then ends it in order.
fn command(program: &Path) -> Command {
    let is_needed = |name: &str| {
        name == LIBRARY_VARIABLE
            || name.ends_with("LD_LIBRARY_PATH")
            || name.eq_ignore_ascii_case("SystemRoot")
    };
    let variables = env::vars_os().filter(|(name, _)| name.to_str().is_some_and(is_needed));
    let mut command = Command::new(program);
    command.arg(helper::ARGUMENT).env_clear().envs(variables);
    detach(&mut command).stdout(Stdio::piped());
    command
}

/// Starts the threads that write and read a child's messages.
fn connect(child: &mut Child) -> (Input, Receiver<Option<ToxEvent>>) {
    let (messages, commands) = mpsc::channel::<Vec<u8>>();
    let (output, events) = mpsc::sync_channel(16);
    let backlog = Arc::new(AtomicUsize::new(0));
    if let (Some(mut stdin), Some(stdout)) = (child.stdin.take(), child.stdout.take()) {
        let backlog = Arc::clone(&backlog);
        thread::spawn(move || {
            commands.iter().try_for_each(|message| {
                backlog.fetch_sub(message.len(), Ordering::Relaxed);
                stdin.write_all(&message)
            })
        });
        thread::spawn(move || {
            let mut stdout = BufReader::new(stdout);
            while pipe::read(&mut stdout).is_some_and(|event| output.send(event).is_ok()) {}
        });
    }
    (Input { messages, backlog }, events)
}

/// The version of the installed library, from a helper that exits at once.
#[must_use]
pub fn probe(program: &Path) -> Option<[u32; 3]> {
    let output = command(program).stdin(Stdio::null()).output().ok()?;
    match pipe::read(&mut output.stdout.as_slice())? {
        Some(ToxEvent::Loaded(version)) => Some(version),
        _ => None,
    }
}
