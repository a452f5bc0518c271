//! `ourspacew`: runs a command or a service without a console, and shows its error in a dialog.

use std::{
    env,
    fs::{self, File},
    io,
    process::{Command, ExitCode, Stdio},
    thread,
    time::{Duration, Instant},
};

use super::{ffi, process::detach, service};
use crate::types::Autostart;

const RESTART_DELAY: Duration = Duration::from_secs(5);
/// The launcher gives up after this many failures in a row that each came within `HEALTHY`.
const ATTEMPTS: u32 = 3;
const HEALTHY: Duration = Duration::from_secs(60);

pub(crate) fn run() -> ExitCode {
    let arguments: Vec<_> = env::args_os().skip(1).collect();
    let result = match &arguments[..] {
        [option, name] if option == service::OPTION => supervise(&name.to_string_lossy()),
        [] => ourspace().and_then(|mut command| run_once(command.arg("open"))),
        _ => ourspace().and_then(|mut command| run_once(command.args(arguments))),
    };
    result
        .inspect_err(|error| ffi::show_error(&error.to_string()))
        .map_or(ExitCode::FAILURE, |()| ExitCode::SUCCESS)
}

fn ourspace() -> io::Result<Command> {
    let mut command = Command::new(env::current_exe()?.with_file_name("ourspace.exe"));
    detach(&mut command)
        .stdin(Stdio::null())
        .stdout(Stdio::null());
    Ok(command)
}

fn run_once(command: &mut Command) -> io::Result<()> {
    let output = command.output()?;
    output
        .status
        .success()
        .then_some(())
        .ok_or_else(|| last_error(&output.stderr))
}

/// Restarts the node after a crash, but not after `ourspace stop`.
fn supervise(name: &str) -> io::Result<()> {
    let path = service::path(name)?;
    let service: Autostart = serde_json::from_slice(&fs::read(&path)?)?;
    let log = path.with_extension("log");
    let mut command = ourspace()?;
    let mut failures = 0;
    command
        .args(service.command.iter().skip(1))
        .envs(service.environment)
        .stderr(File::create(&log)?);
    loop {
        let start = Instant::now();
        if command.status()?.success() {
            return Ok(());
        }
        failures = if start.elapsed() < HEALTHY {
            failures + 1
        } else {
            0
        };
        if failures == ATTEMPTS {
            return Err(last_error(&fs::read(log)?));
        }
        thread::sleep(RESTART_DELAY);
    }
}

fn last_error(log: &[u8]) -> io::Error {
    let log = String::from_utf8_lossy(log);
    io::Error::other(
        log.rsplit_once("error: ")
            .map_or("OurSpace stopped unexpectedly.", |(_, cause)| cause.trim()),
    )
}
