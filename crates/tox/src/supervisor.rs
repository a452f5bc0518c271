//! Runs the helper process, and restarts it when it dies or stops sending heartbeats.

use std::{
    env,
    io::{self, BufRead as _, BufReader, Read as _, Write as _},
    os::unix::process::CommandExt as _,
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
    sync::{
        Arc, Condvar, Mutex, MutexGuard, PoisonError,
        mpsc::{self, Receiver, Sender},
    },
    thread::{self, JoinHandle},
    time::{Duration, Instant},
};

use ourspace_protocol::seams::{Tox, ToxCommand, ToxEvent};

use crate::{config::Config, ffi::LIBRARY_VARIABLE, helper};

/// A helper that is silent for this long is killed.
const WATCHDOG: Duration = Duration::from_secs(10);
/// The delay before a restart doubles from the first to the last, which also applies while the
/// library is missing.
const FIRST_DELAY: Duration = Duration::from_millis(500);
const LAST_DELAY: Duration = Duration::from_secs(60);
/// The longest line from the helper: the largest packet, fully escaped.
const MAX_LINE: u64 = 512 * 1024;

#[derive(Debug, Default)]
struct State {
    /// The input of the running helper.
    input: Option<Sender<String>>,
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
        if let (Some(input), Ok(line)) =
            (&self.shared.state().input, serde_json::to_string(&command))
        {
            // The helper has died, which is reported as an event.
            drop(input.send(line));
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
        let mut delay = FIRST_DELAY;
        while !self.state().stopping {
            let started = Instant::now();
            let is_missing = self.run(program, config, report).unwrap_or_else(|error| {
                tracing::warn!(%error, "could not run the Tox helper");
                false
            });
            if is_missing {
                delay = LAST_DELAY;
            } else if started.elapsed() > WATCHDOG {
                delay = FIRST_DELAY;
            }
            if !is_missing && !self.state().stopping {
                tracing::warn!("the Tox helper stopped; restarting it");
                report(ToxEvent::Stopped);
            }
            drop(
                self.stopped
                    .wait_timeout_while(self.state(), delay, |state| !state.stopping),
            );
            delay = LAST_DELAY.min(delay * 2);
        }
    }

    /// Runs one helper to its end, and returns whether the library is missing.
    fn run(&self, program: &Path, config: &Config, report: &dyn Fn(ToxEvent)) -> io::Result<bool> {
        let first = serde_json::to_string(config)?;
        let mut child = command(program).stdin(Stdio::piped()).spawn()?;
        let (input, lines) = connect(&mut child);
        drop(input.send(first));
        {
            let mut state = self.state();
            state.input = Some(input).filter(|_| !state.stopping);
        }
        let mut is_missing = false;
        while let Ok(line) = lines.recv_timeout(WATCHDOG) {
            if let Ok(event) = serde_json::from_str(&line) {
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
    let is_needed = |name: &str| name == LIBRARY_VARIABLE || name.ends_with("LD_LIBRARY_PATH");
    let variables = env::vars_os().filter(|(name, _)| name.to_str().is_some_and(is_needed));
    let mut command = Command::new(program);
    command.arg(helper::ARGUMENT).env_clear().envs(variables);
    command.process_group(0).stdout(Stdio::piped());
    command
}

/// Starts the threads that write and read a child's lines.
fn connect(child: &mut Child) -> (Sender<String>, Receiver<String>) {
    let ((input, commands), (output, lines)) = (mpsc::channel::<String>(), mpsc::sync_channel(16));
    if let (Some(mut stdin), Some(stdout)) = (child.stdin.take(), child.stdout.take()) {
        thread::spawn(move || {
            commands
                .iter()
                .try_for_each(|line| stdin.write_all((line + "\n").as_bytes()))
        });
        thread::spawn(move || {
            let (mut stdout, mut line) = (BufReader::new(stdout), String::new());
            while (&mut stdout)
                .take(MAX_LINE)
                .read_line(&mut line)
                .is_ok_and(|read| read > 0)
                && output.send(std::mem::take(&mut line)).is_ok()
            {}
        });
    }
    (input, lines)
}

/// The version of the installed library, from a helper that exits at once.
#[must_use]
pub fn probe(program: &Path) -> Option<[u32; 3]> {
    let output = command(program).stdin(Stdio::null()).output().ok()?;
    match serde_json::from_slice(&output.stdout).ok()? {
        ToxEvent::Loaded(version) => Some(version),
        _ => None,
    }
}
