//! TCP options that not every system has.

use std::{io, time::Duration};

use socket2::SockRef;

/// Closes a connection whose data stays unacknowledged for this long. Only Linux has the option.
#[cfg_attr(
    not(target_os = "linux"),
    expect(unused_variables, reason = "Linux only")
)]
pub fn set_user_timeout(socket: &SockRef<'_>, timeout: Duration) -> io::Result<()> {
    #[cfg(target_os = "linux")]
    socket.set_tcp_user_timeout(Some(timeout))?;
    Ok(())
}
