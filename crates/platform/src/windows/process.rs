//! This process and its children.

pub use std::process::id;
use std::{
    fs::File,
    io,
    os::windows::{io::AsHandle as _, process::CommandExt as _},
    path::Path,
    process::{self, Command},
    time::Duration,
};

use tokio::signal::windows::{CtrlBreak, CtrlC, CtrlClose, ctrl_break, ctrl_c, ctrl_close};
use windows_sys::Win32::System::Threading::CREATE_NO_WINDOW;

pub use super::ffi::{lower_thread_priority, terminate};

/// Gives a child a console without a window, which neither Ctrl-C nor closing the terminal reaches.
pub fn detach(command: &mut Command) -> &mut Command {
    super::ffi::stop_inheriting_stdio();
    command.creation_flags(CREATE_NO_WINDOW)
}

/// Runs a command and exits with its status. Locks stay held, so release them first.
pub fn replace(command: &mut Command) -> io::Error {
    match command.status() {
        Ok(status) => process::exit(status.code().unwrap_or(1)),
        Err(error) => error,
    }
}

/// Runs a command line of the user's, such as `EDITOR`, on a file.
#[must_use]
pub fn shell(line: &str, file: &Path) -> Command {
    let mut command = Command::new("cmd");
    command
        .raw_arg(format!(r#"/d /s /c "{line} "%OURSPACE_FILE%"""#))
        .env("OURSPACE_FILE", file);
    command
}

/// The standard output without its line buffer.
pub fn raw_stdout() -> io::Result<File> {
    Ok(io::stdout().as_handle().try_clone_to_owned()?.into())
}

/// Does nothing: Windows allows millions.
pub fn allow_open_files(_wanted: u64) -> io::Result<()> {
    Ok(())
}

/// The CPU time of this thread, in steps of about 16 ms.
#[must_use]
pub fn thread_time() -> Duration {
    cpu_time::ThreadTime::try_now().map_or(Duration::ZERO, |time| time.as_duration())
}

/// Ctrl-C, Ctrl-Break and the closing of the console.
#[derive(Debug)]
pub struct StopSignals(CtrlC, CtrlBreak, CtrlClose);

impl StopSignals {
    /// Starts to catch them, inside a runtime.
    pub fn new(_hangup: bool) -> io::Result<Self> {
        Ok(Self(ctrl_c()?, ctrl_break()?, ctrl_close()?))
    }

    /// Waits for one.
    pub async fn recv(&mut self) {
        tokio::select! {
            _ = self.0.recv() => {}
            _ = self.1.recv() => {}
            _ = self.2.recv() => {}
        }
    }
}
