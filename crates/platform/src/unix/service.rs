//! Start at login through a systemd user unit or a launchd agent.

use std::{
    io,
    path::PathBuf,
    process::{Command, Stdio},
};

use super::{fs::path_variable, service_files};
use crate::types::{Autostart, AutostartError};

/// launchd loads every agent in its folder at login, so there is nothing to enable.
const LAUNCHD: bool = cfg!(target_os = "macos");

pub(crate) fn path(name: &str) -> io::Result<PathBuf> {
    let path = match LAUNCHD {
        true => path_variable("HOME")
            .map(|home| home.join(format!("Library/LaunchAgents/{name}.plist"))),
        false => path_variable("XDG_CONFIG_HOME")
            .or_else(|| Some(path_variable("HOME")?.join(".config")))
            .map(|config| config.join(format!("systemd/user/{name}.service"))),
    };
    path.ok_or_else(|| io::Error::other("HOME is not set"))
}

pub(crate) fn text(service: &Autostart) -> String {
    match LAUNCHD {
        true => service_files::plist(service),
        false => service_files::unit(service),
    }
}

pub(crate) fn is_enabled(name: &str) -> bool {
    LAUNCHD || control(&["is-enabled", name]).is_ok()
}

pub(crate) fn enable(name: &str) -> Result<(), AutostartError> {
    match LAUNCHD {
        true => Ok(()),
        false => control(&["enable", name]),
    }
}

pub(crate) fn disable(name: &str) -> Result<(), AutostartError> {
    match LAUNCHD || manager().is_err() {
        true => Ok(()),
        false => control(&["disable", name]),
    }
}

pub(crate) fn start(name: &str) -> Result<(), AutostartError> {
    if !LAUNCHD {
        return control(&["restart", name]);
    }
    let path = path(name)?.display().to_string();
    // This fails if the agent is not loaded.
    drop(control(&["bootout", &domain(), &path]));
    control(&["bootstrap", &domain(), &path])
}

pub(crate) fn manager() -> Result<&'static str, AutostartError> {
    let answer = match LAUNCHD {
        true => control(&["print", &domain()]).map(|()| "launchd"),
        false => control(&["show", "--property=Version"]).map(|()| "systemd"),
    };
    answer.map_err(|_| AutostartError::NoManager)
}

/// launchd's name for the user's login session.
fn domain() -> String {
    format!("gui/{}", rustix::process::getuid().as_raw())
}

/// Runs `launchctl` or `systemctl --user`.
fn control(arguments: &[&str]) -> Result<(), AutostartError> {
    let mut command = Command::new(if LAUNCHD { "launchctl" } else { "systemctl" });
    command.args((!LAUNCHD).then_some("--user")).args(arguments);
    let output = command
        .stdin(Stdio::null())
        .output()
        .map_err(|_| AutostartError::NoManager)?;
    match output.status.success() {
        true => Ok(()),
        false => Err(AutostartError::Manager(
            String::from_utf8_lossy(&output.stderr).trim().to_owned(),
        )),
    }
}
