//! A browser has no service manager.

use std::{io, path::PathBuf};

use crate::types::{Autostart, AutostartError};

pub(crate) fn manager() -> Result<&'static str, AutostartError> {
    Err(AutostartError::NoManager)
}

pub(crate) fn path(_name: &str) -> io::Result<PathBuf> {
    Err(io::ErrorKind::Unsupported.into())
}

pub(crate) fn text(_service: &Autostart) -> String {
    String::new()
}

pub(crate) fn is_enabled(_name: &str) -> bool {
    false
}

pub(crate) fn enable(_name: &str) -> Result<(), AutostartError> {
    manager().map(drop)
}

pub(crate) use {enable as disable, enable as start};
