//! `cargo xtask platforms [STEP...]`: builds the packages for other systems, and tests them under Wine
//! and qemu, and in browsers. It takes too long for CI.

use std::process::ExitCode;

use anyhow::{Result, bail, ensure};

use crate::{
    cross::{self, LINUX_ARM64, LINUX_X64, MACOS, WINDOWS},
    dist,
    nextest::{self, Nextest},
    peers::{Peers, Tier, conda, debian},
    run::{self, command, succeed},
    webapp,
};

const STEPS: [&str; 7] = [
    "workflow", "ntfy", "webapp", "macos", "windows", "arm64", "x86_64",
];

/// Runs the task.
pub(crate) fn run(arguments: &[String]) -> Result<ExitCode> {
    if let Some(unknown) = arguments.iter().find(|one| !STEPS.contains(&one.as_str())) {
        bail!(
            "there is no step {unknown}; the steps are {}",
            STEPS.join(", ")
        );
    }
    let out = run::target_dir()?.join("packages");
    for step in STEPS
        .into_iter()
        .filter(|step| arguments.is_empty() || arguments.iter().any(|one| one == step))
    {
        println!("\n== {step}");
        let subject = match step {
            "workflow" => {
                succeed(&mut command(conda::platform_tools()?.join("actionlint")))?;
                continue;
            }
            "webapp" => {
                webapp::test()?;
                continue;
            }
            "macos" => {
                succeed(&mut cross::cargo("check", MACOS)?)?;
                continue;
            }
            "ntfy" => conda::platform_tools()?.join("ntfy"),
            "windows" => {
                debian::require(debian::WINE)?;
                dist::for_target(WINDOWS, &out)?.remove(0)
            }
            "arm64" => dist::for_target(LINUX_ARM64, &out)?.remove(0),
            _ => dist::for_target(LINUX_X64, &out)?.remove(0),
        };
        let mut tests = Nextest::find_or_build()?.run("platforms");
        Peers::install(Tier::Full)?.lend(&mut tests)?;
        tests
            .args(["-E", &format!("test(/^platforms::\\w+::{step}_/)")])
            .env("OURSPACE_SUBJECT", subject);
        let counts = nextest::run_counted(&mut tests, "platforms")?;
        ensure!(
            counts.failed == 0 && counts.passed > 0,
            "the tests of {step} failed"
        );
    }
    Ok(ExitCode::SUCCESS)
}
