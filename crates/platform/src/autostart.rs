//! Starting the node at login: a systemd user unit, a launchd agent, or Windows' `Run` key.

use std::{fs, process::ExitCode};

use crate::sys::service;
pub use crate::types::{Autostart, AutostartError, ServiceView};

impl Autostart {
    /// The service's state, given whether the node runs.
    #[must_use]
    pub fn status(&self, running: bool) -> ServiceView {
        let file = service::path(&self.name).ok().filter(|path| path.exists());
        ServiceView {
            manager: service::manager().ok(),
            installed: file.is_some() && service::is_enabled(&self.name),
            file: file.map(|path| path.display().to_string()),
            running,
        }
    }

    /// Installs or replaces the service, without starting it.
    ///
    /// # Errors
    /// [`AutostartError`]. Without a service manager, nothing is written.
    pub fn install(&self) -> Result<(), AutostartError> {
        service::manager()?;
        let path = service::path(&self.name)?;
        fs::create_dir_all(path.parent().unwrap_or(&path))?;
        crate::fs::save(&path, service::text(self).as_bytes())?;
        service::enable(&self.name)
    }

    /// Starts the installed service. Call it only if the node does not run.
    pub fn start(&self) -> Result<(), AutostartError> {
        service::start(&self.name)
    }

    /// Removes the service, if there is one. A running node keeps running.
    pub fn uninstall(&self) -> Result<(), AutostartError> {
        let Some(path) = service::path(&self.name).ok().filter(|path| path.exists()) else {
            return Ok(());
        };
        service::disable(&self.name)?;
        Ok(fs::remove_file(path)?)
    }
}

/// The `ourspacew` program. Only Windows needs it, and elsewhere it fails.
#[must_use]
pub fn launcher() -> ExitCode {
    #[cfg(windows)]
    return crate::sys::launcher::run();
    #[cfg(not(windows))]
    ExitCode::FAILURE
}
