//! The types that all systems share.

use std::{fs::File, io};

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The kind of entry at a path.
#[derive(Debug)]
pub enum Found {
    /// The path does not exist.
    Nothing,
    /// A regular file, open for reading, and its size in bytes.
    File(File, u64),
    /// A folder.
    Folder,
    /// A symbolic link, a pipe, a device: not opened.
    Other(&'static str),
}

/// The size and times of a regular file. Times are only comparable with each other.
#[derive(Clone, Copy, Debug)]
pub struct Stat {
    /// Its size in bytes.
    pub size: u64,
    /// When its content last changed.
    pub modified: i128,
    /// When its inode last changed. On Windows, the later of its creation and `modified`.
    pub changed: i128,
}

/// The service could not be changed.
#[derive(Debug, thiserror::Error)]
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
#[derive(Clone, Debug, Default, Serialize, JsonSchema)]
pub struct ServiceView {
    /// `systemd`, `launchd` or `windows`; `None` if there is none.
    #[schemars(extend("enum" = ["systemd", "launchd", "windows", null]))]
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
#[derive(Clone, Serialize, Deserialize)]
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

/// Why the keyring gave or took no secret.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum KeyringError {
    /// There is none, as under cron or SSH.
    #[error("no system keyring is available")]
    Missing,
    /// It is locked, or the entry is.
    #[error("the system keyring is locked, or has not allowed access to the key")]
    Locked,
    /// It timed out.
    #[error("the system keyring does not answer")]
    Unresponsive,
    /// The entry is absent or wrong.
    #[error("the system keyring does not have the key")]
    NoEntry,
}
