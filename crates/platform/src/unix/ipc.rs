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
