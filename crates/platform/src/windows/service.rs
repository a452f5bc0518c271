//! Start at login through the user's `Run` key.
//!
//! A value there has at most 260 characters and no environment. So it only names a service file,
//! which the launcher reads.

use std::{
    env, io,
    path::PathBuf,
    process::{Command, Stdio},
};

use windows_registry::CURRENT_USER;

use super::{fs::runtime_dir, process::detach};
use crate::types::{Autostart, AutostartError};

const RUN_KEY: &str = r"Software\Microsoft\Windows\CurrentVersion\Run";
/// The launcher's option that runs a service.
pub(super) const OPTION: &str = "--service";

fn launcher() -> Result<PathBuf, AutostartError> {
    let path = env::current_exe()?.with_file_name("ourspacew.exe");
    path.exists()
        .then_some(path)
        .ok_or(AutostartError::NoManager)
}

pub(crate) fn manager() -> Result<&'static str, AutostartError> {
    launcher().map(|_| "windows")
}

pub(crate) fn path(name: &str) -> io::Result<PathBuf> {
    Ok(runtime_dir()?.join(format!("{name}.json")))
}

pub(crate) fn text(service: &Autostart) -> String {
    let mut service = service.clone();
    // The login session has the current one.
    service
        .environment
        .retain(|(name, _)| !name.eq_ignore_ascii_case("PATH"));
    serde_json::json!(service).to_string()
}

pub(crate) fn is_enabled(name: &str) -> bool {
    CURRENT_USER
        .open(RUN_KEY)
        .is_ok_and(|key| key.get_string(name).is_ok())
}

pub(crate) fn enable(name: &str) -> Result<(), AutostartError> {
    let line = format!("\"{}\" {OPTION} {name}", launcher()?.display());
    let set = CURRENT_USER
        .create(RUN_KEY)
        .and_then(|key| key.set_string(name, line));
    set.map_err(|error| AutostartError::Manager(error.message()))
}

pub(crate) fn disable(name: &str) -> Result<(), AutostartError> {
    match CURRENT_USER
        .create(RUN_KEY)
        .and_then(|key| key.remove_value(name))
    {
        Err(error) if is_enabled(name) => Err(AutostartError::Manager(error.message())),
        _ => Ok(()),
    }
}

pub(crate) fn start(name: &str) -> Result<(), AutostartError> {
    detach(&mut Command::new(launcher()?))
        .args([OPTION, name])
        .env_remove("OURSPACE_PASSWORD")
        .current_dir(runtime_dir()?)
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .spawn()?;
    Ok(())
}
