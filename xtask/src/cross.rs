//! Compiling on Linux for other systems, and for old versions of glibc.

use std::{
    env,
    ffi::OsString,
    fs,
    path::{Path, PathBuf},
    process::Command,
};

use anyhow::{Context as _, Result};

use crate::{
    peers::{self, debian},
    run::{self, command, output, succeed},
};

pub(crate) const WINDOWS: &str = "x86_64-pc-windows-gnu";
pub(crate) const LINUX_X64: &str = "x86_64-unknown-linux-gnu";
pub(crate) const LINUX_ARM64: &str = "aarch64-unknown-linux-gnu";
pub(crate) const MACOS: &str = "aarch64-apple-darwin";
/// The oldest glibc that Rust supports, from 2012.
pub(crate) const GLIBC: &str = "2.17";

/// Builds the stripped programs, and returns their folder.
pub(crate) fn build(target: &str) -> Result<PathBuf> {
    let mut cargo = cargo("build", target)?;
    succeed(cargo.args(["--profile", "dist"]))?;
    Ok(run::target_dir()?.join(target).join("dist"))
}

/// A cargo command for the shipped packages, with the target's tools installed.
pub(crate) fn cargo(subcommand: &str, target: &str) -> Result<Command> {
    let mut cargo = if target == WINDOWS {
        debian::require(debian::MINGW)?;
        run::cargo()
    } else {
        let mut cargo = run::like_cargo("cargo-zigbuild");
        cargo.env("PATH", path_with_zig()?);
        cargo
    };
    cargo.args([
        subcommand,
        "--locked",
        "--features",
        "ourspace/jemalloc",
        "-p",
        "ourspace",
        "-p",
        "ourspace-platform",
        "--target",
    ]);
    match target.contains("linux") {
        true => cargo.arg(format!("{target}.{GLIBC}")),
        false => cargo.arg(target),
    };
    if target == LINUX_ARM64 {
        // jemalloc aborts on larger pages than it was built for: 16 KiB on a Raspberry Pi 5, 64 on some servers.
        cargo.env("JEMALLOC_SYS_WITH_LG_PAGE", "16");
    }
    if target == MACOS {
        // SQLite's cipher includes a header that Zig lacks, and uses it only on Linux.
        let headers = run::target_dir()?.join("macos-headers");
        fs::create_dir_all(headers.join("sys"))?;
        fs::write(headers.join("sys/syscall.h"), "")?;
        cargo.env(
            "CFLAGS_aarch64_apple_darwin",
            format!("-I{}", headers.display()),
        );
    }
    let rustlib = rustlib()?;
    let mut libraries = fs::read_dir(rustlib.join(target).join("lib"))
        .into_iter()
        .flatten()
        .flatten();
    if !libraries.any(|file| file.file_name().to_string_lossy().starts_with("libstd-")) {
        install_std_source(&rustlib, target)?;
        cargo.arg("-Zbuild-std").env("RUSTC_BOOTSTRAP", "1");
    }
    Ok(cargo)
}

/// Installs Zig, and returns a `PATH` that starts with it.
pub(crate) fn path_with_zig() -> Result<OsString> {
    let mut path = vec![peers::zig()?];
    path.extend(env::split_paths(&env::var_os("PATH").unwrap_or_default()));
    Ok(env::join_paths(path)?)
}

/// The toolchain's folder of libraries.
pub(crate) fn rustlib() -> Result<PathBuf> {
    let sysroot = output(command("rustc").args(["--print", "sysroot"]))?;
    Ok(Path::new(sysroot.trim()).join("lib/rustlib"))
}

/// Prepares the toolchain to compile its standard library, where rustup has not installed the target.
pub(crate) fn install_std_source(rustlib: &Path, target: &str) -> Result<()> {
    if !rustlib.join("src").exists() && run::find("micromamba").is_none() {
        succeed(command("rustup").args(["component", "add", "rust-src"]))?;
    }
    if !rustlib.join("src").exists() {
        let version = output(command("rustc").arg("--version"))?;
        let package = format!(
            "rust-src={}",
            version.split(' ').nth(1).context("no version")?
        );
        let work = tempfile::tempdir_in(rustlib)?;
        let create = "create -q -y --no-deps --override-channels -c conda-forge -p".split(' ');
        succeed(
            command("micromamba")
                .args(create)
                .arg(work.path().join("conda"))
                .arg(package),
        )?;
        fs::rename(
            work.path().join("conda/lib/rustlib/src"),
            rustlib.join("src"),
        )?;
    }
    for name in ["rsbegin", "rsend"] {
        let folder = rustlib.join(target).join("lib");
        let object = folder.join(format!("{name}.o"));
        if target == WINDOWS && !object.exists() {
            fs::create_dir_all(folder)?;
            let mut rustc = command("rustc");
            rustc
                .env("RUSTC_BOOTSTRAP", "1")
                .args(["--target", target, "--emit=obj", "-o"]);
            succeed(
                rustc
                    .arg(object)
                    .arg(rustlib.join(format!("src/rust/library/rtstartup/{name}.rs"))),
            )?;
        }
    }
    Ok(())
}

/// A command that runs a Linux program of any architecture.
pub(crate) fn emulated(program: &Path, architecture: &str) -> Result<Command> {
    if architecture == env::consts::ARCH {
        return Ok(command(program));
    }
    debian::require(debian::QEMU)?;
    let mut qemu = command(format!("qemu-{architecture}"));
    qemu.arg("-L")
        .arg(format!("/usr/{architecture}-linux-gnu"))
        .arg(program);
    Ok(qemu)
}
