//! `cargo xtask dist`: a tarball and a Debian package with the same files, or the Windows installer.
//!
//! Without `--target`, the packages need the C library of the machine that built them.

use std::{
    env::consts::{ARCH, OS},
    fs,
    path::{self, Path, PathBuf},
    process::ExitCode,
};

use anyhow::{Context as _, Result, bail};

use crate::{
    cross::{self, GLIBC, LINUX_ARM64, LINUX_X64, WINDOWS},
    run::{self, command, output, succeed},
    webapp,
};

const VERSION: &str = env!("CARGO_PKG_VERSION");
const PROGRAMS: [&str; 2] = ["ourspace", "git-remote-gittorrent"];
/// Files of the repository, and their places under `share`.
const FILES: [(&str, &str); 6] = [
    (
        "xtask/dist/ourspace.desktop",
        "applications/ourspace.desktop",
    ),
    (
        "crates/web/assets/mark.svg",
        "icons/hicolor/scalable/apps/ourspace.svg",
    ),
    ("README.md", "doc/ourspace/README.md"),
    ("CHANGELOG.md", "doc/ourspace/CHANGELOG.md"),
    ("LICENSE-MIT", "doc/ourspace/LICENSE-MIT"),
    ("LICENSE-APACHE", "doc/ourspace/LICENSE-APACHE"),
];
const COMPLETIONS: [(&str, &str); 3] = [
    ("bash", "bash-completion/completions/ourspace"),
    ("fish", "fish/vendor_completions.d/ourspace.fish"),
    ("zsh", "zsh/vendor-completions/_ourspace"),
];

/// Runs the task.
pub(crate) fn run(arguments: &[String]) -> Result<ExitCode> {
    let out = run::target_dir()?.join("packages");
    let packages = match arguments {
        [] => {
            let build = [
                "build",
                "--profile=dist",
                "--locked",
                "--features",
                "jemalloc",
            ];
            succeed(run::cargo().args(build))?;
            package(
                &run::target_dir()?.join("dist"),
                Some(&webapp::for_package()?),
                None,
                &out,
            )?
        }
        [flag, target] if flag == "--target" => for_target(target, &out)?,
        [folder] if !folder.starts_with('-') => {
            let app = std::env::var_os("OURSPACE_WEBAPP");
            package(
                &path::absolute(folder)?,
                app.as_ref().map(Path::new),
                None,
                &out,
            )?
        }
        _ => bail!("takes one folder, or --target TARGET"),
    };
    for package in packages {
        println!("{}", package.display());
    }
    Ok(ExitCode::SUCCESS)
}

/// Builds and packages the programs for a target.
pub(crate) fn for_target(target: &str, out: &Path) -> Result<Vec<PathBuf>> {
    match target {
        WINDOWS => Ok(vec![installer(&cross::build(target)?, out)?]),
        LINUX_X64 | LINUX_ARM64 => package(
            &cross::build(target)?,
            Some(&webapp::for_package()?),
            target.split('-').next(),
            out,
        ),
        _ => bail!("the targets are {LINUX_X64}, {LINUX_ARM64} and {WINDOWS}"),
    }
}

fn installer(programs: &Path, out: &Path) -> Result<PathBuf> {
    fs::create_dir_all(out)?;
    let work = tempfile::tempdir_in(out)?;
    let installer = out.join(format!("ourspace-{VERSION}-x86_64-windows.exe"));
    let programs = PROGRAMS
        .iter()
        .chain(&["ourspacew"])
        .map(|name| programs.join(format!("{name}.exe")));
    let others = ["LICENSE-MIT", "LICENSE-APACHE", "xtask/dist/ourspace.ico"];
    succeed(command("cp").args(programs).args(others).arg(work.path()))?;
    succeed(
        command("cp")
            .arg("-R")
            .arg(webapp::for_package()?)
            .arg(work.path().join("webapp")),
    )?;
    succeed(command("makensis").args([
        "-V2",
        &format!("-DVERSION={VERSION}"),
        &format!("-DFILES={}", work.path().display()),
        &format!("-DOUTPUT={}", installer.display()),
        "xtask/dist/installer.nsi",
    ]))?;
    Ok(installer)
}

/// Packages the programs of a folder, and the browser app, into `out`.
/// `cross` is the architecture of programs from
/// [`cross::build`]. The `.deb` is left out without Debian's tools.
pub(crate) fn package(
    programs: &Path,
    app: Option<&Path>,
    cross: Option<&str>,
    out: &Path,
) -> Result<Vec<PathBuf>> {
    fs::create_dir_all(out)?;
    let work = tempfile::tempdir_in(out)?;
    let name = format!("ourspace-{VERSION}-{}-{OS}", cross.unwrap_or(ARCH));
    // xz is slow, and only worth it for downloads.
    let extension = if cross.is_some() { "xz" } else { "gz" };
    let prefix = work.path().join(&name);
    let tarball = out.join(format!("{name}.tar.{extension}"));
    stage(programs, cross, &prefix)?;
    if let Some(app) = app {
        fs::create_dir_all(prefix.join("share/ourspace"))?;
        succeed(
            command("cp")
                .arg("-R")
                .arg(app)
                .arg(prefix.join("share/ourspace-webapp")),
        )?;
    }
    normalize_modes(&prefix)?;
    let owner = if OS == "linux" {
        ["--owner=0", "--group=0"]
    } else {
        ["--uid=0", "--gid=0"]
    };
    // ARM64's branch filter would need xz 5.4 to unpack.
    let xz_options = match cross {
        Some("x86_64") => "--x86 --lzma2=preset=9",
        _ => "-9",
    };
    succeed(
        command("tar")
            .args(owner)
            .arg("-caf")
            .arg(&tarball)
            .arg(&name)
            .env("XZ_OPT", xz_options)
            .current_dir(work.path()),
    )?;
    if run::find("dpkg-shlibdeps").is_none() {
        eprintln!("no .deb was built: install dpkg-dev for that");
        return Ok(vec![tarball]);
    }
    Ok(vec![tarball, deb(work.path(), &prefix, cross, out)?])
}

fn stage(programs: &Path, cross: Option<&str>, prefix: &Path) -> Result<()> {
    let bin = prefix.join("bin");
    let share = prefix.join("share");
    fs::create_dir_all(&bin)?;
    for name in PROGRAMS {
        match cross {
            Some(_) => drop(fs::copy(programs.join(name), bin.join(name))?),
            None => succeed(
                command("strip")
                    .arg("-o")
                    .arg(bin.join(name))
                    .arg(programs.join(name)),
            )?,
        }
    }
    if OS == "linux" {
        let unit = include_str!("../dist/ourspace-mirror.service");
        write(
            &prefix.join("lib/systemd/system/ourspace-mirror.service"),
            unit,
        )?;
        write(
            &prefix.join("lib/sysusers.d/ourspace.conf"),
            include_str!("../dist/sysusers.conf"),
        )?;
    }
    for (from, to) in FILES {
        write(
            &share.join(to),
            &fs::read_to_string(run::root().join(from)).context(from)?,
        )?;
    }
    let ourspace = || {
        let mut program = cross::emulated(&bin.join("ourspace"), cross.unwrap_or(ARCH))?;
        program.env("OURSPACE_HOME", prefix.join("unused"));
        anyhow::Ok(program)
    };
    for (shell, to) in COMPLETIONS {
        write(
            &share.join(to),
            &output(ourspace()?.args(["completions", shell]))?,
        )?;
    }
    let pages = share.join("man/man1");
    output(ourspace()?.arg("man").arg(&pages))?;
    succeed(command("gzip").arg("-9nr").arg(pages))
}

fn deb(work: &Path, prefix: &Path, cross: Option<&str>, out: &Path) -> Result<PathBuf> {
    // dpkg-shlibdeps insists on the layout of a source package.
    write(&work.join("debian/control"), "")?;
    let root = work.join("debian/ourspace");
    fs::create_dir_all(root.join("DEBIAN"))?;
    fs::rename(prefix, root.join("usr"))?;
    let programs = PROGRAMS.map(|name| root.join("usr/bin").join(name));
    let (libraries, architecture) = match cross {
        Some(name) => (
            format!("libc6 (>= {GLIBC})"),
            name.replace("x86_64", "amd64").replace("aarch64", "arm64"),
        ),
        None => (
            output(
                command("dpkg-shlibdeps")
                    .arg("-O")
                    .args(programs)
                    .current_dir(work),
            )?,
            output(command("dpkg").arg("--print-architecture"))?,
        ),
    };
    let libraries = libraries.trim().trim_start_matches("shlibs:Depends=");
    let architecture = architecture.trim();
    let size = output(command("du").arg("-sk").arg(&root))?;
    let size = size.split_whitespace().next().context("du gave no size")?;
    let control = format!(
        "Package: ourspace\nVersion: {VERSION}\nArchitecture: {architecture}\n\
         Maintainer: The OurSpace developers\nInstalled-Size: {size}\nDepends: {libraries}\n\
         Recommends: xdg-utils, libtoxcore2, libheif-examples, libheif-plugin-libde265\nSuggests: ffmpeg, git\n\
         Section: net\nPriority: optional\nDescription: social network without servers\n \
         Runs your own node, with a web app for your browser and your phone.\n"
    );
    write(&root.join("DEBIAN/control"), &control)?;
    let script = root.join("DEBIAN/postinst");
    write(&script, include_str!("../dist/postinst"))?;
    succeed(command("chmod").arg("+x").arg(script))?;
    normalize_modes(&root)?;
    let package = out.join(format!("ourspace_{VERSION}_{architecture}.deb"));
    let level = if cross.is_some() { "-z9" } else { "-z3" };
    output(
        command("dpkg-deb")
            .args(["--root-owner-group", "-Zxz", level, "--build"])
            .arg(root)
            .arg(&package),
    )?;
    Ok(package)
}

/// Makes the modes independent of the builder's umask.
fn normalize_modes(folder: &Path) -> Result<()> {
    succeed(command("chmod").args(["-R", "u=rwX,go=rX"]).arg(folder))
}

fn write(path: &Path, text: &str) -> Result<()> {
    fs::create_dir_all(path.parent().context("no folder")?)?;
    Ok(fs::write(path, text)?)
}
