//! Network namespaces that are removed on drop.

use std::{
    fs,
    fs::File,
    io::ErrorKind,
    os::fd::AsFd as _,
    path::Path,
    process::{Command, Stdio},
    thread,
    time::{Duration, Instant},
};

use anyhow::{Context as _, Result, bail, ensure};
use rustix::{
    process::{Pid, Signal, kill_process},
    thread::{LinkNameSpaceType, move_into_link_name_space},
};

/// Name prefix of our namespaces.
const PREFIX: &str = "ourspace-lab";
/// Directory in which `ip` stores namespaces.
const FOLDER: &str = "/run/netns";
/// Where `ip netns exec` looks for files that replace those in `/etc`.
const ETC: &str = "/etc/netns";
/// How new links get IPv6 link-local addresses; 1 is not at all. Absent without IPv6.
const ADDRESS_GENERATION: &str = "/proc/sys/net/ipv6/conf/default/addr_gen_mode";
const SETTLE_TIMEOUT: Duration = Duration::from_secs(10);

/// A network namespace. Dropping it kills the processes in it.
#[derive(Debug)]
pub(super) struct Space {
    name: String,
}

impl Space {
    /// Creates a namespace named after this process's PID and start time.
    pub(super) fn new(label: &str) -> Result<Self> {
        let own = std::process::id();
        let began = began(own).context("no start time of the own process in /proc")?;
        let name = format!("{PREFIX}-{own}-{began}-{label}");
        ip(&["netns", "add", &name])?;
        let space = Self { name };
        // An IPv6 link-local address would appear a second or two after its link, when duplicate
        // address detection ends. Chromium then aborts its requests with `ERR_NETWORK_CHANGED`.
        space.within(|| match fs::write(ADDRESS_GENERATION, "1") {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
            written => written.context(ADDRESS_GENERATION),
        })??;
        space.ip(&["link", "set", "lo", "up"])?;
        Ok(space)
    }

    /// Waits until the kernel has marked every link that is up as running, which it defers by up to
    /// a second. Programs that start afterwards see no change of the network.
    pub(super) fn settle(&self) -> Result<()> {
        let deadline = Instant::now() + SETTLE_TIMEOUT;
        loop {
            let mut list = Command::new("ip");
            let links = output(list.args(["-n", &self.name, "-oneline", "link", "show", "up"]))?;
            if !links.contains("NO-CARRIER") {
                return Ok(());
            }
            ensure!(Instant::now() < deadline, "a link has no carrier: {links}");
            thread::sleep(Duration::from_millis(20));
        }
    }

    pub(super) fn name(&self) -> &str {
        &self.name
    }

    /// Gives programs that start in it from now on their own `/etc/resolv.conf`.
    pub(super) fn set_resolv_conf(&self, text: &str) -> Result<()> {
        let folder = Path::new(ETC).join(&self.name);
        fs::create_dir_all(&folder)?;
        Ok(fs::write(folder.join("resolv.conf"), text)?)
    }

    /// Runs `ip` in the namespace.
    pub(super) fn ip(&self, words: &[&str]) -> Result<()> {
        ip(&[&["-n", &self.name], words].concat())
    }

    /// Builds a command that runs in the namespace.
    pub(super) fn command(&self, program: &std::ffi::OsStr) -> Command {
        let mut command = Command::new("ip");
        command.args(["netns", "exec", &self.name]).arg(program);
        command
    }

    /// Runs `act` on a thread in the namespace. Sockets that it opens stay there.
    pub(super) fn within<T: Send>(&self, act: impl FnOnce() -> T + Send) -> Result<T> {
        let path = Path::new(FOLDER).join(&self.name);
        let file = File::open(&path).with_context(|| format!("no {}", path.display()))?;
        let enter = || {
            move_into_link_name_space(file.as_fd(), Some(LinkNameSpaceType::Network))
                .with_context(|| format!("cannot enter {}", path.display()))?;
            Ok(act())
        };
        thread::scope(|scope| match scope.spawn(enter).join() {
            Ok(done) => done,
            Err(panic) => std::panic::resume_unwind(panic),
        })
    }
}

impl Drop for Space {
    fn drop(&mut self) {
        // Ignore errors: a failed test may be unwinding, and the next run sweeps leftovers.
        drop(remove(&self.name));
    }
}

/// Removes namespaces left behind by killed processes.
///
/// # Errors
/// If `ip` is missing.
pub(super) fn sweep() -> Result<()> {
    let Ok(entries) = fs::read_dir(FOLDER) else {
        // No namespace was ever created on this machine.
        return Ok(());
    };
    for entry in entries {
        let name = entry?.file_name().to_string_lossy().into_owned();
        if is_abandoned(&name) && remove(&name).is_err() && Path::new(FOLDER).join(&name).exists() {
            bail!("{name} was left by a process that is gone, and cannot be removed");
        }
    }
    Ok(())
}

/// Whether the namespace is ours and its creator has exited.
fn is_abandoned(name: &str) -> bool {
    let Some(rest) = name.strip_prefix(PREFIX) else {
        return false;
    };
    let mut parts = rest.trim_start_matches('-').split('-');
    let pid = parts.next().and_then(|pid| pid.parse().ok());
    match (pid, parts.next()) {
        (Some(pid), Some(then)) => began(pid).as_deref() != Some(then),
        _ => false,
    }
}

/// A process's start time in ticks since boot: field 22 of `stat`, after a parenthesized name that
/// may contain any character.
fn began(pid: u32) -> Option<String> {
    let stat = fs::read_to_string(format!("/proc/{pid}/stat")).ok()?;
    let (_, rest) = stat.rsplit_once(')')?;
    rest.split_whitespace().nth(19).map(str::to_owned)
}

/// Kills a namespace's processes and removes it.
fn remove(name: &str) -> Result<()> {
    let pids = output(Command::new("ip").args(["netns", "pids", name]))?;
    for pid in pids.lines().filter_map(|line| line.trim().parse().ok()) {
        // It may already have exited.
        let _gone = Pid::from_raw(pid).map(|pid| kill_process(pid, Signal::KILL));
    }
    let etc = Path::new(ETC).join(name);
    if etc.exists() {
        fs::remove_dir_all(etc)?;
    }
    ip(&["netns", "delete", name])
}

pub(super) fn ip(words: &[&str]) -> Result<()> {
    output(Command::new("ip").args(words)).map(drop)
}

/// Runs a program to completion and returns its stdout.
pub(super) fn output(command: &mut Command) -> Result<String> {
    let told = || format!("{command:?}").replace('"', "");
    let words = told();
    let output = command.stdin(Stdio::null()).output();
    let output = output
        .with_context(|| format!("cannot start {words}: the lab needs iproute2 and nftables"))?;
    if !output.status.success() {
        let message = String::from_utf8_lossy(&output.stderr);
        bail!(
            "{words}: {} (the lab needs root and the kernel's network namespaces, TUN, veth and \
             nftables)",
            message.trim()
        );
    }
    Ok(String::from_utf8_lossy(&output.stdout).into_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_namespaces_of_dead_processes_are_abandoned() {
        let own = std::process::id();
        let began = began(own).unwrap();
        assert!(!is_abandoned(&format!("{PREFIX}-{own}-{began}-x")));
        assert!(is_abandoned(&format!("{PREFIX}-{own}-1-x")));
        assert!(!is_abandoned("somebody-else"));
        assert!(!is_abandoned(&format!("{PREFIX}-word")));
    }
}
