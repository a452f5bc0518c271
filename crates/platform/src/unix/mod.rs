//! Linux and macOS.

pub mod browser;
pub mod dir;
pub(crate) mod fs;
pub mod ipc;
pub(crate) mod lock;
pub mod process;
pub mod sandbox;
pub(crate) mod service;
mod service_files;
