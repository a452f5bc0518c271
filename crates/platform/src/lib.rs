//! Everything that differs between Linux, macOS, Windows and a browser, so that other crates need no `cfg`.
//!
//! The `unix` and `windows` folders have the same modules, and `wasi` has those that the browser app
//! links. The public modules re-export one of the three, and add what all share.
//! This crate serves the workspace only, and its API is not stable.

pub mod at_rest;
pub mod autostart;
mod busy;
pub mod fs;
pub mod keyring;
#[cfg(all(unix, not(target_os = "macos")))]
mod keyring_dbus;
#[cfg(any(windows, target_os = "macos"))]
mod keyring_native;
pub mod lock;
pub mod names;
pub mod task;
#[cfg(not(target_os = "wasi"))]
pub mod tcp;
mod types;
#[cfg(unix)]
mod unix;
#[cfg(target_os = "wasi")]
mod wasi;
#[cfg(windows)]
mod windows;

#[cfg(test)]
mod tests;

#[cfg(all(unix, not(target_os = "macos")))]
use keyring_dbus as keyring_backend;
#[cfg(any(windows, target_os = "macos"))]
use keyring_native as keyring_backend;
#[cfg(not(target_os = "wasi"))]
pub use sys::{browser, ipc, sandbox};
pub use sys::{dir, process};
#[cfg(unix)]
use unix as sys;
#[cfg(target_os = "wasi")]
use wasi::{self as sys, keyring as keyring_backend};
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

/// Whether this is the browser app, which has one thread, no sockets and no other programs.
pub const IN_BROWSER: bool = cfg!(target_os = "wasi");
