//! The `ourspace` binary: the command line. The node that `run` starts is in `ourspace_daemon`.
//!
//! ```text
//! cli      argument parsing, commands, prompts and output
//! failure  error messages and exit codes
//! log      logging to standard error
//! ```
//!
//! Each command has a module in `cli::commands`; this file only parses arguments and dispatches.
//! Only this crate prompts on the terminal.

mod cli;
mod failure;
mod log;

use std::{env, io, process::ExitCode};

use clap::{CommandFactory as _, Parser as _, error::ErrorKind};

use crate::{
    cli::{commands::Arguments, context::Context},
    failure::Failure,
};

/// Uses jemalloc because, after an initial sync of many feeds, glibc's allocator holds a third more
/// memory than is in use.
#[cfg(all(feature = "jemalloc", target_os = "linux", target_env = "gnu"))]
#[global_allocator]
static MEMORY: tikv_jemallocator::Jemalloc = tikv_jemallocator::Jemalloc;

fn main() -> ExitCode {
    if env::args_os().skip(1).eq([ourspace_tox::helper::ARGUMENT]) {
        return match ourspace_tox::helper::run() {
            Err(error) if error.kind() != io::ErrorKind::BrokenPipe => {
                Failure::from(error).report(false)
            }
            _ => ExitCode::SUCCESS,
        };
    }
    if env::args_os().skip(1).eq([ourspace_tor::helper::ARGUMENT]) {
        log::begin_if_requested();
        return ourspace_tor::helper::run().map_or(ExitCode::FAILURE, |()| ExitCode::SUCCESS);
    }
    if env::args_os()
        .nth(1)
        .is_some_and(|first| first == cli::git_remote::ARGUMENT)
    {
        log::begin();
        allow_sockets();
        return cli::git_remote::run()
            .map_or_else(|failure| failure.report(false), |()| ExitCode::SUCCESS);
    }
    let arguments = match Arguments::try_parse() {
        Ok(arguments) => arguments,
        Err(error) if cli::hints::is_full_help(&error) => return print_help(&error),
        Err(error)
            if error.use_stderr()
                && let Some(hint) =
                    cli::hints::for_refused(&Vec::from_iter(env::args_os().skip(1))) =>
        {
            return Failure::usage(hint).report(asks_for_json());
        }
        // Parsing failed, so look for `--json` in the raw arguments.
        Err(error) if error.use_stderr() && asks_for_json() => {
            return Failure::arguments(&error).report(true);
        }
        Err(error) if error.kind() == ErrorKind::DisplayHelp => return print_help(&error),
        // The version, and errors in clap's own layout.
        Err(error) => error.exit(),
    };
    log::begin();
    allow_sockets();
    let json = arguments.global.json;
    let done =
        Context::new(&arguments.global).and_then(|context| cli::commands::run(arguments, &context));
    done.unwrap_or_else(|failure| failure.report(json))
}

fn print_help(requested: &clap::Error) -> ExitCode {
    let arguments: Vec<_> = env::args_os().skip(1).collect();
    let Some(help) = cli::help::of_program(Arguments::command(), &arguments) else {
        requested.exit()
    };
    // Printed by clap, which decides whether the terminal gets colors.
    let mut program = Arguments::command().override_help(help);
    match program.print_help() {
        Err(error) if error.kind() != io::ErrorKind::BrokenPipe => ExitCode::FAILURE,
        _ => ExitCode::SUCCESS,
    }
}

/// Raises the open file limit from its default of 256 or 1,024: hundreds of follows need as many
/// connections.
fn allow_sockets() {
    const WANTED: u64 = 8_192;
    if let Err(error) = ourspace_platform::process::allow_open_files(WANTED) {
        tracing::debug!(%error, "could not raise the open file limit");
    }
}

/// Whether `--json` appears before any `--`.
fn asks_for_json() -> bool {
    env::args_os()
        .skip(1)
        .take_while(|argument| argument != "--")
        .any(|argument| argument == "--json")
}
