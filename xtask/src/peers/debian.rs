//! Peers from Debian. Debian replaces versions in place, so this pins minimum versions and reports
//! the installed ones.

use std::{path::Path, process::Command};

use anyhow::{Context as _, Result, bail};

use super::Tier;
use crate::{host, run};

/// Download size and disk usage of a fresh install.
pub(super) const SIZE: &str = "330 MB download, 1.1 GB on disk";

/// Where Debian puts `dnsmasq` and `nft`. Only root has it on `PATH`.
pub(super) const SBIN: &str = "/usr/sbin";

/// How to detect a package, however it was installed.
enum Sign {
    Program(&'static str),
    File(&'static str),
    PythonModules(&'static str),
}

pub(crate) struct Package {
    name: &'static str,
    /// The oldest version that the tests are known to pass with.
    least: &'static str,
    sign: Sign,
}

pub(super) const fn program(
    name: &'static str,
    least: &'static str,
    program: &'static str,
) -> Package {
    Package {
        name,
        least,
        sign: Sign::Program(program),
    }
}

const PACKAGES: &[Package] = &[
    program("aria2", "1.36", "aria2c"),
    program("caddy", "2.6", "caddy"),
    program("chromium-headless-shell", "132", "chromium-headless-shell"),
    program("coturn", "4.6", "turnserver"),
    program("curl", "7.74", "curl"),
    program("dbus-bin", "1.14", "dbus-send"),
    program("dbus-daemon", "1.14", "dbus-daemon"),
    program("dnsmasq-base", "2.85", "dnsmasq"),
    program("faketime", "0.9", "faketime"),
    program("ffmpeg", "5.1", "ffmpeg"),
    program("git", "2.30", "git"),
    program("gnome-keyring", "42", "gnome-keyring-daemon"),
    program("iproute2", "6", "ip"),
    program("libheif-examples", "1.15", "heif-enc"),
    program("libimage-exiftool-perl", "12.57", "exiftool"),
    program("libsecret-tools", "0.20", "secret-tool"),
    program("newsboat", "2.21", "newsboat"),
    program("nftables", "1.0", "nft"),
    program("nodejs", "18", "node"),
    program("npm", "9", "npm"),
    program("pebble", "2.4", "pebble"),
    program("procps", "3.3", "pkill"),
    program("python3", "3.11", "python3"),
    program("strace", "6", "strace"),
    program("tinyproxy-bin", "1.11", "tinyproxy"),
    program("tmux", "3", "tmux"),
    program("tor", "0.4.8", "tor"),
    // These depend on libtoxcore2.
    program("toxcore-utils", "0.2.18", "tox-bootstrapd"),
    program("toxic", "0.11", "toxic"),
    program("xsltproc", "1.1", "xsltproc"),
    Package {
        name: "python3-venv",
        least: "3.11",
        sign: Sign::PythonModules("venv, ensurepip"),
    },
    Package {
        name: "fonts-noto-core",
        least: "20201225",
        sign: Sign::File("/usr/share/fonts/truetype/noto/NotoSansArabic-Regular.ttf"),
    },
    Package {
        name: "fonts-noto-color-emoji",
        least: "2",
        sign: Sign::File("/usr/share/fonts/truetype/noto/NotoColorEmoji.ttf"),
    },
];

/// What only the tests of `--full` need.
const FULL: &[Package] = &[
    program("chromium", "130", "chromium"),
    program("desktop-file-utils", "0.26", "desktop-file-validate"),
    program("dpkg-dev", "1.20", "dpkg-shlibdeps"),
    program("firefox-esr", "128", "firefox-esr"),
    program("gpodder", "3.11", "gpo"),
    program("hugo", "0.111", "hugo"),
    program("jekyll", "4.3", "jekyll"),
    program("keepassxc", "2.7", "keepassxc"),
    program("xdotool", "3", "xdotool"),
    program("xvfb", "21", "Xvfb"),
    program("systemd", "247", "systemctl"),
    program("xz-utils", "5", "xz"),
];

/// What only benchmarks need.
pub(crate) const BENCHMARKS: &[Package] = &[
    program("age", "1.1", "age"),
    program("nginx", "1.22", "nginx"),
    program("openssl", "3", "openssl"),
    program("wrk", "4.1", "wrk"),
    Package {
        name: "fortunes",
        least: "1",
        sign: Sign::File("/usr/share/games/fortunes/literature"),
    },
];

/// What runs the browser app in WebKit.
pub(crate) const WEBKIT: &[Package] = &[
    program("xvfb", "21", "Xvfb"),
    Package {
        name: "gir1.2-webkit2-4.1",
        least: "2.50",
        sign: Sign::File("/usr/share/doc/gir1.2-webkit2-4.1"),
    },
    Package {
        name: "python3-gi",
        least: "3.42",
        sign: Sign::File("/usr/lib/python3/dist-packages/gi/__init__.py"),
    },
];

/// What builds the Windows installer, what runs it, and what runs ARM64 programs.
pub(crate) const MINGW: &[Package] = &[
    program("gcc-mingw-w64-x86-64-win32", "12", "x86_64-w64-mingw32-gcc"),
    program("nasm", "2.16", "nasm"),
    program("nsis", "3.08", "makensis"),
];
pub(crate) const WINE: &[Package] = &[
    program("wine", "8", "wine"),
    Package {
        name: "wine64",
        least: "8",
        sign: Sign::File("/usr/lib/wine/wine64"),
    },
];
pub(crate) const QEMU: &[Package] = &[
    program("qemu-user", "7.2", "qemu-aarch64"),
    Package {
        name: "libc6-arm64-cross",
        least: "2.17",
        sign: Sign::File("/usr/aarch64-linux-gnu/lib/libc.so.6"),
    },
];

impl Package {
    fn is_there(&self) -> bool {
        match self.sign {
            Sign::Program(name) => {
                run::find(name).is_some() || Path::new(SBIN).join(name).is_file()
            }
            Sign::File(path) => Path::new(path).exists(),
            Sign::PythonModules(names) => {
                let mut python = run::command("python3");
                python.args(["-c", &format!("import {names}")]);
                python.output().is_ok_and(|output| output.status.success())
            }
        }
    }
}

/// The packages of a tier's tests.
fn packages(tier: Tier) -> impl Iterator<Item = &'static Package> + Clone {
    let more = if tier == Tier::Full { FULL } else { &[] };
    PACKAGES.iter().chain(more)
}

/// Installs the packages of the tests.
pub(super) fn install(tier: Tier) -> Result<()> {
    require(packages(tier))?;
    refuse_old(tier)
}

/// Why the packages of the tests cannot be installed, and what to do; `None` if they can, or are.
pub(crate) fn obstacle(tier: Tier) -> Result<Option<String>> {
    obstacle_to(&absent(packages(tier)))
}

fn obstacle_to(absent: &[&str]) -> Result<Option<String>> {
    let names = absent.join(" ");
    Ok(if absent.is_empty() {
        None
    } else if run::find("apt-get").is_none() {
        Some(format!("install what Debian calls {names}"))
    } else if !host::is_root()? {
        let install = format!("apt-get install -y --no-install-recommends {names}");
        Some(format!(
            "installing them needs root; run `sudo sh -c 'apt-get update && {install}'` once"
        ))
    } else {
        None
    })
}

/// Installs missing packages, or fails with their names and installation instructions.
pub(crate) fn require<'p>(packages: impl IntoIterator<Item = &'p Package> + Clone) -> Result<()> {
    let absent = absent(packages.clone());
    if absent.is_empty() {
        return Ok(());
    }
    if let Some(obstacle) = obstacle_to(&absent)? {
        bail!("programs are missing: {obstacle}");
    }
    let names = absent.join(" ");
    println!("installing from Debian: {names}");
    run::quietly(apt().args(["-qq", "update"]))
        .context("cannot download Debian's package lists")?;
    let mut install = apt();
    install.args(["-qq", "install", "-y", "--no-install-recommends"]);
    run::quietly(install.args(&absent)).context("cannot install Debian's packages")?;
    let absent = self::absent(packages);
    if !absent.is_empty() {
        bail!("installed, but still absent: {}", absent.join(" "));
    }
    Ok(())
}

fn apt() -> Command {
    let mut apt = run::command("apt-get");
    apt.env("DEBIAN_FRONTEND", "noninteractive");
    apt
}

fn absent<'p>(packages: impl IntoIterator<Item = &'p Package>) -> Vec<&'static str> {
    let absent = packages.into_iter().filter(|package| !package.is_there());
    absent.map(|package| package.name).collect()
}

/// Names and versions of the packages according to dpkg. Empty without dpkg.
fn installed() -> Vec<(String, String)> {
    let mut ask = run::command("dpkg-query");
    ask.args(["-W", "-f", "${Package} ${Version}\n"])
        .args(packages(Tier::Full).map(|package| package.name));
    // dpkg-query fails if a package is unknown, but still lists the others.
    let Ok(output) = ask.output() else {
        return Vec::new();
    };
    let text = String::from_utf8_lossy(&output.stdout);
    text.lines()
        .filter_map(|line| line.split_once(' '))
        .filter(|(_, version)| !version.is_empty())
        .map(|(name, version)| (name.to_owned(), version.to_owned()))
        .collect()
}

/// Lists the packages with their installed versions.
pub(super) fn versions(tier: Tier) -> String {
    let installed = installed();
    let version = |package: &Package| {
        let found = installed.iter().find(|(name, _)| name == package.name);
        found.map_or_else(
            || format!("{} (at least {})", package.name, package.least),
            |(name, version)| format!("{name} {version}"),
        )
    };
    packages(tier).map(version).collect::<Vec<_>>().join(", ")
}

fn refuse_old(tier: Tier) -> Result<()> {
    let old = too_old(tier, &installed());
    if !old.is_empty() {
        bail!("too old: {}", old.join(", "));
    }
    Ok(())
}

fn too_old(tier: Tier, installed: &[(String, String)]) -> Vec<String> {
    let pairs = packages(tier).filter_map(|package| {
        let found = installed.iter().find(|(name, _)| name == package.name)?;
        (numbers(&found.1) < numbers(package.least))
            .then(|| format!("{} {} (at least {})", found.0, found.1, package.least))
    });
    pairs.collect()
}

/// A version's numeric components, without the Debian epoch and revision.
fn numbers(version: &str) -> Vec<u64> {
    let version = version.split_once(':').map_or(version, |(_, rest)| rest);
    version
        .split('.')
        .map_while(|part| {
            let digits = part.split(|c: char| !c.is_ascii_digit()).next()?;
            digits.parse().ok()
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn versions_are_compared_by_number() {
        assert_eq!(numbers("1:1.99.1-7.3"), [1, 99, 1, 3]);
        assert_eq!(numbers("153.7.0esr-1~deb12u1"), [153, 7, 0]);
        assert!(numbers("2.9.14+dfsg-1.3") < numbers("2.10"));
        assert!(numbers("20.20.2-1nodesource1") >= numbers("18"));
    }

    #[test]
    fn outdated_package_is_reported() {
        let installed = |name: &str, version: &str| vec![(name.to_owned(), version.to_owned())];
        assert!(too_old(Tier::Default, &installed("nodejs", "20.1")).is_empty());
        assert_eq!(
            too_old(Tier::Default, &installed("nodejs", "12.22.12~dfsg-1")),
            ["nodejs 12.22.12~dfsg-1 (at least 18)"]
        );
        let firefox = installed("firefox-esr", "102.1");
        assert!(too_old(Tier::Default, &firefox).is_empty());
        assert_eq!(too_old(Tier::Full, &firefox).len(), 1);
    }
}
