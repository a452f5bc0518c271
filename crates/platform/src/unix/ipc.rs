//! Streams between the processes of one user, addressed by a path in a private directory.

use std::{fs, io, os::unix::fs::PermissionsExt as _, path::Path, time::Duration};

use tokio::net::{UnixListener, UnixStream};

/// The longest portable path of a listener.
pub const MAX_PATH: usize = 100;

/// A connection.
pub type Stream = UnixStream;
/// A connection for code without an async runtime.
pub type BlockingStream = std::os::unix::net::UnixStream;

/// A Unix socket.
#[derive(Debug)]
pub struct Listener(UnixListener);

impl Listener {
    /// Listens at a path, replacing what a killed process has left there.
    pub fn bind(path: &Path) -> io::Result<Self> {
        let listener = match fs::remove_file(path) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
            _ => UnixListener::bind(path)?,
        };
        fs::set_permissions(path, fs::Permissions::from_mode(0o600))?;
        Ok(Self(listener))
    }

    /// Waits for a connection. It is cancel safe.
    pub async fn accept(&self) -> io::Result<Stream> {
        Ok(self.0.accept().await?.0)
    }
}

/// Connects. Without a listener, the error is `NotFound` or `ConnectionRefused`.
pub async fn connect(path: &Path) -> io::Result<Stream> {
    UnixStream::connect(path).await
}

/// Like [`connect`], with a timeout for each read and write.
pub fn connect_blocking(path: &Path, timeout: Duration) -> io::Result<BlockingStream> {
    let stream = BlockingStream::connect(path)?;
    stream.set_read_timeout(Some(timeout))?;
    stream.set_write_timeout(Some(timeout))?;
    Ok(stream)
}

/// Whether the process at the other end is known to be suspended, as by Ctrl-Z. Only Linux tells.
#[must_use]
pub fn is_peer_suspended(stream: &BlockingStream) -> bool {
    let stat =
        peer_process(stream).and_then(|pid| fs::read_to_string(format!("/proc/{pid}/stat")).ok());
    // The state follows the program's name, which may have any character.
    stat.is_some_and(|stat| {
        stat.rsplit_once(") ")
            .is_some_and(|(_, rest)| rest.starts_with('T'))
    })
}

#[cfg(target_os = "linux")]
fn peer_process(stream: &BlockingStream) -> Option<i32> {
    let peer = rustix::net::sockopt::socket_peercred(stream).ok()?;
    Some(peer.pid.as_raw_pid())
}

#[cfg(not(target_os = "linux"))]
fn peer_process(_stream: &BlockingStream) -> Option<i32> {
    None
}
