//! `cargo xtask dist`: a tarball and a Debian package for this machine's architecture.
//!
//! Both hold the same `bin` and `share` folders. They need at least the C library that they were
//! built against, so build them on the oldest system to be supported.

use std::{
    env::consts::{ARCH, OS},
    fs,
    path::{self, Path, PathBuf},
    process::ExitCode,
};

use anyhow::{Context as _, Result, bail};
use cargo_metadata::MetadataCommand;

use crate::run::{self, command, output, succeed};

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
    let metadata = MetadataCommand::new()
        .current_dir(run::root())
        .no_deps()
        .exec()?;
    let target = metadata.target_directory.as_std_path();
    let programs = match arguments {
        [] => {
            succeed(run::cargo().args(["build", "--release", "--locked"]))?;
            target.join("release")
        }
        [folder] => path::absolute(folder)?,
        _ => bail!("takes at most one folder"),
    };
    for package in package(&programs, &target.join("packages"))? {
        println!("{}", package.display());
    }
    Ok(ExitCode::SUCCESS)
}

/// Packages the programs of a folder into `out`. The `.deb` is left out without Debian's tools.
pub(crate) fn package(programs: &Path, out: &Path) -> Result<Vec<PathBuf>> {
    fs::create_dir_all(out)?;
    let (work, name) = (
        tempfile::tempdir_in(out)?,
        format!("ourspace-{VERSION}-{ARCH}-{OS}"),
    );
    let (prefix, tarball) = (work.path().join(&name), out.join(format!("{name}.tar.gz")));
    stage(programs, &prefix)?;
    normalize_modes(&prefix)?;
    succeed(
        command("tar")
            .args(["--owner=0", "--group=0", "-czf"])
            .arg(&tarball)
            .arg(&name)
            .current_dir(work.path()),
    )?;
    if run::find("dpkg-shlibdeps").is_none() {
        eprintln!("no .deb was built: install dpkg-dev for that");
        return Ok(vec![tarball]);
    }
    Ok(vec![tarball, deb(work.path(), &prefix, out)?])
}

fn stage(programs: &Path, prefix: &Path) -> Result<()> {
    let (bin, share) = (prefix.join("bin"), prefix.join("share"));
    fs::create_dir_all(&bin)?;
    for name in PROGRAMS {
        succeed(
            command("strip")
                .arg("-o")
                .arg(bin.join(name))
                .arg(programs.join(name)),
        )?;
    }
    for (from, to) in FILES {
        write(
            &share.join(to),
            &fs::read_to_string(run::root().join(from)).context(from)?,
        )?;
    }
    let ourspace = || {
        let mut program = command(bin.join("ourspace"));
        program.env("OURSPACE_HOME", prefix.join("unused"));
        program
    };
    for (shell, to) in COMPLETIONS {
        write(
            &share.join(to),
            &output(ourspace().args(["completions", shell]))?,
        )?;
    }
    let pages = share.join("man/man1");
    output(ourspace().arg("man").arg(&pages))?;
    succeed(command("gzip").arg("-9nr").arg(pages))
}

fn deb(work: &Path, prefix: &Path, out: &Path) -> Result<PathBuf> {
    // dpkg-shlibdeps insists on the layout of a source package.
    write(&work.join("debian/control"), "")?;
    let root = work.join("debian/ourspace");
    fs::create_dir_all(root.join("DEBIAN"))?;
    fs::rename(prefix, root.join("usr"))?;
    let programs = PROGRAMS.map(|name| root.join("usr/bin").join(name));
    let libraries = output(
        command("dpkg-shlibdeps")
            .arg("-O")
            .args(programs)
            .current_dir(work),
    )?;
    let libraries = libraries.trim().trim_start_matches("shlibs:Depends=");
    let architecture = output(command("dpkg").arg("--print-architecture"))?;
    let architecture = architecture.trim();
    let size = output(command("du").arg("-sk").arg(&root))?;
    let size = size.split_whitespace().next().context("du gave no size")?;
    let control = format!(
        "Package: ourspace\nVersion: {VERSION}\nArchitecture: {architecture}\n\
         Maintainer: The OurSpace developers\nInstalled-Size: {size}\nDepends: {libraries}\n\
         Recommends: xdg-utils, libtoxcore2, libheif-examples\nSuggests: ffmpeg, git\n\
         Section: net\nPriority: optional\nDescription: social network without servers\n \
         Runs your own node, with a web app for your browser and your phone.\n"
    );
    write(&root.join("DEBIAN/control"), &control)?;
    normalize_modes(&root)?;
    let package = out.join(format!("ourspace_{VERSION}_{architecture}.deb"));
    output(
        command("dpkg-deb")
            .args(["--root-owner-group", "-z3", "--build"])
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
