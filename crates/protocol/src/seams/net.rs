//! The interface for outbound connections.

use std::io;

use futures_io::{AsyncRead, AsyncWrite};

use super::BoxFuture;

/// A bidirectional byte stream.
pub trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> Stream for T {}

/// A connection target.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Dial<'a> {
    /// A domain name, or an IP address as text.
    pub host: &'a str,
    /// The port.
    pub port: u16,
    /// Whether the host may resolve to a private or loopback address. Must be `false` for hosts
    /// from untrusted input, to prevent server-side request forgery (SSRF).
    pub private: bool,
}

/// The dialer for all outbound connections. It is injected so that it can be replaced in one place,
/// e.g. with Tor.
pub trait Net: Send + Sync {
    /// Opens a TCP connection.
    ///
    /// # Errors
    /// Any I/O error, or [`io::ErrorKind::PermissionDenied`] for a disallowed private host.
    fn dial<'a>(&'a self, to: Dial<'a>) -> BoxFuture<'a, io::Result<Box<dyn Stream>>>;
}
