//! Windows 10 and later.

pub mod browser;
pub mod dir;
mod ffi;
pub(crate) mod fs;
pub mod ipc;
pub(crate) mod launcher;
pub(crate) mod lock;
pub mod process;
pub mod sandbox;
pub(crate) mod service;
