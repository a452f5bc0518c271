//! Helpers for running cargo and other programs.

use std::{
    ffi::OsStr,
    path::{Path, PathBuf},
    process::{Command, Stdio},
};

use anyhow::{Context as _, Result, bail};

/// The root of the workspace.
pub(crate) fn root() -> PathBuf {
    let own = Path::new(env!("CARGO_MANIFEST_DIR"));
    own.parent().unwrap_or(own).to_path_buf()
}

/// Cargo's target directory.
pub(crate) fn target_dir() -> Result<PathBuf> {
    let metadata = cargo_metadata::MetadataCommand::new()
        .current_dir(root())
        .no_deps()
        .exec()?;
    Ok(metadata.target_directory.into())
}

/// A command that runs in the workspace root with null stdin.
pub(crate) fn command(program: impl AsRef<OsStr>) -> Command {
    let mut command = Command::new(program);
    command.current_dir(root()).stdin(Stdio::null());
    command
}

/// The cargo that started xtask, without the package variables that it set.
pub(crate) fn cargo() -> Command {
    like_cargo(std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()))
}

/// A command with the same cleaned environment as `cargo`.
pub(crate) fn like_cargo(program: impl AsRef<OsStr>) -> Command {
    let mut cargo = command(program);
    // Tests and benchmarks must not fill the user's keyring.
    cargo.env("OURSPACE_KEYRING", "off");
    // Otherwise each command would spend a second on the password.
    cargo.env("OURSPACE_ENCRYPTION", "off");
    let own = std::env::vars_os().map(|(name, _)| name).filter(|name| {
        let name = name.to_string_lossy();
        name.starts_with("CARGO_PKG_") || name.starts_with("CARGO_MANIFEST_")
    });
    for name in own {
        cargo.env_remove(name);
    }
    cargo
}

/// Runs a command to completion and checks its exit status.
pub(crate) fn succeed(command: &mut Command) -> Result<()> {
    let status = command
        .status()
        .with_context(|| format!("cannot start {}", words(command)))?;
    if !status.success() {
        bail!("{} failed: {status}", words(command));
    }
    Ok(())
}

/// Runs a command and returns its stdout. On failure, the error includes its stderr.
pub(crate) fn output(command: &mut Command) -> Result<String> {
    let output = command
        .output()
        .with_context(|| format!("cannot start {}", words(command)))?;
    if !output.status.success() {
        let message = String::from_utf8_lossy(&output.stderr);
        bail!("{} failed: {}\n{message}", words(command), output.status);
    }
    String::from_utf8(output.stdout).context("its output is not text")
}

/// Runs an installer without showing its output. On failure, the error is the one line of it that
/// names the cause.
pub(crate) fn quietly(command: &mut Command) -> Result<()> {
    let output = command
        .output()
        .with_context(|| format!("cannot start {}", words(command)))?;
    if !output.status.success() {
        let text = [output.stderr, output.stdout].join(&b'\n');
        let text = String::from_utf8_lossy(&text);
        let program = Path::new(command.get_program())
            .file_name()
            .unwrap_or_default();
        match cause(&text) {
            Some(line) => bail!("{}: {line}", program.display()),
            None => bail!("{} failed: {}", words(command), output.status),
        }
    }
    Ok(())
}

/// The first line that tells of a failed connection, or else of any error, or else the last.
fn cause(output: &str) -> Option<&str> {
    let lines = || {
        output
            .lines()
            .map(str::trim)
            .filter(|line| !line.is_empty())
    };
    let with = |words: &[&str]| {
        lines().find(|line| words.iter().any(|word| line.to_lowercase().contains(word)))
    };
    with(&["connect", "resolv", "timed out", "failed to fetch"])
        .or_else(|| with(&["error", "critical"]))
        .or_else(|| lines().next_back())
}

/// Formats the program and its first arguments as a command line.
fn words(command: &Command) -> String {
    let mut words = vec![command.get_program()];
    words.extend(command.get_args().take(6));
    let words: Vec<_> = words.iter().map(|word| word.to_string_lossy()).collect();
    words.join(" ")
}

/// Finds a program on `PATH`.
pub(crate) fn find(program: &str) -> Option<PathBuf> {
    let path = std::env::var_os("PATH")?;
    std::env::split_paths(&path)
        .map(|folder| folder.join(program))
        .find(|file| file.is_file())
}

/// Builds a program from crates.io into the cache, unless it is there, and returns its path.
pub(crate) fn cargo_tool(name: &str, version: &str) -> Result<PathBuf> {
    let folder = cache()?.join(format!("{name}-{version}"));
    let program = folder.join("bin").join(name);
    if !program.exists() {
        println!(
            "building {name} {version} into {} (once, some minutes)",
            folder.display()
        );
        let mut install = cargo();
        install
            .args(["install", "--quiet", "--locked", "--root"])
            .arg(&folder)
            .arg(format!("{name}@{version}"));
        succeed(&mut install)?;
    }
    Ok(program)
}

/// The persistent cache directory, outside the clone.
pub(crate) fn cache() -> Result<PathBuf> {
    let named = std::env::var_os("XDG_CACHE_HOME").filter(|name| !name.is_empty());
    let folder = match named {
        Some(folder) => PathBuf::from(folder),
        None => std::env::home_dir()
            .context("no home directory: set XDG_CACHE_HOME to a folder for caches")?
            .join(".cache"),
    };
    Ok(folder.join("ourspace"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn failure(script: &str) -> String {
        let error = quietly(command("sh").args(["-c", script])).unwrap_err();
        format!("{error:#}")
    }

    #[test]
    fn a_failed_installer_is_reported_in_one_line() {
        quietly(command("sh").args(["-c", "echo error >&2"])).unwrap();
        assert_eq!(
            failure(
                "printf 'error code 7\\nerror connect ECONNREFUSED\\nsee the log\\n' >&2; exit 1"
            ),
            "sh: error connect ECONNREFUSED"
        );
        assert_eq!(
            failure("echo collecting; echo 'ERROR: no version 9'; echo bye; exit 1"),
            "sh: ERROR: no version 9"
        );
        assert_eq!(failure("echo one; echo two; exit 1"), "sh: two");
    }
}
