//! Development tasks: `cargo xtask test`, `ci`, `tidy`, `bench` and more.
//!
//! The single entry point for contributors and CI. It is not shipped, and no crate may depend
//! on it.

#![expect(
    clippy::print_stdout,
    clippy::print_stderr,
    reason = "a program that people read while it runs"
)]

mod bench;
mod ci;
mod cross;
mod dist;
mod fuzz;
mod host;
mod junit;
mod mutants;
mod nextest;
mod peers;
#[cfg(test)]
mod peers_dist_slow;
#[cfg(test)]
mod peers_linters_slow;
#[cfg(test)]
mod peers_webapp;
mod platforms;
mod run;
mod rustc_wrapper;
mod scripts;
mod soak;
mod test;
mod tidy;
mod webapp;

use std::process::ExitCode;

use anyhow::Result;

/// A subcommand and its help text.
struct Task {
    name: &'static str,
    arguments: &'static str,
    about: &'static str,
    run: fn(&[String]) -> Result<ExitCode>,
}

const TASKS: &[Task] = &[
    Task {
        name: "test",
        arguments: "[--quick | --full] [--no-peers] [--overflow-checks] [FILTER...]",
        about: "install third-party programs and run the tests (--no-peers: only those that need none)",
        run: test::run,
    },
    Task {
        name: "ci",
        arguments: "[--full]",
        about: "format, tidy, lints, then `test`: the gate for every change (--full: docs and all tests)",
        run: ci::run,
    },
    Task {
        name: "tidy",
        arguments: "",
        about: "check project rules: dependencies, sockets, lengths, cycles, links",
        run: tidy::run,
    },
    Task {
        name: "scripts",
        arguments: "",
        about: "lint and type-check Python and JavaScript",
        run: scripts::run,
    },
    Task {
        name: "dist",
        arguments: "[--target TARGET | FOLDER]",
        about: "build a tarball and a .deb, or the Windows installer, or package the programs in FOLDER",
        run: dist::run,
    },
    Task {
        name: "webapp",
        arguments: "[--profile]",
        about: "build the browser app in target/webapp, and print its hash; --profile first finds the code that loads early",
        run: webapp::run,
    },
    Task {
        name: "platforms",
        arguments: "[STEP...]",
        about: "build for Windows, ARM64, old Linux and browsers, test there, and check macOS",
        run: platforms::run,
    },
    Task {
        name: "peers",
        arguments: "",
        about: "install the real peers and print their folder",
        run: peers::run,
    },
    Task {
        name: "bench",
        arguments: "[--dev] [NAME...]",
        about: "run the benches beside their peers (--dev: on the build of `cargo run`)",
        run: bench::run,
    },
    Task {
        name: "fuzz",
        arguments: "TARGET [--seconds N]",
        about: "look for bytes that break a parser, guided by coverage",
        run: fuzz::run,
    },
    Task {
        name: "mutants",
        arguments: "[OPTION...]",
        about: "check that tests notice bugs in encryption and verification, with cargo-mutants",
        run: mutants::run,
    },
    Task {
        name: "soak",
        arguments: "",
        about: "kill the store a thousand times; exchange large trees with Kubo and Helia",
        run: soak::run,
    },
];

/// Exit code for a usage error.
const USAGE: u8 = 2;

fn main() -> ExitCode {
    if let Some(code) = rustc_wrapper::run() {
        return code;
    }
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let Some((name, rest)) = arguments.split_first() else {
        return usage();
    };
    let Some(task) = TASKS.iter().find(|task| task.name == name) else {
        return usage();
    };
    match (task.run)(rest) {
        Ok(code) => code,
        Err(error) => {
            eprintln!("xtask {name}: {error:#}");
            ExitCode::FAILURE
        }
    }
}

fn usage() -> ExitCode {
    for task in TASKS {
        let call = format!("cargo xtask {} {}", task.name, task.arguments);
        eprintln!("{call:<48} {}", task.about);
    }
    ExitCode::from(USAGE)
}

/// Rejects arguments to a task that takes none.
fn no_arguments(arguments: &[String]) -> Result<()> {
    anyhow::ensure!(arguments.is_empty(), "takes no arguments: {arguments:?}");
    Ok(())
}
