//! WASI, as the browser app's worker provides it.

pub mod dir;
mod ffi;
pub(crate) mod fs;
pub(crate) mod keyring;
pub(crate) mod lock;
pub mod process;
pub(crate) mod service;
