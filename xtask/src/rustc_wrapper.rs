//! A `RUSTC_WRAPPER` that makes test binaries quick to build and to start.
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
    let arguments = Vec::from_iter(arguments);
    match rustc
        .args(&arguments)
        .args(extra_flags(&arguments))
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

/// The flags to add to a call of the compiler. The last value of an option counts.
fn extra_flags(arguments: &[OsString]) -> Vec<&'static str> {
    let has = |prefix| {
        let mut texts = arguments.iter().filter_map(|one| one.to_str());
        texts.any(|text| text.starts_with(prefix))
    };
    let has_pair = |pair: [&str; 2]| arguments.windows(2).any(|two| two == pair);
    // Overflow checks make a build of its own, which only tests run.
    let is_for_tests = |pair| has("--test") || has("overflow-checks=on") && has_pair(pair);
    let mut flags = Vec::new();
    if is_for_tests(["--crate-name", "ourspace_web"]) && has("opt-level=") {
        // Level 0 would turn on debug assertions, which the profile turns off.
        flags.extend(["-Copt-level=0", "-Cdebug-assertions=off"]);
    } else if has("opt-level=2")
        && ["ourspace_protocol", "ourspace_store"]
            .iter()
            .any(|name| is_for_tests(["--crate-name", name]))
    {
        flags.push("-Copt-level=z");
    }
    if is_for_tests(["--crate-type", "bin"]) && cfg!(target_os = "linux") {
        // A position-independent executable applies 600,000 relocations at every start.
        flags.push("-Crelocation-model=static");
    }
    flags
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_tests_alone_run_is_changed() {
        let added = |text: &str| extra_flags(&Vec::from_iter(text.split(' ').map(OsString::from)));
        assert_eq!(added("lib.rs -C opt-level=z --test")[0], "-Copt-level=0");
        assert!(!added("lib.rs --test").contains(&"-Copt-level=0"));
        let web = "--crate-name ourspace_web -C opt-level=z";
        assert!(added(web).is_empty() && added("--crate-type bin").is_empty());
        assert_eq!(
            added(&format!("{web} -C overflow-checks=on"))[0],
            "-Copt-level=0"
        );
    }
}
