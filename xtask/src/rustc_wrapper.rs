//! A `RUSTC_WRAPPER` that compiles test binaries without optimization.
//!
//! Cargo gives a package's tests the level of its library. For the packages that the `dev` profile
//! optimizes, that takes minutes more than it saves. Their integration tests still call the optimized
//! library. A wrapper changes no fingerprint, so the build stays shared with `cargo run`.

use std::{
    env,
    ffi::OsString,
    process::{Command, ExitCode},
};

use anyhow::{Context as _, Result};

/// Tells this program that Cargo runs it as a wrapper. Its value is the user's own wrapper, or empty.
const MARKER: &str = "OURSPACE_RUSTC_WRAPPER";

/// Makes a Cargo command use the wrapper, in front of one that the environment names, such as sccache.
pub(crate) fn apply(cargo: &mut Command) -> Result<()> {
    let program = env::current_exe().context("cannot find this program")?;
    let users = env::var_os("RUSTC_WRAPPER").or_else(|| env::var_os("CARGO_BUILD_RUSTC_WRAPPER"));
    cargo
        .env("RUSTC_WRAPPER", program)
        .env(MARKER, users.unwrap_or_default());
    Ok(())
}

/// Runs the compiler if this program was started as its wrapper.
pub(crate) fn run() -> Option<ExitCode> {
    let users = Some(env::var_os(MARKER)?).filter(|wrapper| !wrapper.is_empty());
    let mut arguments = users.into_iter().chain(env::args_os().skip(1));
    let mut rustc = Command::new(arguments.next()?);
    match rustc
        .args(unoptimized_if_test(arguments.collect()))
        .status()
    {
        Ok(status) if status.success() => return Some(ExitCode::SUCCESS),
        // The compiler has printed its errors, unless a signal ended it.
        Ok(status) if status.code().is_some() => {}
        Ok(status) => eprintln!("the compiler ended with {status}"),
        Err(error) => eprintln!("cannot start the compiler: {error}"),
    }
    Some(ExitCode::FAILURE)
}

fn unoptimized_if_test(mut arguments: Vec<OsString>) -> Vec<OsString> {
    let has = |prefix| {
        let mut texts = arguments.iter().filter_map(|one| one.to_str());
        texts.any(|text| text.starts_with(prefix))
    };
    if has("--test") && has("opt-level=") {
        // The last value counts. Level 0 would turn on debug assertions, which the profile turns off.
        arguments.extend(["-Copt-level=0", "-Cdebug-assertions=off"].map(OsString::from));
    }
    arguments
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_optimized_tests_are_changed() {
        let added = |text: &str| {
            let arguments: Vec<OsString> = text.split(' ').map(OsString::from).collect();
            unoptimized_if_test(arguments.clone()).split_off(arguments.len())
        };
        assert_eq!(added("lib.rs -C opt-level=z --test")[0], "-Copt-level=0");
        assert!(added("lib.rs -C opt-level=z").is_empty());
        assert!(added("lib.rs --test").is_empty());
    }
}
