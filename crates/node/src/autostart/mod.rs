//! Starting the node at login: a systemd user unit on Linux, a launchd agent on macOS.

mod files;

use std::{
    env, fs, io,
    path::PathBuf,
    process::{Command, Stdio},
};

use serde::Serialize;

use crate::access;

const LAUNCHD: bool = cfg!(target_os = "macos");

/// The service could not be changed.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum AutostartError {
    /// No service manager answers.
    #[error(
        "no service manager is running for this user (systemd or launchd); add `ourspace open --no-browser` to your desktop's startup programs instead"
    )]
    NoManager,
    /// The service manager refused.
    #[error("the service manager failed: {0}")]
    Manager(String),
    /// The service file could not be written or removed.
    #[error("could not change the service file: {0}")]
    File(#[from] io::Error),
}

/// `spec/schemas/service.json`.
#[derive(Clone, Debug, Default, Serialize)]
pub struct ServiceView {
    /// `systemd` or `launchd`; `None` if neither answers.
    pub manager: Option<&'static str>,
    /// Whether the node starts at login.
    pub installed: bool,
    /// The service file, if there is one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub file: Option<String>,
    /// Whether the node runs, as a service or not.
    pub running: bool,
}

/// The service of one data directory.
#[derive(Clone)]
pub struct Autostart {
    /// Its name, without an extension.
    pub name: String,
    /// The program and its arguments.
    pub command: Vec<String>,
    /// Its environment. A proxy's URL may hold a password.
    pub environment: Vec<(String, String)>,
}

impl std::fmt::Debug for Autostart {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Autostart({})", self.name)
    }
}

impl Autostart {
    /// The service's state, given whether the node runs.
    #[must_use]
    pub fn status(&self, running: bool) -> ServiceView {
        let file = self.path().ok().filter(|path| path.exists());
        ServiceView {
            manager: manager().ok(),
            installed: file.is_some() && (LAUNCHD || control(&["is-enabled", &self.name]).is_ok()),
            file: file.map(|path| path.display().to_string()),
            running,
        }
    }

    /// Installs or replaces the service, without starting it.
    ///
    /// # Errors
    /// [`AutostartError`]. Without a service manager, nothing is written.
    pub fn install(&self) -> Result<(), AutostartError> {
        manager()?;
        let path = self.path()?;
        fs::create_dir_all(path.parent().unwrap_or(&path))?;
        let text = if LAUNCHD {
            files::plist(self)
        } else {
            files::unit(self)
        };
        access::save(&path, text.as_bytes())?;
        // launchd loads every agent in the folder at login.
        match LAUNCHD {
            true => Ok(()),
            false => control(&["enable", &self.name]),
        }
    }

    /// Starts the installed service. Call it only if the node does not run.
    ///
    /// # Errors
    /// [`AutostartError`].
    pub fn start(&self) -> Result<(), AutostartError> {
        if !LAUNCHD {
            return control(&["restart", &self.name]);
        }
        let path = self.path()?.display().to_string();
        // This fails if the agent is not loaded.
        drop(control(&["bootout", &domain(), &path]));
        control(&["bootstrap", &domain(), &path])
    }

    /// Removes the service, if there is one. A running node keeps running.
    ///
    /// # Errors
    /// [`AutostartError`].
    pub fn uninstall(&self) -> Result<(), AutostartError> {
        let Some(path) = self.path().ok().filter(|path| path.exists()) else {
            return Ok(());
        };
        if !LAUNCHD && manager().is_ok() {
            control(&["disable", &self.name])?;
        }
        Ok(fs::remove_file(path)?)
    }

    fn path(&self) -> io::Result<PathBuf> {
        let folder = |name| {
            env::var_os(name)
                .map(PathBuf::from)
                .filter(|path| path.is_absolute())
        };
        let path = match LAUNCHD {
            true => folder("HOME")
                .map(|home| home.join(format!("Library/LaunchAgents/{}.plist", self.name))),
            false => folder("XDG_CONFIG_HOME")
                .or_else(|| Some(folder("HOME")?.join(".config")))
                .map(|config| config.join(format!("systemd/user/{}.service", self.name))),
        };
        path.ok_or_else(|| io::Error::other("HOME is not set"))
    }
}

fn manager() -> Result<&'static str, AutostartError> {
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
