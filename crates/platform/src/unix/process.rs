//! This process and its children.

pub use std::process::id;
use std::{
    fs::File,
    io,
    os::{fd::AsFd as _, unix::process::CommandExt as _},
    path::Path,
    process::Command,
    time::Duration,
};

use rustix::{
    process::{Pid, Resource, getrlimit, kill_process, setrlimit},
    time::{ClockId, clock_gettime},
};
use tokio::signal::unix::{Signal, SignalKind, signal};

/// Keeps the terminal's Ctrl-C from a child.
pub fn detach(command: &mut Command) -> &mut Command {
    command.process_group(0)
}

/// Replaces this process. It returns only if that fails.
pub fn replace(command: &mut Command) -> io::Error {
    command.exec()
}

/// Asks a process to exit.
pub fn terminate(process: u32) -> io::Result<()> {
    let process = i32::try_from(process).ok().and_then(Pid::from_raw);
    Ok(kill_process(
        process.ok_or(io::ErrorKind::InvalidInput)?,
        rustix::process::Signal::TERM,
    )?)
}

/// Runs a command line of the user's, such as `EDITOR`, on a file.
#[must_use]
pub fn shell(line: &str, file: &Path) -> Command {
    let mut command = Command::new("sh");
    command
        .args(["-c", &format!("{line} \"$1\""), "sh"])
        .arg(file);
    command
}

/// The standard output without its line buffer.
pub fn raw_stdout() -> io::Result<File> {
    Ok(io::stdout().as_fd().try_clone_to_owned()?.into())
}

/// Raises the limit of open files toward `wanted`.
pub fn allow_open_files(wanted: u64) -> io::Result<()> {
    let mut limit = getrlimit(Resource::Nofile);
    let most = limit.maximum.map_or(wanted, |most| most.min(wanted));
    limit.current = limit.current.map(|now| now.max(most));
    Ok(setrlimit(Resource::Nofile, limit)?)
}

/// The CPU time of this thread.
#[must_use]
pub fn thread_time() -> Duration {
    clock_gettime(ClockId::ThreadCPUTime)
        .try_into()
        .unwrap_or_default()
}

/// Lets other threads run first. On macOS it does nothing, since niceness is per process there.
pub fn lower_thread_priority() -> io::Result<()> {
    #[cfg(target_os = "linux")]
    rustix::process::setpriority_process(Some(rustix::thread::gettid()), 10)?;
    Ok(())
}

/// SIGINT and SIGTERM.
#[derive(Debug)]
pub struct StopSignals([Signal; 3]);

impl StopSignals {
    /// Starts to catch them, inside a runtime. `hangup` adds the closing of the terminal, and
    /// overrides `nohup`.
    pub fn new(hangup: bool) -> io::Result<Self> {
        let third = if hangup {
            SignalKind::hangup()
        } else {
            SignalKind::terminate()
        };
        Ok(Self([
            signal(SignalKind::interrupt())?,
            signal(SignalKind::terminate())?,
            signal(third)?,
        ]))
    }

    /// Waits for one.
    pub async fn recv(&mut self) {
        let [interrupt, terminate, hangup] = &mut self.0;
        tokio::select! {
            _ = interrupt.recv() => {}
            _ = terminate.recv() => {}
            _ = hangup.recv() => {}
        }
    }
}
