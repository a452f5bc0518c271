//! Third-party programs for interoperability tests, at pinned versions.
//!
//! They are installed in one directory outside the clone: `venv/` and `venv-kubo/` (Python),
//! `node/node_modules`, `node22/bin/node`, and `feeds/` and `photos/` (real feeds and photos from
//! source packages). Tests locate it through `OURSPACE_PEERS`. Debian packages stay in their system
//! locations. The pins are the files in the repository's `peers/` and the table in [`debian`].

pub(crate) mod beside;
pub(crate) mod conda;
pub(crate) mod debian;
mod npm;
mod pypi;
pub(crate) mod servers;

use std::{
    env,
    ffi::OsString,
    fs::{self, File},
    path::{Path, PathBuf},
    process::{Command, ExitCode},
};

use anyhow::{Context as _, Result};

use crate::{no_arguments, run};

/// Environment variable through which tests find the peers.
const VARIABLE: &str = "OURSPACE_PEERS";
/// The same for the API clients.
const CLIENTS: &str = "OURSPACE_CLIENTS";
/// The parts that the default tests do not use.
const ONLY_FULL: [&str; 3] = ["api", "feeds", "photos"];

/// `cargo xtask peers`.
pub(crate) fn run(arguments: &[String]) -> Result<ExitCode> {
    no_arguments(arguments)?;
    let peers = Peers::install(Tier::Full)?;
    if let Some(kubo) = &peers.kubo {
        println!("{}={}", conda::VARIABLE, kubo.display());
    }
    println!("{CLIENTS}={}", peers.clients.display());
    println!("{VARIABLE}={}", peers.folder.display());
    Ok(ExitCode::SUCCESS)
}

/// The tests that peers are installed for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Tier {
    Default,
    Full,
}

/// The folder with everything that the tests need.
#[derive(Default)]
pub(crate) struct Peers {
    folder: PathBuf,
    /// A current Kubo for the lab.
    kubo: Option<PathBuf>,
    clients: PathBuf,
}

impl Peers {
    /// Prints the requirements and installs any that are missing. Takes well under a second if all
    /// are present.
    pub(crate) fn install(tier: Tier) -> Result<Self> {
        let mut parts = parts()?;
        let folder = folder(&parts)?;
        parts.retain(|part| tier == Tier::Full || !ONLY_FULL.contains(&part.name));
        print_needs(tier, &parts, &folder);
        debian::install(tier)?;
        install(&parts, &folder)?;
        let kubo = conda::kubo()?;
        let parts = [pypi::clients()?, npm::clients()?];
        let clients = own_folder(&parts)?;
        install(&parts, &clients)?;
        Ok(Self {
            folder,
            kubo,
            clients,
        })
    }

    /// Sets up a command's environment for the peers, with the pinned Node.js and without Python
    /// bytecode files.
    pub(crate) fn lend(&self, command: &mut Command) -> Result<()> {
        let mut path = vec![self.folder.join("node22/bin")];
        path.extend(env::split_paths(&env::var_os("PATH").unwrap_or_default()));
        path.push(debian::SBIN.into());
        command
            .env(VARIABLE, &self.folder)
            .env(CLIENTS, &self.clients)
            .env("PATH", env::join_paths(path)?)
            .env("PYTHONDONTWRITEBYTECODE", "1")
            .envs(self.kubo.iter().map(|kubo| (conda::VARIABLE, kubo)));
        Ok(())
    }
}

/// Installs the linters of Python and JavaScript, and returns their folder.
pub(crate) fn linters() -> Result<PathBuf> {
    let parts = [pypi::linters()?, npm::linters()?];
    let folder = own_folder(&parts)?;
    install(&parts, &folder)?;
    Ok(folder)
}

/// Installs cargo-zigbuild, and returns the folder to put on `PATH`.
pub(crate) fn zig() -> Result<PathBuf> {
    let parts = [pypi::zig()?];
    let folder = own_folder(&parts)?;
    install(&parts, &folder)?;
    Ok(folder.join("venv/bin"))
}

/// A group of peers that are installed together.
struct Part {
    /// Name of the stamp file that marks it as installed.
    name: &'static str,
    about: &'static str,
    /// Download size and disk usage.
    size: &'static str,
    /// Name and content of each pin file.
    pins: Vec<(&'static str, Vec<u8>)>,
    put: fn(&Path) -> Result<()>,
}

impl Part {
    fn new(
        name: &'static str,
        about: &'static str,
        size: &'static str,
        pins: &[&'static str],
        put: fn(&Path) -> Result<()>,
    ) -> Result<Self> {
        let read = |name: &&'static str| Ok((*name, fs::read(pin(name))?));
        let pins = pins
            .iter()
            .map(read)
            .collect::<Result<_>>()
            .with_context(|| format!("cannot read the pins of {name}"))?;
        Ok(Self {
            name,
            about,
            size,
            pins,
            put,
        })
    }

    fn key(&self) -> String {
        let mut hash = Fnv::new();
        for (name, text) in &self.pins {
            hash.add(name.as_bytes());
            hash.add(text);
        }
        hash.hex()
    }

    /// Installs the part. The stamp is written last, so an interrupted install is retried.
    fn install(&self, folder: &Path) -> Result<()> {
        let stamp = folder.join(format!(".installed-{}", self.name));
        let key = self.key();
        if fs::read_to_string(&stamp).is_ok_and(|found| found == key) {
            return Ok(());
        }
        println!("installing {} ({})", self.about, self.size);
        (self.put)(folder).with_context(|| format!("cannot install {}", self.about))?;
        fs::write(&stamp, key).with_context(|| format!("cannot write {}", stamp.display()))
    }
}

fn parts() -> Result<Vec<Part>> {
    Ok(vec![
        pypi::tools()?,
        pypi::feeds()?,
        pypi::photos()?,
        pypi::kubo()?,
        pypi::api()?,
        pypi::relay()?,
        npm::modules()?,
    ])
}

/// The path of a pin file. A bare name is in `peers/`; others are relative to the repository root.
fn pin(name: &str) -> PathBuf {
    match name.contains('/') {
        true => run::root().join(name),
        false => run::root().join("peers").join(name),
    }
}

fn folder(parts: &[Part]) -> Result<PathBuf> {
    let named = env::var_os(VARIABLE).filter(|name: &OsString| !name.is_empty());
    if let Some(folder) = named {
        return std::path::absolute(folder).context("OURSPACE_PEERS is no path");
    }
    own_folder(parts)
}

/// A cache directory keyed by the pins, so that clones with different pins do not share it.
fn own_folder(parts: &[Part]) -> Result<PathBuf> {
    let mut hash = Fnv::new();
    for part in parts {
        hash.add(part.key().as_bytes());
    }
    Ok(run::cache()?.join("peers").join(hash.hex()))
}

/// Installs the missing parts.
fn install(parts: &[Part], folder: &Path) -> Result<()> {
    fs::create_dir_all(folder).with_context(|| format!("cannot make {}", folder.display()))?;
    let _lock = lock(folder)?;
    parts.iter().try_for_each(|part| part.install(folder))
}

/// Locks the directory against concurrent installs.
fn lock(folder: &Path) -> Result<File> {
    let path = folder.join(".lock");
    let file = File::create(&path).with_context(|| format!("cannot write {}", path.display()))?;
    file.lock()
        .with_context(|| format!("cannot lock {}", path.display()))?;
    Ok(file)
}

fn print_needs(tier: Tier, parts: &[Part], folder: &Path) {
    println!("The tests compare with other people's programs:");
    println!("  Debian ({}): {}", debian::SIZE, debian::versions(tier));
    for part in parts {
        println!("  {} ({}): {}", part.about, part.size, part.versions());
    }
    println!("  in {}", folder.display());
}

impl Part {
    /// A readable list of the main packages and their versions.
    fn versions(&self) -> String {
        let texts = self.pins.iter().take(1).map(|(name, text)| {
            let text = String::from_utf8_lossy(text);
            if name.ends_with(".json") {
                npm::named(&text)
            } else {
                pypi::named(&text)
            }
        });
        texts.collect::<Vec<_>>().join(", ")
    }
}

/// 64-bit FNV-1a, for pin file hashes that are stable across builds.
struct Fnv(u64);

impl Fnv {
    const fn new() -> Self {
        Self(0xcbf2_9ce4_8422_2325)
    }

    fn add(&mut self, bytes: &[u8]) {
        for byte in bytes.iter().chain(&[0xff]) {
            self.0 = (self.0 ^ u64::from(*byte)).wrapping_mul(0x100_0000_01b3);
        }
    }

    fn hex(&self) -> String {
        format!("{:016x}", self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn part(pins: &[(&'static str, &str)], put: fn(&Path) -> Result<()>) -> Part {
        Part {
            name: "sample",
            about: "a sample",
            size: "nothing",
            pins: pins
                .iter()
                .map(|(name, text)| (*name, text.as_bytes().to_vec()))
                .collect(),
            put,
        }
    }

    /// Appends one byte to a file per call.
    fn count(folder: &Path) -> Result<()> {
        let file = folder.join("count");
        let mut found = fs::read(&file).unwrap_or_default();
        found.push(b'x');
        Ok(fs::write(file, found)?)
    }

    #[test]
    fn a_part_is_installed_once_for_each_pin() {
        let folder = tempfile::tempdir().unwrap();
        let counted = || fs::read(folder.path().join("count")).unwrap().len();
        for (pin, expected) in [("a==1", 1), ("a==1", 1), ("a==2", 2), ("a==2", 2)] {
            part(&[("pins.txt", pin)], count)
                .install(folder.path())
                .unwrap();
            assert_eq!(counted(), expected, "{pin}");
        }
    }

    #[test]
    fn failed_install_is_retried() {
        let folder = tempfile::tempdir().unwrap();
        let fails = part(&[("pins.txt", "a==1")], |_| anyhow::bail!("no network"));
        let error = format!("{:#}", fails.install(folder.path()).unwrap_err());
        assert_eq!(error, "cannot install a sample: no network");
        part(&[("pins.txt", "a==1")], count)
            .install(folder.path())
            .unwrap();
        assert!(folder.path().join("count").exists());
    }

    #[test]
    fn cache_key_depends_on_every_pin() {
        let key = |pins: &[(&'static str, &str)]| part(pins, count).key();
        assert_eq!(key(&[("a", "1")]), key(&[("a", "1")]));
        assert_ne!(key(&[("a", "1")]), key(&[("a", "2")]));
        assert_ne!(key(&[("a", "1")]), key(&[("a", "1"), ("b", "")]));
        assert_ne!(key(&[("a", "1b")]), key(&[("a", "1"), ("b", "")]));
    }

    #[test]
    fn pins_specify_exact_versions() {
        let beside = beside::parts("ingest").unwrap();
        for part in parts().unwrap().into_iter().chain(beside) {
            let named = part.versions();
            assert!(named.contains(char::is_numeric), "{}: {named}", part.name);
            assert!(!named.contains(['^', '~', '>', '<', '*']), "{named}");
        }
    }
}
