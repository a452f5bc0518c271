//! Everything that differs between Linux, macOS and Windows, so that other crates need no `cfg`.
//!
//! The `unix` and `windows` folders have the same modules. The public modules re-export one of the
//! two, and add what both share. This crate serves the workspace only, and its API is not stable.

pub mod at_rest;
pub mod autostart;
pub mod fs;
pub mod keyring;
#[cfg(not(any(windows, target_os = "macos")))]
mod keyring_dbus;
#[cfg(any(windows, target_os = "macos"))]
mod keyring_native;
pub mod lock;
pub mod names;
pub mod tcp;
mod types;
#[cfg(unix)]
mod unix;
#[cfg(windows)]
mod windows;

#[cfg(test)]
mod tests;

#[cfg(not(any(windows, target_os = "macos")))]
use keyring_dbus as keyring_backend;
#[cfg(any(windows, target_os = "macos"))]
use keyring_native as keyring_backend;
pub use sys::{browser, dir, ipc, process, sandbox};
#[cfg(unix)]
use unix as sys;
#[cfg(windows)]
use windows as sys;

/// An operating system.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum System {
    /// Linux, or another Unix.
    Linux,
    /// macOS.
    MacOs,
    /// Windows 10 or later.
    Windows,
}

/// The system that this program was built for.
pub const SYSTEM: System = match (cfg!(windows), cfg!(target_os = "macos")) {
    (true, _) => System::Windows,
    (_, true) => System::MacOs,
    _ => System::Linux,
};
