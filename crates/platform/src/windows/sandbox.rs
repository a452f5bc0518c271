//! Confinement of a process that runs untrusted C code. It has an effect on Linux only.

use std::io;

/// Does nothing.
pub fn deny_files() -> io::Result<()> {
    Ok(())
}

/// Does nothing.
pub fn confine_to_loopback() -> io::Result<()> {
    Ok(())
}
